import { bytesEqual, fromHex } from '../../../base/bytes.ts';
import { reasonOf } from '../../../base/reason.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import type { LeafRange } from '../../../node/record/ranges.ts';
import { parseCheckpoint } from '../../../proof/checkpoint.ts';
import { decodeEntry } from '../../../proof/entry.ts';
import { CHECKPOINT_PATH } from '../../../proof/layout.ts';
import { RecordReader } from '../../../proof/reader.ts';
import { rootOver, spanOf, TILE_WIDTH } from '../../../proof/tile.ts';
import type { Logger } from '../../host/options/api.ts';
import { ANSWER_BYTES_MAX } from '../sync/history-messages.ts';
import { type Archive, encodeMessages, makePiece, type RecordCopy } from '../sync/record-pieces.ts';
import { folderSource } from './folder-source.ts';
import { MANIFEST_PATH, parseManifest } from './layout.ts';

/** Reads the record from a folder that `quorumcast record export` or `backup` has written. */
export class FolderArchive implements Archive {
  readonly dir: string;
  size = 0;
  readonly #disk: Disk;
  readonly #logger: Logger | undefined;
  #complaint = '';

  constructor(dir: string, disk: Disk, logger: Logger | undefined) {
    this.dir = dir;
    this.#disk = disk;
    this.#logger = logger;
  }

  piece(range: LeafRange, size: number): Promise<Uint8Array | undefined> {
    return this.#reading((reader, held) => makePiece(recordCopyOf(reader, held), range, size));
  }

  messages(from: number, entries: readonly Uint8Array[]): Promise<Uint8Array | undefined> {
    return this.#reading(async (reader, held) => {
      if (from >= held) return undefined;
      const bundle = Math.floor(from / TILE_WIDTH);
      const own = await reader.entries(bundle);
      const agrees = (count: number): boolean => {
        const [ours, theirs] = [own[(from % TILE_WIDTH) + count], entries[count]];
        return ours !== undefined && theirs !== undefined && bytesEqual(ours, theirs);
      };
      if (entries.length > 0 && !agrees(0))
        throw new Error('it holds a different record, or ends with entries that a recovery has discarded');
      const digests = own.map(digestIn);
      const bundled = await reader.payloads(bundle, digests);
      const payloads: Uint8Array[] = [];
      for (
        let at = from % TILE_WIDTH, bytes = 0;
        agrees(payloads.length) && bytes < ANSWER_BYTES_MAX;
        at += 1
      ) {
        const payload =
          bundled[at] === 'long'
            ? await reader.longPayload(bundle * TILE_WIDTH + at, digests[at] as Uint8Array)
            : bundled[at];
        if (payload === undefined || typeof payload === 'string') break;
        payloads.push(payload);
        bytes += payload.length;
      }
      return payloads.length === 0 ? undefined : encodeMessages(payloads);
    });
  }

  skip(from: number, entries: readonly Uint8Array[]): Promise<number | undefined> {
    return this.#reading(async (reader, held) => {
      if (from >= held) return undefined;
      const [bundle, first] = [Math.floor(from / TILE_WIDTH), from % TILE_WIDTH];
      const own = await reader.entries(bundle);
      const bundled = await reader.payloads(bundle, own.map(digestIn));
      const count = entries.findIndex((entry, at) => {
        const ours = own[first + at];
        return at > 0 && ours !== undefined && bundled[first + at] !== 'absent' && bytesEqual(ours, entry);
      });
      return count < 0 ? undefined : count;
    });
  }

  complain(message: string): void {
    if (message !== this.#complaint)
      this.#logger?.warn('record.archive-unusable', { dir: this.dir, message });
    this.#complaint = message;
  }

  /**
   * Runs `read` on the folder. The checkpoint is read again each time, because an export may have appended to the
   * folder.
   */
  async #reading<Value>(
    read: (reader: RecordReader, size: number) => Promise<Value | undefined>,
  ): Promise<Value | undefined> {
    const fetch = folderSource(this.dir, this.#disk);
    try {
      const text = await fetch(CHECKPOINT_PATH);
      if (text === undefined)
        throw new Error(
          `it has no file "${CHECKPOINT_PATH}": \`quorumcast record export\` writes such a folder`,
        );
      const checkpoint = parseCheckpoint(text);
      const manifest = await fetch(MANIFEST_PATH);
      const tail = manifest && parseManifest(manifest).tail;
      const tree =
        tail === undefined || tail.size <= checkpoint.size
          ? checkpoint
          : { size: tail.size, root: fromHex(tail.root) as Uint8Array };
      this.size = tree.size;
      return await read(new RecordReader({ sha256: nativeSha256, fetch, tree }), tree.size);
    } catch (error) {
      this.complain(reasonOf(error));
      return undefined;
    }
  }
}

function digestIn(entry: Uint8Array): Uint8Array {
  const decoded = decodeEntry(entry);
  return decoded.ok ? decoded.value.digest : new Uint8Array(0);
}

function recordCopyOf(reader: RecordReader, size: number): RecordCopy {
  return {
    size,
    first: 0,
    missing: [],
    async hashes(subtrees) {
      const roots: Uint8Array[] = [];
      for (const { level, index, from, count } of subtrees.map(spanOf))
        roots.push(rootOver(nativeSha256, (await reader.hashes(level, index)).slice(from, from + count)));
      return roots;
    },
    async entries(from, count) {
      const entries: Uint8Array[] = [];
      for (let bundle = Math.floor(from / TILE_WIDTH); bundle * TILE_WIDTH < from + count; bundle += 1)
        entries.push(...(await reader.entries(bundle)));
      return entries.slice(from % TILE_WIDTH, (from % TILE_WIDTH) + count);
    },
  };
}
