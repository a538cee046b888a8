import { onAbort, type Signal, Trigger } from '../../base/signal.ts';

/**
 * Returns a generator that ends at once when it is left with `return` or `throw`. A plain generator queues these calls
 * behind a pending `next`, which may wait for ever. `start` gets a signal that fires on either call, and with `parent`.
 */
export function stoppable<Item>(
  parent: Signal | undefined,
  start: (signal: Signal) => AsyncGenerator<Item, void>,
): AsyncGenerator<Item, void> {
  const life = new Trigger();
  const stop = (): void => life.fire(parent?.reason);
  const items = start(life);
  const generator = (async function* (): AsyncGenerator<Item, void> {
    const forget = parent && onAbort(parent, stop);
    if (parent?.aborted === true) stop();
    try {
      yield* items;
    } finally {
      forget?.();
    }
  })();
  const leave = generator.return;
  generator.return = (value) => {
    stop();
    return leave.call(generator, value);
  };
  generator.throw = (error) => generator.return().then(() => Promise.reject(error));
  return generator;
}
