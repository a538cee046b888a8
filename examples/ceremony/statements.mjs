// Every message of a ceremony is a signed statement. The group authenticates its senders only while at most f members lie; a signature
// does so always, and can be shown to others.
import { ed25519 } from '@noble/curves/ed25519.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js';

/** @typedef {{ from: string, body: string, signature: string }} Statement `body` is JSON, kept as the text that was signed. */

const BODY_LENGTH_MAX = 8_000;

export const isHex = (value, bytes) =>
  typeof value === 'string' && value.length === 2 * bytes && /^[0-9a-f]*$/.test(value);

/** The SHA-256 of a value's JSON, in hexadecimal. */
export const hashOf = (value) => bytesToHex(sha256(utf8ToBytes(JSON.stringify(value))));

/** Returns undefined for text or bytes that are not JSON. */
export function parseJson(input) {
  try {
    return JSON.parse(typeof input === 'string' ? input : new TextDecoder().decode(input));
  } catch {
    return undefined;
  }
}

/** `context` names the ceremony, so that a statement is void in any other. */
const signedBytes = (context, from, body) =>
  utf8ToBytes(JSON.stringify(['quorumcast ceremony example', 1, context, from, body]));

/** @returns {Promise<Statement>} */
export async function signStatement(context, from, key, content) {
  const body = JSON.stringify(content);
  return { from, body, signature: bytesToHex(await key.sign(signedBytes(context, from, body))) };
}

/** Returns the statement without any other fields, or undefined unless `publicKey` has signed it. */
export function verifyStatement(context, publicKey, input) {
  const { from, body, signature } = input ?? {};
  if (typeof from !== 'string' || typeof body !== 'string' || body.length > BODY_LENGTH_MAX) return undefined;
  if (!isHex(signature, 64) || !isHex(publicKey, 32)) return undefined;
  const bytes = signedBytes(context, from, body);
  // The strict rules refuse keys of small order, for which anybody can sign.
  const isValid = ed25519.verify(hexToBytes(signature), bytes, hexToBytes(publicKey), { zip215: false });
  return isValid ? { from, body, signature } : undefined;
}
