/**
 * The private channel between a table and the screens. They are bundled apart, so this file imports nothing, and its key is a
 * registered symbol. None of this is public, and any release may change it.
 */

/** As an option, `true` turns on short codes. The status then has `Checks` under this key, and the table has `CheckCalls`. */
export const CHECKS: unique symbol = Symbol.for('quorumcast.table.checks');

export interface WithChecks<Value> {
  readonly [CHECKS]?: Value;
}

export interface ShortCode {
  /** Six digits. Without them, people compare the long code. */
  readonly digits: string | undefined;
  /** Whether digits may still come. Anybody with the link can hold them up for ever. */
  readonly isComing: boolean;
  /** The names of those who seem to hold up the digits. Beside the digits of a newcomer's list: the seats that cannot have them. */
  readonly missing: readonly string[];
}

/** How a list differs from the last one that this person has accepted. */
export interface Consent {
  /** The names whose keys have gone, and those whose keys are new. A seat on another device is in both. */
  readonly gone: readonly string[];
  readonly come: readonly string[];
  readonly wasUnanimous: boolean;
  readonly liarsBefore: number;
}

/** How a person without a seat must check a list that it is offered. */
export interface Admission {
  /** Whether the list is the first, for which all make digits together. */
  readonly isStart: boolean;
  /** How many of its other seats the person need not hear. */
  readonly unheardMax: number;
}

/** The latest list that the door has shown. */
export interface DoorList {
  /** The JSON of its last result, or before the first game its `data`. */
  readonly latest: string;
  readonly seatsMax: number;
  /** Whether its `unanimousUpTo` or `payloadBytes` differs from this page's, so that this page would never be offered it. */
  readonly hasOtherTerms: boolean;
  readonly isUnanimous: boolean;
  readonly size: number;
  /** How many of its seats seem to refuse this person's knock. */
  readonly refusals: number;
  /** Without how many of its seats it goes on. */
  readonly spare: number;
  readonly isFull: boolean;
  /** The name of the seat for which this person's name asks; undefined if it asks for a new one. */
  readonly replaces: string | undefined;
  /** Whether it has this page's key. */
  readonly isSeated: boolean;
}

/** What a person without a seat knows of a table that has started. Anybody with the link can forge it. */
export interface DoorView {
  readonly list: DoorList | undefined;
  /** This person has declined a list, everybody has left, or nobody answers. */
  readonly obstacle: 'declined' | 'ended' | 'unanswered' | undefined;
}

/** What the screens learn beside the public status. */
export interface Checks extends Comparisons {
  readonly door: DoorView;
  /** The knocks that go on although this person has refused them. `seek` takes a refusal back. */
  readonly refused: readonly { readonly code: string; readonly name: string }[];
  /** Whether the table seems to have gone on with seats that this member cannot check. */
  readonly isLeftBehind: boolean;
  /** Whether the break may be over, since this member is still fetching what the others have said. */
  readonly isCatchingUp: boolean;
  /** What more members than may lie have passed to `tell` about the last game. */
  readonly news: string | undefined;
}

/** What people compare, as of the status that holds it. */
export interface Comparisons extends Admission {
  /** For the list about which this person is asked, or else for its own knock. */
  readonly own: ShortCode;
  /** Whether `renew` can bring other digits for the own knock. */
  readonly canRenew: boolean;
  /** Whether this person may have read out other digits for this knock before. */
  readonly isRenewed: boolean;
  /** By the long code of each listed knock. */
  readonly knocks: Readonly<Record<string, ShortCode>>;
  /** The other seats that have not taken part yet, with the digits about which their people will ask. */
  readonly arrivals: readonly { readonly name: string; readonly digits: string | undefined }[];
  /** Whether the status has a list that this person has not accepted. True already before `confirm` asks about that list. */
  readonly isUnconfirmed: boolean;
  /** Set if the open question needs no comparison, since keys that this person trusts have signed its list. */
  readonly consent: Consent | undefined;
}

export interface CheckCalls {
  /** Allows one more attempt for the own knock. Each is a further guess for a liar, so only a person's tap may call this. */
  renew(): Promise<void>;
  /** Lists the knock with this code even in a crowd, and casts no vote. Resolves to the code as `knocks` spells it. */
  seek(typed: string): Promise<string>;
  /** Says that a person without a name waits for the door's list, so that this page asks for it as often as a knocker does. */
  keepAsking(): void;
  /** Tells the members who have missed the game with this number what its result does not say, in up to 1,000 bytes. */
  tell(game: number, news: string): void;
}
