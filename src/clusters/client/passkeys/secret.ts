// A user's secret: how it follows from a passkey, how people write it down, and which key it gives. Accounts depend on
// every byte here, so nothing may ever change. See docs/clusters/formats/passkeys.md.
import { fromBase32, toBase32 } from '../../../base/base32.ts';
import { bytesEqual, concatBytes } from '../../../base/bytes.ts';
import { portableSha256 } from '../../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { KeyError } from './error.ts';

export const SECRET_BYTES = 16;
/** The input of the passkey's pseudo-random function (PRF). */
export const PRF_INPUT = 'quorumcast/passkey-input/1';

const CODE_VERSION = 1;
const CHECKSUM_BYTES = 3;
const CODE_LENGTH = 32;
/** The longest text that is searched for a code. */
const TEXT_LENGTH_MAX = 2_000;

export function secretOfPrf(output: Uint8Array): Uint8Array {
  return hash('quorumcast/passkey-secret/1', output).slice(0, SECRET_BYTES);
}

/** The Ed25519 seed of a secret. */
export function seedOf(secret: Uint8Array): Uint8Array {
  return hash('quorumcast/user-key/1', secret);
}

export function formatCode(secret: Uint8Array): string {
  const body = concatBytes(Uint8Array.of(CODE_VERSION), secret);
  return toBase32(concatBytes(body, checksumOf(body)));
}

/**
 * Reads the secret from a code as people type or paste it: in any case, with any separators, with O for 0 and I or L for 1,
 * and amid other words, such as the label of a note. @throws KeyError
 */
export function parseCode(text: string): Uint8Array {
  if (text.length > TEXT_LENGTH_MAX) throw invalid('this text is too long for a recovery code');
  const typed = text
    .normalize('NFKC')
    .toUpperCase()
    .replace(/[^0-9A-Z]/g, '')
    .replace(/O/g, '0')
    .replace(/[IL]/g, '1');
  const bodies: Uint8Array[] = [];
  for (let at = 0; at + CODE_LENGTH <= typed.length; at += 1) {
    const bytes = fromBase32(typed.slice(at, at + CODE_LENGTH));
    if (bytes === undefined) continue;
    const body = bytes.slice(0, -CHECKSUM_BYTES);
    if (bytesEqual(checksumOf(body), bytes.slice(-CHECKSUM_BYTES))) bodies.push(body);
  }
  const [body, ...others] = bodies.filter(([version]) => version === CODE_VERSION);
  if (body !== undefined && others.every((other) => bytesEqual(other, body))) return body.slice(1);
  if (body !== undefined) throw invalid('this text has several recovery codes', 'enter one of them');
  if (bodies.length > 0) throw invalid('this recovery code comes from a newer version', 'reload the page');
  if (typed.length === CODE_LENGTH) throw invalid('this recovery code has a typing mistake');
  throw invalid(`a recovery code has ${CODE_LENGTH} letters and digits, and this text has ${typed.length}`);
}

function checksumOf(body: Uint8Array): Uint8Array {
  return hash('quorumcast/recovery-code/1', body).slice(0, CHECKSUM_BYTES);
}

function hash(tag: string, bytes: Uint8Array): Uint8Array {
  return portableSha256(encodeUtf8(`${tag}\0`), bytes);
}

/** The message never quotes the text, which is nearly a secret. */
function invalid(message: string, hint = 'compare it with the saved code, group by group'): KeyError {
  return new KeyError('invalid-code', message, { hint });
}
