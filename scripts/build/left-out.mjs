/**
 * Takes out of the browsers' build what no group can run. Bundlers keep every method of a class, and a group's `Node` is that of
 * clusters. A name that its file no longer declares fails the build.
 */
import { basename } from 'node:path';
import { getLineInfo, parse } from 'acorn';
import { fullAncestor } from 'acorn-walk';
import { QuorumcastError } from '../../dist/base/quorumcast-error.js';
import { forGroups } from '../../dist/group/member/errors.js';
import { HINTS as WARNING_HINTS } from '../../dist/group/member/warnings.js';

/** By their file in `dist/`: methods whose names the bundle does not use. `checkUncalled` fails the build once it does. */
const UNCALLED = {
  'base/crypto/digest.js': 'groupStatement beginningDigest',
  'host/storage/decision-files.js': 'checkValues',
  'host/storage/file-store.js': 'endedTopics removeArchive',
  'host/transport/frame-reader.js': 'partial partialBytes',
  'node/broadcast-pause.js': 'broadcastMany',
  'node/calls/consumers.js': 'continueIn dropReaders untagged',
  'node/calls/deliveries.js': 'acknowledgePosition pageBytes isPageRead isBehind',
  'node/calls/publisher.js': 'broadcastMany',
  'node/calls/stall-watch.js': 'newlyAway isNewlyBehind newlyTrimmed newlyStalled',
  'node/cosignings.js': 'isAboutToSign',
  'node/engine/agreement-runner.js': 'whenDurable',
  'node/engine/fault-log.js': 'addFork noteContradiction',
  'node/engine/ordering/order-ending.js': 'saveFrozen finishAt',
  'node/engine/ordering/order-log.js': 'isCounted',
  'node/engine/ordering/orderer.js': 'mayHaveLostRound',
  'node/event-reporter.js': 'rulesInForce rulesLogged rulesRefused rulesQueried',
  'node/inventory.js': 'lastOf',
  'node/log/decision-archive.js': 'isLoaded topicKeys',
  'node/machines.js': 'peersBelow',
  'node/node.js':
    'attach epochAt broadcastMany deliveryBatches orderedBatches deleteConsumer usedKey recordKeys recorded changeEpoch releaseHeld closeOn crash',
  'node/running-epoch.js': 'relink',
  'protocol/member/closing.js': 'mayEnd',
  'protocol/member/member.js': 'signBatch',
  'protocol/order/total-order.js': 'isNearlyDecided',
  'protocol/stream/stream-end.js': 'limitToFinalAllowance',
};

/**
 * Methods and functions that now throw. The bundle uses their names, but for other objects, or only with a second epoch, a record,
 * a state machine or a common coin.
 */
const UNREACHED = {
  'base/crypto/digest.js': 'statement',
  'node/broadcast-pause.js': 'broadcast agree',
  'node/calls/agreement-client.js': 'retire #recall earlierEpochError retiredError',
  'node/calls/agreement.js': 'common',
  'node/calls/consumers.js': 'advance',
  'node/calls/health.js': 'handOver resume',
  'node/cosignings.js': 'open signer',
  'node/engine/driver.js': 'submitMany',
  'node/engine/fault-log.js': 'recall',
  'node/engine/ordering/order-ending.js': 'finish support freeze adopt end',
  'node/event-reporter.js': 'machine',
  'node/machines.js': 'add remove',
  'node/node.js':
    '#gapsIn #broadcastMany receipt consumers delivery epochs chain proposals propose vote resume',
  'node/readers.js': 'deliverWhenOrdered',
  'node/running-epoch.js': 'end unlink retire freeze accuse convict',
  'protocol/member/agreements/forms.js': 'commonBit commonValue',
  'protocol/member/batcher.js': 'end submitMany',
  'protocol/member/closing.js': 'advance',
  'protocol/member/ending.js': 'end settle #advanceClosing #limitStreams',
  'protocol/member/member.js': 'end settle submitMany',
  'protocol/order/total-order.js': 'finish',
  'protocol/stream/stream-end.js': 'settle said freeze allowEnds',
};

/**
 * These run, and now return nothing, or with `[]` an empty list. In a group they do so anyway, or serve only a node's logger, or
 * events and fields of a node's status that a group lacks.
 */
const IDLE = {
  'host/platform/open-files-hint.js': 'openFilesHint',
  'node/broadcast-pause.js': 'release',
  'node/calls/agreement-client.js': '#archived[] #whenKnown',
  'node/calls/consumers.js': 'view',
  'node/calls/delivery-problems.js': 'deliveryProblems[]',
  'node/calls/health.js': 'reasons[] codedReasons[]',
  'node/cosignings.js': 'beginEpoch hurry signIfDue tick close',
  'node/engine/memory-bound.js': 'memoryBoundBytes',
  'node/engine/ordering/explain.js': 'orderProblems[]',
  'node/event-reporter.js': 'refused away behind stalled beyond failed',
  'node/inventory.js': 'decode',
  'node/machines.js': 'pinned isBraking close',
  'node/node.js': '#changeReasons[] #openRecord',
  'node/running-epoch.js': '#watchStalls #logWaiting',
  'protocol/member/ending.js': '#giveUp[]',
  'protocol/member/proof.js': 'batchSigner',
};

