import { copyBytes } from '../base/bytes.ts';
import { checkCall, SIGNAL_ONLY } from '../base/call-options.ts';
import { QuorumcastError } from '../base/quorumcast-error.ts';
import { isBytes } from '../base/realm.ts';
import { onAbort, type Signal } from '../base/signal.ts';
import type {
  Broadcast,
  BroadcastManyOptions,
  BroadcastOptions,
  BroadcastRange,
  QuorumcastNode,
} from './calls/node.ts';
import {
  checkBroadcast,
  checkBroadcastMany,
  messageBytes,
  PENDING_OVERHEAD_BYTES,
} from './calls/publisher.ts';
import { copyOfMessage } from './calls/reserved.ts';
import { abortError } from './calls/wait.ts';

/** Options of `BroadcastPause`. */
interface BroadcastPauseOptions {
  /** Makes the calls in the present epoch. */
  readonly node: Pick<QuorumcastNode, 'broadcast' | 'broadcastMany' | 'agree'>;
  /** Returns whether broadcasts must wait, or an error if they would wait for ever. */
  readonly barred: () => QuorumcastError | boolean;
  readonly pendingBytesMax: number;
}

/** Makes a held call, or rejects it with the error. */
type Release = (error?: QuorumcastError) => void;

const WAITING = 'waiting for the next epoch';

/**
 * Holds back broadcasts while one epoch ends and the next begins, up to a bound. They continue in their original order, with
 * copies of their arguments. The limits of the next epoch apply to them then.
 */
export class BroadcastPause {
  readonly #options: BroadcastPauseOptions;
  /** Oldest first. */
  readonly #held = new Set<Release>();
  #bytes = 0;

  constructor(options: BroadcastPauseOptions) {
    this.#options = options;
  }

  /** Whether broadcasts have to go through here. */
  get isOn(): boolean {
    return this.#options.barred() !== false || this.#held.size > 0;
  }

  async broadcast(payload: Uint8Array | string, options: BroadcastOptions = {}): Promise<Broadcast> {
    checkBroadcast(options);
    const message = messageBytes(payload);
    const bytes = this.#admit([message], options.signal);
    const [copy, asked] = [copyOfMessage(message), { ...options }];
    return this.#hold(bytes, options.signal, () => this.#options.node.broadcast(copy, asked));
  }

  async broadcastMany(
    payloads: readonly (Uint8Array | string)[],
    options: BroadcastManyOptions = {},
  ): Promise<BroadcastRange> {
    checkBroadcastMany(payloads, options);
    const { signal, idempotencyKeys: keys } = options;
    const messages = Array.from(payloads, messageBytes);
    const bytes = this.#admit(messages, signal);
    const copies = messages.map(copyOfMessage);
    const asked = { ...options, ...(keys && { idempotencyKeys: [...keys] }) };
    return this.#hold(bytes, signal, () => this.#options.node.broadcastMany(copies, asked));
  }

  /** Holds a proposal as well, for the moment in which no epoch runs. */
  async agree(...[topic, value, options = {}]: Parameters<QuorumcastNode['agree']>) {
    checkCall('agree', options, SIGNAL_ONLY);
    const bytes = this.#admit([messageBytes(isBytes(value) ? value : String(value))], options.signal);
    const [copy, asked] = [isBytes(value) ? copyBytes(value) : value, { ...options }];
    return this.#hold(bytes, options.signal, () => this.#options.node.agree(topic, copy, asked));
  }

  /** Makes or rejects the held calls, unless they still have to wait. All in one go, so that none overtakes another. */
  release(): void {
    const barred = this.#options.barred();
    if (barred === true) return;
    for (const release of this.#held) release(barred === false ? undefined : barred);
  }

  /** The memory that these messages will take. @throws QuorumcastError if they may not wait. */
  #admit(messages: readonly Uint8Array[], signal: Signal | undefined): number {
    const { pendingBytesMax } = this.#options;
    const barred = this.#options.barred();
    if (typeof barred !== 'boolean') throw barred;
    if (signal?.aborted === true) throw unsent(signal);
    const bytes = messages.reduce((sum, { length }) => sum + length + PENDING_OVERHEAD_BYTES, 0);
    if (this.#bytes === 0 || this.#bytes + bytes <= pendingBytesMax) return bytes;
    throw new QuorumcastError('ERR_BACKLOG_FULL', `too many broadcasts are already ${WAITING}`, {
      hint: 'send more slowly; `quorumcast status` shows what the change of epoch waits for',
      retryable: true,
    });
  }

  #hold<Value>(bytes: number, signal: Signal | undefined, call: () => Promise<Value>): Promise<Value> {
    return new Promise((resolve, reject) => {
      const release: Release = (error) => {
        forgetSignal?.();
        this.#held.delete(release);
        this.#bytes -= bytes;
        if (error === undefined) resolve(call());
        else reject(error);
      };
      const forgetSignal = signal && onAbort(signal, () => release(unsent(signal)));
      this.#held.add(release);
      this.#bytes += bytes;
    });
  }
}

/** Unlike other calls that a signal ends, a held one has certainly had no effect. */
function unsent(signal: Signal): QuorumcastError {
  const { code, message, cause } = abortError(signal, WAITING);
  const hint = 'nothing was sent; `quorumcast status` shows what the change of epoch waits for';
  return new QuorumcastError(code, message, { hint, cause, definite: true, retryable: true });
}
