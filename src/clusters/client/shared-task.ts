import type { Signal } from '../../base/signal.ts';
import { aborted, unlessAborted } from './errors.ts';

/**
 * Runs one task on behalf of all concurrent callers of `join`. The task is aborted when no caller waits for it any
 * more.
 */
export class SharedTask<Value> {
  readonly #work: (signal: Signal) => Promise<Value>;
  #run: { readonly result: Promise<Value>; readonly end: AbortController; waiting: number } | undefined;

  constructor(work: (signal: Signal) => Promise<Value>) {
    this.#work = work;
  }

  async join(signal: Signal | undefined): Promise<Value> {
    if (signal?.aborted === true) throw aborted(signal.reason);
    const end = new AbortController();
    this.#run ??= { result: this.#work(end.signal), end, waiting: 0 };
    const run = this.#run;
    const leave = (): void => {
      if (this.#run === run) this.#run = undefined;
    };
    run.waiting += 1;
    try {
      // A caller that joins after the task has ended must start a new one, and not get the old result.
      return await unlessAborted(signal, () => run.result.finally(leave));
    } finally {
      run.waiting -= 1;
      if (run.waiting === 0) {
        leave();
        run.end.abort();
      }
    }
  }
}
