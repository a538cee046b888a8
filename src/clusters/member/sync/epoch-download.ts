import { bytesEqual } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { type Digest, PayloadHasher } from '../../../base/crypto/digest.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeProduct } from '../../../host/platform/galois.ts';
import { openFilesHint } from '../../../host/platform/open-files-hint.ts';
import { nativeSha256, nativeSha256Begin } from '../../../host/platform/sha256.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import type { Store } from '../../../node/log/store.ts';
import { CODED_MEMBERS_MIN, storedOf } from '../../../protocol/member/coding.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { EpochHolders, HoldersContext } from './epoch-holders.ts';
import { ANSWER_BYTES_MAX, PAYLOADS_MAX } from './history-messages.ts';
import {
  ENTRY_BYTES,
  entriesOfFile,
  ManifestHasher,
  type ManifestSummary,
  summaryOfFile,
} from './manifest.ts';

/** Approximate length of one request for payloads. */
const PIECE_BYTES = 524_288;
/** Most requests in progress, over all members. */
const PIECES_MAX = 8;
const MANIFEST_ENTRIES = Math.floor(ANSWER_BYTES_MAX / ENTRY_BYTES);

/** Shared by all epochs of a download. */
export interface DownloadContext extends HoldersContext {
  readonly disk: Disk;
}

/** An epoch to be downloaded. */
export interface WantedEpoch {
  readonly cluster: ClusterDefinition;
  readonly holders: EpochHolders;
  /** The summary (counts and digests) of the epoch's list of deliveries, on which f+1 members agree. */
  readonly summary: ManifestSummary;
  /** The digest of the epoch's deliveries in their total order; undefined if there is none that f+1 members report. */
  readonly order: string | undefined;
  /** Whether the preceding epoch is missing from the download. */
  readonly isAfterGap: boolean;
}

interface Wanted {
  readonly sender: NodeId;
  readonly instance: number;
  readonly digest: Digest;
  readonly firstSeq: number;
  readonly count: number;
  readonly bytes: number;
}

interface Piece {
  readonly wanted: readonly Wanted[];
  readonly bytes: number;
}

/**
 * Writes the manifest of an epoch to `path`, unless the correct manifest is already there. Tries one member after
 * another, until the manifest matches the summary of f+1 members.
 */
export async function downloadManifest(
  path: string,
  epoch: WantedEpoch,
  context: DownloadContext,
): Promise<void> {
  const { cluster, holders, summary, order } = epoch;
  const isRight = (found: ManifestSummary | undefined): boolean =>
    found?.contents === summary.contents && (order === undefined || found.order === order);
  const { disk } = context;
  if (isRight(await summaryOfFile(path, cluster, disk))) return;
  for (;;) {
    const peer = await holders.next();
    const hasher = new ManifestHasher(cluster.committee, cluster.digest);
    const fd = await disk
      .remove(path)
      .then(() => disk.open(path, 'new'))
      .catch((cause: unknown) => unwritable(path, cause));
    let isWhole = true;
    try {
      for (let from = 0; from < summary.entries && isWhole; from += MANIFEST_ENTRIES) {
        const entries = Math.min(MANIFEST_ENTRIES, summary.entries - from);
        const answered = await context.client.ask(peer, holders.epoch, { ask: 'manifest', from, entries });
        context.check();
        if (typeof answered !== 'string' && answered.length === entries * ENTRY_BYTES) {
          const bytes = Buffer.from(answered.buffer, answered.byteOffset, answered.length);
          hasher.add(bytes);
          await disk
            .write(fd, [bytes], from * ENTRY_BYTES)
            .catch((cause: unknown) => unwritable(path, cause));
        } else {
          isWhole = false;
          if (answered !== 'silent') context.client.blame(peer, 'a manifest that ends early');
        }
      }
    } finally {
      await disk.close(fd);
    }
    if (!isWhole) continue;
    if (isRight(hasher.summary())) return;
    context.client.blame(peer, 'a wrong manifest');
  }
}

/**
 * Writes all deliveries of an epoch to its log in the order of the manifest at `path`, continuing at the end of the log.
 * Payloads come from all members that hold them, and each is checked against its digest. `onProgress`: called with the bytes
 * of written payloads, and the member that sent the last ones.
 */
export async function downloadPayloads(
  path: string,
  store: Store,
  epoch: WantedEpoch,
  context: DownloadContext,
  onProgress: (bytes: number, from: NodeId | undefined) => void,
): Promise<void> {
  const check = payloadCheckOf(epoch.cluster);
  let written = 0;
  const underWay: { readonly piece: Piece; readonly coming: Promise<Fetched> }[] = [];
  const writeFirst = async (): Promise<void> => {
    const first = underWay.shift();
    if (first === undefined) return;
    const { payloads, from } = await first.coming;
    store.append({ kind: 'clock', atMs: context.clock.wallMs() });
    writePiece(store, first.piece, payloads);
    await store.sync();
    written += first.piece.bytes;
    onProgress(written, from);
  };
  const pieces = piecesOf(path, context.disk, store, epoch.cluster, (bytes) => {
    written += bytes;
  });
  for await (const piece of pieces) {
    const coming = fetchPiece(piece, epoch, check, context);
    // The promise is awaited later. This handler avoids an unhandled rejection if an earlier request fails first.
    coming.catch(() => undefined);
    underWay.push({ piece, coming });
    if (underWay.length >= PIECES_MAX) await writeFirst();
  }
  while (underWay.length > 0) await writeFirst();
}

