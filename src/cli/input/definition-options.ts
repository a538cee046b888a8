import type { NextClusterOptions } from '../../clusters/host/membership/definition/next.ts';
import { loadCard } from '../../clusters/host/membership/identity/card.ts';
import { usage } from '../shell/command-error.ts';
import { requireAddress } from './addresses.ts';
import { pathFrom } from './files.ts';

/**
 * The options that set a cluster definition's limits, its variant of reliable broadcast, and whether an epoch change
 * needs all members or only a quorum.
 */
export interface LimitOptions {
  readonly changes?: 'quorum' | 'all';
  readonly broadcast?: 'early' | 'classic';
  readonly payloadBytes?: number;
  readonly window?: number;
  readonly bytesPerSender?: number;
  readonly messagesPerInstance?: number;
}

/** The options that say how the next epoch differs from the present one. */
export interface ChangeOptions extends LimitOptions {
  readonly without?: readonly string[];
  readonly giveUp?: readonly string[];
  readonly address?: readonly string[];
  readonly url?: readonly string[];
  readonly withoutUrl?: readonly string[];
  readonly faulty?: number;
  readonly ordered?: boolean;
  readonly record?: boolean;
  /** Paths of rules files. `readChange` leaves them to its caller, which may know the versions in force. */
  readonly rules?: readonly string[];
}

/** Translates the options for `initCluster` and `nextCluster`. Those that were not given are left out. */
export function readLimits(
  options: LimitOptions,
): Pick<NextClusterOptions, 'changes' | 'broadcast' | 'limits'> {
  const { changes, broadcast, payloadBytes, window, bytesPerSender, messagesPerInstance } = options;
  return {
    ...(changes === undefined ? {} : { changes }),
    ...(broadcast === undefined ? {} : { broadcast }),
    limits: {
      ...(payloadBytes === undefined ? {} : { payloadBytes }),
      ...(window === undefined ? {} : { window }),
      ...(bytesPerSender === undefined ? {} : { bytesPerSender }),
      ...(messagesPerInstance === undefined ? {} : { messagesPerInstance }),
    },
  };
}

/** Loads the cards and translates the options for `nextCluster`. The caller adds the `recordKeys` that it knows. */
export async function readChange(
  cwd: string,
  cardFiles: readonly string[],
  options: ChangeOptions,
): Promise<NextClusterOptions> {
  return {
    cards: await Promise.all(cardFiles.map((path) => loadCard(pathFrom(cwd, path)))),
    without: options.without ?? [],
    givenUp: options.giveUp ?? [],
    addresses: addressesOf(options.address ?? []),
    urls: urlsOf(options),
    ...(options.faulty === undefined ? {} : { faulty: options.faulty }),
    ...(options.ordered === undefined ? {} : { ordered: options.ordered }),
    ...(options.record === undefined ? {} : { record: options.record }),
    ...readLimits(options),
  };
}

/** Parses "p3=URL". `--without-url` wins, so that it can be added to any command. */
function urlsOf({ url = [], withoutUrl = [] }: ChangeOptions): ReadonlyMap<string, string | null> {
  const urls = new Map<string, string | null>();
  for (const text of url) {
    const [, name, value = ''] = /^([^=:/]+)=(.*)$/s.exec(text) ?? [];
    if (name === undefined) throw usage('--url needs the name of a member', 'write --url NAME=https://HOST');
    if (urls.has(name)) throw usage(`--url names "${name}" twice`, 'a member has one URL');
    urls.set(name, value);
  }
  for (const name of withoutUrl) urls.set(name, null);
  return urls;
}

/** Parses "p3=HOST:PORT", repeated for each address. */
function addressesOf(given: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const addresses = new Map<string, string[]>();
  for (const text of given) {
    const at = text.indexOf('=');
    if (at < 1) throw usage(`"${text}" is not a valid address change`, 'write --address NAME=HOST:PORT');
    const name = text.slice(0, at);
    const address = text.slice(at + 1).toLowerCase();
    requireAddress(address);
    addresses.set(name, [...(addresses.get(name) ?? []), address]);
  }
  return addresses;
}
