import { QuorumcastError } from '../../base/quorumcast-error.ts';

/** One recovery in the past of a cluster. */
export interface RecoveryMark {
  /** The epoch that began with it. */
  readonly epoch: number;
  /** The last index of the order that it kept. */
  readonly index: number;
  /** The first eight hexadecimal digits of the digest of its definition. */
  readonly id: string;
}

/**
 * Returns the cursor after the delivery of this number. A recovery uses numbers again: those of the order after the kept index, and
 * all numbers of deliveries. So their cursors end with `r` and its id, and differ from those that the lost cluster gave out.
 * `recoveries` has the oldest first.
 */
export function cursorOf(number: number, letter = 'd', recoveries: readonly RecoveryMark[] = []): string {
  const recovery = recoveryBefore(number, letter, recoveries);
  return recovery === undefined ? `${letter}${number}` : `${letter}${number}r${recovery.id}`;
}

function recoveryBefore(
  number: number,
  letter: string,
  recoveries: readonly RecoveryMark[],
): RecoveryMark | undefined {
  return recoveries.findLast(({ index }) => number > (letter === 'o' ? index : 0));
}

/**
 * Where reading after `cursor` begins. Places of the total order are the same at all members, so one that this member has not
 * reached is waited for: a reader that comes from another member, or from before a restart, may be ahead.
 * @throws QuorumcastError ERR_CURSOR, also if a recovery has made the cursor void
 */
export function positionOf(
  cursor: string,
  last: number,
  letter = 'd',
  recoveries: readonly RecoveryMark[] = [],
): number {
  const number = numberIn(cursor, letter);
  if (Number.isSafeInteger(number) && cursor !== cursorOf(number, letter, recoveries))
    throw voidCursor(cursor, number, letter, recoveries);
  return numberOf(cursor, letter === 'o' ? Number.MAX_SAFE_INTEGER : last, letter);
}

function numberIn(cursor: string, letter: string): number {
  const digits = /^[a-z](0|[1-9][0-9]{0,15})(?:r[0-9a-f]{8})?$/.exec(
    typeof cursor === 'string' ? cursor : '',
  )?.[1];
  return digits === undefined || cursor[0] !== letter ? Number.NaN : Number(digits);
}

/** The number in a cursor. @throws QuorumcastError ERR_CURSOR if this node cannot have issued it. */
export function numberOf(cursor: string, last: number, letter = 'd'): number {
  const number = numberIn(cursor, letter);
  if (Number.isSafeInteger(number) && number <= last) return number;
  const ofOrder = Number.isSafeInteger(number)
    ? `is beyond what this node has ordered (o0 to o${last})`
    : 'is not a cursor of the order, such as o17';
  throw new QuorumcastError(
    'ERR_CURSOR',
    `"${cursor}" ${letter === 'd' ? `is not a cursor of this node's deliveries (d0 to d${last})` : ofOrder}`,
    {
      hint:
        letter === 'd'
          ? 'use "start", "now", or a cursor that this node gave; cursors of other nodes mean nothing here'
          : 'use "start", "now", or the cursor of an ordered message',
    },
  );
}

function voidCursor(
  cursor: string,
  number: number,
  letter: string,
  recoveries: readonly RecoveryMark[],
): QuorumcastError {
  const [, id] = cursor.split('r');
  const own = recoveries.findIndex((recovery) => recovery.id === id);
  const later = recoveries.slice(own + 1);
  if ((id !== undefined && own < 0) || recoveryBefore(number, letter, later) === undefined)
    return new QuorumcastError(
      'ERR_CURSOR',
      `"${cursor}" is of a recovery that did not lead to this position`,
      {
        hint: 'is it of another cluster? A member that has just joined learns of earlier recoveries within moments',
      },
    );
  const kept = letter === 'o' ? Math.min(...later.map(({ index }) => index)) : 0;
  const what = letter === 'o' ? `kept the order only up to index ${kept}` : 'numbers deliveries anew';
  const restart = kept === 0 ? 'start' : cursorOf(kept, letter, recoveries);
  return new QuorumcastError('ERR_CURSOR', `"${cursor}" is void: the cluster was recovered, and ${what}`, {
    hint: `${letter === 'o' ? 'undo what you did with later messages, and ' : ''}read from "${restart}". If you reached this position after the recovery, its cursor is "${cursorOf(number, letter, recoveries)}"`,
  });
}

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
  const [, cursor, name] = /^(d[0-9]+(?:r[0-9a-f]{8})?)-(.+)$/.exec(given) ?? [];
  if (cursor === undefined) return given;
  if (name === member) return cursor;
  throw new QuorumcastError('ERR_CURSOR', `"${given}" is a cursor of ${name}, and this is ${member}`, {
    hint: `ask ${name} itself, not a balancer: members deliver in different orders. Only cursors of the order are valid at every member`,
  });
}
