import { QuorumcastError, type QuorumcastErrorCode } from '../../base/quorumcast-error.ts';
import { isError } from '../../base/realm.ts';
import { onAbort, type Signal } from '../../base/signal.ts';

/** The error for an operation whose signal fired. Distinguishes timeouts; in both cases the operation may still take effect. */
export function abortError(signal: Signal, what: string): QuorumcastError {
  const timeout = isError(signal.reason) && signal.reason.name === 'TimeoutError';
  return timeout
    ? new QuorumcastError('ERR_TIMEOUT', `${what} did not finish in time`, {
        hint: 'it may still happen; ask again, or repeat with the same idempotency key',
        definite: false,
        retryable: true,
        cause: signal.reason,
      })
    : new QuorumcastError('ERR_ABORTED', `${what} was aborted`, { definite: false, cause: signal.reason });
}

const settling = new WeakMap<Promise<unknown>, Set<() => void>>();

/**
 * Calls `callback` once `promise` has settled, however it does; the returned function cancels that. `then` cannot be
 * cancelled: a promise that stays open keeps all that ever waited for it.
 */
export function onSettled(promise: Promise<unknown>, callback: () => void): () => void {
  const callbacks = settling.get(promise) ?? new Set();
  if (!settling.has(promise)) {
    const settle = (): void => {
      settling.delete(promise);
      for (const each of callbacks) each();
    };
    settling.set(promise, callbacks);
    promise.then(settle, settle);
  }
  callbacks.add(callback);
  return () => void callbacks.delete(callback);
}

/** Settles as `promise`, or rejects when `signal` fires first. Leaves nothing at either. @throws QuorumcastError as `abortError` */
export async function withSignal<Value>(
  promise: Promise<Value>,
  signal: Signal | undefined,
  what: string,
): Promise<Value> {
  if (signal === undefined) return promise;
  if (signal.aborted) {
    promise.catch(() => undefined);
    throw abortError(signal, what);
  }
  return new Promise((resolve, reject) => {
    const release = onAbort(signal, () => {
      forget();
      reject(abortError(signal, what));
    });
    const forget = onSettled(promise, () => {
      release();
      resolve(promise);
    });
  });
}

/** A condition with any number of waiting calls: each `notify` lets all of them check again. */
export class Condition {
  #resolve: (() => void) | undefined;
  #promise: Promise<void> | undefined;

  /** Resolves at the next `notify`. */
  wait(): Promise<void> {
    this.#promise ??= new Promise((resolve) => {
      this.#resolve = resolve;
    });
    return this.#promise;
  }

  notify(): void {
    this.#resolve?.();
    this.#promise = undefined;
    this.#resolve = undefined;
  }
}

/** Returns the same promise. Its rejection is not reported as unhandled if the node closed; all others are. */
export function ignoreUnhandledClose<Value>(
  promise: Promise<Value>,
  codes: readonly QuorumcastErrorCode[] = CLOSED,
): Promise<Value> {
  const told: Promise<Value> = promise.catch((error: unknown) => {
    if (error instanceof QuorumcastError && codes.includes(error.code)) told.catch(() => undefined);
    throw error;
  });
  return told;
}

const CLOSED: readonly QuorumcastErrorCode[] = ['ERR_CLOSED'];
