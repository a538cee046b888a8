import type { Signal } from '../../base/signal.ts';
import type { GroupOptions, JoinedGroup } from '../../group/member/types.ts';

/** What a test can do to one member. All times are virtual. */
export interface Player {
  /** How often this member has reloaded. */
  readonly reloads: number;
  /** The wall clock, which compares with a question's `dueAt`. `Date.now()` stays real. */
  now(): number;
  /** Resolves after `ms`, unless the member has reloaded or left by then. */
  after(ms: number): Promise<void>;
  /** Drops all packets to and from this member for `ms`, and resolves then. Its rules keep running. */
  offline(ms: number): Promise<void>;
  /** Stops this member without notice, and runs its rules again with what it had stored. The promise never settles. */
  reload(): Promise<never>;
  /** Stops this member without notice, and for good. The promise never settles. */
  leave(): Promise<never>;
}

/** The function that one member runs. */
export type Rules<Result = unknown> = (group: JoinedGroup, player: Player) => Result;

/** Options of `rehearse`. */
export interface RehearseOptions {
  /** The names of all members. Default: anna, ben, cleo and dan. */
  readonly members?: readonly string[] | undefined;
  /** The members that never come. */
  readonly absent?: readonly string[] | undefined;
  /** By name: a function that runs in place of the rules, and is not checked. With this option `seeds` adds no liar. */
  readonly liars?: Readonly<Record<string, Rules>> | undefined;
  /**
   * Chooses the result of `group.random`: the first integer that `seededRandom` makes of it, a list of up to eight of them, or all
   * 32 bytes. Undefined keeps the real draw. It is called once for each draw of a run, also for that of `ask` with `random`,
   * where it gets the question's topic.
   */
  readonly random?: ((topic: string) => number | readonly number[] | Uint8Array | undefined) | undefined;
  /**
   * Chooses the result of a game's nth call of `shuffle` or `dealRoles` of `quorumcast/secrets`, from 1: the indexes of the items that
   * come first. The rest keep their order. Undefined leaves it to the seed. It is called once for each such call of a run.
   */
  readonly shuffle?: ((nth: number) => readonly number[] | undefined) | undefined;
  /** The integer that decides keys, draws and disturbances. Default 1. */
  readonly seed?: number | undefined;
  /**
   * Makes this many runs, with the seeds from `seed` on, and disturbs each by uneven delays, reloads, missed turns and liars.
   * Default: one undisturbed run.
   */
  readonly seeds?: number | undefined;
  /**
   * Spreads the faults of `seeds` over the whole game, whose length is measured first, by an undisturbed run with the seed 1.
   * Liars also wait for the answers of slow players, to change them, and no question with a timeout of over a day is missed.
   * Default: true with `seeds`. With false, most faults strike in the opening.
   */
  readonly spread?: boolean | undefined;
  /** The virtual time within which the rules must end. Default: an hour. With `seeds`, up to 100 time-outs are added. */
  readonly withinMs?: number | undefined;
  /** How many rounds and messages the rules of one member may begin. Default 1,000. */
  readonly withinSteps?: number | undefined;
  /** The codes of mistakes that are intended, such as `topic-repeated`. They become warnings. */
  readonly allow?: readonly string[] | undefined;
  /** Options of `joinGroup`. `unanimous`, `f`, `quotaBytes` and `shards` have the defaults of a lobby, so two or three members are unanimous. */
  readonly group?:
    | Partial<Omit<GroupOptions, 'members' | 'key' | 'transport' | 'moreTransports' | 'storage'>>
    | undefined;
  /** Ends the rehearsal, for example when its test has timed out. */
  readonly signal?: Signal | undefined;
}

/** Something that did not fail the run. `member` is the first at which it was seen. */
export interface RehearsalWarning {
  readonly member: string;
  readonly code: string;
  readonly message: string;
}

/** The outcome of `rehearse`. With `seeds` it is that of the first seed. */
export interface Rehearsal<Result> {
  /** What the rules have returned at every correct member that stayed. */
  readonly result: Result;
  /** The virtual time until the last of them had returned. */
  readonly elapsedMs: number;
  /** The group's warnings at correct members, the allowed mistakes, games that were called off, and the errors of `liars`. */
  readonly warnings: readonly RehearsalWarning[];
  /** With `seeds`, unless `spread` is false: how far the runs came. Steps are counted as for `withinSteps`. */
  readonly reach?: {
    readonly undisturbedSteps: number;
    /** One for each seed. */
    readonly runs: readonly { readonly seed: number; readonly steps: number; readonly result: Result }[];
  };
}
