/**
 * The format of a run of idempotency keys: rows that are sorted by their hash, in pages with a checksum each. Hashes are uniform, so a
 * hash tells its *home* page, and a lookup reads about one page. `docs/reference/formats/log.md` has the bytes.
 *
 * Invariant: a row is in its home page, unless that page and all up to the row's are full of lower hashes.
 */

import { readU32 } from '../../base/codec/byte-reader.ts';
import { portableCrc32 } from '../../base/crc32.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';

export const HASH_BYTES = 16;
const SEQ_BYTES = 6;
const ROW_BYTES = 2 * HASH_BYTES + SEQ_BYTES;
export const PAGE_BYTES = 1_024;
const PAGE_ROWS = 26;
/** How many rows a page gets on average. The rest of its room keeps overflows rare. */
const HOME_ROWS = 21;
const [VERSION_AT, COUNT_AT, CHECKSUM_AT] = [1_018, 1_019, 1_020];
const VERSION = 1;

/** A run, as the list of runs names it. */
export interface RunShape {
  /** The name of the list. */
  readonly list: string;
  readonly id: number;
  readonly rows: number;
}

/** A stored run. `page` returns a view that is valid until its next call. */
export interface Run extends RunShape {
  readonly pages: number;
  page(number: number): Uint8Array;
}

/** `digest` is that of the key's message. */
export function rowOf(hash: Uint8Array, seq: number, digest: Uint8Array): Uint8Array {
  const row = new Uint8Array(ROW_BYTES);
  row.set(hash.subarray(0, HASH_BYTES));
  for (let at = 0; at < SEQ_BYTES; at += 1)
    row[HASH_BYTES + at] = Math.floor(seq / 256 ** (SEQ_BYTES - 1 - at)) % 256;
  row.set(digest.subarray(0, HASH_BYTES), HASH_BYTES + SEQ_BYTES);
  return row;
}

/** Compares the hash that begins at `at` with another. */
export function compareHashes(bytes: Uint8Array, hash: Uint8Array, at = 0): number {
  for (let i = 0; i < HASH_BYTES; i += 1) {
    const difference = (bytes[at + i] as number) - (hash[i] as number);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** Lays out sorted rows. */
export function* pagesOf(shape: RunShape, rows: Iterable<Uint8Array>): Generator<Uint8Array> {
  let [page, number, count] = [new Uint8Array(PAGE_BYTES), 0, 0];
  function turn(): Uint8Array {
    const full = page;
    full.set([VERSION, count], VERSION_AT);
    new DataView(full.buffer).setUint32(CHECKSUM_AT, checksumOf(full, shape, number));
    [page, number, count] = [new Uint8Array(PAGE_BYTES), number + 1, 0];
    return full;
  }
  for (const row of rows) {
    while (count === PAGE_ROWS || number < homeOf(row, shape)) yield turn();
    page.set(row, count * ROW_BYTES);
    count += 1;
  }
  yield turn();
}

/** The message of the key with this hash, and the first bytes of its digest. @throws QuorumcastError ERR_STORAGE_CORRUPT */
export function findIn(
  run: Run,
  hash: Uint8Array,
): { readonly seq: number; readonly digest: Uint8Array } | undefined {
  for (let number = homeOf(hash, run); number < run.pages; number += 1) {
    const page = checkedPage(run, number);
    const count = page[COUNT_AT] as number;
    for (let at = 0; at < count * ROW_BYTES; at += ROW_BYTES) {
      const order = compareHashes(page, hash, at);
      if (order > 0) return undefined;
      if (order < 0) continue;
      const digestAt = at + HASH_BYTES + SEQ_BYTES;
      const seq = page.subarray(at + HASH_BYTES, digestAt).reduce((sum, byte) => 256 * sum + byte, 0);
      return { seq, digest: Uint8Array.from(page.subarray(digestAt, at + ROW_BYTES)) };
    }
    if (count < PAGE_ROWS) return undefined;
  }
  return undefined;
}

/** The rows of two runs, sorted. @throws QuorumcastError ERR_STORAGE_CORRUPT */
export function* mergedRows(one: Run, other: Run): Generator<Uint8Array> {
  const rest = rowsOf(other);
  let next = rest.next();
  for (const row of rowsOf(one)) {
    for (; next.done !== true && compareHashes(next.value, row) < 0; next = rest.next()) yield next.value;
    yield row;
  }
  for (; next.done !== true; next = rest.next()) yield next.value;
}

function* rowsOf(run: Run): Generator<Uint8Array> {
  for (let number = 0; number < run.pages; number += 1) {
    // A copy, since lookups go on during a merge.
    const page = new Uint8Array(checkedPage(run, number));
    for (let at = 0; at < (page[COUNT_AT] as number) * ROW_BYTES; at += ROW_BYTES)
      yield page.subarray(at, at + ROW_BYTES);
  }
}

export function runName({ list, id }: Pick<RunShape, 'list' | 'id'>): string {
  return `${list}-${id}.qck`;
}

/** `name` is that of a file. */
export function damagedKeys(name: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_STORAGE_CORRUPT',
    `the file "${name}" of used keys or topics is missing, damaged, or of a later version`,
  );
}

function checkedPage(run: Run, number: number): Uint8Array {
  const page = run.page(number);
  if (
    page.length === PAGE_BYTES &&
    page[VERSION_AT] === VERSION &&
    readU32(page, CHECKSUM_AT) === checksumOf(page, run, number)
  )
    return page;
  throw damagedKeys(runName(run));
}

function homeOf(hash: Uint8Array, { rows }: RunShape): number {
  return Math.floor((readU32(hash, 0) / 2 ** 32) * Math.ceil(rows / HOME_ROWS));
}

/** It covers the place of the page too. */
function checksumOf(page: Uint8Array, { id }: RunShape, number: number): number {
  return portableCrc32(page, 0, CHECKSUM_AT, (id * 2 ** 24 + number) % 2 ** 32);
}
