// The paths and formats of the files in an exported record, which members also
// serve under `/v1/record/`. See docs/clusters/formats/record.md#an-exported-record.
import { bytesEqual } from '../base/bytes.ts';
import { ByteReader, type Decoded, refuse } from '../base/codec/byte-reader.ts';
import { ByteWriter } from '../base/codec/byte-writer.ts';
import { ProofError } from './error.ts';
import { parseObject, type TextInput } from './lines.ts';
import { parseTilePath, TILE_WIDTH, type Tile, tilePath } from './tile.ts';
import { isCount } from './tree.ts';

export const CHECKPOINT_PATH = 'checkpoint';

/**
 * The table of contents: the layout version and the range of epochs present. It is unsigned, so nothing in it is
 * trusted.
 */
export const CONTENTS_PATH = 'record.json';

/** The parsed table of contents of a record, the file at `CONTENTS_PATH`. */
export interface Contents {
  readonly firstEpoch: number;
  /**
   * An export has the files of all epochs up to at least this one, so a reader notices if a host withholds some. A
   * running member omits this field.
   */
  readonly lastEpoch?: number | undefined;
}

export function formatContents(firstEpoch: number, lastEpoch?: number): string {
  return `${JSON.stringify({ quorumcast: 'record', version: 1, firstEpoch, lastEpoch }, undefined, 2)}\n`;
}

/** @throws ProofError */
export function parseContents(input: TextInput): Contents {
  const { firstEpoch, lastEpoch } = parseObject(input, 'record');
  if (isCount(firstEpoch) && (lastEpoch === undefined || isCount(lastEpoch)))
    return { firstEpoch, lastEpoch };
  throw new ProofError('malformed', `${CONTENTS_PATH} has no valid "firstEpoch" or "lastEpoch"`);
}

/** The files of an epoch. The handover says where the epoch ended, so the newest epoch has no handover. */
export type EpochFile = 'cluster.json' | 'handover.json' | 'policy';

export function epochPath(epoch: number, file: EpochFile): string {
  return `epochs/${epoch}/${file}`;
}

/** The path of the payloads that belong to a bundle of entries, such as `payloads/x001/234`. */
export function payloadsPath({ index, width }: Pick<Tile, 'index' | 'width'>): string {
  return tilePath({ level: 'entries', index, width }).replace('tile/entries/', 'payloads/');
}

/** Parses a path made by `payloadsPath`; undefined for any other path. */
export function parsePayloadsPath(path: string): Tile | undefined {
  return path.startsWith('payloads/') ? parseTilePath(path.replace('payloads/', 'tile/entries/')) : undefined;
}

/** The path of a payload that is too long for a bundle. The file holds its bytes and nothing else. */
export function longPayloadPath(leaf: number): string {
  return payloadsPath({ index: leaf, width: TILE_WIDTH }).replace('payloads/', LONG_PAYLOADS);
}

/** Parses a path made by `longPayloadPath`, and returns the leaf number; undefined for any other path. */
export function parseLongPayloadPath(path: string): number | undefined {
  const tile = path.startsWith(LONG_PAYLOADS)
    ? parsePayloadsPath(path.replace(LONG_PAYLOADS, 'payloads/'))
    : undefined;
  return tile?.width === TILE_WIDTH ? tile.index : undefined;
}

const LONG_PAYLOADS = 'payloads/long/';

/** The longest payload that a cluster can allow. */
export const PAYLOAD_BYTES_MAX = 64 * 1_048_576;

/** Returns the maximum valid length of the file at this path. */
export function fileBytesMax(path: string): number {
  return path.startsWith(LONG_PAYLOADS) ? PAYLOAD_BYTES_MAX : RECORD_FILE_BYTES_MAX;
}

/** A bundle holds payloads up to this length, so that it stays near 4 MiB whatever the cluster's limits are. */
export const BUNDLED_BYTES_MAX = 16_384;

/** A payload; or 'long' if it has a file of its own; or 'absent' if it was deleted before the export. */
export type BundledPayload = Uint8Array | 'long' | 'absent';

/** "QCPL" and the format version. The file needs no checksum, because the entries contain the payloads' digests. */
const HEADER = Uint8Array.of(0x51, 0x43, 0x50, 0x4c, 1);
const KINDS = ['absent', 'long', 'bundled'] as const;

/** The maximum length of a payload bundle, an entry bundle, a tile or an epoch's file. */
export const RECORD_FILE_BYTES_MAX = HEADER.length + TILE_WIDTH * (3 + BUNDLED_BYTES_MAX);

/** Writes the header, and for each entry 0 if its payload is absent, 1 if it is long, or 2, a length (u16) and the bytes. */
export function encodePayloads(payloads: readonly BundledPayload[]): Uint8Array {
  const writer = new ByteWriter().raw(HEADER);
  for (const payload of payloads) {
    if (typeof payload === 'string') writer.u8(KINDS.indexOf(payload));
    else if (payload.length > BUNDLED_BYTES_MAX) writer.u8(KINDS.indexOf('long'));
    else writer.u8(KINDS.indexOf('bundled')).u16(payload.length).raw(payload);
  }
  return writer.take();
}

/** Returns views of exactly `width` payloads. The caller compares each with the digest in its entry. */
export function decodePayloads(bytes: Uint8Array, width: number): Decoded<BundledPayload[]> {
  const reader = new ByteReader(bytes);
  if (!bytesEqual(reader.view(HEADER.length - 1), HEADER.subarray(0, -1))) reader.fail('unknown-kind');
  if (reader.u8() !== HEADER.at(-1)) reader.fail('unknown-version');
  const payloads = Array.from({ length: width }, (): BundledPayload => {
    const kind = KINDS[reader.u8()];
    if (kind === undefined) reader.fail('out-of-range');
    if (kind !== 'bundled') return kind ?? 'absent';
    const length = reader.u16();
    if (length > BUNDLED_BYTES_MAX) reader.fail('too-large');
    return reader.view(length);
  });
  const error = reader.end();
  return error === undefined ? { ok: true, value: payloads } : refuse(error);
}
