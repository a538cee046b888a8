// The files that a backup contains in addition to an exported record: docs/clusters/formats/backup.md.

import * as v from 'valibot';
import { fromByteString, toHex } from '../../../base/bytes.ts';
import { NAME_PATTERN } from '../../../base/name.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { ProofError } from '../../../proof/error.ts';
import { parseObject } from '../../../proof/lines.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import type { Snapshot } from '../../machine/seals/snapshot.ts';

/**
 * The manifest is written last, and lists everything that belongs to the backup. It is untrusted: readers verify what
 * it states.
 */
export const MANIFEST_PATH = 'backup.json';

export const REPAIR_HINT =
  '`quorumcast backup DIR --repair` fetches from a member what is damaged or missing';

/** A state in a backup. */
export interface ListedState extends Snapshot {
  readonly machine: string;
  /** The backup has the entries of the outcome log from this one on. */
  readonly firstOutcome: number;
}

export interface Manifest {
  /**
   * The signed checkpoint and the last epoch of this backup. They are listed here because an interrupted later run may
   * have left a newer checkpoint file, and files of later epochs.
   */
  readonly checkpoint: string;
  readonly lastEpoch: number;
  /**
   * The size and root (in hexadecimal) of the record, if the backup extends beyond the signed checkpoint because an
   * unsigned state has applied later messages.
   */
  readonly tail?: { readonly size: number; readonly root: string } | undefined;
  readonly states: readonly ListedState[];
  /** The machines of the member whose states could not be copied. */
  readonly lacking: readonly string[];
  /** The names of the files with the topics of `agree`. */
  readonly topics?: readonly string[] | undefined;
}

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const hash = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/));
/** A machine's name is checked strictly, because it becomes a part of paths. */
const machine = v.pipe(v.string(), v.regex(NAME_PATTERN));

const listedState = v.object({
  machine,
  index: count,
  root: hash,
  keys: count,
  log: v.object({ base: count, size: count, edge: v.string() }),
  seal: v.optional(v.object({ version: count, now: count })),
  receipt: v.optional(v.string()),
  firstOutcome: count,
});

const manifest = v.object({
  checkpoint: v.string(),
  lastEpoch: count,
  tail: v.optional(v.object({ size: count, root: hash })),
  states: v.pipe(
    v.array(listedState),
    v.check((states) => new Set(states.map((state) => state.machine)).size === states.length),
  ),
  lacking: v.array(machine),
  topics: v.optional(v.array(hash)),
});

export function formatManifest(contents: Manifest): string {
  const fields = { quorumcast: 'backup', version: 1, ...contents };
  return `${JSON.stringify({ ...fields, checksum: checksumOf(fields) }, undefined, 2)}\n`;
}

/** @throws ProofError */
export function parseManifest(bytes: Uint8Array): Manifest {
  const { checksum, ...fields } = parseObject(bytes, 'backup');
  const parsed = v.safeParse(manifest, fields);
  if (parsed.success && checksum === checksumOf(fields)) return parsed.output;
  throw damaged(
    MANIFEST_PATH,
    parsed.success ? 'it does not match its checksum' : 'a field is invalid or missing',
  );
}

/** Validates a member's description of its state. @throws ProofError */
export function listState(name: string, snapshot: unknown): ListedState {
  const parsed = v.safeParse(listedState, { ...(snapshot as object), machine: name, firstOutcome: 0 });
  if (parsed.success) return parsed.output;
  throw new ProofError(
    'malformed',
    'the member describes its state in a format that this version does not support',
  );
}

function checksumOf(fields: object): string {
  return toHex(nativeSha256(encodeUtf8(JSON.stringify(fields))).subarray(0, 8));
}

export function piecesFolder(name: string): string {
  return `states/${name}/pieces`;
}

/**
 * The path of one piece of a machine's state trie. The file is named after the hash of the
 * subtree, so an unchanged subtree keeps its file in later backups.
 */
export function piecePath(name: string, subtree: ByteString): string {
  const hex = toHex(fromByteString(subtree));
  return `${piecesFolder(name)}/${hex.slice(0, 2)}/${hex.slice(2)}`;
}

/** The path of the block of outcomes that ends before this leaf. Each folder holds about a thousand blocks. */
export function blockPath(
  { machine: name, log }: { readonly machine: string; readonly log: { readonly base: number } },
  until: number,
): string {
  return `states/${name}/outcomes/${log.base}/${Math.floor(until / 2 ** 22)}/${until}`;
}

export function damaged(path: string, why: string): ProofError {
  return new ProofError('damaged', `${path} is damaged: ${why}`, REPAIR_HINT);
}

export function absent(what: string): ProofError {
  return new ProofError('missing', `${what} is missing`, REPAIR_HINT);
}

/** Identifies an outcome log: the machine, and the index after which the machine began. */
export interface LogName {
  readonly machine: string;
  readonly base: number;
}

/**
 * The path, in an export or a backup, of the signed inclusion proof (receipt) for the last state checkpoint (seal) in a
 * machine's log of command results.
 */
export function receiptPath({ machine, base }: LogName): string {
  return `states/${machine}/outcomes/${base}/receipt`;
}
