import type { EncodedMark } from '../../../base/codec/mark.ts';
import type { Prng } from '../../../base/prng.ts';
import type { OrdererOptions } from '../../../node/engine/ordering/orderer.ts';

/** A number far above any round or instance in a run. */
const MUCH = 999;

/**
 * Makes a liar falsify its marks: they state a wrong round, omit instances, or name
 * instances that are still to come or never will. Once the liar's stream is closing at the end of an epoch, they name
 * the last instances of other members.
 */
export function falseMarks(member: OrdererOptions['member'], prng: Prng): OrdererOptions['member'] {
  const falsify = (mark: EncodedMark): EncodedMark => {
    if (member.isClosing) return namingEnds(mark, prng);
    return prng.chance(1, 2) ? mark : bent(mark, prng);
  };
  return markingBy(member, (mark) => member.mark(falsify(mark)));
}

/**
 * Makes a mark name up to three instances beyond what the liar has seen of each stream. At the end of
 * an epoch that reaches a stream's last instances: at most one more mark, and its ENDs.
 */
function namingEnds(mark: EncodedMark, prng: Prng): EncodedMark {
  const ahead = mark.seen.map((instance) => instance + prng.below(4));
  return prng.chance(1, 2) ? { ...mark, seen: ahead } : { ...mark, expected: ahead };
}

/** Wraps a member so that its marks are passed to `mark` instead of being broadcast. */
export function markingBy(
  member: OrdererOptions['member'],
  mark: (mark: EncodedMark) => void,
): OrdererOptions['member'] {
  return {
    mark,
    get pending() {
      return member.pending;
    },
    get isEnding() {
      return member.isEnding;
    },
    get isClosing() {
      return member.isClosing;
    },
    closeFrom: (instance) => member.closeFrom(instance),
    allow: (until, bytes) => member.allow(until, bytes),
  };
}

function bent(mark: EncodedMark, prng: Prng): EncodedMark {
  const whom = prng.below(mark.seen.length);
  const seenOf = (change: (instance: number) => number): readonly number[] =>
    mark.seen.map((instance, id) => (id === whom ? change(instance) : instance));
  const lies = [
    { ...mark, round: mark.round + 1 + prng.below(5) },
    { ...mark, round: mark.round + MUCH },
    { ...mark, seen: seenOf((instance) => Math.max(0, instance - 1 - prng.below(5))) },
    { ...mark, seen: seenOf((instance) => instance + 1 + prng.below(3)) },
    { ...mark, seen: seenOf((instance) => instance + MUCH) },
    { ...mark, decided: mark.decided + 1, ordered: MUCH },
    { ...mark, expected: seenOf((instance) => instance + 1) },
    { ...mark, expected: seenOf((instance) => instance + MUCH) },
  ];
  return prng.pick(lies);
}
