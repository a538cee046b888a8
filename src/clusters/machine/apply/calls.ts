import { toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { onAbort, type Signal } from '../../../base/signal.ts';
import { abortError } from '../../../node/calls/wait.ts';
import type { NodeClock } from '../../../node/clock.ts';
import type { Machine } from '../executor/machine.ts';
import { unconfirmed } from '../executor/model/refusal.ts';
import type { Outcome } from '../executor/model/steps.ts';
import type { PreparedCommand } from '../executor/outgoing.ts';
import type { OrderAccess } from '../messaging/order-access.ts';
import { type Caller, FairShares } from './fair-shares.ts';

/** The size limit of a message of commands. Only a single longer command may exceed it. */
const LIST_BYTES = 32_768;
/** The most commands in one message. */
const LIST_COMMANDS = 256;

/** How long a refused command's result is held back until a quorum confirms that it has the same outcome. */
const CONFIRMATION_MS = 10_000;

/** The position of an entry in an outcome log. */
interface Entry {
  readonly base: number;
  readonly leaf: number;
}

/** The outcome of a call, and its position in the order. */
export interface Answer {
  readonly index: number;
  /** The command's result or refusal; undefined for a `sync` call. */
  readonly outcome: Outcome | undefined;
  /** The command's entry in the outcome log; undefined if it has none. */
  readonly entry: Entry | undefined;
}

interface Call {
  /** The command to submit; undefined for a `sync` call. */
  readonly command: PreparedCommand | undefined;
  /** The client for which this member relays the command; undefined for the member's own calls. */
  readonly caller: Caller | undefined;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
  /** The message that carries the call; undefined while the call is held back. */
  sentIn: Message | undefined;
  /**
   * Whether the call was ever broadcast. Stays true when the call is postponed, because the other members may have
   * applied it if this member has diverged.
   */
  wasSent: boolean;
  isSettled: boolean;
  forgetSignal: (() => void) | undefined;
}

interface Message {
  readonly id: string;
  readonly payload: Uint8Array;
  readonly calls: readonly Call[];
  unsettled: number;
}

export interface PendingCallsOptions {
  readonly order: OrderAccess;
  readonly clock: NodeClock;
  readonly random: (length: number) => Uint8Array;
  readonly payloadBytes: () => number;
  /** Returns the machine that packs commands into messages; undefined while calls cannot be sent and must wait. */
  readonly encoder: () => Machine | undefined;
}

/**
 * Tracks the calls of `submit` and `sync` until their messages are ordered and applied.
 *
 * `add` holds a call, and `release` broadcasts the held calls, batching those of one turn of the event loop. The
 * `Applier` then reports each result through `answer`, `synced` or `putOff`. A call that the machine has postponed (put
 * off) had no effect here, and is sent again. A refusal that may be local to this member waits for `confirm`.
 *
 * Each call settles exactly once. The member's own calls keep their order, and so do those of each client.
 */
export class PendingCalls {
  readonly #options: PendingCallsOptions;
  readonly #shares: FairShares<Call>;
  #held = new Set<Call>();
  /** The calls that the machine has postponed, in their original order. They are sent before the other held calls. */
  #putOff: Call[] = [];
  /**
   * The maximum number of calls in flight. The window shrinks when the machine postpones calls, because those must be
   * sent again, and grows with each answer.
   */
  #window = Number.POSITIVE_INFINITY;
  /**
   * Sent calls that do not count towards `#window`: refusals that await confirmation, and calls that a fetched state
   * may have skipped. The order may never answer them again, so they could block the window.
   */
  readonly #outsideWindow = new Set<Call>();
  /**
   * Refused commands that other members may have accepted. Their callers get the refusal only once a quorum has the
   * same entry in the outcome log, or after a timeout.
   */
  readonly #unconfirmed = new Map<Call, { readonly answer: Answer; readonly untilMs: number }>();
  /**
   * The last entry at which this member may have diverged from the others. Cleared once a quorum has the same entry.
   */
  #doubted: Entry | undefined;
  /**
   * The last unconfirmed refusal of this member's own command, even if the caller has given up. The cost of that
   * command may have paused this member's commands here but not at the others.
   */
  #ownDoubt: { readonly entry: Entry; readonly untilMs: number } | undefined;
  /** The broadcast messages that still have unanswered calls, by id, in the order in which they were sent. */
  readonly #sent = new Map<string, Message>();
  #count = 0;
  #syncs = 0;
  #isScheduled = false;
  /**
   * Random digits for future ids. They are drawn in bulk, because a call to the system's generator costs more than a
   * command.
   */
  #ids = '';

  constructor(options: PendingCallsOptions) {
    this.#options = options;
    this.#shares = new FairShares(() => options.clock.nowMs());
  }

  get count(): number {
    return this.#count;
  }

  /** Whether any of the calls is a command. */
  get hasCommands(): boolean {
    return this.#count > this.#syncs;
  }

  /** Whether calls are held back or await confirmation, so that they depend on the replica's timer. */
  get isHolding(): boolean {
    return this.#held.size > 0 || this.#unconfirmed.size > 0;
  }

  /** Adds a command, or a `sync` if `command` is undefined. */
  add(command: PreparedCommand | undefined, signal: Signal | undefined, caller?: Caller): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const call: Call = {
        command,
        caller,
        resolve,
        reject,
        sentIn: undefined,
        wasSent: false,
        isSettled: false,
        forgetSignal: undefined,
      };
      this.#held.add(call);
      this.#count += 1;
      if (command === undefined) this.#syncs += 1;
      if (signal?.aborted === true) this.#abort(call, signal);
      else if (signal !== undefined) call.forgetSignal = onAbort(signal, () => this.#abort(call, signal));
      if (this.#isScheduled) return;
      this.#isScheduled = true;
      void Promise.resolve().then(() => this.#releaseFirst());
    });
  }

  /**
   * Sends the first calls of a turn of the event loop at once. Later calls, such as those of other HTTP requests, are
   * batched.
   */
  #releaseFirst(): void {
    const { clock } = this.#options;
    const releaseRest = (): void => {
      this.#isScheduled = false;
      this.release();
    };
    // Do not batch under a virtual clock: it fires timers only while a test waits, so later calls could be held for
    // ever.
    if (clock.driven === undefined) clock.soon(releaseRest);
    else this.#isScheduled = false;
    this.release();
  }

  #abort(call: Call, signal: Signal): void {
    const error = abortError(signal, 'the command');
    this.#reject(call, call.wasSent ? error : withEffect(error, 'none'));
  }

  /** Sends the calls that are held, unless they still have to wait. */
  release(): void {
    const machine = this.#held.size === 0 ? undefined : this.#options.encoder();
    if (machine === undefined) return;
    const calls = this.#takeHeld();
    if (calls.length === 0) return;
    const messages = this.#pack(
      machine,
      calls.filter(({ command }) => command !== undefined),
    );
    // All `sync` calls that are released together share one message.
    const syncs = calls.filter(({ command }) => command === undefined);
    if (syncs.length > 0) {
      const id = this.#newId();
      messages.push(this.#register(id, machine.syncMessage(id), syncs));
    }
    this.#send(messages);
  }

  #takeHeld(): Call[] {
    const held = this.#held;
    // Do not resend postponed calls while a refusal is unconfirmed. The cost of the refused command may have paused
    // this member's commands here only, in which case the other members have applied those calls.
    if (this.#putOff.length > 0 && this.#ownDoubt !== undefined) return [];
    const room = this.#window - (this.#count - held.size - this.#outsideWindow.size);
    if (room < Math.min(held.size, LIST_COMMANDS)) return [];
    const all = [...this.#putOff.splice(0).filter((call) => held.delete(call)), ...held];
    const taken = this.#shares.select(all, room);
    this.#held = new Set(taken.length === all.length ? [] : all);
    if (this.#held.size > 0) for (const call of taken) this.#held.delete(call);
    return taken;
  }

  #pack(machine: Machine, calls: readonly Call[]): Message[] {
    const bytesMax = Math.min(LIST_BYTES, this.#options.payloadBytes());
    const commands = calls.flatMap(({ command }) => command ?? []);
    const messages: Message[] = [];
    for (let at = 0; at < calls.length; ) {
      const id = this.#newId();
      const offered = commands.slice(at, at + (commands[at]?.plain === undefined ? LIST_COMMANDS : 1));
      const { payload, count } = machine.pack(offered, id, bytesMax);
      messages.push(this.#register(id, payload, calls.slice(at, at + count)));
      at += count;
    }
    return messages;
  }

  #register(id: string, payload: Uint8Array, calls: readonly Call[]): Message {
    const message = { id, payload, calls, unsettled: calls.length };
    for (const call of calls) {
      call.sentIn = message;
      call.wasSent = true;
    }
    this.#sent.set(id, message);
    return message;
  }

  #send(messages: readonly Message[]): void {
    this.#options.order.send(messages.map(({ payload }) => payload)).catch((error: unknown) => {
      // If the node refuses a batch, each message is retried alone, so that one bad message does not fail the others.
      const isRefused = messages.length > 1 && error instanceof QuorumcastError && error.definite;
      for (const message of messages) {
        if (!isRefused) for (const call of message.calls) this.#reject(call, error);
        else if (this.#sent.has(message.id)) this.#send([message]);
      }
    });
  }

  /**
   * Marks a refusal that may be local to this member, whoever submitted the command. The others may have applied that
   * command, so later refusals here may result from a wrong state.
   */
  doubt(entry: Entry): void {
    this.#doubted = entry;
  }

  /** Reports the outcome of the command at this position in one of this member's messages, and its work. */
  answer(id: string, position: number, answer: Answer, work: number): void {
    const call = this.#sent.get(id)?.calls[position];
    if (call !== undefined) this.#shares.charge(call, work);
    this.#window += 1;
    const entry =
      answer.outcome?.accepted === false && this.#doubted !== undefined ? answer.entry : undefined;
    const doubt = entry && { entry, untilMs: this.#options.clock.nowMs() + CONFIRMATION_MS };
    this.#ownDoubt = doubt ?? this.#ownDoubt;
    if (call === undefined || call.isSettled) return;
    if (doubt !== undefined) {
      this.#unconfirmed.set(call, { answer, untilMs: doubt.untilMs });
      this.#outsideWindow.add(call);
      this.#shares.returned(call);
    } else this.#resolve(call, answer);
  }

  /**
   * Settles the refusals whose entries a quorum shares. Those that have waited too long are settled as not definite.
   */
  confirm(isShared: (entry: Entry) => boolean): void {
    if (this.#doubted !== undefined && isShared(this.#doubted)) this.#doubted = undefined;
    const nowMs = this.#options.clock.nowMs();
    for (const [call, { answer, untilMs }] of this.#unconfirmed)
      if (answer.entry !== undefined && isShared(answer.entry)) this.#resolve(call, answer);
      else if (nowMs >= untilMs) this.#resolve(call, withoutConfirmation(answer));
    const doubt = this.#ownDoubt;
    if (doubt !== undefined && isShared(doubt.entry)) this.#ownDoubt = undefined;
    else if (doubt !== undefined && nowMs >= doubt.untilMs) this.#giveUpPutOff(mayBeApplied());
  }

  /**
   * Rejects the commands that this member's machine has postponed. Other members may have applied them, so sending them
   * again could apply them twice.
   */
  #giveUpPutOff(error: QuorumcastError): void {
    this.#ownDoubt = undefined;
    for (const call of this.#putOff) if (call.command !== undefined) this.#reject(call, error);
  }

  /**
   * Reports that the calls from this position on in one of this member's messages had no effect. They are held to be
   * sent again.
   */
  putOff(id: string, position: number): void {
    const calls = this.#sent.get(id)?.calls.slice(position) ?? [];
    this.#sent.delete(id);
    this.#window = LIST_COMMANDS;
    for (const call of calls.filter(({ isSettled }) => !isSettled)) {
      call.sentIn = undefined;
      this.#outsideWindow.delete(call);
      this.#shares.returned(call);
      this.#held.add(call);
      this.#putOff.push(call);
    }
  }

  /** Reports that one of this member's `sync` messages was applied. */
  synced(id: string, index: number): void {
    for (const call of this.#sent.get(id)?.calls ?? [])
      this.#resolve(call, { index, outcome: undefined, entry: undefined });
  }

  /**
   * Reports that a fetched state has skipped a part of the order, which may contain messages that were sent. The
   * messages of one member stay in order, so this sends a `sync`: a call that is still unanswered when the `sync`
   * returns was skipped.
   */
  passedOver(error: QuorumcastError): void {
    // Reject the refusals that await confirmation: the fetched outcome log may have different entries at their
    // positions.
    for (const call of this.#unconfirmed.keys()) this.#reject(call, error);
    if (this.#ownDoubt !== undefined) this.#giveUpPutOff(error);
    this.#doubted = undefined;
    const messages = [...this.#sent.values()];
    if (messages.length === 0) return;
    // Leave out calls that the machine postpones in the meantime. The fetched state has not skipped those: they are
    // sent again and answered normally.
    const unanswered = (): Call[] =>
      messages.flatMap((message) =>
        message.calls.filter((call) => call.sentIn === message && !call.isSettled),
      );
    for (const call of unanswered()) this.#outsideWindow.add(call);
    this.add(undefined, undefined).then(
      (answer) => {
        for (const call of unanswered())
          if (call.command !== undefined) this.#reject(call, error);
          else this.#resolve(call, answer);
      },
      () => {
        for (const call of unanswered()) this.#reject(call, error);
      },
    );
  }

  /** Rejects all calls. Only those that were never sent are certain to have no effect. */
  rejectAll(error: QuorumcastError): void {
    const [unsent, sent] = [withEffect(error, 'none'), withEffect(error, 'unknown')];
    for (const call of this.#held) this.#reject(call, call.wasSent ? sent : unsent);
    for (const { calls } of this.#sent.values()) for (const call of calls) this.#reject(call, sent);
    for (const call of this.#unconfirmed.keys()) this.#reject(call, sent);
  }

  #resolve(call: Call, answer: Answer): void {
    if (this.#settle(call)) call.resolve(answer);
  }

  #reject(call: Call, error: unknown): void {
    if (this.#settle(call)) call.reject(error);
  }

  /** Returns false if the call was already settled. */
  #settle(call: Call): boolean {
    if (call.isSettled) return false;
    call.isSettled = true;
    call.forgetSignal?.();
    // A settled call can stay in memory, and must not hold on to its caller's signal and request.
    call.forgetSignal = undefined;
    this.#count -= 1;
    if (call.command === undefined) this.#syncs -= 1;
    this.#unconfirmed.delete(call);
    this.#outsideWindow.delete(call);
    this.#shares.returned(call);
    const message = call.sentIn;
    if (message === undefined) this.#held.delete(call);
    else if (--message.unsettled === 0) this.#sent.delete(message.id);
    return true;
  }

  #newId(): string {
    if (this.#ids === '') this.#ids = toHex(this.#options.random(1_024));
    const id = this.#ids.slice(0, 32);
    this.#ids = this.#ids.slice(32);
    return id;
  }
}

function withoutConfirmation(answer: Answer): Answer {
  const { outcome } = answer;
  if (outcome?.accepted !== false) return answer;
  const { error } = outcome;
  const doubtful = error instanceof QuorumcastError ? withEffect(error, 'unknown') : unconfirmed(error);
  return { ...answer, outcome: { ...outcome, error: doubtful } };
}

function mayBeApplied(): QuorumcastError {
  return new QuorumcastError(
    'ERR_TIMEOUT',
    'this member postponed the command, but no quorum has confirmed that',
    {
      hint: 'the other members may have applied it: repeat it with its idempotency key',
      definite: false,
      retryable: true,
    },
  );
}

/** Returns the error with `definite` set to say whether the call is known to have had no effect. */
export function withEffect(error: QuorumcastError, effect: 'none' | 'unknown'): QuorumcastError {
  const definite = effect === 'none';
  if (error.definite === definite) return error;
  const { code, message, hint, retryable, cause } = error;
  return new QuorumcastError(code, message, {
    ...(hint !== undefined && { hint }),
    retryable,
    cause,
    definite,
  });
}
