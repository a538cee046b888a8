// The JSONC parser's import is mapped in package.json, because that package's default file cannot be bundled.

import { closestMatch } from 'leven';
import * as v from 'valibot';
import {
  createScanner,
  getNodePath,
  type Node,
  type ParseError,
  parseTree,
  printParseErrorCode,
} from '#jsonc-parser';
import { QuorumcastError, type QuorumcastErrorCode } from '../../../host/platform/errors.ts';
import { describeOtherKind, type FileKind, isFileKind } from '../../../host/platform/file-kind.ts';

/** The position of a value in a document: keys and array indices from the root. */
export type JsonPath = readonly (string | number)[];

/** One mistake in a document. */
export interface JsonProblem {
  readonly message: string;
  /** The line number, from 1. */
  readonly line: number;
  /** The column number, from 1, in UTF-16 units. */
  readonly column: number;
}

/** A document was refused. Contains all mistakes in the order of the text. */
export class StrictJsonError extends QuorumcastError {
  readonly fileName: string;
  readonly problems: readonly JsonProblem[];

  constructor(code: QuorumcastErrorCode, fileName: string, problems: readonly JsonProblem[], hint: string) {
    const lines = problems.map(({ line, column, message }) => `${fileName}:${line}:${column} ${message}`);
    super(code, lines.join('\n'), { hint });
    this.fileName = fileName;
    this.problems = problems;
  }
}

/** Options of `parseStrictJson`. */
export interface StrictJsonOptions<Value> {
  /** The code of the error for an invalid document. */
  readonly code: QuorumcastErrorCode;
  /** Advice for an invalid document, in one sentence. */
  readonly hint?: string;
  /** The expected kind of file: a file of another kind is reported as such, and not key by key. */
  readonly kind?: FileKind;
  /** Whether comments and trailing commas are allowed, as in files that people write. Default false. */
  readonly comments?: boolean;
  /** Checks rules that concern several values. Called only if every single value is valid. */
  readonly check?: (value: Value, report: (path: JsonPath, message: string) => void) => void;
}

/** Longest document, UTF-16 units: a cluster of 256 members with all signatures has a tenth of it. */
const TEXT_MAX = 4 * 1024 * 1024;
/** Deepest nesting. */
const DEPTH_MAX = 32;
/** Most mistakes reported for one document, because each takes time, and a peer may send a document full of them. */
const PROBLEMS_MAX = 64;
/** A key with at most this edit distance to a known one counts as a typing error. */
const TYPO_EDITS_MAX = 2;

/**
 * Reads a JSON document by a schema of `v.object`, `v.array`, `v.record` and scalars, optional or in pipes. Refuses unknown
 * and repeated keys, with a suggestion if there is a similar one; reports all problems together, up to `PROBLEMS_MAX`.
 * @throws StrictJsonError
 */
export function parseStrictJson<const Schema extends v.GenericSchema>(
  document: string,
  fileName: string,
  schema: Schema,
  options: StrictJsonOptions<v.InferOutput<Schema>>,
): v.InferOutput<Schema> {
  // RFC 8259, section 8.1: a parser may ignore a byte order mark.
  const text = document.startsWith('\ufeff') ? document.slice(1) : document;
  const found: { offset: number; message: string }[] = [];
  const fail = (): never => {
    const told = found.slice(0, PROBLEMS_MAX).sort((a, b) => a.offset - b.offset);
    const problems = told.map(({ offset, message }) => ({ message, ...position(text, offset) }));
    throw new StrictJsonError(options.code, fileName, problems, options.hint ?? '');
  };

  const root = readTree(text, options.comments ?? false, found);
  if (root === undefined || found.length > 0) return fail();
  if (options.kind !== undefined)
    refuseOtherKind(root, text, fileName, { kind: options.kind, code: options.code });
  checkKeys(root, schema, found);
  if (found.length >= PROBLEMS_MAX) return fail();
  const result = v.safeParse(schema, plainValue(root));
  const known = new Set(found.map(({ offset }) => offset));
  for (const issue of (result.issues ?? []).slice(0, PROBLEMS_MAX)) {
    const problem = describeIssue(root, issue);
    if (!known.has(problem.offset)) found.push(problem);
  }
  if (!result.success || found.length > 0) return fail();
  options.check?.(result.output, (path, message) => {
    if (found.length < PROBLEMS_MAX) found.push({ offset: nodeAt(root, path).offset, message });
  });
  return found.length > 0 ? fail() : result.output;
}

interface Found {
  readonly offset: number;
  readonly message: string;
}

