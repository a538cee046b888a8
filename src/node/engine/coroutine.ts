/** Called with what continues a coroutine: with a value, or with an error that it throws there. */
type Pause = (go: (value?: unknown) => void, fail: (error: unknown) => void) => void;

/**
 * A procedure that may have to wait. It is written like an async function, with `yield* wait(…)` for `await …`, but goes on
 * at once where there is nothing to wait for: on a store in memory it ends before `run` returns.
 */
export type Coroutine<Result> = Generator<Pause, Result, unknown>;

/** Waits for the value if it is a promise. */
export function* wait<Value>(value: Value | Promise<Value>): Coroutine<Value> {
  if (!isPromise(value)) return value;
  return (yield (go, fail) => void value.then(go, fail)) as Value;
}

/** Waits until somebody calls what `park` is given. */
export function* parked(park: (go: () => void) => void): Coroutine<void> {
  yield park;
}

/** Runs a coroutine. One of the callbacks is called once, maybe before this returns. */
export function run<Result>(
  coroutine: Coroutine<Result>,
  done: (result: Result) => void,
  failed: (error: unknown) => void,
): void {
  const advance = (step: () => IteratorResult<Pause, Result>): void => {
    let next: IteratorResult<Pause, Result>;
    try {
      next = step();
    } catch (error) {
      failed(error);
      return;
    }
    if (next.done === true) done(next.value);
    else
      next.value(
        (value) => advance(() => coroutine.next(value)),
        (error) => advance(() => coroutine.throw(error)),
      );
  };
  advance(() => coroutine.next());
}

/** Runs a coroutine. Its result is promised only if it has to wait. */
export function resultOf<Result>(coroutine: Coroutine<Result>): Result | Promise<Result> {
  let ended: { readonly result: Result } | { readonly error: unknown } | undefined;
  let tell = (): void => undefined;
  run(
    coroutine,
    (result) => {
      ended = { result };
      tell();
    },
    (error) => {
      ended = { error };
      tell();
    },
  );
  const take = (): Result => {
    if (ended !== undefined && 'result' in ended) return ended.result;
    throw ended?.error;
  };
  if (ended !== undefined) return take();
  return new Promise<void>((resolve) => {
    tell = resolve;
  }).then(take);
}

function isPromise<Value>(value: Value | Promise<Value>): value is Promise<Value> {
  return typeof value === 'object' && value !== null && 'then' in value;
}
