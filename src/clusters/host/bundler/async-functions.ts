// Rewrites async functions in a bundle of rules. The engine (the sandbox that runs rules) ignores promises, so it would
// otherwise lose whatever an async function throws, and all code after an `await`.

import { type AnyNode, parse } from 'acorn';
import { fullAncestor } from 'acorn-walk';
import { namesIn } from '../../machine/syntax/patterns.ts';
import { startOfFunction, type Use } from './uses.ts';

/**
 * The source of the helper that rewritten async functions call. It must be placed after the bundle, so that
 * `quorumcastChecksAsync` is undefined while the modules load and the helper throws nothing then. A module that is
 * shared with a web page may start async work on loading, which the rules do not need.
 */
export const ASYNC_HELPER = `  // engine:globals/async-functions
var quorumcastChecksAsync = true;
function quorumcastAtOnce(values, body) {
  let thrown;
  const promise = body((...errors) => (thrown ??= errors), ...values);
  if (!quorumcastChecksAsync || thrown?.length === 0) return promise;
  if (thrown !== undefined) throw thrown[0];
  throw new quorumcast.Refusal('async-rules', 'the rules have reached an "await", and cannot wait; write them without "async" and "await"');
}
`;

const BODY_END = '} catch (error) { quorumcastEnd(error); } finally { quorumcastEnd(); } })';

interface Edit {
  readonly offset: number;
  readonly removed: number;
  readonly text: string;
}

/**
 * Rewrites the author's async functions so that they throw to their caller, and refuse the command at an `await`. A
 * function that returns without either still gives a promise. All lines keep their numbers.
 * Returns undefined if the author's files have no async function.
 */
export function withCheckedAsync(code: string, uses: readonly Use[]): string | undefined {
  const own = uses.filter(({ kind, module }) => kind === 'async' && module.kind === 'source');
  if (own.length === 0) return undefined;
  const starts = new Set(own.map(({ offset }) => offset));
  const edits: Edit[] = [];
  fullAncestor(parse(code, { ecmaVersion: 'latest' }), (visited, _state, ancestors) => {
    const node = visited as AnyNode;
    // Skip async generators: their body runs only when they are iterated, which needs an `await` that is checked
    // itself.
    if (!('async' in node && node.async) || node.generator) return;
    const start = startOfFunction(node, ancestors.at(-2) as AnyNode | undefined);
    if (!starts.has(start)) return;
    const { body, params } = node;
    const isBlock = body.type === 'BlockStatement';
    // Pass the parameters on to the wrapper around the body, because the body may redeclare one with `var`.
    const names = params.flatMap(namesIn).join(', ');
    const call = `quorumcastAtOnce([${names}], async (quorumcastEnd, ${names}) => { try {`;
    edits.push(
      { offset: code.indexOf('async', start), removed: 'async'.length, text: ' '.repeat('async'.length) },
      {
        offset: body.start + Number(isBlock),
        removed: 0,
        text: isBlock ? ` return ${call}` : `${call} return `,
      },
      { offset: body.end - Number(isBlock), removed: 0, text: BODY_END },
    );
  });
  return edited(code, edits);
}

function edited(code: string, edits: Edit[]): string {
  let result = '';
  let copied = 0;
  for (const { offset, removed, text } of edits.sort(
    (a, b) => a.offset - b.offset || a.removed - b.removed,
  )) {
    result += code.slice(copied, offset) + text;
    copied = offset + removed;
  }
  return result + code.slice(copied);
}