function readTree(text: string, comments: boolean, found: Found[]): Node | undefined {
  const tooDeep = text.length <= TEXT_MAX ? depthExceededAt(text) : undefined;
  if (text.length > TEXT_MAX) found.push({ offset: 0, message: `longer than ${TEXT_MAX} characters` });
  if (tooDeep !== undefined) found.push({ offset: tooDeep, message: `nested deeper than ${DEPTH_MAX}` });
  if (text.trim() === '') found.push({ offset: 0, message: 'the document is empty' });
  if (found.length > 0) return undefined;
  const errors: ParseError[] = [];
  const root = parseTree(text, errors, { disallowComments: !comments, allowTrailingComma: comments });
  // Later syntax errors are mostly consequences of the first.
  const [first] = errors;
  if (first !== undefined) found.push({ offset: first.offset, message: describeSyntax(text, first) });
  return root;
}

/** @throws StrictJsonError if the file is of another kind than expected */
function refuseOtherKind(
  root: Node,
  text: string,
  fileName: string,
  { kind, code }: { readonly kind: FileKind; readonly code: QuorumcastErrorCode },
): void {
  const at = (key: string): Node | undefined => {
    const node = root.type === 'object' ? nodeAt(root, [key]) : root;
    return node === root ? undefined : node;
  };
  const marked = at('quorumcast');
  // Settings files have no "quorumcast" key, so they are recognised by their typical keys.
  const found = marked === undefined ? SETTINGS_KEYS.some(at) && 'settings' : (marked.value as unknown);
  if (!isFileKind(found) || found === kind) return;
  const { message, hint } = describeOtherKind(found, kind, at('name')?.value);
  throw new StrictJsonError(code, fileName, [{ message, ...position(text, (marked ?? root).offset) }], hint);
}

/** Keys that only occur in `quorumcast.json`. */
const SETTINGS_KEYS = ['identity', 'dataDir', 'listen', 'http'];

/** The offset where brackets are nested too deeply for a recursive parser. */
function depthExceededAt(text: string): number | undefined {
  const scanner = createScanner(text, true);
  let depth = 0;
  while (scanner.getPosition() < text.length) {
    scanner.scan();
    const at = scanner.getTokenOffset();
    if (scanner.getTokenLength() !== 1) continue;
    if (text[at] === '{' || text[at] === '[') depth += 1;
    else if (text[at] === '}' || text[at] === ']') depth -= 1;
    if (depth > DEPTH_MAX) return at;
  }
  return undefined;
}

function describeSyntax(text: string, error: ParseError): string {
  const rest = text.slice(error.offset, error.offset + 8);
  const cause = FOREIGN_CONTENT.find(([strange]) => strange.test(rest))?.[1];
  if (cause !== undefined) return `not valid JSON: ${cause}`;
  const words = printParseErrorCode(error.error).replaceAll(/([a-z])([A-Z])/g, '$1 $2');
  const comma =
    /^[}\]]/.test(rest) && /,\s*$/.test(text.slice(0, error.offset)) ? ' after the last comma' : '';
  return `not valid JSON: ${words.toLowerCase()}${comma}`;
}

