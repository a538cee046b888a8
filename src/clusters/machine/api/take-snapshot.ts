// Chooses the state that a running replica gives to a backup.

import { aborter } from '../../../base/abort.ts';
import type { Signal } from '../../../base/signal.ts';
import type { SealOffer } from '../messaging/peer-messages.ts';
import type { Replica } from '../replica/replica.ts';
import { dropped, lastCommit, type Snapshot, signedOffer, snapshotOf, unusable } from '../seals/snapshot.ts';

/**
 * A machine without commands makes no seals. A backup requests one if a restore would otherwise
 * have to replay more than this many messages.
 */
const REPLAYED_MAX = 1_024;

/**
 * Returns a seal that a quorum has signed, and that contains all that is applied here. If there is none within `patienceMs`, it
 * returns an earlier one, or else the last commit without a receipt. @throws QuorumcastError
 */
export async function takeSnapshot(replica: Replica, patienceMs: number, signal: Signal): Promise<Snapshot> {
  const ending = aborter(signal);
  const cancel = replica.node.ports.clock.after(patienceMs, () => ending.abort());
  try {
    return await freshSeal(replica, ending.signal);
  } catch (error) {
    if (signal.aborted || !ending.signal.aborted) throw error;
  } finally {
    cancel();
    ending.abort();
  }
  const { node, name, sources } = replica;
  const offer = signedOffer(replica);
  if (offer !== undefined) return snapshotOf(replica, offer, signal);
  if (sources === undefined) throw unusable(name, 'is being opened');
  return lastCommit(sources.sealStore.store, name, node.current.definition);
}

async function freshSeal(replica: Replica, signal: Signal): Promise<Snapshot> {
  while (!replica.isCurrent) await replica.nextChange(signal, 'the seal');
  if (replica.refusal !== undefined) throw replica.refusal;
  const { base = 0, outcomes = 0, index = 0 } = replica.served ?? {};
  const indexMin = Math.max(dropped(replica), index - REPLAYED_MAX);
  const recent = (): SealOffer | undefined =>
    replica.sources?.sealStore.offers.find(
      (offer) => offer.index >= indexMin && (offer.base > base || offer.size + 1 >= outcomes),
    );
  const offer =
    recent() ??
    (await replica.sealing(async () => {
      while (recent() === undefined) await replica.nextChange(signal, 'the seal');
      return recent() as SealOffer;
    }));
  return snapshotOf(replica, offer, signal);
}
