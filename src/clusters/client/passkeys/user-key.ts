// The key of a page's user. Invariants:
// - Only `createKey` makes a new key, and only `forgetKey` removes a stored one.
// - Storage holds no readable secret, except the recovery code of a key without a passkey, until the user has saved it.
import { fromHex, toHex } from '../../../base/bytes.ts';
import { checkCall } from '../../../base/call-options.ts';
import { portableCrypto } from '../../../base/crypto/ed25519.ts';
import type { Signal } from '../../../base/signal.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { BlockedStorage, changeRecord } from '../../../keys/browser-store.ts';
import { type ClientKey, randomBytes } from '../../../keys/key.ts';
import {
  importSeed,
  inOrder,
  type SigningKey,
  signerOf,
  signWithKey,
  verifySignature,
} from '../../../keys/platform-crypto.ts';
import { usage } from '../options.ts';
import { KeyError } from './error.ts';
import { formatCode, parseCode, SECRET_BYTES, seedOf } from './secret.ts';
import { askPasskey, createPasskey, type Passkey } from './webauthn.ts';

/** A key for `createClient` that its user can get back, with a passkey or with a recovery code. */
export interface UserKey extends ClientKey {
  /**
   * The passkey that gave this key: `synced` if its provider has a copy for the user's other devices, `device` if not.
   * With `none` the key was made without a passkey, or came from a recovery code.
   */
  readonly passkey: 'synced' | 'device' | 'none';
  /** Whether `storedKey` finds the key after a reload. False if storage is blocked or full, or WebCrypto lacks Ed25519. */
  readonly isStored: boolean;
  /**
   * Returns the text for `recoverKey`. Whoever has it can sign as this user. A key from `storedKey` has none, unless it was
   * made without a passkey and `forgetRecoveryCode` has not been called since.
   */
  recoveryCode(): string | undefined;
}

/** Options of `unlockKey`. */
export interface UnlockKeyOptions {
  /** The domain that the passkey belongs to: the page's host name, which is the default, or a parent of it. */
  readonly domain?: string | undefined;
  /** Closes the prompt. */
  readonly signal?: Signal | undefined;
}

/** Options of `createKey`. */
export interface CreateKeyOptions extends UnlockKeyOptions {
  /** The name under which the user's devices list the passkey. It has no influence on the key. */
  readonly name: string;
  /** False makes a key without a prompt, which only its recovery code brings back. Default: true. */
  readonly passkey?: boolean | undefined;
}

interface KeyRecord {
  readonly version: 1;
  readonly publicKey: string;
  readonly privateKey: SigningKey;
  readonly passkey: UserKey['passkey'];
  readonly credential?: Uint8Array | undefined;
  readonly code?: string | undefined;
}

const PLACE = { database: 'quorumcast-user-key', store: 'keys' };
/** What a stored key signs to show that it is intact. No member accepts a signature of these bytes. */
const PROBE = 'quorumcast/stored-key/1\0';

/**
 * Makes the key of a new user from a new passkey, and stores it. Call it from a click. If the browser or the authenticator
 * cannot give a key, the result has `passkey: 'none'`, and the page must have the user save its recovery code.
 * @throws KeyError `cancelled`, or `other-key` if a key is stored; QuorumcastError ERR_USAGE
 */
export async function createKey(options: CreateKeyOptions): Promise<UserKey> {
  checkOptions('createKey', options, ['name', 'passkey']);
  const { name, passkey: wantsPasskey = true } = options;
  if (typeof name !== 'string' || name.trim() === '')
    throw usage('createKey needs the option name', "the user's devices list the passkey under it");
  if (typeof wantsPasskey !== 'boolean') throw usage('the option passkey must be true or false');
  if ((await readRecord()) !== undefined) throw otherKey();
  try {
    if (wantsPasskey) return await adoptPasskey(await createPasskey(name, options));
  } catch (error) {
    if (!(error instanceof KeyError && error.reason === 'unsupported')) throw error;
  }
  const secret = randomBytes(SECRET_BYTES);
  return adopt(secret, { passkey: 'none', code: formatCode(secret) });
}

/**
 * Asks for a passkey, and stores its key. Call it from a click. If that key is stored already, this gets its recovery code.
 * @throws KeyError `cancelled`, `unsupported`, `other-key`; QuorumcastError ERR_USAGE
 */
export async function unlockKey(options: UnlockKeyOptions = {}): Promise<UserKey> {
  checkOptions('unlockKey', options, []);
  const record = await readRecord();
  return adoptPasskey(await askPasskey(isRecord(record) ? record.credential : undefined, options));
}

/**
 * Reads a recovery code, and stores its key. Case, separators and words around the code do not matter.
 * @throws KeyError `invalid-code`, `other-key`; QuorumcastError ERR_USAGE
 */
