import type { NodeId } from '../../base/committee/committee.ts';
import type { NodeEvents, PeerLimit, PeerView } from './node.ts';

/** How long a violation of a limit is reported, milliseconds. */
const RECENT_MS = 10_000;

/** A description of exceeding each limit, as a predicate whose subject is the peer. */
const VIOLATION_TEXTS: Readonly<Record<PeerLimit, string>> = {
  messages: 'sends more messages than a correct member needs to',
  pings: 'sends too many pings',
  questions: 'repeats requests more often than a correct member needs to',
  faults: 'keeps violating the protocol',
};

/** All limits on peers. */
export const PEER_LIMITS = Object.keys(VIOLATION_TEXTS) as readonly PeerLimit[];

interface LimitViolation {
  times: number;
  lastMs: number;
}

/** Violations of limits, counted by peer. */
export class LimitViolations {
  readonly #peers = new Map<NodeId, Map<PeerLimit, LimitViolation>>();

  /** Counts a violation. True if it is the first one of this limit. `nowMs`: of a monotonic clock. */
  note(peer: NodeId, limit: PeerLimit, nowMs: number): boolean {
    const limits = this.#peers.get(peer) ?? new Map<PeerLimit, LimitViolation>();
    this.#peers.set(peer, limits);
    const entry = limits.get(limit);
    limits.set(limit, { times: (entry?.times ?? 0) + 1, lastMs: nowMs });
    return entry === undefined;
  }

  /** Number of violations by this peer. */
  times(peer: NodeId): number {
    let times = 0;
    for (const entry of this.#peers.get(peer)?.values() ?? []) times += entry.times;
    return times;
  }

  /** The limits that this peer has exceeded, in order of the first time. */
  limits(peer: NodeId): readonly PeerLimit[] {
    return [...(this.#peers.get(peer)?.keys() ?? [])];
  }

  /** The limits that this peer has exceeded recently. */
  recent(peer: NodeId, nowMs: number): readonly PeerLimit[] {
    const entries = [...(this.#peers.get(peer) ?? [])];
    return entries.flatMap(([limit, { lastMs }]) => (nowMs - lastMs < RECENT_MS ? [limit] : []));
  }
}

/** Describes the violations of a peer and their number. */
export function violationsOf({ limited, exceeded }: Pick<PeerView, 'limited' | 'exceeded'>): string {
  return `${violationText(exceeded)}: ${limited} times over a limit`;
}

/** Describes the violations. */
export function violationText(limits: readonly PeerLimit[]): string {
  return limits.map((limit) => VIOLATION_TEXTS[limit]).join(', ');
}

/** The warning about a peer that exceeded a limit. */
export function violationWarning(peer: string, limit: PeerLimit): NodeEvents['warning'] {
  return {
    code: limit === 'questions' ? 'peer-asks-too-much' : 'peer-floods',
    message: `${peer} ${VIOLATION_TEXTS[limit]}: its messages are throttled`,
    hint: 'other peers are not affected; docs/clusters/reference/limits.md lists the limits; ask the operators of that member for the cause',
  };
}
