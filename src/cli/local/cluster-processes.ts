import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { track } from '../../host/platform/children.ts';
import type { QuorumcastErrorCode } from '../../host/platform/errors.ts';
import { interrupted } from '../http/http-client.ts';
import { CommandError } from '../shell/command-error.ts';
import { unlessAborted } from '../shell/interrupt.ts';
import { type ClusterFolder, type MemberFolder, writeNodes } from './cluster-folder.ts';
import type { RulesOutput } from './rules-output.ts';

/** How members are started. */
export interface ProcessOptions {
  /** By member name: its faulty behaviour. */
  readonly byzantine?: ReadonlyMap<string, string>;
  readonly logLevel?: string;
  /** Ends the wait of `ClusterProcesses.start`. */
  readonly signal?: AbortSignal;
  /** The files with the rules that every member runs. */
  readonly machines?: readonly string[];
  /** By member name: the port of its public listener. */
  readonly publicPorts?: ReadonlyMap<string, number> | undefined;
  /** By member name: variables with further settings. */
  readonly variables?: ReadonlyMap<string, NodeJS.ProcessEnv> | undefined;
  /** Makes the members act for the users of `--as`. It is the file with the members' addresses. */
  readonly namedUsers?: string;
  /** Called for every process that ended unexpectedly. */
  readonly onLost?: (member: MemberProcess, exit: ProcessExit) => void;
  /** Called for each line that the rules log at a member, each exception of a query, and each refused command that came through it. */
  readonly onRulesOutput?: (member: MemberProcess, output: RulesOutput) => void;
}

/** How a member process exited. */
export interface ProcessExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The error that the process reported before it exited; undefined if there was none. */
  readonly error: CommandError | undefined;
}

/** Messages that a member's process sends about itself. */
interface News {
  readonly event: 'listening' | 'ready' | 'closed' | 'failed';
  readonly address?: string;
  readonly http?: string | null;
  readonly public?: string;
  readonly code?: string;
  readonly message?: string;
  readonly hint?: string;
}

/** How long members may take to start listening, and then to be ready. */
const START_MS = 120_000;
/** How long a process may take to stop before it is killed, and then to disappear. */
const STOP_MS = 8_000;
/** Number of bytes read from the end of a log. */
const LOG_TAIL_BYTES = 4_096;
/** Tests run this file from source, but processes always run the built program. */
const MAIN = fileURLToPath(new URL('../../../dist/command/main.js', import.meta.url));

/** The child process of one member. The child exits when this process does. */
export class MemberProcess {
  readonly folder: MemberFolder;
  /** The arguments of `quorumcast` that run the same member by hand. */
  readonly args: readonly string[];
  /** Resolves when the member listens. Rejects with the error that the member reported. */
  readonly listening: Promise<void>;
  /** Resolves when the member is connected to a quorum. Rejects like `listening`. */
  readonly ready: Promise<void>;
  readonly exited: Promise<ProcessExit>;
  /** http://HOST:PORT; empty before it listens. */
  http = '';
  /** The URL of the member's public listener, if it has one. */
  public: string | undefined;
  /** HOST:PORT for peers; empty before it listens. */
  address = '';
  #running = true;
  #asked = false;
  #error: CommandError | undefined;
  readonly #child: ChildProcess;

