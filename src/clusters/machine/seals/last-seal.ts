// The last commit of a store is usually a little later than its last seal. On closing, a member writes a file from
// which that seal can be rebuilt, so that a backup of the data directory has a state that a quorum has signed. See
// docs/clusters/guides/backup.md.

import { fromBase64, toBase64 } from '../../../base/base64.ts';
import { fromByteString, toByteString, toHex } from '../../../base/bytes.ts';
import type { Sha256 } from '../../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import type { Files } from '../../../node/ports.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import type { Path } from '../../../proof/trie/nodes.ts';
import { checkPiece } from '../../../proof/trie/piece.ts';
import type { StateReader } from '../../../proof/trie/store.ts';
import type { Located } from '../../../proof/trie/trie.ts';
import { rootOf } from './seal-store.ts';
import { type SealHolder, type Snapshot, signedOffer, snapshotOf } from './snapshot.ts';

/**
 * If the pieces needed to rebuild the last seal exceed this size, as under heavy load, no file is
 * written, so that closing stays fast.
 */
const PIECES_BYTES_MAX = 4_194_304;
/** In `advance`, comparing a subtree with the store counts like reading this many bytes. */
const COMPARISON_BYTES = 128;

/**
 * A seal that a quorum has signed, and the pieces of its state that later commits have changed in
 * the store.
 */
export interface LastSeal {
  readonly snapshot: Snapshot;
  readonly pieces: ReadonlyMap<Path, Uint8Array | undefined>;
}

/**
 * Writes NAME.seal.json. Call it after the replica's last commit.
 * @throws QuorumcastError
 */
export async function noteLastSeal(replica: SealHolder): Promise<void> {
  const { storage, platform } = replica.node.ports;
  if (storage.files === undefined || replica.node.current.definition.record === undefined) return;
  const sealStore = replica.sources?.sealStore;
  // Signatures from before the cluster had a record cannot form a receipt. Drop them now, because closing must not wait
  // for new ones.
  replica.log?.review(false);
  const offer = signedOffer(replica);
  if (sealStore === undefined || offer === undefined) return;
  const root = rootOf(offer);
  const lacking = new LackingPieces(sealStore.store, root, (path) => sealStore.transfer.piece(root, path));
  lacking.advance();
  const { pieces } = lacking;
  if (pieces === undefined) return;
  const snapshot = await snapshotOf(replica, offer, undefined);
  const fields = { quorumcast: 'seal', version: 1, store: toHex(sealStore.store.root), snapshot, pieces };
  await writeSealFile(storage.files, platform.sha256, fileOf(replica.name), fields);
}

/** Returns undefined if the file is missing, damaged, from a later release, or older than the store. */
export function readLastSeal(
  files: Files,
  sha256: Sha256,
  machine: string,
  store: StateReader,
): Promise<LastSeal | undefined> {
  return readSealFile<Pick<LastSeal, 'snapshot'>>(files, sha256, fileOf(machine), store);
}

/**
 * Collects the pieces of the state with this root that the store no longer has. Call `advance` until it returns true, and
 * then read `pieces`. The store may commit between two calls: what has been read is kept.
 */
export class LackingPieces {
  readonly #store: StateReader;
  readonly #pieceAt: (path: Path) => ByteString | undefined;
  #left: Pick<Located, 'path' | 'hash'>[];
  /**
   * The subtrees of the sealed (checkpointed) state that were unchanged in the store when its root was `#comparedRoot`.
   * They are compared again after the next commit.
   */
  readonly #shared: Pick<Located, 'path' | 'hash'>[] = [];
  #comparedRoot: ByteString | undefined;
  #pieces: [Path, string][] | undefined = [];
  #length = 0;

  constructor(store: StateReader, root: Uint8Array, pieceAt: (path: Path) => ByteString | undefined) {
    this.#store = store;
    this.#pieceAt = pieceAt;
    this.#left = [{ path: '', hash: toByteString(root) }];
  }

  /**
   * The collected pieces, in base64. Undefined if they exceed the size limit, or the sealed state is no longer
   * available.
   */
  get pieces(): readonly [Path, string][] | undefined {
    return this.#pieces;
  }

  /** Reads pieces until it has read `bytesMax` bytes, and returns whether it is done. */
  advance(bytesMax = Number.POSITIVE_INFINITY): boolean {
    const { trie } = this.#store;
    if (trie.head.hash !== this.#comparedRoot) this.#left = [...this.#shared.splice(0), ...this.#left];
    this.#comparedRoot = trie.head.hash;
    for (let spent = 0; spent < bytesMax; spent += COMPARISON_BYTES) {
      const subtree = this.#left.pop();
      if (subtree === undefined) break;
      if (trie.subtree(subtree.path).hash === subtree.hash) {
        this.#shared.push(subtree);
        continue;
      }
      const bytes = this.#pieceAt(subtree.path) ?? '';
      const piece = checkPiece(trie.hash, bytes, subtree);
      this.#length += bytes.length;
      spent += bytes.length;
      if (piece === undefined || this.#length > PIECES_BYTES_MAX) {
        this.#pieces = undefined;
        this.#left = [];
        break;
      }
      this.#pieces?.push([subtree.path, toBase64(fromByteString(bytes))]);
      if ('children' in piece) this.#left.push(...piece.children);
    }
    return this.#left.length === 0;
  }
}

/**
 * Writes a checksummed file with the store's root, and the pieces needed to rebuild a seal from the
 * store. @throws QuorumcastError
 */
export function writeSealFile(files: Files, sha256: Sha256, name: string, fields: object): Promise<void> {
  return files.write(name, `${JSON.stringify({ ...fields, checksum: checksumOf(sha256, fields) })}\n`);
}

/**
 * Reads a file of `writeSealFile`. Returns undefined if it is missing, damaged, from a later release, or older than the
 * store.
 */
export async function readSealFile<Fields>(
  files: Files,
  sha256: Sha256,
  name: string,
  store: StateReader,
): Promise<(Fields & Pick<LastSeal, 'pieces'>) | undefined> {
  try {
    const { checksum, ...fields } = JSON.parse((await files.read(name)) ?? '');
    if (checksum !== checksumOf(sha256, fields) || fields.version !== 1 || fields.store !== toHex(store.root))
      return undefined;
    const pieces: [Path, string][] = fields.pieces;
    return { ...fields, pieces: new Map(pieces.map(([path, text]) => [path, fromBase64(text)])) };
  } catch {
    return undefined;
  }
}

function fileOf(machine: string): string {
  return `${machine}.seal.json`;
}

function checksumOf(sha256: Sha256, fields: object): string {
  return toHex(sha256(encodeUtf8(JSON.stringify(fields))));
}
