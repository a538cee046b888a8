import type { Committee } from '../../../base/committee/committee.ts';
import { OrderLog, type OrderRecord, type OrderState } from '../../../node/engine/ordering/order-log.ts';
import type { Store } from '../../../node/log/store.ts';

// An order file of version 1 does not say who wrote it. It names messages by their local delivery numbers, so that of another
// member would silently give another order. The member's log is the only witness.

/** The log of the present epoch, before anything is appended to it. */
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
 * Checks the records of a file without a writer against the log. If the whole order follows from the log, only the positions of
 * consumers are kept: a foreign file may fit by chance, and deriving the order again is always right.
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
    // Deliveries of earlier epochs, and dropped ones, are not in this log.
    const found = delivered.get(place.number);
    if (found === undefined) continue;
    const { sender, instance, count } = found;
    if (
      count !== place.count ||
      instance <= (lastOf.get(sender) ?? 0) ||
      instance > (cut?.[sender] ?? instance)
    )
      return { misfit: `index ${place.index} names a message that cannot have it` };
    lastOf.set(sender, instance);
  }
  const isDerivable = cut !== undefined && holdsAll(state, witness, delivered);
  return { records: isDerivable ? records.filter(({ kind }) => kind === 'consumer') : records };
}

/** The instances with messages at the end of each stream, back to a skip or to what was dropped, by their first delivery number. */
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

/** Whether this is the first epoch, and the log has all that was ever delivered in it. */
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
