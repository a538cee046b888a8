import { bytesEqual, copyBytes, toHex } from '../../base/bytes.ts';
import { agreedAnswers } from '../../base/committee/agreed-answers.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { MemberEffect } from './effect.ts';
import type { PeerState } from './peer-state.ts';

/** The answer of a member that does not know the requested hash or digests. */
export const NO_HASH = { kind: 'hash', hash: new Uint8Array(0), digests: new Uint8Array(0) } as const;

/**
 * Polls peers for a stream's running hash before one instance. A hash is accepted once f+1 peers report it,
 * because one of them is correct.
 */
export class HashPoll {
  readonly instance: number;
  readonly #committee: Committee;
  readonly #sender: NodeId;
  readonly #asked = new Set<NodeId>();
  /** Only the first answer of each peer counts. */
  readonly #answers = new Map<NodeId, Uint8Array>();
  #agreed: Uint8Array | undefined;

  constructor(committee: Committee, sender: NodeId, instance: number) {
    this.#committee = committee;
    this.#sender = sender;
    this.instance = instance;
  }

  /**
   * Asks each peer once, as soon as it has reached the instance. Call it repeatedly: a faulty peer can raise
   * the polled instance so far that only one correct peer has reached it at first.
   */
  ask(peers: readonly PeerState[], effects: MemberEffect[]): void {
    for (const { id } of peersAt(peers, this.#sender, this.instance)) {
      if (!this.#asked.has(id)) effects.push(fetchHashOf(id, this.#sender, this.instance, 0));
      this.#asked.add(id);
    }
  }

  /** The hash that f+1 peers have stated. */
  get agreed(): Uint8Array | undefined {
    return this.#agreed;
  }

  /** The peers that have reported the agreed hash. */
  get vouchers(): readonly NodeId[] {
    const agreed = this.#agreed;
    return [...this.#answers].flatMap(([id, said]) => (agreed && bytesEqual(said, agreed) ? [id] : []));
  }

  /**
   * Counts a response. Once a hash is agreed, reports a fault for each peer that gave another. An empty
   * `hash` means "unknown".
   */
  heard(from: NodeId, hash: Uint8Array, effects: MemberEffect[]): void {
    if (hash.length === 0 || this.#answers.has(from)) return;
    this.#answers.set(from, copyBytes(hash));
    const unjudged = this.#agreed === undefined ? [...this.#answers.keys()] : [from];
    this.#agreed ??= agreedAnswers(this.#committee, this.#answers.values(), toHex)[0];
    if (this.#agreed === undefined) return;
    const { vouchers } = this;
    for (const id of unjudged)
      if (!vouchers.includes(id)) effects.push(wrongHash(id, this.#sender, this.instance));
  }
}

/** The connected peers that answer FETCH-HASH, and have delivered everything before this instance. */
export function peersAt(peers: readonly PeerState[], sender: NodeId, instance: number): readonly PeerState[] {
  return peers.filter(
    ({ synced, answersRanges, bases }) => synced && answersRanges && (bases[sender] ?? 1) >= instance,
  );
}

/**
 * The highest instance before which f+1 peers can report the stream's running hash; 0 if fewer than f+1 connected
 * peers support FETCH-HASH.
 */
export function vouchableBase(committee: Committee, peers: readonly PeerState[], sender: NodeId): number {
  const bases = peersAt(peers, sender, 1).map((peer) => peer.bases[sender] ?? 1);
  return bases.sort((a, b) => b - a)[thresholdsOf(committee).witnesses - 1] ?? 0;
}

/** Requests the running hash before `instance`, and the digests of `count` instances from there on. */
export function fetchHashOf(to: NodeId, sender: NodeId, instance: number, count: number): MemberEffect {
  const body = { kind: 'fetch-hash', count } as const;
  return { kind: 'send', to, message: { kind: 'catch-up', sender, instance, body } };
}

/** The fault of a peer whose HASH response contradicts the hash that f+1 members have confirmed. */
export function wrongHash(accused: NodeId, sender: NodeId, instance: number): MemberEffect {
  return { kind: 'fault', accused, code: 'wrong-hash', about: { sender, instance } };
}
