// Keeps the process of a removed member alive while its consumers finish reading.
import type { ClusterNode } from '../../clusters/member/epochs/internals.ts';
import { pause } from '../../node/clock.ts';
import { MACHINE_CONSUMER_PREFIX } from '../../node/machines.ts';

/** The least wait. In it, commands that wait for the change learn that the member has left. */
const LEFT_MS = 2_000;
/** A reader that has messages left and makes no progress for this long is not waited for. */
const STALLED_MS = 30_000;
/** A program that asks for the same page again and again looks like one that makes progress. */
const WAIT_MS_MAX = 600_000;

/** Resolves once nobody reads on in the log of a member that has left. Calls `onWaiting` if that takes longer than usual. */
export async function awaitLastReaders(node: ClusterNode, onWaiting: () => void): Promise<void> {
  const { clock } = node.ports;
  const unread = () => node.readers.all.map((consumers) => consumers.unread(MACHINE_CONSUMER_PREFIX));
  const leftMs = clock.nowMs();
  const atFirst = unread();
  let [seen, changedMs] = [JSON.stringify(atFirst), leftMs];
  for (let round = 0; clock.nowMs() - leftMs < WAIT_MS_MAX; round += 1) {
    await pause(clock, LEFT_MS);
    if (node.state === 'closed') return;
    const now = unread();
    if (JSON.stringify(now) !== seen) [seen, changedMs] = [JSON.stringify(now), clock.nowMs()];
    const hasMore = now.some(
      ({ messages, endedEarly }, at) => messages > 0 || endedEarly !== atFirst[at]?.endedEarly,
    );
    if (!hasMore || clock.nowMs() - changedMs >= STALLED_MS) return;
    if (round === 0) onWaiting();
  }
}
