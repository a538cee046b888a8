import { crc32 } from 'node:zlib';
import * as v from 'valibot';

type Fields<Entries extends v.ObjectEntries> = v.InferOutput<v.StrictObjectSchema<Entries, undefined>>;

/**
 * One kind of JSON file in the data directory: `{ "quorumcast": KIND, "version": 1, ...fields, "checksum": CRC }`.
 * No field may be or hold an object, because the checksum would not cover its keys.
 */
export class JsonFormat<Entries extends v.ObjectEntries> {
  readonly #kind: string;
  readonly #fields: v.StrictObjectSchema<Entries, undefined>;

  constructor(kind: string, fields: Entries) {
    this.#kind = kind;
    this.#fields = v.strictObject(fields);
  }

  /** Returns the text of a file with these fields, in their order. */
  format(fields: Fields<Entries>): string {
    return checksummedJson({ quorumcast: this.#kind, version: 1, ...fields });
  }

  /** Returns the fields of a file. Returns undefined if it is missing, damaged, or of another kind or version. */
  parse(text: string | undefined): Fields<Entries> | undefined {
    const file = v.safeParse(envelope, text);
    if (!file.success || !matchesChecksum(file.output)) return undefined;
    const { quorumcast, version: _version, checksum: _checksum, ...fields } = file.output;
    const read = v.safeParse(this.#fields, fields);
    return quorumcast === this.#kind && read.success ? read.output : undefined;
  }
}

const envelope = v.pipe(
  v.string(),
  v.parseJson(),
  v.looseObject({ quorumcast: v.string(), version: v.literal(1), checksum: v.string() }),
);

/** The field `checksum` of a file that earlier releases wrote without one. Such a file needs a schema of its own. */
export const checksumField = v.optional(v.string());

/** Returns the text of a file with these fields, none of which is an object, and their checksum. */
export function checksummedJson(fields: object): string {
  return `${JSON.stringify({ ...fields, checksum: checksumOf(fields) })}\n`;
}

/** Whether a parsed file matches its checksum, or has none. */
export function matchesChecksum(file: { readonly checksum?: string | undefined }): boolean {
  return file.checksum === undefined || file.checksum === checksumOf(file);
}

/** The CRC-32 of all other fields. Their keys are sorted, since a schema returns them in its own sequence. */
function checksumOf(fields: object): string {
  const keys = Object.keys(fields).filter((key) => key !== 'checksum');
  return crc32(JSON.stringify(fields, keys.sort())).toString(16).padStart(8, '0');
}
