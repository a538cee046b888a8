import { type Control, SEAL_NUMBERS } from '../model/messages.ts';
import { CLOCK_WAIVER, REVISION_VOTE } from '../model/revision.ts';
import type { EpochMembers } from '../model/steps.ts';

export type Ready = Omit<Extract<Control, { kind: 'ready' }>, 'kind'>;

/** `Statements` as JSON, with members in the order of their names. */
export interface SavedStatements {
  readonly epoch: number;
  readonly seal: number;
  readonly asked: readonly string[];
  readonly clocks: readonly (readonly [string, number])[];
  readonly readies: readonly (readonly [string, Ready])[];
  /** The members that have promised further clock reports. Left out if there are none. */
  readonly ticking?: readonly string[];
}

/**
 * Tallies the members' control messages, called statements here: seal requests, clock readings, and readiness for a
 * version. The tallies are part of the replicated state.
 *
 * Call `enter` before recording a statement. Only each member's latest statement of each kind counts, and only within
 * one epoch. Otherwise the faulty members of two epochs could add up to more than f.
 */
export class Statements {
  #epoch: number;
  #seal: number;
  /** The members that have asked for the next seal. */
  readonly asked: Set<string>;
  readonly #clocks: Map<string, number>;
  readonly #readies: Map<string, Ready>;
  /**
   * If clocks are reported only on demand: the members whose last report was a `tick`, which promises another report.
   */
  readonly #ticking: Set<string>;

  constructor(saved?: SavedStatements) {
    this.#epoch = saved?.epoch ?? 0;
    this.#seal = saved?.seal ?? 0;
    this.asked = new Set(saved?.asked);
    this.#clocks = new Map(saved?.clocks);
    this.#readies = new Map(saved?.readies);
    this.#ticking = new Set(saved?.ticking);
  }

  save(): SavedStatements {
    return {
      epoch: this.#epoch,
      seal: this.#seal,
      asked: [...this.asked].sort(),
      clocks: byName(this.#clocks),
      readies: byName(this.#readies),
      ...(this.#ticking.size > 0 && { ticking: [...this.#ticking].sort() }),
    };
  }

  /** Discards all recorded seal requests, clock readings and version announcements if the epoch has changed. */
  enter({ number }: EpochMembers): void {
    if (number === this.#epoch) return;
    this.#epoch = number;
    this.asked.clear();
    this.forgetClocks();
    this.#readies.clear();
  }

  /** The epoch of the recorded statements. */
  get epoch(): number {
    return this.#epoch;
  }

  /** Whether no seal request, clock reading or other tallied control message has ever been recorded. */
  get isEmpty(): boolean {
    return this.#epoch === 0;
  }

  /** The last clock reading that each member has reported in this epoch. */
  get clocks(): ReadonlyMap<string, number> {
    return this.#clocks;
  }

  /** The number that members put into a request for the next seal. */
  get seal(): number {
    return this.#seal;
  }

  /**
   * Records a request for a seal, and returns whether it counts. All members ask at about the same time, and f+1
   * suffice. If the remaining requests counted towards the next seal, each seal would cause another for as long as
   * commands arrive.
   */
  ask(from: string, seal: number): boolean {
    if (seal !== this.#seal || this.asked.has(from)) return false;
    this.asked.add(from);
    return true;
  }

  /**
   * Advances the number that seal requests carry, after a seal that members requested. Automatic
   * seals do not advance it: a diverged member makes those at other indexes, and must still count requests as its peers
   * do, to get a seal in common with them.
   */
  granted(): void {
    this.#seal = (this.#seal + 1) % SEAL_NUMBERS;
    this.asked.clear();
  }

  /**
   * Records a clock reading, and returns the (f+1)-th highest, or 0. Some correct member has reported at least that
   * time.
   */
  tick(from: string, ms: number, { f }: EpochMembers): number {
    this.#clocks.set(from, ms);
    return [...this.#clocks.values()].sort((a, b) => b - a)[f] ?? 0;
  }

  setTicking(member: string, isTicking: boolean): void {
    if (isTicking) this.#ticking.add(member);
    else this.#ticking.delete(member);
  }

  isTicking(member: string, epoch: EpochMembers): boolean {
    return epoch.number === this.#epoch && this.#ticking.has(member);
  }

  /**
   * Whether 2f+1 members are sending ticks. At least f+1 of them are correct, so the agreed time is as recent as their
   * reports.
   */
  isAwake({ number, f }: EpochMembers): boolean {
    return number === this.#epoch && this.#ticking.size > 2 * f;
  }

  forgetClocks(): void {
    this.#ticking.clear();
    this.#clocks.clear();
  }

  /**
   * Records that a member is ready for a version, and returns whether the version changes now. Announcing any version
   * other than `next` withdraws the member's readiness.
   */
  ready(from: string, { version, fingerprint, force }: Ready, next: number, epoch: EpochMembers): boolean {
    if (version !== next) {
      this.#readies.delete(from);
      return false;
    }
    this.#readies.set(from, { version, fingerprint, force });
    const alike = [...this.#readies.values()].filter((other) => other.fingerprint === fingerprint);
    const n = epoch.names.length;
    // The version changes once all members are ready, or a quorum that has set `force`. A quorum needs that flag
    // because it may contain only f+1 correct members, too few to certify outcomes.
    const isAgreed = alike.length === n || 2 * alike.filter((other) => other.force).length > n + epoch.f;
    if (isAgreed) this.#readies.clear();
    return isAgreed;
  }

  /**
   * Records a vote for revision 2 of the built-in machine behaviour, and returns true once f+1 members have voted. The
   * vote is a `ready` message with a special fingerprint. Until the switch it is stored like any other `ready`, so that
   * the state stays equal to that of releases without revisions.
   */
  voteForRevision(from: string, { version, force }: Ready, { f }: EpochMembers): boolean {
    this.#readies.set(from, { version, fingerprint: REVISION_VOTE, force });
    const voters = [...this.#readies].filter(([, { fingerprint }]) => fingerprint === REVISION_VOTE);
    if (voters.length <= f) return false;
    for (const [voter] of voters) this.#readies.delete(voter);
    return true;
  }

  /** The number of members that waive the quorum of clock reports in this epoch. */
  clockWaivers(epoch: EpochMembers): number {
    return epoch.names.filter((name) => this.readyOf(name, epoch)?.fingerprint === CLOCK_WAIVER).length;
  }

  readyOf(member: string, epoch: EpochMembers): Ready | undefined {
    return epoch.number === this.#epoch ? this.#readies.get(member) : undefined;
  }
}

function byName<Value>(map: ReadonlyMap<string, Value>): [string, Value][] {
  return [...map].sort(([a], [b]) => (a < b ? -1 : 1));
}
