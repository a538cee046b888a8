// The sessions of users, as keys of the state.
//
// A *grant* is a member's statement that a key belongs to one of its users. Invariants:
// - A member's command writes only under that member's name, or to a key's entry that has an id of that member.
// - A key gets an entry only by a command that it has signed.
// - Each grant has one entry in the member's schedule, and is forgotten `KEEP_MS` after it was made.
// - A key's entry lasts that long too, even if newer grants of its user displace its own.
import type { Key } from '../../../proof/trie/key.ts';
import { Refusal } from '../executor/model/refusal.ts';
import type { StateView, Transaction } from '../executor/rules/rules.ts';
import { type ListedUser, SESSION_MS, USERS, type User, type Vouch } from './terms.ts';

/** How long a grant waits for its key. It is also longer than any token is accepted, so a used token finds its grant. */
const FRESH_MS = 900_000;
/** Until then the key of an ended session is refused, and so is not mistaken for that of a new client. */
const KEEP_MS = SESSION_MS.max + 3_600_000;
const GRANTS_PER_USER = 32;
/** The most grants that one deadline handles, which keeps it within the limits of a transaction. */
const DUE_MAX = 32;
const PAGE_SIZE = 50;
/** Ends the schedule's entry for a key that has no grant any more. */
const DISPLACED = 'displaced';
const COUNTED = {
  grants: 'sessions of the last day',
  revoked: 'revoked users',
  displaced: 'displaced sessions of the last day',
} as const;

interface Grant extends Pick<User, 'roles' | 'claims' | 'endsAt'> {
  readonly state: 'offered' | 'active' | 'ended';
  readonly issuedAt: number;
  readonly grantedAt: number;
}

/** What the state holds for each member. */
interface Account {
  readonly fingerprint?: string | undefined;
  readonly grants: number;
  readonly revoked: number;
  readonly displaced: number;
}

/** Identifies a grant. */
type Place = readonly [member: string, user: string, key: string];
/** The entry of a key. Once its session has ended, only the id remains. */
type KeyEntry = User | EndedEntry;

interface EndedEntry {
  readonly id: string;
  readonly endsAt?: undefined;
  /** Set if the grant was displaced. Otherwise the entry goes with its grant. */
  readonly keptUntil?: number;
}

/** Returns the user of a key; undefined if it has had no session lately. @throws Refusal if its session has ended */
export function userOf(view: StateView, key: string | undefined, now = 0): User | undefined {
  const entry = key === undefined ? undefined : view.get<KeyEntry>([USERS, 'key', key]);
  if (entry === undefined || (entry.endsAt !== undefined && now < entry.endsAt)) return entry;
  throw new Refusal('signed-out', 'the session has ended: sign in again');
}

/** Like `userOf`, but null for every key without a session. */
export function sessionOf(view: StateView, key: string | undefined): User | null {
  const entry = key === undefined ? undefined : view.get<KeyEntry>([USERS, 'key', key]);
  return entry?.endsAt === undefined ? null : entry;
}

export function accountOf(view: StateView, member: string): Account {
  return view.get<Account>([USERS, 'member', member]) ?? { grants: 0, revoked: 0, displaced: 0 };
}

/** Lists a page of a member's users, in the order of their ids. */
export function listUsers(view: StateView, member: string, after = ''): ListedUser[] {
  const users: ListedUser[] = [];
  for (let last = after; users.length < PAGE_SIZE; ) {
    // "~" sorts after all keys of the last user.
    const [next] = view.range({ prefix: [USERS, 'user', member], after: at([member, last, '~']), limit: 1 });
    if (next === undefined) break;
    last = String(next.key[3]);
    const sessions = grantsOf(view, member, last)
      .filter(({ grant }) => grant.state === 'active')
      .map(({ grant: { roles, endsAt } }) => ({ roles, endsAt }));
    users.push({ id: `${member}:${last}`, revoked: isRevoked(view, member, last), sessions });
  }
  return users;
}

/** Changes the sessions within one transaction. */
export class Sessions {
  readonly #tx: Transaction;
  readonly #now: number;
  readonly #entriesMax: number;

  /** `entriesMax` limits each number in a member's `Account`. */
  constructor(tx: Transaction, now: number, entriesMax: number) {
    this.#tx = tx;
    this.#now = now;
    this.#entriesMax = entriesMax;
  }

