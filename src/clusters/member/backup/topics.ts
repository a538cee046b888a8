// The topics of `agree` in a backup: docs/clusters/formats/backup.md.
import { bytesEqual, concatBytes, toHex } from '../../../base/bytes.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { FetchPath } from '../../../proof/reader.ts';
import { splitHashes } from '../../../proof/tree.ts';
import { sortedTopics } from '../epochs/used-names.ts';
import { absent, damaged } from './layout.ts';

/** "QCTP" and the format version. The name of a file is its checksum. */
const HEADER = Uint8Array.of(0x51, 0x43, 0x54, 0x50, 1);
/** The most hashes in a file, and in a member's answer. */
export const FILE_TOPICS = 16_384;

export function topicsPath(name: string): string {
  return `topics/${name}`;
}

/** Returns the files for these hashes by name, in the order of the hashes, and with each hash once. */
export function topicFiles(hashes: readonly Uint8Array[]): Map<string, Uint8Array> {
  const sorted = sortedTopics(hashes);
  const files = new Map<string, Uint8Array>();
  for (let at = 0; at < sorted.length; at += FILE_TOPICS) {
    const bytes = concatBytes(HEADER, Buffer.concat(sorted.slice(at, at + FILE_TOPICS)));
    files.set(toHex(nativeSha256(bytes)), bytes);
  }
  return files;
}

/** Reads the hashes in the files that a manifest names. @throws ProofError */
export async function readTopics(fetch: FetchPath, names: readonly string[] = []): Promise<Uint8Array[]> {
  const hashes: Uint8Array[] = [];
  for (const name of names) {
    const path = topicsPath(name);
    const bytes = await fetch(path);
    if (bytes === undefined) throw absent(path);
    const isWhole = toHex(nativeSha256(bytes)) === name && bytes.length % 32 === HEADER.length;
    if (!isWhole || !bytesEqual(bytes.subarray(0, HEADER.length), HEADER))
      throw damaged(path, 'it is not the list of topics that the manifest names');
    for (const hash of splitHashes(bytes.subarray(HEADER.length))) {
      if (Buffer.compare(hashes.at(-1) ?? new Uint8Array(0), hash) >= 0)
        throw damaged(path, 'its topics are out of order');
      hashes.push(hash);
    }
  }
  return hashes;
}
