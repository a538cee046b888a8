/**
 * A bug, as a change of one place in the built code. Applied to a copy: the code that runs in production has no
 * branch for it, and any line can have one, also where it uses private state. `find` occurs in `file` exactly once.
 */
export interface Mutant {
  readonly name: string;
  /** Relative to the root of the built package. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
  /** The bug in one line. */
  readonly wrong: string;
  /** Whether only runs of whole nodes show it. */
  readonly nodes?: boolean;
  /** Where it is the same as the correct code: committees, forms. It is killed elsewhere. */
  readonly sameWhere?: string;
  /** Why no run can tell it from the correct code by a property: a reason that holds for every run. */
  readonly equivalent?: string;
  /** The test file whose scripted scene kills it, if random runs show it too seldom. */
  readonly scripted?: string;
}
