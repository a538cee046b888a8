// Exports a member's record to a folder. It verifies the record as an audit
// does, and saves the files that it has verified.
import { concatBytes } from '../../../base/bytes.ts';
import { nativeCrypto } from '../../../host/signatures/signature.ts';
import {
  type AuditMemory,
  type CheckedBundle,
  checkedBundles,
  fetchEpochs,
  firstDefinition,
  type OpenRecord,
  openRecord,
  ownDefinition,
  requireInForce,
} from '../../../proof/audit.ts';
import { formatCheckpoint, parseCheckpoint } from '../../../proof/checkpoint.ts';
import { newestEpoch, type VerifiedEpochs, verifyInEpochs } from '../../../proof/epochs.ts';
import { ProofError, type ProofReason } from '../../../proof/error.ts';
import {
  CHECKPOINT_PATH,
  CONTENTS_PATH,
  decodePayloads,
  encodePayloads,
  epochPath,
  formatContents,
  longPayloadPath,
  parseContents,
  parsePayloadsPath,
  payloadsPath,
} from '../../../proof/layout.ts';
import { checkedLinks, type Link } from '../../../proof/links.ts';
import { formatPolicy } from '../../../proof/policy.ts';
import { type FetchPath, missing } from '../../../proof/reader.ts';
import {
  encodeBundle,
  parseTilePath,
  TILE_WIDTH,
  type Tile,
  tileLevels,
  tilePath,
  tilesAdded,
} from '../../../proof/tile.ts';
import type { ExportFolder } from './folder.ts';
import type { Unanswered } from './unanswered.ts';

/** Shows how many entries of a pass are done. */
export type ShowProgress = (progress: { readonly checked: number; readonly total: number }) => void;

/** The inputs of one export pass, which copies the new part of a member's record into a folder. */
export interface Pass {
  readonly folder: ExportFolder;
  readonly node: FetchPath;
  readonly withPayloads: boolean;
  readonly isRepair: boolean;
  /**
   * Whether to copy a record even if its checkpoint is signed only by keys that have since been replaced. A backup
   * does, and reports that.
   */
  readonly takesRetired?: boolean;
  /** Entries from this leaf on are copied again even if the folder has them, to fetch payloads that it lacks. */
  readonly again?: number;
  /** For a running member, which asks its peers for payloads. */
  readonly unanswered?: Unanswered | undefined;
  /** Called before the new checkpoint is written, to add files that readers must find once they see it. */
  readonly beforeCheckpoint?: (record: OpenRecord) => Promise<void>;
  readonly signal: AbortSignal;
  readonly show: ShowProgress;
}

/** The size of a Merkle tree, and the reader for its tiles and payloads. */
type Tree = Pick<OpenRecord, 'reader'> & { readonly checkpoint: { readonly size: number } };

/** Appends the node's record to the folder. Returns how many entries and payloads are new. @throws ProofError, QuorumcastError */
export async function exportOnce(
  pass: Pass,
): Promise<{ record: OpenRecord; entries: number; payloads: number }> {
  const record = await copyEpochs(pass);
  const first = pass.isRepair ? 0 : record.lastSize;
  const again = Math.min(pass.again ?? first, (await pass.unanswered?.toAskAgain(pass.folder)) ?? first);
  const payloads = await copyTree({ ...pass, again }, record, first);
  await pass.unanswered?.save(pass.folder);
  await pass.beforeCheckpoint?.(record);
  await pass.folder.commit(CHECKPOINT_PATH, record.report.seen.checkpoint);
  return { record, entries: record.checkpoint.size - first, payloads };
}

/**
 * Copies the record's tiles and payloads into the folder, from leaf `first` on. Returns
 * the number of payloads saved for these leaves.
 */
export async function copyTree(pass: Pass, record: Tree, first: number): Promise<number> {
  const { folder, show, again = first } = pass;
  const { size } = record.checkpoint;
  const from = Math.min(first, again);
  let payloads = 0;
  for await (const bundle of checkedBundles(record, from, pass.withPayloads)) {
    const { tile } = bundle;
    const [copied] = await Promise.all([
      pass.withPayloads ? copyPayloads(pass, record, bundle, { from, first }) : 0,
      folder.writeTile(tilePath(tile), tile.width, encodeBundle(bundle.entries)),
      copyHashes(folder, record, 0, tile),
    ]);
    payloads += copied;
    show({ checked: tile.index * TILE_WIDTH + tile.width - from, total: size - from });
  }
  for (let level = 1; level < tileLevels(size); level += 1)
    for (const tile of tilesAdded(level, first, size)) await copyHashes(folder, record, level, tile);
  return payloads;
}

