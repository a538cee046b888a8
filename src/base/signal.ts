/** The part of `AbortSignal` that is needed, since the core compiles without the platform's types. */
export interface Signal {
  readonly aborted: boolean;
  readonly reason?: unknown;
  addEventListener(kind: 'abort', listener: () => void, options?: { readonly once?: boolean }): void;
  removeEventListener(kind: 'abort', listener: () => void): void;
}

/**
 * An abort signal with its controller. An HTTP request needs two, and making those of the platform takes longer than a command.
 * It takes any number of listeners.
 */
export class Trigger implements Signal {
  aborted = false;
  reason: unknown;
  readonly #listeners = new Set<() => void>();

  addEventListener(_kind: 'abort', listener: () => void): void {
    if (!this.aborted) this.#listeners.add(listener);
  }

  removeEventListener(_kind: 'abort', listener: () => void): void {
    this.#listeners.delete(listener);
  }

  /** Only the first call counts. */
  fire(reason: unknown): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason;
    for (const listener of this.#listeners) {
      this.#listeners.delete(listener);
      listener();
    }
  }
}

interface Watched {
  readonly callbacks: Set<() => void>;
  readonly listener: () => void;
}

const watched = new WeakMap<Signal, Watched>();

/**
 * Calls `callback` when `signal` fires; the returned function cancels that. Adds only one listener to a signal of the
 * platform, which warns about eleven. Does nothing for a signal that has fired already.
 */
export function onAbort(signal: Signal, callback: () => void): () => void {
  if (signal instanceof Trigger) {
    signal.addEventListener('abort', callback);
    return () => signal.removeEventListener('abort', callback);
  }
  const known = watched.get(signal) ?? watch(signal);
  known.callbacks.add(callback);
  return () => {
    if (!known.callbacks.delete(callback) || known.callbacks.size > 0) return;
    signal.removeEventListener('abort', known.listener);
    watched.delete(signal);
  };
}

function watch(signal: Signal): Watched {
  const callbacks = new Set<() => void>();
  const listener = (): void => {
    watched.delete(signal);
    // Callbacks may remove each other.
    for (const callback of [...callbacks]) if (callbacks.delete(callback)) callback();
  };
  signal.addEventListener('abort', listener, { once: true });
  const made = { callbacks, listener };
  watched.set(signal, made);
  return made;
}
