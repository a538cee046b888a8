// Members as processes of the command line, under load, and the verdict on their order.

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, existsSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { compare } from './orders.mjs';

/** The command line of this checkout. */
export const PROGRAM = fileURLToPath(new URL('../../../dist/command/main.js', import.meta.url));
/** Between two messages of one member. */
const LOAD_MS = 10;
const POLL_MS = 50;
/** How long a change may take after the last kill, and how long members may take to have the same. */
const CALM_MS = 90_000;
/** More than all messages of a run. */
const PLACES_MAX = 1_000_000;
/** How long reading them may take. A slow machine has longer runs, and reads more slowly too. */
const READ_ALL_MS = 300_000;

/** All members of a run share one configured token, which every release takes. */
const TOKEN = randomBytes(32).toString('hex');
const BEARER = { authorization: `Bearer ${TOKEN}` };

/** The environment of the members and commands in `dir`. @param {string} dir */
function withToken(dir) {
  const file = join(dir, 'token');
  if (!existsSync(file)) writeFileSync(file, TOKEN, { mode: 0o600 });
  return { ...process.env, QUORUMCAST_TOKEN_FILE: 'token' };
}

/** Runs a command in `dir`, and returns what it prints. @param {string} program @param {string} dir @param {readonly string[]} args */
export async function command(program, dir, ...args) {
  const child = spawn(process.execPath, [program, ...args], {
    cwd: dir,
    env: withToken(dir),
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: 2 * CALM_MS,
  });
  const said = { out: '', error: '' };
  child.stdout.setEncoding('utf8').on('data', (/** @type {string} */ text) => {
    said.out += text;
  });
  child.stderr.setEncoding('utf8').on('data', (/** @type {string} */ text) => {
    said.error += text;
  });
  const code = await new Promise((resolve) => child.once('close', resolve));
  if (code !== 0) throw new Error(`quorumcast ${args.join(' ')} ended with ${code}: ${said.error}`);
  return said.out;
}

/** `quorumcast run`, over all its lives, and one who broadcasts through it. */
export class Member {
  name;
  address;
  http;
  #dir;
  /** The definition that it is started with. */
  #file;
  /** Texts that it accepted, and the numbers they got. @type {Map<string, number>} */
  accepted = new Map();
  /** Its epoch ends without it: it takes no more broadcasts. */
  leaves = false;
  #resting = false;
  /** @type {import('node:child_process').ChildProcess | undefined} */
  #child;

  /** @param {string} dir @param {string} name @param {number} port and the next one @param {string} file */
  constructor(dir, name, port, file) {
    this.#dir = dir;
    this.name = name;
    this.address = `127.0.0.1:${port}`;
    this.http = `127.0.0.1:${port + 1}`;
    this.#file = file;
  }

