import { HASHING } from '#runtime-crypto';
import { toHex } from '../../../base/bytes.ts';
import { checkCall } from '../../../base/call-options.ts';
import { NAME_PATTERN } from '../../../base/name.ts';
import { randomBytes } from '../../../keys/key.ts';
import { signInNonce } from '../../../proof/sign-in.ts';
import { ME_QUERY, type User, type UsersCommand } from '../../machine/users/terms.ts';
import { createClient } from '../client.ts';
import { OPTIONS, settingsOf, usage } from '../options.ts';
import type { Client, ClientOptions } from '../types.ts';
import { type Device, forgetDevice, isOutlived, keyOf, newDevice, updateDevice } from './device.ts';
import {
  interrupted,
  leaveForProvider,
  leaveToSignOut,
  type Returned,
  redeem,
  refuseStrayResponse,
  takeReturned,
} from './login.ts';
import { OwnMember } from './own-member.ts';

/** Options of `signIn` and `currentSession`: those of `createClient` without `key`, and these. */
export interface SignInOptions extends Omit<ClientOptions, 'key'> {
  /** The member of the user's organisation. Do not take it from a link: it chooses the provider, and gets the token. */
  readonly member: string;
  /** The URL of that member's public listener. Default: `urls[member]`. */
  readonly memberUrl?: string | undefined;
  /**
   * Where the provider sends the user back to, as it is registered there: the URL or path of a page of this origin that makes the
   * same call. Each member needs its own.
   */
  readonly redirectUri: string;
  /**
   * Where the response arrives if the page's host redirects `redirectUri`. No other member's response may arrive there. A final
   * slash needs no option.
   */
  readonly arrivalUri?: string | undefined;
  /**
   * Query parameters that the provider adds to its responses, besides the standard ones and those of Google and Microsoft. A
   * response that has any other and no `iss` is refused. List none that a member's redirect URI has. Default: none.
   */
  readonly responseParameters?: readonly string[] | undefined;
  /** Asks the provider to prompt for a password, or for an account, although it remembers the user. On a shared computer that is not enough: docs/clusters/guides/users.md#shared-computers. */
  readonly prompt?: 'login' | 'select_account' | undefined;
}

/** A user who is signed in. Once the session has ended, the client's queries and watches fail with `refused: 'signed-out'`. */
export interface Session<Rules = unknown> {
  /** What the rules get as `context.user`. */
  readonly user: User;
  /** The user's name or address as the provider gives it, for display. Only this browser keeps it. */
  readonly name: string | undefined;
  readonly client: Client<Rules>;
  /**
   * Ends the session in all tabs of this browser. If the cluster cannot be reached it rejects, and can be called again; a
   * reload is signed out all the same. The user stays signed in at the provider, unless `atProvider` then sends the tab there.
   * The provider returns to the redirect URI, so register that as a post-logout redirect URI too.
   * @throws SignInError `provider` if that is down or has no `end_session_endpoint`; the session has ended all the same
   */
  signOut(options?: { readonly atProvider: boolean }): Promise<void>;
}

/**
 * Resolves to the session of this browser. If there is none, it sends the tab to the provider of the member's organisation
 * and does not resolve; the same call on the page to which the user returns then completes the sign-in.
 * @throws SignInError; ClientError if the cluster does not answer; QuorumcastError ERR_USAGE
 * @example
 * ```ts
 * import { signIn } from 'quorumcast/sign-in';
 *
 * export async function start(digest: string, urls: Record<string, string>) {
 *   const redirectUri = '/';
 *   const { user, client } = await signIn({ digest, urls, machine: 'notes', member: 'acme', redirectUri });
 *   if (user.roles.includes('editor')) await client.submit('hello');
 * }
 * ```
 */
export async function signIn<Rules = unknown>(options: SignInOptions): Promise<Session<Rules>> {
  const flow = new SignInFlow(options);
  return ((await flow.resume()) ?? (await flow.begin())) as Session<Rules>;
}

/** Like `signIn`, but resolves to undefined instead of leaving for the provider. Call it at the start of a page that has a button to sign in. */
export async function currentSession<Rules = unknown>(
  options: SignInOptions,
): Promise<Session<Rules> | undefined> {
  return (await new SignInFlow(options).resume()) as Session<Rules> | undefined;
}

const SIGN_IN_OPTIONS = [
  'member',
  'memberUrl',
  'redirectUri',
  'arrivalUri',
  'responseParameters',
  'prompt',
  ...OPTIONS.filter((name) => name !== 'key'),
];
const SIGN_OUT: UsersCommand = { type: '$users.signOut' };

/** The steps in progress. A code can be redeemed only once, so concurrent calls, as in React's strict mode, share them. */
const running = new Map<string, Promise<unknown>>();

function shared<Value>(name: string, work: () => Promise<Value>): Promise<Value> {
  const promise = running.get(name) ?? work().finally(() => running.delete(name));
  running.set(name, promise);
  return promise as Promise<Value>;
}

class SignInFlow {
  readonly #options: SignInOptions;
  readonly #clientOptions: ClientOptions;
  readonly #member: OwnMember;
  readonly #clock: () => number;
  /** The name under which the browser keeps the key, and the tab its login. */
  readonly #scope: string;

