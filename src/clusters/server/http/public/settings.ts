import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { SHOWN_TOPIC_PATTERN } from '../../../../proof/events.ts';
import { COMMAND_LIMIT } from '../../../../proof/signed-command.ts';

/** What a public listener shows, to whom, and how much. */
export interface PublicSettings {
  /** The pages and apps that may use it: `https://shop.example`, `capacitor://localhost`, `http://localhost:*` for any port, or `*`. Default: none. */
  readonly origins: readonly string[];
  /** The keys whose values anybody may read, by their first part: `['balance']`. True or `['*']` shows all. Default: what the rules declare, or none. */
  readonly values: boolean | readonly string[];
  /** The topics whose events anybody may follow: `['paid', 'user/*']`, or `['*']` for all. Default: what the rules declare, or none. */
  readonly topics?: readonly string[];
  /** `entries` shows who sent each message of the order, and its hash; `payloads` shows the messages too. Default: neither. */
  readonly record: false | 'entries' | 'payloads';
  /** The addresses or networks of proxies whose `X-Forwarded-For` is believed. Default: none. */
  readonly proxies: readonly string[];
  /** Requests per second for each address. Default 50. */
  readonly rate: number;
  /** Commands per second for each key. Default 10. */
  readonly keyRate: number;
  /** The longest command as JSON, up to 65,536. Default: what the rules declare, or 8,192. */
  readonly commandBytes: number;
}

export const PUBLIC_DEFAULT = {
  origins: [],
  values: false,
  topics: [],
  record: false,
  proxies: [],
  rate: 50,
  keyRate: 10,
  commandBytes: COMMAND_LIMIT.default,
} as const satisfies PublicSettings;

export const RATE_MAX = 1_000_000;
export const COMMAND_BYTES_MAX = COMMAND_LIMIT.max;

/** The most connections and open requests that one address may have at once, and the most commands in one list. */
export function atOnce({ rate }: PublicSettings): number {
  return Math.max(16, rate);
}

/**
 * Applies defaults, and validates the settings for JavaScript callers: a typo must not expose more data than intended.
 * @throws QuorumcastError ERR_CONFIG
 */
export function publicSettings(given: Partial<PublicSettings>): Required<PublicSettings> {
  const isList = (value: unknown): boolean =>
    Array.isArray(value) && value.every((one) => typeof one === 'string');
  const upTo = (max: number) => (value: unknown) =>
    Number.isInteger(value) && Number(value) >= 1 && Number(value) <= max;
  const take = <Name extends keyof PublicSettings>(
    name: Name,
    fits: (value: unknown) => boolean,
    what: string,
  ): Required<PublicSettings>[Name] => {
    const defaults: PublicSettings = PUBLIC_DEFAULT;
    const value = given[name] ?? defaults[name];
    if (fits(value)) return value as Required<PublicSettings>[Name];
    throw new QuorumcastError('ERR_CONFIG', `\`${name}\` of the public listener must be ${what}`, {
      hint: 'docs/clusters/reference/http.md#the-public-listener has its settings',
    });
  };
  return {
    origins: take('origins', isList, 'a list of texts'),
    values: take(
      'values',
      (value) => typeof value === 'boolean' || isList(value),
      'true, false or a list of texts',
    ),
    topics: take(
      'topics',
      (value) => isList(value) && (value as string[]).every((one) => SHOWN_TOPIC_PATTERN.test(one)),
      'a list of topics, each of which may end with *',
    ),
    record: take(
      'record',
      (value) => value === false || value === 'entries' || value === 'payloads',
      'false, "entries" or "payloads"',
    ),
    proxies: take('proxies', isList, 'a list of texts'),
    rate: take('rate', upTo(RATE_MAX), `a whole number from 1 to ${RATE_MAX}`),
    keyRate: take('keyRate', upTo(RATE_MAX), `a whole number from 1 to ${RATE_MAX}`),
    commandBytes: take(
      'commandBytes',
      upTo(COMMAND_BYTES_MAX),
      `a whole number from 1 to ${COMMAND_BYTES_MAX}`,
    ),
  };
}