/** Foreign content that other programs typically insert into a document, each with advice for the user. */
const FOREIGN_CONTENT: readonly (readonly [RegExp, string])[] = [
  [/^[\u201c\u201d\u201e\u2018\u2019]/, 'a curly quote, as word processors make them: write "'],
  [/^`/, 'a back quote: leave out the lines that a chat program puts around code'],
  [/^(<{7}|={7}|>{7})/, 'a merge conflict: choose one of the versions'],
  [/^\0/, 'a zero byte, as a full disk or a power failure leaves them: restore the file from a copy'],
  [/^</, 'it looks like a web page: fetch the file itself'],
  [
    /^[\u00a0\u00ad\u2000-\u200f\u2028\u2029\ufeff]/,
    'an invisible character, as web pages and mails have them',
  ],
];

/** Reports repeated and unknown keys wherever the schema defines the keys. */
function checkKeys(node: Node, schema: v.GenericSchema | undefined, found: Found[]): void {
  if (found.length >= PROBLEMS_MAX) return;
  const { entries, value: valueSchema, item } = shape(schema);
  if (node.type === 'array') {
    // Valibot accepts an array as an object.
    if (entries !== undefined || valueSchema !== undefined) {
      found.push({
        offset: node.offset,
        message: `${nameOf(getNodePath(node))} must be an object, not a list`,
      });
    }
    for (const child of node.children ?? []) checkKeys(child, item, found);
    return;
  }
  if (node.type !== 'object') return;
  const seen = new Set<string>();
  for (const property of node.children ?? []) {
    if (found.length >= PROBLEMS_MAX) return;
    const [keyNode, valueNode] = property.children ?? [];
    if (keyNode === undefined || valueNode === undefined) continue;
    const key = String(keyNode.value);
    if (seen.has(key)) found.push({ offset: keyNode.offset, message: `key ${quote(key)} appears twice` });
    seen.add(key);
    if (entries !== undefined && !Object.hasOwn(entries, key)) {
      found.push({ offset: keyNode.offset, message: `unknown key ${quote(key)}${suggest(key, entries)}` });
    } else {
      checkKeys(valueNode, entries === undefined ? valueSchema : entries[key], found);
    }
  }
}

interface SchemaShape {
  readonly entries?: Readonly<Record<string, v.GenericSchema>>;
  readonly item?: v.GenericSchema;
  readonly value?: v.GenericSchema;
  readonly wrapped?: v.GenericSchema;
}

/** The schemas of the children, looking through `optional` and similar, and through the first step of a pipe. */
function shape(schema: v.GenericSchema | undefined): SchemaShape {
  let current = (schema ?? {}) as SchemaShape;
  while (current.wrapped !== undefined) current = current.wrapped as SchemaShape;
  return current;
}

function suggest(key: string, entries: Readonly<Record<string, v.GenericSchema>>): string {
  // The key may be in the dotted form that the documentation uses for nested keys.
  const [outer = '', inner = ''] = key.split('.');
  if (Object.hasOwn(entries, outer) && Object.hasOwn(shape(entries[outer]).entries ?? {}, inner))
    return `; write ${quote(outer)}: { ${quote(inner)}: ... }`;
  const near = closestMatch(key, Object.keys(entries), { maxDistance: TYPO_EDITS_MAX });
  return near === undefined ? '' : `; did you mean ${quote(near)}?`;
}

/** Converts a syntax tree to a value. Keys such as "__proto__" become ordinary properties. */
function plainValue(node: Node): unknown {
  if (node.type === 'array') return (node.children ?? []).map(plainValue);
  if (node.type !== 'object') return node.value;
  const value: Record<string, unknown> = {};
  for (const property of node.children ?? []) {
    const [keyNode, valueNode] = property.children ?? [];
    if (keyNode === undefined || valueNode === undefined) continue;
    Object.defineProperty(value, String(keyNode.value), {
      value: plainValue(valueNode),
      enumerable: true,
      configurable: true,
      writable: true,
    });
  }
  return value;
}

function describeIssue(root: Node, issue: v.BaseIssue<unknown>): Found {
  const path = (issue.path ?? []).map(({ key }) => key as string | number);
  const node = nodeAt(root, path);
  const name = nameOf(path);
  if (issue.kind === 'schema' && issue.input === undefined) {
    return { offset: node.offset, message: `missing key ${name}` };
  }
  if (issue.kind === 'schema' && issue.type !== 'custom') {
    const expected =
      EXPECTED[issue.type] ??
      issue.expected?.replaceAll(/[()]/g, '').replaceAll('|', 'or') ??
      'something else';
    return { offset: node.offset, message: `${name} must be ${expected}, not ${describeValue(issue.input)}` };
  }
  return { offset: node.offset, message: `${name} ${issue.message}` };
}

/** The name for messages: `"listen"`, or `addresses[0]` for an element of a list. */
function nameOf(path: JsonPath): string {
  const last = path.at(-1);
  if (last === undefined) return 'the document';
  return typeof last === 'string' ? quote(last) : `${path.at(-2) ?? ''}[${last}]`;
}

const EXPECTED: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
  object: 'an object',
  strict_object: 'an object',
  record: 'an object',
  array: 'a list',
};

function describeValue(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object') return 'an object';
  return typeof value === 'string' ? quote(value.slice(0, 40)) : String(value);
}

function quote(text: string): string {
  return JSON.stringify(text);
}

/** The node at a path, or its closest existing parent. */
function nodeAt(root: Node, path: JsonPath): Node {
  let node = root;
  for (const step of path) {
    const next =
      typeof step === 'number'
        ? node.children?.[step]
        : node.children?.find(({ children }) => children?.[0]?.value === step)?.children?.[1];
    if (next === undefined) return node;
    node = next;
  }
  return node;
}

function position(text: string, offset: number): { readonly line: number; readonly column: number } {
  const before = text.slice(0, offset);
  const lineStart = before.lastIndexOf('\n') + 1;
  return { line: before.split('\n').length, column: offset - lineStart + 1 };
}

/** Returns the message of an error without lines and columns, for a document that was generated and that nobody has seen. */
export function withoutPositions(error: QuorumcastError): string {
  return error instanceof StrictJsonError
    ? error.problems.map(({ message }) => message).join('\n')
    : error.message;
}
