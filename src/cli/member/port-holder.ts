import { readdir, readFile, readlink } from 'node:fs/promises';
import { basename } from 'node:path';
import { formatAddress } from '../../clusters/host/platform/address.ts';
import { findOwnToken } from '../../clusters/server/own-token.ts';
import { addressed } from '../http/token-source.ts';

/**
 * The process that uses a local port, for a message: " by member p0", " by process 4711 (node)", or nothing if it is unknown.
 * A member tells its name only to a caller with its token, which is looked for in `dataDir`.
 */
export async function holderOf(
  host: string,
  port: number,
  speaks: 'http' | 'peers',
  dataDir?: string,
): Promise<string> {
  // Do not probe a peer port with HTTP, because the member that listens there would log the attempt.
  const member = speaks === 'http' ? await memberAt(host, port, dataDir) : '';
  return member === '' ? processAt(port) : member;
}

/** The node that answers at an address, if there is one: usually the same member, already running. */
async function memberAt(host: string, port: number, dataDir: string | undefined): Promise<string> {
  const loopback = host === '0.0.0.0' || host === '::' ? '127.0.0.1' : host;
  try {
    const own = dataDir === undefined ? undefined : await findOwnToken(dataDir);
    const { url, token } = addressed(`http://${formatAddress({ host: loopback, port })}/`, own);
    const response = await fetch(url, {
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
      signal: AbortSignal.timeout(1_000),
    });
    const { name, member } = (await response.json()) as { name?: unknown; member?: unknown };
    return name === 'quorumcast' && typeof member === 'string' ? ` by member ${member}` : '';
  } catch {
    return '';
  }
}

/** The process that listens on a port, on Linux. Finds only processes of the same user, or all for root. */
async function processAt(port: number): Promise<string> {
  const inodes = new Set<string>();
  for (const table of ['/proc/net/tcp', '/proc/net/tcp6']) {
    for (const line of (await readFile(table, 'utf8').catch(() => '')).split('\n').slice(1)) {
      const [, local = '', , state, , , , , , inode = ''] = line.trim().split(/\s+/);
      const listens = state === LISTEN && Number.parseInt(local.split(':')[1] ?? '', 16) === port;
      if (listens) inodes.add(`socket:[${inode}]`);
    }
  }
  if (inodes.size === 0) return '';
  const pids = (await readdir('/proc').catch(() => [])).filter((name) => /^\d+$/.test(name));
  for (const pid of pids) {
    for (const fd of await readdir(`/proc/${pid}/fd`).catch(() => [])) {
      const target = await readlink(`/proc/${pid}/fd/${fd}`).catch(() => '');
      if (!inodes.has(target)) continue;
      // Does not use `comm`: newer versions of Node name it after their main thread.
      const program = basename(await readlink(`/proc/${pid}/exe`).catch(() => ''));
      return ` by process ${pid}${program === '' ? '' : ` (${program})`}`;
    }
  }
  return '';
}

/** The state of a listening socket in the kernel's tables. */
const LISTEN = '0A';
