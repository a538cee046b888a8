import * as v from 'valibot';
import { NODE_LIMITS_DEFAULT } from '../../host/options/options.ts';
import { RETENTION_DEFAULT } from '../../host/options/store-notices.ts';
import { PUBLIC_DEFAULT } from '../http/public/settings.ts';
import { type ConfigFile, configSchema } from './schema.ts';

/** The type of a setting in the config file. */
export type SettingValue = string | number | boolean | readonly string[];

/** One setting with its names in the file, the environment and on the command line. */
export interface Setting {
  /** Path in the file, with dots. */
  readonly key: string;
  readonly env: string;
  /** The flag of `quorumcast run`; undefined if there is none. */
  readonly flag?: string;
  /** Whether it is a path, to be resolved relative to its source. */
  readonly path?: boolean;
  /** The value if it is not set. */
  readonly default?: SettingValue;
}

/** All settings. The schema of the file defines their values. */
export const SETTINGS: readonly Setting[] = [
  {
    key: 'cluster',
    env: 'QUORUMCAST_CLUSTER',
    flag: '--cluster',
    path: true,
    default: 'cluster.json',
  },
  { key: 'identity', env: 'QUORUMCAST_IDENTITY', flag: '--identity', path: true },
  { key: 'coin', env: 'QUORUMCAST_COIN', flag: '--coin', path: true },
  {
    key: 'dataDir',
    env: 'QUORUMCAST_DATA_DIR',
    flag: '--data-dir',
    path: true,
    default: '.quorumcast',
  },
  { key: 'history', env: 'QUORUMCAST_HISTORY', flag: '--history', default: false },
  { key: 'historyFor', env: 'QUORUMCAST_HISTORY_FOR', flag: '--history-for', default: 'all' },
  { key: 'fromBackup', env: 'QUORUMCAST_FROM_BACKUP', flag: '--from-backup', path: true },
  { key: 'pastEpochs', env: 'QUORUMCAST_PAST_EPOCHS', flag: '--past-epochs' },
  { key: 'archive', env: 'QUORUMCAST_ARCHIVE', flag: '--archive', path: true },
  { key: 'machines', env: 'QUORUMCAST_MACHINES', flag: '--machine', path: true },
  { key: 'listen', env: 'QUORUMCAST_LISTEN', flag: '--listen' },
  { key: 'http.listen', env: 'QUORUMCAST_HTTP_LISTEN', flag: '--http', default: '127.0.0.1:7480' },
  { key: 'http.tokenFile', env: 'QUORUMCAST_TOKEN_FILE', flag: '--token-file', path: true },
  { key: 'http.allowedHosts', env: 'QUORUMCAST_ALLOWED_HOSTS', flag: '--allowed-hosts' },
  { key: 'public.listen', env: 'QUORUMCAST_PUBLIC_LISTEN', flag: '--public', default: false },
  { key: 'public.origins', env: 'QUORUMCAST_PUBLIC_ORIGINS', flag: '--public-origins' },
  { key: 'public.values', env: 'QUORUMCAST_PUBLIC_VALUES', flag: '--public-values', default: false },
  { key: 'public.record', env: 'QUORUMCAST_PUBLIC_RECORD', flag: '--public-record', default: false },
  { key: 'public.proxies', env: 'QUORUMCAST_PUBLIC_PROXIES', flag: '--public-proxies' },
  { key: 'public.rate', env: 'QUORUMCAST_PUBLIC_RATE', default: PUBLIC_DEFAULT.rate },
  { key: 'public.keyRate', env: 'QUORUMCAST_PUBLIC_KEY_RATE', default: PUBLIC_DEFAULT.keyRate },
  {
    key: 'public.commandBytes',
    env: 'QUORUMCAST_PUBLIC_COMMAND_BYTES',
    default: PUBLIC_DEFAULT.commandBytes,
  },
  {
    key: 'limits.bufferedBytesPerPeer',
    env: 'QUORUMCAST_BUFFERED_BYTES_PER_PEER',
    default: NODE_LIMITS_DEFAULT.bufferedBytesPerPeer,
  },
  {
    key: 'limits.pendingBytes',
    env: 'QUORUMCAST_PENDING_BYTES',
    default: NODE_LIMITS_DEFAULT.pendingBytes,
  },
  {
    key: 'limits.backlogMessages',
    env: 'QUORUMCAST_BACKLOG_MESSAGES',
    default: NODE_LIMITS_DEFAULT.backlogMessages,
  },
  {
    key: 'retention.bytes',
    env: 'QUORUMCAST_RETENTION_BYTES',
    flag: '--retention',
    default: RETENTION_DEFAULT.bytes,
  },
  { key: 'retention.messages', env: 'QUORUMCAST_RETENTION_MESSAGES' },
  { key: 'retention.ageSeconds', env: 'QUORUMCAST_RETENTION_AGE_SECONDS' },
  {
    key: 'retention.laggardBytes',
    env: 'QUORUMCAST_RETENTION_LAGGARD_BYTES',
    default: RETENTION_DEFAULT.laggardBytes,
  },
  { key: 'log.level', env: 'QUORUMCAST_LOG_LEVEL', flag: '--log-level', default: 'info' },
  { key: 'log.format', env: 'QUORUMCAST_LOG_FORMAT', flag: '--log-format', default: 'auto' },
];