  constructor(folder: MemberFolder, options: ProcessOptions) {
    this.folder = folder;
    this.args = runArguments(folder, options);
    this.#child = start(folder, this.args, options.variables?.get(folder.name));
    track(this.#child);
    this.exited = new Promise((resolve) => {
      const end = (code: number | null, signal: NodeJS.Signals | null): void => {
        this.#running = false;
        resolve({ code, signal, error: this.#error });
      };
      this.#child.once('exit', end);
      this.#child.once('error', (cause) => {
        this.#error ??= new CommandError(
          'ERR_INTERNAL',
          `the process of member ${folder.name} cannot be started`,
          { cause },
        );
        end(null, null);
      });
    });
    this.listening = this.#until('listening');
    this.ready = this.#until('ready');
    // Prevents unhandled rejections: callers that do not wait for this use `exited`.
    this.listening.catch(() => undefined);
    this.ready.catch(() => undefined);
    this.#child.on('message', (news: News | RulesOutput) => {
      if (news.event === 'log' || news.event === 'refused' || news.event === 'query')
        options.onRulesOutput?.(this, news);
      else this.#hear(news);
    });
  }

  get name(): string {
    return this.folder.name;
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get running(): boolean {
    return this.#running;
  }

  /** Whether this program has asked the member to stop, so that its exit is expected. */
  get asked(): boolean {
    return this.#asked;
  }

  /** The last line of its log; empty if there is none. */
  get lastWords(): string {
    const log = openSync(this.folder.logFile, 'r');
    try {
      const tail = Buffer.alloc(LOG_TAIL_BYTES);
      const length = readSync(log, tail, 0, tail.length, Math.max(0, fstatSync(log).size - tail.length));
      return tail.toString('utf8', 0, length).trimEnd().split('\n').at(-1) ?? '';
    } finally {
      closeSync(log);
    }
  }

  /** Stops the member cleanly, or kills it after a timeout. Idempotent. @throws CommandError ERR_TIMEOUT if the kill fails too */
  async stop(): Promise<ProcessExit> {
    this.#asked = true;
    // The child stops when its IPC channel closes. This needs no signals, and also works when this process dies.
    if (this.#child.connected) this.#child.disconnect();
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), STOP_MS);
    try {
      return await this.#gone(2 * STOP_MS);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Kills it immediately, like a power failure. @throws as `stop` */
  async kill9(): Promise<ProcessExit> {
    this.#asked = true;
    this.#child.kill('SIGKILL');
    return this.#gone(STOP_MS);
  }

  #gone(timeoutMs: number): Promise<ProcessExit> {
    return inTime(this.exited, timeoutMs, () => {
      const hint = `see ${this.folder.logFile}`;
      return new CommandError('ERR_TIMEOUT', `${this.name} did not exit: process ${this.pid}`, { hint });
    });
  }

  #hear(news: News): void {
    if (news.event === 'listening') {
      this.http = news.http ?? '';
      this.public = news.public;
      this.address = news.address ?? '';
    }
    if (news.event !== 'failed') return;
    this.#error = new CommandError(
      (news.code ?? 'ERR_INTERNAL') as QuorumcastErrorCode,
      `${this.name}: ${news.message ?? 'failed'}`,
      { hint: news.hint ?? '' },
    );
  }

  async #until(event: News['event']): Promise<void> {
    const said = new Promise<true>((resolve) => {
      this.#child.on('message', (news: News) => {
        if (news.event === event) resolve(true);
      });
    });
    const outcome = await Promise.race([said, this.exited]);
    if (outcome === true) return;
    throw (
      outcome.error ??
      new CommandError(
        'ERR_INTERNAL',
        `${this.name} ended with ${outcome.signal ?? `code ${outcome.code}`}`,
        {
          hint: `see ${this.folder.logFile}`,
        },
      )
    );
  }
}

/** A development cluster serves local web pages, and shows everything unless its rules declare what is public. */
const FOR_DEVELOPMENT = ['--show-undeclared', '--public-origins', 'http://localhost:*,http://127.0.0.1:*'];

function runArguments(folder: MemberFolder, options: ProcessOptions): readonly string[] {
  const lie = options.byzantine?.get(folder.name);
  const args = ['run', '--config', folder.configFile, '--without-token'];
  if (options.logLevel !== undefined) args.push('--log-level', options.logLevel);
  for (const file of options.machines ?? []) args.push('--machine', file);
  const port = options.publicPorts?.get(folder.name);
  if (port !== undefined) args.push('--public', `127.0.0.1:${port}`, ...FOR_DEVELOPMENT);
  if (options.namedUsers !== undefined) args.push('--named-users', options.namedUsers);
  if (lie !== undefined) args.push('--byzantine', lie);
  return args;
}

function start(
  folder: MemberFolder,
  args: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): ChildProcess {
  const log = openSync(folder.logFile, 'a', 0o600);
  try {
    return spawn(process.execPath, [MAIN, ...args, '--exit-with-parent', '--log-format', 'json'], {
      cwd: folder.dir,
      env: { ...withoutSettings(process.env), ...variables },
      stdio: ['ignore', 'ignore', log, 'ipc'],
    });
  } finally {
    closeSync(log);
  }
}

/** Removes settings for a single node, which would affect all of them. */
function withoutSettings(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('QUORUMCAST_')));
}

/** All members of a cluster folder, each as a separate process. */
export class ClusterProcesses {
  readonly folder: ClusterFolder;
  readonly #options: ProcessOptions;
  readonly #members = new Map<string, MemberProcess>();

