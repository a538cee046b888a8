/**
 * The recent marks of all senders with their digests, which the links of a member share. So a mark is hashed once, and not for
 * each vote on it.
 *
 * Invariants:
 * - Every digest was computed here from its numbers. The contents therefore decide costs, and never the meaning of a record.
 * - Writers use only marks that came from their own sender, and one for each round. So a liar can lengthen only the votes on its
 *   own marks, and cannot use up the ration of a link between correct members.
 */

import { bytesEqual } from '../../../base/bytes.ts';
import { encodeMark, markOf } from '../../../base/codec/mark.ts';
import type { Digest, PayloadHasher } from '../../../base/crypto/digest.ts';
import { areEqual, type Numbers, SEEN_AT, slotOf } from './records.ts';

interface KnownMark {
  readonly instance: number;
  readonly numbers: Numbers;
  readonly payload: Uint8Array;
  readonly digest: Digest;
}

export class Marks {
  readonly #hasher: PayloadHasher;
  /** By `slotOf`: what the sender itself has sent, and what was last rebuilt for anybody. */
  readonly #heard: KnownMark[] = [];
  readonly #rebuilt: KnownMark[] = [];
  /** By sender: the highest round that was heard. */
  readonly #rounds: number[] = [];

  constructor(hasher: PayloadHasher) {
    this.#hasher = hasher;
  }

  /** The mark with this digest, if its sender has sent it. */
  heard(sender: number, instance: number, digest: Digest): KnownMark | undefined {
    const mark = this.#heard[slotOf(sender, instance)];
    return mark?.instance === instance && bytesEqual(mark.digest, digest) ? mark : undefined;
  }

  /** Takes a mark from its sender. */
  hear(sender: number, instance: number, numbers: Numbers): KnownMark {
    const mark = this.named(sender, instance, numbers);
    const round = numbers[0] ?? 0;
    if (round > (this.#rounds[sender] ?? 0)) {
      this.#rounds[sender] = round;
      this.#heard[slotOf(sender, instance)] = mark;
    }
    return mark;
  }

  /** The mark that anybody names by these numbers. */
  named(sender: number, instance: number, numbers: Numbers): KnownMark {
    const slot = slotOf(sender, instance);
    const known =
      ifEqual(this.#heard[slot], instance, numbers) ?? ifEqual(this.#rebuilt[slot], instance, numbers);
    if (known !== undefined) return known;
    const payload = payloadOf(numbers);
    const mark = { instance, numbers, payload, digest: this.#hasher.digest(sender, instance, payload) };
    this.#rebuilt[slot] = mark;
    return mark;
  }
}

function ifEqual(mark: KnownMark | undefined, instance: number, numbers: Numbers): KnownMark | undefined {
  return mark?.instance === instance && areEqual(mark.numbers, numbers) ? mark : undefined;
}

function payloadOf(numbers: Numbers): Uint8Array {
  const [round = 0, decided = 0, ordered] = numbers;
  return encodeMark({ round, decided, ordered, seen: numbers.slice(SEEN_AT) });
}

/** The numbers of a mark among `n` members; undefined unless they give exactly this payload back. */
export function numbersOf(payload: Uint8Array, n: number): Numbers | undefined {
  const mark = markOf(payload, n);
  if (mark === undefined) return undefined;
  const { round, decided, ordered = Number.MAX_SAFE_INTEGER, seen, expected = [] } = mark;
  const numbers = [round, decided, ordered, ...seen, ...expected];
  return bytesEqual(payloadOf(numbers), payload) ? numbers : undefined;
}
