// A link for watching: its code, and its maker's signing key. They have nothing to do with the table's secrets.
// See `docs/reference/formats/screens.md`.

import { fromHex, toHex } from '../../base/bytes.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { PlayerError } from '../table/player-error.ts';

/** Televisions have old browsers, whose WebCrypto has P-256 and no Ed25519. */
const CURVE = { name: 'ECDSA', namedCurve: 'P-256' };
const SIGNATURE = { name: 'ECDSA', hash: 'SHA-256' };
/** The version, a secret, the hash of the maker's public key, and a checksum. */
const CODE = /^(2[0-9a-f]{32}([0-9a-f]{32}))([0-9a-f]{4})$/;

type Bytes = Uint8Array<ArrayBuffer>;

/** What the maker of a link keeps, as JSON. Only `code` goes to the watchers. */
export interface WatchLink {
  readonly code: string;
  /** Hexadecimal: the uncompressed point, and PKCS #8. */
  readonly publicKey: string;
  readonly privateKey: string;
}

const labelled = (...words: readonly string[]): Bytes => encodeUtf8(`watch/2 ${words.join(' ')}`) as Bytes;

/** SHA-256 of these words, under the label of this format. */
export async function derive(...words: readonly string[]): Promise<Bytes> {
  return new Uint8Array(await crypto.subtle.digest('SHA-256', labelled(...words)));
}

const checksumOf = async (body: string): Promise<string> => toHex(await derive('check', body)).slice(0, 4);
const makerOf = async (publicKey: string): Promise<string> =>
  toHex(await derive('maker', publicKey)).slice(0, 32);

export async function createLink(): Promise<WatchLink> {
  const pair = await crypto.subtle.generateKey(CURVE, true, ['sign', 'verify']);
  const publicKey = toHex(new Uint8Array(await crypto.subtle.exportKey('raw', pair.publicKey)));
  const privateKey = toHex(new Uint8Array(await crypto.subtle.exportKey('pkcs8', pair.privateKey)));
  const body = `2${toHex(crypto.getRandomValues(new Uint8Array(16)))}${await makerOf(publicKey)}`;
  return { code: body + (await checksumOf(body)), publicKey, privateKey };
}

/** @throws Error with a text for the watcher, unless this is a whole code of this version */
export async function checkCode(code: string): Promise<void> {
  const [, body, , checksum] = CODE.exec(code) ?? [];
  if (body !== undefined && checksum === (await checksumOf(body))) return;
  throw new PlayerError(/^1[0-9a-f]{36}$/.test(code) ? 'watchLinkOld' : 'watchLinkDamaged');
}

/** Returns a function that signs a message's text. @throws Error if the stored link is damaged */
export async function signerOf(link: WatchLink): Promise<(text: string) => Promise<Bytes>> {
  try {
    const key = await crypto.subtle.importKey('pkcs8', fromHex(link.privateKey) as Bytes, CURVE, false, [
      'sign',
    ]);
    const sign = async (text: string): Promise<Bytes> =>
      new Uint8Array(await crypto.subtle.sign(SIGNATURE, key, labelled('scene', link.code, text)));
    await checkCode(link.code);
    if (await isSigned(link.code, fromHex(link.publicKey) as Bytes, await sign(''), '')) return sign;
  } catch {
    // Every kind of damage has the same remedy.
  }
  throw new PlayerError('storedLinkDamaged');
}

/** Whether the maker of this code has signed this text. */
export async function isSigned(
  code: string,
  publicKey: Bytes,
  signature: Bytes,
  text: string,
): Promise<boolean> {
  if (CODE.exec(code)?.[2] !== (await makerOf(toHex(publicKey)))) return false;
  const key = await crypto.subtle.importKey('raw', publicKey, CURVE, false, ['verify']);
  return crypto.subtle.verify(SIGNATURE, key, signature, labelled('scene', code, text));
}
