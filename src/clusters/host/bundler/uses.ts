// Lists the globals and language features that a bundle of rules uses, and that the engine may not support. Code that
// the bundler has left out does not count.

import { SourceMap, type SourceMapPayload } from 'node:module';
import { type AnyNode, getLineInfo, type Program, parse } from 'acorn';
import { fullAncestor } from 'acorn-walk';
import { namesIn } from '../../machine/syntax/patterns.ts';
import type { Place } from './mistakes.ts';
import type { ModuleGraph } from './module-graph.ts';
import type { Module } from './modules.ts';

/**
 * One place in the bundle.
 * - `global`: a name that nothing declares, such as `Intl`, or a property of one, such as `Date.now`
 * - `test`: the same behind `typeof`
 * - `method`: a call of a method
 * - `async`: an async function, with its name if it is the only variable of that name
 * - `statement`: a call of a variable whose result is dropped
 * - `helper`: a call of a function that the bundler has added
 * - `field`: a field of a class that would behave otherwise if it were assigned in the constructor
 * - `comparison`: a function for `sort` that has only two results
 */
export interface Use {
  readonly kind: 'global' | 'test' | 'method' | 'async' | 'statement' | 'helper' | 'field' | 'comparison';
  readonly name: string;
  readonly module: Module;
  /** The offset of the use in the code of the bundle. */
  readonly offset: number;
  readonly place: () => Place;
}

/** The comment with which the bundler begins each module. */
export const MARKER = /^ {2}\/\/ ((?:source|package|engine):.*)$/gm;

/** The line that ends the code of a bundle. Only the licence comments of its modules follow. */
export const BUNDLE_END = '\n})();\n';

/** Packages know the global object under these names, which the bundler may have numbered. */
const GLOBAL_OBJECT = /^(?:globalThis|global|self|window)\d*$/;

/**
 * Lists where a bundle uses globals and other features that the build checks, in the order of the code. Returns none if
 * the bundle does not parse: the sandbox engine reports that error later.
 */
export function usesIn(
  code: string,
  map: Pick<SourceMapPayload, 'mappings'> & { readonly sources: readonly string[] },
  graph: ModuleGraph,
): Use[] {
  let program: Program;
  try {
    program = parse(code, { ecmaVersion: 'latest' });
  } catch {
    return [];
  }
  const markers = [...code.matchAll(MARKER)];
  let places: SourceMap | undefined;
  const placeOf = (offset: number, { path }: Module): Place => {
    places ??= new SourceMap({
      ...map,
      sources: [...map.sources],
      version: 3,
      file: '',
      names: [],
      sourcesContent: [],
      sourceRoot: '',
    });
    const { line, column } = getLineInfo(code, offset);
    const entry = places.findEntry(line - 1, column);
    return 'originalLine' in entry
      ? { path, line: entry.originalLine + 1, column: entry.originalColumn + 1 }
      : { path };
  };
  let next = 0;
  let module: Module | undefined;
  return findings(program)
    .sort((a, b) => a.offset - b.offset)
    .flatMap(({ kind, name, offset }) => {
      for (; (markers[next]?.index ?? offset) < offset; next += 1) {
        const id = markers[next]?.[1] ?? '';
        module = graph.get(id) ?? graph.get(unescaped(id)) ?? { kind: 'package', name: id, path: '' };
      }
      const owner = module;
      if (owner === undefined) return [];
      const lookup = owner.kind === 'source' ? 'global' : 'test';
      return {
        kind: kind === 'lookup' ? lookup : kind,
        name,
        module: owner,
        offset,
        place: () => placeOf(offset, owner),
      };
    });
}

