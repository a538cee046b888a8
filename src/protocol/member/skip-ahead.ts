import type { SkipMessage } from '../../base/codec/message.ts';
import { agreedAnswers } from '../../base/committee/agreed-answers.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';

/** Ticks that a stream must stall before peers are asked where it can continue: the next messages may be in transit. */
export const BEYOND_TICKS = 40;
/** Ticks between two rounds of requests, and from a request to the evaluation of its answers. */
export const ASK_TICKS = 10;
/**
 * Ticks between two requests for resume points that would skip so much that an operator must approve: ten seconds,
 * because a large payload may still be arriving over a slow link.
 */
const BY_HAND_TICKS = 200;
/**
 * How long a member keeps fetching missed messages from a single peer that still has them, although it could skip
 * them: five minutes. Without this limit, a faulty peer could keep the member behind for ever by sending slowly.
 */
export const HOLDER_TICKS = 6_000;
/**
 * The most alternative resume points (instances at which a stream could continue after a skip) that one round of
 * requests asks peers about. The limit applies separately below and above the point that this member must skip to.
 */
const POINTS_MAX = 4;
/**
 * How many times a stream may skip less far than the instance below which all peers but f have trimmed, to lose fewer
 * messages. Each time, a peer that claims to have the instances but does not send them can stall this member again.
 */
const LOWER_MAX = 8;

/** Where a stream can continue: an instance, and the number of its first message. */
export interface ResumePoint {
  readonly instance: number;
  readonly nextSeq: number;
}

/** The next step for a stalled stream: instances to ask all peers about, or the one where it resumes. */
export interface SkipStep {
  readonly ask: readonly number[];
  readonly goOn: ResumePoint | undefined;
}

/** What peers have reported about one sender's stream. */
interface SenderReports {
  /**
   * For each peer, its HORIZON: it has delivered and trimmed everything below this instance. Never decreases.
   */
  readonly horizons: Map<NodeId, number>;
  /** The highest instance below which any peer has reported trimming the stream: the maximum of `horizons`. */
  top: number;
  /**
   * For each requested instance and peer, the reported number of messages before that instance. Only the
   * first response counts.
   */
  counts: Map<number, Map<NodeId, number>>;
  base: number;
  sinceTick: number;
  /** Since when all peers but f have dropped the next instance; undefined while they have not. */
  droppedSinceTick: number | undefined;
  askedTick: number;
  askedAboveTick: number;
  /** The resume points last asked about that lie beyond what this member may skip without an operator's approval. */
  above: readonly number[];
  rounds: number;
  lower: number;
}

/**
 * Lets a member resume after it was offline for longer than its peers retain messages. An instance is skipped
 * only once all peers but f report that they delivered and trimmed it; at least one of them is correct. The
 * sequence number at which the stream resumes needs f+1 equal responses. `docs/design/broadcast.md#streams`
 * has the argument.
 */
export class SkipAhead {
  readonly #committee: Committee;
  /** By sender: undefined as long as no peer has reported dropped messages. */
  readonly #senders: (SenderReports | undefined)[];

  constructor(committee: Committee) {
    this.#committee = committee;
    this.#senders = new Array<undefined>(committee.n).fill(undefined);
  }