/** Variables of the environment that are not settings of a node. */
export const OTHER_VARIABLES: readonly string[] = ['QUORUMCAST_CONFIG', 'QUORUMCAST_HTTP'];

/** The value of a setting in a file; undefined if there is none. */
export function valueInFile(file: ConfigFile, { key }: Setting): SettingValue | undefined {
  let value: unknown = file;
  for (const step of key.split('.')) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = (value as Readonly<Record<string, unknown>>)[step];
  }
  return value as SettingValue | undefined;
}

/** Parses the text of a flag or variable. Returns the value, or the error. */
export function parseSetting(
  { key }: Setting,
  text: string,
): { readonly value: SettingValue } | { readonly problem: string } {
  const schema = schemaOf(key);
  // The schema expects other types than strings: tries all possible conversions.
  const readings: unknown[] = [text, text.split(',')];
  if (text === 'false' || text === 'off') readings.unshift(false);
  if (text === 'true' || text === 'on') readings.unshift(true);
  if (/^\d{1,15}$/.test(text)) readings.unshift(Number(text));
  const issues: v.BaseIssue<unknown>[] = [];
  for (const reading of readings) {
    const result = v.safeParse(schema, reading);
    if (result.success) return { value: result.output as SettingValue };
    issues.push(result.issues[0]);
  }
  // An error for a value of the right type is the most helpful one.
  const [issue] = issues.toSorted((a, b) => Number(isOfType(b)) - Number(isOfType(a)));
  return { problem: issue === undefined ? '' : describe(issue) };
}

function isOfType({ kind }: v.BaseIssue<unknown>): boolean {
  return kind === 'validation';
}

function describe(issue: v.BaseIssue<unknown>): string {
  const subIssue = issue.issues?.find(({ kind }) => kind === 'validation');
  if (subIssue !== undefined) return subIssue.message;
  if (issue.kind === 'validation') return issue.message;
  const expected = issue.expected === 'number' ? 'a number' : (issue.expected ?? 'something else');
  return `must be ${expected.replaceAll(/[()"]/g, '').replaceAll(' | ', ', ')}, not ${JSON.stringify(issue.input)}`;
}

function schemaOf(key: string): v.GenericSchema {
  let schema: v.GenericSchema = configSchema;
  for (const step of key.split('.')) {
    const { entries } = unwrap(schema) as unknown as { entries: Readonly<Record<string, v.GenericSchema>> };
    schema = entries[step] ?? v.never();
  }
  return unwrap(schema);
}

function unwrap(schema: v.GenericSchema): v.GenericSchema {
  return 'wrapped' in schema ? (schema.wrapped as v.GenericSchema) : schema;
}
