import { NODE_LIMITS_DEFAULT, RETENTION_DEFAULT } from '../../host/options/defaults.ts';
import { PUBLIC_DEFAULT } from '../http/public/settings.ts';

/** The type of a setting in the config file. */
export type SettingValue = string | number | boolean | readonly string[] | Readonly<Record<string, unknown>>;

/** One setting with its names in the file, the environment and on the command line. */
export interface Setting {
  /** Path in the file, with dots. */
  readonly key: string;
  readonly env: string;
  /** The flag of `quorumcast run` and `quorumcast doctor`; undefined if there is none. */
  readonly flag?: string;
  /** What `--help` shows after the flag: `<required>` or `[optional]`. */
  readonly argument?: string;
  readonly help?: string;
  /** If present, `--no-FLAG` sets the value false, and this is its help. */
  readonly helpOff?: string;
  /** Whether the flag may be repeated, to give a list. */
  readonly repeats?: boolean;
  /**
   * Whether the value is a path. It is resolved against the config file's folder, or for a flag or variable against the
   * working directory.
   */
  readonly path?: boolean;
  /** The value if it is not set. */
  readonly default?: SettingValue;
}

/**
 * All settings. Flags, variables and the keys of `Config` follow from this table, and `configSchema` defines the values. Every
 * command loads this file for its flags, so it must import little.
 */
