import { createHash } from 'node:crypto';
import { close, constants, open } from 'node:fs';
import { readdir, readFile, stat, unlink, writeFile } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { QuorumcastError } from '../platform/errors.ts';

/**
 * A file that tells operators which process holds the directory. It is informational: the sockets next to it are the
 * real lock.
 */
const LOCK_NOTE = 'lock';

const SOCKET_NAME = /^lock-(\d{1,15})$/;
const ATTEMPTS = 8;
/** The address of a Unix socket has 108 bytes on Linux, 104 on macOS. */
const ADDRESS_BYTES_MAX = 100;

/** The namespace of named pipes on Windows, which is shared by the whole machine. */
const PIPES = '\\\\.\\pipe\\';

/**
 * An exclusive lock on a directory: a listening Unix socket in it, named `lock-<number>`.
 *
 * The kernel closes the socket when its process ends for any reason, so a socket that refuses connections is certainly
 * stale. Process ids cannot tell that, because each container numbers its own from 1. The lock works across containers
 * and network namespaces of one machine, but not across machines that share a file system.
 *
 * A contender binds the highest existing number plus one, which only one process can do, and then checks again: it
 * holds the lock only if all other sockets are stale and its own socket file still exists. Of two simultaneous
 * contenders at most one succeeds, however their steps interleave. If neither does, both retry.
 *
 * On Windows the lock is a named pipe whose name is derived from the directory's identity. The first process to create
 * the pipe holds the lock, and the pipe disappears with that process.
 */
export class DirectoryLock {
  readonly #dir: string;
  readonly #server: Server;
  /** A descriptor of the directory. Socket paths that would be too long go through `/proc/self/fd`. */
  readonly #fd: number | undefined;

  private constructor(dir: string, server: Server, fd: number | undefined) {
    this.#dir = dir;
    this.#server = server;
    this.#fd = fd;
  }

  /**
   * Locks `dir`, which must exist and be writable. `pipes` is the namespace of named pipes, on systems that use them
   * instead of Unix sockets.
   * @throws QuorumcastError ERR_DATA_DIR_LOCKED if any process, including this one, holds the lock; ERR_DATA_DIR if no
   * socket can be created there.
   */
  static async acquire(
    dir: string,
    pipes = process.platform === 'win32' ? PIPES : undefined,
  ): Promise<DirectoryLock> {
    const lock =
      pipes === undefined ? await DirectoryLock.#bySocket(dir) : await DirectoryLock.#byPipe(dir, pipes);
    const note = { pid: process.pid, host: hostname(), since: new Date().toISOString() };
    // The note is informational, so ignore a failure: a full disk must not prevent reading.
    await writeFile(join(dir, LOCK_NOTE), `${JSON.stringify(note)}\n`, { mode: 0o600 }).catch(
      () => undefined,
    );
    return lock;
  }

  /** Whether a process holds the lock of `dir`. Creates nothing there. @throws errors of the file system */
  static async isHeld(dir: string): Promise<boolean> {
    if (process.platform === 'win32') return isAlive(await pipeOf(dir, PIPES));
    const fd = await promisify(open)(dir, constants.O_RDONLY | constants.O_DIRECTORY);
    try {
      return await someAlive(await present(dir), addresses(dir, fd));
    } finally {
      await promisify(close)(fd);
    }
  }

  static async #bySocket(dir: string): Promise<DirectoryLock> {
    const fd = await promisify(open)(dir, constants.O_RDONLY | constants.O_DIRECTORY);
    try {
      return new DirectoryLock(dir, await claimSocket(dir, addresses(dir, fd)), fd);
    } catch (error) {
      await promisify(close)(fd);
      throw error;
    }
  }

  static async #byPipe(dir: string, pipes: string): Promise<DirectoryLock> {
    const address = await pipeOf(dir, pipes);
    // Under Wine two servers can bind the same name, so try to connect first.
    const server = (await isAlive(address)) ? undefined : await bind(dir, address);
    if (server === undefined) throw await locked(dir);
    return new DirectoryLock(dir, server, undefined);
  }

  /**
   * Whether the lock still exists: false once the directory or its contents were deleted. Windows prevents such a
   * deletion.
   */
  async stands(): Promise<boolean> {
    const address = this.#server.address();
    if (this.#fd === undefined || typeof address !== 'string') return true;
    return stands(join(this.#dir, basename(address)));
  }

  /** Releases the lock. Call it only once. */
  async release(): Promise<void> {
    await unlink(join(this.#dir, LOCK_NOTE)).catch(() => undefined);
    await closed(this.#server);
    if (this.#fd !== undefined) await promisify(close)(this.#fd);
  }
}

async function pipeOf(dir: string, pipes: string): Promise<string> {
  // Identify the directory by device and inode, because several paths can lead to it.
  const { dev, ino } = await stat(dir, { bigint: true });
  return `${pipes}quorumcast-${createHash('sha256').update(`${dev} ${ino}`).digest('hex').slice(0, 32)}`;
}

/** Returns a function that maps a socket name to a path within the length limit of socket addresses. */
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

async function claimSocket(dir: string, address: (name: string) => string): Promise<Server> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const numbers = await present(dir);
    if (await someAlive(numbers, address)) throw await locked(dir);
    const own = Math.max(0, ...numbers) + 1;
    const server = await bind(dir, address(nameOf(own)));
    if (server === undefined) continue;
    const others = (await present(dir)).filter((number) => number !== own);
    // The order of the two checks matters. A rival that took our socket for stale is either still alive, or has already
    // unlinked our socket.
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

/** Whether a process listens at this address. An ambiguous error counts as yes. */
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
  return new QuorumcastError('ERR_DATA_DIR', `cannot create the lock of ${dir}: ${cause.message}`, {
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
