import type { Committee } from '../../../base/committee/committee.ts';
import { OrderLog, type OrderRecord, type OrderState } from '../../../node/engine/ordering/order-log.ts';
import type { Store } from '../../../node/log/store.ts';

// Validates order files (the stored total order) of version 1, which do not identify their writer. Such a file refers
// to messages by local delivery numbers, so another member's file would silently produce a different order. The only
// evidence to check it against is this member's log.

/** The message log of the present epoch, before anything is appended to it. An old order file is checked against it. */
export interface OrderWitness {
  readonly committee: Committee;
  readonly log: Pick<Store, 'restored' | 'entry' | 'find' | 'firstInstance' | 'deliveredCount'>;
}

interface Delivered {
  readonly sender: number;
  readonly instance: number;
  readonly count: number;
}

/** The records that may be used, or why the file cannot be this member's. */
export type OrderVerdict = { readonly records: readonly OrderRecord[] } | { readonly misfit: string };

/**
 * Checks the records of a version 1 file against the log. If the whole order can be derived from the log, only the
 * consumers' positions are kept: another member's file may match by chance, and deriving the order again is always
 * correct.
 */
export function checkUnnamedOrder(
  records: readonly OrderRecord[],
  epoch: number,
  witness: OrderWitness,
): OrderVerdict {
  const order = new OrderLog(records);
  const { state } = order;
  if (state === undefined) return { records };
  if (state.epoch > epoch) return { misfit: `it is of epoch ${state.epoch}` };
  const cut = state.epoch === epoch && !state.over ? state.checkpoint.cut : undefined;
  const delivered = deliveredIn(witness);
  const lastOf = new Map<number, number>();
  for (let place = order.at(order.first); place !== undefined; place = order.after(place)) {
    if (place.number + place.count - 1 > witness.log.deliveredCount)
      return { misfit: `index ${place.index} names a message that was not delivered here` };
    // Skip an entry whose delivery is not in this log, because it belongs to an earlier epoch or was trimmed.
    const found = delivered.get(place.number);
    if (found === undefined) continue;
    const { sender, instance, count } = found;
    if (
      count !== place.count ||
      instance <= (lastOf.get(sender) ?? 0) ||
      instance > (cut?.[sender] ?? instance)
    )
      return { misfit: `index ${place.index} names a message that cannot have that position in the order` };
    lastOf.set(sender, instance);
  }
  const isDerivable = cut !== undefined && holdsAll(state, witness, delivered);
  return { records: isDerivable ? records.filter(({ kind }) => kind === 'consumer') : records };
}

/**
 * Returns the delivered, non-empty instances of each sender, keyed by their first delivery number. Each stream is read
 * backwards from its end, up to a gap that this member skipped, or to the part that was dropped.
 */
function deliveredIn({ committee, log }: OrderWitness): ReadonlyMap<number, Delivered> {
  const delivered = new Map<number, Delivered>();
  const { streams } = log.restored();
  for (const sender of committee.ids) {
    for (let instance = (streams[sender]?.base ?? 1) - 1; instance > 0; instance -= 1) {
      const entry = log.entry(sender, instance);
      if (entry === undefined) break;
      const number = entry.count > 0 ? (log.find(sender, entry.firstSeq)?.number ?? 0) : 0;
      if (number > 0) delivered.set(number, { sender, instance, count: entry.count });
    }
  }
  return delivered;
}

/** Whether this is the first epoch and the log still contains every delivery of it. */
function holdsAll(
  { epoch }: OrderState,
  { committee, log }: OrderWitness,
  delivered: ReadonlyMap<number, Delivered>,
): boolean {
  const { streams } = log.restored();
  const isWhole = committee.ids.every(
    (sender) => log.firstInstance(sender) <= 1 && streams[sender]?.skippedTo === undefined,
  );
  let messages = 0;
  for (const { count } of delivered.values()) messages += count;
  return epoch === 1 && isWhole && messages === log.deliveredCount;
}
