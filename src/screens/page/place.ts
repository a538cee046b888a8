// The address of this page. Its fragment names the table, or a link for watching.

/** Some mail filters turn a link's # into %23. `joinTable` refuses such a link, and says what to do. */
const FRAGMENT = /(#|%(25)*23(?=[0-9a-z]{24}|watch-\d)).*/i;
/** A word that is too long for an anchor or a route, or the start of version 1. So a link that was cut or wrapped gets its error. */
const INVITATION = /[0-9a-z]{24}|^#0[4-7][0-9a-z]{6}/i;

const fragment = (): string => FRAGMENT.exec(location.href)?.[0] ?? '';

/** The address without a table. */
export const home = (): string => location.href.replace(FRAGMENT, '');

export const isLocal = (): boolean => /^((.*\.)?localhost|127\.[\d.]+|\[::1\])$/.test(location.hostname);

/** The code of the link for watching that the address has, whole or not. */
export const watchCode = (): string | undefined => /^#watch-(\d\w*)/.exec(location.hash)?.[1];

export const hasInvitation = (): boolean => watchCode() === undefined && INVITATION.test(fragment());

/** With `?player=2` a tab is another person. Elsewhere than on the developer's computer, a link must not choose that. */
export const profile = (): string => (isLocal() && new URLSearchParams(location.search).get('player')) || '';

/** The relay that `npm start` has beside the page. */
export const ownRelay = (): string => new URL('relay/', home()).href.replace('http', 'ws');

/** A link to this page for somebody else, or with `player` for another tab. */
export function linkTo(target: string, player?: string): string {
  const url = new URL(home());
  if (url.searchParams.has('player')) url.searchParams.delete('player');
  if (player !== undefined) url.searchParams.set('player', player);
  url.hash = target;
  return url.href;
}

/**
 * Loads the page again when its address comes to name another table, or none. After a link to an anchor, such as `#rules`, it puts
 * the table back into the address, so that a reload finds it.
 */
export function followAddress(signal: AbortSignal): void {
  function follow({ oldURL }: HashChangeEvent): void {
    const { hash } = new URL(oldURL);
    if (hasInvitation() || watchCode() !== undefined) location.reload();
    else if (!INVITATION.test(hash)) return;
    else if (fragment() === '') location.reload();
    else history.replaceState(history.state, '', home() + hash);
  }
  addEventListener('hashchange', follow, { signal });
}