  private constructor(folder: ClusterFolder, options: ProcessOptions) {
    this.folder = folder;
    this.#options = options;
  }

  /**
   * Starts all members, and waits until they listen. If one fails, all are stopped.
   * @throws CommandError as it reported, ERR_TIMEOUT as `ready`, or ERR_ABORTED
   */
  static async start(folder: ClusterFolder, options: ProcessOptions = {}): Promise<ClusterProcesses> {
    const processes = new ClusterProcesses(folder, options);
    for (const { name } of folder.members) processes.start(name);
    try {
      const { signal = new AbortController().signal } = options;
      await unlessAborted(reached(processes.members, 'listening', START_MS), signal);
      if (signal.aborted) throw interrupted();
      await processes.#writeNodes();
    } catch (error) {
      await processes.stopAll();
      throw error;
    }
    return processes;
  }

  /** The latest process of each member, in the order of the definition. */
  get members(): readonly MemberProcess[] {
    return this.folder.members.flatMap(({ name }) => this.#members.get(name) ?? []);
  }

  /** The latest process of a member. */
  member(name: string): MemberProcess {
    const member = this.#members.get(name);
    if (member === undefined) throw new RangeError(`this cluster has no member ${name}`);
    return member;
  }

  /**
   * Resolves when every member is connected to a quorum of the members that were not stopped here.
   * @throws CommandError of a member that ended by itself before; ERR_TIMEOUT after `timeoutMs`, with the members that are
   * not ready and the last output of each
   */
  async ready(timeoutMs = START_MS): Promise<void> {
    await reached(
      this.members.filter(({ running, asked }) => running || !asked),
      'ready',
      timeoutMs,
    );
  }

  /** Starts a member that is not running. */
  start(name: string): MemberProcess {
    const folder = this.folder.members.find((member) => member.name === name);
    if (folder === undefined) throw new RangeError(`this cluster has no member ${name}`);
    if (this.#members.get(name)?.running === true) throw new RangeError(`${name} is already running`);
    const member = new MemberProcess(folder, this.#options);
    this.#members.set(name, member);
    void member.exited.then((exit) => {
      if (!member.asked) this.#options.onLost?.(member, exit);
    });
    return member;
  }

  /** Stops a member cleanly. */
  stop(name: string): Promise<ProcessExit> {
    return this.member(name).stop();
  }

  /** Kills a member, like a power failure. */
  kill9(name: string): Promise<ProcessExit> {
    return this.member(name).kill9();
  }

  /** Restarts a member, and waits until it listens. */
  async restart(name: string): Promise<MemberProcess> {
    await this.member(name).stop();
    const member = this.start(name);
    await reached([member], 'listening', START_MS);
    await this.#writeNodes();
    return member;
  }

  /** Stops all members. Resolves when no process is left. @throws CommandError ERR_TIMEOUT if one cannot even be killed */
  async stopAll(): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop()));
  }

  #writeNodes(): Promise<void> {
    return writeNodes(
      this.folder,
      this.members.map(({ name, http, pid }) => ({ name, http, pid })),
    );
  }
}

/** Waits until all these members have reached a state. @throws CommandError */
async function reached(
  members: readonly MemberProcess[],
  stage: 'listening' | 'ready',
  timeoutMs: number,
): Promise<void> {
  const waiting = new Set(members);
  const all = members.map(async (member) => {
    await member[stage];
    waiting.delete(member);
  });
  await inTime(Promise.all(all), timeoutMs, () => {
    const late = [...waiting].map(
      ({ name, lastWords }) => `${name}; its last output: ${lastWords || 'none'}`,
    );
    return new CommandError(
      'ERR_TIMEOUT',
      `members were not ${stage} after ${timeoutMs / 1_000} s: ${late.join('; ')}`,
      {
        hint: `see ${[...waiting].map(({ folder }) => folder.logFile).join(', ')}`,
        retryable: true,
      },
    );
  });
}

/** Settles like `promise`, but with a timeout. */
async function inTime<Value>(
  promise: Promise<Value>,
  timeoutMs: number,
  late: () => CommandError,
): Promise<Value> {
  let timer: NodeJS.Timeout | undefined;
  const deadline = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(late()), timeoutMs);
  });
  try {
    return await Promise.race([promise, deadline]);
  } finally {
    clearTimeout(timer);
    promise.catch(() => undefined);
  }
}
