import { WIRE_VERSION_REVISION_2 } from '../base/codec/frame.ts';
import type { Node } from '../node/node.ts';
import type { EpochMembers } from './executor/steps.ts';

const HOUR_MS = 3_600_000;
/** How long the others wait for a member that has not been connected since this node started. */
const ABSENT_WAIT_MS = HOUR_MS;
/** How long they wait for a member that runs an earlier release. A faulty member can pretend to, so this wait must end too. */
const EARLIER_WAIT_MS = 7 * 24 * HOUR_MS;
/** A rolling upgrade that takes less than this prints no warning, and its start is not saved. */
const WARN_AFTER_MS = 600_000;

/** Keeps the start of the long wait across restarts, as a time of the wall clock. */
export interface RevisionMemory {
  readonly revisionWaitSince: number | undefined;
  setRevisionWaitSince(wallMs: number | undefined): void;
}

/**
 * Decides when this member votes for the latest revision of a machine. Once the vote passes, a member whose release
 * lacks that revision cannot follow the others. So the vote waits for all members, but waits for the last f only for a
 * limited time.
 */
export class RevisionTimer {
  readonly #node: Node;
  readonly #machine: string;
  readonly #memory: RevisionMemory;
  /** Since when, in this run, all but at most f members are known to have the revision. */
  #quorumSinceMs: number | undefined;
  /** The same, but counting earlier runs. Both are times of the monotonic clock. */
  #firstSinceMs: number | undefined;
  #hasWarned = false;

  constructor(node: Node, machine: string, memory: RevisionMemory) {
    this.#node = node;
    this.#machine = machine;
    this.#memory = memory;
    const { clock } = node.ports;
    const since = memory.revisionWaitSince;
    if (since === undefined) return;
    // A start in the future comes from a wrong clock, and would prolong the wait.
    if (since > clock.wallMs()) memory.setRevisionWaitSince(undefined);
    else this.#firstSinceMs = clock.nowMs() - (clock.wallMs() - since);
  }

  isDue({ names, f }: EpochMembers): boolean {
    const { name: self, machines, ports } = this.#node;
    const { wireVersions } = machines;
    const missing = names.filter(
      (name) => name !== self && (wireVersions.get(name) ?? 0) < WIRE_VERSION_REVISION_2,
    );
    const earlier = missing.filter((name) => wireVersions.has(name));
    const nowMs = ports.clock.nowMs();
    // After a restart all members are missing at first, so only those known to run an earlier release end the long wait.
    if (earlier.length > f) {
      this.#firstSinceMs = undefined;
      this.#memory.setRevisionWaitSince(undefined);
    }
    this.#quorumSinceMs = missing.length > f ? undefined : (this.#quorumSinceMs ?? nowMs);
    if (this.#quorumSinceMs === undefined) return false;
    if (missing.length === 0) return true;
    this.#firstSinceMs ??= nowMs;
    const waitedMs = nowMs - this.#firstSinceMs;
    if (waitedMs >= WARN_AFTER_MS) {
      if (this.#memory.revisionWaitSince === undefined)
        this.#memory.setRevisionWaitSince(Math.floor(ports.clock.wallMs() - waitedMs));
      if (earlier.length > 0 && !this.#hasWarned) this.#warn(earlier, EARLIER_WAIT_MS - waitedMs);
    }
    // The short wait begins again in each run: a member that has not connected yet may run an earlier release.
    const isOverdue = earlier.length === 0 && nowMs - this.#quorumSinceMs >= ABSENT_WAIT_MS;
    return isOverdue || waitedMs >= EARLIER_WAIT_MS;
  }

  #warn(earlier: readonly string[], leftMs: number): void {
    this.#hasWarned = true;
    const hours = Math.max(0, Math.ceil(leftMs / HOUR_MS));
    this.#node.reporter.warn({
      code: 'machine-revision',
      message: `the state machine "${this.#machine}" cannot enable its limits on reads until quorumcast is upgraded at ${earlier.join(', ')}`,
      hint: `upgrade within ${hours} hours: then the others go ahead, and the machine stops wherever an earlier release runs`,
    });
  }
}
