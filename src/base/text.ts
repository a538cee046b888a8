import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

/** Declared here because this code is compiled without the types of any platform. */
declare const TextDecoder: new (
  encoding: string,
  options: { readonly fatal: boolean },
) => { decode(bytes: Uint8Array): string };

/** Why a file with NUL characters is refused. UTF-16 without a byte order mark is often valid UTF-8, but has them. */
export const HAS_NUL = 'it is binary, or in UTF-32, or in UTF-16 without a byte order mark: save it as UTF-8';

/** Decodes UTF-8, or UTF-16 with a byte order mark, and drops the mark. @throws Error that names the cause for damaged text */
export function decodeStrictly(bytes: Uint8Array): string {
  const encoding = getBOMEncoding(bytes) ?? 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new Error(`it is not valid ${encoding.toUpperCase()}: save it as UTF-8`, { cause });
  }
}

/** As `decodeStrictly`, for a text that people edit, which has no NUL. */
export function decodeText(bytes: Uint8Array): string {
  const text = decodeStrictly(bytes);
  if (text.includes('\0')) throw new Error(HAS_NUL);
  return text;
}

const BYTES: Readonly<Record<string, number>> = {
  '': 1,
  kib: 1_024,
  mib: 1_048_576,
  gib: 1_073_741_824,
  tib: 1_099_511_627_776,
};

/** Parses a size such as 4096, 64KiB or 1GiB into bytes; undefined if it is invalid. */
export function parseBytes(text: string): number | undefined {
  const match = /^(\d+)\s*(|[kmgt]ib)$/i.exec(text);
  const value = Number(match?.[1]) * (BYTES[match?.[2]?.toLowerCase() ?? '?'] ?? Number.NaN);
  return Number.isSafeInteger(value) ? value : undefined;
}

const MILLISECONDS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** Parses a duration such as 500ms, 10s, 2m, 1h or 7d into milliseconds; undefined if it is invalid. */
export function parseDurationMs(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)\s*(ms|s|m|min|h|d)$/.exec(text);
  return match === null ? undefined : Number(match[1]) * (MILLISECONDS[match[2] ?? ''] ?? Number.NaN);
}
