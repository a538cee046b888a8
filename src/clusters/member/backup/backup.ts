import { fromBase64 } from '../../../base/base64.ts';
import { bytesEqual, fromHex, toHex } from '../../../base/bytes.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { nativeCrypto } from '../../../host/signatures/signature.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import { firstDefinition, type OpenRecord, openRecord } from '../../../proof/audit.ts';
import type { SignedCheckpoint, Signer } from '../../../proof/checkpoint.ts';
import { type SignedDefinition, whyNotNext } from '../../../proof/definition.ts';
import { parseDefinition, type VerifiedEpochs } from '../../../proof/epochs.ts';
import { ProofError } from '../../../proof/error.ts';
import { parseHandover } from '../../../proof/handover.ts';
import {
  CHECKPOINT_PATH,
  CONTENTS_PATH,
  epochPath,
  formatContents,
  parseContents,
} from '../../../proof/layout.ts';
import type { TextInput } from '../../../proof/lines.ts';
import { checkedLinks, type Link } from '../../../proof/links.ts';
import { encodeSealEntry } from '../../../proof/outcome.ts';
import { type FetchPath, RecordReader } from '../../../proof/reader.ts';
import { parseReceipt } from '../../../proof/receipt.ts';
import { edgeSubtrees, inclusionPlan, TreeEdge, type TreeHead } from '../../../proof/tree.ts';
import { verifyOutcomeEntry } from '../../../proof/verify-outcome.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { folderSource } from './folder-source.ts';
import {
  absent,
  damaged,
  type ListedState,
  MANIFEST_PATH,
  type Manifest,
  parseManifest,
  REPAIR_HINT,
} from './layout.ts';

/** Identifies the cluster that a backup must belong to. The backup is verified against this value. */
export type BackupTrust =
  /** The digest of one of its definitions, in hexadecimal. */
  | { readonly digest: string }
  /** The contents of a cluster file. Its epoch may be later than the backup's. */
  | { readonly cluster: TextInput }
  /**
   * The name of the cluster's record. A name proves nothing, so use this only if the backup's contents are later
   * verified against peers.
   */
  | { readonly origin: string };

/**
 * A state machine's snapshot in a backup. Its index has been checked against the backup's log of messages, and its
 * receipt (the members' signed proof of its root) has been verified if it has one.
 */
export interface BackupState extends ListedState {
  /**
   * Whether a quorum has signed its root, with keys that are not retired. If not, the state is only as trustworthy as
   * the creator of the backup.
   */
  readonly isCertified: boolean;
  /** The right edge of the outcome log's Merkle tree at `log.size`. */
  readonly edge: TreeEdge;
}

/** A backup whose definitions, checkpoint and receipts are verified. Everything else is checked when it is read. */
export interface Backup {
  /** Reads a file of the backup. */
  readonly fetch: FetchPath;
  readonly origin: string;
  readonly epochs: VerifiedEpochs;
  /** The texts of the backup's definitions, oldest first, each with the handover that ends its epoch. */
  readonly links: readonly Link[];
  /** The newest definition in the backup. */
  readonly definition: ClusterDefinition;
  /** The index of the message in leaf 0. */
  readonly firstIndex: number;
  readonly checkpoint: SignedCheckpoint;
  readonly signers: readonly Signer[];
  /**
   * Whether the backup's own definitions show that the checkpoint was signed with keys that have since been retired.
   * The record is then only as trustworthy as the creator of the backup.
   */
  readonly isRetired: boolean;
  /**
   * The end of the backup's record. This is the signed checkpoint, unless the backup has a
   * state that no quorum has signed and that includes later messages.
   */
  readonly end: TreeHead & { readonly index: number };
  /** Reads the record up to `end`. */
  readonly reader: RecordReader;
  readonly states: readonly BackupState[];
  /** The machines that the member ran or that a definition names, but whose states are missing from the backup. */
  readonly lacking: readonly string[];
  /** The names of the files with the topics of `agree`, which nobody has signed. */
  readonly topics: readonly string[];
}

/** @throws ProofError; QuorumcastError if the folder cannot be read */
export async function openBackup(
  dir: string,
  trust: BackupTrust & { readonly disk?: Disk },
): Promise<Backup> {
  const files = folderSource(dir, trust.disk);
  const bytes = await files(MANIFEST_PATH);
  if (bytes !== undefined) return backupOf(files, parseManifest(bytes), trust);
  throw new ProofError(
    'missing',
    `${dir} holds no finished backup: ${MANIFEST_PATH} is missing`,
    'check the path; `quorumcast backup DIR` makes a backup, and finishes one that was interrupted',
  );
}

