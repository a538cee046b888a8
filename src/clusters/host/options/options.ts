import { fileURLToPath } from 'node:url';
import * as v from 'valibot';
import { parseBytes } from '../../../base/text.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { suggestName } from '../../../node/calls/events.ts';
import { KEEPING_RANGE, type Keeping } from '../../../node/engine/backlog/renewing-quota.ts';
import { ClusterDefinition } from '../membership/definition/definition.ts';
import { Identity, nameField } from '../membership/identity/identity.ts';
import type { Logger, NodeLimits, NodeOptions } from './api.ts';
import { NODE_LIMITS_DEFAULT, RETENTION_DEFAULT } from './defaults.ts';

const OPTIONS: readonly string[] = [
  'cluster',
  'identity',
  'coin',
  'nextIdentity',
  'listen',
  'dataDir',
  'history',
  'historyFor',
  'archive',
  'fromBackup',
  'validate',
  'validateValue',
  'limits',
  'retention',
  'keepMs',
  'quotaBytes',
  'pastEpochs',
  'expiredHistory',
  'logger',
  'signal',
] satisfies (keyof NodeOptions)[];

const LEVELS: readonly (keyof Logger)[] = ['debug', 'info', 'warn', 'error'];

/**
 * Validates options at run time, for callers without type checking.
 * @throws QuorumcastError ERR_CONFIG, naming the option
 */
export function checkOptions(options: NodeOptions): void {
  if (!isObject(options)) {
    throw wrong(
      'createNode takes one object',
      'the minimum is { cluster: "cluster.json", identity: "name.key" }',
    );
  }
  checkNames('option', Object.keys(options), OPTIONS);
  const { cluster, identity, listen, dataDir, validate, validateValue, logger, signal } = options;
  checkSource('cluster', cluster, cluster instanceof ClusterDefinition, 'a cluster definition');
  checkSource('identity', identity, identity instanceof Identity, 'an identity');
  const { coin } = options;
  if (coin !== undefined && !isUrl(coin) && (typeof coin !== 'string' || coin === '')) {
    throw wrong("`coin` must be the path of the file with this member's share of the common coin");
  }
  if (listen !== undefined && typeof listen !== 'string')
    throw wrong('`listen` must be a string of the form HOST:PORT');
  if (dataDir !== undefined && dataDir !== false && (typeof dataDir !== 'string' || dataDir === '')) {
    throw wrong('`dataDir` must be the path of a folder, or false to keep everything in memory');
  }
  const { history } = options;
  if (history !== undefined && typeof history !== 'boolean' && history !== 'available')
    throw wrong("`history` must be true, false or 'available'");
  if (history !== undefined && history !== false && dataDir === false)
    throw wrong('`history` needs a data directory: earlier epochs are not kept in memory');
  checkHistoryFor(options.historyFor);
  const { archive, fromBackup } = options;
  if (fromBackup !== undefined && !isUrl(fromBackup) && (typeof fromBackup !== 'string' || fromBackup === ''))
    throw wrong('`fromBackup` must be the path of a folder that `quorumcast backup` has written');
  if (archive !== undefined && !isUrl(archive) && (typeof archive !== 'string' || archive === ''))
    throw wrong('`archive` must be the path of a folder that `quorumcast record export` has written');
  for (const [name, check] of Object.entries({ validate, validateValue })) {
    if (check === undefined || typeof check === 'function') continue;
    throw wrong(`\`${name}\` must be a function that returns true or false`);
  }
  if (logger !== undefined && logger !== false && !isLogger(logger)) {
    throw wrong(`\`logger\` must be false, or have the functions ${LEVELS.join(', ')}`);
  }
  if (signal !== undefined && !(isObject(signal) && 'aborted' in signal))
    throw wrong('`signal` must be an AbortSignal');
  if (options.limits !== undefined && !isObject(options.limits)) throw wrong('`limits` must be an object');
  for (const name of ['pastEpochs', 'expiredHistory'] as const)
    if (![undefined, 'keep', 'drop'].includes(options[name]))
      throw wrong(`\`${name}\` must be 'keep' or 'drop'`);
  keepingOf(options);
  const { retention } = options;
  if (retention === undefined) return;
  if (!isObject(retention)) throw wrong('`retention` must be an object');
  checkNames('retention limit', Object.keys(retention), Object.keys(RETENTION_DEFAULT));
}

/** Returns undefined without `keepMs`. @throws QuorumcastError ERR_CONFIG */
export function keepingOf({ keepMs, quotaBytes, dataDir }: NodeOptions): Keeping | undefined {
  if (keepMs === undefined && quotaBytes === undefined) return undefined;
  if (keepMs === undefined || quotaBytes === undefined || dataDir === false)
    throw wrong('`keepMs` and `quotaBytes` need each other, and a data directory');
  const keeping = { keepMs, quotaBytes };
  for (const name of ['keepMs', 'quotaBytes'] as const) {
    const [value, [least, most]] = [keeping[name], KEEPING_RANGE[name]];
    if (!Number.isInteger(value) || value < least || value > most)
      throw wrong(`\`${name}\` must be an integer from ${least} to ${most}, not ${String(value)}`);
  }
  return keeping;
}

function checkHistoryFor(given: unknown): void {
  if (given === undefined || given === 'all' || given === 'none') return;
  if (!v.is(v.array(nameField), given))
    throw wrong("`historyFor` must be 'all', 'none', or a list of member names");
}

/**
 * Fills in defaults for the limits that are not given.
 * @throws QuorumcastError ERR_CONFIG for unknown names and values out of range
 */
export function limitsOf(given: NodeOptions['limits'] = {}): NodeLimits {
  checkNames('limit', Object.keys(given), Object.keys(NODE_LIMITS_DEFAULT));
  const limits = { ...NODE_LIMITS_DEFAULT };
  for (const name of Object.keys(given) as (keyof NodeLimits)[]) {
    const written = given[name];
    const value = typeof written === 'string' && name.includes('Bytes') ? parseBytes(written) : written;
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 1) {
      throw wrong(`\`limits.${name}\` must be an integer, at least 1, not ${String(written)}`);
    }
    limits[name] = value;
  }
  return limits;
}

/** The path that a text or a file: URL names. @throws QuorumcastError ERR_CONFIG */
export function pathOf(given: string | URL): string {
  if (typeof given === 'string') return given;
  if (given.protocol === 'file:') return fileURLToPath(given);
  throw wrong(`${given.href} is not a file: fetch it, and pass its contents`);
}

function checkSource(name: string, given: unknown, isParsed: boolean, what: string): void {
  if (isParsed || isUrl(given) || (typeof given === 'string' && given !== '')) return;
  throw wrong(`createNode needs \`${name}\`: ${what}, or the path of its file`);
}

function checkNames(what: string, names: readonly string[], known: readonly string[]): void {
  for (const name of names) {
    if (known.includes(name)) continue;
    throw wrong(`unknown ${what} "${name}"`, suggestName(name, known));
  }
}

function isLogger(given: unknown): given is Logger {
  return isObject(given) && LEVELS.every((level) => typeof Reflect.get(given, level) === 'function');
}

/** Works for URLs of any realm. */
function isUrl(given: unknown): given is URL {
  return isObject(given) && 'href' in given && 'protocol' in given;
}

function isObject(given: unknown): given is object {
  return typeof given === 'object' && given !== null;
}

function wrong(message: string, hint = ''): QuorumcastError {
  return new QuorumcastError('ERR_CONFIG', message, { hint });
}

/** The logger of a node; undefined if it has none. */
export function loggerOf({ logger }: NodeOptions): Logger | undefined {
  return logger === false ? undefined : logger;
}
