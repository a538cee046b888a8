// One player in a process of its own. It plays through the relay, and tells its parent only what to print.
import { once } from 'node:events';
import {
  generateKey,
  type JoinedGroup,
  joinGroup,
  QuorumcastError,
  webSocketTransport,
} from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';
import { faceOf, type Move, play, scoreOf, shownBy, swap, type View } from '../game.ts';
import { withChangedCard } from './liar.ts';

/** How the game has ended for one player. */
export type Outcome =
  | { readonly refusal: string }
  | {
      readonly hands: Record<string, string>;
      readonly scores: Record<string, number>;
      readonly chips: Record<string, number>;
    };

const RANKS = ['7', '8', '9', '10', 'J', 'Q', 'K', 'A'];
const SYMBOLS = { clubs: '♣', spades: '♠', hearts: '♥', diamonds: '♦' };
const SWAPS: Move[] = ['all', ...[0, 1, 2].flatMap((give) => [0, 1, 2].map((take) => ({ give, take })))];

const say = (line: string): void => void process.send?.({ line });
const textOf = (values: readonly number[]): string =>
  values
    .map(faceOf)
    .map(({ rank, suit }) => RANKS[rank] + SYMBOLS[suit])
    .join(' ');

/** The order of play is drawn, and must not change that of the output. */
function byName<Value>(entries: Iterable<readonly [string, Value]>): Record<string, Value> {
  return Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Takes the best swap, and knocks when none helps. */
function chooseMove(hand: readonly number[], middle: readonly number[], mayKnock: boolean): Move {
  function scoreAfter(move: Move): number {
    const changed = [...hand];
    swap(changed, [...middle], move);
    return scoreOf(changed);
  }
  return SWAPS.reduce(
    (best, move) => (scoreAfter(move) > scoreAfter(best) ? move : best),
    mayKnock ? 'knock' : 'pass',
  );
}

/** Chooses a move, and says which. */
function nextMove(own: readonly number[], { middle, knocker }: View): Move {
  const move = chooseMove(own, middle, knocker === undefined);
  const deed =
    typeof move === 'object'
      ? `swaps ${textOf([own[move.give]])} for ${textOf([middle[move.take]])}`
      : { all: 'swaps all three', knock: 'knocks', pass: 'passes' }[move];
  say(`sees ${textOf(middle)} in the middle, and ${deed}`);
  return move;
}

async function playOneHand(group: JoinedGroup): Promise<Outcome> {
  const me = group.name;
  const answered = new Set<string>();
  let last: View | undefined;
  const { winners } = await runGame(group, { number: 1, players: group.members }, play, ({ view, move }) => {
    if (view === undefined) return;
    const own = (view.hands.get(me) ?? []).filter((card) => card !== undefined);
    if (last === undefined) say(`holds ${textOf(own)}, which no other player can read`);
    last = view;
    if (move?.answer === undefined || answered.has(move.topic)) return;
    answered.add(move.topic);
    void move.answer(nextMove(own, view));
  });
  const ending = winners?.includes(me) ? ', and wins' : '';
  say(`shows ${textOf(shownBy(me, last))}: ${last?.scores?.get(me)} points${ending}`);
  return {
    hands: byName(group.members.map((member) => [member, textOf(shownBy(member, last))])),
    scores: byName(last?.scores ?? []),
    chips: byName(last?.chips ?? []),
  };
}

// A unanimous group needs every member, so a player stays until the parent has heard from all.
process.on('disconnect', () => process.exit());
const key = generateKey();
process.send?.({ publicKey: key.publicKey });
const [{ members, url, isLiar }] = await once(process, 'message');
const group = await joinGroup({
  name: 'thirty-one',
  members,
  key,
  transport: webSocketTransport(url),
  storage: 'memory',
  unanimous: true,
  payloadBytes: 3_000,
  quotaBytes: 2 ** 24,
});
if (isLiar) say('will change a card in its shuffle');
const outcome = await playOneHand(isLiar ? withChangedCard(group) : group).catch(
  (error: unknown): Outcome => {
    if (!(error instanceof QuorumcastError && error.code === 'ERR_UNVERIFIED')) throw error;
    if (!isLiar) say(`stops: ${error.message}`);
    return { refusal: error.message };
  },
);
process.send?.({ outcome });
