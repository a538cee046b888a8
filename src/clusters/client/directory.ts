// Decides at which URLs a client reaches the members, if it learns them from definitions.
//
// A faulty member chooses its own URL. So a URL may lead into the user's network, or to a member that the client already asks
// under another URL.
import { isLoopback } from '../../base/loopback.ts';
import type { SignedDefinition } from '../../proof/definition.ts';

export type NamedUrl = readonly [name: string, url: string];

/** Whom to ask under one definition. */
export interface Roster {
  readonly urls: readonly NamedUrl[];
  /** The number of faulty members that may be among `urls` twice. */
  readonly doubles: number;
}

/** The IPv4 ranges that are not routed publicly, and all of IPv6 outside 2000::/3. */
const PRIVATE =
  /^((0|10|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])|169\.254|172\.(1[6-9]|2\d|3[01])|192\.168)\.[\d.]+$|\[(?![23]\w{3}:))/;

/** Combines the URLs that the user has given with those of the verified definitions. */
export class Directory {
  readonly #given: readonly NamedUrl[];
  /** By URL: the member that the definitions so far have last named with it. */
  readonly #owners = new Map<string, string>();

  constructor(given: readonly NamedUrl[]) {
    this.#given = given;
  }

  isGiven(url: string): boolean {
    return this.#given.some(([, given]) => given === url);
  }

  /** A URL must be `https:` or loopback. One that is loopback or private needs a given URL of the same kind. */
  mayFollow(text: string): boolean {
    try {
      const { protocol, origin, pathname } = new URL(text);
      const reach = reachOf(text);
      return (
        text === origin + pathname.replace(/\/$/, '') &&
        (protocol === 'https:' || (protocol === 'http:' && reach === 'loopback')) &&
        (reach === undefined || this.#given.some(([, given]) => reachOf(given) === reach))
      );
    } catch {
      return false;
    }
  }

  /** Call this with each verified definition, the oldest first. */
  note({ members }: SignedDefinition): void {
    for (const { name, url } of members) if (url !== undefined) this.#owners.set(url, name);
  }

  /** The URLs of the members of the newest definition: the given ones first, and the others shuffled to spread the load. */
  rosterOf({ members, committee: { n, f } }: SignedDefinition): Roster {
    /** The URLs whose members are known, with their names. No member is in here twice. */
    const known = new Map<string, string>();
    for (const { name, url } of members) if (url !== undefined && this.mayFollow(url)) known.set(url, name);
    const learned = [...known]
      .flatMap(([url, name]): NamedUrl[] => (this.isGiven(url) ? [] : [[name, url]]))
      .sort(() => Math.random() - 0.5);
    const unknown = new Set<string>();
    for (const [label, url] of this.#given) {
      if (known.has(url)) continue;
      const name = this.#owners.get(url) ?? label;
      if (members.some((member) => member.name === name)) {
        if (![...known.values()].includes(name)) known.set(url, name);
      } else if (!this.#owners.has(url)) unknown.add(url);
    }
    // An unknown URL may be that of a member without one, of a removed member, or a second one of a known member. So it is
    // used only while the known ones are too few.
    if (known.size === n || (learned.length > 0 && known.size > 2 * f)) unknown.clear();
    const given = this.#given.flatMap(([label, url]): NamedUrl[] =>
      known.has(url) || unknown.has(url) ? [[known.get(url) ?? label, url]] : [],
    );
    const urls = [...given, ...learned];
    return {
      urls: urls.length > 0 ? urls : this.#given,
      doubles: Math.min(f, unknown.size, learned.length),
    };
  }
}

/** Where the host of a URL lies; undefined for a public address or a name. */
function reachOf(url: string): 'loopback' | 'private' | undefined {
  const { hostname } = new URL(url);
  // Browsers resolve every name under `localhost` to this machine.
  if (isLoopback(hostname) || /(^|\.)localhost\.?$/.test(hostname)) return 'loopback';
  return PRIVATE.test(hostname) ? 'private' : undefined;
}
