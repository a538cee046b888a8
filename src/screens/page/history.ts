// Writes and reloads the page's address, beside the page's own router.
import { partsOf } from './place.ts';

export type Method = 'pushState' | 'replaceState';

/** Only newer browsers have the Navigation API. */
export const navigationApi = (): Navigation | undefined =>
  (globalThis as { navigation?: Navigation }).navigation;

/** Whether a router of the Navigation API is at work. A write would abort that. */
export const isNavigating = (): boolean => Boolean(navigationApi()?.transition);

/** Such a router takes each write for a new page, after which the browser would scroll to the top and reset the focus. */
function keepPlace(event: NavigateEvent): void {
  if (event.canIntercept && !event.defaultPrevented)
    event.intercept({ scroll: 'manual', focusReset: 'manual' });
}

/** Changes only the fragment. The entry keeps the states of both kinds of router. */
export function write(method: Method, fragment?: string): void {
  // `location.href` may lack the address's user and password, which `history` demands. A fragment alone would follow a `base` element.
  const address = partsOf(document.URL).home + (fragment === undefined ? '' : `#${fragment}`);
  const navigation = navigationApi();
  const { state } = history;
  const entryState: unknown = navigation?.currentEntry?.getState();
  navigation?.addEventListener?.('navigate', keepPlace);
  try {
    // Next.js takes a call with its own state for its own, and would not learn the address. Other routers need their state in each entry.
    history[method](null, '', address);
    if (state !== null) history.replaceState(state, '', address);
  } finally {
    navigation?.removeEventListener?.('navigate', keepPlace);
  }
  if (entryState !== undefined) navigation?.updateCurrentEntry({ state: entryState });
}

/** Returns false if a router has taken the reload over, so that this document stays. */
export function reloadPage(): boolean {
  location.reload();
  return navigationApi()?.transition?.navigationType !== 'reload';
}
