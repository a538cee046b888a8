import { QuorumcastError } from '../../base/quorumcast-error.ts';

/** A cursor's position, its tag and its member. */
const TAGGED = /^([do][0-9]+(?:r[0-9a-f]{8})?)(?:g([0-9a-f]{8}))?(?:-(.+))?$/;

/** Identifies one disaster recovery in a cluster's history. */
export interface RecoveryMark {
  /** The epoch that the recovery started. */
  readonly epoch: number;
  /** The last index of the total order that survived the recovery. */
  readonly index: number;
  /** The first eight hexadecimal digits of the digest of the recovery's cluster definition. */
  readonly id: string;
}

/**
 * Returns the cursor that points after the delivery with this number. A recovery reuses numbers: all delivery
 * numbers, and the order's indexes after the last surviving one. Cursors with such numbers end in `r` plus
 * the recovery's id, which distinguishes them from cursors issued before the recovery. `recoveries` is sorted
 * oldest first.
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
 * Returns the position at which reading after `cursor` starts. A cursor of the total order may be ahead of
 * this member, because it can come from another member or from before a restart; the reader then waits.
 * @throws QuorumcastError ERR_CURSOR, also if a recovery has invalidated the cursor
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

/** The number in a cursor that a node has given out. */
export function numberInOwn(cursor: string): number {
  return Number.parseInt(cursor.slice(1), 10);
}

/** The number in a cursor without a tag. @throws QuorumcastError ERR_CURSOR if this node cannot have issued it. */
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
          ? 'use "start", "now", or a cursor that this node gave; cursors of other nodes are not valid here'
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
      `"${cursor}" refers to a recovery that does not match this position in the cluster's history`,
      {
        hint: 'check that the cursor comes from this cluster. If this member has just joined, retry shortly: it may not know of earlier recoveries yet',
      },
    );
  const kept = letter === 'o' ? Math.min(...later.map(({ index }) => index)) : 0;
  const what = letter === 'o' ? `kept the order only up to index ${kept}` : 'delivery numbers restarted';
  const restart = kept === 0 ? 'start' : cursorOf(kept, letter, recoveries);
  return new QuorumcastError(
    'ERR_CURSOR',
    `the cursor "${cursor}" is void: the cluster was recovered, and ${what}`,
    {
      hint: `${letter === 'o' ? 'undo what you did with later messages, and ' : ''}read from "${restart}". If you reached this position after the recovery, its cursor is "${cursorOf(number, letter, recoveries)}"`,
    },
  );
}

/** Whose cursors a reader gives out and accepts. */
export interface CursorOwner {
  readonly kind: 'group' | 'cluster';
  readonly member: string;
  /** Eight hexadecimal digits each. New cursors get the first; the others are those of earlier epochs. */
  readonly tags: (letter: string) => readonly string[];
}

/** Adds the tag to a cursor, and to one of deliveries also the member: `o17g9e32dc09`, `d17g9e32dc09-anna`. */
export function taggedCursor(cursor: string, { member, tags }: CursorOwner): string {
  const letter = cursor.charAt(0);
  return `${cursor}g${tags(letter)[0]}${letter === 'd' ? `-${member}` : ''}`;
}

/**
 * Strips what `taggedCursor` has added. What a cursor does not name is assumed to be the owner's.
 * @throws QuorumcastError ERR_CURSOR for a cursor of another group, cluster or member
 */
export function ownCursor(given: string, { kind, member, tags }: CursorOwner): string {
  const [, cursor, tag, name = member] = TAGGED.exec(given) ?? [];
  if (cursor === undefined) return given;
  // A member without a record has a tag of its own, so the name is the better explanation.
  if (name !== member)
    throw new QuorumcastError('ERR_CURSOR', `"${given}" is a cursor of ${name}, and this is ${member}`, {
      hint: `members deliver in different orders, so each needs its own cursor${kind === 'group' ? '' : `: connect to ${name} directly, not through a load balancer`}. Only cursors of the order are valid at every member`,
    });
  if (tag === undefined || tags(cursor.charAt(0)).includes(tag)) return cursor;
  throw new QuorumcastError('ERR_CURSOR', `"${given}" is a cursor of another ${kind}`, {
    hint: `save a cursor for each ${kind}${kind === 'group' ? ', for example under its `digest`' : ''}. In a new ${kind}, begin without \`from\``,
  });
}
