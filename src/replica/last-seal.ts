// A store is usually saved a little after its last seal. What a member notes when it closes leads back there, so that a backup of
// its data directory has a state that a quorum has signed: docs/backup.md.
import { encodeUtf8, fromBase64, toBase64, toHex } from '../base/index.ts';
import type { Sha256 } from '../crypto/index.ts';
import type { Files } from '../runtime/index.ts';
import {
  checkPiece,
  fromByteString,
  type Located,
  makePiece,
  type Path,
  type StateReader,
} from '../state/index.ts';
import type { Replica } from './replica.ts';
import { rootOf } from './shelf.ts';
import { type Snapshot, signedOffer, snapshotOf } from './snapshot.ts';

/** A member that stops under heavy load notes nothing, rather than take long to close. */
const PIECES_BYTES_MAX = 4_194_304;

/** A signed seal, and those of its pieces that the store no longer has. */
export interface LastSeal {
  readonly snapshot: Snapshot;
  readonly pieces: ReadonlyMap<Path, Uint8Array | undefined>;
}

/** Call it when the replica has made its last commit. @throws QuorumcastError */
export async function noteLastSeal(replica: Replica): Promise<void> {
  const { storage, platform } = replica.node.ports;
  if (storage.files === undefined || replica.node.current.definition.record === undefined) return;
  const shelf = replica.sources?.shelf;
  // Signatures from before the cluster had its record make no receipt, and nothing may wait here for new ones.
  replica.log?.review(false);
  const offer = signedOffer(replica);
  const sealed = offer && shelf?.transfer.offered(rootOf(offer));
  const pieces = sealed && shelf && piecesLacking(shelf.store, sealed);
  if (shelf === undefined || offer === undefined || pieces === undefined) return;
  const snapshot = await snapshotOf(replica, offer, undefined);
  const fields = { quorumcast: 'seal', version: 1, store: toHex(shelf.store.root), snapshot, pieces };
  const text = JSON.stringify({ ...fields, checksum: checksumOf(platform.sha256, fields) });
  await storage.files.write(fileOf(replica.name), `${text}\n`);
}

/** Returns undefined if they are too long. */
function piecesLacking(store: StateReader, { trie }: StateReader): [Path, string][] | undefined {
  const pieces: [Path, string][] = [];
  const left: Pick<Located, 'path' | 'hash'>[] = [{ path: '', hash: trie.head.hash }];
  for (let subtree = left.pop(), length = 0; subtree !== undefined; subtree = left.pop()) {
    if (store.trie.subtree(subtree.path).hash === subtree.hash) continue;
    const { bytes } = makePiece(trie, subtree.path);
    const piece = checkPiece(trie.hash, bytes, subtree.hash);
    length += bytes.length;
    if (piece === undefined || length > PIECES_BYTES_MAX) return undefined;
    pieces.push([subtree.path, toBase64(fromByteString(bytes))]);
    if ('children' in piece) left.push(...piece.children);
  }
  return pieces;
}

/** Returns undefined if there is no note, or if it is damaged, of a later release, or older than the store. */
export async function readLastSeal(
  files: Files,
  sha256: Sha256,
  machine: string,
  store: StateReader,
): Promise<LastSeal | undefined> {
  try {
    const { checksum, ...fields } = JSON.parse((await files.read(fileOf(machine))) ?? '');
    if (checksum !== checksumOf(sha256, fields) || fields.version !== 1 || fields.store !== toHex(store.root))
      return undefined;
    const pieces: [Path, string][] = fields.pieces;
    return {
      snapshot: fields.snapshot,
      pieces: new Map(pieces.map(([path, text]) => [path, fromBase64(text)])),
    };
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
