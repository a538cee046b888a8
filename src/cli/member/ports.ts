import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { codeOf } from '../../base/realm.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { requireMember } from '../../clusters/host/membership/definition/signatures.ts';
import type { Identity } from '../../clusters/host/membership/identity/identity.ts';
import {
  type Address,
  formatAddress,
  listenHost,
  parseAddress,
} from '../../clusters/host/platform/address.ts';
import { listenAddress } from '../../clusters/host/ports/links.ts';
import { describeListenError } from '../../clusters/host/transport/acceptor.ts';
import type { Config, LoadedConfig } from '../../clusters/server/config/load.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { CommandError } from '../shell/command-error.ts';
import { holderOf } from './port-holder.ts';

const LOOPBACK = '127.0.0.1';
const HIGHEST = 65_535;
/** How many ports are scanned in the search for a free range. */
const TRIED_MAX = 2_000;
const ROWS_TRIED_MAX = 50;

/** The system's error code if this process cannot listen there; undefined if it can. */
export async function listenError(host: string, port: number): Promise<string | undefined> {
  try {
    await closed(await listening(host, port));
    return undefined;
  } catch (error) {
    return error instanceof Error && 'code' in error ? String(error.code) : String(error);
  }
}

/** Whether a loopback port is free now. */
export async function isPortFree(port: number): Promise<boolean> {
  return (await listenError(LOOPBACK, port)) === undefined;
}

/** The first of `length` consecutive free ports, starting the search at `from`; undefined if there are none nearby. */
export async function freeRow(from: number, length: number, host = LOOPBACK): Promise<number | undefined> {
  let first = from;
  for (let port = from; port <= Math.min(HIGHEST, from + TRIED_MAX); port += 1) {
    if ((await listenError(host, port)) !== undefined) first = port + 1;
    else if (port - first + 1 === length) return first;
  }
  return undefined;
}

/**
 * Consecutive free loopback ports, which stay free until their owners listen there, and while those restart: they lie outside
 * the range that the system assigns and below the fixed ports of `test/released`, and no other call in any process returns them
 * while this process runs.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  for (let tried = 0; tried < ROWS_TRIED_MAX; tried += 1) {
    const first = randomInt(10_000, 24_000);
    const row = Array.from({ length: count }, (_, i) => first + i);
    if (await reserve(row)) return row;
  }
  throw new CommandError('ERR_ADDRESS_IN_USE', `could not find ${count} consecutive free ports`);
}

/**
 * Reserves all of these loopback ports, or none if one is reserved or in use. The lock is the UDP port of the same number, which
 * the system releases when this process ends. Where UDP is not allowed, there is no lock.
 */
export async function reserve(ports: readonly number[]): Promise<boolean> {
  const locks = [];
  for (const port of ports) {
    const lock = createSocket('udp4').unref();
    locks.push(lock);
    const isTaken = await once(lock.bind({ address: LOOPBACK, port, exclusive: true }), 'listening').then(
      () => false,
      (error: unknown) => codeOf(error) === 'EADDRINUSE',
    );
    if (!isTaken && (await isPortFree(port))) continue;
    for (const held of locks) held.close();
    return false;
  }
  return true;
}

async function listening(host: string, port: number): Promise<Server> {
  const server = createServer();
  server.listen({ host: listenHost(host), port });
  await once(server, 'listening');
  return server;
}

