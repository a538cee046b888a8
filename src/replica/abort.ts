import { onAbort, type Signal } from '../base/index.ts';

/** The platform's own. */
declare const AbortController: new () => Aborter;

export interface Aborter {
  readonly signal: Signal;
  abort(): void;
}

/** Returns a controller that also fires with `parent`. Abort it in the end, so that the parent forgets it. */
export function aborter(parent?: Signal): Aborter {
  const controller = new AbortController();
  if (parent?.aborted === true) controller.abort();
  else if (parent !== undefined)
    onAbort(
      controller.signal,
      onAbort(parent, () => controller.abort()),
    );
  return controller;
}