  /** Whether f+1 peers, and hence a correct one, have dropped the instance at `base`. */
  isBeyond(sender: NodeId, base: number): boolean {
    return this.withoutIt(sender, base).length >= thresholdsOf(this.#committee).witnesses;
  }

  /** Peers that dropped the instance at `base`. */
  withoutIt(sender: NodeId, base: number): readonly NodeId[] {
    return [...(this.#senders[sender]?.horizons ?? [])].flatMap(([peer, from]) =>
      from > base ? [peer] : [],
    );
  }

  /**
   * Records a peer's report of how far it has trimmed a stream, or of how many messages precede an instance. Returns
   * `conflict` if the peer has answered the same request differently before.
   */
  heard(from: NodeId, sender: NodeId, instance: number, body: SkipMessage): 'conflict' | undefined {
    if (body.kind === 'ask') return undefined;
    if (body.kind === 'horizon') {
      const state = this.#stateOf(sender);
      if (instance > (state.horizons.get(from) ?? 0)) state.horizons.set(from, instance);
      state.top = Math.max(state.top, instance);
      return undefined;
    }
    const counts = this.#senders[sender]?.counts.get(instance);
    const before = counts?.get(from);
    if (before !== undefined) return before === body.messages ? undefined : 'conflict';
    counts?.set(from, body.messages);
    return undefined;
  }

  /**
   * The next step for a stream at `base`; usually none. `behind`: number of missing instances that f+1 members have
   * delivered. `triesHolder`: a peer that still has the messages is being asked for them.
   */
  next(sender: NodeId, base: number, tick: number, behind: () => number, triesHolder = false): SkipStep {
    const state = this.#senders[sender];
    if (state === undefined) return NOTHING_DUE;
    const due = this.#droppedBelow(state);
    state.droppedSinceTick = due > base ? (state.droppedSinceTick ?? tick) : undefined;
    const isOverdue = tick - (state.droppedSinceTick ?? tick) >= HOLDER_TICKS;
    if (isOverdue) state.base = base;
    else if (base !== state.base || state.top <= base) restart(state, base, tick);
    if (tick - state.sinceTick < BEYOND_TICKS || tick - state.askedTick < ASK_TICKS) return NOTHING_DUE;
    if (!this.isBeyond(sender, base) && behind() === 0) {
      restart(state, base, tick);
      return NOTHING_DUE;
    }
    const goOn = this.#agreed(state).find(({ instance }) => instance > base && instance <= due);
    if (goOn !== undefined) {
      if (triesHolder && !isOverdue) return NOTHING_DUE;
      if (goOn.instance < due) state.lower += 1;
      return { ask: NONE, goOn };
    }
    const ask = due > base ? this.#points(state, base, due) : [];
    if (tick - state.askedAboveTick >= BY_HAND_TICKS) {
      state.askedAboveTick = tick;
      state.above = this.#pointsAbove(state, Math.max(base, due));
      ask.push(...state.above);
    }
    if (ask.length === 0) return NOTHING_DUE;
    state.askedTick = tick;
    const [lowest] = this.#agreed(state);
    const known = [...ask, ...state.above, ...(lowest === undefined ? NONE : [lowest.instance])];
    state.counts = new Map(known.map((instance) => [instance, state.counts.get(instance) ?? new Map()]));
    return { ask, goOn: undefined };
  }

  /**
   * The lowest resume point to which an operator could let a stream skip from `base`, its first undelivered instance.
   * The member does not skip there by itself, because too few peers have dropped the messages before that point.
   */
  canSkipTo(sender: NodeId, base: number): ResumePoint | undefined {
    const state = this.#senders[sender];
    if (state?.base !== base) return undefined;
    const [lowest] = this.#agreed(state);
    return lowest !== undefined && lowest.instance > this.#droppedBelow(state) ? lowest : undefined;
  }

  /**
   * The instance below which all peers but f have trimmed everything; 0 if too few peers have trimmed
   * anything. Below it, at most f peers can still supply the messages, so waiting for them is not guaranteed
   * to succeed.
   */
  #droppedBelow({ horizons }: SenderReports): number {
    return ascending(horizons.values()).at(-thresholdsOf(this.#committee).dropsToSkip) ?? 0;
  }

  /**
   * The instances to ask peers about as resume points. `due` is the instance to which the stream must skip at most, and
   * f+1 peers most likely know its sequence number. Lower instances at which some peer's log begins are tried too,
   * because resuming there skips fewer messages.
   */
  #points({ horizons, lower }: SenderReports, base: number, due: number): number[] {
    if (lower >= LOWER_MAX) return [due];
    const points = ascending(new Set(horizons.values()));
    return [...points.filter((instance) => instance > base && instance < due).slice(0, POINTS_MAX), due];
  }

  /** Resume points above `from` to ask peers about, a few at a time. Skipping that far needs an operator's approval. */
  #pointsAbove(state: SenderReports, from: number): number[] {
    const points = ascending(new Set(state.horizons.values())).filter((instance) => instance > from);
    const at = points.length === 0 ? 0 : (state.rounds * POINTS_MAX) % points.length;
    state.rounds += 1;
    return [...points.slice(at), ...points.slice(0, at)].slice(0, POINTS_MAX);
  }

  /** The positions on which f+1 peers agree, lowest first. */
  #agreed({ counts }: SenderReports): ResumePoint[] {
    const points = [...counts].flatMap(([instance, answers]) => {
      const [messages] = agreedAnswers(this.#committee, answers.values());
      return messages === undefined ? [] : [{ instance, nextSeq: messages + 1 }];
    });
    return points.sort((a, b) => a.instance - b.instance);
  }

  #stateOf(sender: NodeId): SenderReports {
    const known = this.#senders[sender];
    if (known !== undefined) return known;
    const state: SenderReports = {
      horizons: new Map(),
      top: 0,
      counts: new Map(),
      base: 0,
      sinceTick: 0,
      droppedSinceTick: undefined,
      askedTick: 0,
      askedAboveTick: 0,
      above: NONE,
      rounds: 0,
      lower: 0,
    };
    this.#senders[sender] = state;
    return state;
  }
}

/** Restarts the stall timer for a stream that is at `base` at this tick, and forgets earlier requests. */
function restart(state: SenderReports, base: number, tick: number): void {
  state.base = base;
  state.sinceTick = tick;
  state.askedTick = Number.NEGATIVE_INFINITY;
  state.askedAboveTick = tick;
  state.above = NONE;
  if (state.counts.size > 0) state.counts = new Map();
}

function ascending(instances: Iterable<number>): number[] {
  return [...instances].sort((a, b) => a - b);
}

const NONE: readonly number[] = [];
const NOTHING_DUE: SkipStep = { ask: NONE, goOn: undefined };
