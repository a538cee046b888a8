import type { Signal } from '../../../base/signal.ts';
import { Condition, withSignal } from '../../../node/calls/wait.ts';
import type { Node } from '../../../node/node.ts';
import type { Applier } from '../apply/applier.ts';
import type { Machine } from '../executor/machine.ts';
import { ON_DEMAND } from '../executor/rules/check-rules.ts';
import type { ControlSender } from '../messaging/control-sender.ts';
import type { OrderAccess } from '../messaging/order-access.ts';
import type { Peers } from '../messaging/peers.ts';
import { SteadyClock } from './steady-clock.ts';

/** While the time is needed, a member reports its clock this often, however many callers need it. */
const REPORT_MS = 1_000;
/**
 * A member keeps reporting its clock for this long after the time was last needed, so that the next command does not
 * have to wait.
 */
const LINGER_MS = 5_000;
/** The shortest interval between two clock reports that are sent because a deadline of the rules is due. */
const DEADLINE_GAP_MS = 100;
/** The agreed time is stale if it has fallen this much further behind this member's clock than it used to be. */
const STALE_MS = 5_000;

export interface TimekeeperOptions {
  readonly node: Node;
  readonly order: OrderAccess;
  readonly sender: ControlSender;
  readonly peers: Peers;
  /** Returns the running applier if programs read its state; otherwise undefined, and no clock report is sent. */
  readonly applier: () => Applier | undefined;
  /** Returns whether commands of this member are waiting for their outcomes. */
  readonly hasCommands: () => boolean;
}

/**
 * Reports this member's clock for rules that have time on demand, and does nothing for other rules.
 *
 * A member that has commands or readers asks its peers for the time, outside the order. All then send a `tick` every
 * second, and a `rest` once nobody has asked for a while. A deadline that is due takes a single `rest` of each member.
 * The machine applies commands only while it is awake, so safety does not depend on this class.
 * See src/clusters/machine/executor/README.md#time-on-demand.
 *
 * `Replica` calls `tick` regularly, `progressed` after messages were applied, and `admits` before it sends commands.
 */
export class Timekeeper {
  readonly #options: TimekeeperOptions;
  readonly #clock: SteadyClock;
  readonly #changed = new Condition();
  #readers = 0;
  // When the time was last needed, requested from peers and reported, and when commands last were not waiting for it.
  // All four are on the monotonic clock.
  #neededMs = Number.NEGATIVE_INFINITY;
  #askedMs = Number.NEGATIVE_INFINITY;
  #reportedMs = Number.NEGATIVE_INFINITY;
  #unblockedMs: number;
  /**
   * How far this member's clock is normally ahead of the agreed time. A much larger lead means that the agreed time is
   * stale.
   */
  #leadMs = 0;
  /** By member: its last report, and how many have come since the agreed time was found stale. */
  readonly #heard = new Map<string, { readonly ms: number; readonly count: number }>();
  #isOverdue = false;

  constructor(options: TimekeeperOptions) {
    this.#options = options;
    this.#clock = new SteadyClock(options.node.ports.clock);
    this.#unblockedMs = options.node.ports.clock.nowMs();
  }

  /** Whether a read at this member is waiting for the agreed time to advance. */
  get isAwaited(): boolean {
    return this.#readers > 0;
  }

  /** Whether commands have waited for the agreed time for longer than waking an idle machine normally takes. */
  get isBlocking(): boolean {
    return this.#options.node.ports.clock.nowMs() - this.#unblockedMs > STALE_MS && this.#isHolding;
  }

