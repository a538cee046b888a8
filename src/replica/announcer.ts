import type { Cancel, Node } from '../runtime/index.ts';
import { BeginningVoter } from './beginning.ts';
import type { Follower } from './follower.ts';
import type { EpochMembers, MachineMessages } from './machine/index.ts';
import type { Peers } from './peers.ts';
import { RevisionTimer } from './revision-timer.ts';
import type { SealPacer } from './seal-pacer.ts';
import type { Speaker } from './speaker.ts';
import { SteadyClock } from './steady-clock.ts';

export interface AnnouncerOptions {
  readonly node: Node;
  readonly follower: Follower;
  readonly speaker: Speaker;
  readonly pacer: SealPacer;
  readonly peers: Peers;
  readonly messages: MachineMessages;
  /** The name of the machine. */
  readonly name: string;
}

/** Decides what one follower says in the order besides commands: its clock, its next version, its notes, its asks for seals and the end of its pause. */
export class Announcer {
  readonly #options: AnnouncerOptions;
  readonly #voter: BeginningVoter;
  readonly #revisionTimer: RevisionTimer;
  readonly #time: SteadyClock;
  #ticks: { readonly everyMs: number; readonly version: number; readonly stop: Cancel } | undefined;

  constructor(options: AnnouncerOptions) {
    this.#options = options;
    this.#time = new SteadyClock(options.node.ports.clock);
    this.#revisionTimer = new RevisionTimer(options.node, options.name);
    this.#voter = new BeginningVoter(options.node.name, 'carry');
  }

  /** Whether something should not wait for the replica's timer. */
  get isUrgent(): boolean {
    const { pacer, follower } = this.#options;
    return pacer.isUrgent || follower.machine.isPaused || follower.machine.tickMs !== this.#ticks?.everyMs;
  }

  /** Broadcasts what is due. `isSealAwaited`: a caller at this member waits for a seal. */
  announce(epoch: EpochMembers, isSealAwaited: boolean): void {
    const { node, follower, speaker } = this.#options;
    const { machine, index, base } = follower;
    this.#time.read();
    this.#keepTime(machine.tickMs);
    // Before the outcome log has begun, members may have read from different indexes, and so have counted different votes.
    const mayRevise = machine.awaitsRevision && base !== undefined && this.#revisionTimer.isDue(epoch);
    const ready = speaker.isFree('ready', index) ? machine.readyMessage(epoch, mayRevise) : undefined;
    if (ready !== undefined) speaker.say('ready', ready);
    if (machine.isPaused && speaker.isFree('resume', index))
      speaker.say('resume', machine.resumeMessage(node.cluster.payloadBytes));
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
    const { node, follower, speaker, peers, messages } = this.#options;
    if (!speaker.isFree('note', follower.index) || peers.runtimes.length <= f) return;
    if (1 + peers.withoutLog.length < names.length - f) return;
    const note = this.#voter.next(follower.tally.memory, number, node.ports.clock.nowMs());
    if (note !== undefined)
      speaker.say('note', messages.noteMessage(JSON.stringify(note)), () => this.#voter.repeat());
  }

  #withdraw(): void {
    const { follower, speaker, messages } = this.#options;
    if (follower.hasOpenVote && speaker.isFree('note', follower.index))
      speaker.say('note', messages.noteMessage(JSON.stringify({ withdraw: true })));
  }

  #ask(isSealAwaited: boolean): void {
    const { node, follower, speaker, pacer } = this.#options;
    const { machine } = follower;
    if (!speaker.isFree('ask', follower.index)) return;
    // The commit that runs may be the seal that the caller needs.
    if (isSealAwaited && !follower.isSealing) pacer.want();
    const unsealed = {
      workBytes: machine.unsealedWork,
      costBytes: machine.sealCost,
      isPlain: machine.isPlain,
      isSealing: follower.isSealing,
      hasAsked: machine.asked.includes(node.name),
    };
    if (pacer.isDue(unsealed, node.ports.clock.nowMs())) speaker.say('ask', machine.askMessage());
  }

  /** Tells this member's clock at once and then regularly, for as long as the rules want that. A new version may have reset the time. */
  #keepTime(everyMs: number | undefined): void {
    const { node, follower, speaker } = this.#options;
    const { version } = follower.machine;
    if (everyMs === this.#ticks?.everyMs && version === this.#ticks?.version) return;
    const { clock } = node.ports;
    const tell = (): void => {
      // A virtual clock begins at 0, which stands for no time.
      const nowMs = Math.max(1, this.#time.read());
      if (speaker.isFree('tick', follower.index)) speaker.say('tick', follower.machine.tickMessage(nowMs));
    };
    this.#ticks?.stop();
    this.#ticks = everyMs === undefined ? undefined : { everyMs, version, stop: clock.every(everyMs, tell) };
    if (everyMs !== undefined) tell();
  }
}
