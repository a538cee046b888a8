// Where the outcome log of a machine begins, if not at index 0: docs/protocols/state.md, "The beginning".
import { isCount } from '../proof/index.ts';
import type { EpochMembers } from './machine/index.ts';

/** `carry`: the log begins anew over the state that members have. `anew`: the machine itself begins, with no state. */
export type BeginningKind = 'carry' | 'anew';

/** What members say in the order. Proposals are named by their index. */
export type BeginningNote =
  | { readonly propose: BeginningKind }
  | { readonly support: readonly number[] }
  | { readonly vote: number }
  /** Its sender has an outcome log now, and takes back all that it has said. */
  | { readonly withdraw: true };

interface Proposal {
  readonly index: number;
  readonly from: string;
  readonly kind: BeginningKind;
  supporters: string[];
}

/** All that a tally remembers, as JSON. */
export interface TallyMemory {
  epoch: number;
  /** The newest of each member, in the order of their indexes. */
  proposals: Proposal[];
  /** The one proposal to begin anew that can still win. */
  opened?: { readonly index: number; voters: string[] } | undefined;
}

/** Decodes the text of a note; undefined if it is none. */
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
 * Counts the notes. Members begin to read at different indexes, so each decision follows from the messages after one proposal
 * alone: whoever has read that proposal comes to the same decision at the same index, and the others come to none.
 */
export class BeginningTally {
  #memory: TallyMemory;

  constructor(memory: TallyMemory = { epoch: 0, proposals: [] }) {
    this.#memory = memory;
  }

  /** Later notes change it. */
  get memory(): Readonly<TallyMemory> {
    return this.#memory;
  }

  /** The reader has missed a part of the order. */
  forget(): void {
    this.#memory = { epoch: 0, proposals: [] };
  }

  /** Whether something that this member has said can still contribute to a beginning. */
  counts(member: string): boolean {
    const { proposals, opened } = this.#memory;
    return (
      opened?.voters.includes(member) === true || proposals.some((one) => one.supporters.includes(member))
    );
  }

  /** Returns what begins right after this note, if anything does. */
  take(note: BeginningNote, from: string, index: number, epoch: EpochMembers): BeginningKind | undefined {
    // Each epoch can have f liars of its own.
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

  /** Takes out the newest proposal that a correct member supports, and the older ones, which not all of its readers know. */
  #open(kind: BeginningKind, f: number): number | undefined {
    const { proposals } = this.#memory;
    const index = proposals.findLast((one) => one.kind === kind && one.supporters.length > f)?.index;
    if (index !== undefined)
      this.#memory.proposals = proposals.filter((one) => one.kind !== kind || one.index > index);
    return index;
  }
}

/** So many indexes fit into a note. The oldest go first, since a liar can only renew its proposal. */
const SUPPORTED_MAX = 56;
const FIRST_PAUSE_MS = 250;
const PAUSE_MS_MAX = 30_000;

/** Decides what a member without an outcome log says. */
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

  /** Returns the next note, if one is due. */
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
    // Each support can end the vote that runs. The pauses grow until a vote fits in, however often a liar proposes.
    this.#pauseMs = Math.min(PAUSE_MS_MAX, 1.5 * this.#pauseMs);
    this.#supportAtMs = nowMs + this.#pauseMs;
    return { support };
  }

  /** A note could not be broadcast: all is said again. */
  repeat(): void {
    this.#proposedIn = undefined;
    this.#votedFor = undefined;
  }
}
