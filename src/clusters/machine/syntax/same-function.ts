// Compares a function of the running program with one in a rules file: src/clusters/machine/deployment/README.md#migrations-after-functions.
import { type AnyNode, parse } from 'acorn';
import { fullAncestor } from 'acorn-walk';
import { type FunctionForm, functionForm } from './function-form.ts';

/** `alike`: the code is equal, but may work with other values, as that of `scale(2)` and `scale(100)` does. */
export type Likeness = 'same' | 'alike' | 'different';

/**
 * `own` and `built` are the source texts of the two functions, and `code` is the file's whole program. A compiler may have rewritten
 * either, so `different` proves nothing.
 */
export function compareFunctions(own: string, built: string, code: string): Likeness {
  const [a, b] = [formOfSource(own), formOfSource(built)];
  if (a?.form !== b?.form) return 'different';
  // Bound functions have no source.
  if (a === undefined || b === undefined) return 'alike';
  if (!a.outerNames.every((name, at) => mayBeBuiltAs(name, b.outerNames[at] ?? ''))) return 'different';
  return b.outerNames.length > 0 && isMadeByFunction(built, code) ? 'alike' : 'same';
}

/** The bundler appends a number to a name that several modules declare. */
function mayBeBuiltAs(name: string, built: string): boolean {
  return built.startsWith(name) && /^\d*$/.test(built.slice(name.length));
}

function formOfSource(source: string): FunctionForm | undefined {
  const outermost = functionsOfSource(source).at(-1);
  return outermost && functionForm(outermost.node);
}

/** Lists the functions in the source text of a function or a class; none if it cannot be parsed. */
export function functionsOfSource(source: string): readonly Nested[] {
  // The text of a method is an expression only within an object.
  return functionsIn(`(${source})`) ?? functionsIn(`({${source}})`) ?? [];
}

function isMadeByFunction(source: string, code: string): boolean {
  const start = code.indexOf(source);
  const end = start + source.length;
  const found = functionsIn(code)?.findLast(({ node }) => node.end === end && node.start >= start);
  // One level is the function itself, and one the bundle.
  return found === undefined || found.depth > 2;
}

interface Nested {
  readonly node: Extract<AnyNode, { params: unknown }>;
  readonly depth: number;
}

/** Lists the functions of a program, each after those within it. Undefined if the program cannot be parsed. */
function functionsIn(code: string): Nested[] | undefined {
  const found: Nested[] = [];
  try {
    fullAncestor(parse(code, { ecmaVersion: 'latest' }), (visited, _state, ancestors) => {
      const node = visited as AnyNode;
      if ('params' in node) found.push({ node, depth: ancestors.filter((one) => 'params' in one).length });
    });
    return found;
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof RangeError) return undefined;
    throw error;
  }
}
