import type { NodeId } from '../../../base/committee/committee.ts';
import type { Clock } from '../../../node/engine/clock.ts';
import type { ClosedEpoch } from '../epochs/past-epochs.ts';
import type { WholeSummary } from './history-messages.ts';
import { ENTRY_BYTES, ManifestHasher, writeEntry } from './manifest.ts';

/** The number of manifest entries that are listed before yielding to the event loop. */
const SLICE = 1_024;

/** The manifest of a past epoch (the encoded list of its delivered batches), and a summary with counts and hashes. */
export interface Manifest {
  readonly summary: WholeSummary;
  readonly bytes: Buffer;
}

/** Why a member cannot provide an epoch: it has dropped a part of it, or skipped it. */
export type Lacking = 'dropped' | 'skipped';

/** The next message of one sender, while the streams are merged into a manifest. */
interface Head {
  readonly sender: NodeId;
  /** The sender's first instance that is not in the manifest yet. */
  readonly from: number;
  /** The next instance with messages. */
  readonly instance: number;
  readonly place: number;
  /** Whether `place` is an index in the total order, and not just this member's local delivery number. */
  readonly isOrdered: boolean;
}

/** The number of messages in the total order before the first of these heads; undefined if it is unknown. */
function orderedBefore(heads: readonly Head[]): number | undefined {
  const isKnown = heads.length > 0 && heads.every(({ isOrdered }) => isOrdered);
  return isKnown ? Math.min(...heads.map(({ place }) => place)) - 1 : undefined;
}

/**
 * Lists the deliveries of a past epoch up to the last message of each sender, since later protocol messages may differ
 * between members. Uses the local order, or the total order if `placeOf` returns the place of a delivery number.
 */
export async function listEpoch(
  { store, cluster, lastSeqs }: ClosedEpoch,
  placeOf: (number: number) => number | undefined,
  clock: Clock,
): Promise<Manifest | Lacking> {
  const headFrom = (sender: NodeId, from: number): Head | Lacking | undefined => {
    const last = lastSeqs?.get(cluster.member(sender).name);
    if (last === undefined) return nextOf(store, placeOf, sender, from);
    // The epoch's handover states the sender's last message. Anything that the log has after that message is void, and
    // a log that ends before it has a gap.
    if (store.messagesBefore(sender, from) === last) return undefined;
    return nextOf(store, placeOf, sender, from) ?? 'skipped';
  };
  const heads: Head[] = [];
  for (const sender of cluster.committee.ids) {
    const head = headFrom(sender, 1);
    if (typeof head === 'string') return head;
    if (head !== undefined) heads.push(head);
  }
  const before = {
    messages: cluster.committee.ids.map((sender) => store.messagesBefore(sender, 1) ?? 0),
    ordered: orderedBefore(heads),
  };
  const hasher = new ManifestHasher(cluster.committee, cluster.digest);
  const slices: Buffer[] = [];
  let slice = Buffer.alloc(SLICE * ENTRY_BYTES);
  let filled = 0;
  const endSlice = (): void => {
    slices.push(slice.subarray(0, filled));
    hasher.add(slice.subarray(0, filled));
    slice = Buffer.alloc(SLICE * ENTRY_BYTES);
    filled = 0;
  };
  while (heads.length > 0) {
    const first = heads.reduce((least, head) => (head.place < least.place ? head : least));
    for (let instance = first.from; instance <= first.instance; instance += 1) {
      const entry = store.entry(first.sender, instance);
      const bytes = entry?.count === 0 ? 0 : entry && store.payloadBytes(entry.digest);
      if (entry === undefined || bytes === undefined) return 'dropped';
      writeEntry(slice, filled, { sender: first.sender, count: entry.count, bytes, digest: entry.digest });
      filled += ENTRY_BYTES;
      if (filled < slice.length) continue;
      endSlice();
      await new Promise<void>((resolve) => clock.soon(resolve));
    }
    const next = headFrom(first.sender, first.instance + 1);
    if (typeof next === 'string') return next;
    heads.splice(heads.indexOf(first), 1, ...(next === undefined ? [] : [next]));
  }
  endSlice();
  return { bytes: Buffer.concat(slices), summary: { ...hasher.summary(), before } };
}

/**
 * Finds the sender's next instance with application messages, from instance `from` on. Returns undefined after the
 * sender's last message, or the reason if the log lacks an instance.
 */
function nextOf(
  store: ClosedEpoch['store'],
  placeOf: (number: number) => number | undefined,
  sender: NodeId,
  from: number,
): Head | Lacking | undefined {
  for (let instance = from; ; instance += 1) {
    const entry = store.entry(sender, instance);
    if (entry === undefined) {
      // If the store knows the message count before this missing instance, the stream simply ends here. Otherwise a
      // part of it was skipped or dropped.
      if (store.messagesBefore(sender, instance) !== undefined) return undefined;
      return store.gaps.some((gap) => gap.sender === sender) ? 'skipped' : 'dropped';
    }
    if (entry.count === 0) continue;
    const number = store.find(sender, entry.firstSeq)?.number ?? 0;
    if (number === 0) return 'dropped';
    const ordered = placeOf(number);
    return { sender, from, instance, place: ordered ?? number, isOrdered: ordered !== undefined };
  }
}
