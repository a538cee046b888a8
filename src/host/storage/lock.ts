import { createHash } from 'node:crypto';
import { close, constants, open } from 'node:fs';
import { readdir, readFile, stat, unlink, writeFile } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { QuorumcastError } from '../platform/errors.ts';

/** Names the process that holds the directory, for people. The sockets next to it are the real lock. */
const LOCK_NOTE = 'lock';

const SOCKET_NAME = /^lock-(\d{1,15})$/;
const ATTEMPTS = 8;
/** The address of a Unix socket has 108 bytes on Linux, 104 on macOS. */
const ADDRESS_BYTES_MAX = 100;

/** Where Windows has its pipes. Names are one for the whole machine. */
const PIPES = '\\\\.\\pipe\\';

/**
 * Keeps a second process out of a directory: a listening Unix socket in it, named `lock-<number>`. The kernel
 * closes it with its process, however that ends, so a socket that refuses connections is surely nobody's; process
 * numbers cannot tell that, since every container counts its own from 1. Holds between containers and network
 * namespaces of one machine, not between machines that share a file system.
 *
 * Who comes binds the number after the highest there is, which only one can, and then looks again: it holds the
 * directory only if everybody else is dead and its own name still stands. Of two that come at once at most one
 * stays, whatever the order of their steps; perhaps neither, and then both try again.
 *
 * Windows listens on no path. There it is a named pipe that is called by the identity of the directory: the first to
 * make it has it, and it is gone with its process.
 */
export class DirectoryLock {
  readonly #dir: string;
  readonly #server: Server;
  /** Of the directory, for addresses that lead through it. */
  readonly #fd: number | undefined;

  private constructor(dir: string, server: Server, fd: number | undefined) {
    this.#dir = dir;
    this.#server = server;
    this.#fd = fd;
  }

  /**
   * `dir`: an existing directory that can be written to. `pipes`: where a system has pipes by name and no sockets by path.
   * @throws QuorumcastError ERR_DATA_DIR_LOCKED if another process, or this one, holds it; ERR_DATA_DIR if no
   * socket can be made there.
   */
  static async acquire(
    dir: string,
    pipes = process.platform === 'win32' ? PIPES : undefined,
  ): Promise<DirectoryLock> {
    const lock =
      pipes === undefined ? await DirectoryLock.#bySocket(dir) : await DirectoryLock.#byPipe(dir, pipes);
    const note = { pid: process.pid, host: hostname(), since: new Date().toISOString() };
    // For people only: a full disk must not prevent reading.
    await writeFile(join(dir, LOCK_NOTE), `${JSON.stringify(note)}\n`, { mode: 0o600 }).catch(
      () => undefined,
    );
    return lock;
  }

