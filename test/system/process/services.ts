import { type ChildProcess, spawn } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, onTestFinished } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { MAIN, quorumcast, temporaryFolder } from '../../kit/cli.ts';
import { bearerOf } from '../../kit/own-token.ts';

/** File modes do not bind root, so under root the members belong to nobody. */
const USER = process.getuid() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
const DEADLINE_MS = 180_000;

interface Host {
  readonly ports: readonly number[];
  child?: ChildProcess;
  ended?: Promise<unknown>;
  isEnabled?: boolean;
  /** How often the process has ended by itself. */
  exits: number;
  log: string;
}

/**
 * Members in the layout of deploy/. Each has a read-only folder with its settings, a data directory, a working folder, an
 * unprivileged user, and a supervisor that restarts `quorumcast run` after every exit. All paths have a space.
 */
export class Services {
  readonly #dir = temporaryFolder();
  readonly #hosts = new Map<string, Host>();

  constructor() {
    chmodSync(this.#dir, 0o755);
    mkdirSync(join(this.#dir, 'bin'));
    symlinkSync(MAIN, join(this.#dir, 'bin/quorumcast'));
    onTestFinished(async () => {
      await this.down(...this.#hosts.keys());
      for (const name of this.#hosts.keys()) chmodSync(this.path(name, 'etc'), 0o755);
    });
  }

  path(name: string, ...parts: string[]): string {
    return join(this.#dir, `host ${name}`, ...parts);
  }

  peer(name: string): string {
    return `127.0.0.1:${this.#hosts.get(name).ports[0]}`;
  }

  /** Makes the folders and the settings of a member. */
  async install(name: string): Promise<void> {
    const ports = await freePorts(2);
    this.#hosts.set(name, { ports, exits: 0, log: '' });
    for (const folder of ['etc', 'data', 'work']) mkdirSync(this.path(name, folder), { recursive: true });
    for (const folder of ['data', 'work']) own(this.path(name, folder));
    const http = { listen: `127.0.0.1:${ports[1]}` };
    const settings = { identity: `${name}.key`, dataDir: this.path(name, 'data'), supervised: true, http };
    writeFileSync(this.path(name, 'etc/quorumcast.json'), JSON.stringify(settings));
    chmodSync(this.path(name, 'etc'), 0o555);
  }

  /** Copies files into the read-only folder, as an administrator does. */
  provide(name: string, ...files: string[]): void {
    chmodSync(this.path(name, 'etc'), 0o755);
    for (const file of files) copy(file, this.path(name, 'etc', basename(file)));
    chmodSync(this.path(name, 'etc'), 0o555);
  }

  /** One operator sends a file or a folder to others. */
  pass(file: string, from: string, ...to: string[]): void {
    for (const name of to)
      if (name !== from) copy(this.path(from, 'work', file), this.path(name, 'work', file));
  }

  up(...names: string[]): void {
    for (const name of names) {
      const host = this.#hosts.get(name);
      host.isEnabled = true;
      host.child = this.#spawn(name, 'exec quorumcast run --log-format json');
      for (const stream of [host.child.stdout, host.child.stderr])
        stream.on('data', (text) => (host.log += text));
      host.ended = new Promise((resolve) => host.child.once('close', resolve)).then(() => {
        if (!host.isEnabled) return;
        host.exits += 1;
        if (host.exits < 5) this.up(name);
      });
    }
  }

  async down(...names: string[]): Promise<void> {
    for (const name of names) {
      const host = this.#hosts.get(name);
      host.isEnabled = false;
      host.child?.kill('SIGKILL');
      await host.ended;
    }
  }

  /** The disk is replaced, and the supervisor starts the member again. */
  async loseDisk(...names: string[]): Promise<void> {
    await this.down(...names);
    for (const name of names) {
      rmSync(this.path(name, 'data'), { recursive: true });
      mkdirSync(this.path(name, 'data'));
      own(this.path(name, 'data'));
    }
    this.up(...names);
  }

  exits(name: string): number {
    return this.#hosts.get(name).exits;
  }

  /** Pastes a line into the member's shell, and expects this exit code. Returns all that it prints. */
  async paste(name: string, line: string, code = 0): Promise<string> {
    const child = this.#spawn(name, line);
    let text = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (text += chunk));
    const exit = await new Promise((resolve) => child.once('close', resolve));
    expect(exit, `${name}$ ${line}\n${text}\n${this.#hosts.get(name).log.slice(-1_500)}`).toBe(code);
    return text;
  }

  /** Runs a command in this process, which is cheaper. It has the user of the test. */
  look(name: string, ...args: string[]): ReturnType<typeof quorumcast> {
    return quorumcast(args, { cwd: this.path(name, 'work'), env: this.#env(name) });
  }

  /** Like `look`, at a terminal whose user types `typed`. */
  answer(name: string, line: string, typed: string): ReturnType<typeof quorumcast> {
    return quorumcast(line.split(' '), { cwd: this.path(name, 'work'), env: this.#env(name), typed });
  }

  /** Undefined if nothing answers. */
  get(name: string, path: string): Promise<Record<string, unknown> | undefined> {
    return fetch(`http://127.0.0.1:${this.#hosts.get(name).ports[1]}${path}`, {
      headers: bearerOf(this.path(name, 'data')),
    })
      .then(
        async (response) => ({ ...(await response.json()), httpStatus: response.status }),
        () => undefined,
      )
      .catch(() => undefined);
  }

  /** Waits until these members are ready in this epoch. */
  async inEpoch(epoch: number, ...names: string[]): Promise<void> {
    for (const name of names)
      await this.until(
        name,
        async () =>
          (await this.get(name, '/v1/epochs'))?.epoch === epoch &&
          (await this.get(name, '/readyz'))?.ready === true,
      );
  }

  /** Waits until the services of these members are idle for this reason. */
  async idle(reason: RegExp, ...names: string[]): Promise<void> {
    for (const name of names)
      await this.until(name, async () => {
        const { state, reasons } = (await this.get(name, '/readyz')) ?? {};
        return state === 'idle' && reason.test(String(reasons));
      });
  }

  async until(name: string, isDone: () => Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + DEADLINE_MS;
    while (!(await isDone())) {
      if (performance.now() > deadlineMs || this.exits(name) > 0)
        expect.fail(
          `${name}: ${JSON.stringify(await this.get(name, '/readyz'))}\n${this.#hosts.get(name).log.slice(-3_000)}`,
        );
      await pause(200);
    }
  }

  #env(name: string): Record<string, string> {
    return { QUORUMCAST_CONFIG: this.path(name, 'etc/quorumcast.json') };
  }

  #spawn(name: string, line: string): ChildProcess {
    const PATH = [join(this.#dir, 'bin'), dirname(process.execPath), '/usr/bin', '/bin'].join(':');
    const env = { PATH, NODE_OPTIONS: process.env['NODE_OPTIONS'], ...this.#env(name) };
    return spawn('/bin/sh', ['-c', line], {
      ...USER,
      cwd: this.path(name, 'work'),
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
  }
}

function own(path: string): void {
  if (USER !== undefined) chownSync(path, USER.uid, USER.gid);
}

function copy(from: string, to: string): void {
  cpSync(from, to, { recursive: true });
  own(to);
  if (statSync(to).isDirectory())
    for (const name of readdirSync(to, { recursive: true })) own(join(to, String(name)));
}
