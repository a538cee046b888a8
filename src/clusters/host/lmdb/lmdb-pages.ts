// Validates lmdb's data file without using lmdb. lmdb trusts its file: a corrupt length or page number crashes the
// process with a signal. The layout is that of mdb.c in the pinned version, on 64-bit little-endian processors.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { endianness } from 'node:os';
import { basename } from 'node:path';
import { damagedState } from '../../../proof/trie/errors.ts';

/** Bytes of a page. */
export const PAGE_BYTES = 4_096;

const HAS_KNOWN_LAYOUT = endianness() === 'LE' && process.arch.endsWith('64');
const MAGIC = 0xbeef_c0de;
const DATA_VERSION = 2;
const HEADER_BYTES = 24;
const NODE_BYTES = 8;
/** Offsets in a page. */
const PAGE = { number: 0, transaction: 8, kind: 18, lower: 20, upper: 22, length: 20 };
/** Offsets in the two meta pages at the start of the file. The one with the later transaction is current. */
const META = { magic: 24, version: 28, free: 48, main: 96, lastPage: 144, transaction: 152 };
/** Offsets in a tree descriptor. The descriptor of the free-page tree begins with the page size. */
const TREE = { flags: 4, depth: 6, root: 40 };
const KIND = { branch: 1, leaf: 2, overflow: 4, meta: 8 };
/** The flags of the tree of free pages: its keys are integers. */
const FREE_TREE_FLAGS = 8;
/** The flag of a node whose data is stored in overflow pages, and the size of the reference that replaces the data. */
const BIG_DATA = 1;
const BIG_DATA_BYTES = 24;

/**
 * Checks the header and the length of lmdb's file and, if `whole`, the structure of every page in use. Records have checksums
 * of their own. @throws QuorumcastError ERR_STORAGE_CORRUPT, errors of the file system
 */
export function checkPages(path: string, place: string, whole: boolean): void {
  if (!HAS_KNOWN_LAYOUT) return;
  const fd = openSync(path, 'r');
  try {
    const file = new PageFile(fd, place, basename(path));
    // lmdb does not write pages that it frees within the same commit, so a short file is not necessarily truncated.
    if (whole || file.isShort) file.checkTrees();
  } finally {
    closeSync(fd);
  }
}

class PageFile {
  /** Whether the file ends before the last page that the meta page declares. */
  readonly isShort: boolean;
  readonly #fd: number;
  readonly #place: string;
  readonly #name: string;
  readonly #meta: Buffer;
  /** One byte for each page: whether it is known to be in use or free. */
  readonly #taken: Uint8Array;

  constructor(fd: number, place: string, name: string) {
    this.#fd = fd;
    this.#name = name;
    this.#place = place;
    const [first, second] = [0, 1].map((number) => {
      const page = this.#read(number, Buffer.alloc(PAGE_BYTES));
      const isMeta =
        page.readUInt16LE(PAGE.kind) === KIND.meta &&
        page.readUInt32LE(META.magic) === MAGIC &&
        page.readUInt32LE(META.version) === DATA_VERSION &&
        page.readUInt32LE(META.free) === PAGE_BYTES &&
        page.readUInt16LE(META.free + TREE.flags) === FREE_TREE_FLAGS &&
        page.readUInt16LE(META.main + TREE.flags) === 0;
      if (!isMeta) throw damagedState(place, `${name} does not have a valid lmdb header`);
      return page;
    }) as [Buffer, Buffer];
    // Commits alternate between the two meta pages, so their transaction ids differ by one.
    const lead = u64(second, META.transaction) - u64(first, META.transaction);
    this.#expect(Math.abs(lead) === 1 && u64(first, META.transaction) % 2 === 0, 0);
    this.#meta = lead > 0 ? second : first;
    const pages = u64(this.#meta, META.lastPage) + 1;
    const { size } = fstatSync(fd);
    this.isShort = size < pages * PAGE_BYTES;
    if (2 * size + 2 ** 24 < pages * PAGE_BYTES) {
      throw damagedState(
        place,
        `${name} is truncated: it has ${size} bytes instead of ${pages * PAGE_BYTES}`,
      );
    }
    this.#taken = new Uint8Array(pages);
  }

  checkTrees(): void {
    for (const tree of [META.main, META.free]) {
      const depth = this.#meta.readUInt16LE(tree + TREE.depth);
      const isEmpty = this.#meta.readBigInt64LE(tree + TREE.root) === -1n;
      this.#expect(isEmpty === (depth === 0) && depth < 32, 0);
      const buffers = Array.from({ length: depth }, () => Buffer.alloc(PAGE_BYTES));
      if (!isEmpty) this.#checkTree(u64(this.#meta, tree + TREE.root), buffers, tree === META.free);
    }
  }

  /** Checks the subtree at page `number`. The second argument has one buffer for each level from this page down. */
  #checkTree(number: number, [buffer, ...below]: Buffer[], listsFree: boolean): void {
    const isLeaf = below.length === 0;
    const page = this.#take(number, isLeaf ? KIND.leaf : KIND.branch, buffer as Buffer);
    const [lower, upper] = [page.readUInt16LE(PAGE.lower), page.readUInt16LE(PAGE.upper)];
    this.#expect(lower % 2 === 0 && lower > 0 && lower <= upper && HEADER_BYTES + upper < PAGE_BYTES, number);
    const nodes = Uint16Array.from({ length: lower / 2 }, (_, i) => page.readUInt16LE(HEADER_BYTES + 2 * i));
    // Nodes fill the end of their page without gaps.
    let at = HEADER_BYTES + upper;
    for (const offset of nodes.sort()) {
      this.#expect(HEADER_BYTES + offset === at && at + NODE_BYTES <= PAGE_BYTES, number);
      const [size, flags, keyBytes] = [
        page.readUInt32LE(at),
        page.readUInt16LE(at + 4),
        page.readUInt16LE(at + 6),
      ];
      const data = at + NODE_BYTES + keyBytes;
      const end = data + (isLeaf ? (flags === BIG_DATA ? BIG_DATA_BYTES : size) : 0);
      this.#expect(end <= PAGE_BYTES && flags <= (isLeaf ? BIG_DATA : 0), number);
      if (!isLeaf) this.#checkTree(size, below, listsFree);
      else {
        const bytes =
          flags === BIG_DATA ? this.#overflow(page, data, size, listsFree) : page.subarray(data, end);
        if (listsFree) this.#checkFreeList(bytes, number);
      }
      at = end + (end % 2);
    }
    this.#expect(at === PAGE_BYTES, number);
  }

