import type { Cancel } from '../../../node/clock.ts';
import type { Node } from '../../../node/node.ts';
import type { Applier } from '../apply/applier.ts';
import { BeginningVoter } from '../beginning/beginning.ts';
import type { Objection } from '../deployment/objections.ts';
import { Uploader } from '../deployment/uploader.ts';
import type { EpochMembers } from '../executor/model/steps.ts';
import type { MachineMessages } from '../executor/outgoing.ts';
import { ON_DEMAND } from '../executor/rules/check-rules.ts';
import type { ControlSender } from '../messaging/control-sender.ts';
import type { OrderAccess } from '../messaging/order-access.ts';
import type { Peers } from '../messaging/peers.ts';
import type { SealPacer } from '../seals/seal-pacer.ts';
import { ClockWaiver } from './clock-waiver.ts';
import { SteadyClock } from './steady-clock.ts';

export interface ControlSchedulerOptions {
  readonly node: Node;
  /** The name of the machine. */
  readonly name: string;
  readonly order: OrderAccess;
  readonly applier: Applier;
  readonly sender: ControlSender;
  readonly pacer: SealPacer;
  readonly peers: Peers;
  readonly messages: MachineMessages;
}

/**
 * Decides which control messages a replica broadcasts, and when: clock ticks, readiness for the next version of the
 * rules, the file of agreed rules, votes on the beginning of the outcome log, requests for a seal or a renewal, and the end of a pause.
 *
 * Each `Applier` has its own scheduler. `Replica` calls `announce` on each tick, and sooner if `isUrgent`, but never
 * during replay. `ApplyingPhase` calls `close` when the applier has ended.
 */
export class ControlScheduler {
  readonly #options: ControlSchedulerOptions;
  readonly #voter: BeginningVoter;
  readonly #uploader: Uploader;
  readonly #time: SteadyClock;
  readonly #waiver: ClockWaiver;
  #ticks: { readonly everyMs: number; readonly version: number; readonly stop: Cancel } | undefined;

  constructor(options: ControlSchedulerOptions) {
    this.#options = options;
    this.#time = new SteadyClock(options.node.ports.clock);
    this.#uploader = new Uploader(options);
    this.#waiver = new ClockWaiver(options);
    this.#voter = new BeginningVoter(options.node.name, 'carry');
  }

  /** Why this member does not send the rules that the machine waits for; undefined if it does. */
  get withheldRules(): Objection | undefined {
    return this.#uploader.withheld;
  }

  /** True if `announce` should be called now, without waiting for the replica's next tick. */
  get isUrgent(): boolean {
    const { pacer, applier, order } = this.#options;
    const { machine } = applier;
    return (
      pacer.isUrgent ||
      machine.isPaused ||
      this.#awaitsClock ||
      machine.renewMessage(order.epoch) !== undefined ||
      this.#tickMs !== this.#ticks?.everyMs
    );
  }

  /**
   * The interval of this member's regular clock reports; undefined if the rules have none. `Timekeeper` sends the
   * reports for rules with time on demand.
   */
  get #tickMs(): number | undefined {
    const { tickMs } = this.#options.applier.machine;
    return tickMs === ON_DEMAND ? undefined : tickMs;
  }

  /**
   * Whether commands are waiting for this member's clock report, so that it should be sent before the next regular one.
   */
  get #awaitsClock(): boolean {
    const { node, order, applier, sender } = this.#options;
    if (this.#tickMs === undefined || !applier.machine.awaitsClockOf(node.name, order.epoch)) return false;
    return sender.isFree('tick', applier.index) && order.epoch.names.includes(node.name);
  }

  /** Broadcasts the messages that are due. The flags say whether a caller at this member waits for a seal, or for a command. */
  announce(epoch: EpochMembers, isSealAwaited: boolean, hasCommands: boolean): void {
    const { node, applier, sender } = this.#options;
    const { machine, index, base } = applier;
    this.#time.read();
    this.#keepTime(this.#tickMs);
    if (this.#awaitsClock) this.#tell();
    const waivesClocks = this.#waiver.isDue(epoch, hasCommands);
    const ready = sender.isFree('ready', index) ? machine.readyMessage(epoch, waivesClocks) : undefined;
    if (ready !== undefined) sender.send('ready', ready);
    const renew = sender.isFree('renew', index) ? machine.renewMessage(epoch) : undefined;
    if (renew !== undefined) sender.send('renew', renew);
    const mayResume = machine.isPaused && sender.isFree('resume', index);
    const resume = mayResume ? machine.resumeMessage(node.cluster.payloadBytes) : undefined;
    if (resume !== undefined) sender.send('resume', resume);
    this.#uploader.tick();
    if (base === undefined) this.#vote(epoch);
    else {
      this.#withdraw();
      this.#ask(isSealAwaited);
    }
  }

  close(): void {
    this.#keepTime(undefined);
  }

  /**
   * Votes to begin an outcome log for a state that was imported from an earlier release, which kept no such log. A new
   * log would end any log that other members have, so n−f members must first report that they have none. That proves
   * that no quorum has signed one.
   */
  #vote({ number, names, f }: EpochMembers): void {
    const { node, applier, sender, peers, messages } = this.#options;
    if (!sender.isFree('note', applier.index) || peers.runtimes.length <= f) return;
    if (1 + peers.withoutLog.length < names.length - f) return;
    const note = this.#voter.next(applier.tally.memory, number, node.ports.clock.nowMs());
    if (note !== undefined)
      sender.send('note', messages.noteMessage(JSON.stringify(note)), () => this.#voter.repeat());
  }

  #withdraw(): void {
    const { applier, sender, messages } = this.#options;
    if (applier.hasOpenVote && sender.isFree('note', applier.index))
      sender.send('note', messages.noteMessage(JSON.stringify({ withdraw: true })));
  }

  #ask(isSealAwaited: boolean): void {
    const { node, applier, sender, pacer } = this.#options;
    const { machine } = applier;
    if (!sender.isFree('ask', applier.index)) return;
    // Request a seal for a waiting caller, unless one is being committed: that may be the one it
    // needs.
    if (isSealAwaited && !applier.isSealing) pacer.want();
    const unsealed = {
      workBytes: machine.unsealedWork,
      costBytes: machine.sealCost,
      isPlain: machine.isPlain,
      hasFeed: applier.hasFeed,
      isSealing: applier.isSealing,
      hasAsked: machine.askedIn === node.cluster.epoch && machine.asked.includes(node.name),
    };
    if (pacer.isDue(unsealed, node.ports.clock.nowMs())) sender.send('ask', machine.askMessage());
  }

  /**
   * Broadcasts this member's clock now and then every `everyMs`, for as long as the rules use time. The timer restarts
   * with each version of the rules, because a new version may have reset the agreed time.
   */
  #keepTime(everyMs: number | undefined): void {
    const { node, applier } = this.#options;
    const { version } = applier.machine;
    if (everyMs === this.#ticks?.everyMs && version === this.#ticks?.version) return;
    const { clock } = node.ports;
    this.#ticks?.stop();
    this.#ticks =
      everyMs === undefined
        ? undefined
        : { everyMs, version, stop: clock.every(everyMs, () => this.#tell()) };
    if (everyMs !== undefined) this.#tell();
  }

  #tell(): void {
    const { applier, sender } = this.#options;
    // A virtual clock starts at 0, but the machine reads 0 as "no time yet".
    const nowMs = Math.max(1, this.#time.read());
    if (sender.isFree('tick', applier.index)) sender.send('tick', applier.machine.tickMessage(nowMs));
  }
}
