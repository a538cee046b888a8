import { buildSync } from 'esbuild-wasm';
import { loadRulesNow } from '../../src/clusters/machine/sandbox/load.ts';
import {
  encodeRulesFile,
  GUEST_MODULE,
  RULES_GLOBAL,
} from '../../src/clusters/machine/sandbox/rules-file.ts';
import { nativeSha256 } from '../../src/host/platform/sha256.ts';

/** A rules file around an expression, which may use `Refusal`. `before` is the rest of the module. */
export function fileOf(rules: string, { before = '', limits = {} } = {}): Uint8Array {
  const code = `${GUEST_MODULE.replace('export ', '')}${before}\nvar ${RULES_GLOBAL} = { default: ${rules} };`;
  return encodeRulesFile({ code, limits }, nativeSha256);
}

/** A rules file with a source map, from a module in TypeScript that may import packages. */
export function bundledFileOf(contents: string): Uint8Array {
  const { outputFiles } = buildSync({
    stdin: { contents, resolveDir: import.meta.dirname, sourcefile: 'rules.ts', loader: 'ts' },
    absWorkingDir: import.meta.dirname,
    bundle: true,
    format: 'iife',
    globalName: RULES_GLOBAL,
    sourcemap: 'external',
    sourcesContent: false,
    outfile: 'rules.js',
    write: false,
  });
  const [sourceMap, code] = outputFiles.map(({ text }) => text);
  return encodeRulesFile({ code, sourceMap }, nativeSha256);
}

export function rulesIn({ rules, failure }) {
  if (failure !== undefined) throw failure;
  return rules;
}

export const loaded = (rules: string, options = {}) =>
  rulesIn(loadRulesNow(fileOf(rules, options), nativeSha256));

/** Rules whose commands and only query are expressions, which may use `tx` and `context`. */
export const EVALUATING = `{
  transact: (tx, source, context) => eval(source),
  queries: { evaluate: (tx, source) => eval(source) },
}`;

export const NO_STATE = { get: () => undefined, range: () => [] };

/** The call for a member's command, as the executor makes it. */
export const callOf = (command: unknown, fuel = 5_000_000) => ({
  isQuery: false,
  text: JSON.stringify(command),
  facts: ['p0', 1],
  fuel,
  idPrefix: 'test',
});
