import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import type { FaultCode } from '../protocol.ts';

/** Ticks for which `future-flood` is held back. Correct peers also cause it, at a member that has restarted and does not know yet. */
const FLOOD_TICKS = 80;

/**
 * Decides whether a peer or this member is at fault. What f+1 peers do, a correct one does, so it shows a local mistake. The f faulty
 * members cannot fake that.
 */
export class Blame {
  readonly #committee: Committee;
  readonly #self: NodeId;
  readonly #report: (accused: NodeId, code: FaultCode) => void;
  /** Whether a valid packet has arrived, which shows that the settings and the calls of `receive` are right. */
  #isWired = false;
  /** Until then: the peers whose packets were invalid, and those for which `receive` got no bytes at all. */
  readonly #invalid = new Set<NodeId>();
  readonly #notBinary = new Set<NodeId>();
  /** The peers that know this member from an earlier run. */
  readonly #witnesses = new Set<NodeId>();
  /** By peer, the tick of a `future-flood` that is not reported yet. */
  readonly #floods = new Map<NodeId, number>();

  constructor(committee: Committee, self: NodeId, report: (accused: NodeId, code: FaultCode) => void) {
    this.#committee = committee;
    this.#self = self;
    this.#report = report;
  }

  get hasRestarted(): boolean {
    return this.#isCertain(this.#witnesses);
  }

  /** The peer knows of messages or deliveries of this member that this run has not made. */
  knowsEarlierRun(peer: NodeId): void {
    this.#witnesses.add(peer);
  }

  validPacket(): void {
    if (this.#isWired) return;
    this.#isWired = true;
    if (this.#isCertain(this.#notBinary)) return;
    for (const peer of this.#notBinary) this.#report(peer, 'malformed-message');
  }

  invalidPacket(peer: NodeId): void {
    if (this.#isWired) this.#report(peer, 'malformed-message');
    else if (!this.#isCertain(this.#invalid))
      this.#report(this.#isCertain(this.#invalid.add(peer)) ? this.#self : peer, 'malformed-message');
  }

  /** @throws UsageError if the transport passes no bytes for f+1 peers, and has never passed a valid packet */
  notBinary(peer: NodeId, input: unknown): void {
    if (this.#isWired) this.#report(peer, 'malformed-message');
    else if (this.#isCertain(this.#notBinary.add(peer))) {
      const type = Object.prototype.toString.call(input).slice('[object '.length, -1);
      throw new UsageError(
        `receive needs a Uint8Array or an ArrayBuffer, and got ${type}; for a WebSocket, set binaryType to "arraybuffer"`,
      );
    }
  }

  fault(accused: NodeId, code: FaultCode, now: number): void {
    if (code !== 'future-flood') this.#report(accused, code);
    else if (!this.#floods.has(accused)) this.#floods.set(accused, now);
  }

  /** The peer echoes a tick that this run has not reached, so its window may be that of an earlier run. */
  excuseFlood(peer: NodeId): void {
    this.#floods.delete(peer);
  }

  tick(now: number): void {
    for (const [peer, tick] of this.#floods) {
      if (now - tick < FLOOD_TICKS) continue;
      this.#floods.delete(peer);
      if (!this.#witnesses.has(peer)) this.#report(peer, 'future-flood');
    }
  }

  #isCertain(peers: ReadonlySet<NodeId>): boolean {
    return peers.size >= this.#committee.quorums.adopt;
  }
}
