// What ties a provider's ID token to one key, at one member of one machine. docs/clusters/formats/users.md describes it.

import { concatBytes, toHex } from '../base/bytes.ts';
import type { Sha256 } from '../base/crypto/digest.ts';
import { isLoopback } from '../base/loopback.ts';
import { encodeUtf8 } from '../base/utf8.ts';

/** The most characters of an ID token. One that lists 200 groups has about 12,000. */
export const TOKEN_LENGTH_MAX = 16_384;

/** How long a provider may take from deciding that a login is recent enough to issuing the token, in seconds. */
export const AUTH_AGE_SLACK_S = 10;

/** All that a nonce commits to. */
export interface SignInBinding {
  /** The origin of the machine's outcome log, which names the cluster and the machine. */
  readonly log: string;
  readonly member: string;
  /** The client's Ed25519 key in hexadecimal. */
  readonly client: string;
  /** 32 random hexadecimal digits, which keep the provider from recognising the key. */
  readonly salt: string;
}

export function signInNonce(sha256: Sha256, { log, member, client, salt }: SignInBinding): string {
  return toHex(
    sha256(encodeUtf8(`quorumcast/sign-in-nonce/1\0${JSON.stringify([log, member, client, salt])}`)),
  );
}

/** Returns the bytes that a client signs to show that the key in a token's nonce is its own. */
export function signInBytes(sha256: Sha256, token: string): Uint8Array {
  return concatBytes(encodeUtf8('quorumcast/sign-in/1\0'), sha256(encodeUtf8(token)));
}

/** Returns the seconds from the user's authentication to the token, both by the provider's clock; undefined if it does not say. */
export function authAgeOf({
  iat,
  auth_time: authTime,
}: Readonly<Record<string, unknown>>): number | undefined {
  return typeof iat === 'number' && typeof authTime === 'number' ? iat - authTime : undefined;
}

/** Whether a provider may be reached at this URL: by HTTPS, or on this computer. */
export function isProviderUrl(url: unknown): url is string {
  if (typeof url !== 'string' || url.length > 2_048) return false;
  const parts = /^(?:https:\/\/[^\s/?#@\\]+|http:\/\/([\w.]+|\[[\d:]+\])(?::\d+)?)(?:[/?]\S*)?$/.exec(url);
  return parts !== null && (parts[1] === undefined || isLoopback(parts[1]));
}