function closed(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

type Key = 'listen' | 'http.listen' | 'public.listen';

const EVERY_HOST: readonly string[] = ['::', '0.0.0.0'];

/** Whether listening on one of these addresses excludes listening on the other. */
export function isSamePort(one: Address, other: Address | undefined): boolean {
  if (one.port === 0 || one.port !== other?.port) return false;
  return one.host === other.host || [one.host, other.host].some((host) => EVERY_HOST.includes(host));
}

/** @throws CommandError ERR_CONFIG if a member would listen twice on one port: for its peers and for HTTP */
export function requireTwoPorts(
  { listen, http }: Config,
  cluster: ClusterDefinition,
  { name }: Pick<Identity, 'name'>,
): void {
  const self = cluster.memberNamed(name);
  if (self === undefined || http.listen === false) return;
  const [peers, own] = [listenAddress(listen, cluster, self.id), parseAddress(http.listen)];
  if (!isSamePort(peers, own)) return;
  throw new CommandError('ERR_CONFIG', `port ${peers.port} is set for HTTP and for the other members`, {
    hint: 'choose another port for HTTP: --http, or "http": { "listen": "127.0.0.1:7480" }',
  });
}

/** Fails early, before the node is started. @throws CommandError ERR_ADDRESS_IN_USE */
export async function requireHttpPort(loaded: LoadedConfig, { name }: Pick<Identity, 'name'>): Promise<void> {
  const { listen } = loaded.config.http;
  const address = listen === false ? undefined : parseAddress(listen);
  if (address === undefined || address.port === 0) return;
  if ((await listenError(address.host, address.port)) !== 'EADDRINUSE') return;
  throw await busy('http.listen', loaded, formatAddress(address), undefined, name);
}

/**
 * Listens on all ports that this member of `cluster` needs, so that they are free when it starts. Resolves to the function that
 * releases them.
 * @throws CommandError ERR_ADDRESS_IN_USE, ERR_LISTEN
 */
export async function holdPorts(
  loaded: LoadedConfig,
  cluster: ClusterDefinition,
  identity: Identity,
): Promise<() => Promise<unknown>> {
  const { config } = loaded;
  requireTwoPorts(config, cluster, identity);
  const addresses = [
    ['listen', listenAddress(config.listen, cluster, requireMember(cluster, identity).id)],
    ['http.listen', parseAddress(config.http.listen || '')],
    ['public.listen', parseAddress(config.public.listen || '')],
  ] as const;
  const held: Server[] = [];
  const release = (): Promise<unknown> => Promise.all(held.splice(0).map(closed));
  for (const [key, address] of addresses) {
    if (address === undefined || address.port === 0) continue;
    try {
      held.push((await listening(address.host, address.port)).on('connection', (socket) => socket.destroy()));
    } catch (cause) {
      await release();
      return blameBusyPort(await describeListenError(address, cause), key, loaded);
    }
  }
  return release;
}

/**
 * Adds the source of the address to an error about an address in use: the flag, variable or file. Other errors pass
 * unchanged.
 * @throws always
 */
export async function blameBusyPort(error: unknown, key: Key, loaded: LoadedConfig): Promise<never> {
  if (!(error instanceof QuorumcastError) || error.code !== 'ERR_ADDRESS_IN_USE') throw error;
  const { listen } =
    key === 'listen' ? loaded.config : loaded.config[key === 'http.listen' ? 'http' : 'public'];
  throw await busy(key, loaded, listen || '', error);
}

async function busy(
  key: Key,
  { settings, config }: LoadedConfig,
  listen: string,
  cause?: QuorumcastError,
  self?: string,
): Promise<CommandError> {
  const setting = settings.find((entry) => entry.setting.key === key);
  const address = parseAddress(listen);
  const [origin, flag] =
    key !== 'listen'
      ? [setting?.origin ?? 'default', setting?.setting.flag]
      : [setting?.value === undefined ? config.cluster : setting.origin, '--listen'];
  const details = { retryable: true, ...(cause === undefined ? {} : { cause }) };
  const from = `it comes from ${origin} (${key})`;
  if (address === undefined) {
    // The address comes from the cluster definition, so only the cause knows which one was used.
    const what = cause?.message ?? 'the address is in use';
    const hint = `${cause?.hint ?? 'end the other program'}: ${flag} HOST:PORT`;
    return new CommandError('ERR_ADDRESS_IN_USE', `${what}; ${from}`, { ...details, hint });
  }
  const holder = await holderOf(
    address.host,
    address.port,
    key === 'listen' ? 'peers' : 'http',
    config.dataDir || undefined,
  );
  const free = await freeRow(address.port + 1, 1, address.host);
  const other = free === undefined ? 'HOST:PORT' : formatAddress({ ...address, port: free });
  // If the same member is already running, the hint must not suggest starting it again on another port.
  const remedy =
    holder === ` by member ${self}`
      ? `${self} runs already. If that is the one of another cluster,`
      : 'end the other program, or';
  return new CommandError('ERR_ADDRESS_IN_USE', `${listen} is in use${holder}; ${from}`, {
    ...details,
    hint: `${remedy} choose another address: ${flag} ${other}`,
  });
}
