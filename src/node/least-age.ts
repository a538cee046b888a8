/**
 * Says what the log must keep so that nothing younger than `keepMs` is dropped, and saves that with the accounts of the quota.
 *
 * Age is the time for which this member has run, by its monotonic clock, summed over all its starts. So neither a pause of all
 * members nor a jump of the wall clock makes anything old. A *stamp* says how far the log was at some age.
 *
 * Invariant: age is never counted too high. A crash loses what was not saved, and a missing or damaged file makes everything young.
 *
 * Limits: a run loses at most a tenth of its time, or a few ticks; one whose log stands still, half. The time of a start is saved
 * before the log can grow, and grows with the log. So even the shortest runs make messages old.
 * There are at most `STAMPS` + 2 stamps.
 */

import { toHex } from '../base/bytes.ts';
import { checkedContent, checkedText } from './checked-text.ts';
import type { SavedAccount } from './engine/backlog/renewing-quota.ts';
import type { Store } from './log/store.ts';
import type { Files } from './ports.ts';

const FILE = 'ages';
/** How many stamps there are within `keepMs`. */
const STAMPS = 32;
const SAVE_MS_MIN = 100;
/** A run of this length is no crash loop, and saves less often while its log stands still. */
const LASTING_MS = 10_000;

/** `position` is the log's last record, or 0 if the stamp is from the log of an earlier epoch. */
type Stamp = readonly [ageMs: number, deliveredCount: number, position: number];

type LogPosition = Pick<Store, 'deliveredCount' | 'position'>;

interface Saved {
  /** The digest of the epoch to which the positions and the accounts belong. */
  readonly epoch: string;
  readonly ageMs: number;
  readonly stamps: readonly Stamp[];
  readonly accounts: readonly SavedAccount[];
}

const NOTHING: Saved = { epoch: '', ageMs: 0, stamps: [], accounts: [] };

/** Options of `LeastAge`. */
export interface LeastAgeOptions {
  readonly keepMs: number;
  readonly files: Files;
  readonly nowMs: () => number;
  readonly onError: (error: unknown) => void;
}

export class LeastAge {
  readonly #options: LeastAgeOptions;
  #saved: Saved;
  /** The age at this start, and now. */
  readonly #startedAtMs: number;
  #ageMs: number;
  #tickedMs: number;
  #hasTicked = false;
  #savedPosition = 0;
  #writing: Promise<void> | undefined;

  private constructor(options: LeastAgeOptions, saved: Saved) {
    this.#options = options;
    this.#saved = saved;
    this.#startedAtMs = saved.ageMs;
    this.#ageMs = saved.ageMs;
    this.#tickedMs = options.nowMs();
  }

  static async open(options: LeastAgeOptions): Promise<LeastAge> {
    const content = checkedContent(FILE, await options.files.read(FILE));
    return new LeastAge(options, content === undefined ? NOTHING : JSON.parse(content));
  }

  /** The saved accounts of the quota, if they belong to this epoch. */
  accountsIn(digest: Uint8Array): readonly SavedAccount[] | undefined {
    return this.#saved.epoch === toHex(digest) ? this.#saved.accounts : undefined;
  }

  /** The lowest delivery number that may be younger than `keepMs`. */
  get youngNumber(): number {
    return (this.#lastOld?.[1] ?? 0) + 1;
  }

  /** The records after this position, in the log of the epoch with this digest, may be younger than `keepMs`. */
  oldPosition(digest: Uint8Array): number {
    return this.#saved.epoch === toHex(digest) ? (this.#lastOld?.[2] ?? 0) : 0;
  }

  get #lastOld(): Stamp | undefined {
    return this.#saved.stamps.findLast(([ageMs]) => this.#ageMs - ageMs >= this.#options.keepMs);
  }

  /** Counts and saves the time so far. Call it once, when the first log is open. */
  async begin(digest: Uint8Array, store: LogPosition): Promise<void> {
    this.#count();
    this.#save(digest, store, this.accountsIn(digest) ?? []);
    await this.idle();
  }

  /** Counts the time since the last call, and saves if that is due. */
  tick(digest: Uint8Array, store: LogPosition, quota: { readonly saved: SavedAccount[] }): void {
    this.#count();
    const runMs = this.#ageMs - this.#startedAtMs;
    const isIdle = runMs > LASTING_MS && store.position === this.#savedPosition;
    const pauseMs = Math.min(this.#stampMs, Math.max(SAVE_MS_MIN, runMs / (isIdle ? 2 : 10)));
    if (this.#writing !== undefined || (this.#hasTicked && this.#ageMs - this.#saved.ageMs < pauseMs)) return;
    this.#hasTicked = true;
    this.#save(digest, store, quota.saved);
  }

  get #stampMs(): number {
    return this.#options.keepMs / STAMPS;
  }

  #count(): void {
    const atMs = this.#options.nowMs();
    // On some systems the monotonic clock goes on while the machine sleeps.
    this.#ageMs += Math.min(this.#stampMs, atMs - this.#tickedMs);
    this.#tickedMs = atMs;
  }

  #save(digest: Uint8Array, store: LogPosition, accounts: readonly SavedAccount[]): void {
    const { files, onError } = this.#options;
    const [epoch, ageMs] = [toHex(digest), Math.floor(this.#ageMs)];
    const fromMs = this.#lastOld?.[0] ?? 0;
    const stamps = this.#saved.stamps
      .map(([at, count, position]): Stamp => [at, count, epoch === this.#saved.epoch ? position : 0])
      // A recovery begins the delivery numbers anew.
      .filter(([at, count]) => at >= fromMs && count <= store.deliveredCount);
    const last = stamps.at(-1);
    if (last === undefined || ageMs - last[0] >= this.#stampMs)
      stamps.push([ageMs, store.deliveredCount, store.position]);
    this.#savedPosition = store.position;
    this.#saved = { epoch, ageMs, stamps, accounts };
    this.#writing = files
      .write(FILE, checkedText(FILE, JSON.stringify(this.#saved)))
      .catch(onError)
      .finally(() => {
        this.#writing = undefined;
      });
  }

  /** Resolves when no write is under way. */
  async idle(): Promise<void> {
    await this.#writing;
  }
}
