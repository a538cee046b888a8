import { expect, test } from 'vitest';
import { compareFunctions } from '../../../../src/clusters/machine/syntax/same-function.ts';

const bundle = (code) => `var quorumcastRules = (() => { ${code} })();`;

test.each([
  ["migrate(tx) { tx.put(['a'], 1_000) /* cents */ }", 'function toCents(t) { t.put(["a"], 1e3); }', 'same'],
  [
    '(tx, after) => tx.range({ after }) ?? undefined',
    '(tx, after2) => tx.range({ after: after2 }) ?? void 0',
    'same',
  ],
  ['() => { const f = () => 1; }', '() => { const f = __name(() => 1, "f"); }', 'same'],
  ['(tx) => entries(tx)', '(tx) => entries2(tx)', 'same'],
  ['(tx) => toCents(tx)', '(tx) => addBonus(tx)', 'different'],
  ['(tx) => step2(tx)', '(tx) => step3(tx)', 'different'],
  ['(a, b) => a - b', '(a, b) => b - a', 'different'],
  ['(tx) => tx.put([], 1)', '(tx) => tx.put([], 2)', 'different'],
  ['function () { [native code] }', '() => 1', 'different'],
  ['function () { [native code] }', 'function () {\n [native code]\n}', 'alike'],
])('%s and %s: %s', (own, built, likeness) => {
  expect(compareFunctions(own, built, bundle(`var migrate = ${built};`))).toBe(likeness);
});

test.each([
  ['(tx) => tx.put([], factor)', 'alike'],
  ['(tx) => tx.put([], 100)', 'same'],
])('%s from a factory: %s', (source, likeness) => {
  expect(compareFunctions(source, source, bundle(`var scale = (factor) => ${source};`))).toBe(likeness);
});