  vouch(member: string, { user, key, roles, claims, issuedAt, lifeMs, fingerprint }: Vouch): void {
    const [tx, now] = [this.#tx, this.#now];
    const account = accountOf(tx, member);
    if (fingerprint !== undefined && fingerprint !== account.fingerprint) {
      if (account.fingerprint !== undefined)
        throw new Refusal('other-secret', `${member} has derived its users' ids from other settings so far`);
      tx.put([USERS, 'member', member], { ...account, fingerprint });
    }
    if (isRevoked(tx, member, user)) throw new Refusal('revoked', `${member} has revoked this user`);
    const place = [member, user, key] as const;
    const earlier = tx.get<Grant>(at(place));
    if (earlier !== undefined && issuedAt <= earlier.issuedAt) {
      if (earlier.state === 'ended') throw new Refusal('token-used', 'the session of this token has ended');
      // The page has repeated its request, which must not prolong the session.
      return;
    }
    if (earlier === undefined) this.#makeRoom(member, user);
    const state = earlier?.state === 'active' ? 'active' : 'offered';
    // Deadlines cannot be cancelled. With whole seconds a member has a bounded number of them, however many grants it makes.
    const grantedAt = now - (now % 1_000);
    const endsAt = grantedAt + Math.ceil(lifeMs / 1_000) * 1_000;
    const grant: Grant = { state, roles, claims, issuedAt, grantedAt, endsAt };
    this.#replace(place, earlier, grant);
    if (state === 'active' && this.#ownsKey(place)) this.#publish(place, grant);
  }

  /** Begins the session that a member has offered to this key. */
  accept(place: Place): User {
    const grant = this.#tx.get<Grant>(at(place));
    const isOpen =
      grant?.state === 'active' || (grant?.state === 'offered' && this.#now < grant.grantedAt + FRESH_MS);
    if (grant === undefined || !isOpen || this.#now >= grant.endsAt)
      throw new Refusal('not-vouched', `${place[0]} does not vouch for this key`);
    if (!this.#ownsKey(place)) this.signOut(place[2]);
    this.#replace(place, grant, { ...grant, state: 'active' });
    return this.#publish(place, grant);
  }

  signOut(key: string): void {
    const user = sessionOf(this.#tx, key);
    if (user !== null) this.#end([user.member, user.id.slice(user.member.length + 1), key]);
  }

  /** Ends a user's sessions, and refuses new ones. Returns the number of those that were active. */
  revoke(member: string, user: string): number {
    if (!isRevoked(this.#tx, member, user)) {
      this.#count(member, 'revoked', 1);
      this.#tx.put(at([member, user, REVOKED]), true);
    }
    const grants = grantsOf(this.#tx, member, user);
    for (const { place } of grants) this.#end(place);
    return grants.filter(({ grant }) => grant.state === 'active').length;
  }

  /** Lets a revoked user sign in again. Returns whether the user was revoked. */
  restore(member: string, user: string): boolean {
    if (!isRevoked(this.#tx, member, user)) return false;
    this.#count(member, 'revoked', -1);
    this.#tx.delete(at([member, user, REVOKED]));
    return true;
  }

  resetIds(member: string): void {
    this.#tx.put([USERS, 'member', member], { ...accountOf(this.#tx, member), fingerprint: undefined });
  }

  /** Ends and forgets those grants of a member whose time has come. */
  wake(member: string): void {
    const prefix = [USERS, 'due', member];
    const due = this.#tx.range({ prefix, before: [...prefix, this.#now + 1], limit: DUE_MAX });
    for (const { key } of due) {
      const place = [member, String(key[4]), String(key[5])] as const;
      if (key[6] === DISPLACED) this.#forgetDisplaced(place, Number(key[3]));
      else if (this.#tx.get<Grant>(at(place))?.state === 'active') this.#end(place);
      else this.#forget(place);
    }
    if (due.length === DUE_MAX) this.#tx.wakeAt(this.#now, [USERS, member]);
  }

  /** Counts a new grant. If the user has too many, the oldest gives way, and one without a session first. */
  #makeRoom(member: string, user: string): void {
    const grants = grantsOf(this.#tx, member, user);
    if (grants.length >= GRANTS_PER_USER) {
      const old = grants
        .filter(({ grant }) => this.#now >= grant.grantedAt + FRESH_MS)
        .sort((a, b) => a.grant.grantedAt - b.grant.grantedAt);
      const dropped = old.find(({ grant }) => grant.state !== 'active') ?? old[0];
      if (dropped === undefined)
        throw new Refusal('too-many-sessions', 'this user has signed in too often: wait 15 minutes');
      this.#displace(dropped.place, dropped.grant.grantedAt + KEEP_MS);
    }
    this.#count(member, 'grants', 1);
  }

  /** Forgets a grant early. Its key stays refused, since a page may still use it. */
  #displace(place: Place, keptUntil: number): void {
    const [member, user, key] = place;
    const wasAccepted = this.#ownsKey(place);
    this.#forget(place);
    if (!wasAccepted) return;
    this.#count(member, 'displaced', 1);
    this.#tx.put([USERS, 'key', key], { id: idOf(place), keptUntil });
    this.#tx.put([USERS, 'due', member, keptUntil, user, key, DISPLACED], true);
    this.#tx.wakeAt(keptUntil, [USERS, member]);
  }

  #forgetDisplaced([member, user, key]: Place, keptUntil: number): void {
    this.#tx.delete([USERS, 'due', member, keptUntil, user, key, DISPLACED]);
    this.#count(member, 'displaced', -1);
    // The key may have begun another session since.
    const entry = this.#tx.get<EndedEntry>([USERS, 'key', key]);
    if (entry?.keptUntil === keptUntil) this.#tx.delete([USERS, 'key', key]);
  }

  #end(place: Place): void {
    const grant = this.#tx.get<Grant>(at(place));
    if (grant === undefined || grant.state === 'ended') return;
    this.#replace(place, grant, { ...grant, state: 'ended', roles: [], claims: {} });
    if (this.#ownsKey(place)) this.#tx.put([USERS, 'key', place[2]], { id: idOf(place) });
  }

  #forget(place: Place): void {
    this.#replace(place, this.#tx.get<Grant>(at(place)), undefined);
    this.#count(place[0], 'grants', -1);
    if (this.#ownsKey(place)) this.#tx.delete([USERS, 'key', place[2]]);
  }

  /** Writes or deletes a grant, and moves its entry in the schedule. */
  #replace(place: Place, earlier: Grant | undefined, grant: Grant | undefined): void {
    const tx = this.#tx;
    const [member, user, key] = place;
    if (earlier !== undefined) tx.delete([USERS, 'due', member, dueAt(earlier), user, key]);
    if (grant === undefined) tx.delete(at(place));
    else {
      tx.put(at(place), grant);
      tx.put([USERS, 'due', member, dueAt(grant), user, key], true);
      tx.wakeAt(dueAt(grant), [USERS, member]);
    }
  }

  #publish(place: Place, { roles, claims, endsAt }: Grant): User {
    const user = { id: idOf(place), member: place[0], roles, claims, endsAt };
    this.#tx.put([USERS, 'key', place[2]], user);
    return user;
  }

  /** Any member can make a grant for any key. Only the grant that the key has accepted may change its entry. */
  #ownsKey(place: Place): boolean {
    return this.#tx.get<KeyEntry>([USERS, 'key', place[2]])?.id === idOf(place);
  }

  #count(member: string, what: keyof typeof COUNTED, change: 1 | -1): void {
    const account = accountOf(this.#tx, member);
    if (change > 0 && account[what] >= this.#entriesMax)
      throw new Refusal(
        'too-many-sessions',
        `${member} has ${this.#entriesMax} ${COUNTED[what]}, which is the rules' \`sessionsMax\``,
      );
    this.#tx.put([USERS, 'member', member], { ...account, [what]: account[what] + change });
  }
}

/** Takes the place of a key among a user's grants. */
const REVOKED = 'revoked';

function at(place: Place): Key {
  return [USERS, 'user', ...place];
}

function idOf([member, user]: Place): string {
  return `${member}:${user}`;
}

function dueAt({ state, endsAt, grantedAt }: Grant): number {
  return state === 'active' ? endsAt : grantedAt + KEEP_MS;
}

function isRevoked(view: StateView, member: string, user: string): boolean {
  return view.get(at([member, user, REVOKED])) !== undefined;
}

function grantsOf(view: StateView, member: string, user: string): { place: Place; grant: Grant }[] {
  return view
    .range<Grant>({ prefix: [USERS, 'user', member, user] })
    .filter(({ key }) => key[4] !== REVOKED)
    .map(({ key, value }) => ({ place: [member, user, String(key[4])], grant: value }));
}
