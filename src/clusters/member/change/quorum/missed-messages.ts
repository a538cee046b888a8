// Completes the order of an epoch that has ended without this member: src/clusters/member/change/README.md#absent-new-and-removed-members.
import { assert } from '../../../../base/assert.ts';
import { bytesEqual } from '../../../../base/bytes.ts';
import { encodeBatch } from '../../../../base/codec/batch.ts';
import type { NodeId } from '../../../../base/committee/committee.ts';
import { PayloadHasher } from '../../../../base/crypto/digest.ts';
import { nativeSha256, nativeSha256Begin } from '../../../../host/platform/sha256.ts';
import type { OrderEnding } from '../../../../node/engine/ordering/order-ending.ts';
import type { LeafRange } from '../../../../node/record/ranges.ts';
import { decodeEntry } from '../../../../proof/entry.ts';
import type { Handover } from '../../../../proof/handover.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import type { ClusterNode } from '../../epochs/internals.ts';
import { ANSWER_BYTES_MAX, PAYLOADS_MAX } from '../../sync/history-messages.ts';
import { checkMessages, checkPiece, PIECE_BYTES_MAX } from '../../sync/record-pieces.ts';
import { numberUsedBefore } from './explain.ts';
import { NO_RESEND } from './files.ts';
import { ownMessagesIn, unorderedIn } from './own-messages.ts';
import type { RecordSource } from './record-source.ts';

type Epoch = ClusterNode['current'];

/** Identifies a message that a verified entry of the record lists. */
interface Wanted {
  readonly sender: NodeId;
  readonly seq: number;
  readonly digest: Uint8Array;
}

/**
 * Completes this member's total order for an epoch that has ended without it, up to the end that the handover states.
 * Messages that the epoch's log lacks are fetched and appended to that log. Returns early if the peers lack some, or if
 * this member has skipped some. The call can be repeated after a crash.
 * @throws QuorumcastError ERR_STORAGE_FAILED; ERR_STATE_LOST if the order has another message under one of this member's numbers
 */
export async function orderMissed(
  node: ClusterNode,
  handover: Handover,
  source: RecordSource,
): Promise<void> {
  const epoch = node.current;
  const { orderer, store, definition } = epoch;
  const log = node.readers.order?.store.log;
  if (orderer === undefined || log?.begun !== true || log.length >= handover.ordered) return;
  await orderer.ending.saveFrozen();
  const { size, ordered } = handover;
  const unchecked = await undeliveredOwn(epoch, handover);
  let hasGap = false;
  // After a gap the entries are read only to check this member's own messages, which would otherwise count as ordered.
  for (let leaf = log.length - (ordered - size); leaf < size && (!hasGap || unchecked.size > 0); ) {
    const entries = await fetchEntries(source, handover, { from: leaf, until: size });
    if (entries === undefined) return;
    const wanted = wantedIn(definition, entries);
    const own = wanted.filter(({ sender }) => sender === epoch.id);
    for (const { seq, digest } of own) {
      if (!bytesEqual(unchecked.get(seq) ?? digest, digest)) throw numberUsedBefore(definition.epoch, seq);
      unchecked.delete(seq);
    }
    if (!hasGap) await deliverOwn(epoch, own.at(-1)?.seq ?? 0);
    hasGap ||= !(await logAll(epoch, entries, leaf, source));
    await store.sync();
    const batches = hasGap ? undefined : batchesOf(epoch, wanted);
    if (batches === undefined) hasGap = true;
    else orderer.ending.adopt(batches);
    leaf = hasGap ? leaf + entries.length : log.length - (ordered - size);
  }
}

/**
 * By number: the digests of this member's messages that its log has not delivered, and whose numbers the epoch has ordered. A
 * member that was started with an empty or old data directory may have given those numbers a second time.
 */
async function undeliveredOwn(epoch: Epoch, { streams }: Handover): Promise<Map<number, Uint8Array>> {
  const delivered = epoch.store.messageCount(epoch.id);
  const count = (streams?.get(epoch.name) ?? 0) - delivered;
  if (count <= 0) return new Map();
  const { messages } = await unorderedIn(epoch, delivered, Number.POSITIVE_INFINITY, NO_RESEND);
  return new Map(messages.slice(0, count).map((message, at) => [delivered + 1 + at, nativeSha256(message)]));
}

/**
 * Fetches a prefix of this range of the record, and verifies the entries against the
 * root in the handover. Returns undefined if the peers lack them.
 */
