// The idempotency keys and topics that the log of a past epoch leaves to later epochs.
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { topicKey } from '../../../node/log/decision-rows.ts';
import type { KeyedMessage } from '../../../node/log/idempotency-keys.ts';
import { mayBeDecided } from '../../../protocol/member/agreements/progress.ts';
import type { ClosedEpoch } from './past-epochs.ts';
import type { EpochNames } from './used-names.ts';

/** Undefined if the log leaves none. */
export function namesLeftBy(closed: ClosedEpoch, member: string): EpochNames | undefined {
  const { store, cluster } = closed;
  const recent = recentTopics(closed);
  if (!store.keys?.().size && recent.length === 0 && store.archive.pageCount === 0) return undefined;
  function* keys(): Generator<readonly [string, KeyedMessage]> {
    for (const used of store.keys?.() ?? []) if (!isVoid(closed, member, used[1].seq)) yield used;
  }
  async function* topics(): AsyncGenerator<readonly Uint8Array[]> {
    yield recent.map((topic) => topicKey(nativeSha256, topic));
    if (store.archive.pageCount > 0) yield* store.endedTopics?.() ?? [];
  }
  return { epoch: cluster.epoch, keys: keys(), topics: topics() };
}

export function keyLeftBy(closed: ClosedEpoch, member: string, key: string): KeyedMessage | undefined {
  const logged = closed.store.keyOf(key);
  return logged === undefined || isVoid(closed, member, logged.seq) ? undefined : logged;
}

export function isTopicLeftBy(closed: ClosedEpoch, topic: string): boolean {
  const { archive } = closed.store;
  return (archive.isLoaded && archive.formsOf(topic).length > 0) || recentTopics(closed).includes(topic);
}

/** The topics that the log itself has: its latest decisions, and the open agreements that some member may have decided. */
function recentTopics({ store, cluster }: ClosedEpoch): string[] {
  const { open, settled } = store.agreements();
  const advanced = open.filter(({ form, stated }) => mayBeDecided(form, stated, cluster.committee));
  return [...settled, ...advanced].map(({ topic }) => topic);
}

/**
 * Whether the epoch ended before this message was ordered. If the message was sent again in the next epoch, that
 * epoch's log has its idempotency key.
 */
function isVoid({ lastSeqs }: ClosedEpoch, sender: string, seq: number): boolean {
  return seq > (lastSeqs?.get(sender) ?? seq);
}