function unescaped(id: string): string {
  return id.replace(/\\u([\da-f]{4})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

interface Finding {
  /** `lookup` reads a property of the global object, and does not fail if that is missing. Packages do so as a test. */
  readonly kind: Use['kind'] | 'lookup';
  readonly name: string;
  readonly offset: number;
  /**
   * The variable that the finding refers to. If the bundle declares it, it is not a global, and the finding is dropped.
   */
  readonly root?: string | undefined;
}

/**
 * Collects the uses of globals and checked features in a bundle. No scope analysis is needed: the bundler renames every
 * variable that has the name of a global in use, so a name that is declared anywhere is not a global.
 */
function findings(program: Program): Finding[] {
  const all: Finding[] = [];
  const declared = new Map<string, number>();
  fullAncestor(program, (visited, _state, ancestors) => {
    const node = visited as AnyNode;
    const [parent, above] = [ancestors.at(-2), ancestors.at(-3)] as (AnyNode | undefined)[];
    const add = (kind: Finding['kind'], name: string, root?: string, offset = node.start): void => {
      all.push({ kind, name, offset, root });
    };
    const kind = parent?.type === 'UnaryExpression' && parent.operator === 'typeof' ? 'test' : 'global';
    for (const pattern of patternsOf(node))
      for (const name of namesIn(pattern)) declared.set(name, (declared.get(name) ?? 0) + 1);
    if (isTwoWaySort(node)) add('comparison', '');
    if (node.type === 'Identifier') add(kind, node.name, node.name);
    else if (node.type === 'MemberExpression') {
      const { object, property, computed } = node;
      const name =
        property.type === 'Literal'
          ? property.value
          : !computed && property.type === 'Identifier' && property.name;
      if (typeof name !== 'string') return;
      if (object.type === 'Identifier' && GLOBAL_OBJECT.test(object.name))
        add(kind === 'global' && !isDemanded(node, parent) ? 'lookup' : kind, name);
      else if (object.type === 'Identifier') add(kind, `${object.name}.${name}`, object.name);
      if (parent?.type === 'CallExpression' && parent.callee === node)
        add('method', name, undefined, property.start);
    } else if (node.type === 'VariableDeclarator') {
      if (
        node.init?.type !== 'Identifier' ||
        !GLOBAL_OBJECT.test(node.init.name) ||
        node.id.type !== 'ObjectPattern'
      )
        return;
      for (const one of node.id.properties)
        if (one.type === 'Property' && one.key.type === 'Identifier') add('lookup', one.key.name);
    } else if (node.type === 'NewExpression') {
      if (node.callee.type === 'Identifier' && node.arguments.length === 0)
        add('global', `new ${node.callee.name}()`, node.callee.name);
    } else if (node.type === 'CallExpression') {
      if (node.callee.type !== 'Identifier') return;
      if (node.callee.name.startsWith('__')) add('helper', node.callee.name);
      if (parent?.type === 'ExpressionStatement') add('statement', node.callee.name);
    } else if (node.type === 'PropertyDefinition') {
      const isDerived = above !== undefined && 'superClass' in above && Boolean(above.superClass);
      if (!node.static && node.key.type !== 'PrivateIdentifier' && (isDerived || !node.value))
        add('field', '');
    } else if ('async' in node && node.async) {
      // `keepNames` wraps a function that is assigned to a variable in a call.
      const isNamed =
        parent?.type === 'CallExpression' &&
        parent.callee.type === 'Identifier' &&
        parent.callee.name === '__name';
      const holder = node.type === 'FunctionDeclaration' ? node : isNamed ? above : parent;
      const isVariable = holder?.type === 'FunctionDeclaration' || holder?.type === 'VariableDeclarator';
      add(
        'async',
        isVariable && holder.id?.type === 'Identifier' ? holder.id.name : '',
        undefined,
        startOfFunction(node, parent),
      );
    }
  });
  return all
    .filter(({ root }) => root === undefined || !declared.has(root))
    .map((one) => (one.kind === 'async' && declared.get(one.name) !== 1 ? { ...one, name: '' } : one));
}

/** The node of a method's function begins at its parameters, so this returns where the whole method begins. */
export function startOfFunction(node: AnyNode, parent: AnyNode | undefined): number {
  const isMethod = parent?.type === 'MethodDefinition' || (parent?.type === 'Property' && parent.method);
  return isMethod ? parent.start : node.start;
}

/** Whether a node sorts with a function such as `(a, b) => (a > b ? 1 : -1)`. The order is then left to the engine. */
function isTwoWaySort(node: AnyNode): boolean {
  if (node.type !== 'CallExpression' || node.callee.type !== 'MemberExpression') return false;
  const { property } = node.callee;
  if (property.type !== 'Identifier' || !['sort', 'toSorted'].includes(property.name)) return false;
  const result = onlyResultOf(node.arguments[0]);
  if (result?.type === 'BinaryExpression') return ['<', '>', '<=', '>='].includes(result.operator);
  const isConstant = (value: AnyNode): boolean =>
    (value.type === 'UnaryExpression' ? value.argument : value).type === 'Literal';
  return (
    result?.type === 'ConditionalExpression' && isConstant(result.consequent) && isConstant(result.alternate)
  );
}

/** Returns the expression that a function returns, if the function consists of nothing else. */
function onlyResultOf(node: AnyNode | undefined): AnyNode | null | undefined {
  if (node?.type !== 'ArrowFunctionExpression' && node?.type !== 'FunctionExpression') return undefined;
  if (node.body.type !== 'BlockStatement') return node.body;
  const [first] = node.body.body;
  return first?.type === 'ReturnStatement' ? first.argument : undefined;
}

/** Whether the expression around a node throws if the node is undefined. */
function isDemanded(node: AnyNode, parent: AnyNode | undefined): boolean {
  if (parent === undefined || ('optional' in parent && parent.optional)) return false;
  return ('callee' in parent && parent.callee === node) || ('object' in parent && parent.object === node);
}

/** Returns the patterns by which a node declares variables. */
function patternsOf(node: AnyNode): (AnyNode | null | undefined)[] {
  if (node.type === 'CatchClause') return [node.param];
  return [...('id' in node ? [node.id] : []), ...('params' in node ? node.params : [])];
}

/**
 * Returns a predicate that tells whether the file of a use also tests whether that global exists. Such a file
 * presumably has a fallback.
 */
export function guardsIn(uses: readonly Use[]): (use: Use) => boolean {
  const keyOf = ({ module, name }: Use): string => `${name.split('.')[0]} ${module.name}`;
  const tested = new Set(uses.filter(({ kind }) => kind === 'test').map(keyOf));
  return (use) => tested.has(keyOf(use));
}