export async function recoverKey(code: string): Promise<UserKey> {
  if (typeof code !== 'string') throw usage('recoverKey takes the recovery code as a string');
  return adopt(parseCode(code), { passkey: 'none' });
}

/**
 * Returns the key that this browser stores for the page's origin, without a prompt. Undefined does not mean that the user is
 * new: browsers erase their storage. So offer `unlockKey` and `recoverKey` beside `createKey`.
 * @throws KeyError `damaged`
 */
export async function storedKey(): Promise<UserKey | undefined> {
  const record = await readRecord();
  if (record === undefined) return undefined;
  if (!isRecord(record)) throw damaged();
  if (!(await isIntact(record))) {
    // A code that is still stored may be the only copy, and gives the key again.
    if (record.code === undefined) throw damaged();
    return recoverKey(record.code).catch(() => Promise.reject(damaged()));
  }
  const { publicKey, privateKey, passkey, code } = record;
  const sign = inOrder((bytes) => signWithKey(privateKey, bytes));
  return { publicKey, sign, passkey, isStored: true, recoveryCode: () => code };
}

/** Removes the recovery code from storage, and keeps the key. Call it once the user has saved the code. */
export async function forgetRecoveryCode(): Promise<void> {
  await changeStored((record) => (isRecord(record) ? { ...record, code: undefined } : record));
}

/** Removes the stored key. Only its passkey or recovery code brings it back. Open pages keep their copy until they reload. */
export async function forgetKey(): Promise<void> {
  await changeStored(() => undefined);
}

function adoptPasskey({ id, secret, isSynced }: Passkey): Promise<UserKey> {
  return adopt(secret, { passkey: isSynced ? 'synced' : 'device', credential: id });
}

/** Derives the key of a secret, and stores it if the browser allows that. @throws KeyError `other-key` */
async function adopt(
  secret: Uint8Array,
  origin: Pick<KeyRecord, 'passkey' | 'credential' | 'code'>,
): Promise<UserKey> {
  const seed = seedOf(secret);
  const pair = portableCrypto.keyPair(seed);
  const publicKey = toHex(pair.publicKey);
  const privateKey = await importSeed(seed).catch(() => undefined);
  const isOwn = (record: unknown): record is KeyRecord => isRecord(record) && record.publicKey === publicKey;
  await changeStored((record) => {
    if (privateKey === undefined || (record !== undefined && !isOwn(record))) return record;
    // A recovery code does not tell whether its key has a passkey, so keep what is known.
    const known = record !== undefined && origin.passkey === 'none' ? record : origin;
    return { ...known, version: 1, publicKey, privateKey };
  }).catch(() => undefined);
  // Reading it back also finds a browser that accepts such a key, and then loses it.
  const stored = await readRecord();
  if (isRecord(stored) && stored.publicKey !== publicKey) throw otherKey();
  const sign = signerOf(seed, pair.sign);
  return {
    publicKey,
    sign,
    passkey: origin.passkey,
    isStored: isOwn(stored),
    recoveryCode: () => formatCode(secret),
  };
}

/** Resolves to the origin's one record; to undefined if there is none, or if it cannot be read. */
function readRecord(): Promise<unknown> {
  return changeStored((record) => record).catch(() => undefined);
}

/** Does nothing if storage is blocked. @throws the browser's error if the change cannot be written */
function changeStored(change: (record: unknown) => unknown): Promise<unknown> {
  return changeRecord(PLACE, 'user', change).catch((error: unknown) => {
    if (!(error instanceof BlockedStorage)) throw error;
  });
}

function isRecord(record: unknown): record is KeyRecord {
  const { version, publicKey } = Object(record);
  return version === 1 && typeof publicKey === 'string' && /^[0-9a-f]{64}$/.test(publicKey);
}

async function isIntact({ publicKey, privateKey }: KeyRecord): Promise<boolean> {
  const probe = encodeUtf8(PROBE);
  const signature = await signWithKey(privateKey, probe).catch(() => undefined);
  return signature !== undefined && verifySignature(fromHex(publicKey) as Uint8Array, probe, signature);
}

function checkOptions(call: string, options: UnlockKeyOptions, more: readonly string[]): void {
  checkCall(call, options, [...more, 'domain', 'signal']);
  if (options.domain !== undefined && typeof options.domain !== 'string')
    throw usage('the option domain must be a host name, such as example.com');
}

function damaged(): KeyError {
  return new KeyError('damaged', 'the stored key is damaged, or comes from a newer version', {
    hint: 'use the passkey or the recovery code, after `forgetKey()` if they are refused',
  });
}

function otherKey(): KeyError {
  return new KeyError('other-key', 'this browser stores another key', {
    hint: '`storedKey()` returns it, and `forgetKey()` removes it',
  });
}
