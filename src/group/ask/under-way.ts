/**
 * Tells whether an answer that was given in time is sure to be under way, when a member is about to vote `late`. It may wait for a
 * narrow line at two steps. `docs/design/ask.md` has the reasons.
 *
 * Invariant: what a peer sends later does not prolong the wait. It concerns the instances that are held up at its start, and one
 * answer of each peer.
 */

import type { NodeId } from '../../base/committee/committee.ts';

/** An instance counts if it is held up within the first of these times, and until the second at most. */
const [FIRST_MS, LAST_MS] = [1_000, 30_000];
/** From the delivery of an answer until it is known to be processed. */
const PROCESSING_MS = 500;

export interface UnderWayPorts {
  /** The asked peers whose answers the order lacks, connected or not. */
  unansweredPeers(): readonly NodeId[];
  /** The instances of a peer that are *held up*: 2f others have sent READY, and the peer has not. */
  heldUp(peer: NodeId): readonly number[];
  /** The peer's next answer that is sure to be ordered, and is not yet. It stays the same object. */
  processedAnswer(peer: NodeId): object | undefined;
}

export class UnderWay {
  readonly #ports: UnderWayPorts;
  readonly #since: number;
  /** By peer and instance. */
  readonly #held = new Set<string>();
  #heldAt = Number.NEGATIVE_INFINITY;
  readonly #answers = new Map<NodeId, object>();

  constructor(ports: UnderWayPorts, now: number) {
    this.#ports = ports;
    this.#since = now;
  }

  /** Call it at short intervals. `unreplied` are the peers that have not denied such an answer. */
  hasAnswer(unreplied: readonly NodeId[], now: number): boolean {
    const { unansweredPeers, heldUp, processedAnswer } = this.#ports;
    for (const peer of now < this.#since + LAST_MS ? unreplied : [])
      for (const instance of heldUp(peer)) {
        const key = `${peer} ${instance}`;
        if (now < this.#since + FIRST_MS) this.#held.add(key);
        else if (this.#held.has(key)) this.#heldAt = now;
      }
    const unordered = unansweredPeers().filter((peer) => {
      const answer = processedAnswer(peer);
      if (answer !== undefined && !this.#answers.has(peer)) this.#answers.set(peer, answer);
      return answer !== undefined && answer === this.#answers.get(peer);
    });
    return unordered.length > 0 || now < this.#heldAt + PROCESSING_MS;
  }
}
