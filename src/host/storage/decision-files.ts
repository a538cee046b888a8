/**
 * Keeps the pages of a log's `DecisionArchive` in files beside the log: `docs/reference/formats/log.md#files-of-decisions`.
 *
 * Invariants:
 * - A summary of the log counts only files that are durable, and has their checksum. So a start notices the loss of any or all.
 * - A file that no summary counts is never read at a start. The log still has its records, and it is written again.
 */

import { join } from 'node:path';
import { bytesEqual, concatBytes } from '../../base/bytes.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { DIGEST_BYTES } from '../../base/crypto/digest.ts';
import { codeOf } from '../../base/realm.ts';
import { reasonOf } from '../../base/reason.ts';
import type { DecisionArchive, ValueReader } from '../../node/log/decision-archive.ts';
import { damagedValueAt, PAGE_BYTES, topicKeysIn, valueBytesOf } from '../../node/log/decision-rows.ts';
import { closedError } from '../../node/log/indexed-store.ts';
import type { LogSummary } from '../../node/log/log-summary.ts';
import { TaskQueue } from '../../node/promises/task-queue.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { nativeSha256 } from '../platform/sha256.ts';
import type { Disk } from './disk.ts';
import { replaceFile } from './files.ts';

const VERSION = 1;
/** "qcdec", and the same three bytes as in a segment. */
const MAGIC = Uint8Array.of(0x71, 0x63, 0x64, 0x65, 0x63, 0x0d, 0x0a, 0x1a);
const HEADER_BYTES = 16;
const CHECKSUM_AT = HEADER_BYTES + PAGE_BYTES;
const VALUES_AT = CHECKSUM_AT + DIGEST_BYTES;
const NAME = /^decisions-[0-9a-f]{8}\.qcd(\.new)?$/;

export class DecisionFiles {
  /** The checksum of all files that were read or written. */
  checksum: Uint8Array = new Uint8Array(DIGEST_BYTES);
  /** Their number. */
  count = 0;
  readonly #dir: string;
  readonly #disk: Disk;
  readonly #archive: DecisionArchive;
  /** Values are read one at a time, so peers cannot use up the open files. */
  readonly #reading = new TaskQueue();
  #isClosed = false;

  constructor(dir: string, disk: Disk, archive: DecisionArchive) {
    this.#dir = dir;
    this.#disk = disk;
    this.#archive = archive;
  }

  /** Loads the files that the log's last summary counts. @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_STORAGE_FAILED */
  async load(state: LogSummary['archive']): Promise<void> {
    const pages: Uint8Array[] = [];
    const { index } = this.#archive;
    while (this.count < (state?.pages ?? 0)) {
      const rows = await this.#readNextRows();
      if (index === undefined) pages.push(rows);
      else if (index.pages < this.count) await index.add(rows);
    }
    if (state !== undefined && !bytesEqual(this.checksum, state.checksum))
      throw damaged(join(this.#dir, 'decisions-*.qcd'), 'includes a file of another log');
    this.#archive.load(pages, this.#readValue);
  }

  /** Durably writes the archive's first `pages` pages, as far as they are in no file. @throws QuorumcastError ERR_STORAGE_FAILED */
  async save(pages: number): Promise<void> {
    while (this.count < pages)
      await this.#archive.save(this.count, async ({ rows, values }) => {
        const header = headerOf(this.count);
        const checksum = nativeSha256(header, rows);
        const bytes = concatBytes(header, rows, checksum, values);
        await this.#disk.close(await replaceFile(this.#pathOf(this.count), bytes, this.#disk));
        this.#count(checksum);
      });
  }

  /** Reads all values of the loaded files, which a start does not. @throws QuorumcastError ERR_STORAGE_CORRUPT */
  async checkValues(): Promise<void> {
    for (let page = 0; page < this.count; page += 1) {
      const bytes = await this.#disk.read(this.#pathOf(page));
      const at = damagedValueAt(nativeSha256, {
        rows: bytes.subarray(HEADER_BYTES, CHECKSUM_AT),
        values: bytes.subarray(VALUES_AT),
      });
      if (at !== undefined) throw this.#damagedValue(page, at);
    }
  }

