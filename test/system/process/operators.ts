import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, onTestFinished } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { begin, quorumcast, type Result, type Running, temporaryFolder } from '../../kit/cli.ts';
import { bearerOf } from '../../kit/own-token.ts';

const DEADLINE_MS = 180_000;

/** What stands for the placeholders of a command, such as DIGEST. */
type Filled = Readonly<Record<string, string>>;

/** The digest that a command has printed: the whole one, or else the short one. */
export const digestIn = (text: string): string | undefined =>
  /whole digest: (\w{64})/.exec(text)?.[1] ?? /\w{4}-\w{4}-\w{4}/.exec(text)?.[0];

/** A delivery, as it comes over HTTP. */
export interface Told {
  readonly senderName: string;
  readonly seq: number;
  readonly text: string;
}

/**
 * Members as `quorumcast run` runs them, each a process, and commands as their operators type them. With `furnish`, `at` and `run` each
 * operator has a folder and settings, as in the guides. With `cli` and `start` one operator has all files in `dir`, and needs no token. Every process ends
 * with the test.
 */
export class Operators {
  readonly dir = temporaryFolder();
  /** By idempotency key: the number that its message was given. */
  readonly accepted = new Map<string, string>();
  /** By member: its ports for peers and for HTTP. */
  readonly #ports = new Map<string, readonly number[]>();
  /** By member: all its processes, the latest one last. */
  readonly #lives = new Map<string, Running[]>();
  /** By member: the data directory of its latest `run`. */
  readonly #dataDirs = new Map<string, string>();
  readonly #callers = new Set<string>();

