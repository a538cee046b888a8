import type { ClusterDefinition } from '../../../clusters/host/membership/definition/definition.ts';
import { Identity } from '../../../clusters/host/membership/identity/identity.ts';
import { markingBy } from '../../../clusters/lab/virtual/false-marks.ts';
import type { NodeInternals } from '../../../clusters/member/epochs/internals.ts';
import { VirtualDisk } from '../../../lab/virtual/disk.ts';
import type { Fault } from '../../server.ts';
import { EpochMember, SIZES, type World } from '../member.ts';
import { ABSENCES, type Absence, type Step } from './plan.ts';

const ALL = Number.POSITIVE_INFINITY;
const LONG_LOGS = { ...SIZES, retention: { bytes: ALL, messages: ALL, ageMs: ALL, laggardBytes: ALL } };
/**
 * Replacing a file takes several writes, so a fault hits a random one of the first `STEP_WRITES` writes of its step.
 */
const STEP_WRITES = 4;
/** The extension of the segments of a message log. */
const LOG_FILE = '.qcl';
const LOGGED_STEPS: Readonly<Record<string, Step>> = {
  'epoch.ending': 'handover stored',
  'epoch.begun': 'begun',
};

interface Trap {
  readonly step: Step;
  readonly fault: Absence | Fault;
  /** How many more disk writes succeed after the member has reached `step`, before the fault is injected. */
  writes: number;
  isReached: boolean;
}

/**
 * A simulated member of a cluster with `changes: 'quorum'`. It detects which step of an epoch change (see `STEPS`) its
 * node has reached, and fails at a chosen one.
 */
export class QuorumMember extends EpochMember {
  /** The key to which this member can change, once. */
  readonly nextIdentity: Identity;
  /** The epochs in which this member was not correct and connected throughout, so that it may lose messages. */
  readonly excused = new Set<number>();
  /** How this member is away; undefined while it takes part. */
  absence: Absence | undefined;
  /** Whether this member runs with a wrong data directory, and whether it has been stopped for that. */
  misplaced: 'running' | 'stopped' | undefined;
  /** Overrides of the node's internals, with which a lying member departs from the protocol. */
  hooks: NodeInternals | undefined;
  readonly #world: World;
  readonly #hasShortLogs: boolean;
  #trap: Trap | undefined;

  constructor(world: World, name: string, lies: boolean, hasShortLogs: boolean) {
    super(world, name, lies);
    this.#world = world;
    this.#hasShortLogs = hasShortLogs;
    this.nextIdentity = new Identity(name, world.prng.bytes(32));
    // A liar runs no state machine, and its errors are not reported as violations.
    this.isOut = lies;
    this.server.onWrite = (path) => this.#onWrite(path);
  }

  /** This member's key in a definition. */
  keyIn(definition: ClusterDefinition): Identity {
    return definition.memberWithKey(this.nextIdentity.publicKey) ? this.nextIdentity : this.identity;
  }

  /** Makes this member fail when it next reaches the step. */
  failAt(step: Step, fault: Absence | Fault): void {
    this.#trap = { step, fault, writes: this.#world.prng.below(STEP_WRITES), isReached: step === 'start' };
    this.#goIfDue();
  }

  /** Cancels a fault whose step was not reached. */
  spare(): void {
    this.#trap = undefined;
  }

