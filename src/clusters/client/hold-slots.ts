// A browser opens at most six HTTP/1.1 connections to a host, for all its tabs together. So the tabs share a few slots
// for requests that wait, and the other connections stay free for commands.

import type { Signal } from '../../base/signal.ts';

/** The most long polls that all tabs together keep open to one host. Hidden tabs compete for one slot only. */
const SLOTS = 3;

/** The parts of a browser that are used. Node has Web Locks too, but no limit on connections. */
interface Browser {
  readonly document?: { readonly hidden: boolean };
  readonly WorkerGlobalScope?: unknown;
  addEventListener?(type: string, listener: () => void, options: { capture: true; signal: Signal }): void;
  readonly navigator?: {
    readonly locks?: {
      request(
        name: string,
        options: { ifAvailable: true },
        use: (lock: unknown) => unknown,
      ): Promise<unknown>;
    };
  };
}

/** Whether this runs in a page or in one of its workers. */
export function isBrowser(): boolean {
  const { document, WorkerGlobalScope } = globalThis as Browser;
  return (document ?? WorkerGlobalScope) !== undefined;
}

/** Calls `listener` when the browser is about to suspend the page, until `signal`, which must be a native one, fires. */
export function onFreeze(signal: Signal, listener: () => void): void {
  // `freeze` is sent to the document and does not bubble, so the window can only capture it.
  for (const type of ['freeze', 'pagehide'])
    (globalThis as Browser).addEventListener?.(type, listener, { capture: true, signal });
}

/** Resolves to the function that frees the slot, or to undefined if a request to this URL must not wait now. */
export async function takeSlot(url: string): Promise<(() => void) | undefined> {
  const { document, navigator } = globalThis as Browser;
  const locks = isBrowser() ? navigator?.locks : undefined;
  const isHidden = document?.hidden === true;
  // A page without HTTPS has no Web Locks to share the slots with. Then only visible tabs make long polls.
  const unlocked = isHidden ? undefined : (): void => undefined;
  if (locks === undefined) return unlocked;
  for (let slot = 0; slot < (isHidden ? 1 : SLOTS); slot += 1) {
    const free = await new Promise<(() => void) | undefined>((resolve) => {
      const use = (lock: unknown): unknown =>
        lock ? new Promise<void>((end) => resolve(end)) : resolve(undefined);
      locks
        .request(`quorumcast/${new URL(url).host}/${slot}`, { ifAvailable: true }, use)
        .catch(() => resolve(unlocked));
    });
    if (free !== undefined) return free;
  }
  return undefined;
}
