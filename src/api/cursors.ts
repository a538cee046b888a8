import { QuorumcastError } from '../base/index.ts';

// Each member numbers its deliveries in its own way. Over HTTP a request can reach another member than the last one did, so there
// a delivery cursor names its member: `d17-acme`. Cursors of the order are the same everywhere, and name nobody.

/** A cursor of this member as clients get it. */
export function namedCursor(cursor: string, member: string): string {
  return cursor.startsWith('d') ? `${cursor}-${member}` : cursor;
}

/**
 * A client's cursor as the node takes it. One without a name is taken for this member's.
 * @throws QuorumcastError ERR_CURSOR for the cursor of another member
 */
export function ownCursor(given: string, member: string): string {
  const [, cursor, name] = /^(d[0-9]+)-(.+)$/.exec(given) ?? [];
  if (cursor === undefined) return given;
  if (name === member) return cursor;
  throw new QuorumcastError('ERR_CURSOR', `"${given}" is a cursor of ${name}, and this is ${member}`, {
    hint: `ask ${name} itself, not a balancer: members deliver in different orders. Only cursors of the order are valid at every member`,
  });
}