  static async #bySocket(dir: string): Promise<DirectoryLock> {
    const fd = await promisify(open)(dir, constants.O_RDONLY | constants.O_DIRECTORY);
    try {
      return new DirectoryLock(dir, await settle(dir, addresses(dir, fd)), fd);
    } catch (error) {
      await promisify(close)(fd);
      throw error;
    }
  }

  static async #byPipe(dir: string, pipes: string): Promise<DirectoryLock> {
    // Not by its path: a directory has many.
    const { dev, ino } = await stat(dir, { bigint: true });
    const identity = createHash('sha256').update(`${dev} ${ino}`).digest('hex').slice(0, 32);
    const address = `${pipes}quorumcast-${identity}`;
    // Under Wine two servers can have the same name: only the request decides.
    const server = (await isAlive(address)) ? undefined : await bind(dir, address);
    if (server === undefined) throw await locked(dir);
    return new DirectoryLock(dir, server, undefined);
  }

  /** False once somebody has removed the directory, or what is in it. Windows prevents that. */
  async stands(): Promise<boolean> {
    const address = this.#server.address();
    if (this.#fd === undefined || typeof address !== 'string') return true;
    return stands(join(this.#dir, basename(address)));
  }

  /** Lets go. To be called once. */
  async release(): Promise<void> {
    await unlink(join(this.#dir, LOCK_NOTE)).catch(() => undefined);
    await closed(this.#server);
    if (this.#fd !== undefined) await promisify(close)(this.#fd);
  }
}

/** Names of sockets, as short as their address must be. */
function addresses(dir: string, fd: number): (name: string) => string {
  return (name) => {
    const path = join(dir, name);
    if (Buffer.byteLength(path) <= ADDRESS_BYTES_MAX) return path;
    if (process.platform === 'linux') return `/proc/self/fd/${fd}/${name}`;
    throw new QuorumcastError(
      'ERR_DATA_DIR',
      `the path of the data directory ${dir} is too long for its lock`,
      {
        hint: `Use a directory whose path has fewer than ${ADDRESS_BYTES_MAX - 20} bytes.`,
      },
    );
  };
}

async function settle(dir: string, address: (name: string) => string): Promise<Server> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const numbers = await present(dir);
    if (await someAlive(numbers, address)) throw await locked(dir);
    const own = Math.max(0, ...numbers) + 1;
    const server = await bind(dir, address(nameOf(own)));
    if (server === undefined) continue;
    const others = (await present(dir)).filter((number) => number !== own);
    // In this order: a holder that took us for dead, and away, is found alive or has taken us away already.
    if (!(await someAlive(others, address)) && (await stands(join(dir, nameOf(own))))) {
      for (const number of others) await unlink(join(dir, nameOf(number))).catch(ignoreMissing);
      return server;
    }
    await closed(server);
    await pause(5 + Math.random() * 40);
  }
  throw await locked(dir);
}

function nameOf(number: number): string {
  return `lock-${number}`;
}

async function present(dir: string): Promise<number[]> {
  return (await readdir(dir)).flatMap((name) => {
    const match = SOCKET_NAME.exec(name);
    return match === null ? [] : [Number(match[1])];
  });
}

async function someAlive(numbers: readonly number[], address: (name: string) => string): Promise<boolean> {
  for (const number of numbers) if (await isAlive(address(nameOf(number)))) return true;
  return false;
}

/** Whether a process listens there. When in doubt, one does. */
function isAlive(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(address);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', (error: NodeJS.ErrnoException) => {
      resolve(error.code !== 'ECONNREFUSED' && error.code !== 'ENOENT');
    });
  });
}

/** A socket listening at `address`; undefined if the name is taken. Does not keep the process alive. */
function bind(dir: string, address: string): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(undefined);
      else reject(noSocket(dir, error));
    });
    server.listen({ path: address, exclusive: true }, () => {
      server.unref();
      resolve(server);
    });
  });
}

function noSocket(dir: string, cause: NodeJS.ErrnoException): QuorumcastError {
  return new QuorumcastError('ERR_DATA_DIR', `cannot make the lock of ${dir}: ${cause.message}`, {
    hint: 'The data directory must be writable and on a local file system that can hold Unix sockets.',
    cause,
  });
}

function closed(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
  });
}

async function stands(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}

function ignoreMissing(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ENOENT') throw error;
}

async function locked(dir: string): Promise<QuorumcastError> {
  const note = await readFile(join(dir, LOCK_NOTE), 'utf8').catch(() => '');
  const pid = /"pid":(\d+)/.exec(note)?.[1];
  const host = /"host":"([^"]*)"/.exec(note)?.[1];
  const who =
    pid === undefined ? 'another process' : `process ${pid}${host === undefined ? '' : ` on ${host}`}`;
  const check = `"${listingOf(dir, pid)}" shows it`;
  return new QuorumcastError('ERR_DATA_DIR_LOCKED', `the data directory ${dir} is in use by ${who}`, {
    hint: `${check} (on that host, in that container). Stop it first; another member needs a data directory of its own.`,
    retryable: true,
  });
}

/** The command that lists a process, or the processes with open files in `dir`. */
function listingOf(dir: string, pid: string | undefined): string {
  if (process.platform === 'win32') return 'tasklist';
  return pid === undefined ? `lsof +D ${dir}` : `ps -p ${pid}`;
}
