/** What a group of `rehearse` offers to `assertSame` and to `quorumcast/secrets`, in its `Inner`. */

/** A call of the rules that consists of several questions and messages. */
export interface WatchedCall<Result> {
  readonly call: string;
  readonly topic: string;
  /** Its arguments in words. */
  readonly terms: string;
  start(): Promise<Result>;
  /** The part of the result that is the same at every member. */
  shared(result: Result): unknown;
}

export interface Rehearsed {
  /** Learns the state behind the next `gather`. */
  onState(state: unknown): void;
  /** 32 bytes that the seed of the run decides. */
  randomBytes(): Uint8Array;
  /** The order that the test has chosen for a game's nth shuffle: a permutation of the indexes below `length`. */
  orderOf(game: number, nth: number, length: number): readonly number[] | undefined;
  /** Fails the run if another correct member has given another text for this place. */
  compare(place: string, text: string): void;
  /** Runs a call as one step of the rules. */
  watch<Result>(call: WatchedCall<Result>): Promise<Result>;
  onCalledOff(game: number, culprits: readonly string[]): void;
}
