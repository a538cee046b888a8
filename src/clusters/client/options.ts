import { checkCall } from '../../base/call-options.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { ClientKey } from '../../keys/key.ts';
import { COMMAND_LIFE_MS_MAX } from '../../proof/signed-command.ts';
import { encodeValue } from '../../proof/trie/value.ts';
import type { NamedUrl } from './directory.ts';
import type { Fetch } from './requests/endpoint.ts';
import type { ClientOptions, Fault } from './types.ts';

/** What `Members` needs of a client's options. */
export interface MembersOptions {
  readonly urls: readonly NamedUrl[];
  readonly fetch: Fetch | undefined;
  /** The `fetch` for URLs from definitions; undefined if the client does not learn them. */
  readonly learnedFetch: Fetch | undefined;
  readonly patienceMs: number;
  readonly timeoutMs: number;
  readonly onFault: ((fault: Fault) => void) | undefined;
}

/** The options of a client, checked and with their defaults. */
export interface Settings extends MembersOptions {
  readonly digest: string;
  readonly machine: string;
  readonly version: number | undefined;
  readonly lifetimeMs: number;
  readonly maxAgeMs: number;
  readonly clock: () => number;
  readonly onConnection: ClientOptions['onConnection'];
  /** True if the program has set a timeout, and has no other way to learn of an outage than an error of `events`. */
  readonly eventsFailInOutage: boolean;
}

export const DEFAULT_MS = { patienceMs: 2_000, timeoutMs: 30_000, lifetimeMs: 60_000, maxAgeMs: 30_000 };
export const OPTIONS = [
  'digest',
  'urls',
  'learnUrls',
  'machine',
  'version',
  'key',
  'onFault',
  'onConnection',
  'memory',
  'clock',
  'fetch',
  ...Object.keys(DEFAULT_MS),
];
/** A timer with a longer delay than this fires immediately. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

/** @throws QuorumcastError ERR_USAGE */
export function settingsOf(options: ClientOptions): Settings {
  checkCall('createClient', options, OPTIONS);
  const { digest, machine = 'state', version, key, clock = Date.now, fetch, onFault, onConnection } = options;
  if (typeof digest !== 'string' || !/^[0-9a-f]{64}$/i.test(digest))
    throw usage(
      'the option digest must have 64 hexadecimal digits',
      '`quorumcast cluster show --json` prints them; the short form is too short to be secure',
    );
  if (typeof machine !== 'string' || !/^[a-z0-9-]{1,32}$/.test(machine))
    throw usage('a machine name must have 1 to 32 characters from a-z, 0-9 and "-"');
  if (version !== undefined && !(Number.isInteger(version) && version >= 1 && version <= 0xffff))
    throw usage('the option version must be a rules version, starting at 1');
  for (const [name, value] of Object.entries({ clock, fetch, onFault, onConnection }))
    if (value !== undefined && value !== null && typeof value !== 'function')
      throw usage(`the option ${name} must be a function`);
  if (key !== undefined && !isKey(key))
    throw usage('the option key is not a signing key', 'use `generateKey()` or `loadKey(text)`');
  const ms = (name: keyof typeof DEFAULT_MS, max: number): number =>
    duration(name, options[name] ?? DEFAULT_MS[name], max);
  return {
    digest: digest.toLowerCase(),
    urls: urlsOf(options.urls),
    learnedFetch: learnedFetchOf(options.learnUrls),
    machine,
    version,
    clock,
    fetch,
    onFault,
    onConnection,
    eventsFailInOutage: Boolean(options.timeoutMs) && !onConnection,
    patienceMs: ms('patienceMs', TIMER_MS_MAX),
    timeoutMs: ms('timeoutMs', TIMER_MS_MAX),
    lifetimeMs: ms('lifetimeMs', COMMAND_LIFE_MS_MAX),
    maxAgeMs: ms('maxAgeMs', Number.POSITIVE_INFINITY),
  };
}

/** @throws QuorumcastError ERR_USAGE */
export function duration(name: string, value: unknown, max: number): number {
  if (typeof value === 'number' && value > 0 && value <= max) return value;
  throw usage(`the option ${name} must be a number of milliseconds above 0, and at most ${max}`);
}

function learnedFetchOf(option: ClientOptions['learnUrls']): Fetch | undefined {
  if (option === undefined || option === false) return undefined;
  const send = option === true ? undefined : option?.fetch;
  if (option !== true && (typeof send !== 'function' || Object.keys(option).length > 1))
    throw usage('the option learnUrls must be true, false or { fetch }');
  // A member could name the origin of the page, to which a browser would send the user's cookies.
  const anonymous = { credentials: 'omit' } as const;
  return (url, init) => (send ?? fetch)(url, { ...init, ...anonymous });
}

function urlsOf(given: ClientOptions['urls']): Settings['urls'] {
  const named = typeof given === 'object' && given !== null ? Object.entries(given) : [];
  if (named.length === 0)
    throw usage(
      'the option urls must be a list of URLs, or an object that maps names to URLs',
      'name more than f members',
    );
  const urls = named.map(([name, text]) => {
    const url = baseOf(name, text);
    return [Array.isArray(given) ? url : name, url] as const;
  });
  // A member that is listed twice would have two votes where the client counts what members say.
  if (new Set(urls.map(([, url]) => url)).size < urls.length) throw usage('the option urls has a URL twice');
  return urls;
}

function baseOf(name: string, text: string): string {
  try {
    const { protocol, origin, pathname, search, username, password } = new URL(text);
    if (/^https?:$/.test(protocol) && search + username + password === '')
      return origin + pathname.replace(/\/$/, '');
  } catch {
    // The error below does not quote the text, which may have a password.
  }
  throw usage(
    `urls[${name}] is not a valid URL for a member`,
    'write it as https://acme.example, without a query or a password',
  );
}

export function isKey(key: ClientKey): boolean {
  return typeof key?.sign === 'function' && /^[0-9a-f]{64}$/.test(key.publicKey);
}

/**
 * Copies a value through the encoding that members hash. This also rejects `1e999`, which parses as Infinity and would
 * pass for null.
 */
export function copyOf(value: unknown): unknown {
  return JSON.parse(encodeValue(value));
}

/** Runs the check of an argument. @throws QuorumcastError ERR_USAGE */
export function argument<Value>(name: string, check: () => Value): Value {
  try {
    return check();
  } catch (error) {
    throw usage(`the ${name} is invalid: ${(error as Error).message}`);
  }
}

export function usage(message: string, hint = ''): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}