interface Fetched {
  /** The payloads of the instances that have application messages. */
  readonly payloads: readonly Uint8Array[];
  /** The peer that sent the payloads; undefined if none had to be requested. */
  readonly from: NodeId | undefined;
}

/** Asks one member after another until all payloads match their digests. */
async function fetchPiece(
  { wanted, bytes: bytesMax }: Piece,
  { holders }: WantedEpoch,
  check: PayloadCheck,
  context: DownloadContext,
): Promise<Fetched> {
  const needed = wanted.filter(({ count }) => count > 0);
  const of = needed.map(({ sender, instance }): [number, number] => [sender, instance]);
  while (needed.length > 0) {
    const from = await holders.next();
    const answered = await context.client.ask(from, holders.epoch, { ask: 'payloads', of }, { bytesMax });
    context.check();
    if (answered === 'silent') continue;
    const payloads = typeof answered === 'string' ? undefined : cut(answered, needed);
    const isRight = needed.every(({ sender, instance, digest }, i) => {
      const payload = payloads?.[i];
      return payload !== undefined && check(sender, instance, digest, payload);
    });
    if (payloads !== undefined && isRight) return { payloads, from };
    context.client.blame(from, answered === 'refused' ? 'nothing of what it holds' : 'a wrong payload');
  }
  return { payloads: [], from: undefined };
}

function writePiece(store: Store, { wanted }: Piece, payloads: readonly Uint8Array[]): void {
  let at = 0;
  for (const { sender, instance, digest, firstSeq, count } of wanted) {
    // An instance with only protocol messages gets an empty payload: its contents are not needed any more.
    const payload = count === 0 ? NOTHING : payloads[at];
    if (count > 0) at += 1;
    if (payload !== undefined) store.append({ kind: 'keep', digest, payload });
    store.append({ kind: 'delivered', sender, instance, digest, firstSeq, count });
  }
}

const NOTHING = new Uint8Array(0);

/**
 * Splits the part of the manifest that the log lacks into requests. `onKept` is called with the size of each payload
 * that the log already has.
 */
async function* piecesOf(
  path: string,
  disk: Disk,
  store: Store,
  cluster: ClusterDefinition,
  onKept: (bytes: number) => void,
): AsyncGenerator<Piece> {
  const { streams } = store.restored();
  const next = cluster.committee.ids.map((id) => ({ instance: 1, seq: streams[id]?.nextSeq ?? 1 }));
  let wanted: Wanted[] = [];
  let total = 0;
  for await (const { sender, count, bytes, digest } of entriesOfFile(path, cluster, disk)) {
    const stream = next[sender];
    if (stream === undefined) continue;
    const { instance } = stream;
    stream.instance += 1;
    if (instance < (streams[sender]?.base ?? 1)) {
      onKept(bytes);
      continue;
    }
    if (wanted.length > 0 && (total + bytes > PIECE_BYTES || wanted.length >= PAYLOADS_MAX)) {
      yield { wanted, bytes: total };
      [wanted, total] = [[], 0];
    }
    wanted.push({ sender, instance, digest, firstSeq: stream.seq, count, bytes });
    stream.seq += count;
    total += bytes;
  }
  if (wanted.length > 0) yield { wanted, bytes: total };
}

/** Splits an answer into payloads; undefined if it is too short. */
function cut(answer: Uint8Array, wanted: readonly Wanted[]): readonly Uint8Array[] | undefined {
  let at = 0;
  const payloads = wanted.map(({ bytes }) => {
    at += bytes;
    return answer.slice(at - bytes, at);
  });
  return at === answer.length ? payloads : undefined;
}

function unwritable(path: string, cause: unknown): never {
  throw new QuorumcastError('ERR_STORAGE_FAILED', `cannot write ${path}`, {
    hint:
      openFilesHint(cause) ??
      'free space or repair the disk, then restart the member with the same directory: it resumes where it stopped',
    definite: false,
    cause,
  });
}

/** Checks whether these bytes are the payload delivered in an instance of the epoch under this digest. */
export type PayloadCheck = (sender: NodeId, instance: number, digest: Digest, payload: Uint8Array) => boolean;

/** Returns a function that checks a downloaded payload against its digest, for the epoch of this definition. */
function payloadCheckOf({ committee, digest, form, limits }: ClusterDefinition): PayloadCheck {
  const hasher = new PayloadHasher(nativeSha256, digest, nativeSha256Begin);
  const coding = committee.n < CODED_MEMBERS_MIN ? {} : { product: nativeProduct() };
  const stored = storedOf({ committee, self: committee.member(0), form, limits, hasher, coding });
  return (sender, instance, named, payload) =>
    bytesEqual(hasher.digest(sender, instance, payload), named) ||
    stored.standsFor(sender, instance, named, payload);
}
