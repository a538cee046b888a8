// The temporary folder in which the programs of releases run, and their processes.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { unpackArchives } from './archives.mjs';
import { ROOT } from './checkout.mjs';
import { borrowedBy, fileOf } from './releases.mjs';

/** @typedef {import('./releases.mjs').Release} Release */

const PART_TIMEOUT_MS = 900_000;
/** Between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000;
/** Stored clusters have fixed ports, so two runs take turns. The one that listens here has the turn. */
const LOCK_PORT = 24_700;

/** Programs see no settings of the caller. They stay on loopback, so they need no certificates, which are slow to read. */
const ENV = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(QUORUMCAST_|PG|NODE_EXTRA_CA_CERTS$)/.test(name)),
  ),
  NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require ${JSON.stringify(join(ROOT, 'test/house/optimize-late.cjs'))}`,
};

const keeps = process.argv.includes('--keep');
/** @type {string | undefined} */
let work;
export const ending = new AbortController();
/** The process groups of the running programs. @type {Set<number>} */
const running = new Set();

/** Signals a program and all that it has started. Returns whether any was left. @param {number} group @param {NodeJS.Signals | 0} signal */
function endGroup(group, signal) {
  try {
    return process.kill(-group, signal);
  } catch {
    return false;
  }
}

/** Lets the programs stop their servers before their folder goes. @param {number} code */
export async function finish(code) {
  ending.abort();
  const groups = [...running].filter((group) => endGroup(group, 'SIGTERM'));
  const deadlineMs = performance.now() + GRACE_MS;
  while (groups.some((group) => endGroup(group, 0)) && performance.now() < deadlineMs) await sleep(50);
  for (const group of groups) endGroup(group, 'SIGKILL');
  if (work === undefined) process.exit(code);
  if (keeps) console.error(`the programs ran in ${work}`);
  else rmSync(work, { recursive: true, force: true, maxRetries: 5 });
  process.exit(code);
}

process.on('SIGINT', () => finish(130));
process.on('SIGTERM', () => finish(143));

export async function takeTurn() {
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await once(createServer().unref().listen(LOCK_PORT, '127.0.0.1'), 'listening');
    } catch (error) {
      if (error.code !== 'EADDRINUSE') throw error;
      if (attempt === 0) console.error(`waiting for another run, which listens on port ${LOCK_PORT}`);
      await sleep(1_000);
    }
  }
}

/**
 * Returns a new folder with the programs and the unpacked data of a release.
 * @param {Release} release
 * @param {string} product the built checkout that `quorumcast` is in that folder
 * @param {string | undefined} checkout of the release, if its programs need its library
 */
export function unpack(release, product, checkout) {
  work ??= mkdtempSync(join(tmpdir(), 'quorumcast-released-'));
  const name = existsSync(join(work, release.version))
    ? `${release.version}-${randomUUID()}`
    : release.version;
  const folder = join(work, name);
  cpSync(join(ROOT, 'test/released', release.version), folder, { recursive: true });
  for (const path of borrowedBy(release)) cpSync(join(ROOT, fileOf(release, path)), join(folder, path));
  unpackArchives(join(folder, 'data'));
  for (const each of ['node_modules', 'printed', 'data/released'])
    mkdirSync(join(folder, each), { recursive: true });
  symlinkSync(product, join(folder, 'node_modules/quorumcast'), 'dir');
  // What surrounds a page: IndexedDB, sockets, and the relay of that release. `CHECKOUT` is the URL of its files.
  const tools = [
    `export * as idb from ${JSON.stringify(import.meta.resolve('fake-indexeddb'))};`,
    `export { WebSocket } from ${JSON.stringify(import.meta.resolve('ws'))};`,
  ];
  if (checkout !== undefined) {
    cpSync(join(checkout, 'library.mjs'), join(folder, 'data/released/library.mjs'));
    const relay = pathToFileURL(join(checkout, 'examples/relay/relay.mjs'));
    tools.push(`export { startRelay } from ${JSON.stringify(relay)};`);
    tools.push(`export const CHECKOUT = ${JSON.stringify(`${pathToFileURL(checkout)}/`)};`);
  }
  writeFileSync(join(folder, 'data/released/tools.mjs'), tools.join('\n'));
  // Apart from the tools, since jsdom is slow to load.
  const window = `export * from ${JSON.stringify(import.meta.resolve('./window.mjs'))};`;
  writeFileSync(join(folder, 'data/released/window.mjs'), window);
  return folder;
}

/**
 * @param {string} folder @param {string} part @param {readonly string[]} args of Node
 * @param {readonly string[]} [wrapper] a command that starts Node
 */
export async function runProgram(folder, part, args, wrapper = []) {
  const [command, ...rest] = [...wrapper, process.execPath, '--no-warnings', ...args];
  const files = ['txt', 'err'].map((extension) => join(folder, 'printed', `${part}.${extension}`));
  // Programs end with `process.exit`, which may cut off what they wrote to a pipe.
  const outputs = files.map((file) => openSync(file, 'w'));
  const child = spawn(command, rest, {
    cwd: folder,
    env: ENV,
    detached: true,
    stdio: ['ignore', ...outputs],
  });
  for (const output of outputs) closeSync(output);
  running.add(child.pid);
  let isLate = false;
  const timers = ['SIGTERM', 'SIGKILL'].map((signal, i) =>
    setTimeout(
      () => {
        isLate = true;
        endGroup(child.pid, signal);
      },
      PART_TIMEOUT_MS + i * GRACE_MS,
    ),
  );
  const [code, signal] = await once(child, 'exit');
  for (const timer of timers) clearTimeout(timer);
  // After an interrupt nothing more is started or reported, and `finish` ends the process.
  if (ending.signal.aborted) await new Promise(() => {});
  endGroup(child.pid, 'SIGKILL');
  running.delete(child.pid);
  const [stdout, stderr] = files.map((file) => readFileSync(file, 'utf8'));
  return { code: isLate ? 'its time over' : (code ?? signal), stdout, stderr };
}
