import { types } from 'node:util';
import { abortError, ignoreUnhandledClose } from '../../api/index.ts';
import { checkCall, isError, onAbort, reasonOf } from '../../base/index.ts';
import { TokenBucket } from '../../engine/index.ts';
import type { OrderedDelivery, QuorumcastNode } from '../client/api.ts';
import { QuorumcastError } from '../platform/errors.ts';
import {
  COMMAND_DEPTH_MAX,
  isStorable,
  type MachineMessage,
  messageIn,
  textOf,
  textOfCommand,
} from './messages.ts';
import { StateFile } from './state-file.ts';
import {
  type CommandContext,
  detached,
  digestOf,
  type StateMachine,
  StateMachineRunner,
  stable,
  traceOf,
} from './state-machine.ts';
import { type FetchProgress, fetchState, giverOf } from './state-transfer.ts';
import { type Surroundings, surroundingsOf } from './surroundings.ts';

/** Options of `replicate`. */
export interface ReplicateOptions {
  /** Ends the wait for the state; once the replica runs, closes it. */
  readonly signal?: AbortSignal;
  /** Called for each part of a state that is downloaded from other members. */
  readonly onProgress?: (progress: FetchProgress) => void;
}

export interface SubmitOptions {
  /** Repeated commands with the same key are applied once. 10,000 keys are remembered for each member. */
  readonly idempotencyKey?: string;
  readonly signal?: AbortSignal;
}

/** A state that all members share. */
export interface Replicated<State, Command, Result> extends AsyncDisposable {
  /** The state after the last command that was applied here. Do not modify it. */
  readonly state: State;
  /** The index of that command in the total order. */
  readonly index: number;
  /** Why no more commands are applied here; undefined while it works. */
  readonly failed: QuorumcastError | undefined;
  /**
   * Submits a command. Resolves to the result of `apply` at this member, which is the same at every member. Rejects with what
   * `apply` threw.
   * @throws QuorumcastError as `broadcast`; ERR_DIVERGED; ERR_REFUSED, ERR_IDEMPOTENCY_CONFLICT for a key that was used
   * before
   */
  submit(command: Command, options?: SubmitOptions): Promise<Result>;
  /** Resolves once `state` contains everything that was ordered at any member before this call. */
  sync(options?: { readonly signal?: AbortSignal }): Promise<void>;
  /** Saves the state and stops the replica. The node continues. */
  close(): Promise<void>;
}

interface WaitingCommand {
  readonly resolve: (result: unknown) => void;
  readonly reject: (reason: unknown) => void;
}

/** Number of commands between two comparisons of the whole state. The same at every member. */
const COMPARE_COMMANDS = 4_096;
/** The state is written to disk after this number of messages, or after this time. */
const SAVE_MESSAGES = 16_384;
const SAVE_MS = 10_000;
/** Most comparisons that are kept until other members have answered. */
const COMPARED_MAX = 8;
/** Bytes of states that one member may request in a second, and what each request costs at least. More are ignored. */
const OFFERED_BYTES = 4_194_304;
const OFFER_BYTES_MIN = 65_536;

/** The comparison of states at one index in the order: that of this member, and those that others report. */
interface Compared {
  digest: string | undefined;
  trace: Uint16Array;
  /** The indexes of the commands in the trace. */
  indexes: readonly number[];
  readonly others: Map<string, { readonly digest: string; readonly trace: string }>;
}

/** A state machine that runs at a member. */
export class Replica<State, Command, Result> implements Replicated<State, Command, Result> {
  readonly #node: QuorumcastNode;
  readonly #rules: StateMachine<State, Command, Result>;
  readonly #name: string;
  readonly #file: StateFile;
  readonly #around: Surroundings;
  readonly #options: ReplicateOptions;
  readonly #waiting = new Map<string, WaitingCommand>();
  readonly #ending = new AbortController();
  readonly #compared = new Map<number, Compared>();
  /** By member: the bytes of the states that it has requested. */
  readonly #offered = new Map<string, TokenBucket>();
  #machine: StateMachineRunner<State, Command, Result>;
  #traced: { readonly trace: number; readonly index: number }[] = [];
  #index = 0;
  #savedIndex = 0;
  /** Messages ordered before the start are replayed up to here: this member has answered them already. */
  #repeatedUntil = 0;
  #savedMs = Number.NEGATIVE_INFINITY;
  #last: OrderedDelivery | undefined;
  #running: Promise<void> = Promise.resolve();
  #forgetSignal: () => void = () => undefined;
  #closing: Promise<void> | undefined;
  #isAsync = false;
  failed: QuorumcastError | undefined;

