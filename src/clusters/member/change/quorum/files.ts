// Reads and writes the files that let a member resume an epoch change (`changes: 'quorum'`) after a restart. See
// docs/clusters/reference/storage.md.
import * as v from 'valibot';
import { toHex } from '../../../../base/bytes.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import type { EpochsView } from '../../../../node/calls/epochs.ts';
import type { DeliveryOffset } from '../../../../node/engine/ordering/ordered-deliveries.ts';
import type { Files } from '../../../../node/ports.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../../host/membership/definition/definition.ts';
import { JsonFormat } from '../../../host/storage/json-checksum.ts';

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

const CARRIED_FILE = 'carried.json';
const CARRIED = new JsonFormat('carried', { epoch: v.string(), definitions: v.array(v.string()) });
const RESEND_FILE = 'resend.json';
const RESEND = new JsonFormat('resend', {
  epoch: count,
  firstSeq: count,
  messages: v.array(v.string()),
  dropped: v.array(v.tuple([count, count, count])),
  removedIn: count,
});
/** An operator who cannot restore a missing or damaged file writes this word into it, to let the member start. */
const LOST = 'lost';
const OFFSET_FILE = 'deliveries.json';
const OFFSET = new JsonFormat('deliveries', { number: count, index: count });

/**
 * This member's messages that were accepted but not yet ordered at the last epoch change: those to send again in the
 * next epoch, and those that were dropped.
 */
export interface Resend {
  /** The epoch that the last epoch change began; 0 before the first change. */
  readonly epoch: number;
  /** The number of the first of `messages`. */
  readonly firstSeq: number;
  /** The messages that the next epoch has to order. */
  readonly messages: readonly Uint8Array[];
  readonly dropped: NonNullable<EpochsView['dropped']>;
  /** The first epoch without this member; 0 if there is none. */
  readonly removedIn: number;
}

export const NO_RESEND: Resend = { epoch: 0, firstSeq: 1, messages: [], dropped: [], removedIn: 0 };

/**
 * Reads the carried successors of this epoch: the proposed next definitions that have a quorum of votes and the
 * signatures of their new keys. A damaged file counts as empty, since peers send the definitions again.
 */
export async function readCarried(
  files: Files,
  { digest }: ClusterDefinition,
  onDamage: (name: string) => void,
): Promise<readonly ClusterDefinition[]> {
  const text = await files.read(CARRIED_FILE);
  const file = CARRIED.parse(text);
  if (text !== undefined && file === undefined) onDamage(CARRIED_FILE);
  return file?.epoch === toHex(digest)
    ? file.definitions.map((text) => parseClusterDefinition(text, CARRIED_FILE))
    : [];
}

/** @throws QuorumcastError ERR_STORAGE_FAILED */
export function writeCarried(
  files: Files,
  { digest }: ClusterDefinition,
  carried: readonly ClusterDefinition[],
): Promise<void> {
  const definitions = carried.map((definition) => JSON.stringify(definition));
  return files.write(CARRIED_FILE, CARRIED.format({ epoch: toHex(digest), definitions }));
}

/**
 * Reads the messages to send again after an epoch change. `switchedTo` is the last epoch that this member entered under
 * `changes: 'quorum'`, or 0. The file is written before each such change, so an older file is an error.
 * @throws QuorumcastError ERR_STORAGE_CORRUPT
 */
export async function readResend(files: Files, switchedTo: number): Promise<Resend> {
  const text = await files.read(RESEND_FILE);
  if (text === undefined ? switchedTo === 0 : text.trim() === LOST) return NO_RESEND;
  const file = RESEND.parse(text);
  if (file === undefined || file.epoch < switchedTo)
    throw unusable(
      RESEND_FILE,
      text === undefined ? 'missing' : file === undefined ? 'damaged' : 'an older copy',
      'loses the messages that this member had accepted just before the last change, unless they are ordered by now',
    );
  return {
    ...file,
    messages: file.messages.map((message) => new Uint8Array(Buffer.from(message, 'base64'))),
    dropped: file.dropped.map(([epoch, from, to]) => ({ epoch, from, to })),
  };
}

/** @throws QuorumcastError ERR_STORAGE_FAILED */
export function writeResend(
  files: Files,
  { epoch, firstSeq, messages, dropped, removedIn }: Resend,
): Promise<void> {
  const text = RESEND.format({
    epoch,
    firstSeq,
    messages: messages.map((message) => Buffer.from(message).toString('base64')),
    dropped: dropped.map(({ epoch, from, to }) => [epoch, from, to]),
    removedIn,
  });
  return files.write(RESEND_FILE, text);
}

/**
 * Reads the last delivery number and index from before the cluster adopted `changes: 'quorum'`. `isNeeded` says that
 * this member took part in an epoch with `changes: 'all'`, so that a missing file is an error.
 * @throws QuorumcastError ERR_STORAGE_CORRUPT
 */
export async function readDeliveryOffset(
  files: Files,
  isNeeded: boolean,
): Promise<DeliveryOffset | undefined> {
  const text = await files.read(OFFSET_FILE);
  const offset = OFFSET.parse(text);
  if (offset === undefined && (text === undefined ? isNeeded : text.trim() !== LOST))
    throw unusable(
      OFFSET_FILE,
      text === undefined ? 'missing' : 'damaged',
      'may shift the cursors and consumers of `deliveries()`, but not those of `ordered()`',
    );
  return offset;
}

/** @throws QuorumcastError ERR_STORAGE_FAILED */
export function writeDeliveryOffset(files: Files, offset: DeliveryOffset): Promise<void> {
  return files.write(OFFSET_FILE, OFFSET.format(offset));
}

function unusable(name: string, state: string, effect: string): QuorumcastError {
  return new QuorumcastError('ERR_STORAGE_CORRUPT', `${name} in the data directory is ${state}`, {
    hint: `put the file back, and check the disk. If there is no copy, write the word "${LOST}" into the file, which ${effect}`,
  });
}
