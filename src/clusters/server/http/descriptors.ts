import type { Server } from 'node:net';
import { connectionShares, openFilesMax } from '../../../host/platform/open-files.ts';
import { FairPool } from './fair-pool.ts';

type Kind = keyof ReturnType<typeof connectionShares>;

const pools = new Map<Kind, FairPool>();
let publicListeners = 0;

/** The file descriptors that all listeners of one kind in this process share for their connections. */
export function descriptorsOf(kind: Kind): FairPool {
  const pool = pools.get(kind) ?? new FairPool(shareOf(kind), Number.POSITIVE_INFINITY);
  pools.set(kind, pool);
  return pool;
}

/** Takes the public share back from the operator's listeners, which use it while no public listener is open. */
export function reservePublicShare(server: Server): void {
  const count = (change: number): void => {
    publicListeners += change;
    descriptorsOf('operator').resize(shareOf('operator'));
  };
  count(1);
  server.once('close', () => count(-1));
}

function shareOf(kind: Kind): number {
  const shares = connectionShares(openFilesMax());
  return shares[kind] + (kind === 'operator' && publicListeners === 0 ? shares.public : 0);
}
