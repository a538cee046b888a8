// Describes a function in a form that does not depend on the names of its variables, or on what the build does to it.
import type { AnyNode } from 'acorn';
import { fullAncestor } from 'acorn-walk';
import { namesIn } from './patterns.ts';

/** The fields of a node that only say where and how it was printed. */
const LAYOUT = new Set(['start', 'end', 'raw', 'shorthand']);
/** The fields that hold the name of a property or a label, unless the node is `computed`. */
const NAME_FIELDS = new Set(['key', 'property', 'label', 'meta']);
const FUNCTIONS = /Function|^StaticBlock$|^Program$/;
const SCOPES = /Function|^(?:StaticBlock|Program|CatchClause|(?:Block|Switch|For|ForIn|ForOf)Statement)$/;

/** The variables of one scope by name, each with its label in the form once it has one. */
type Scope = Map<string, string | undefined>;

/** One function, without the names of its variables. */
export interface FunctionForm {
  readonly form: string;
  /** The variables that it uses and does not declare, once for each use. */
  readonly outerNames: readonly string[];
}

/** A method, an arrow and a named function have one form if their parameters and bodies do. Undefined if it is nested too deeply. */
export function functionForm({
  id,
  params,
  body,
}: Extract<AnyNode, { params: unknown }>): FunctionForm | undefined {
  const statement = { type: 'FunctionExpression', id, params, body } as AnyNode;
  const block = { type: 'BlockStatement', body: [statement] } as Block;
  const outerNames: string[] = [];
  try {
    const form = formOf(block, (name) => `^${outerNames.push(name)}`);
    return { form, outerNames };
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

type Block = Extract<AnyNode, { type: 'BlockStatement' }>;

function formOf(bundle: Block, labelOuter: (name: string) => string): string {
  fullAncestor(bundle, (node) => restoreAsync(node as AnyNode));
  const scopes = scopesIn(bundle);
  const top = scopes.get(bundle);
  const open: Scope[] = top === undefined ? [] : [top];
  let count = 0;

  const labelOf = (name: string): string => {
    const scope = open.findLast((one) => one.has(name));
    if (scope === undefined) return name === 'undefined' ? name : labelOuter(name);
    if (scope.get(name) === undefined) scope.set(name, `#${count++}`);
    return scope.get(name) ?? name;
  };
  const describeField = (node: AnyNode, field: string, value: AnyNode): unknown => {
    if (!NAME_FIELDS.has(field) || ('computed' in node && node.computed)) return describe(value);
    return value?.type === 'Identifier' ? value.name : describe(value);
  };
  const describe = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.filter((one) => !onlyNames(one)).map(describe);
    if (typeof value !== 'object' || value === null) return value;
    const node = value as AnyNode;
    if (node.type === 'Identifier') return [labelOf(node.name)];
    // The bundler prints `undefined` as `void 0`.
    if (node.type === 'UnaryExpression' && node.operator === 'void' && node.argument.type === 'Literal')
      return ['undefined'];
    if (node.type === 'Literal' && node.bigint !== undefined) return { bigint: node.bigint };
    if (node.type === 'Literal')
      return typeof node.value === 'string' ? node.value : { literal: node.regex ?? `${node.value}` };
    if (node.type === 'TaggedTemplateExpression')
      return [describe(node.tag), describe(node.quasi), node.quasi.quasis.map(({ value }) => value.raw)];
    if (isCallOf(node, '__name')) return describe(node.arguments[0]);
    const scope = scopes.get(node);
    if (scope !== undefined) open.push(scope);
    // The bundler names an expression, such as `class _Seat`, only where it needs the name. So its depth stands for it.
    if (node.type === 'FunctionExpression' || node.type === 'ClassExpression')
      for (const name of namesIn(node.id)) scope?.set(name, `@${open.length}`);
    const fields = Object.entries(node)
      .filter(([field]) => !LAYOUT.has(field) && !(field === 'id' && node.type.endsWith('Expression')))
      .map(([field, inner]) => [field, describeField(node, field, inner)]);
    if (scope !== undefined) open.pop();
    return fields;
  };
  return JSON.stringify(describe(bundle.body));
}

/** Finds the variables that each function, block or class within the bundle declares. */
function scopesIn(bundle: Block): Map<AnyNode, Scope> {
  const scopes = new Map<AnyNode, Scope>();
  const declare = (owner: AnyNode, names: readonly string[]): void => {
    const scope: Scope = scopes.get(owner) ?? new Map();
    for (const name of names) scope.set(name, undefined);
    scopes.set(owner, scope);
  };
  fullAncestor(bundle, (visited, _state, ancestors) => {
    const node = visited as AnyNode;
    if ('params' in node) declare(node, node.params.flatMap(namesIn));
    if (node.type === 'CatchClause') declare(node, namesIn(node.param));
    if (node.type === 'FunctionExpression' || node.type === 'ClassExpression')
      declare(node, namesIn(node.id));
    if (!node.type.endsWith('Declaration')) return;
    const kinds = node.type === 'VariableDeclaration' && node.kind === 'var' ? FUNCTIONS : SCOPES;
    const owner = ancestors.findLast((one) => one !== node && kinds.test(one.type));
    declare((owner ?? bundle) as AnyNode, declaredBy(node));
  });
  return scopes;
}

function declaredBy(node: AnyNode): string[] {
  if (node.type === 'VariableDeclaration') return node.declarations.flatMap(({ id }) => namesIn(id));
  return 'id' in node ? namesIn(node.id) : [];
}

function isCallOf(
  node: AnyNode | null | undefined,
  name: string,
): node is Extract<AnyNode, { type: 'CallExpression' }> {
  return node?.type === 'CallExpression' && node.callee.type === 'Identifier' && node.callee.name === name;
}

/** Whether a statement only restores the name of a function or a class. Builds do that from 0.5.0 on. */
function onlyNames(node: AnyNode | null): boolean {
  if (node?.type === 'StaticBlock') return node.body.every(onlyNames);
  if (node?.type !== 'ExpressionStatement' || !isCallOf(node.expression, '__name')) return false;
  return /^(?:Identifier|ThisExpression)$/.test(node.expression.arguments[0]?.type ?? '');
}

/** Undoes the rewrite of an async function in `clusters/host/bundler/async-functions.ts`, which builds do from 0.5.0 on. */
function restoreAsync(node: AnyNode): void {
  if (!('params' in node)) return;
  const { body } = node;
  const [first] = body.type === 'BlockStatement' ? body.body : [];
  const call = first?.type === 'ReturnStatement' ? first.argument : body;
  const wrapper = isCallOf(call, 'quorumcastAtOnce') ? call.arguments[1] : undefined;
  if (wrapper?.type !== 'ArrowFunctionExpression' || wrapper.body.type !== 'BlockStatement') return;
  const [attempt] = wrapper.body.body;
  if (attempt?.type !== 'TryStatement') return;
  const [only] = attempt.block.body;
  const original = call === body && only?.type === 'ReturnStatement' ? only.argument : attempt.block;
  Object.assign(node, { async: true, body: original ?? attempt.block });
}
