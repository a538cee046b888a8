import { toHex } from '../../base/index.ts';
import type { Files, NodeClock, Ports } from '../../runtime/index.ts';
import type { QuorumcastNode } from '../client/api.ts';
import { CLOCK } from '../platform/clock.ts';
import { NODE_PLATFORM } from '../ports/platform.ts';
import { DISK, filesIn } from '../storage/index.ts';

/** What a replica needs besides the public calls of its node. */
export interface Surroundings {
  readonly clock: NodeClock;
  /** Undefined if nothing survives a restart. */
  readonly files: Files | undefined;
  /** Returns 128 random bits in hexadecimal. */
  readonly newId: () => string;
}

/** Takes them from the ports of the node. A program's own wrapper around a node has none, and gets those of this machine. */
export function surroundingsOf(node: QuorumcastNode & { readonly ports?: Ports }): Surroundings {
  const { ports, dataDir } = node;
  const { random } = ports?.platform ?? NODE_PLATFORM;
  // One call for many ids: each call to the system's generator costs more than a command.
  let pool = '';
  let at = 0;
  return {
    clock: ports?.clock ?? CLOCK,
    files: ports?.storage.files ?? (dataDir === undefined ? undefined : filesIn(dataDir, DISK)),
    newId: () => {
      if (at === pool.length) [pool, at] = [toHex(random(1_024)), 0];
      at += 32;
      return pool.slice(at - 32, at);
    },
  };
}
