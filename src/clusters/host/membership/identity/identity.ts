import { createPublicKey, hkdfSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import type { Stats } from 'node:fs';
import { type FileHandle, open, rm, stat } from 'node:fs/promises';
import * as v from 'valibot';
import { copyBytes, fromHex, toHex } from '../../../../base/bytes.ts';
import { SIGNATURE_BYTES, type Sign } from '../../../../base/crypto/digest.ts';
import { KEY_BYTES } from '../../../../base/crypto/ed25519.ts';
import { NAME_PATTERN } from '../../../../base/name.ts';
import { codeOf } from '../../../../base/realm.ts';
import { reasonOf, remedyOf } from '../../../../base/reason.ts';
import { shellWord } from '../../../../base/shell-word.ts';
import { syncFile } from '../../../../host/platform/durable-file.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { readTextFile } from '../../../../host/platform/file-kind.ts';
import { keyPairOf, secretKeyOf } from '../../../../host/signatures/signature.ts';
import { formatAddress, parseAddress } from '../../platform/address.ts';
import { parseStrictJson } from '../../platform/strict-json.ts';

// RFC 8410: the bytes before the 32-byte key in SubjectPublicKeyInfo.
const SPKI_PREFIX = Buffer.from('302a300506032b6570032100', 'hex');

const RECORD_KEY_INFO = 'quorumcast/record-key/1';

/** 32 bytes from the system's generator. */
function randomSeed(): Uint8Array {
  return new Uint8Array(randomBytes(KEY_BYTES));
}

/** Returns the raw 32-byte public key of a public or secret key; undefined if the key is not Ed25519. */
export function rawPublicKey(key: KeyObject): Uint8Array | undefined {
  if (key.asymmetricKeyType !== 'ed25519') return undefined;
  const publicKey = key.type === 'private' ? createPublicKey(key) : key;
  return new Uint8Array(publicKey.export({ format: 'der', type: 'spki' }).subarray(SPKI_PREFIX.length));
}

/** The DER of a raw public key as SubjectPublicKeyInfo. */
function publicKeyDer(publicKey: Uint8Array): Uint8Array {
  return Buffer.concat([SPKI_PREFIX, publicKey]);
}

/** Most addresses one member may be reached at. */
const ADDRESSES_MAX = 8;

/** The schema of a member or cluster name. */
export const nameField = v.pipe(
  v.string(),
  v.regex(NAME_PATTERN, 'must be 1 to 32 of a-z, 0-9 and "-", and must not start with "-"'),
);

/** A raw Ed25519 public key or seed in hexadecimal. */
export const keyField = v.pipe(v.string(), v.regex(hexOf(KEY_BYTES), 'must be 64 digits of lower-case hex'));

/** A SHA-256 in hexadecimal. */
export const digestField = v.pipe(v.string(), v.regex(hexOf(32), 'must be 64 digits of lower-case hex'));

/** An Ed25519 signature in hexadecimal. */
export const signatureField = v.pipe(
  v.string(),
  v.regex(hexOf(SIGNATURE_BYTES), 'must be 128 digits of lower-case hex'),
);

/** An address that others can dial, in canonical form. */
export const addressField = v.pipe(
  v.string(),
  v.check(isDialable, 'must be a lower-case HOST:PORT or [IPV6]:PORT with a port from 1 to 65535'),
);

/** The addresses of a member, each tried in turn. */
export const addressesField = v.pipe(
  v.array(addressField),
  v.minLength(1, 'must name at least one HOST:PORT'),
  v.maxLength(ADDRESSES_MAX, `must name at most ${ADDRESSES_MAX} addresses`),
);

/** The first two keys of every file of this project: its kind, and the version of the format. */
export function fileKind<const Kind extends string>(kind: Kind) {
  return {
    quorumcast: v.custom<Kind>((value) => value === kind, `must be "${kind}": this is another kind of file`),
    version: v.custom<1>(
      (value) => value === 1,
      ({ input }) =>
        typeof input === 'number'
          ? 'must be 1: a newer quorumcast is needed for others'
          : 'must be the number 1, without quotes',
    ),
  };
}

function hexOf(bytes: number): RegExp {
  return new RegExp(`^[0-9a-f]{${2 * bytes}}$`);
}

function isDialable(text: string): boolean {
  const address = parseAddress(text);
  return address !== undefined && address.port > 0 && formatAddress(address) === text;
}

/** The identity of a member: a name and an Ed25519 key. The secret is private, and not shown when an identity is printed. */
export class Identity {
  readonly name: string;
  /** Raw, 32 bytes. */
  readonly publicKey: Uint8Array;
  /** The raw public key with which this member cosigns checkpoints of the record, 32 bytes. */
  readonly recordKey: Uint8Array;
  readonly #seed: Uint8Array;
  readonly #secretKey: KeyObject;
  readonly #sign: Sign;
  readonly #cosign: Sign;

  /** `seed`: 32 secret bytes, copied. @throws QuorumcastError ERR_IDENTITY for an invalid name. */
  constructor(name: string, seed: Uint8Array) {
    if (!NAME_PATTERN.test(name)) {
      throw new QuorumcastError('ERR_IDENTITY', `"${name}" is not a valid member name`, {
        hint: 'use 1 to 32 of a-z, 0-9 and "-", not starting with "-"',
      });
    }
    this.name = name;
    this.#seed = copyBytes(seed);
    this.#secretKey = secretKeyOf(this.#seed);
    ({ publicKey: this.publicKey, sign: this.#sign } = keyPairOf(this.#seed));
    // Derive a separate key for cosigning. Cosignatures use an external format, which the key that authenticates links
    // must never sign.
    const recordSeed = hkdfSync('sha256', this.#seed, new Uint8Array(0), RECORD_KEY_INFO, KEY_BYTES);
    ({ publicKey: this.recordKey, sign: this.#cosign } = keyPairOf(new Uint8Array(recordSeed)));
  }

  /** The 64-byte Ed25519 signature. */
  sign(message: Uint8Array): Uint8Array {
    return this.#sign(message);
  }

  /** The 64-byte Ed25519 signature by the record key. */
  cosign(message: Uint8Array): Uint8Array {
    return this.#cosign(message);
  }

  /** The TLS credentials: the secret key and a self-signed certificate, both PEM. Never log them. */
  tlsCredentials(): { readonly key: string; readonly cert: string } {
    return {
      key: this.#secretKey.export({ format: 'pem', type: 'pkcs8' }).toString(),
      cert: selfSignedCertificate(this.#secretKey, this.publicKey, this.name),
    };
  }

  /** The contents of the key file. Secret. */
  keyFile(): string {
    const file = { quorumcast: 'key', version: 1, name: this.name, secretKey: toHex(this.#seed) };
    return `${JSON.stringify(file, undefined, 2)}\n`;
  }
}

/** A new identity with a key from the system's generator. */
export function generateIdentity(name: string): Identity {
  return new Identity(name, randomSeed());
}

const keyFiles = new WeakMap<Identity, string>();
const keyFileSchema = v.object({ ...fileKind('key'), name: nameField, secretKey: keyField });

/** Reads a key file. Other users must not be able to read or write it. @throws QuorumcastError ERR_IDENTITY */
export async function loadIdentity(path: string): Promise<Identity> {
  const hint =
    'name the right file; a new member makes a key with `quorumcast keygen NAME --address HOST:PORT`';
  return readSecretFile(path, hint, (text) => {
    const file = parseStrictJson(text, path, keyFileSchema, {
      code: 'ERR_IDENTITY',
      kind: 'key',
      hint: 'a key file is made by `quorumcast keygen NAME --address HOST:PORT`',
    });
    const identity = new Identity(file.name, fromHex(file.secretKey) ?? new Uint8Array(0));
    keyFiles.set(identity, path);
    return identity;
  });
}

/** Adds to an error message the file that the key was read from, if there is one. */
export function aboutKey(identity: Identity, message: string): string {
  const path = keyFiles.get(identity);
  return path === undefined ? message : `${message} (key file ${path})`;
}

/**
 * Reads a file that other users must not be able to read, and parses it. The mode is checked last: it does not matter for a
 * file without a secret.
 * @throws QuorumcastError ERR_IDENTITY, with `hint` if it cannot be read; errors of `parse`
 */
export async function readSecretFile<Value>(
  path: string,
  hint: string,
  parse: (text: string) => Value,
): Promise<Value> {
  let file: Stats;
  let text: string;
  try {
    file = await stat(path);
    text = await readTextFile(path);
  } catch (cause) {
    throw new QuorumcastError('ERR_IDENTITY', `${path} cannot be read: ${reasonOf(cause)}`, {
      hint: remedyOf(cause, hint),
      cause,
    });
  }
  const value = parse(text);
  // Windows has no such permissions: Node reports every file there as readable by all.
  if (process.platform !== 'win32' && !isPrivate(file)) {
    const octal = (file.mode & 0o777).toString(8).padStart(4, '0');
    throw new QuorumcastError('ERR_IDENTITY', `${path} has mode ${octal}: others may read this secret key`, {
      hint: `run \`chmod 600 ${shellWord(path)}\`; if others did read it, change the key: docs/clusters/guides/operations.md`,
    });
  }
  return value;
}

/**
 * Whether only the owner can use a file, or this process can read it through its group. Kubernetes mounts secrets that way:
 * they belong to root and the group of the pod.
 */
function isPrivate({ mode, uid, gid }: Stats): boolean {
  if ((mode & 0o077) === 0) return true;
  const { getuid, getgid, getgroups } = process;
  if ((mode & 0o077) !== 0o040 || getuid === undefined || getgid === undefined) return false;
  return (uid === 0 || uid === getuid()) && [getgid(), ...(getgroups?.() ?? [])].includes(gid);
}

/**
 * Writes the key file with mode 0600, and syncs it. Never overwrites, because a lost key means a lost member.
 * @throws QuorumcastError ERR_IDENTITY
 */
export async function writeIdentity(identity: Identity, path: string): Promise<void> {
  await writeNewFile(path, identity.keyFile(), 0o600);
}

/** Creates a file that must not exist yet, and syncs it. @throws QuorumcastError ERR_IDENTITY */
export async function writeNewFile(path: string, text: string, mode: number): Promise<void> {
  try {
    const file = await open(path, 'wx', mode);
    await fill(file, text).catch(async (cause: unknown) => {
      // Remove the partial file: a retry would refuse to overwrite it.
      await rm(path, { force: true });
      throw cause;
    });
  } catch (cause) {
    const exists = isErrno(cause, 'EEXIST');
    throw new QuorumcastError(
      'ERR_IDENTITY',
      exists ? `${path} exists and is never overwritten` : `${path} cannot be written: ${reasonOf(cause)}`,
      {
        hint: exists ? 'use another name, or move the old file away and keep it' : 'check the folder',
        cause,
      },
    );
  }
}

async function fill(file: FileHandle, text: string): Promise<void> {
  try {
    await file.writeFile(text);
    await syncFile(file.fd);
  } finally {
    await file.close();
  }
}

function isErrno(error: unknown, code: string): boolean {
  return codeOf(error) === code;
}

const INTEGER = 0x02;
const BIT_STRING = 0x03;
const OBJECT_IDENTIFIER = 0x06;
const UTF8_STRING = 0x0c;
const UTC_TIME = 0x17;
const GENERALIZED_TIME = 0x18;
const SEQUENCE = 0x30;
const SET = 0x31;
const EXPLICIT_0 = 0xa0;

/**
 * A self-signed X.509 v3 certificate (RFC 5280, RFC 8410) for an Ed25519 key, in PEM. It only transports the key: peers
 * compare the raw key with the cluster definition, and ignore names and dates. So it never expires, and is deterministic for
 * a key and name.
 */
function selfSignedCertificate(secretKey: KeyObject, publicKey: Uint8Array, name: string): string {
  const ed25519 = der(SEQUENCE, der(OBJECT_IDENTIFIER, Buffer.from('2b6570', 'hex')));
  const commonName = der(OBJECT_IDENTIFIER, Buffer.from('550403', 'hex'));
  const subject = der(SEQUENCE, der(SET, der(SEQUENCE, commonName, der(UTF8_STRING, Buffer.from(name)))));
  // RFC 5280 4.1.2.5: from 2050 on as GeneralizedTime; 9999-12-31 is its "no well-defined end".
  const from = der(UTC_TIME, Buffer.from('000101000000Z'));
  const until = der(GENERALIZED_TIME, Buffer.from('99991231235959Z'));
  const certificate = der(
    SEQUENCE,
    der(EXPLICIT_0, der(INTEGER, Buffer.from([2]))),
    der(INTEGER, Buffer.from([1])),
    ed25519,
    subject,
    der(SEQUENCE, from, until),
    subject,
    publicKeyDer(publicKey),
  );
  const signature = der(BIT_STRING, Buffer.from([0]), sign(null, certificate, secretKey));
  const text = der(SEQUENCE, certificate, ed25519, signature).toString('base64');
  return `-----BEGIN CERTIFICATE-----\n${text.replaceAll(/.{64}/g, '$&\n').trimEnd()}\n-----END CERTIFICATE-----\n`;
}

/** Encodes one element of DER: tag, shortest length, contents of less than 64 KiB. */
function der(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(contents);
  const { length } = body;
  if (length < 0x80) return Buffer.concat([Buffer.from([tag, length]), body]);
  if (length < 0x100) return Buffer.concat([Buffer.from([tag, 0x81, length]), body]);
  return Buffer.concat([Buffer.from([tag, 0x82, length >> 8, length & 0xff]), body]);
}
