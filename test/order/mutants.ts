import type { Mutant } from '../../src/simulator/index.ts';
import type { PLOTS } from './plots.ts';

const ORDER = 'order/total-order.js';

/** What tells a mutant from the correct order. */
export type OrderKill =
  /** A run of `playOrder`: this seed is tried first. */
  | { readonly seed: number }
  /** A course of events made for it, where chance does not come upon one. */
  | { readonly plot: keyof typeof PLOTS }
  /** The explorer, in two rounds of so many members. `expects`: whose leaders expect messages. */
  | { readonly explored: number; readonly expects?: boolean }
  /** Nothing: the order is the same, and why. */
  | { readonly equivalent: string };

/** Bugs of the order. */
export const ORDER_MUTANTS: readonly (Mutant & { readonly killedBy: OrderKill })[] = [
  {
    name: 'order-decides-at-f',
    file: ORDER,
    find: 'length >= amplify)',
    replace: 'length >= amplify - 1)',
    wrong: 'f marks decide, which may all be lies',
    killedBy: { seed: 7 },
  },
  {
    name: 'order-early-at-2f',
    file: ORDER,
    find: '.length >= deliver;',
    replace: '.length >= deliver - 1;',
    wrong: 'of 2f marks that were heard only f need to be delivered as heard',
    killedBy: { seed: 18 },
  },
  {
    name: 'order-round-too-soon',
    file: ORDER,
    find: 'while (count(this.#votes.get(this.#round)) >= correct)',
    replace: 'while (count(this.#votes.get(this.#round)) >= correct - 1)',
    wrong: 'a round begins with n-f-1 marks of the one before',
    killedBy: { seed: 1 },
  },
  {
    name: 'order-leader-forgets',
    file: ORDER,
    find: 'return complete && ',
    replace: 'return ',
    wrong: 'a leader may leave out what its marks have seen',
    killedBy: { plot: 'forgetful leader' },
  },
  {
    name: 'order-unseen-leader',
    file: ORDER,
    find: '(seen[this.leader(round)] ?? 0) >= vote.at',
    replace: 'true',
    wrong: 'earlier proposals count that the decided one has not seen',
    killedBy: { seed: 26 },
  },
  {
    name: 'order-skips-earlier-leaders',
    file: ORDER,
    find: 'const first = this.#earliest(',
    replace: 'const first = (',
    wrong: 'an earlier proposal is passed over, which others may have decided',
    killedBy: { seed: 25 },
  },
  {
    name: 'order-one-schedule',
    file: ORDER,
    find: 'round = first.round;',
    replace: '',
    wrong: 'rounds after an earlier cut are not looked at again',
    killedBy: { seed: 21 },
  },
  {
    name: 'order-names-the-missing',
    file: ORDER,
    find: 'if (seen.some((instance, member) => member !== sender && instance > (this.#taken[member] ?? 0)))',
    replace: 'if (false)',
    wrong: 'marks are taken in before what they name is here',
    killedBy: { seed: 7 },
  },
  {
    name: 'order-blocks-for-ever',
    file: ORDER,
    find: 'if (round < this.#decided.round)\n            return true;',
    replace: '',
    wrong: 'a mark of a round that is over goes on holding up its stream',
    killedBy: { plot: 'missing instance' },
  },
  {
    name: 'order-cut-falls-back',
    file: ORDER,
    find: 'Math.max(instance, seen[member] ?? 0)',
    replace: 'seen[member] ?? 0',
    wrong: 'a cut may end before the last one did',
    killedBy: { seed: 288 },
  },
  {
    name: 'order-rests-by-own-clock',
    file: ORDER,
    find: 'until: round + REST_ROUNDS',
    replace: 'until: this.#round + REST_ROUNDS',
    wrong: 'how long a leader rests depends on the member that looks',
    killedBy: { seed: 1 },
  },
  {
    name: 'order-checkpoint-beyond-cut',
    file: ORDER,
    find: 'vote.at <= (cut[member] ?? 0)',
    replace: 'true',
    wrong: 'a checkpoint holds marks that others may not have yet',
    killedBy: { seed: 1 },
  },
  {
    name: 'order-counts-lower-rounds',
    file: ORDER,
    find: 'mark.round > (this.#top[sender] ?? 0)',
    replace: 'true',
    wrong: 'the last mark of a round counts, and not the first',
    killedBy: { seed: 14 },
  },
  {
    name: 'order-proposal-on-less',
    file: ORDER,
    find: 'before.length >= this.#committee.quorums.correct ?',
    replace: 'before.length >= this.#committee.quorums.correct - 1 ?',
    wrong: 'a leader may stand on n-f-1 marks',
    killedBy: { explored: 4 },
  },
  {
    name: 'order-blind-votes',
    file: ORDER,
    find: '(seen[leader] ?? 0) >= at',
    replace: 'true',
    wrong: 'marks count for a leader whose mark they have not seen',
    killedBy: { seed: 7 },
  },
  {
    name: 'order-expects-for-sure',
    file: ORDER,
    find: '&& covers(seen, expected)',
    replace: '',
    wrong: 'marks count for a leader though they lack what it expects',
    killedBy: { explored: 4, expects: true },
  },
  {
    name: 'order-expects-afterwards',
    file: ORDER,
    find: 'atMost(vote.expected, seen)',
    replace: 'vote.expected',
    wrong: 'an earlier leader gets all that it expected, not what the next one has seen',
    killedBy: { explored: 4, expects: true },
  },
  {
    name: 'order-expects-nothing-back',
    file: ORDER,
    find: 'atMost(vote.expected, seen)',
    replace: '[]',
    wrong: 'an earlier leader gets nothing of what it expected, though others may have decided it',
    killedBy: { seed: 790 },
  },
  {
    name: 'order-cuts-the-missing',
    file: ORDER,
    find: 'if (this.#missing(vote) !== undefined)',
    replace: 'if (false)',
    wrong: 'a cut is made before all that it orders is here',
    killedBy: { seed: 1012 },
  },
  {
    name: 'order-marks-again',
    file: ORDER,
    find: 'this.#said = Math.max(this.#said, round);',
    replace: '',
    wrong: 'a member that was restarted marks a round again',
    killedBy: { plot: 'restarted member' },
  },
  {
    name: 'order-takes-ahead',
    file: ORDER,
    find: 'top >= round - 1)',
    replace: 'top >= 0)',
    wrong: 'marks of a round are taken in before those it stands on',
    killedBy: { plot: 'far round' },
  },
  {
    name: 'order-drops-decided-round',
    file: ORDER,
    find: 'if (old < first.round)',
    replace: 'if (old <= first.round)',
    wrong: 'the marks of a decided round are forgotten, on which the next leader stands',
    killedBy: { seed: 6 },
  },
  {
    name: 'order-joins-without-marks',
    file: ORDER,
    find: 'of from?.marks ?? []',
    replace: 'of []',
    wrong: 'who goes on from a checkpoint does not know its marks',
    killedBy: { seed: 6 },
  },
  {
    name: 'order-resumes-too-soon',
    file: ORDER,
    find: 'this.#isIncomplete = !covers(this.#taken, this.#named);',
    replace: 'this.#isIncomplete = false;',
    wrong: 'who goes on from a checkpoint decides before it has what the marks in it name',
    killedBy: { plot: 'cut between a mark and what it names' },
  },
  {
    name: 'order-joins-without-rest',
    file: ORDER,
    find: 'from?.resting ?? []',
    replace: '[]',
    wrong: 'who goes on from a checkpoint does not know who rests',
    killedBy: { seed: 20 },
  },
  {
    name: 'order-all-rest',
    file: ORDER,
    find: 'resting.slice(-f)',
    replace: 'resting',
    wrong: 'more than f members may rest, correct ones among them',
    killedBy: { plot: 'leaders that rest' },
  },
  {
    name: 'order-leader-unseen-by-itself',
    file: ORDER,
    find: 'own[sender] = instance;',
    replace: '',
    wrong: 'a member does not count as having seen its own mark',
    killedBy: { seed: 532 },
  },
  {
    name: 'order-hears-again',
    file: ORDER,
    find: 'heard[sender] ??= withOwn',
    replace: 'heard[sender] = withOwn',
    wrong: 'the last INITIAL counts, and not the first',
    killedBy: {
      equivalent:
        'a correct member marks a round once, and a liar may say in its first INITIAL whatever it says in its last',
    },
  },
];