  /** Checks the overflow pages of a long value, and returns the value if it is `wanted`. */
  #overflow(page: Buffer, at: number, size: number, wanted: boolean): Buffer {
    const number = u64(page, at);
    const pages = this.#take(number, KIND.overflow, Buffer.alloc(HEADER_BYTES)).readUInt32LE(PAGE.length);
    const isRecent = u64(page, at + 8) > u64(this.#meta, META.transaction);
    this.#expect(
      pages === u64(page, at + 16) && HEADER_BYTES + size <= pages * PAGE_BYTES && !isRecent,
      number,
    );
    for (let i = 1; i < pages; i += 1) this.#claim(number + i);
    this.#read(number + pages - 1, Buffer.alloc(PAGE_BYTES));
    return wanted
      ? this.#read(number, Buffer.alloc(HEADER_BYTES + size)).subarray(HEADER_BYTES)
      : Buffer.alloc(0);
  }

  /**
   * Checks a list of free pages: a count, followed by that many entries. An entry is zero, a page number, or a negated
   * run length followed by the first page of the run.
   */
  #checkFreeList(list: Buffer, number: number): void {
    const count = list.length < 8 ? Infinity : u64(list, 0);
    this.#expect(8 * (count + 1) <= list.length, number);
    for (let i = 1, pages = 1; i <= count; i += 1) {
      const entry = Number(list.readBigInt64LE(8 * i));
      if (entry < 0) pages = -entry;
      if (entry <= 0) continue;
      for (; pages > 0; pages -= 1) this.#claim(entry + pages - 1);
      pages = 1;
    }
  }

  #take(number: number, kind: number, into: Buffer): Buffer {
    this.#claim(number);
    const page = this.#read(number, into);
    const isRight =
      u64(page, PAGE.number) === number &&
      u64(page, PAGE.transaction) <= u64(this.#meta, META.transaction) &&
      page.readUInt16LE(PAGE.kind) === kind;
    this.#expect(isRight, number);
    return page;
  }

  #claim(number: number): void {
    this.#expect(number >= 2 && this.#taken[number] === 0, number);
    this.#taken[number] = 1;
  }

  #read(number: number, into: Buffer): Buffer {
    if (readSync(this.#fd, into, 0, into.length, number * PAGE_BYTES) === into.length) return into;
    throw damagedState(this.#place, `${this.#name} is truncated: it ends in page ${number}`);
  }

  #expect(condition: boolean, number: number): void {
    if (!condition)
      throw damagedState(
        this.#place,
        `page ${number} of ${this.#name} is not as lmdb wrote it: the file is damaged`,
      );
  }
}

function u64(bytes: Buffer, at: number): number {
  return bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;
}
