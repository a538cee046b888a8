import type { MemberMessage } from '../../base/codec/message.ts';
import { type Packet, RESTARTED } from './packet.ts';
import { NARROW_WINDOW } from './settings.ts';

/** The minimum length of a round in ticks, and of one after the peer has lacked something. `Member` repeats no more often. */
const ROUND_TICKS = 4;
const REPEAT_TICKS = 10;
/** A stream that stands still at the peer for this many rounds is repeated only once in as many. A liar may have stopped it. */
const STUCK_ROUNDS = 8;
/** The peer gets this many bytes of digests and repeated messages for each tick, and can save up `SAVED_TICKS` of them. */
const ALLOWED_BYTES_PER_TICK = 65_536;
const SAVED_TICKS = 10;
/**
 * Ticks between two STATUS messages: `BUSY_STATUS_TICKS` while one end of the link lags behind the other, and
 * `IDLE_STATUS_TICKS` otherwise.
 */
const BUSY_STATUS_TICKS = 5;
const IDLE_STATUS_TICKS = 20;
/** A peer that has been silent for this many ticks gets STATUS at the lower rate. */
const SILENT_TICKS = 80;

/** What the link knows of one sender's stream at the peer. */
interface Progress {
  /** The local tick at which the peer's base last rose, and the rounds since then in which it lacked something. */
  roseTick: number;
  stuckRounds: number;
  /** The highest instance that this member had told the peer about when the round began. */
  toldBefore: number;
}

/**
 * Decides when to repeat messages for one peer, over a link that may lose them without notice.
 *
 * Time on the link is divided into rounds. A round ends with a STATUS that the peer wrote after it had received a packet from later
 * than the round's start. If that STATUS lacks an instance that this member had spoken about before the round, messages may be
 * lost. Only those instances are repeated. So at most one repetition is in transit, however slow the link is.
 */
export class LossyLink {
  /** By sender: the lowest instance that the peer has not delivered. Never decreases, since reports may be reordered. */
  readonly bases: number[];
  /** The messages for the next packet. */
  readonly outbox: MemberMessage[] = [];
  /** The tick to echo: the highest in the peer's packets, or `RESTARTED`. */
  peerTick = 0;
  /** Whether the peer's last packet has shown that it knows version 2. */
  isCurrent = false;
  /** How many instances of each stream the peer accepts. It never shrinks, since each widening sends messages without a charge. */
  window: number = NARROW_WINDOW;
  /** The highest local tick that the peer has echoed. */
  echoedTick = 0;
  /** The tick of the last request. A STATUS follows in the next tick, whose echo shows whether the answer was lost. */
  requestedTick = Number.NEGATIVE_INFINITY;
  readonly #wideWindow: number;
  readonly #progress: readonly Progress[];
  #heardTick = 0;
  #roundTick = 0;
  #lackedTick = Number.NEGATIVE_INFINITY;
  /** The tick at which the peer last asked for a STATUS. */
  #askedTick = Number.NEGATIVE_INFINITY;
  /** The tick at which the allowance has paid for all that was charged. */
  #paidTick = Number.NEGATIVE_INFINITY;

  constructor(n: number, wideWindow: number) {
    this.bases = new Array<number>(n).fill(1);
    this.#wideWindow = wideWindow;
    this.#progress = this.bases.map(() => ({ roseTick: 0, stuckRounds: 0, toldBefore: 0 }));
  }

  /** A valid packet has arrived at the local tick `now`. */
  received({ tick, echoedTick, isCurrent }: Packet, now: number): void {
    this.isCurrent = isCurrent;
    if (isCurrent) this.window = this.#wideWindow;
    this.peerTick = Math.max(this.peerTick, tick);
    this.echoedTick = Math.max(this.echoedTick, Math.min(echoedTick, now));
    this.#heardTick = now;
  }

  /**
   * Records the peer's progress from its STATUS message: its lowest undelivered instance in each sender's stream. A STATUS that
   * echoes a tick after the arrival of another was written after it. If it reports less, the peer has forgotten deliveries.
   */
  reported(bases: readonly number[], echoedTick: number, now: number): void {
    for (const [sender, progress] of this.#progress.entries()) {
      const [base = 1, known = 1] = [bases[sender], this.bases[sender]];
      if (base < known && echoedTick > progress.roseTick && echoedTick <= now) this.peerTick = RESTARTED;
      if (base <= known) continue;
      this.bases[sender] = base;
      progress.roseTick = now;
      progress.stuckRounds = 0;
    }
  }

  /** Whether the peer may be sent digests, or messages that it was sent before. This bounds what short requests can cause. */
  hasAllowance(now: number): boolean {
    return this.#paidTick <= now;
  }

  charge(bytes: number, now: number): void {
    this.#paidTick = Math.max(this.#paidTick, now - SAVED_TICKS) + bytes / ALLOWED_BYTES_PER_TICK;
  }

  /**
   * Call it for each STATUS, after `reported`. `spoken`: by sender, the highest instance that this member has voted in or
   * delivered. Returns, by sender, the highest instance to repeat; undefined if there is nothing to repeat.
   */
  endRound(echoedTick: number, now: number, spoken: readonly number[]): readonly number[] | undefined {
    const isEarly = now - this.#roundTick < ROUND_TICKS || now - this.#lackedTick < REPEAT_TICKS;
    if (echoedTick <= this.#roundTick || isEarly || !this.hasAllowance(now)) return undefined;
    this.#roundTick = now;
    const last = this.#progress.map((progress, sender) => {
      const [base, { toldBefore }] = [this.bases[sender] ?? 1, progress];
      progress.toldBefore = Math.min(spoken[sender] ?? 0, base + this.window - 1);
      if (base > toldBefore) return 0;
      this.#lackedTick = now;
      progress.stuckRounds += 1;
      return progress.stuckRounds < STUCK_ROUNDS || progress.stuckRounds % STUCK_ROUNDS === 0
        ? toldBefore
        : 0;
    });
    return last.some((instance) => instance > 0) ? last : undefined;
  }

  /** The peer waits for this member's STATUS. A member that has lost all of a message cannot know that by itself. */
  asked(now: number): void {
    this.#askedTick = now;
  }

  /**
   * Whether to send STATUS at this tick, and whether that asks for the peer's. It is sent even if nothing has changed, because the
   * last one may be lost.
   */
  statusDue(now: number, spoken: readonly number[]): 'tell' | 'ask' | undefined {
    const differs = this.bases.some((base, sender) => base !== (spoken[sender] ?? 0) + 1);
    const isBusy = differs && now - this.#heardTick < SILENT_TICKS;
    const everyTicks =
      isBusy || now - this.#askedTick <= BUSY_STATUS_TICKS ? BUSY_STATUS_TICKS : IDLE_STATUS_TICKS;
    if (now % everyTicks !== 0 && now !== this.requestedTick + 1) return undefined;
    return isBusy ? 'ask' : 'tell';
  }
}