/** Verifies the files that a manifest lists, and returns them as a backup. @throws ProofError */
export async function backupOf(files: FetchPath, manifest: Manifest, trust: BackupTrust): Promise<Backup> {
  const { fetch, links } = listedFiles(files, manifest);
  const first = await firstDefinition(nativeCrypto, fetch);
  const given = await links(first.epoch);
  const definitions = given.map(({ definition }) => parseDefinition(nativeCrypto, definition));
  requireLinked(first, definitions);
  const vouched = requireTrusted(definitions, trust);
  // The previous members never approved a definition that a disaster recovery created. So start verifying at the latest
  // such definition that the trusted digest covers.
  const anchor =
    definitions.slice(0, vouched + 1).findLast(({ recovered }) => recovered !== undefined) ?? first;
  const record = await openRecord(nativeCrypto, { fetch, digest: anchor.digest });
  const chain = checkedLinks(nativeCrypto, given);
  const { checkpoint, report, isRetired } = record;
  const { epochs, signers, origin } = report;
  const { firstIndex } = epochs;
  if (firstIndex === undefined)
    throw absent('the handover (signed summary of an epoch) that says where the record began');
  await requireOwnHandovers(chain, definitions, record, firstIndex);
  const { tail } = manifest;
  const tree = tail === undefined ? checkpoint : { size: tail.size, root: fromHex(tail.root) as Uint8Array };
  const reader = tail === undefined ? record.reader : new RecordReader({ sha256: nativeSha256, fetch, tree });
  if (tail !== undefined && !(await extendsTree(reader, tree, checkpoint)))
    throw damaged(
      MANIFEST_PATH,
      'its "tail" (the entries after the signed checkpoint) does not continue the checkpoint',
    );
  const end = { size: tree.size, root: tree.root, index: firstIndex + tree.size - 1 };
  const states = manifest.states.map((state) => checkState(state, epochs));
  const beyond = states.find(({ index }) => index > end.index || index + 1 < firstIndex);
  if (beyond !== undefined)
    throw damaged(
      MANIFEST_PATH,
      `the state "${beyond.machine}" is outside the record: its index is not among the log entries of this backup`,
    );
  const definition = parseClusterDefinition(chain.at(-1)?.definition ?? '', '');
  const lacking = [...new Set([...manifest.lacking, ...namedMachines(definition, trust)])]
    .filter((name) => states.every(({ machine }) => machine !== name))
    .sort();
  return {
    ...{ fetch, origin, epochs, links: chain, definition },
    ...{
      firstIndex,
      checkpoint,
      signers,
      isRetired,
      end,
      reader,
      states,
      lacking,
      topics: manifest.topics ?? [],
    },
  };
}

/**
 * Returns the machines that the backup should contain. They are read from a definition, because anybody can rewrite the
 * manifest. The later of the trusted definition and the backup's own is used.
 */
function namedMachines(own: ClusterDefinition, trust: BackupTrust): readonly string[] {
  const trusted = 'cluster' in trust ? parseDefinition(nativeCrypto, trust.cluster) : undefined;
  if (trusted?.machines !== undefined && trusted.epoch > own.epoch) return trusted.machines;
  return [...(own.machines ?? []), ...(own.recovered?.machines.map(({ name }) => name) ?? [])];
}

/**
 * Presents the folder as it was when the manifest was written. The files of epochs are read only once, so that all
 * checks see the same contents.
 */
function listedFiles(
  files: FetchPath,
  { checkpoint, lastEpoch }: Manifest,
): { fetch: FetchPath; links: (firstEpoch: number) => Promise<Link<Uint8Array>[]> } {
  const epochFiles = new Map<string, Uint8Array | undefined>();
  const fetch: FetchPath = async (path) => {
    if (path === CHECKPOINT_PATH) return encodeUtf8(checkpoint);
    if (path === CONTENTS_PATH) {
      const contents = await files(path);
      if (contents === undefined) return undefined;
      // An interrupted run may have exported later epochs than the manifest has.
      const { firstEpoch, lastEpoch: exported = lastEpoch } = parseContents(contents);
      if (exported > lastEpoch && (await files(epochPath(exported, 'cluster.json'))) === undefined)
        throw damaged(CONTENTS_PATH, `it names epoch ${exported}, which is missing`);
      return encodeUtf8(formatContents(firstEpoch, lastEpoch));
    }
    const epoch = /^epochs\/(\d+)\//.exec(path)?.[1];
    if (epoch === undefined) return files(path);
    if (Number(epoch) > lastEpoch || path === epochPath(lastEpoch, 'handover.json')) return undefined;
    if (!epochFiles.has(path)) epochFiles.set(path, await files(path));
    return epochFiles.get(path);
  };
  const links = async (firstEpoch: number): Promise<Link<Uint8Array>[]> => {
    const found = [];
    for (let epoch = firstEpoch; epoch <= lastEpoch; epoch += 1) {
      const definition = await fetch(epochPath(epoch, 'cluster.json'));
      if (definition === undefined) throw absent(epochPath(epoch, 'cluster.json'));
      found.push({ definition, handover: await fetch(epochPath(epoch, 'handover.json')) });
    }
    return found;
  };
  return { fetch, links };
}

/**
 * Requires the definitions to form one chain. Without this check, a forger could put a copy of the trusted definition
 * beside a forged one, from which verification would then start.
 */
