import type { Inquiry, Member } from './inquiry.ts';
import { Miss, type Source } from './source.ts';

/**
 * How long the client waits for the first f+1 members before it asks all members. It is also the delay before a member
 * is asked about an older state that another member has reported (see `#exchange`).
 */
const HEDGE_MS = 250;
const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 2_000;

/** A member's signed claim about one state. */
export interface Vote<Value> {
  readonly value: Value;
  /** The member whose signature was verified, which need not be the one that was asked. */
  readonly signer: string;
  readonly index: number;
  /** Identifies the state. Correct members make the same claim about the same state. */
  readonly state: string;
  readonly claim: string;
}

/** Asks a member about the state at an index, or about its newest state. */
export type Ballot<Value> = (source: Source, index: number | undefined) => Promise<Vote<Value>>;

export interface VotingParts<Value> {
  readonly inquiry: Inquiry<unknown>;
  readonly members: readonly Member[];
  readonly ballot: Ballot<Value>;
  readonly f: () => number;
}

/**
 * Collects votes until f+1 members make the same claim about the same state.
 *
 * It asks f+1 members, and if they are at different indexes, asks the others of them for the highest. If that fails or
 * takes long, it asks all members for their newest states, and each that answers for the indexes that the others have
 * named, without waiting for any one of them. So the index of a correct member reaches all correct members, however fast
 * the state changes.
 */
export class Voting<Value> {
  /** The votes that agree, by the member that sent each. */
  winners: ReadonlyMap<Member, Vote<Value>> | undefined;
  readonly #parts: VotingParts<Value>;
  /** The votes of each member, by index. */
  readonly #votes = new Map<Member, Map<number, Vote<Value>>>();
  /** The pending requests, as member and index. */
  readonly #pending = new Map<Member, Set<number | undefined>>();
  /** The index that each member has last named as its newest. */
  readonly #newest = new Map<Member, number>();

  constructor(parts: VotingParts<Value>) {
    this.#parts = parts;
  }

  /** The members that have signed an answer about the same state as the agreeing `winners`, but a different answer. */
  get dissenters(): Member[] {
    const [won] = this.winners?.values() ?? [];
    return [...this.#votes].flatMap(([member, votes]) => {
      const vote = won && votes.get(won.index);
      return vote !== undefined && vote.state === won?.state && vote.claim !== won.claim ? [member] : [];
    });
  }

  /**
   * Asks members until enough of them agree or the call ends. `suggested` is the index of the state to ask about first.
   */
  async run(suggested: number | undefined, patienceMs: number): Promise<void> {
    const { inquiry, members, f } = this.#parts;
    const first = members.slice(0, f() + 1);
    const quickly = async (): Promise<void> => {
      const votes = await Promise.all(first.map((member) => this.#ask(member, suggested)));
      if (votes.includes(undefined)) return;
      const highest = Math.max(...votes.map((vote) => vote?.index ?? 0));
      await Promise.all(first.map((member) => this.#ask(member, highest)));
    };
    await Promise.race([quickly(), inquiry.wait(Math.min(HEDGE_MS, patienceMs))]);
    for (const member of members) void this.propose(member);
    await inquiry.wait();
  }

  /** Keeps asking one member for its newest state. */
  async propose(member: Member): Promise<void> {
    const { inquiry } = this.#parts;
    for (
      let retryMs = RETRY_MS_MIN;
      !inquiry.isOver && member.isListed;
      retryMs = Math.min(2 * retryMs, RETRY_MS_MAX)
    ) {
      const vote = await Promise.race([this.#ask(member, undefined), inquiry.wait()]);
      if (vote) this.#exchange(member, vote.index);
      await inquiry.wait(vote ? Math.max(retryMs, HEDGE_MS) : retryMs);
    }
  }

  /**
   * Called when `member` reports the index of its newest state. For each other member at a different index, asks the
   * one that is behind about the higher index at once, and the one that is ahead about the lower index after a delay.
   * Without the delay, a liar that answers first could make every result as old as the oldest state that members keep.
   */
  #exchange(member: Member, index: number): void {
    const { inquiry } = this.#parts;
    for (const [other, theirs] of this.#newest.set(member, index)) {
      if (theirs === index) continue;
      const [behind, ahead] = theirs < index ? [other, member] : [member, other];
      void this.#ask(behind, Math.max(index, theirs));
      void inquiry.wait(HEDGE_MS).then(() => this.#ask(ahead, Math.min(index, theirs)));
    }
  }

  /** Resolves to undefined if the request fails, or is not needed. */
  async #ask(member: Member, index: number | undefined): Promise<Vote<Value> | undefined> {
    const { inquiry, ballot } = this.#parts;
    const votes = this.#votes.get(member) ?? new Map<number, Vote<Value>>();
    const pending = this.#pending.get(member) ?? new Set();
    const isDone = pending.has(index) || (index !== undefined && votes.has(index));
    if (inquiry.isOver || isDone || !member.isListed || inquiry.misses.get(member)?.isLie === true)
      return undefined;
    this.#votes.set(member, votes);
    this.#pending.set(member, pending.add(index));
    const vote = await inquiry.attempt(member, (source) => ballot(source, index), index !== undefined);
    pending.delete(index);
    if (vote === undefined || inquiry.isOver) return undefined;
    votes.set(vote.index, vote);
    this.#count(vote);
    return vote;
  }

  #count({ index, state, claim }: Vote<Value>): void {
    const { inquiry, f } = this.#parts;
    const agreeing = new Map<Member, Vote<Value>>();
    for (const [member, votes] of this.#votes) {
      const vote = votes.get(index);
      if (vote?.state === state && vote.claim === claim) agreeing.set(member, vote);
    }
    if (new Set([...agreeing.values()].map(({ signer }) => signer)).size <= f()) return;
    this.winners = agreeing;
    inquiry.stop();
  }
}

/** The fault of a member that has contradicted f+1 others. */
export function dissent(): Miss {
  return new Miss('lied', 'it has signed an answer that differs from that of f+1 members', true);
}
