import { fromBase64 } from '../base/base64.ts';
import { DIGEST_BYTES } from '../base/crypto/digest.ts';
import { UsageError } from '../base/quorumcast-error.ts';
import { isBytes } from '../base/realm.ts';
import { decodeText } from '../base/text.ts';
import { decodeUtf8 } from '../base/utf8.ts';
import { visible } from '../base/visible.ts';
import { ProofError } from './error.ts';
import { isCount } from './tree.ts';

/** The contents of a text file: as a string, or as bytes in UTF-8, or in UTF-16 with a byte order mark. */
export type TextInput = string | Uint8Array;

/** The size limit of a proof. A receipt, policy or handover of 256 members is smaller, even in UTF-16. */
export const PROOF_BYTES_MAX = 262_144;

const WINDOWS_DASH = 0x97;

/** Decodes a file. `what` names it in error messages. @throws ProofError */
export function textOf(input: TextInput, what: string, bytesMax = PROOF_BYTES_MAX): string {
  if (typeof input !== 'string' && !isBytes(input))
    throw new UsageError(`the ${what} must be a string or a Uint8Array`);
  if (input.length > bytesMax)
    throw new ProofError('too-large', `this is not a valid ${what}: it is longer than ${bytesMax} bytes`);
  if (typeof input === 'string') return input.replace(/^\ufeff/, '');
  try {
    return decodeText(input);
  } catch (error) {
    // Windows-1252 encodes the em dash of a signature line as one byte. Everything else that matters is ASCII, so
    // decoding as UTF-8 is enough.
    if (input.includes(WINDOWS_DASH) && !input.includes(0)) return decodeUtf8(input);
    throw new ProofError('malformed', `this is not a valid ${what}: ${(error as Error).message}`);
  }
}

/** Reads a JSON file whose key `quorumcast` names this kind, in a version from 1 to `versionMax`. @throws ProofError */
export function parseObject(
  input: TextInput,
  kind: string,
  versionMax: 1 | 2 = 1,
): Readonly<Record<string, unknown>> {
  const file = jsonOf(textOf(input, kind));
  if (!isObject(file))
    throw new ProofError('malformed', `this is not a valid ${kind}: it is not a JSON object, or was cut off`);
  if (file['quorumcast'] !== kind)
    throw new ProofError('malformed', `this is not a valid ${kind}: it is another kind of file`);
  if (file['version'] !== 1 && file['version'] !== versionMax)
    throw new ProofError(
      'unknown-version',
      `the ${kind} is not of version 1${versionMax === 1 ? '' : ' or 2'}`,
      'use a newer quorumcast',
    );
  return file;
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // Drop the parser's message: it differs between runtimes, and quotes untrusted text.
    return undefined;
  }
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * Reads a text line by line, tolerating what editors and mail programs do to it: changed line endings, empty lines,
 * indentation, quoting and invisible characters. This is safe because signatures are verified over a text that is
 * rebuilt from the parsed values.
 */
export class Lines {
  readonly #what: string;
  readonly #lines: readonly { readonly text: string; readonly number: number }[];
  #at = 0;

  /** @throws ProofError */
  constructor(input: TextInput, what: string) {
    this.#what = what;
    this.#lines = textOf(input, what)
      .replace(/[\u00ad\u200b\ufeff]/g, '')
      .split(/\r\n|[\n\r\u2028]/)
      .map((line, i) => ({ text: line.replace(/\s+/g, ' ').replace(/^[> ]+| $/g, ''), number: i + 1 }))
      .filter(({ text }) => text !== '');
    if (this.#lines.length === 0)
      throw new ProofError('malformed', `this is not a valid ${what}: it is empty`);
  }

  /** The next line; undefined at the end. */
  peek(): string | undefined {
    return this.#lines[this.#at]?.text;
  }

  /**
   * Consumes the next line. `expected` describes it, for the error message.
   * @throws ProofError at the end of the text
   */
  take(expected: string): string {
    const line = this.peek();
    if (line === undefined)
      throw new ProofError('malformed', `the ${this.#what} was cut off: it ends before ${expected}`);
    this.#at += 1;
    return line;
  }

  /** Advances to the next line that matches. Returns false, without moving, if there is none. */
  seek(pattern: RegExp): boolean {
    const at = this.#lines.findIndex(({ text }, i) => i >= this.#at && pattern.test(text));
    if (at >= 0) this.#at = at;
    return at >= 0;
  }

  /** Returns an error about the line that was consumed last. */
  wrong(complaint: string): ProofError {
    const { text = '', number = 1 } = this.#lines[this.#at - 1] ?? {};
    const isEncoded = this.#lines.some((line) => /=3D$|^=E2=80=94 /.test(line.text));
    return new ProofError(
      'malformed',
      `line ${number} of the ${this.#what} ${complaint}: ${excerpt(text)}`,
      isEncoded
        ? 'this is the source of a mail (quoted-printable): copy the text as the mail program shows it'
        : '',
    );
  }
}

/** Quotes the beginning of an untrusted text for an error message. */
export function excerpt(text: string): string {
  return `"${visible(text.length > 100 ? `${text.slice(0, 100)}...` : text)}"`;
}

/** Reads a decimal number without leading zeros. */
export function parseCount(text: string): number | undefined {
  return /^(?:0|[1-9]\d{0,15})$/.test(text) && isCount(Number(text)) ? Number(text) : undefined;
}

/** Reads a hash in base64. */
export function parseHash(text: string): Uint8Array | undefined {
  const bytes = fromBase64(text);
  return bytes?.length === DIGEST_BYTES ? bytes : undefined;
}
