/** The direct messages with which members compare their deadlines. `docs/reference/formats/ask.md` has the layout. */

import { fromHex, toHex } from '../../base/bytes.ts';

const VERSION = 1;
const QUERY_BYTES = 34;
const REPLY_BYTES = QUERY_BYTES + 4;
/** Serial numbers wrap around at this value. */
export const SERIALS = 256;
/** The reply of a member whose timer has not started. It is above every `timeoutMs`. */
export const NOT_STARTED_MS = 0xffff_ffff;

/** A query, or the reply to it. */
export interface TimeMessage {
  /** The id of the round. */
  readonly id: string;
  /** A reply repeats that of its query. */
  readonly serial: number;
  /** The time that the sender has left; absent in a query. */
  readonly leftMs?: number;
}

export function encodeTime({ id, serial, leftMs }: TimeMessage): Uint8Array {
  const bytes = new Uint8Array(leftMs === undefined ? QUERY_BYTES : REPLY_BYTES);
  bytes.set([VERSION, serial, ...(fromHex(id) as Uint8Array)]);
  if (leftMs !== undefined)
    new DataView(bytes.buffer).setUint32(QUERY_BYTES, Math.max(0, Math.min(leftMs, NOT_STARTED_MS)));
  return bytes;
}

/** Returns undefined for any other message. */
export function decodeTime(bytes: Uint8Array): TimeMessage | undefined {
  if (bytes[0] !== VERSION || (bytes.length !== QUERY_BYTES && bytes.length !== REPLY_BYTES))
    return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const query = { id: toHex(bytes.subarray(2, QUERY_BYTES)), serial: view.getUint8(1) };
  return bytes.length === QUERY_BYTES ? query : { ...query, leftMs: view.getUint32(QUERY_BYTES) };
}
