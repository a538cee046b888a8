import { decodeUtf8, encodeUtf8, fromHex, toHex } from '../base/index.ts';
import type { Certified, Divergence } from './cosigning.ts';

/** What a member remembers about its record besides the entries. It is the note in the log's head, under its version and checksum. */
export interface RecordNote {
  readonly origin: string;
  /** The number of messages that were ordered before the first leaf. */
  readonly before: number | undefined;
  /** For the last epochs that have ended here: the number of messages that were ordered by then. */
  readonly ends: readonly { readonly epoch: number; readonly ordered: number }[];
  readonly certified: Certified | undefined;
  /** Why this member has stopped for good. */
  readonly diverged: Pick<Divergence, 'size' | 'peers'> | undefined;
}

const BYTE_FIELDS = new Set(['root', 'publicKey', 'signature']);

export function encodeNote(note: RecordNote): Uint8Array {
  return encodeUtf8(
    JSON.stringify(note, function (this: Record<string, unknown>, key, value: unknown) {
      // `value` has been through the `toJSON` of a Buffer.
      return BYTE_FIELDS.has(key) ? toHex(this[key] as Uint8Array) : value;
    }),
  );
}

export function decodeNote(bytes: Uint8Array): RecordNote {
  return JSON.parse(decodeUtf8(bytes), (key, value: unknown) =>
    BYTE_FIELDS.has(key) ? fromHex(value as string) : value,
  ) as RecordNote;
}
