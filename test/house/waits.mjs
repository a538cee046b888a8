// Lets a short test that waits in vain say for what. `waits.runner.ts` is the other half.
import { parseAst, Visitor } from 'vite';

/** The name of the global function that is told of each wait. It returns the awaited value itself, so that no timing changes. */
const NOTE_WAIT = '__wait';

const FUNCTIONS = ['ArrowFunctionExpression', 'FunctionExpression', 'FunctionDeclaration'];

/** `test` for `test.each(cases)` and the like. */
const rootOf = (node) =>
  node.name ?? (node.callee || node.object || node.tag ? rootOf(node.callee ?? node.object ?? node.tag) : '');

/** The waits in a test's own body. Inner functions stay as they are, since some tests send their text to another engine. */
function* waitsIn(node) {
  if (node === null || typeof node !== 'object' || FUNCTIONS.includes(node.type)) return;
  if (node.type === 'AwaitExpression') yield { start: node.start + 'await'.length, end: node.end };
  if (node.type === 'ForOfStatement' && node.await) yield node.right;
  for (const child of Object.values(node)) yield* waitsIn(child);
}

/** Wraps what each test of this TypeScript awaits in a call of `NOTE_WAIT`, with its place in the text. All lines keep their numbers. */
function withNotedWaits(code) {
  const insertions = [];
  function CallExpression(call) {
    if (!['test', 'it'].includes(rootOf(call))) return;
    for (const { body } of call.arguments.filter(({ type }) => FUNCTIONS.includes(type)))
      for (const { start, end } of waitsIn(body))
        insertions.push({ at: start, text: ` ${NOTE_WAIT}(${start},${end},` }, { at: end, text: ')' });
  }
  new Visitor({ CallExpression }).visit(parseAst(code, { lang: 'ts' }));
  return insertions
    .sort((a, b) => b.at - a.at)
    .reduce((result, { at, text }) => result.slice(0, at) + text + result.slice(at), code);
}

/** @type {import('vite').Plugin} */
export const noteWaits = {
  name: 'note-waits',
  enforce: 'pre',
  transform: (code, id) =>
    /\/test\/.*\.test\.ts$/.test(id) ? { code: withNotedWaits(code), map: null } : null,
};
