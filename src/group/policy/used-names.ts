/**
 * Sums up the decided topics for the reports to peers. Whether a topic is new is the archive's to say, apart from those that a release
 * without an archive has dropped. It also reads the idempotency keys of earlier releases.
 *
 * Invariant: a name is in a file before the log forgets it, and the log's names are added again at each start. A file is written
 * for every `NAMES_PER_FILE` names, and the log keeps four times as many topics.
 *
 * Limits: a name takes 8 bytes of memory and 12 of storage, since only a hash of 48 bits is kept, and each of its
 * details as much again. Among a million names, one new name in 280 million is therefore taken for used.
 */

import type { Sha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { readNumber } from '../links/packet.ts';
import type { MemberFiles } from '../member/member-files.ts';

const NAMES_PER_FILE = 1_024;
/** The hexadecimal digits of a hash, and of a detail. */
export const HASH_DIGITS = 12;
const HASH_RANGE = 2 ** 48;

/** Options of `UsedNames.open`. */
export interface UsedNamesOptions {
  /** The files are named `KIND-0`, `KIND-1` and so on. */
  readonly kind: 'topics' | 'idempotency-keys' | 'idempotency-uses';
  /** How many *details*, integers below 2^48, are kept with each name. Default 0. */
  readonly details?: number;
  /** Reads exactly so many files, all of which must be there. Default: up to the first that is missing. */
  readonly fileCount?: number;
  /** Keeps only the names of so many of the last files in memory. Older ones still count in `sum` and `size`. Default: all. */
  readonly recentFiles?: number;
  readonly files: MemberFiles;
  /** The digest of the group. */
  readonly digest: Uint8Array;
  readonly sha256: Sha256;
}

/** The hash of a name, and its details. */
type Row = readonly [hash: number, ...details: number[]];

export class UsedNames {
  /** The sum of all hashes, modulo 2^48. Members with equal sums have used the same names. */
  sum = 0;
  readonly #options: UsedNamesOptions;
  /** The length of a row. */
  readonly #width: number;
  /** The rows of the full files, as runs that are sorted by hash. */
  readonly #runs: Float64Array[] = [];
  /** The rows of the last file, by hash. */
  readonly #recent = new Map<number, Row>();
  #fileCount = 0;
  #isSaved = true;

  private constructor(options: UsedNamesOptions) {
    this.#options = options;
    this.#width = 1 + (options.details ?? 0);
  }

  /** @throws QuorumcastError ERR_STORAGE_CORRUPT */
  static async open(options: UsedNamesOptions): Promise<UsedNames> {
    const names = new UsedNames(options);
    while (names.#fileCount !== options.fileCount) {
      const content = await options.files.read(names.#nextFile);
      if (content === undefined && options.fileCount !== undefined)
        throw new QuorumcastError(
          'ERR_STORAGE_CORRUPT',
          `the file "${names.#nextFile}" in this member's storage is missing`,
        );
      if (content === undefined) return names;
      const numbers = Array.from({ length: content.length / HASH_DIGITS }, (_, at) =>
        Number.parseInt(content.slice(at * HASH_DIGITS, (at + 1) * HASH_DIGITS), 16),
      );
      for (let at = 0; at < numbers.length; at += names.#width)
        names.#insert(numbers[at] ?? 0, numbers.slice(at + 1, at + names.#width));
      if (names.#recent.size < NAMES_PER_FILE) return names;
      names.#sortRecent();
    }
    return names;
  }

  get size(): number {
    return this.#fileCount * NAMES_PER_FILE + this.#recent.size;
  }

  has(name: string): boolean {
    return this.detailsOf(name) !== undefined;
  }

  /** Returns undefined if the name is not used. */
  detailsOf(name: string): readonly number[] | undefined {
    return this.#find(this.#hashOf(name));
  }

  /** A name keeps its first details. */
  add(name: string, ...details: readonly number[]): void {
    const hash = this.#hashOf(name);
    if (this.#find(hash) !== undefined) return;
    this.#insert(hash, details);
    this.#isSaved = false;
    if (this.#recent.size < NAMES_PER_FILE) return;
    this.save();
    this.#sortRecent();
  }

  /** Writes the file that has the latest names. It is durable before any file that is written later. */
  save(): void {
    if (this.#isSaved) return;
    this.#isSaved = true;
    const digits = [...this.#recent.values()]
      .flat()
      .map((one) => one.toString(16).padStart(HASH_DIGITS, '0'));
    void this.#options.files.write(this.#nextFile, digits.join(''));
  }

  get #nextFile(): string {
    return `${this.#options.kind}-${this.#fileCount}`;
  }

  #hashOf(name: string): number {
    const { sha256, digest } = this.#options;
    return readNumber(sha256(digest, encodeUtf8(name)), 0);
  }

  #find(hash: number): readonly number[] | undefined {
    let details: readonly number[] | undefined = this.#recent.get(hash)?.slice(1);
    for (const run of this.#runs) details ??= detailsIn(run, this.#width, hash);
    return details;
  }

  #insert(hash: number, details: readonly number[]): void {
    this.#recent.set(hash, [hash, ...details]);
    this.sum = (this.sum + hash) % HASH_RANGE;
  }

  /** Runs of equal length are joined, so there are only logarithmically many. With `recentFiles` each stays one file. */
  #sortRecent(): void {
    const rows = [...this.#recent.values()].sort(([one], [other]) => one - other);
    let run: Float64Array = Float64Array.from(rows.flat());
    const { recentFiles } = this.#options;
    if (this.#runs.length === recentFiles) this.#runs.shift();
    for (
      let last = this.#runs.at(-1);
      recentFiles === undefined && last !== undefined && last.length <= run.length;
      last = this.#runs.at(-1)
    ) {
      run = merged(last, run, this.#width);
      this.#runs.pop();
    }
    this.#runs.push(run);
    this.#recent.clear();
    this.#fileCount += 1;
  }
}

/** Joins two runs of rows, each of `width` numbers and sorted by the first. */
function merged(left: Float64Array, right: Float64Array, width: number): Float64Array {
  const both = new Float64Array(left.length + right.length);
  for (let [inLeft, inRight] = [0, 0]; inLeft + inRight < both.length; ) {
    const isLeft = (left[inLeft] ?? HASH_RANGE) < (right[inRight] ?? HASH_RANGE);
    const run = isLeft ? left : right;
    const from = isLeft ? inLeft : inRight;
    for (let at = 0; at < width; at += 1) both[inLeft + inRight + at] = run[from + at] ?? 0;
    if (isLeft) inLeft += width;
    else inRight += width;
  }
  return both;
}

/** Returns the numbers after `hash` in its row of a sorted run; undefined if there is no such row. */
function detailsIn(run: Float64Array, width: number, hash: number): readonly number[] | undefined {
  let [low, high] = [0, run.length / width];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((run[middle * width] ?? hash) < hash) low = middle + 1;
    else high = middle;
  }
  return run[low * width] === hash ? [...run.subarray(low * width + 1, (low + 1) * width)] : undefined;
}
