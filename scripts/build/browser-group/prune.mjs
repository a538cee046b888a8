/**
 * Removes from the bundle of groups the methods of the engine that nothing calls, such as those for receipts and changes of
 * members, and the functions that only they use. Bundlers keep every method of a class. It also removes log lines, since a group
 * has no logger, and hints for operators. Every error keeps its code, its message and its cause.
 *
 * A method stays if any code that stays names a property so, or has its name as a string. That is sound as long as programs
 * get no instance of a pruned class, and no code puts a property's name together, which fails the build.
 */
import { parse } from 'acorn';
import { QuorumcastError } from '../../../dist/base/quorumcast-error.js';
import { forGroups } from '../../../dist/group/member/errors.js';

const SYNTAX = { ecmaVersion: 'latest', sourceType: 'module' };
const ENGINE = /^dist\/(?:node|protocol|host)\//;
/** A hint that names a command, a page or a setting of nodes. A group replaces those. */
const FOR_OPERATORS = /`quorumcast |docs\/|limits\.\w/;
/** Programs get instances of these. */
const PUBLIC_CLASSES = ['DeliveredMessage', 'AcceptedBroadcast'];
/** Only clusters call these, for their record, their changes of members and `broadcastMany`, but code that stays has the same names. */
const OF_CLUSTERS = {
  Node: ['receipt', 'proposals', 'propose', 'vote', 'epochs', 'broadcastMany'],
  Publisher: ['broadcastMany'],
  Driver: ['submitMany'],
  RunningEpoch: ['end', 'retire', 'freeze'],
  Member: ['end', 'settle', 'submitMany'],
  Batcher: ['end', 'close', 'submitMany'],
  StreamEnd: ['settle', 'freeze', 'said'],
  FaultLog: ['recall'],
  EventReporter: ['machine'],
};
/** To the status of its epoch a node adds uptime, state machines and changes of members, of which a group reads nothing. */
const EPOCH_STATUS = 'this.#source.status()';
/** The language calls these. */
const IMPLICIT = ['constructor', 'next', 'return', 'throw', 'then', 'toJSON', 'toString', 'valueOf'];

const nameOf = (key) => (key.type === 'PrivateIdentifier' ? `.#${key.name}` : `.${key.name}`);

const isComposed = ({ type, left, right }) =>
  type === 'TemplateLiteral' ||
  (type === 'BinaryExpression' &&
    [left, right].some((part) => typeof part.value === 'string' || isComposed(part)));

/** Adds the variables that a node names to `names`, and its properties with a leading dot. Leaves out the nodes in `skipped`. */
function collect(node, names, skipped) {
  if (node.type === 'Identifier') names.add(node.name);
  if (node.type === 'PrivateIdentifier') names.add(nameOf(node));
  if (node.type === 'Literal') names.add(`.${node.value}`);
  if (node.type === 'MemberExpression' && !node.computed) names.add(nameOf(node.property));
  if (node.type === 'MemberExpression' && node.computed && isComposed(node.property))
    throw new Error(
      'the bundle of groups puts the name of a property together, so its methods cannot be pruned',
    );
  if (node.type === 'ObjectPattern') for (const { key } of node.properties) if (key) names.add(nameOf(key));
  for (const child of childrenOf(node)) if (!skipped.has(child)) collect(child, names, skipped);
}

/** Returns the text with the source of each node replaced. */
function replaced(text, replacements) {
  return replacements
    .toSorted(([a], [b]) => b.start - a.start)
    .reduce((rest, [{ start, end }, source]) => rest.slice(0, start) + source + rest.slice(end), text);
}

const childrenOf = (node) =>
  Object.values(node)
    .flat()
    .filter((child) => typeof child?.type === 'string');

/** Whether a group gives its own hint to every error with this code. */
const hasOwnHint = (code) =>
  code !== undefined && forGroups(new QuorumcastError(code, '', { hint: '?' })).hint !== '?';

function withoutDiagnostics(text) {
  const isOfEngine = ({ start }) => ENGINE.test(text.slice(text.lastIndexOf('\n// dist/', start) + 4, start));
  const find = (node, code) => {
    const source = () => text.slice(node.start, node.end);
    const isHint = node.key?.name === 'hint' && isOfEngine(node);
    if (isHint && (FOR_OPERATORS.test(source()) || hasOwnHint(code))) return [[node, 'hint: ""']];
    const isLogLine = node.type === 'ChainExpression' && /^[\w.#]*logger\?\./.test(source());
    if (isLogLine) return [[node, '(void 0)']];
    if (node.type === 'MethodDefinition' && node.key.name === 'status' && source().includes(EPOCH_STATUS))
      return [[node, `status() { return ${EPOCH_STATUS}; }`]];
    const inner = node.callee?.name === 'QuorumcastError' ? node.arguments[0].value : code;
    return childrenOf(node).flatMap((child) => find(child, inner));
  };
  return replaced(text, find(parse(text, SYNTAX)));
}

/** Parses a file of the bundle, and adds its functions and its engine's methods to `candidates`, each with the name that keeps it. */
function parseFile(text, candidates) {
  const sources = [];
  const onComment = (isBlock, comment, start) => {
    if (!isBlock && /^ (?:dist|scripts)\//.test(comment)) sources.push({ path: comment.trim(), start });
  };
  const program = parse(text, { ...SYNTAX, onComment });
  for (const statement of program.body) {
    if (statement.type === 'FunctionDeclaration') candidates.set(statement, statement.id.name);
    if (!ENGINE.test(sources.findLast(({ start }) => start < statement.start)?.path ?? '')) continue;
    for (const { id, init } of statement.declarations ?? []) {
      if (init?.type !== 'ClassExpression' || PUBLIC_CLASSES.some((name) => id.name.startsWith(name)))
        continue;
      for (const member of init.body.body)
        if (member.type === 'MethodDefinition' && !member.computed) {
          const name = nameOf(member.key);
          candidates.set(member, OF_CLUSTERS[id.name]?.includes(name.slice(1)) ? undefined : name);
        }
    }
  }
  return program;
}

/** Takes the texts of all files of the bundle, and returns them pruned. @param {readonly string[]} texts */
export function prune(texts) {
  const files = texts.map(withoutDiagnostics).map((text) => {
    const unused = new Map();
    return { text, unused, program: parseFile(text, unused) };
  });
  const names = new Set(IMPLICIT.map((name) => `.${name}`));
  for (const { program, unused } of files) collect(program, names, unused);
  for (let known = 0; known < names.size; ) {
    known = names.size;
    for (const { unused } of files)
      for (const [node, name] of unused)
        if (names.has(name) && unused.delete(node)) collect(node, names, unused);
  }
  return files.map(({ text, unused }) =>
    replaced(
      text,
      Array.from(unused.keys(), (node) => [node, '']),
    ),
  );
}
