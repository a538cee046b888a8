// The two ceremonies of WebAuthn, of which only the output of the PRF extension is used. No server takes part, so nobody
// checks their challenges and signatures.
import { toBase64 } from '../../../base/base64.ts';
import type { Signal } from '../../../base/signal.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { randomBytes } from '../../../keys/key.ts';
import { usage } from '../options.ts';
import { KeyError } from './error.ts';
import { PRF_INPUT, secretOfPrf } from './secret.ts';

// The parts of WebAuthn that are used here. This project is compiled without the types of browsers.
interface Credential {
  readonly rawId: ArrayBuffer;
  readonly response: { readonly authenticatorData?: ArrayBuffer; getAuthenticatorData?(): ArrayBuffer };
  getClientExtensionResults(): {
    readonly prf?: { readonly enabled?: boolean; readonly results?: { readonly first?: ArrayBuffer } };
  };
}
declare const navigator: {
  readonly credentials: Record<'create' | 'get', (options: object) => Promise<Credential | null>>;
};
declare const location: { readonly hostname: string };
declare const PublicKeyCredential: {
  getClientCapabilities?(): Promise<Readonly<Record<string, boolean>>>;
  signalUnknownCredential?(credential: { rpId: string; credentialId: string }): Promise<void>;
};

const PRF_BYTES = 32;
/** The offset of the flags in the authenticator data, and two of them. */
const [FLAGS_AT, USER_VERIFIED, BACKED_UP] = [32, 0x04, 0x10];
/** Ed25519, ES256 and RS256. The passkey's own key pair is never used, so any will do. */
const ALGORITHMS = [-8, -7, -257];

export interface Ceremony {
  readonly domain?: string | undefined;
  readonly signal?: Signal | undefined;
}

export interface Passkey {
  readonly id: Uint8Array;
  readonly secret: Uint8Array;
  readonly isSynced: boolean;
}

/** A passkey that was created, and whose second prompt has failed. The next attempt continues with it. */
let unfinished: Uint8Array | undefined;

/** Creates a passkey, with a second prompt if the first gives no secret. @throws KeyError; QuorumcastError ERR_USAGE */
export async function createPasskey(name: string, ceremony: Ceremony): Promise<Passkey> {
  const earlier = unfinished;
  unfinished = undefined;
  if (earlier !== undefined) return finish(earlier, ceremony);
  await requirePrf();
  const { domain = location.hostname } = ceremony;
  const credential = await prompt('create', ceremony, {
    rp: { id: domain, name: domain },
    // An authenticator overwrites a passkey with the same user id, and its key would be lost.
    user: { id: randomBytes(16), name, displayName: name },
    pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: 'public-key', alg })),
    authenticatorSelection: {
      residentKey: 'required',
      requireResidentKey: true,
      userVerification: 'required',
    },
  });
  const passkey = passkeyOf(credential);
  if (passkey !== undefined) return passkey;
  const id = new Uint8Array(credential.rawId);
  // Some authenticators say nothing about PRF at the creation, and still have it.
  if (ifReadable(() => credential.getClientExtensionResults().prf?.enabled) === false)
    throw discard(id, ceremony);
  return finish(id, ceremony).catch((error: unknown) => {
    if (error instanceof KeyError && error.retryable) unfinished = id;
    throw error;
  });
}

/** Asks for the passkey with this id, or else for any of the domain. @throws KeyError; QuorumcastError ERR_USAGE */
export async function askPasskey(id: Uint8Array | undefined, ceremony: Ceremony): Promise<Passkey> {
  await requirePrf();
  const credential = await prompt('get', ceremony, {
    rpId: ceremony.domain ?? location.hostname,
    allowCredentials: id === undefined ? [] : [{ type: 'public-key', id }],
    userVerification: 'required',
  });
  const passkey = passkeyOf(credential);
  if (passkey === undefined) throw unsupported('this passkey gives no key on this device');
  return passkey;
}

function finish(id: Uint8Array, ceremony: Ceremony): Promise<Passkey> {
  return askPasskey(id, ceremony).catch((error: unknown) => {
    throw error instanceof KeyError && error.reason === 'unsupported' ? discard(id, ceremony) : error;
  });
}

/** Asks the browser to remove a new passkey that gives no key, so that the user does not rely on it. */
function discard(id: Uint8Array, { domain = location.hostname }: Ceremony): KeyError {
  const credentialId = toBase64(id).replace(/=/g, '').replace(/\+/g, '-').replace(/\//g, '_');
  PublicKeyCredential.signalUnknownCredential?.({ rpId: domain, credentialId }).catch(() => undefined);
  return unsupported('this authenticator cannot give a key');
}

async function requirePrf(): Promise<void> {
  if (typeof PublicKeyCredential === 'undefined')
    throw unsupported('passkeys need a browser that supports them, and HTTPS or localhost');
  const capabilities = await PublicKeyCredential.getClientCapabilities?.().catch(() => undefined);
  if (capabilities?.['extension:prf'] === false)
    throw unsupported('this browser cannot get a key from a passkey');
}

async function prompt(
  kind: 'create' | 'get',
  { domain, signal }: Ceremony,
  options: object,
): Promise<Credential> {
  const extensions = { prf: { eval: { first: encodeUtf8(PRF_INPUT) } } };
  const publicKey = { ...options, challenge: randomBytes(32), extensions };
  let cause: unknown;
  try {
    const credential = await navigator.credentials[kind]({ publicKey, signal });
    if (credential !== null) return credential;
  } catch (error) {
    cause = error;
  }
  const { name } = Object(cause);
  if (name === 'SecurityError' && domain !== undefined)
    throw usage(
      `a page at ${location.hostname} cannot use passkeys of "${domain}"`,
      "the option domain must be the page's host name or a parent of it, without a scheme or a port",
    );
  if (name === 'SecurityError')
    throw unsupported('passkeys need a domain name or localhost, not an IP address', cause);
  if (name === 'NotSupportedError' || name === 'ConstraintError')
    throw unsupported('this device has no suitable authenticator', cause);
  throw new KeyError('cancelled', 'no passkey was confirmed', { hint: 'try again', cause });
}

function passkeyOf(credential: Credential): Passkey | undefined {
  const { response, rawId } = credential;
  const data = ifReadable(
    () => new Uint8Array(response.authenticatorData ?? response.getAuthenticatorData?.() ?? []),
  );
  const flags = data?.[FLAGS_AT] ?? 0;
  // The constructor also accepts the plain arrays that password managers may return.
  const output = ifReadable(
    () => new Uint8Array(credential.getClientExtensionResults().prf?.results?.first ?? []),
  );
  // A security key has a second PRF for ceremonies without user verification, which would give another key.
  if (output?.length !== PRF_BYTES || (flags & USER_VERIFIED) === 0) return undefined;
  return { id: new Uint8Array(rawId), secret: secretOfPrf(output), isSynced: (flags & BACKED_UP) !== 0 };
}

/** A password manager's extension may return objects that the page is not allowed to read. */
function ifReadable<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

function unsupported(message: string, cause?: unknown): KeyError {
  return new KeyError('unsupported', message, { hint: 'use the recovery code', cause });
}