  /** @param {string[]} flags of `quorumcast run` */
  start(program = PROGRAM, ...flags) {
    const files = [
      '--cluster',
      this.#file,
      '--identity',
      `${this.name}.key`,
      '--data-dir',
      `data-${this.name}`,
    ];
    const log = openSync(join(this.#dir, `${this.name}.log`), 'a');
    const more = ['--history', '--http', this.http, '--exit-with-parent', ...flags];
    this.#child = spawn(process.execPath, [program, 'run', ...files, ...more], {
      cwd: this.#dir,
      env: withToken(this.#dir),
      stdio: ['ignore', 'ignore', log, 'ipc'],
    });
    closeSync(log);
  }

  /** @param {NodeJS.Signals} signal */
  async kill(signal = 'SIGKILL') {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = new Promise((resolve) => child.once('exit', resolve));
    child.kill(signal);
    await ended;
    this.#child = undefined;
  }

  /** Why its process ended by itself; undefined if it did not. */
  get ended() {
    const code = this.#child?.exitCode ?? null;
    return code === null ? undefined : `${this.name} ended by itself with ${code}: see ${this.name}.log`;
  }

  /** @param {string} path @returns {Promise<string | undefined>} undefined while it does not answer */
  async get(path, timeoutMs = 30_000) {
    try {
      const answer = await fetch(`http://${this.http}${path}`, {
        headers: BEARER,
        signal: AbortSignal.timeout(timeoutMs),
      });
      return answer.ok ? await answer.text() : undefined;
    } catch {
      return undefined;
    }
  }

  /** Posts JSON under an idempotency key. Undefined while it does not answer. @param {string} path @param {unknown} body @param {string} key @returns {Promise<any>} */
  post(path, body, key) {
    return fetch(`http://${this.http}${path}`, {
      method: 'POST',
      headers: { ...BEARER, 'content-type': 'application/json', 'idempotency-key': key },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(20_000),
    })
      .then(async (response) => ({ ok: response.ok, ...JSON.parse(await response.text()) }))
      .catch(() => undefined);
  }

  /** @returns {Promise<{ epoch: number, next?: object | null } | undefined>} */
  async epochs() {
    const text = await this.get('/v1/epochs');
    return text === undefined ? undefined : JSON.parse(text);
  }

  /** Hands it the next definition, as `cluster switch` does. @param {string} file */
  async give(file) {
    const headers = { ...BEARER, 'content-type': 'application/json' };
    const body = readFileSync(join(this.#dir, file), 'utf8');
    const signal = AbortSignal.timeout(20_000);
    await fetch(`http://${this.http}/v1/epochs`, { method: 'POST', headers, body, signal }).catch(
      () => undefined,
    );
  }

  /** Messages that have a place here. */
  async ordered() {
    const text = await this.get('/v1/status');
    return text === undefined ? undefined : Number(JSON.parse(text).order?.ordered ?? 0);
  }

  /** Broadcasts until told to rest: the same again until it is accepted. */
  async load(pauseMs = LOAD_MS) {
    for (let count = 1; !this.#resting; ) {
      const body = `${this.name} says ${count}`;
      const headers = { ...BEARER, 'content-type': 'text/plain', 'idempotency-key': body };
      const signal = AbortSignal.timeout(20_000);
      const answer = await fetch(`http://${this.http}/v1/broadcasts`, {
        method: 'POST',
        headers,
        body,
        signal,
      })
        .then(async (response) => ({ ok: response.ok, ...JSON.parse(await response.text()) }))
        .catch(() => undefined);
      if (answer?.ok === true) {
        this.accepted.set(body, answer.seq);
        count += 1;
      }
      await pause(pauseMs);
    }
  }

  rest() {
    this.#resting = true;
  }
}

/** @param {string} what @param {() => Promise<boolean>} isSo @param {readonly Member[]} members */
export async function until(what, isSo, members) {
  const began = performance.now();
  while (!(await isSo())) {
    const ended = members.flatMap((member) => member.ended ?? []);
    if (ended.length > 0) throw new Error(ended.join('\n'));
    if (performance.now() - began > CALM_MS) {
      const views = await Promise.all(members.map((member) => member.get('/v1/status')));
      throw new Error(`after ${CALM_MS / 1_000} s still not so: ${what}\n${views.join('\n')}`);
    }
    await pause(POLL_MS);
  }
}

/** What is wrong with the orders of these members. @param {readonly Member[]} members @param {readonly Member[]} all that ever were */
export async function judge(members, all) {
  const accepted = all.reduce((sum, member) => sum + member.accepted.size, 0);
  await until(
    'the same number of places everywhere',
    async () => {
      const counts = await Promise.all(members.map((member) => member.ordered()));
      return counts.every((count) => count !== undefined && count === counts[0] && count >= accepted);
    },
    members,
  );
  const orders = await Promise.all(
    members.map(async (member) => {
      const order = await member.get(`/v1/ordered?from=start&limit=${PLACES_MAX}`, READ_ALL_MS);
      if (order === undefined) throw new Error(`the order of ${member.name} could not be read`);
      // When it came is each member's own.
      return order.replaceAll(/"deliveredAt":"[^"]+",/g, '');
    }),
  );
  const { places, violations } = compare(
    members.map(({ name }, i) => ({ name, order: orders[i] })),
    all,
  );
  return { violations, accepted, places };
}
