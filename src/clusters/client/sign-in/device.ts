// The key with which this browser signs in. It lies in IndexedDB, so all tabs share it. It serves one session, and owns
// nothing: if the browser erases it, the user signs in again.
import { toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { changeRecord } from '../../../keys/browser-store.ts';
import { type ClientKey, generateKey, loadKey } from '../../../keys/key.ts';
import { inOrder, type SigningKey, signWithKey } from '../../../keys/platform-crypto.ts';
import { SESSION_MS } from '../../machine/users/terms.ts';
import { currentPage, noStorage } from './browser.ts';
import type { Registration } from './login.ts';

export interface Device {
  readonly publicKey: string;
  /** A key that scripts cannot read; or a saved key, where WebCrypto has no Ed25519. */
  readonly secret: SigningKey | string;
  /** By this device's clock. Absent until a member has vouched for the key. */
  readonly signedInAt?: number;
  readonly name?: string | undefined;
  /** The user's pseudonym, from when the member has vouched until the key has accepted. Any tab can complete that step. */
  readonly offered?: string | undefined;
  /** Where the user has signed in, so that signing out there does not need the member. 0.6.0 does not store it. */
  readonly registration?: Registration;
  /** The client's memory, so that the next page accepts no state from before the session. */
  readonly memory?: string;
}

const PLACE = { database: 'quorumcast-sign-in', store: 'devices' };

export async function newDevice(): Promise<Device> {
  try {
    const pair = (await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify'])) as Record<
      'publicKey' | 'privateKey',
      SigningKey
    >;
    const publicKey = toHex(new Uint8Array(await crypto.subtle.exportKey('raw', pair.publicKey)));
    return { publicKey, secret: pair.privateKey };
  } catch {
    const key = generateKey();
    return { publicKey: key.publicKey, secret: key.save() };
  }
}

/** Whether the longest session would have ended. The rules then forget the key, and would take it for a new client's. */
export function isOutlived({ signedInAt }: Device, nowMs: number): boolean {
  return signedInAt !== undefined && nowMs - signedInAt > SESSION_MS.max;
}

export function keyOf(device: Device, clock: () => number): ClientKey {
  const { publicKey, secret } = device;
  const sign =
    typeof secret === 'string' ? loadKey(secret).sign : inOrder((bytes) => signWithKey(secret, bytes));
  return {
    publicKey,
    sign(bytes) {
      if (!isOutlived(device, clock())) return sign(bytes);
      const error = new QuorumcastError('ERR_REFUSED', 'the session has ended: sign in again');
      throw Object.assign(error, { refused: 'signed-out' });
    },
  };
}

/** Replaces the stored device in one transaction, which no other tab can interrupt. Resolves to what is stored then. */
export async function updateDevice<Next extends Device | undefined>(
  scope: string,
  change: (stored: Device | undefined) => Next,
): Promise<Next> {
  currentPage();
  try {
    return await changeRecord(PLACE, scope, (stored) => change((stored ?? undefined) as Device | undefined));
  } catch (cause) {
    throw noStorage(cause);
  }
}

/** Deletes a device's key, unless another tab has replaced it already. */
export async function forgetDevice(scope: string, { publicKey }: Device): Promise<void> {
  await updateDevice(scope, (stored) => (stored?.publicKey === publicKey ? undefined : stored));
}
