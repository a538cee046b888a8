/** Runs tasks one at a time, in the order of the calls. A task that fails does not stop later ones. */
export class TaskQueue {
  #last: Promise<unknown> = Promise.resolve();

  /** Resolves once the tasks so far have ended, also if they have failed. */
  get idle(): Promise<unknown> {
    return this.#last;
  }

  /** Nobody needs to wait for the result. `onError` gets a failure before the next task begins, and must not throw. */
  run<Value>(
    task: () => Value | PromiseLike<Value>,
    onError: (error: unknown) => void = () => undefined,
  ): Promise<Value> {
    const done = this.#last.then(task);
    this.#last = done.catch(onError);
    return done;
  }
}
