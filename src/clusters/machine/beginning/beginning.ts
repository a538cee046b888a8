// The vote on where a machine's outcome log begins, if not at index 0. See src/clusters/machine/beginning/README.md.
import { isCount } from '../../../proof/tree.ts';
import type { EpochMembers } from '../executor/model/steps.ts';

/**
 * `carry`: a new outcome log begins over the state that members already have. `anew`: the machine begins with its
 * initial state.
 */
export type BeginningKind = 'carry' | 'anew';

/** The messages of the vote, which are sent as notes in the total order. A proposal is identified by its index. */
export type BeginningNote =
  | { readonly propose: BeginningKind }
  | { readonly support: readonly number[] }
  | { readonly vote: number }
  /**
   * The sender now has an outcome log, so it withdraws its support and votes for proposals on where that log begins.
   */
  | { readonly withdraw: true };

interface Proposal {
  readonly index: number;
  readonly from: string;
  readonly kind: BeginningKind;
  supporters: string[];
}

/** The complete state of a tally. It is stored as JSON. */
export interface TallyMemory {
  epoch: number;
  /** The newest proposal of each member, sorted by index. */
  proposals: Proposal[];
  /** The one proposal to restart the machine from its initial state that can still win, with its voters. */
  opened?: { readonly index: number; voters: string[] } | undefined;
}

/** Decodes the text of a note. Returns undefined if the text is not a message of this vote. */
export function beginningNoteIn(text: string): BeginningNote | undefined {
  if (text === '') return undefined;
  try {
    const { propose, support, vote, withdraw } = JSON.parse(text);
    if (withdraw === true) return { withdraw };
    if (propose === 'carry' || propose === 'anew') return { propose };
    if (Array.isArray(support) && support.every(isCount)) return { support };
    return isCount(vote) ? { vote } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Counts the vote. Call `countNote` for each note in the sequence of the order, and `forget` after a gap.
 *
 * Members start reading at different indexes, so a decision depends only on the messages from one proposal on. Every
 * member that has read that proposal reaches the same decision at the same index, and the others reach none.
 */
export class BeginningTally {
  #memory: TallyMemory;

  constructor(memory: TallyMemory = { epoch: 0, proposals: [] }) {
    this.#memory = memory;
  }

  /** The live state, not a copy: later calls of `countNote` modify it. */
  get memory(): Readonly<TallyMemory> {
    return this.#memory;
  }

  /** Resets the tally. Call it when the reader has missed a part of the order. */
  forget(): void {
    this.#memory = { epoch: 0, proposals: [] };
  }

  /** Whether this member's support or vote still counts for a proposal on where the outcome log begins. */
  counts(member: string): boolean {
    const { proposals, opened } = this.#memory;
    return (
      opened?.voters.includes(member) === true || proposals.some((one) => one.supporters.includes(member))
    );
  }

  /** Counts one note. Returns the kind of beginning that the note decides, if it decides one. */
  countNote(
    note: BeginningNote,
    from: string,
    index: number,
    epoch: EpochMembers,
  ): BeginningKind | undefined {
    // Each epoch can have f faulty members of its own, so counts do not carry over.
    if (epoch.number !== this.#memory.epoch) this.#memory = { epoch: epoch.number, proposals: [] };
    const memory = this.#memory;
    if ('withdraw' in note) {
      const isOther = (name: string): boolean => name !== from;
      for (const proposal of memory.proposals) proposal.supporters = proposal.supporters.filter(isOther);
      if (memory.opened !== undefined) memory.opened.voters = memory.opened.voters.filter(isOther);
      return undefined;
    }
    if ('vote' in note) {
      const { opened } = memory;
      if (opened?.index !== note.vote || opened.voters.includes(from)) return undefined;
      if (opened.voters.push(from) < epoch.names.length - epoch.f) return undefined;
      memory.opened = undefined;
      return 'anew';
    }
    if ('propose' in note) {
      memory.proposals = memory.proposals.filter((proposal) => proposal.from !== from);
      memory.proposals.push({ index, from, kind: note.propose, supporters: [from] });
    } else {
      for (const { index: at, supporters } of memory.proposals)
        if (note.support.includes(at) && !supporters.includes(from)) supporters.push(from);
    }
    const anew = this.#open('anew', epoch.f);
    if (anew !== undefined) memory.opened = { index: anew, voters: [] };
    return this.#open('carry', epoch.f) === undefined ? undefined : 'carry';
  }

  /**
   * Removes the newest proposal of this kind that has more than f supporters, and returns its index. Older proposals of
   * that kind are removed too: some members began to read the order after them, and all members must reach the same
   * result.
   */
  #open(kind: BeginningKind, f: number): number | undefined {
    const { proposals } = this.#memory;
    const index = proposals.findLast((one) => one.kind === kind && one.supporters.length > f)?.index;
    if (index !== undefined)
      this.#memory.proposals = proposals.filter((one) => one.kind !== kind || one.index > index);
    return index;
  }
}

/**
 * The most proposals that one support message names. The oldest are supported first, since a faulty member can only
 * make its proposal newer.
 */
const SUPPORTED_MAX = 56;
const FIRST_PAUSE_MS = 250;
const PAUSE_MS_MAX = 30_000;

/** Chooses the notes that a member without an outcome log sends: its proposal, its support for others, and its vote. */
export class BeginningVoter {
  readonly #self: string;
  readonly #kind: BeginningKind;
  #proposedIn: number | undefined;
  #votedFor: number | undefined;
  #pauseMs = FIRST_PAUSE_MS;
  #supportAtMs = Number.NEGATIVE_INFINITY;

  constructor(self: string, kind: BeginningKind) {
    this.#self = self;
    this.#kind = kind;
  }

  /** Returns this member's next message in the vote (its proposal, support or vote); undefined if none is due. */
  next(memory: Readonly<TallyMemory>, epoch: number, nowMs: number): BeginningNote | undefined {
    if (this.#proposedIn !== epoch) {
      this.#proposedIn = epoch;
      return { propose: this.#kind };
    }
    if (memory.epoch !== epoch) return undefined;
    const { opened, proposals } = memory;
    if (this.#kind === 'anew' && opened !== undefined && opened.index !== this.#votedFor) {
      this.#votedFor = opened.index;
      this.#supportAtMs = nowMs + this.#pauseMs;
      return { vote: opened.index };
    }
    const support = proposals
      .flatMap(({ index, kind, supporters }) =>
        kind === this.#kind && !supporters.includes(this.#self) ? [index] : [],
      )
      .slice(0, SUPPORTED_MAX);
    if (support.length === 0 || nowMs < this.#supportAtMs) return undefined;
    // Any support can open a new vote and so cancel the one in progress. The pauses grow until a vote has time to
    // complete, however often a faulty member proposes.
    this.#pauseMs = Math.min(PAUSE_MS_MAX, 1.5 * this.#pauseMs);
    this.#supportAtMs = nowMs + this.#pauseMs;
    return { support };
  }

  /** Makes `next` send the proposal and the vote again, for example after a broadcast has failed. */
  repeat(): void {
    this.#proposedIn = undefined;
    this.#votedFor = undefined;
  }
}
