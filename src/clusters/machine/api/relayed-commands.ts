import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { CommittedEvents } from '../../../proof/events.ts';

/** The memory limit for commands that are waiting to be ordered. */
const PENDING_BYTES_MAX = 33_554_432;
/** A waiting command is held several times: as JSON, as signed bytes and in its message. */
const PENDING_COPIES = 4;
const PENDING_OVERHEAD_BYTES = 1_024;
/** The cache of outcomes has two generations of this size. When the newer one is full, the older one is dropped. */
const GENERATION_BYTES = 8_388_608;
const VERDICT_OVERHEAD_BYTES = 320;
const EVENT_OVERHEAD_BYTES = 400;
/** The estimated size of an error, including its stack trace. */
const ERROR_BYTES = 2_048;
/**
 * A command that was rejected without an entry in the outcome log may succeed later. A retry is ordered again after
 * this much agreed time.
 */
const TURNED_AWAY_MS = 5_000;

/** A command that has an entry in the outcome log. */
export interface Logged {
  readonly index: number;
  readonly base: number;
  readonly leaf: number;
  /** The command's outcome as JSON: its `result`, or the code (`refused`) and `message` of its refusal. */
  readonly claim: string;
  readonly events?: CommittedEvents | undefined;
  /** Whether this member had relayed the command before. */
  readonly isRepetition: boolean;
  /** Whether a caller has received its receipt. */
  isAnswered: boolean;
}

/** A client's command that was ordered, but rejected without a final outcome, so it has no entry in the outcome log. */
export interface TurnedAway {
  readonly error: unknown;
  /** The machine's agreed time when the command was rejected. */
  readonly now: number;
}

export type Verdict = Logged | TurnedAway;

/**
 * Caches the verdicts on the signed commands that this member has recently relayed, by digest, so that a repetition
 * need not be ordered again. Call `find` first, and `add` if it finds nothing.
 */
export class RelayedCommands {
  readonly #pending = new Map<string, Promise<Verdict>>();
  #pendingBytes = 0;
  #newer = new Map<string, Verdict>();
  #older = new Map<string, Verdict>();
  #newerBytes = 0;

  /**
   * Returns the verdict on a command, whether known or pending. `now` is the agreed time, which can go back after a
   * reset.
   */
  find(digest: string, now: number): Promise<Verdict> | undefined {
    const verdict = this.#newer.get(digest) ?? this.#older.get(digest);
    if (verdict === undefined || ('error' in verdict && Math.abs(now - verdict.now) >= TURNED_AWAY_MS))
      return this.#pending.get(digest);
    return Promise.resolve(verdict);
  }

  /**
   * Calls `order` for a command of `length` bytes, and caches the verdict.
   * @throws QuorumcastError ERR_BACKLOG_FULL
   */
  add(digest: string, length: number, order: () => Promise<Verdict>): Promise<Verdict> {
    const bytes = PENDING_COPIES * length + PENDING_OVERHEAD_BYTES;
    if (this.#pendingBytes + bytes > PENDING_BYTES_MAX)
      throw new QuorumcastError('ERR_BACKLOG_FULL', 'too many client commands are waiting at this member', {
        hint: 'send it through another member, or later',
        retryable: true,
        definite: false,
      });
    const verdict = order()
      .then((reached) => this.#keep(digest, reached))
      .finally(() => {
        this.#pending.delete(digest);
        this.#pendingBytes -= bytes;
      });
    // Avoid an unhandled rejection: all callers may have given up before the promise rejects.
    verdict.catch(() => undefined);
    this.#pending.set(digest, verdict);
    this.#pendingBytes += bytes;
    return verdict;
  }

  /** Forgets a verdict, unless a later one has replaced it. */
  forget(digest: string, verdict: Verdict): void {
    for (const generation of [this.#newer, this.#older])
      if (generation.get(digest) === verdict) generation.delete(digest);
  }

  /** Forgets all cached verdicts. Pending commands are not affected. */
  clear(): void {
    [this.#older, this.#newer, this.#newerBytes] = [new Map(), new Map(), 0];
  }

  #keep(digest: string, verdict: Verdict): Verdict {
    if (this.#newerBytes >= GENERATION_BYTES)
      [this.#older, this.#newer, this.#newerBytes] = [this.#newer, new Map(), 0];
    this.#older.delete(digest);
    this.#newer.set(digest, verdict);
    this.#newerBytes +=
      VERDICT_OVERHEAD_BYTES + ('claim' in verdict ? 2 * verdict.claim.length : ERROR_BYTES);
    if ('claim' in verdict)
      for (const { json } of verdict.events?.events ?? [])
        this.#newerBytes += EVENT_OVERHEAD_BYTES + 2 * json.length;
    return verdict;
  }
}