  constructor(options: SignInOptions) {
    const {
      member,
      memberUrl,
      redirectUri,
      arrivalUri = '',
      responseParameters = [],
      prompt: _prompt,
      ...clientOptions
    } = { ...options };
    if ('key' in clientOptions) throw usage('signing in makes a key of its own', 'remove the option key');
    checkCall('signIn', options, SIGN_IN_OPTIONS);
    const { digest, machine, clock, fetch } = settingsOf(clientOptions);
    if (typeof member !== 'string' || !NAME_PATTERN.test(member))
      throw usage("the option member must name the member of the user's organisation");
    if (typeof redirectUri !== 'string' || redirectUri === '')
      throw usage(
        "the option redirectUri must name the address that is registered at this member's provider",
        'a page with one fixed member can pass `redirectUri: location.origin + location.pathname`. A page that offers several needs another address for each',
      );
    if (!Array.isArray(responseParameters) || responseParameters.some((name) => typeof name !== 'string'))
      throw usage('the option responseParameters must be a list of names');
    if (typeof arrivalUri !== 'string')
      throw usage('the option arrivalUri must be a URL or a path, as a string');
    const url: unknown = memberUrl ?? Reflect.get(options.urls, member);
    if (typeof url !== 'string' || !/^https?:\/\//.test(url))
      throw usage(`the URL of ${member} is not known`, 'set the option memberUrl, or give urls by name');
    this.#options = options;
    this.#clientOptions = clientOptions;
    this.#member = new OwnMember(member, url, machine, fetch);
    this.#clock = clock;
    this.#scope = `quorumcast-sign-in ${digest} ${machine} ${member}`;
  }

  /** Returns the stored session, or completes a login from which the tab has just returned. */
  resume(): Promise<Session | undefined> {
    return shared(`resume ${this.#scope}`, async () => {
      const returned = takeReturned(this.#scope);
      const device = await updateDevice(this.#scope, (stored) => stored);
      // Another tab may have signed in meanwhile.
      const session = device?.signedInAt === undefined ? undefined : await this.#confirm(device);
      if (session !== undefined || returned === undefined) return session;
      if (device?.publicKey !== returned.client) throw interrupted();
      return this.#complete(returned, device);
    });
  }

  begin(): Promise<never> {
    return shared(`begin ${this.#scope}`, async () => {
      refuseStrayResponse();
      const fresh = await newDevice();
      const device = await updateDevice(this.#scope, (stored) => stored ?? fresh);
      // A command that is signed and never sent gives the machine's name as a quorum has signed it.
      const [provider, { log, client }] = await Promise.all([
        this.#member.provider(),
        this.#clientOf(device).sign(null),
      ]);
      const salt = toHex(randomBytes(16));
      const nonce = signInNonce(HASHING.sha256, { log, member: this.#member.name, client, salt });
      const { redirectUri, arrivalUri, responseParameters, prompt } = this.#options;
      const request = { provider, nonce, client, salt, redirectUri, arrivalUri, responseParameters, prompt };
      return leaveForProvider(this.#scope, request);
    });
  }

  /** Asks the cluster whether the device's session still holds, and forgets the device if not. */
  async #confirm(device: Device): Promise<Session | undefined> {
    const client = this.#clientOf(device);
    if (!isOutlived(device, this.#clock())) {
      const { result: user } = await client.query(ME_QUERY);
      if (user !== null) return this.#sessionOf(device, client, user as User);
      try {
        if (device.offered !== undefined) return await this.#accept(device, client, device.offered);
      } catch (error) {
        if (Object(error).refused !== 'not-vouched') throw error;
      }
    }
    await forgetDevice(this.#scope, device);
    return undefined;
  }

  async #complete(returned: Returned, unused: Device): Promise<Session> {
    const { token, name } = await redeem(returned);
    const { issuer, audience } = returned.provider;
    const registration = { issuer, audience, redirectUri: returned.redirectUri };
    const device = { ...unused, signedInAt: this.#clock(), name, registration };
    const user = await this.#member.vouch(token, keyOf(device, this.#clock), returned.salt);
    // Store it first: a reload or another tab must not take the key for that of an ended session.
    await updateDevice(this.#scope, () => ({ ...device, offered: user }));
    return this.#accept(device, this.#clientOf(device), user);
  }

  /** Begins the session that the member has offered. Several tabs may do so at once. */
  async #accept(device: Device, client: Client, user: string): Promise<Session> {
    const accept: UsersCommand = { type: '$users.accept', member: this.#member.name, user };
    const { result } = await client.submit(accept);
    await updateDevice(this.#scope, () => ({ ...device, offered: undefined, memory: client.memory() }));
    return this.#sessionOf(device, client, result as User);
  }

  #clientOf(device: Device, changed: Partial<ClientOptions> = {}): Client {
    const memory = this.#clientOptions.memory ?? device.memory;
    return createClient({ ...this.#clientOptions, memory, key: keyOf(device, this.#clock), ...changed });
  }

  #sessionOf(device: Device, client: Client, user: User): Session {
    const { version, redirectUri } = this.#options;
    const signOut = async (options?: { readonly atProvider: boolean }): Promise<void> => {
      await forgetDevice(this.#scope, device);
      // The command means the same in every version of the rules, so an outdated page can sign out.
      const anyVersion =
        version === undefined
          ? client
          : this.#clientOf(device, { version: undefined, memory: client.memory() });
      if (!isOutlived(device, this.#clock()))
        await anyVersion.submit(SIGN_OUT).catch((error: unknown) => {
          // The client has signed for the version that it had last seen. The refusal has shown it the new one.
          if (Object(error).refused !== 'other-version') throw error;
          return anyVersion.submit(SIGN_OUT);
        });
      if (options?.atProvider === true)
        await leaveToSignOut(device.registration ?? { ...(await this.#member.provider()), redirectUri });
    };
    return { user, name: device.name, client, signOut };
  }
}
