import { crc32 } from 'node:zlib';
import * as v from 'valibot';

/** The field `checksum` of a JSON file. Files of earlier releases lack it. */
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
