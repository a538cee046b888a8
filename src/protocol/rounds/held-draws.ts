/** The topic and the cost of a *held* draw: one that belongs to a question of `ask`, and is revealed only once its answers are fixed. */

import type { Committee } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { FIELD_BYTES } from './codec.ts';

const PREFIX = '\0ask ';
export const HELD_TOPIC_BYTES = PREFIX.length + 2 * FIELD_BYTES;
/** The items of lists begin with a member's number. */
const POINT_BYTES = 1 + FIELD_BYTES;
const CONFIRMATION_BYTES = 1 + 8;

/** The topic names the question's id, so a draw knows what it waits for after a restart too. */
export function drawTopicOf(question: string): string {
  return PREFIX + question;
}

/** The reverse of `drawTopicOf`; undefined for any other topic. */
export function questionOf(topic: string): string | undefined {
  const id = topic.slice(PREFIX.length);
  return topic.startsWith(PREFIX) && /^[0-9a-f]{64}$/.test(id) ? id : undefined;
}

export function dealBytes({ n }: Committee): number {
  return FIELD_BYTES * (1 + 2 * n);
}

export function revealBytes(committee: Committee): number {
  return POINT_BYTES * thresholdsOf(committee).dealers;
}

/**
 * The greatest lengths of the bodies that a member sends in any draw, the deal first. `strangers` is the number of members
 * whose points it must supply later. After its first confirmation, a member may confirm each deal that was absent, and each
 * liar's once more, if the order has accepted another than the delivered one.
 */
export function heldDrawBytes(committee: Committee, strangers: number): number[] {
  const { absent, liars } = thresholdsOf(committee);
  return [
    dealBytes(committee),
    ...new Array<number>(strangers).fill(POINT_BYTES),
    CONFIRMATION_BYTES * committee.n,
    ...new Array<number>(absent + liars).fill(CONFIRMATION_BYTES),
    revealBytes(committee),
  ];
}
