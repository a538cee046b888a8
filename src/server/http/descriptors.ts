import { connectionShares, openFilesMax } from '../../host/platform/open-files.ts';
import { FairPool } from './fair-pool.ts';

type Kind = keyof ReturnType<typeof connectionShares>;

const pools = new Map<Kind, FairPool>();

/** The file descriptors that all listeners of one kind in this process share for their connections. */
export function descriptorsOf(kind: Kind): FairPool {
  const pool = pools.get(kind) ?? new FairPool(connectionShares(openFilesMax())[kind]);
  pools.set(kind, pool);
  return pool;
}