function requireLinked(first: SignedDefinition, definitions: readonly SignedDefinition[]): void {
  for (const [at, definition] of definitions.entries()) {
    const before = definitions[at - 1];
    const isLinked =
      before === undefined
        ? bytesEqual(definition.digest, first.digest)
        : whyNotNext(before, definition) === undefined;
    if (isLinked) continue;
    const path = epochPath(first.epoch + at, 'cluster.json');
    throw new ProofError('broken-chain', `${path} does not continue the definitions before it`, REPAIR_HINT);
  }
}

/**
 * Checks that every handover belongs to this record. `openRecord` checks only an unbroken chain of handovers, so it
 * skips all those before a missing one.
 */
async function requireOwnHandovers(
  links: readonly Link[],
  definitions: readonly SignedDefinition[],
  { reader, checkpoint }: OpenRecord,
  firstIndex: number,
): Promise<void> {
  for (const [at, { handover }] of links.entries()) {
    const next = definitions[at + 1];
    if (handover === undefined || next?.record === undefined) continue;
    const { size, root, ordered } = parseHandover(handover);
    const isOwn = size > checkpoint.size || bytesEqual(await reader.rootAt(size), root);
    if (!isOwn || ordered - size + 1 !== firstIndex)
      throw damaged(epochPath(next.epoch - 1, 'handover.json'), 'it does not belong to this record');
  }
}

/**
 * Requires the backup to match `trust`, and returns the position of the trusted definition. Each definition contains
 * the digest of its predecessor, so a trusted one vouches for all earlier ones.
 */
function requireTrusted(definitions: readonly SignedDefinition[], trust: BackupTrust): number {
  let vouched = 'origin' in trust ? definitions.length : 0;
  const has = (start: string | undefined): boolean => {
    const at = definitions.findIndex(({ digest }) => start !== undefined && toHex(digest).startsWith(start));
    vouched = Math.max(vouched, at);
    return at >= 0;
  };
  const origin = definitions.at(-1)?.record?.origin;
  const foreign = (why: string): ProofError =>
    new ProofError(
      'other-record',
      `this is a backup of ${origin ?? 'another cluster'}: ${why}`,
      FOREIGN_HINT,
    );
  if ('origin' in trust) {
    if (origin !== trust.origin) throw foreign(`the record of this cluster is ${trust.origin}`);
  } else if ('digest' in trust) {
    if (trust.digest.length !== 64 || !has(trust.digest.toLowerCase()))
      throw foreign(`none of its definitions has the digest ${trust.digest}`);
  } else {
    const { digest, epoch, previous, record, recovered } = parseDefinition(nativeCrypto, trust.cluster);
    // A definition from a disaster recovery counts as later whatever its epoch number, because the recovery may have
    // discarded an epoch that had only just begun.
    const isLater = epoch > (definitions.at(-1)?.epoch ?? 0) || recovered !== undefined;
    // The name of a record ends with half the digest of its first definition.
    const isAncestor = isLater && (has(previous && toHex(previous)) || has(record?.origin.slice(-32)));
    if (!has(toHex(digest)) && !isAncestor)
      throw foreign('the definition that you trust does not belong to that cluster');
  }
  return vouched;
}

const FOREIGN_HINT = 'name a backup of this cluster';

async function extendsTree(reader: RecordReader, tree: TreeHead, earlier: TreeHead): Promise<boolean> {
  return tree.size > earlier.size && bytesEqual(await reader.rootAt(earlier.size), earlier.root);
}

/** Checks a state against its receipt, if it has one. @throws ProofError */
export function checkState(state: ListedState, epochs: VerifiedEpochs): BackupState {
  const { machine, index, log, seal, receipt, firstOutcome } = state;
  const wrong = (why: string): ProofError => damaged(MANIFEST_PATH, `the state "${machine}" ${why}`);
  const edge = TreeEdge.fromBytes(nativeSha256, log.size, fromBase64(log.edge) ?? Uint8Array.of(0));
  if (edge === undefined || firstOutcome > log.size) throw wrong('has no valid outcome log');
  if (receipt === undefined) return { ...state, edge, isCertified: false };
  const { beginning, isRetired } = verifyOutcomeEntry(nativeCrypto, receipt, {
    epochs,
    machine,
    refuseRetired: false,
  });
  const { entry, leaf, proof, checkpoint } = parseReceipt(receipt);
  const root = fromHex(state.root) as Uint8Array;
  if (seal === undefined || !bytesEqual(entry, encodeSealEntry({ index, root, ...seal })))
    throw wrong('is not the one that was signed');
  // The hashes to the left of a leaf in its inclusion proof are the right edge of the Merkle tree before
  // that leaf. So the signed proof also verifies the `edge` that the backup states.
  const plan = inclusionPlan(leaf, checkpoint.size);
  const left = proof.filter((_, at) => plan[at]?.every(({ level, index: i }) => i * 2 ** level < leaf));
  const isEdge = leaf === log.size && left.length === edgeSubtrees(leaf).length;
  if (!isEdge || beginning !== log.base || !bytesEqual(Buffer.concat(left.reverse()), edge.toBytes()))
    throw wrong('has an outcome log that differs from the signed one');
  return { ...state, edge, isCertified: isRetired !== true };
}
