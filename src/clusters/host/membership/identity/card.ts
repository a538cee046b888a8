import * as v from 'valibot';
import { fromHex, toHex } from '../../../../base/bytes.ts';
import { checkCall } from '../../../../base/call-options.ts';
import { isWeakKey } from '../../../../base/crypto/ed25519.ts';
import { reasonOf, remedyOf } from '../../../../base/reason.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { readTextFile } from '../../../../host/platform/file-kind.ts';
import { verifyBytes } from '../../../../host/signatures/signature.ts';
import { canonicalDocument } from '../../../../proof/definition.ts';
import { parseStrictJson } from '../../platform/strict-json.ts';
import {
  addressesField,
  fileKind,
  type Identity,
  keyField,
  nameField,
  signatureField,
  writeNewFile,
} from './identity.ts';
import { publicUrl, urlField } from './public-url.ts';
import { signRecordKey, verifyRecordKey } from './record-key.ts';

/**
 * A member's public data, which it sends to the others to form a cluster. The card is self-signed, which detects
 * corruption but does not prove its origin: people must confirm that separately.
 */
export interface Card {
  readonly name: string;
  /** Lower-case hex of the raw Ed25519 key. */
  readonly publicKey: string;
  /** HOST:PORT each, at least one: where other members reach this one. */
  readonly addresses: readonly string[];
  /** Where clients reach the member's public listener. Releases before 0.6.0 cannot read a card that has one. */
  readonly url?: string;
  /** The member's signature over its name, public key, addresses and URL, in lower-case hex. */
  readonly signature: string;
  /** Lower-case hex of the key with which the member cosigns the record. Cards of earlier versions have none. */
  readonly recordKey?: string;
  /** Lower-case hex. The record key has a separate signature, so that nodes can forward it without the addresses. */
  readonly recordKeySignature?: string;
}

const DOMAIN = 'quorumcast/card/1\0';

const cardSchema = v.object({
  ...fileKind('card'),
  name: nameField,
  publicKey: keyField,
  addresses: addressesField,
  url: v.optional(urlField),
  signature: signatureField,
  recordKey: v.optional(keyField),
  recordKeySignature: v.optional(signatureField),
});

/**
 * Creates the card of an identity with these addresses. `url` is where clients reach the member's public listener.
 * @throws QuorumcastError ERR_IDENTITY, ERR_USAGE for an invalid URL
 */
export function makeCard(
  identity: Identity,
  addresses: readonly string[],
  options: { readonly url?: string | undefined } = {},
): Card {
  checkCall('makeCard', options, ['url']);
  const { name } = identity;
  const url = options.url === undefined ? {} : { url: publicUrl(name, options.url) };
  const unsigned = { name, publicKey: toHex(identity.publicKey), addresses, ...url };
  const card = {
    ...unsigned,
    ...signRecordKey(identity),
    signature: toHex(identity.sign(signedBytes(unsigned))),
  };
  return parseCard(serializeCard(card), 'card');
}

/** Whether the card is signed with the key that it contains. */
export function verifyCard(card: Card): boolean {
  const publicKey = fromHex(card.publicKey);
  const signature = fromHex(card.signature);
  if (publicKey === undefined || signature === undefined) return false;
  if (!verifyBytes(publicKey, signedBytes(card), signature)) return false;
  const { name, recordKey = '', recordKeySignature = '' } = card;
  if (recordKey === '' && recordKeySignature === '') return true;
  return verifyRecordKey({ name, recordKey, recordKeySignature }, publicKey);
}

/** @throws QuorumcastError ERR_IDENTITY for a weak key or a signature that is not valid */
export function requireValidCard(card: Card, fileName?: string): void {
  if (verifyCard(card)) return;
  const { name } = card;
  const where = fileName === undefined ? '' : `${fileName}: `;
  const keys = [card.publicKey, card.recordKey ?? card.publicKey].map(fromHex);
  if (keys.some((key) => key !== undefined && isWeakKey(key))) {
    throw new QuorumcastError(
      'ERR_IDENTITY',
      `${where}the key of card "${name}" is weak or damaged: the member's public key cannot be used`,
      {
        hint: `\`quorumcast keygen\` makes no such key: ask ${name} for a card that it made`,
      },
    );
  }
  throw new QuorumcastError('ERR_IDENTITY', `${where}the signature of card "${name}" is not valid`, {
    hint: `the card was changed or damaged on its way: ask ${name} to send it again`,
  });
}

/** The contents of a card file. */
export function serializeCard(card: Card): string {
  const { name, publicKey, addresses, url, signature, recordKey, recordKeySignature } = card;
  const fields = { name, publicKey, addresses, url, signature, recordKey, recordKeySignature };
  return `${JSON.stringify({ quorumcast: 'card', version: 1, ...fields }, undefined, 2)}\n`;
}

/** Parses and verifies the contents of a card file. @throws QuorumcastError ERR_IDENTITY */
export function parseCard(text: string, fileName: string): Card {
  const file = parseStrictJson(text, fileName, cardSchema, {
    code: 'ERR_IDENTITY',
    kind: 'card',
    hint: 'a card is made by `quorumcast keygen NAME --address HOST:PORT`',
  });
  const { name, publicKey, addresses, url, signature, recordKey, recordKeySignature } = file;
  const card: Card = {
    name,
    publicKey,
    addresses,
    ...(url === undefined ? {} : { url }),
    signature,
    ...(recordKey === undefined ? {} : { recordKey }),
    ...(recordKeySignature === undefined ? {} : { recordKeySignature }),
  };
  requireValidCard(card, fileName);
  return card;
}

/** Reads and verifies a card file. @throws QuorumcastError ERR_IDENTITY */
export async function loadCard(path: string): Promise<Card> {
  let text: string;
  try {
    text = await readTextFile(path);
  } catch (cause) {
    throw new QuorumcastError('ERR_IDENTITY', `${path} cannot be read: ${reasonOf(cause)}`, {
      hint: remedyOf(cause, 'name the *.card.json file of a member'),
      cause,
    });
  }
  return parseCard(text, path);
}

/** Writes a card file. Never overwrites. @throws QuorumcastError ERR_IDENTITY */
export async function writeCard(card: Card, path: string): Promise<void> {
  await writeNewFile(path, serializeCard(card), 0o644);
}

function signedBytes({ name, publicKey, addresses, url }: Omit<Card, 'signature'>): Uint8Array {
  const document = { quorumcast: 'card', version: 1, name, publicKey, addresses, url };
  return Buffer.from(DOMAIN + canonicalDocument(document));
}