const namesIn = (table, file) => table[file]?.split(' ') ?? [];
const nameOf = ({ type, name }) => (type === 'PrivateIdentifier' ? `#${name}` : name);

/** Applies `edit` to each node of the syntax tree, and its two nearest parents. A text that it returns replaces the node. */
function rewrite(text, edit) {
  const edits = [];
  const note = (node, _, path) => edits.push({ node, replacement: edit(node, path.slice(-3, -1).reverse()) });
  fullAncestor(parse(text, { ecmaVersion: 'latest', sourceType: 'module' }), note);
  let [result, at] = ['', 0];
  for (const { node, replacement } of edits.sort(
    (a, b) => a.node.start - b.node.start || b.node.end - a.node.end,
  )) {
    if (replacement === undefined || node.start < at) continue;
    result += text.slice(at, node.start) + replacement;
    at = node.end;
  }
  return result + text.slice(at);
}

function withoutUnusedPrivates(text) {
  const less = rewrite(text, ({ type, key }) => {
    if (type !== 'MethodDefinition' || key.type !== 'PrivateIdentifier') return undefined;
    return new RegExp(`\\.#${key.name}\\b`).test(text) ? undefined : '';
  });
  return less === text ? text : withoutUnusedPrivates(less);
}

/** The values that an expression can have. Undefined stands for any. */
const valuesOf = (node) =>
  node?.type === 'ConditionalExpression'
    ? [node.consequent, node.alternate].flatMap(valuesOf)
    : [node?.value];

/** Whether a node is the `hint` of an error or a warning whose code has another hint in groups. */
function isReplacedHint(node, [object, call]) {
  if (node.key.name !== 'hint') return false;
  // Its codes are ERR_STATE_LOST and ERR_STATE_ROLLED_BACK, of which one call has a variable.
  if (node.value.name === 'STALE_LOG_HINT') return true;
  if (call.callee?.name === 'QuorumcastError')
    return valuesOf(call.arguments[0]).every(
      (code) => code !== undefined && forGroups(new QuorumcastError(code, '', { hint: '?' })).hint !== '?',
    );
  const code = object.properties.find(({ key }) => key?.name === 'code')?.value;
  return valuesOf(code).every((one) => Object.hasOwn(WARNING_HINTS, one));
}

/**
 * Returns a module of `dist/` as pages get it. Beside what the tables name, it lacks the calls of a logger, which no group has, and
 * the hints that groups replace. An assertion has its place in `dist/` for a message.
 */
export function forPages(file, text) {
  if (!/^(base\/crypto|host|node|protocol)\//.test(file)) return text;
  const [uncalled, unreached, idle] = [UNCALLED, UNREACHED, IDLE].map((table) => namesIn(table, file));
  const listed = [...uncalled, ...unreached, ...idle.map((name) => name.replace('[]', ''))];
  const missing = new Set(listed);
  const less = rewrite(text, (node, parents) => {
    const [parent] = parents;
    if (parent?.callee?.name === 'assert' && parent.arguments[1] === node)
      return `'${basename(file)}:${getLineInfo(text, parent.start).line}'`;
    if (node.type === 'Property') return isReplacedHint(node, parents) ? '...{}' : undefined;
    if (node.type === 'ExpressionStatement')
      return /^(this\.#(context\.)?)?logger\?\./.test(text.slice(node.start, node.end)) ? ';' : undefined;
    if (node.type !== 'MethodDefinition' && node.type !== 'FunctionDeclaration') return undefined;
    const name = nameOf(node.key ?? node.id);
    const head = `${text.slice(node.start, (node.key ?? node.id).end)}()`;
    if (listed.includes(name) && !missing.delete(name)) throw new Error(`${file} declares ${name} twice`);
    if (uncalled.includes(name)) return '';
    if (idle.includes(name)) return `${head} {}`;
    if (idle.includes(`${name}[]`)) return `${head} { return []; }`;
    return unreached.includes(name) ? `${head} { throw new Error('no group runs this'); }` : undefined;
  });
  if (missing.size > 0)
    throw new Error(`${file} lacks ${[...missing].join(', ')}: update scripts/build/left-out.mjs`);
  return withoutUnusedPrivates(less);
}

/** @param {string} bundle the text of all its files */
export function checkUncalled(bundle) {
  const code = bundle.replace(/^\s*(\/\/|\/?\*).*$/gm, '');
  for (const file of Object.keys(UNCALLED))
    for (const name of namesIn(UNCALLED, file))
      if (new RegExp(`\\.${name}\\b`).test(code))
        throw new Error(`groups use ${name}, which scripts/build/left-out.mjs takes out of ${file}`);
}