  constructor(
    node: QuorumcastNode,
    rules: StateMachine<State, Command, Result>,
    name: string,
    options: ReplicateOptions,
  ) {
    this.#node = node;
    this.#rules = rules;
    this.#name = name;
    this.#options = options;
    this.#around = surroundingsOf(node);
    this.#file = new StateFile(this.#around.files, node.dataDir, name);
    this.#machine = new StateMachineRunner(rules);
    const { signal } = options;
    if (signal?.aborted === true) this.#ending.abort();
    else if (signal !== undefined)
      this.#forgetSignal = onAbort(signal, () => {
        this.close().catch((error: unknown) => this.#fail(error));
      });
  }

  get state(): State {
    return this.#machine.state;
  }

  get index(): number {
    return this.#index;
  }

  /**
   * Continues from the state on disk, starts at the first command, or downloads the state of the others.
   * @throws QuorumcastError
   */
  async start(): Promise<void> {
    let saved = await this.#file.read();
    const { order } = this.#node.status();
    const first = order?.first ?? Number.POSITIVE_INFINITY;
    if ((saved?.index ?? 0) + 1 < first) {
      const { signal } = this.#ending;
      const { onProgress } = this.#options;
      saved = await fetchState({ node: this.#node, machine: this.#name, signal, onProgress });
      await this.#file.write(saved);
    }
    if (saved !== undefined) this.#machine = new StateMachineRunner(this.#rules, saved);
    this.#index = saved?.index ?? 0;
    this.#savedIndex = this.#index;
    this.#repeatedUntil = this.#node.status().order?.ordered ?? 0;
    const { signal } = this.#ending;
    const from = `o${this.#index}`;
    this.#running = this.#run(this.#open({ from, signal }));
  }

  #open(options: { readonly from: string; readonly signal: AbortSignal }): AsyncIterable<OrderedDelivery> {
    try {
      return this.#node.ordered({ ...options, consumer: `state-${this.#name}` });
    } catch (cause) {
      if (!(cause instanceof QuorumcastError) || cause.code !== 'ERR_CONSUMER_BUSY') throw cause;
      throw new QuorumcastError(cause.code, `the state machine "${this.#name}" runs already at this node`, {
        hint: 'close it first, or give each state machine a `name` of its own',
        retryable: true,
        cause,
      });
    }
  }

  submit(command: Command, options: SubmitOptions = {}): Promise<Result> {
    return ignoreUnhandledClose(this.#submit(command, options) as Promise<Result>);
  }

  async #submit(command: Command, options: SubmitOptions): Promise<unknown> {
    checkCall('submit', options, ['idempotencyKey', 'signal']);
    const { idempotencyKey: key, signal } = options;
    if (key !== undefined && (typeof key !== 'string' || key === ''))
      throw usage('an idempotency key is a text', 'use the same one when you repeat the command');
    const id = this.#around.newId();
    return this.#send(id, textOfCommand(this.#name, jsonOf(command), id, key), signal);
  }

  sync(options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    return ignoreUnhandledClose(this.#sync(options));
  }

  async #sync({ signal }: { readonly signal?: AbortSignal }): Promise<void> {
    const id = this.#around.newId();
    await this.#send(id, textOf(this.#name, { sync: id }), signal);
  }

  close(): Promise<void> {
    // Two saves at once would share a file. One that failed may be tried again.
    this.#closing ??= this.#close().finally(() => {
      this.#closing = undefined;
    });
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#forgetSignal();
    this.#ending.abort();
    await this.#running;
    if (this.failed === undefined) await this.#save();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #send(id: string, text: string, signal: AbortSignal | undefined): Promise<unknown> {
    if (this.failed !== undefined) return Promise.reject(this.failed);
    if (this.#ending.signal.aborted) return Promise.reject(closed(this.#name));
    const done = new Promise<unknown>((resolve, reject) => this.#waiting.set(id, { resolve, reject }));
    const release =
      signal && onAbort(signal, () => this.#settle(id, 'reject', abortError(signal, 'the command')));
    this.#node.broadcast(text, signal === undefined ? {} : { signal }).catch((error: unknown) => {
      this.#settle(id, 'reject', error);
    });
    return done.finally(() => release?.());
  }

  #settle(id: string, how: keyof WaitingCommand, value: unknown): void {
    const waiter = this.#waiting.get(id);
    this.#waiting.delete(id);
    waiter?.[how](value);
  }

  async #run(reader: AsyncIterable<OrderedDelivery>): Promise<void> {
    try {
      for await (const delivery of reader) {
        this.#take(delivery);
        if (this.failed !== undefined) break;
        const isDue =
          this.#index - this.#savedIndex >= SAVE_MESSAGES ||
          this.#around.clock.nowMs() - this.#savedMs >= SAVE_MS;
        if (isDue) await this.#save();
      }
    } catch (error) {
      // The node was away for longer than the others keep messages: downloads the state from them.
      if (error instanceof QuorumcastError && error.code === 'ERR_RETENTION') return this.#restart(error);
      this.#fail(error);
    }
    this.#stopped();
  }

  #stopped(): void {
    this.#forgetSignal();
    if (this.#node.state === 'closed') void this.#node.closed.then(({ error }) => error && this.#fail(error));
    const reason = this.failed ?? closed(this.#name);
    for (const id of [...this.#waiting.keys()]) this.#settle(id, 'reject', reason);
  }

  async #restart(reason: QuorumcastError): Promise<void> {
    // The received state includes these commands, so their results are lost.
    for (const id of [...this.#waiting.keys()]) this.#settle(id, 'reject', reason);
    try {
      await this.start();
    } catch (error) {
      this.#fail(error);
      this.#stopped();
    }
  }

  #fail(error: unknown): void {
    this.failed ??= error instanceof QuorumcastError ? error : internal(this.#name, error);
  }

  #take(delivery: OrderedDelivery): void {
    const { index, senderName: from, payload } = delivery;
    this.#index = index;
    this.#last = delivery;
    const message = messageIn(this.#name, payload);
    if (message === undefined) return;
    if ('command' in message) this.#apply(message, { from, index });
    else if ('sync' in message) {
      if (from === this.#node.name) this.#settle(message.sync, 'resolve', undefined);
    } else if ('digest' in message) this.#hear(from, message);
    else if ('wants' in message) this.#offer(from, message, index);
  }

  #apply({ command, id, key }: Extract<MachineMessage, { command: unknown }>, context: CommandContext): void {
    const { commands } = this.#machine;
    const outcome = this.#machine.apply(command as Command, key, context);
    if (this.#machine.commands > commands) {
      this.#traced.push({ trace: traceOf(outcome), index: context.index });
      if (this.#machine.commands % COMPARE_COMMANDS === 0) this.#compare(context.index);
    }
    if ('result' in outcome && types.isPromise(outcome.result)) this.#warnOfAsync(outcome.result);
    if (id === undefined || context.from !== this.#node.name) return;
    if ('result' in outcome) this.#settle(id, 'resolve', detached(outcome.result));
    else this.#settle(id, 'reject', refusalOf(outcome.refused, key));
  }

  /** Whatever such a function does after its first `await` happens at another time at each member. */
  #warnOfAsync(result: Promise<unknown>): void {
    // Its exception refuses the command, and must not end the processes of the members that did not submit it.
    result.catch(() => undefined);
    if (this.#isAsync) return;
    this.#isAsync = true;
    process.emitWarning(`\`apply\` of the state machine "${this.#name}" returns a promise`, {
      code: 'QUORUMCAST_ASYNC',
      detail: 'members can come to different states: write it without `async` and `await`',
    });
  }

  /** All members report a digest of their state after the same commands. */
  #compare(at: number): void {
    const text = stable(this.#machine.snapshot());
    const compared = this.#at(at);
    compared.digest = digestOf(text);
    compared.trace = Uint16Array.from(this.#traced, ({ trace }) => trace);
    compared.indexes = this.#traced.map(({ index }) => index);
    this.#traced = [];
    const trace = Buffer.from(compared.trace.buffer).toString('base64');
    if (at > this.#repeatedUntil) void this.#say({ at, digest: compared.digest, trace });
    this.#judge(at, compared);
  }

  #at(at: number): Compared {
    const known = this.#compared.get(at);
    if (known !== undefined) return known;
    const compared = { digest: undefined, trace: new Uint16Array(), indexes: [], others: new Map() };
    this.#compared.set(at, compared);
    const [oldest] = this.#compared.keys();
    if (this.#compared.size > COMPARED_MAX && oldest !== undefined) this.#compared.delete(oldest);
    return compared;
  }

  #hear(from: string, { at, digest, trace }: Extract<MachineMessage, { digest: string }>): void {
    if (from === this.#node.name || !this.#compared.has(at)) return;
    const compared = this.#at(at);
    compared.others.set(from, { digest, trace });
    this.#judge(at, compared);
  }

  /** If f+1 others agree on another state, one of them is correct, and this one is wrong. */
  #judge(at: number, { digest, trace, indexes, others }: Compared): void {
    if (digest === undefined) return;
    const different = [...others].filter(([, other]) => other.digest !== digest);
    const alike = different
      .map(([, one]) => different.filter(([, other]) => other.digest === one.digest))
      .find(({ length }) => length > this.#node.cluster.f);
    if (alike === undefined) return;
    const traces = alike.map(([, other]) => other.trace);
    const agreed = traces.find(
      (one) => traces.filter((other) => other === one).length > this.#node.cluster.f,
    );
    const theirs = Buffer.from(agreed ?? '', 'base64');
    // After a restart a trace lacks its beginning.
    const shift = (theirs.length >> 1) - trace.length;
    const first = trace.findIndex((value, i) => i + shift >= 0 && value !== u16(theirs, 2 * (i + shift)));
    const where =
      first < 0
        ? `the states differ after index ${at}, although all results so far were equal`
        : `results first differ at index ${indexes[first]}`;
    this.failed = new QuorumcastError(
      'ERR_DIVERGED',
      `the state "${this.#name}" of this member differs from that of ${alike.map(([name]) => name).join(', ')}: ${where}`,
      {
        hint: `compare the programs of the members; then remove ${this.#name}.state.json here, and the state is taken from the others`,
      },
    );
  }

  /** A member without a state needs the one at this index. All members send its digest, and one the state itself. */
  #offer(to: string, { attempt, exact }: Extract<MachineMessage, { wants: string }>, at: number): void {
    if (to === this.#node.name || at <= this.#repeatedUntil) return;
    const offered = this.#offered.get(to) ?? new TokenBucket(OFFERED_BYTES);
    this.#offered.set(to, offered);
    if (offered.isOver(this.#around.clock.nowMs())) return;
    const snapshot = this.#machine.snapshot();
    const text = exact === true ? JSON.stringify(snapshot) : stable(snapshot);
    offered.spend(Math.max(OFFER_BYTES_MIN, text.length), this.#around.clock.nowMs());
    void this.#say({ at, digest: digestOf(text), trace: '' });
    const names = [...this.#node.peers().map(({ name }) => name), this.#node.name];
    if (giverOf(names, to, attempt) === this.#node.name) void this.#give(at, text);
  }

  async #give(of: number, text: string): Promise<void> {
    // The state is JSON inside JSON, where escaping can multiply its length by six.
    const length = Math.max(1, Math.floor(Math.min(PIECE_BYTES, this.#node.cluster.payloadBytes / 2) / 6));
    const pieces = Math.ceil(text.length / length);
    for (let piece = 0; piece < pieces && !this.#ending.signal.aborted; piece += 1) {
      const part = text.slice(piece * length, (piece + 1) * length);
      await this.#say({ of, piece, pieces, text: part });
    }
  }

  /** Ignores failures: a member that misses the message asks again. */
  async #say(message: MachineMessage): Promise<void> {
    await this.#node.broadcast(textOf(this.#name, message)).catch(() => undefined);
  }

  async #save(): Promise<void> {
    this.#savedMs = this.#around.clock.nowMs();
    const last = this.#last;
    if (last === undefined || this.#index === this.#savedIndex) return;
    const index = this.#index;
    await this.#file.write({ index, ...this.#machine.snapshot() });
    this.#savedIndex = index;
    // If the node is closed already, only the log is kept for longer.
    await last.ack().catch(() => undefined);
  }
}

/** @throws QuorumcastError ERR_USAGE for what has no JSON: no member could apply it */
function jsonOf(command: unknown): string {
  const hint = 'a command consists of objects, lists, texts, numbers, true, false and null';
  let json: string | undefined;
  try {
    json = JSON.stringify(command);
  } catch (cause) {
    throw usage(`the command cannot be written as JSON: ${reasonOf(cause)}`, hint);
  }
  if (json === undefined) throw usage(`the command cannot be written as JSON: it is ${typeof command}`, hint);
  if (json.length > 2 * COMMAND_DEPTH_MAX && !isStorable(JSON.parse(json)))
    throw usage(
      `the command is nested more than ${COMMAND_DEPTH_MAX} levels deep`,
      'flatten it, or send it as a text',
    );
  return json;
}

function usage(message: string, hint: string): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}

/** Other members may report false lengths. */
function u16(bytes: Uint8Array, at: number): number {
  return (bytes[at] ?? 0) + 256 * (bytes[at + 1] ?? 0);
}

const PIECE_BYTES = 1_048_576;

function refusalOf(refused: unknown, key: string | undefined): unknown {
  if (refused === 'conflict')
    return new QuorumcastError('ERR_IDEMPOTENCY_CONFLICT', `key "${key}" was used for another command`, {
      hint: 'use a new key for a new command',
    });
  if (refused !== 'before') return refused;
  return new QuorumcastError(
    'ERR_REFUSED',
    `the command with key "${key}" was refused when it was first submitted`,
    {
      hint: 'use a new key to have it judged again',
    },
  );
}

function closed(name: string): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', `the state machine "${name}" was closed here`, {
    hint: 'a command that was accepted is carried out all the same: repeat it with its key to learn its result',
    definite: false,
    retryable: true,
  });
}

function internal(name: string, cause: unknown): QuorumcastError {
  const message = isError(cause) ? cause.message : String(cause);
  return new QuorumcastError('ERR_INTERNAL', `the state machine "${name}" ended: ${message}`, { cause });
}
