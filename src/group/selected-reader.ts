import type { Delivery } from '../node/calls/node.ts';

/** Yields those deliveries of a node's reader for which `select` returns something. */
export class SelectedReader<From extends Delivery, Item>
  implements AsyncIterableIterator<Item>, AsyncDisposable
{
  readonly #reader: AsyncIterableIterator<From>;
  readonly #select: (delivery: From) => Item | undefined;
  readonly #onEnd: (error?: unknown) => void;
  /** The number of calls of `next` that have not settled, and the last of them. Each waits for the one before. */
  #calls = 0;
  #last: Promise<unknown> | undefined;
  #isReturned = false;

  /** `onEnd` is called when the node's reader ends or fails, and throws what the caller should see. */
  constructor(
    reader: AsyncIterableIterator<From>,
    select: (delivery: From) => Item | undefined,
    onEnd: (error?: unknown) => void,
  ) {
    this.#reader = reader;
    this.#select = select;
    this.#onEnd = onEnd;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<Item>> {
    const result = this.#next(this.#calls > 0 ? this.#last : undefined);
    this.#last = result;
    return result;
  }

  async return(): Promise<IteratorResult<Item>> {
    this.#isReturned = true;
    await this.#reader.return?.();
    return { done: true, value: undefined };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async #next(before: Promise<unknown> | undefined): Promise<IteratorResult<Item>> {
    this.#calls += 1;
    let failure: unknown;
    try {
      if (before !== undefined) await before.catch(() => undefined);
      for (let read = await this.#reader.next(); read.done !== true; read = await this.#reader.next()) {
        const value = this.#select(read.value);
        if (value !== undefined) return { done: false, value };
      }
    } catch (error) {
      failure = error;
    } finally {
      this.#calls -= 1;
    }
    if (!this.#isReturned) this.#onEnd(failure);
    return { done: true, value: undefined };
  }
}