/** Verifies that the node's record extends the folder's, and then copies the files of its epochs. */
async function copyEpochs({ folder, node, isRepair, takesRetired, signal }: Pass): Promise<OpenRecord> {
  // The folder may have epochs that a member who joined later lacks. Only a repair prefers the member's.
  const [preferred, other] = isRepair ? [node, folder.read] : [folder.read, node];
  const contents = await unlessRepaired(isRepair, async () => {
    const bytes = await folder.read(CONTENTS_PATH);
    return bytes && Buffer.from(formatContents(parseContents(bytes).firstEpoch));
  });
  // An interrupted export has left full files beyond its checkpoint. They are verified like the member's, and need no download.
  let resumedFrom = Number.POSITIVE_INFINITY;
  const isResumed = (path: string): boolean => {
    const tile = parseTilePath(path) ?? parsePayloadsPath(path);
    return tile?.width === TILE_WIDTH && tile.index * TILE_WIDTH >= resumedFrom;
  };
  const files = new Map<string, Uint8Array>();
  const fetch: FetchPath = async (path) => {
    if (path === CONTENTS_PATH) return contents ?? node(path);
    if (!path.startsWith('epochs/')) {
      const copied = isResumed(path) ? await folder.read(path) : undefined;
      return copied === undefined || lacksPayloads(path, copied) ? node(path) : copied;
    }
    const bytes = files.get(path) ?? (await preferred(path)) ?? (await other(path));
    if (bytes !== undefined) files.set(path, bytes);
    return bytes;
  };
  const first = await firstDefinition(nativeCrypto, fetch);
  const trusted = await ownDefinition(nativeCrypto, fetch);
  const epochs = await fetchEpochs(nativeCrypto, fetch, trusted);
  const last = await unlessRepaired(isRepair, () => seenIn(folder, epochs));
  const record = await openRecord(nativeCrypto, { fetch, digest: trusted.digest, last, signal });
  if (takesRetired !== true) requireInForce(record);
  if (!isRepair) resumedFrom = record.lastSize;
  const lastEpoch = newestEpoch(record.report.epochs).number;
  const given: Link<Uint8Array>[] = [];
  for (let { epoch } = first; epoch <= lastEpoch; epoch += 1) {
    const path = epochPath(epoch, 'cluster.json');
    const definition = (await fetch(path)) ?? missing(path);
    given.push({ definition, handover: await fetch(epochPath(epoch, 'handover.json')) });
  }
  const links = checkedLinks(nativeCrypto, given);
  // The contents file identifies the folder as an export, so it is written first. It lists a later epoch only once the
  // files of that epoch are durable.
  if (contents === undefined) await folder.write(CONTENTS_PATH, formatContents(first.epoch));
  for (const [at, { definition, handover }] of links.entries()) {
    await folder.write(epochPath(first.epoch + at, 'cluster.json'), definition);
    if (handover !== undefined) await folder.write(epochPath(first.epoch + at, 'handover.json'), handover);
  }
  for (const { number, policy } of record.report.epochs.epochs)
    await folder.write(epochPath(number, 'policy'), formatPolicy(nativeCrypto, policy));
  const listed = formatContents(first.epoch, lastEpoch);
  if (String(await folder.readUnlessDamaged(CONTENTS_PATH)) !== listed)
    await folder.commit(CONTENTS_PATH, listed);
  return record;
}

/** Whether a full file has absent payloads. Only a new request shows whether a member may still have them. */
function lacksPayloads(path: string, bytes: Uint8Array): boolean {
  const payloads = parsePayloadsPath(path) && decodePayloads(bytes, TILE_WIDTH);
  return payloads?.ok === true && payloads.value.includes('absent');
}

/**
 * Reads the checkpoint of the previous export from the folder. Its signatures are verified, because a damaged
 * checkpoint would otherwise look like a fork of the record.
 */
async function seenIn(folder: ExportFolder, epochs: VerifiedEpochs): Promise<AuditMemory | undefined> {
  const bytes = await folder.read(CHECKPOINT_PATH);
  if (bytes === undefined) return undefined;
  const checkpoint = parseCheckpoint(bytes);
  const { number, digest } = verifyInEpochs(nativeCrypto, checkpoint, epochs).epoch;
  return { checkpoint: formatCheckpoint(checkpoint), epoch: number, digest };
}

/**
 * Runs `read`, which reads a file of the folder. If the file is damaged, a repair gets undefined and a normal export
 * fails. Other errors always fail, so that a repair never overwrites the export of a different record.
 */
async function unlessRepaired<Value>(
  isRepair: boolean,
  read: () => Promise<Value>,
): Promise<Value | undefined> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof ProofError) || !DAMAGE.includes(error.reason)) throw error;
    if (isRepair) return undefined;
    throw new ProofError(
      'damaged',
      `the folder is damaged: ${error.message}`,
      '--repair replaces what is damaged',
    );
  }
}

const DAMAGE: readonly ProofReason[] = ['malformed', 'too-large', 'bad-signature', 'too-few-signatures'];

async function copyHashes(
  folder: ExportFolder,
  { reader }: Tree,
  level: number,
  { index, width }: Tile,
): Promise<void> {
  await folder.writeTile(
    tilePath({ level, index, width }),
    width,
    concatBytes(...(await reader.hashes(level, index))),
  );
}

/** Copies the payloads from leaf `from` on. Returns how many of the bundle's leaves from `first` on are in the folder. */
async function copyPayloads(
  { folder, unanswered }: Pass,
  { reader }: Tree,
  bundle: CheckedBundle,
  { from, first }: { readonly from: number; readonly first: number },
): Promise<number> {
  const { tile, digests } = bundle;
  const payloads = await folder.withSavedPayloads(bundle);
  let count = 0;
  for (const [i, payload] of payloads.entries()) {
    const leaf = tile.index * TILE_WIDTH + i;
    if (leaf < from) continue;
    let isSaved = payload !== 'absent';
    if (payload === 'long') {
      const bytes = await reader.longPayload(leaf, digests[i] as Uint8Array);
      if (bytes !== undefined) await folder.write(longPayloadPath(leaf), bytes);
      else isSaved = (await folder.readUnlessDamaged(longPayloadPath(leaf))) !== undefined;
    }
    if (!isSaved) unanswered?.noteMissing(leaf);
    else if (leaf >= first) count += 1;
  }
  await folder.writeTile(payloadsPath(tile), tile.width, encodePayloads(payloads));
  return count;
}
