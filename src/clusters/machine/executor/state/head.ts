import { ownKey } from './own-keys.ts';

/** The state key under which the `Head` is stored. */
export const HEAD = ownKey('head');

/** The cost of undoing a throw, in the unit of work. */
export interface UndoCost {
  /** The length of the text from which the object is loaded again. */
  base: number;
  /** The work of the commands that are then applied again. */
  redo: number;
}

/**
 * The machine's own metadata, stored as JSON. The state root covers the head, so a state fetched from a peer is
 * complete. For the same reason, the field names and the order in which fields are first assigned must not change.
 */
export interface Head {
  /**
   * The current revision: the version of quorumcast's own behaviour inside the machine, as opposed to the version of
   * the rules. A program that does not know this revision refuses to open the state.
   */
  format: number;
  /** Set during a deployment that also changes the revision: the revision to restore if the deployment fails. */
  formatBefore?: number;
  /** The current version of the rules; 0 while the machine waits for its first agreed rules. */
  version: number;
  /** The version of the rules under which the members enabled commands from clients. */
  openedIn?: number;
  /**
   * Set once f+1 members have requested a seal. This shows that enough members run the machine to
   * renew the allowances that limit each member's execution cost. Only revisions with such renewals set the field.
   */
  isShared?: true;
  /** The last version of the rules that reset the agreed time. */
  timeResetIn?: number;
  /** True if the store holds a serialized plain object. */
  hasObject: boolean;
  /** Set while a migration runs: the JSON of its cursor, and the number of completed steps. */
  migration: { readonly cursor: string; readonly steps: number } | null;
  /** The agreed time in milliseconds. */
  now: number;
  /**
   * The work since the last seal, roughly in bytes written. It decides when the next seal is due.
   */
  work: number;
  /**
   * The length of the serialized plain-object state at the last seal, which estimates the cost of
   * the next one.
   */
  cost: number;
  /** Present once a plain object undoes throws: what the next undoing costs. See `PlainObject`. */
  undo?: UndoCost;
  /** Set while the order demands that, and the object cannot be saved. */
  awaitsUndo?: true;
  /** True once all members go on from a plain object's base. False while the order demands that, and it cannot be saved. */
  isFaithful?: boolean;
}
