/** Tells which messages are *riders*: the peer can do without them for a while, so they may wait for a packet that leaves anyway. */

import type { MessageBounds } from '../../../base/codec/frame-cursor.ts';
import { thresholdsOf } from '../../../base/committee/thresholds.ts';
import { reportedAtOnce } from '../../../protocol/member/unreported-progress.ts';
import type { ShorthandReader } from './reader.ts';
import type { Numbers } from './records.ts';
import type { Item } from './splitter.ts';

/** One for each session, since it depends on what the peer has heard and said there. */
export class Riders {
  readonly #areEchoesEnough: boolean;
  /** A STATUS that advances a stream by this many instances may open its sender's window. */
  readonly #awaitedInstances: number;
  readonly #peer: Pick<ShorthandReader, 'holds'>;
  /** Those of the last STATUS that did not wait. */
  #bases: Numbers = [];

  constructor({ committee, limits }: MessageBounds, peer: Pick<ShorthandReader, 'holds'>) {
    const { echoesToDeliver, echoesToReady } = thresholdsOf(committee);
    this.#areEchoesEnough = echoesToDeliver === echoesToReady;
    this.#awaitedInstances = reportedAtOnce(limits);
    this.#peer = peer;
  }

  /** Call it for each item, in the order of sending. */
  includes({ kind, sender, instance, digest, numbers }: Item): boolean {
    if (kind === 'ready') return this.#areEchoesEnough && this.#peer.holds(sender, instance, digest);
    if (kind !== 'status' && kind !== 'resync') return false;
    const isNear = numbers.every((base, at) => base < (this.#bases[at] ?? 0) + this.#awaitedInstances);
    if (kind === 'status' && isNear) return true;
    this.#bases = numbers;
    return false;
  }
}
