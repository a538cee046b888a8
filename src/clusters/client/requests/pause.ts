import { aborter } from '../../../base/abort.ts';
import { onAbort, type Signal } from '../../../base/signal.ts';

/** Waits `ms` milliseconds, or until the signal fires. Never rejects. */
export function pause(ms: number, signal: Signal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const end = (): void => {
      clearTimeout(timer);
      forget();
      resolve();
    };
    const timer = setTimeout(end, ms);
    const forget = onAbort(signal, end);
  });
}

/** Settles like `promise`, or resolves to undefined after `ms` milliseconds or when the signal fires. */
export function within<Value>(
  promise: Promise<Value>,
  ms: number,
  signal: Signal | undefined,
): Promise<Value | undefined> {
  const over = aborter(signal);
  return Promise.race([promise, pause(ms, over.signal) as Promise<undefined>]).finally(() => over.abort());
}
