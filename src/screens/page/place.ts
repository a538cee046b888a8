// The address of this page, its relays and its storage.
import type { Place } from '../seat.ts';

/** Some mail filters turn a link's # into %23. `joinTable` refuses such a link, and says what to do. */
export const INVITATION = /(#|%(25)*23).*/;
export const home = (): string => location.href.replace(INVITATION, '');

/** The first relay, and any further ones. */
export function relaysOfPage(): string[] {
  const first = import.meta.env.VITE_RELAY || new URL('relay/', home()).href.replace('http', 'ws');
  return [first, ...(import.meta.env.VITE_RELAYS?.match(/[^\s,]+/g) ?? [])];
}

export function placeOfPage(): Place {
  // `relay` and `relays` have different rooms. The first stays in `relay`, so that adding others ends no running table.
  const [relay, ...relays] = relaysOfPage();
  return {
    relay,
    relays: relays.length > 0 ? relays : undefined,
    storage: 'indexeddb',
    // With ?player=2 a tab is another person.
    profile: new URLSearchParams(location.search).get('player') ?? '',
  };
}