export function fetchEntries(
  source: RecordSource,
  handover: Handover,
  range: LeafRange,
): Promise<readonly Uint8Array[] | undefined> {
  return source.fetch({ ask: 'entries', ...range, size: handover.size }, PIECE_BYTES_MAX, (answer) => {
    const piece = checkPiece(answer, range, handover);
    return piece?.edge.size === range.from ? piece.entries : undefined;
  });
}

/**
 * Fetches the payloads for a prefix of these record entries. `leaf` is the position of the first entry in the record.
 * Returns undefined if the peers lack the payloads.
 */
export function fetchPayloads(
  source: RecordSource,
  entries: readonly Uint8Array[],
  leaf: number,
  { limits }: ClusterDefinition,
): Promise<readonly Uint8Array[] | undefined> {
  const bytesMax = 4 * PAYLOADS_MAX + 1 + Math.max(ANSWER_BYTES_MAX, limits.payloadBytes);
  const request = { ask: 'messages', from: leaf, count: entries.length } as const;
  return source.fetch(request, bytesMax, (answer) => checkMessages(answer, entries));
}

function wantedIn(definition: ClusterDefinition, entries: readonly Uint8Array[]): readonly Wanted[] {
  return entries.map((entry) => {
    const decoded = decodeEntry(entry);
    const sender = decoded.ok ? definition.memberNamed(decoded.value.from)?.id : undefined;
    assert(decoded.ok && sender !== undefined, 'the record of an epoch has only messages of its members');
    return { sender, seq: decoded.value.seq, digest: decoded.value.digest };
  });
}

/**
 * Fetches the messages of these record entries that the log lacks, and appends them to the log. `leaf` is the position
 * of the first entry in the record. Returns false if the peers lack a message.
 */
export async function logAll(
  { store, definition }: Pick<Epoch, 'store' | 'definition'>,
  entries: readonly Uint8Array[],
  leaf: number,
  source: RecordSource,
): Promise<boolean> {
  const wanted = wantedIn(definition, entries);
  const isMissing = ({ sender, seq }: Wanted): boolean => seq > store.messageCount(sender);
  const hasher = new PayloadHasher(nativeSha256, definition.digest, nativeSha256Begin);
  for (let at = wanted.findIndex(isMissing); at >= 0; at = wanted.findIndex(isMissing)) {
    const some = wanted.slice(at, at + PAYLOADS_MAX);
    const payloads = await fetchPayloads(source, entries.slice(at, at + PAYLOADS_MAX), leaf + at, definition);
    if (payloads === undefined) return false;
    // Consecutive messages of one sender are stored as one batch, because the order places only whole batches.
    for (let from = 0, until = 1; from < payloads.length; from = until, until += 1) {
      const first = some[from];
      if (first === undefined || !isMissing(first)) continue;
      const { sender, seq: firstSeq } = first;
      while (until < payloads.length && some[until]?.sender === sender) until += 1;
      const instance = store.nextInstance?.(sender) ?? 1;
      const payload = encodeBatch(payloads.slice(from, until));
      const digest = hasher.digest(sender, instance, payload);
      store.append({ kind: 'keep', digest, payload });
      store.append({ kind: 'delivered', sender, instance, digest, firstSeq, count: until - from });
    }
    await store.sync();
  }
  return true;
}

/**
 * Logs this member's own stored batches as delivered, up to message `lastSeq`. Copies fetched from peers would take the
 * instance numbers of its later batches, which it may have to resend in the next epoch.
 */
async function deliverOwn({ store, id: sender }: Epoch, lastSeq: number): Promise<void> {
  while (store.messageCount(sender) < lastSeq) {
    const instance = store.nextInstance?.(sender) ?? 1;
    const digest = store.proposed?.(instance);
    const payload = digest && (await store.payload(digest));
    if (digest === undefined || payload === undefined) return;
    const [firstSeq, count] = [store.messageCount(sender) + 1, ownMessagesIn(payload).length];
    store.append({ kind: 'delivered', sender, instance, digest, firstSeq, count });
  }
}

/**
 * Finds the batches in the log that hold these messages; undefined if this member has skipped one of the messages. The
 * last batch may also hold later messages.
 */
function batchesOf(
  { store }: Epoch,
  wanted: readonly Wanted[],
): Parameters<OrderEnding['adopt']>[0] | undefined {
  const batches = [];
  for (let at = 0, next = wanted[0]; next !== undefined; next = wanted[at]) {
    const { sender, seq } = next;
    const { instance = 0, number = 0 } = store.find(sender, seq) ?? {};
    const entry = number === 0 ? undefined : store.entry(sender, instance);
    if (entry?.firstSeq !== seq) return undefined;
    batches.push({ sender, firstSeq: seq, number, count: entry.count });
    at += entry.count;
  }
  return batches;
}