  /** Resolves when no file is open any more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#reading.idle;
  }

  async #readNextRows(): Promise<Uint8Array> {
    const page = this.count;
    const bytes = await this.#read(page, 0, VALUES_AT);
    const rows = bytes.subarray(HEADER_BYTES, CHECKSUM_AT);
    const checksum = nativeSha256(headerOf(page), rows);
    const isOwn = bytesEqual(bytes.subarray(0, HEADER_BYTES), headerOf(page));
    if (!isOwn || !bytesEqual(bytes.subarray(CHECKSUM_AT), checksum))
      throw damaged(this.#pathOf(page), 'does not match its checksum');
    // This finds a file that was cut short. Each value is checked when it is read.
    const valueBytes = valueBytesOf(rows);
    if (valueBytes > 0) await this.#read(page, VALUES_AT + valueBytes - 1, 1);
    this.#count(checksum);
    return rows;
  }

  readonly #readValue: ValueReader = (page, position, length, isIntact) => {
    return this.#reading.run(async () => {
      if (this.#isClosed) throw closedError();
      const bytes = await this.#read(page, VALUES_AT + position, length);
      if (isIntact(bytes)) return bytes;
      throw this.#damagedValue(page, position);
    });
  };

  async #read(page: number, position: number, length: number): Promise<Uint8Array> {
    const path = this.#pathOf(page);
    const bytes = new Uint8Array(length);
    let filled = 0;
    try {
      const file = await this.#disk.openToRead(path);
      try {
        for (let count = -1; count !== 0 && filled < length; filled += count)
          count = await file.read(bytes.subarray(filled), position + filled);
      } finally {
        await file.close();
      }
    } catch (cause) {
      if (codeOf(cause) === 'ENOENT') throw damaged(path, 'is missing');
      throw new QuorumcastError('ERR_STORAGE_FAILED', `cannot read ${path}: ${reasonOf(cause)}`, {
        hint: 'Check the disk and the permissions of the data directory.',
        cause,
      });
    }
    if (filled < length) throw damaged(path, 'is too short');
    return bytes;
  }

  #damagedValue(page: number, position: number): QuorumcastError {
    return damaged(this.#pathOf(page), `has a damaged value at byte ${VALUES_AT + position}`);
  }

  #count(checksum: Uint8Array): void {
    this.checksum = nativeSha256(this.checksum, checksum);
    this.count += 1;
  }

  #pathOf(page: number): string {
    return join(this.#dir, `decisions-${page.toString(16).padStart(8, '0')}.qcd`);
  }
}

/** Lists the hashes of the topics in each file of a log whose epoch is over. @throws QuorumcastError ERR_STORAGE_CORRUPT */
export async function* topicsInFiles(dir: string, disk: Disk): AsyncGenerator<Uint8Array[]> {
  for (const name of await disk.list(dir)) {
    if (!NAME.test(name) || name.endsWith('.new')) continue;
    const bytes = await disk.read(join(dir, name));
    if (!bytesEqual(bytes.subarray(CHECKSUM_AT, VALUES_AT), nativeSha256(bytes.subarray(0, CHECKSUM_AT))))
      throw damaged(join(dir, name), 'does not match its checksum');
    yield topicKeysIn(bytes.subarray(HEADER_BYTES, CHECKSUM_AT));
  }
}

/** Deletes the files of decisions of a log whose epoch is over. An interrupted call can be repeated. */
export async function removeDecisionFiles(dir: string, disk: Disk): Promise<void> {
  for (const name of await disk.list(dir)) if (NAME.test(name)) await disk.remove(join(dir, name));
}

function headerOf(page: number): Uint8Array {
  return new ByteWriter(HEADER_BYTES).raw(MAGIC).u32(VERSION).u32(page).take();
}

function damaged(path: string, what: string): QuorumcastError {
  const message = `${path} ${what}: this member no longer knows all its past decisions`;
  return new QuorumcastError('ERR_STORAGE_CORRUPT', message, {
    hint:
      'Such a file never changes, so put back any intact copy of it from this member. Otherwise bring the member back in the ' +
      'next epoch with a new key and an empty data directory (docs/clusters/guides/operations.md, "A member lost its disk").',
  });
}
