import { createHash, type Hash } from 'node:crypto';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import { copyDigest, DIGEST_BYTES, type Digest } from '../../../base/crypto/digest.ts';
import { codeOf } from '../../../base/realm.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';

/**
 * The size of an entry in a manifest: sender (u16), message count (u32),
 * payload length (u32) and digest.
 */
export const ENTRY_BYTES = 10 + DIGEST_BYTES;

/**
 * One instance of a past epoch. Its number follows from its position: the list contains all instances of a sender in order,
 * from 1.
 */
export interface ManifestEntry {
  readonly sender: NodeId;
  /** Number of application messages: 0 for protocol messages, whose payload is not needed any more. */
  readonly count: number;
  /** Bytes of its payload; 0 if `count` is 0. */
  readonly bytes: number;
  readonly digest: Digest;
}

/** The totals and digests by which members compare manifests. Digests are in hex. */
export interface ManifestSummary {
  readonly entries: number;
  readonly messages: number;
  /** Total length of the payloads. */
  readonly bytes: number;
  /** The digest of the entries grouped by sender. It is the same at every member that holds the whole epoch. */
  readonly contents: string;
  /** The digest of the entries in delivery order. It is equal only at members that delivered in the same order. */
  readonly order: string;
}

/** Writes an entry into `target` at `at`. */
export function writeEntry(
  target: Buffer,
  at: number,
  { sender, count, bytes, digest }: ManifestEntry,
): void {
  target.writeUInt16BE(sender, at);
  target.writeUInt32BE(count, at + 2);
  target.writeUInt32BE(bytes, at + 6);
  target.set(digest, at + 10);
}

/** The entries in `bytes`, which contains whole ones. Ends at the first with an invalid sender. */
function* entriesIn(bytes: Buffer, committee: Committee): Generator<ManifestEntry> {
  for (let at = 0; at + ENTRY_BYTES <= bytes.length; at += ENTRY_BYTES) {
    const sender = committee.node(bytes.readUInt16BE(at));
    if (sender === undefined) return;
    const [count, length] = [bytes.readUInt32BE(at + 2), bytes.readUInt32BE(at + 6)];
    yield { sender, count, bytes: length, digest: copyDigest(bytes, at + 10) };
  }
}

/** Computes the summary of a manifest, reading it once. */
export class ManifestHasher {
  readonly #committee: Committee;
  readonly #bySender: readonly Hash[];
  readonly #all: Hash;
  #entries = 0;
  #messages = 0;
  #bytes = 0;

  /** `cluster`: the digest of the definition of the epoch. */
  constructor(committee: Committee, cluster: Uint8Array) {
    this.#committee = committee;
    this.#bySender = committee.ids.map(() => createHash('sha256').update(cluster));
    this.#all = createHash('sha256').update(cluster);
  }

  /** Hashes and counts the next encoded entries. `bytes` must not end in the middle of an entry. */
  add(bytes: Buffer): void {
    this.#all.update(bytes);
    let at = 0;
    for (const { sender, count, bytes: length } of entriesIn(bytes, this.#committee)) {
      this.#bySender[sender]?.update(bytes.subarray(at, at + ENTRY_BYTES));
      at += ENTRY_BYTES;
      this.#entries += 1;
      this.#messages += count;
      this.#bytes += length;
    }
  }

  /** Finishes the hashes and returns the manifest's summary. Call it once, after the last `add`. */
  summary(): ManifestSummary {
    const contents = createHash('sha256');
    for (const hash of this.#bySender) contents.update(hash.digest());
    return {
      entries: this.#entries,
      messages: this.#messages,
      bytes: this.#bytes,
      contents: contents.digest('hex'),
      order: this.#all.digest('hex'),
    };
  }
}

/** Number of entries per read. */
const SLICE = 4_096;

/** Reads the summary of a manifest on disk; undefined if there is none. */
export async function summaryOfFile(
  path: string,
  { committee, digest }: ClusterDefinition,
  disk: Disk,
): Promise<ManifestSummary | undefined> {
  const hasher = new ManifestHasher(committee, digest);
  try {
    for await (const slice of slicesOf(path, disk)) hasher.add(slice);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
  return hasher.summary();
}

/** The entries of a manifest on disk, in order. */
export async function* entriesOfFile(
  path: string,
  { committee }: ClusterDefinition,
  disk: Disk,
): AsyncGenerator<ManifestEntry> {
  for await (const slice of slicesOf(path, disk)) yield* entriesIn(slice, committee);
}

async function* slicesOf(path: string, disk: Disk): AsyncGenerator<Buffer> {
  const file = await disk.openToRead(path);
  try {
    for (let at = 0; ; ) {
      const slice = Buffer.allocUnsafeSlow(SLICE * ENTRY_BYTES);
      let filled = 0;
      while (filled < slice.length) {
        const bytesRead = await file.read(slice.subarray(filled), at + filled);
        if (bytesRead === 0) break;
        filled += bytesRead;
      }
      if (filled === 0) return;
      at += filled;
      yield slice.subarray(0, filled);
    }
  } finally {
    await file.close();
  }
}
