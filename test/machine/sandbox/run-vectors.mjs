// Executes the calls of vectors. As a program it reads them from its input, and prints them with what it has computed.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { engineBytes } from '#rules-engine';
import { loadRulesNow } from '../../../dist/machine/sandbox/load.js';
import { PRELUDE } from '../../../dist/machine/sandbox/prelude.js';

const EMPTY = { get: () => undefined, range: () => [] };

function outcomeOf(execution) {
  const { ending, output, message, writes, work, readWork, fuel, logged } = execution;
  const log = logged && `${logged.lines.slice(0, 2).join('|')} +${logged.lines.length + logged.dropped}`;
  return { ending, output, message, writes, work, readWork, fuel, ...(log && { log }) };
}

export function outcomesOf({ machines }) {
  return {
    engine: hash('sha256', engineBytes()),
    prelude: hash('sha256', PRELUDE),
    machines: machines.map(({ file, calls }) => {
      const { rules, failure } = loadRulesNow(Buffer.from(file));
      if (failure !== undefined) throw failure;
      return {
        file,
        digest: rules.digest,
        initial: outcomeOf(rules.initial),
        calls: calls.map(({ name, text }) => {
          const call = { isQuery: text.startsWith('["query"'), text, fuel: 6_000_000, idPrefix: 'vector' };
          return { name, text, ...outcomeOf(rules.execute(call, EMPTY)) };
        }),
      };
    }),
  };
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  console.log(JSON.stringify(outcomesOf(JSON.parse(readFileSync(0, 'utf8')))));
