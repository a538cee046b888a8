import type { Cancel, Node } from '../runtime/index.ts';
import type { Applier } from './applier.ts';
import { BeginningVoter } from './beginning.ts';
import type { ControlSender } from './control-sender.ts';
import type { EpochMembers, MachineMessages } from './machine/index.ts';
import type { Peers } from './peers.ts';
import { RevisionTimer } from './revision-timer.ts';
import type { SealPacer } from './seal-pacer.ts';
import { SteadyClock } from './steady-clock.ts';

export interface ControlSchedulerOptions {
  readonly node: Node;
  readonly applier: Applier;
  readonly sender: ControlSender;
  readonly pacer: SealPacer;
  readonly peers: Peers;
  readonly messages: MachineMessages;
  /** The name of the machine. */
  readonly name: string;
}

/** Decides what one applier says in the order besides commands: its clock, its next version, its notes, its asks for seals and the end of its pause. */
export class ControlScheduler {
  readonly #options: ControlSchedulerOptions;
  readonly #voter: BeginningVoter;
  readonly #revisionTimer: RevisionTimer;
  readonly #time: SteadyClock;
  #ticks: { readonly everyMs: number; readonly version: number; readonly stop: Cancel } | undefined;

  constructor(options: ControlSchedulerOptions) {
    this.#options = options;
    this.#time = new SteadyClock(options.node.ports.clock);
    this.#revisionTimer = new RevisionTimer(options.node, options.name);
    this.#voter = new BeginningVoter(options.node.name, 'carry');
  }

  /** Whether something should not wait for the replica's timer. */
  get isUrgent(): boolean {
    const { pacer, applier } = this.#options;
    return pacer.isUrgent || applier.machine.isPaused || applier.machine.tickMs !== this.#ticks?.everyMs;
  }

  /** Broadcasts what is due. `isSealAwaited`: a caller at this member waits for a seal. */
  announce(epoch: EpochMembers, isSealAwaited: boolean): void {
    const { node, applier, sender } = this.#options;
    const { machine, index, base } = applier;
    this.#time.read();
    this.#keepTime(machine.tickMs);
    // Before the outcome log has begun, members may have read from different indexes, and so have counted different votes.
    const mayRevise = machine.awaitsRevision && base !== undefined && this.#revisionTimer.isDue(epoch);
    const ready = sender.isFree('ready', index) ? machine.readyMessage(epoch, mayRevise) : undefined;
    if (ready !== undefined) sender.send('ready', ready);
    if (machine.isPaused && sender.isFree('resume', index))
      sender.send('resume', machine.resumeMessage(node.cluster.payloadBytes));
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
   * Votes to begin an outcome log over the imported state. That ends any log that others have, so n−f members must first say that
   * they have none: no quorum can then have signed one.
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
    // The commit that runs may be the seal that the caller needs.
    if (isSealAwaited && !applier.isSealing) pacer.want();
    const unsealed = {
      workBytes: machine.unsealedWork,
      costBytes: machine.sealCost,
      isPlain: machine.isPlain,
      isSealing: applier.isSealing,
      hasAsked: machine.asked.includes(node.name),
    };
    if (pacer.isDue(unsealed, node.ports.clock.nowMs())) sender.send('ask', machine.askMessage());
  }

  /** Tells this member's clock at once and then regularly, for as long as the rules want that. A new version may have reset the time. */
  #keepTime(everyMs: number | undefined): void {
    const { node, applier, sender } = this.#options;
    const { version } = applier.machine;
    if (everyMs === this.#ticks?.everyMs && version === this.#ticks?.version) return;
    const { clock } = node.ports;
    const tell = (): void => {
      // A virtual clock begins at 0, which stands for no time.
      const nowMs = Math.max(1, this.#time.read());
      if (sender.isFree('tick', applier.index)) sender.send('tick', applier.machine.tickMessage(nowMs));
    };
    this.#ticks?.stop();
    this.#ticks = everyMs === undefined ? undefined : { everyMs, version, stop: clock.every(everyMs, tell) };
    if (everyMs !== undefined) tell();
  }
}
