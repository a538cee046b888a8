/**
 * - `starting`: it opens its state, or applies what was ordered before its start.
 * - `fetching`: it takes the state from other members.
 * - `running`: it applies commands as they are ordered.
 * - `lagging`: it applies them, and has been behind the order for some seconds.
 * - `waiting`: it applies nothing at present, and goes on by itself once the reason is gone.
 * - `diverged`: its state or its results differ from those of other members. It answers no calls.
 * - `stopped`: it applies nothing until it is started again.
 * - `closed`: it was closed. Only the last event has this.
 */
export type MachineState =
  | 'starting'
  | 'fetching'
  | 'running'
  | 'lagging'
  | 'waiting'
  | 'diverged'
  | 'stopped'
  | 'closed';

/** One thing that a state machine waits for, or that is wrong with it. */
export interface MachineWait {
  /**
   * - `state`: f+1 members must offer the same state, or n−f must agree that the machine is new. After a crash: a quorum must order
   *   this member's last commands.
   * - `pieces`: the pieces of a state.
   * - `beginning`: n−f members must run this release before states are compared. Commands are applied meanwhile.
   * - `time`: f+1 members must tell their clocks before commands are sent.
   * - `version`: these members must be ready for the next version of the rules. Commands are applied meanwhile.
   * - `rules`: the rules that the members have agreed on are not in force. One of these members must put their file into the
   *   order; without members they have failed, and another vote is needed. The rules before them go on.
   * - `clients`: a quorum must have rules with `clients: true` before clients are served. Other commands are applied meanwhile.
   * - `migration`: the steps of a migration.
   * - `backlog`: its own work on what is ordered.
   * - `disk`: a write has failed, and is repeated.
   * - `damage`: a read has found its state or its outcome log damaged. It goes on with what is whole.
   * - `majority`: it has diverged, and no majority of the members has one state.
   * - `differing`: these members have another state or other results. This one goes on.
   * - `operator`: it cannot go on by itself.
   * - `clock`: the clock of the named member is wrong. The machine goes on.
   * - `standstill`: the agreed time does not move, so `onTick` does not run and nothing expires. Commands are applied meanwhile.
   * - `tick`: the last call of `onTick` or `onWake` threw. Commands are applied meanwhile.
   */
  readonly code:
    | 'state'
    | 'pieces'
    | 'beginning'
    | 'time'
    | 'version'
    | 'rules'
    | 'clients'
    | 'migration'
    | 'backlog'
    | 'disk'
    | 'damage'
    | 'majority'
    | 'differing'
    | 'operator'
    | 'clock'
    | 'standstill'
    | 'tick';
  /** The names of the members that this reason concerns. */
  readonly members: readonly string[];
  /** The sentence in `MachineStatus.reasons`. */
  readonly text: string;
}

/**
 * The hint shown to operators when a member's clock is wrong (`clock`) or the agreed time has stopped (`standstill`).
 */
export const CLOCK_HINT =
  'see that the members run and that their clocks are set, for example by NTP: docs/clusters/guides/state.md, "Time and ids"';

/** Whether a machine that is not ready cannot go on before other members act, for example by starting it too. */
export function needsOtherMembers({ waitsFor }: Pick<MachineStatus, 'waitsFor'>): boolean {
  return waitsFor.some(({ code }) => code === 'state' || code === 'majority');
}

/** Progress of a download. */
export interface FetchProgress {
  readonly pieces: number;
  /** The total number of pieces. It is an estimate until the last piece has arrived. */
  readonly of: number;
}

/** Where a member differs from others. */
export interface Divergence {
  /** The members that differ from this one. */
  readonly members: readonly string[];
  /**
   * The index of the first command whose outcome differs, or of the first seal whose state does.
   * Undefined until the others have answered.
   */
  readonly index: number | undefined;
  /**
   * Whether the first difference is in a command's outcome or in a seal. For a seal, all
   * earlier outcomes were equal.
   */
  readonly at: 'command' | 'seal' | undefined;
  /** Some of the keys whose values differ, as JSON; paths for a plain object. Empty if only results differ. */
  readonly keys: readonly string[];
}

/** A state machine as its node reports it. */
export interface MachineStatus {
  readonly name: string;
  /** `object` has `initial` and `apply`, `keys` has `transact`. */
  readonly form: 'object' | 'keys';
  readonly state: MachineState;
  /** Whether the machine is serving calls from an up-to-date state. */
  readonly ready: boolean;
  /** What the machine waits for and what is wrong with it, in sentences. */
  readonly reasons: readonly string[];
  /** The same reasons with codes, for programs. */
  readonly waitsFor: readonly MachineWait[];
  /** The code of the error with which calls are rejected; undefined while the machine works. */
  readonly error: string | undefined;
  /**
   * The machine has applied the order up to this index; `lag` more messages are ordered but not applied yet.
   */
  readonly index: number;
  readonly lag: number;
  /** The index of the order up to which the state is saved, and from which the machine continues after a restart. */
  readonly saved: number;
  /**
   * The latest seal since the machine started, with the state's Merkle root in
   * hexadecimal.
   */
  readonly seal: { readonly index: number; readonly root: string } | undefined;
  /** The version of the rules in force; 0 while a new machine waits for its first agreed rules. */
  readonly version: number;
  /** The revision of the machine's own behaviour, such as its limits. Absent for a plain object, and while there is no state. */
  readonly revision?: number | undefined;
  /**
   * Present if the machine runs agreed rules: the digest of
   * their file, their engine, and the index after which they apply. From revision 3 on, `migrated` says whether their
   * `migrate` has run.
   */
  readonly rules?:
    | {
        readonly digest: string;
        readonly engine: number;
        readonly index: number;
        readonly migrated?: boolean;
      }
    | undefined;
  /** The agreed time in milliseconds since 1970. Absent if the rules use none, and before the first one. */
  readonly now?: number | undefined;
  /**
   * The outcome log (the Merkle log of the machine's results): the index after which it begins, its entries, and how
   * many of them a quorum has confirmed. Undefined until the members have agreed where it begins.
   */
  readonly outcomes: { readonly base: number; readonly size: number; readonly certified: number } | undefined;
  /**
   * Present once the machine accepts clients. `idsUsed` is the fraction in use of this member's quota for
   * remembering command ids. At 1, the member relays no new commands.
   */
  readonly clients?: { readonly idsUsed: number } | undefined;
  /** Calls of `submit` and `sync` that wait. */
  readonly pending: number;
  /** The progress of downloading the state from other members; undefined unless the machine is `fetching`. */
  readonly progress: FetchProgress | undefined;
  /**
   * The last time since the machine started that its state or results differed from other members', even if that is
   * repaired by now.
   */
  readonly divergence: Divergence | undefined;
  /** How often the machine has recently replaced its state with the majority's. */
  readonly repairs: number;
  /**
   * The members that have announced that they run this machine, including this one, each with its Node.js
   * version.
   */
  readonly members: readonly { readonly name: string; readonly runtime: string }[];
}

/** All values of `MachineState`. */
export const MACHINE_STATES = Object.keys({
  starting: true,
  fetching: true,
  running: true,
  lagging: true,
  waiting: true,
  diverged: true,
  stopped: true,
  closed: true,
} satisfies Record<MachineState, true>) as readonly MachineState[];
