// One player in a process of its own. It plays through the relay, and tells its parent only what to print.
import { once } from 'node:events';
import { generateKey, type JoinedGroup, joinGroup, webSocketTransport } from 'quorumcast/group';
import { type Game, runGame } from 'quorumcast/screens';
import { faceOf, type Move, playHand, resultOf, scoreOf, swap, type View } from '../game.ts';
import { type Back, CheatError, LIMITS, openCards } from '../lib/cards.ts';
import { computeHere } from '../lib/jobs.ts';
import { withAceUpTheSleeve } from './liar.ts';

/** How the game has ended for one player. */
export type Outcome =
  | { readonly cheat: string }
  | {
      readonly hands: Record<string, string>;
      readonly scores: Record<string, number>;
      readonly votes: Record<string, number>;
    };

const SYMBOLS = { clubs: '♣', spades: '♠', hearts: '♥', diamonds: '♦' };
const SWAPS: Move[] = ['all', ...[0, 1, 2].flatMap((give) => [0, 1, 2].map((take) => ({ give, take })))];

const say = (line: string): void => void process.send?.({ line });
const textOf = (values: readonly number[]): string =>
  values
    .map(faceOf)
    .map(({ rank, suit }) => rank + SYMBOLS[suit])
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

async function play(group: JoinedGroup, isLiar: boolean): Promise<Outcome> {
  const me = group.name;
  let hand: View | undefined;
  const valuesOf = (backs: readonly Back[] = []): number[] =>
    backs.flatMap((back) => hand?.open.get(back) ?? hand?.dealt.get(back) ?? []);
  const answered = new Set<string>();
  function show(view: View): void {
    if (view.dealt.size > 0 && !hand?.dealt.size)
      say(`holds ${textOf([...view.dealt.values()])}, which no other player can read`);
    hand = view;
    const score = view.scores?.get(me);
    if (score === undefined) return;
    const hasWon = resultOf(view).winners?.includes(me);
    say(`shows ${textOf(valuesOf(view.hands.get(me)))}: ${score} points${hasWon ? ', and wins' : ''}`);
  }
  function nextMove(): Move {
    const [own, middle] = [hand?.hands.get(me), hand?.middle].map(valuesOf);
    const move = chooseMove(own, middle, hand?.knocker === undefined);
    const deed =
      typeof move === 'object'
        ? `swaps ${textOf([own[move.give]])} for ${textOf([middle[move.take]])}`
        : { all: 'swaps all three', knock: 'knocks', pass: 'passes' }[move];
    say(`sees ${textOf(middle)} in the middle, and ${deed}`);
    return move;
  }
  const cards = await openCards(group, {
    compute: isLiar ? withAceUpTheSleeve : computeHere,
    onShuffle(member) {
      const deed = isLiar ? 'slips in an A♥' : 'proves that none has changed';
      if (member === me) say(`shuffles the ${hand?.scores ? 'votes' : 'cards'}, and ${deed}`);
    },
  });
  const rules = async (_: JoinedGroup, game: Game<View, Move>) =>
    resultOf(await playHand(group, cards, { ...game, show }));
  const { scores = [] } = await runGame(group, { number: 1, players: group.members }, rules, ({ move }) => {
    if (move?.answer === undefined || answered.has(move.topic)) return;
    answered.add(move.topic);
    void move.answer(nextMove());
  });
  const { counts = [] } = await cards.ballot('again', {
    choices: ['yes', 'no'],
    timeoutMs: 600_000,
    onChange({ topic, answer }) {
      if (answer === undefined || answered.has(topic)) return;
      answered.add(topic);
      say('votes in secret on another hand');
      void answer(Math.random() < 0.5 ? 'yes' : 'no');
    },
  });
  return {
    hands: byName([...(hand?.hands ?? [])].map(([member, backs]) => [member, textOf(valuesOf(backs))])),
    scores: byName(scores),
    votes: Object.fromEntries(counts),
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
  ...LIMITS,
});
const outcome = await play(group, isLiar).catch((error: unknown): Outcome => {
  if (!(error instanceof CheatError)) throw error;
  say(`stops: ${error.message}`);
  return { cheat: error.cheat };
});
process.send?.({ outcome });
