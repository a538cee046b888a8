// Executes the calls of vectors. As a program it reads them from its input, and prints them with what it has computed.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { engineBytes } from '#rules-engine';
import { loadRulesNow } from '../../../../dist/clusters/machine/sandbox/load.js';
import { PRELUDE } from '../../../../dist/clusters/machine/sandbox/prelude.js';
import { prepare } from '../../../../dist/clusters/machine/sandbox/program.js';
import { compileEngine } from '../../../../dist/clusters/machine/sandbox/quickjs.js';
import { decodeRulesFile } from '../../../../dist/clusters/machine/sandbox/rules-file.js';
import { encodeKey } from '../../../../dist/proof/trie/key.js';

/** A state with the keys [0] to [count - 1]. Each has the JSON `head`, then `times` times `body`, and then `tail`. */
function stateOf({ count = 0, head = '', body = '', times = 0, tail = '' } = {}) {
  const json = head + body.repeat(times) + tail;
  const entries = Array.from({ length: count }, (_, i) => [encodeKey([i]), json]);
  const places = new Map(entries.map(([key], i) => [key, i]));
  return {
    get: (key) => entries[places.get(key)]?.[1],
    range: ({ after, limit }) => {
      const first = (places.get(after) ?? -1) + 1;
      return entries.slice(first, first + limit);
    },
  };
}

/** The image shows any change in the steps of loading, which could move a later collection of garbage. */
function imageOf(file) {
  const workshop = { engine: compileEngine(engineBytes()), allocate: (length) => new Uint8Array(length) };
  return hash('sha256', prepare(decodeRulesFile(Buffer.from(file)), workshop).image.bytes);
}

function outcomeOf(execution) {
  const { ending, output, message, writes, work, readWork, isCut, fuel, logged } = execution;
  const log = logged && `${logged.lines.slice(0, 2).join('|')} +${logged.lines.length + logged.dropped}`;
  return {
    ending,
    output,
    message,
    writes,
    work,
    readWork,
    fuel,
    ...(isCut && { isCut }),
    ...(log && { log }),
  };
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
        image: imageOf(file),
        initial: outcomeOf(rules.initial),
        calls: calls.map(({ name, text, facts, state }) => {
          const call = {
            isQuery: text.startsWith('["query"'),
            text,
            facts,
            fuel: 6_000_000,
            idPrefix: 'vector',
          };
          return {
            name,
            text,
            ...(facts && { facts }),
            ...(state && { state }),
            ...outcomeOf(rules.execute(call, stateOf(state))),
          };
        }),
      };
    }),
  };
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  console.log(JSON.stringify(outcomesOf(JSON.parse(readFileSync(0, 'utf8')))));
