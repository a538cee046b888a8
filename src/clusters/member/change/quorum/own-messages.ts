// Collects this member's messages that were not ordered before their epoch ended, so that the member can send them
// again in the next epoch. See src/clusters/member/change/README.md#resending.
import { deliveredMessages } from '../../../../base/codec/batch.ts';
import { isMark } from '../../../../base/codec/mark.ts';
import type { ClusterNode } from '../../epochs/internals.ts';
import type { Resend } from './files.ts';

/** The most bytes that are carried over, so that their file can be written as one text. Default limits allow a quarter of that. */
const CARRIED_BYTES_MAX = 268_435_456;

/** This member's messages that were still unordered when their epoch ended. */
export interface Unordered {
  /** The messages that the next epoch can take, from the first one on. */
  readonly messages: readonly Uint8Array[];
  /** The number of the last accepted message. Later ones were only submitted, and need not survive a crash. */
  readonly lastAccepted: number;
  /** Whether some messages cannot be carried over. `messages` then has only accepted ones. */
  readonly isCutShort: boolean;
}

/** The messages in a payload that this member has proposed. */
export function ownMessagesIn(payload: Uint8Array): readonly Uint8Array[] {
  return isMark(payload) ? [] : deliveredMessages(payload);
}

/**
 * Collects this member's messages after number `lastOrdered` from an epoch that has stopped, up to the first that is
 * longer than `payloadBytes`. `resent` holds the accepted (durable) messages that were carried over into that epoch
 * from the one before.
 */
export async function unorderedIn(
  epoch: ClusterNode['current'],
  lastOrdered: number,
  payloadBytes: number,
  resent: Resend,
): Promise<Unordered> {
  const { member } = epoch;
  const pending = member.pendingMessages();
  const lastLogged = member.lastSeq - pending.length;
  const lastAccepted = Math.max(lastLogged, resent.firstSeq + resent.messages.length - 1);
  const logged = await loggedAfter(epoch, lastOrdered);
  const isWhole = lastOrdered + logged.length >= lastLogged;
  const all = isWhole ? [...logged, ...pending.slice(Math.max(0, lastOrdered - lastLogged))] : logged;
  let bytes = 0;
  const misfit = all.findIndex(({ length }) => {
    bytes += length;
    return length > payloadBytes || bytes > CARRIED_BYTES_MAX;
  });
  if (isWhole && misfit < 0) return { messages: all, lastAccepted, isCutShort: false };
  const count = Math.min(misfit < 0 ? all.length : misfit, Math.max(0, lastAccepted - lastOrdered));
  return { messages: all.slice(0, count), lastAccepted, isCutShort: true };
}

/** The messages after `lastOrdered` in this member's delivered and open instances, as far as the log has them without a gap. */
async function loggedAfter(
  { store, id }: ClusterNode['current'],
  lastOrdered: number,
): Promise<readonly Uint8Array[]> {
  let instance = store.nextInstance?.(id) ?? 1;
  while ((store.messagesBefore(id, instance) ?? 0) > lastOrdered) instance -= 1;
  let seq = store.messagesBefore(id, instance);
  const messages: Uint8Array[] = [];
  for (; seq !== undefined; instance += 1) {
    const digest = store.entry(id, instance)?.digest ?? store.proposed?.(instance);
    const payload = digest && (await store.payload(digest));
    if (payload === undefined) break;
    for (const message of ownMessagesIn(payload)) {
      seq += 1;
      if (seq > lastOrdered) messages.push(message.slice());
    }
  }
  return messages;
}
