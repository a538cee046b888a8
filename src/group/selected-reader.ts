import type { DeliveryReader } from '../node/calls/deliveries.ts';
import type { OrderedDelivery } from '../node/calls/node.ts';
import type { OpenedReader } from './open-reader.ts';

/** After skipping this many messages in a row, the reader lets the event loop run. */
const SKIPPED_MAX = 256;

/** What the readers of one group share. */
export interface ReaderContext {
  /** Called when the node's reader ends or fails. Throws what the caller should see. */
  readonly onEnd: (error: unknown) => void;
  readonly soon: (run: () => void) => void;
}

/** Returns a promise if a delivery cannot be selected yet. It resolves to false if the reader must end instead. */
export type Hold = (delivery: OrderedDelivery) => Promise<boolean> | undefined;

/** Yields those deliveries of a node's reader for which `select` returns something. */
export class SelectedReader<Item> implements AsyncIterableIterator<Item>, AsyncDisposable {
  #reader: DeliveryReader;
  /** What the first call of `next` waits for. */
  #ready: Promise<unknown> | undefined;
  readonly #resume: OpenedReader['resume'];
  /** By sender: the last `seq` that was read, whether it was yielded or not. */
  readonly #lastSeqs: number[] = [];
  readonly #select: (delivery: OrderedDelivery) => Item | undefined;
  readonly #context: ReaderContext;
  /** The number of calls of `next` that have not settled, and the last of them. Each waits for the one before. */
  #calls = 0;
  #last: Promise<unknown> | undefined;
  #isReturned = false;
  readonly #hold: Hold | undefined;
  #cancelHold: (() => void) | undefined;

  constructor(
    { reader, ready, resume }: OpenedReader,
    select: (delivery: OrderedDelivery) => Item | undefined,
    context: ReaderContext,
    hold?: Hold,
  ) {
    this.#reader = reader;
    this.#ready = ready;
    this.#resume = resume;
    this.#select = select;
    this.#context = context;
    this.#hold = hold;
  }

  /** Keeps Vue from wrapping this in a proxy, through which private fields cannot be read. */
  get __v_skip(): boolean {
    return true;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<Item>> {
    const before = this.#calls > 0 ? this.#last : this.#ready;
    this.#ready = undefined;
    const read = before === undefined && this.#hold === undefined ? this.#reader.nextInMemory() : undefined;
    const value = read && this.#take(read.value);
    if (value !== undefined) return Promise.resolve({ done: false, value });
    const result = this.#next(before);
    this.#last = result;
    return result;
  }

  async return(): Promise<IteratorResult<Item>> {
    this.#isReturned = true;
    this.#cancelHold?.();
    await this.#reader.return();
    return { done: true, value: undefined };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  #take(delivery: OrderedDelivery): Item | undefined {
    this.#lastSeqs[delivery.sender] = delivery.seq;
    const item = this.#select(delivery);
    if (item === undefined) this.#reader.hideLast();
    return item;
  }

  /** Ends the node's reader unless the delivery is released, so that no later call skips it. */
  async #isReleased(held: Promise<boolean>): Promise<boolean> {
    const cancelled = new Promise<boolean>((resolve) => {
      this.#cancelHold = () => resolve(false);
    });
    const isReleased = !this.#isReturned && (await Promise.race([held, cancelled]));
    if (!isReleased) await this.#reader.return();
    return isReleased;
  }

  async #read(): Promise<IteratorResult<OrderedDelivery>> {
    for (;;) {
      try {
        return await this.#reader.next();
      } catch (error) {
        if (this.#isReturned) throw error;
        const failed = this.#reader;
        this.#reader = this.#resume(failed, error, this.#lastSeqs);
        this.#reader.follow(failed);
      }
    }
  }

  async #next(before: Promise<unknown> | undefined): Promise<IteratorResult<Item>> {
    this.#calls += 1;
    let failure: unknown;
    try {
      if (before !== undefined) await before.catch(() => undefined);
      for (let skipped = 1; ; skipped += 1) {
        const read = await this.#read();
        if (read.done === true) break;
        const held = this.#hold?.(read.value);
        if (held !== undefined && !(await this.#isReleased(held))) break;
        const value = this.#take(read.value);
        if (value !== undefined) return { done: false, value };
        if (skipped % SKIPPED_MAX === 0) await new Promise<void>(this.#context.soon);
      }
    } catch (error) {
      failure = error;
    } finally {
      this.#calls -= 1;
    }
    if (!this.#isReturned) this.#context.onEnd(failure);
    return { done: true, value: undefined };
  }
}