  get #isHolding(): boolean {
    return !this.isFresh && this.#options.hasCommands();
  }

  /** Whether the agreed time stands still because nobody needs it. */
  get isResting(): boolean {
    const machine = this.#machine;
    if (machine === undefined || machine.isAwake(this.#options.order.epoch)) return false;
    return !this.#isNeededHere && !this.#isOverdue;
  }

  /**
   * Whether the agreed time is close to the real time. Always true unless the rules have time on demand, which stands
   * still while the machine is idle.
   */
  get isFresh(): boolean {
    const machine = this.#machine;
    if (machine === undefined) return true;
    const isAwake = machine.isAwake(this.#options.order.epoch);
    const leadMs = this.#clock.read() - machine.now;
    const isBehind = isAwake && leadMs > this.#leadMs + STALE_MS;
    if (isBehind && !this.#hasHeardAnew(machine)) return false;
    if (isBehind || leadMs < this.#leadMs) this.#leadMs = leadMs;
    if (this.#heard.size > 0) this.#heard.clear();
    return isAwake;
  }

  /**
   * An estimate of the time that a command would see now. Unlike the agreed time, the estimate advances while the
   * machine is idle.
   */
  get estimate(): number {
    const now = this.#options.applier()?.machine.now ?? 0;
    return this.isFresh ? now : Math.max(now, Math.floor(this.#clock.read() - Math.max(0, this.#leadMs)));
  }

  /**
   * Asks the members to report their clocks, and returns whether the agreed time is recent enough to send commands now.
   */
  admits(): boolean {
    this.#ask();
    return this.isFresh;
  }

  /** Keeps the agreed time moving until `work` has settled. */
  async during<Value>(work: () => Promise<Value>): Promise<Value> {
    this.#readers += 1;
    this.#ask();
    try {
      return await work();
    } finally {
      this.#readers -= 1;
    }
  }

  /** Resolves when `isFresh` may have become true, and at the next `tick` at the latest. */
  nextChange(signal: Signal | undefined): Promise<void> {
    return withSignal(this.#changed.wait(), signal, 'the agreed time');
  }

  /** Handles a peer's request for the time. */
  peerAsked(): void {
    this.#neededMs = this.#options.node.ports.clock.nowMs();
    this.#report();
  }

  progressed(): void {
    if (this.isAwaited && this.isFresh) this.#changed.notify();
  }

  tick(): void {
    const clockMs = this.#clock.read();
    this.#isOverdue = this.#nextDeadline() <= clockMs;
    if (!this.#isHolding) this.#unblockedMs = this.#options.node.ports.clock.nowMs();
    if (this.#isNeededHere) this.#ask();
    else this.#report();
    if (this.#isOverdue) this.#reportDeadline();
    if (this.isAwaited) this.#changed.notify();
  }

  #nextDeadline(): number {
    try {
      return this.#machine?.nextDeadline ?? Number.POSITIVE_INFINITY;
    } catch (error) {
      // The store has failed, which stops the machine and not the process.
      this.#options.applier()?.end({ kind: 'failed', error });
      return Number.POSITIVE_INFINITY;
    }
  }

  get #isNeededHere(): boolean {
    return this.isAwaited || this.#options.hasCommands();
  }

  /**
   * The machine, if the replica is up to date and the rules advance the agreed time only when it is needed; otherwise
   * undefined.
   */
  get #machine(): Machine | undefined {
    const machine = this.#options.applier()?.machine;
    return machine?.tickMs === ON_DEMAND ? machine : undefined;
  }

  /**
   * Whether 2f+1 members have reported their clocks twice since the agreed time was found stale.
   *
   * The agreed time can lag behind this member's clock after an outage, or because that clock is wrong. Fresh reports
   * rule out the outage. One report from each member is not enough, since it may have been in transit during the whole
   * outage.
   */
  #hasHeardAnew({ clocks }: Machine): boolean {
    for (const [name, ms] of clocks) {
      const last = this.#heard.get(name);
      if (last?.ms !== ms) this.#heard.set(name, { ms, count: last === undefined ? 0 : last.count + 1 });
    }
    return (
      [...this.#heard.values()].filter(({ count }) => count >= 2).length > 2 * this.#options.order.epoch.f
    );
  }

  #ask(): void {
    if (this.#machine === undefined) return;
    const { node, peers } = this.#options;
    this.#neededMs = node.ports.clock.nowMs();
    if (this.#neededMs - this.#askedMs >= REPORT_MS) {
      this.#askedMs = this.#neededMs;
      peers.sendAll({ kind: 'time' });
    }
    this.#report();
  }

  /**
   * Broadcasts this member's clock: as a `tick` (more reports follow) while the time is needed, and otherwise once as a
   * `rest` (no more follow). That `rest` also gives a new machine its first agreed time.
   */
  #report(): void {
    const machine = this.#machine;
    if (machine === undefined) return;
    const { node, order } = this.#options;
    const isTicking = machine.isTicking(node.name, order.epoch);
    if (this.#shouldTick) this.#send(isTicking ? REPORT_MS : 0);
    else if (isTicking || !machine.clocks.has(node.name)) this.#send(0);
  }

  /**
   * Reports this member's clock because a deadline of the rules is due by it. A member whose clock is ahead reports
   * only once, and then waits for the others to reach the deadline.
   */
  #reportDeadline(): void {
    const { nextDeadline, now, clocks } = this.#machine as Machine;
    const reported = clocks.get(this.#options.node.name) ?? 0;
    if (reported < nextDeadline || nextDeadline <= now) this.#send(DEADLINE_GAP_MS);
  }

  get #shouldTick(): boolean {
    return this.#options.node.ports.clock.nowMs() - this.#neededMs < LINGER_MS;
  }

  /** Broadcasts this member's clock reading, unless the last one is younger than `gapMs` or still in flight. */
  #send(gapMs: number): void {
    const { node, order, sender } = this.#options;
    const { machine, index } = this.#options.applier() as Applier;
    const nowMs = node.ports.clock.nowMs();
    if (nowMs - this.#reportedMs < gapMs || !sender.isFree('tick', index)) return;
    if (!order.epoch.names.includes(node.name)) return;
    this.#reportedMs = nowMs;
    // A virtual clock starts at 0, but the machine reads 0 as "no time yet".
    sender.send(
      'tick',
      machine.tickMessage(Math.max(1, this.#clock.read()), this.#shouldTick ? 'tick' : 'rest'),
    );
  }
}