  /**
   * Runs the skips that the status advises. Within an epoch a member skips by itself only if all peers but f lack the messages,
   * and one that is behind too does not say so.
   */
  skipAsAdvised(): void {
    const { node } = this;
    if (node === undefined || !this.#hasShortLogs) return;
    for (const [, name = '', seq] of node
      .status()
      .reasons.join()
      .matchAll(/quorumcast skip "(\w+)#(\d+)"/g)) {
      const sender = node.current.definition.memberNamed(name)?.id;
      if (sender === undefined) continue;
      this.#world.auditor.note('skip by the operator');
      node.skip({ sender, seq: Number(seq) }).catch(() => undefined);
    }
  }

  /** Returns a copy of this member's disk. */
  copyDisk(): VirtualDisk {
    const copy = new VirtualDisk(this.#world.prng);
    copy.copyFrom(this.server.disk);
    return copy;
  }

  /** Ends the process, and lets the next one start with the files of this disk, or with none. */
  swapDisk(disk = new VirtualDisk(this.#world.prng)): void {
    this.stop();
    this.server.disk.copyFrom(disk);
  }

  reach(step: Step): void {
    if (this.#trap?.step === step) this.#trap.isReached = true;
  }

  comeBack(): void {
    this.absence = undefined;
    this.isOff = false;
    this.isHung = false;
    this.#world.cluster.network.partitioned.delete(this.name);
  }

  override look(): void {
    if (!this.isHung) super.look();
  }

  step(): void {
    const epoch = this.#trap && this.node?.current;
    if (epoch?.orderer?.ending.end !== undefined) this.reach('last cut');
    if (epoch?.isRetired === true) this.reach('frozen');
    this.#goIfDue();
    if (!this.isHung) this.server.step();
  }

  protected override settings(): ReturnType<EpochMember['settings']> {
    const marking: NodeInternals['marking'] = (honest) =>
      markingBy(honest, (mark) => {
        if (mark.next !== undefined) this.reach('naming');
        honest.mark(mark);
      });
    return {
      options: { nextIdentity: this.nextIdentity, ...(this.#hasShortLogs && { pastEpochs: 'drop' }) },
      internals: { sizes: this.#hasShortLogs ? SIZES : LONG_LOGS, marking, ...this.hooks },
    };
  }

  protected override onLogged(event: string): void {
    const step = LOGGED_STEPS[event];
    if (step !== undefined) this.reach(step);
  }

  /** A joining member may exit with ERR_CLUSTER_MISMATCH, because a competing proposal may have won the vote. */
  protected override mayEndWith(code: string | undefined): boolean {
    // A machine that was fetching its state reports the end of its node as an abort.
    const isClosed = code === 'ERR_ABORTED' && this.server.node?.state === 'closed';
    if (
      this.misplaced !== undefined &&
      (isClosed || code === 'ERR_STATE_LOST' || code === 'ERR_STATE_ROLLED_BACK')
    ) {
      this.misplaced = 'stopped';
      this.isOff = true;
      return true;
    }
    return super.mayEndWith(code) || (code === 'ERR_CLUSTER_MISMATCH' && this.server.node === undefined);
  }

  #onWrite(path: string): boolean {
    const trap = this.#trap;
    if (trap === undefined) return false;
    const step = this.#stepOf(path);
    if (step !== undefined) this.reach(step);
    if (!trap.isReached) return false;
    if (this.#goIfDue()) return true;
    trap.writes -= 1;
    if (trap.writes >= 0) return false;
    this.#spring(trap, `restart at ${trap.step}`);
    this.server.fail(trap.fault as Fault);
    return true;
  }

  #stepOf(path: string): Step | undefined {
    if (path.includes('/votes.json')) return 'voting';
    if (path.includes('/carried.json')) return 'carrying';
    if (path.includes('/resend.json')) return 'storing resend';
    const { node } = this;
    // A joining member has no node yet, so any log that it writes is that of the next epoch.
    if (node === undefined) return path.includes(LOG_FILE) ? 'next log' : undefined;
    if (!node.current.isRetired) return undefined;
    if (path.includes('/order.qco')) return 'finishing';
    if (!path.includes(LOG_FILE)) return undefined;
    return node.readers.order?.store.log.state?.over === true ? 'next log' : 'fetching';
  }

  /** Crashes, hangs or partitions this member if `failAt` planned that and the step is reached. Returns true if so. */
  #goIfDue(): boolean {
    const trap = this.#trap;
    const absence = trap?.isReached ? ABSENCES.find((one) => one === trap.fault) : undefined;
    if (trap === undefined || absence === undefined) return false;
    this.#spring(trap, `${this.lies ? 'silence' : 'away'} at ${trap.step}`);
    this.absence = absence;
    this.isOff = absence === 'crash';
    this.isHung = absence === 'hang';
    if (absence === 'partition') this.#world.cluster.network.partitioned.add(this.name);
    if (this.isOff) this.stop();
    return true;
  }

  #spring({ fault }: Trap, what: string): void {
    this.#trap = undefined;
    this.#world.auditor.note(what);
    this.#world.auditor.note(fault);
    this.say(`fault: ${what}, ${fault}`);
  }
}