  constructor() {
    onTestFinished(async () => {
      this.rest();
      await this.kill(...this.#lives.keys());
    });
  }

  peer(name: string): string {
    return `127.0.0.1:${this.#ports.get(name)?.[0]}`;
  }

  url(name: string): string {
    return `http://${this.#http(name)}`;
  }

  /** A path in an operator's own folder. */
  file(name: string, path = ''): string {
    return join(this.dir, name, path);
  }

  /** Gives an operator a new machine, which has only the settings and these files of rules. */
  async furnish(name: string, rules: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.#choosePorts(name);
    rmSync(this.file(name), { recursive: true, force: true });
    mkdirSync(this.file(name));
    const machines = Object.keys(rules);
    const settings = { identity: `${name}.key`, http: { listen: this.#http(name) }, machines };
    writeFileSync(this.file(name, 'quorumcast.json'), JSON.stringify(settings));
    for (const [path, text] of Object.entries(rules)) writeFileSync(this.file(name, path), text);
  }

  /** One operator sends a file or a folder to others. */
  pass(path: string, from: string, to: readonly string[]): void {
    for (const name of to)
      if (name !== from) cpSync(this.file(from, path), this.file(name, path), { recursive: true });
  }

  /** These operators make keys, sign a definition with these flags of `cluster init`, and start their members. */
  async found(names: readonly string[], flags: string): Promise<void> {
    const [first] = names;
    for (const name of names) {
      await this.at(name, 'keygen NAME --address HOST:PORT');
      this.pass(`${name}.card.json`, name, [first]);
    }
    const cards = names.map((name) => `${name}.card.json`).join(' ');
    await this.at(first, `cluster init ${flags} --out cluster.json ${cards}`);
    for (const name of names) {
      await this.at(name, 'cluster sign --key NAME.key');
      this.pass('cluster.json', name, names);
    }
    for (const name of names) this.run(name);
  }

  /** Types a command in an operator's own folder, and expects this exit code. */
  async at(name: string, command: string, filled: Filled = {}, code = 0): Promise<Result> {
    const result = await quorumcast(this.#words(name, command, filled), { cwd: this.file(name) });
    expect(result.code, `${name}: ${command.slice(0, 200)}\n${result.stdout}${result.stderr}`).toBe(code);
    return result;
  }

  /** Starts a member in its operator's own folder. Returns what it prints, as that grows. */
  run(name: string, command = 'run', filled: Filled = {}): Running['output'] {
    const words = this.#words(name, command, filled);
    const at = words.indexOf('--data-dir');
    this.#dataDirs.set(name, at === -1 ? '.quorumcast' : words[at + 1]);
    return this.#begin(name, words, this.file(name));
  }

  /** Types a command in `dir`, and returns its standard output. @throws Error with `stdout` if it fails */
  async cli(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await quorumcast(args, { cwd: this.dir });
    if (code !== 0) throw Object.assign(new Error(`${args.join(' ')}\n${stderr}`), { stdout });
    return stdout;
  }

  /** Starts a member in `dir`; `more`: further flags. */
  async start(
    name: string,
    cluster = 'cluster.json',
    key = `${name}.key`,
    more: readonly string[] = [],
  ): Promise<void> {
    await this.#choosePorts(name);
    const args = ['--cluster', cluster, '--identity', key, '--data-dir', `data-${name}`, ...more];
    this.#begin(name, ['run', ...args, '--http', this.#http(name), '--without-token'], this.dir);
  }

  /** Asks a member to end, and returns its exit code. */
  async stop(name: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const { child, result } = this.#lives.get(name).at(-1);
    child.kill(signal);
    return (await result).code;
  }

  /** Sends a signal that does not end the process, such as SIGSTOP. */
  signal(name: string, signal: NodeJS.Signals): void {
    this.#lives.get(name).at(-1).child.kill(signal);
  }

  async kill(...names: string[]): Promise<void> {
    await Promise.all(names.map((name) => this.stop(name, 'SIGKILL')));
  }

  /** What all processes of a member have logged. */
  log(name: string): string {
    return (this.#lives.get(name) ?? []).map(({ output }) => output.stderr).join('');
  }

  /** The exit code of a member's latest process; null while it runs. */
  exitCode(name: string): number | null {
    return this.#lives.get(name).at(-1).child.exitCode;
  }

  expectRunning(name: string): void {
    const { child, output } = this.#lives.get(name).at(-1);
    expect(child.exitCode, `${name} has ended:\n${output.stderr.slice(-2_000)}`).toBeNull();
  }

  /** The data directory of a member that `run` has started. */
  dataDir(name: string): string {
    return this.file(name, this.#dataDirs.get(name) ?? '.quorumcast');
  }

  /** Sends a request to a member, with its token. */
  fetch(name: string, path: string, init: RequestInit = {}): Promise<Response> {
    const headers = { ...bearerOf(this.dataDir(name)), ...init.headers };
    return fetch(`${this.url(name)}${path}`, { ...init, headers });
  }

  /** Undefined unless the member answers with success. */
  ask<Value>(name: string, path: string, init: RequestInit = {}): Promise<Value | undefined> {
    return this.fetch(name, path, { ...init, signal: AbortSignal.timeout(60_000) })
      .then((answer) => (answer.ok ? (answer.json() as Promise<Value>) : undefined))
      .catch(() => undefined);
  }

  /** Asks often, so that a test can catch a moment. Each question costs a member time, so long waits take a longer pause. */
  async until(what: string, condition: () => boolean | Promise<boolean>, pauseMs = 30): Promise<void> {
    const began = performance.now();
    while (!(await condition())) {
      if (performance.now() - began > DEADLINE_MS) {
        const views = await Promise.all([...this.#lives.keys()].map((name) => this.ask(name, '/v1/status')));
        expect.fail(`not in time: ${what}\n${JSON.stringify(views, undefined, 1)}`);
      }
      await pause(pauseMs);
    }
  }

  async epochIs(epoch: number, names: readonly string[]): Promise<void> {
    await this.until(`epoch ${epoch} at ${names.join(', ')}`, async () => {
      const views = await Promise.all(names.map((name) => this.ask<{ epoch: number }>(name, '/v1/epochs')));
      return views.every((view) => view?.epoch === epoch);
    });
  }

  /** Broadcasts the key as its own text. Returns the number of the message; undefined if the node is down, or did not answer. */
  async broadcast(name: string, key: string): Promise<number | undefined> {
    try {
      const response = await this.fetch(name, '/v1/broadcasts', {
        method: 'POST',
        headers: { 'content-type': 'text/plain', 'idempotency-key': key },
        body: key,
        signal: AbortSignal.timeout(20_000),
      });
      return response.ok ? ((await response.json()) as { seq: number }).seq : undefined;
    } catch {
      return undefined;
    }
  }

  /** Broadcasts `CALLER/0`, `CALLER/1` and so on through this node until told to rest: each again and again until it is accepted. */
  async load(name: string, caller = name): Promise<void> {
    this.#callers.add(caller);
    for (let k = 0; this.#callers.has(caller); ) {
      const key = `${caller}/${k}`;
      const seq = await this.broadcast(name, key);
      if (seq !== undefined) {
        this.accepted.set(key, `${name}#${seq}`);
        k += 1;
      }
      await pause(5);
    }
  }

  /** Ends the load of this caller, or of all. */
  rest(caller?: string): void {
    if (caller === undefined) this.#callers.clear();
    else this.#callers.delete(caller);
  }

  async deliveries(name: string): Promise<readonly Told[]> {
    const all: Told[] = [];
    for (let after = 'start'; ; ) {
      const response = await this.fetch(name, `/v1/deliveries?from=${after}&limit=1000`);
      const lines = (await response.text())
        .trim()
        .split('\n')
        .filter((line) => line !== '');
      for (const line of lines) all.push(JSON.parse(line));
      const last = lines.at(-1);
      if (last === undefined) return all;
      after = (JSON.parse(last) as { cursor: string }).cursor;
    }
  }

  #http(name: string): string {
    return `127.0.0.1:${this.#ports.get(name)?.[1]}`;
  }

  async #choosePorts(name: string): Promise<void> {
    if (!this.#ports.has(name)) this.#ports.set(name, await freePorts(2));
  }

  /** NAME and HOST:PORT are the operator's own, and MEMBER:PORT is that of p1. */
  #words(name: string, command: string, filled: Filled): string[] {
    const own = { NAME: name, 'HOST:PORT': this.peer(name), 'MEMBER:PORT': this.peer('p1') };
    return Object.entries({ ...own, ...filled })
      .reduce((text, [word, value]) => text.replaceAll(word, value), command)
      .replace(/^quorumcast /, '')
      .split(' ');
  }

  #begin(name: string, args: readonly string[], cwd: string): Running['output'] {
    const running = begin(args, { cwd });
    this.#lives.set(name, [...(this.#lives.get(name) ?? []), running]);
    return running.output;
  }
}