export const SETTINGS: readonly Setting[] = [
  {
    key: 'cluster',
    env: 'QUORUMCAST_CLUSTER',
    flag: '--cluster',
    argument: '<file>',
    help: 'the cluster definition; default cluster.json',
    path: true,
    default: 'cluster.json',
  },
  {
    key: 'identity',
    env: 'QUORUMCAST_IDENTITY',
    flag: '--identity',
    argument: '<file>',
    help: 'the key file of this member',
    path: true,
  },
  {
    key: 'coin',
    env: 'QUORUMCAST_COIN',
    flag: '--coin',
    argument: '<file>',
    help: 'share of the common coin, if there is one',
    path: true,
  },
  {
    key: 'dataDir',
    env: 'QUORUMCAST_DATA_DIR',
    flag: '--data-dir',
    argument: '<dir>',
    help: 'folder of the log; default .quorumcast',
    helpOff: 'keep everything in memory',
    path: true,
    default: '.quorumcast',
  },
  { key: 'supervised', env: 'QUORUMCAST_SUPERVISED' },
  {
    key: 'history',
    env: 'QUORUMCAST_HISTORY',
    flag: '--history',
    argument: '[available]',
    help: 'download all earlier epochs before the first start in a running cluster, or those that are not lost',
    default: false,
  },
  {
    key: 'historyFor',
    env: 'QUORUMCAST_HISTORY_FOR',
    flag: '--history-for',
    argument: '<names>',
    help: 'new members that may download earlier epochs here; all or none; default all',
    default: 'all',
  },
  {
    key: 'fromBackup',
    env: 'QUORUMCAST_FROM_BACKUP',
    flag: '--from-backup',
    argument: '<dir>',
    help: 'a backup of any member, from which missing states and record entries are restored',
    path: true,
  },
  {
    key: 'pastEpochs',
    env: 'QUORUMCAST_PAST_EPOCHS',
    flag: '--past-epochs',
    argument: '<what>',
    help: '`drop` their logs under retention, or `keep` them; default: drop in new data directories',
  },
  {
    key: 'expiredHistory',
    env: 'QUORUMCAST_EXPIRED_HISTORY',
    flag: '--expired-history',
    argument: '<what>',
    help: "`drop` the machines' history at the age limit, or `keep` it; default: drop in new data directories",
  },
  {
    key: 'archive',
    env: 'QUORUMCAST_ARCHIVE',
    flag: '--archive',
    argument: '<dir>',
    help: 'a folder of `record export`, from which gaps in the record are filled',
    path: true,
  },
  {
    key: 'machines',
    env: 'QUORUMCAST_MACHINES',
    flag: '--machine',
    argument: '<file>',
    help: 'run the state machine whose rules this module exports; repeatable',
    repeats: true,
    path: true,
  },
  {
    key: 'listen',
    env: 'QUORUMCAST_LISTEN',
    flag: '--listen',
    argument: '<host:port>',
    help: 'address for peers; default: the port of its first address in the definition',
  },
  {
    key: 'http.listen',
    env: 'QUORUMCAST_HTTP_LISTEN',
    flag: '--http',
    argument: '<host:port>',
    help: 'address of the HTTP API; default 127.0.0.1:7480',
    helpOff: 'no HTTP API',
    default: '127.0.0.1:7480',
  },
  {
    key: 'http.tokenFile',
    env: 'QUORUMCAST_TOKEN_FILE',
    flag: '--token-file',
    argument: '<file>',
    help: 'a lasting token of the HTTP API; default on loopback: a new one in DATA_DIR/http/token',
    path: true,
  },
  {
    key: 'http.allowedHosts',
    env: 'QUORUMCAST_ALLOWED_HOSTS',
    flag: '--allowed-hosts',
    argument: '<names>',
    help: 'more host names of the HTTP API, with commas',
  },
  {
    key: 'public.listen',
    env: 'QUORUMCAST_PUBLIC_LISTEN',
    flag: '--public',
    argument: '<host:port>',
    help: 'serve clients with their own keys here; default: nowhere',
    default: false,
  },
  {
    key: 'public.origins',
    env: 'QUORUMCAST_PUBLIC_ORIGINS',
    flag: '--public-origins',
    argument: '<origins>',
    help: 'origins that may use the public listener, with commas, or *',
  },
  {
    key: 'public.values',
    env: 'QUORUMCAST_PUBLIC_VALUES',
    flag: '--public-values',
    argument: '<parts>',
    help: 'keys that anybody may read, by first part, or *; default: as the rules declare',
  },
  {
    key: 'public.topics',
    env: 'QUORUMCAST_PUBLIC_TOPICS',
    flag: '--public-topics',
    argument: '<topics>',
    help: 'events that anybody may follow: paid,user/* or *; default: as the rules declare',
  },
  {
    key: 'public.record',
    env: 'QUORUMCAST_PUBLIC_RECORD',
    flag: '--public-record',
    argument: '<what>',
    help: 'show the order to anybody: entries or payloads',
    default: false,
  },
  {
    key: 'public.proxies',
    env: 'QUORUMCAST_PUBLIC_PROXIES',
    flag: '--public-proxies',
    argument: '<addresses>',
    help: 'proxies whose X-Forwarded-For counts',
  },
  { key: 'public.rate', env: 'QUORUMCAST_PUBLIC_RATE', default: PUBLIC_DEFAULT.rate },
  { key: 'public.keyRate', env: 'QUORUMCAST_PUBLIC_KEY_RATE', default: PUBLIC_DEFAULT.keyRate },
  {
    key: 'public.commandBytes',
    env: 'QUORUMCAST_PUBLIC_COMMAND_BYTES',
  },
  { key: 'signIn.issuer', env: 'QUORUMCAST_SIGN_IN_ISSUER' },
  { key: 'signIn.audience', env: 'QUORUMCAST_SIGN_IN_AUDIENCE' },
  { key: 'signIn.secretFile', env: 'QUORUMCAST_SIGN_IN_SECRET_FILE', path: true },
  { key: 'signIn.roles', env: 'QUORUMCAST_SIGN_IN_ROLES' },
  { key: 'signIn.rolesClaim', env: 'QUORUMCAST_SIGN_IN_ROLES_CLAIM' },
  { key: 'signIn.require', env: 'QUORUMCAST_SIGN_IN_REQUIRE' },
  { key: 'signIn.subjectClaim', env: 'QUORUMCAST_SIGN_IN_SUBJECT_CLAIM' },
  { key: 'signIn.scopes', env: 'QUORUMCAST_SIGN_IN_SCOPES' },
  { key: 'signIn.sessionSeconds', env: 'QUORUMCAST_SIGN_IN_SESSION_SECONDS' },
  { key: 'signIn.maxAuthAgeSeconds', env: 'QUORUMCAST_SIGN_IN_MAX_AUTH_AGE_SECONDS' },
  { key: 'signIn.shareClaims', env: 'QUORUMCAST_SIGN_IN_SHARE_CLAIMS' },
  { key: 'signIn.publicClientSecret', env: 'QUORUMCAST_SIGN_IN_PUBLIC_CLIENT_SECRET' },
  { key: 'signIn.firstIssuer', env: 'QUORUMCAST_SIGN_IN_FIRST_ISSUER' },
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
    argument: '<size>',
    help: 'size of the log; `all` keeps everything; default 1GiB',
    default: RETENTION_DEFAULT.bytes,
  },
  { key: 'retention.messages', env: 'QUORUMCAST_RETENTION_MESSAGES' },
  { key: 'retention.ageSeconds', env: 'QUORUMCAST_RETENTION_AGE_SECONDS' },
  {
    key: 'retention.laggardBytes',
    env: 'QUORUMCAST_RETENTION_LAGGARD_BYTES',
    default: RETENTION_DEFAULT.laggardBytes,
  },
  { key: 'keepMs', env: 'QUORUMCAST_KEEP_MS' },
  { key: 'quotaBytes', env: 'QUORUMCAST_QUOTA_BYTES' },
  {
    key: 'log.level',
    env: 'QUORUMCAST_LOG_LEVEL',
    flag: '--log-level',
    argument: '<level>',
    help: 'debug, info, warn, error or silent; default info',
    default: 'info',
  },
  {
    key: 'log.format',
    env: 'QUORUMCAST_LOG_FORMAT',
    flag: '--log-format',
    argument: '<format>',
    help: 'auto, json or pretty; default auto',
    default: 'auto',
  },
];

/** Variables of the environment that are not settings of a node. */
export const OTHER_VARIABLES: readonly string[] = ['QUORUMCAST_CONFIG', 'QUORUMCAST_HTTP'];
