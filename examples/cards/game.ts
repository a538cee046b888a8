// The rules of Thirty-One with three open cards, also called Schwimmen. Every member runs them, and again after a reload.
//
// Every move is legal with every hand, and holding 31 does not end the hand. A missed move is a pass, which opens no card of the player.
import { type JoinedGroup, seededRandom } from 'quorumcast/group';
import type { Game, GameResult } from 'quorumcast/screens';
import { type Secret, type Secrets, withSecrets } from 'quorumcast/secrets';
import * as v from 'valibot';
import { payIn, payOut } from './chips.ts';

/** Change this whenever you change the rules. Pages that differ then refuse to play together. */
export const VERSION = 'thirty-one 5';
export const PLAYERS_MAX = 6;
/** A table of two or three has no time limit. */
const TURN_MS = 60_000;
/** A hand ends even if all swap for ever. */
export const ROUNDS_MAX = 20;

/** A card's value is 8 × suit + rank. */
export const DECK = Array.from({ length: 32 }, (_, value) => value);
const POINTS = [7, 8, 9, 10, 10, 10, 10, 11];
const SUITS = ['clubs', 'spades', 'hearts', 'diamonds'] as const;
export type Suit = (typeof SUITS)[number];

/** The ranks count from the 7 to the ace. */
export function faceOf(value: number): { rank: number; suit: Suit; points: number } {
  return { rank: value % 8, suit: SUITS[Math.floor(value / 8)], points: POINTS[value % 8] };
}

/** The best sum in one suit. Three of a kind count 30½. */
export function scoreOf(values: readonly number[]): number {
  const faces = values.map(faceOf);
  if (faces.every(({ rank }) => rank === faces[0].rank)) return 30.5;
  const sumIn = (wanted: Suit): number =>
    faces.reduce((sum, { suit, points }) => sum + (suit === wanted ? points : 0), 0);
  return Math.max(...SUITS.map(sumIn));
}

const POSITION = v.pipe(v.number(), v.values([0, 1, 2]));
/** A swap names positions in the lists of `View`, however the page arranges them. */
const MOVE = v.union([v.picklist(['pass', 'knock', 'all']), v.object({ give: POSITION, take: POSITION })]);
export type Move = v.InferOutput<typeof MOVE>;

/** What all players know of a hand, beside its cards. They are named as in `group.members`. */
interface Course {
  /** Counts the moves. */
  turn: number;
  /** Whose move it is. */
  player?: string;
  knocker?: string;
  /** Without a `move` the player has missed it. `isRenewed` says that all have passed, and that the middle has new cards. */
  last?: { readonly player: string; readonly move?: Move | 'give up'; readonly isRenewed?: boolean };
  /** Their cards stay hidden, and they get no score. */
  readonly gaveUp: string[];
  chips: ReadonlyMap<string, number>;
  pot: number;
  /** Set if all have passed, and the stock has no new middle. */
  isStockOut?: boolean;
  /** Set once the hand is over. */
  scores?: Map<string, number>;
}

/** What one page knows of a hand. It is a copy, which the page may change. */
export interface View extends Course {
  /** Counts the hands at this table, from 1. */
  readonly number: number;
  /** In the order of play. A card that this page may not see is undefined. */
  readonly hands: Map<string, (number | undefined)[]>;
  readonly middle: number[];
  readonly stockCount: number;
}

export const play = withSecrets<View, Move>(playHand);

/** Plays one hand. `deck` needs three cards for each player and for the middle. */
export async function playHand(
  group: JoinedGroup,
  game: Game<View, Move>,
  secrets: Secrets,
  deck: readonly number[] = DECK,
): Promise<GameResult> {
  const { number } = game;
  // By its key, a liar could choose to have the first pick, or to sit behind a careless player. So the seats are drawn.
  const order = seededRandom(await group.random(`order ${number}`)).shuffled(game.players);
  const stock = await secrets.shuffle(deck);
  const hands = new Map(order.map((player) => [player, stock.splice(0, 3)]));
  let middle = stock.splice(0, 3);
  await secrets.showTo(hands);

  const course: Course = { turn: 0, gaveUp: [], ...payIn(game) };
  /** The values of the cards that everybody has seen. Unlike `peek`, it may steer the rules. */
  const open = new Map<Secret<number>, number>();
  const valuesOf = (cards: readonly Secret<number>[]): number[] =>
    cards.flatMap((card) => open.get(card) ?? []);
  async function turnUp(cards: readonly Secret<number>[]): Promise<void> {
    const hidden = cards.filter((card) => !open.has(card));
    for (const [at, value] of (await secrets.reveal(hidden)).entries()) open.set(hidden[at], value);
  }
  function show(): void {
    const seen = new Map([...hands].map(([player, hand]) => [player, hand.map((card) => card.peek())]));
    game.show({
      ...structuredClone(course),
      number,
      hands: seen,
      middle: valuesOf(middle),
      stockCount: stock.length,
    });
  }

  const remaining = (): string[] => order.filter((player) => !course.gaveUp.includes(player));
  /** Asks until the player has moved. Resolves to undefined once the player is out, or the only one left. */
  async function turnOf(player: string): Promise<{ move?: Move } | undefined> {
    while (remaining().includes(player) && remaining().length > 1) {
      course.player = player;
      show();
      const { move, gaveUp } = await game.askMove(`turn ${course.turn}`, player, {
        schema: MOVE,
        timeoutMs: TURN_MS,
        whenLeaving: 'pass',
      });
      if (gaveUp === undefined) return { move };
      course.gaveUp.push(gaveUp);
      course.last = { player: gaveUp, move: 'give up' };
    }
  }

  await turnUp(middle);
  const seats = [...hands];
  /** Who has passed since the middle has last changed, or somebody has knocked. */
  const passed = new Set<string>();
  for (; course.turn < ROUNDS_MAX * seats.length && remaining().length > 1; course.turn += 1) {
    const [player, hand] = seats[course.turn % seats.length];
    if (player === course.knocker) break;
    const turn = await turnOf(player);
    if (turn === undefined) continue;
    const { move } = turn;
    if (move === 'knock') course.knocker ??= player;
    swap(hand, middle, move ?? 'pass');
    if ((move ?? 'pass') === 'pass') passed.add(player);
    else passed.clear();
    const isRenewed = remaining().every((member) => passed.has(member));
    if (isRenewed && stock.length < 3) {
      course.isStockOut = true;
      break;
    }
    if (isRenewed) {
      passed.clear();
      middle = stock.splice(0, 3);
    }
    await turnUp(middle);
    course.last = { player, move, isRenewed };
  }

  const shown = seats.filter(([player]) => remaining().includes(player));
  await turnUp(shown.flatMap(([, hand]) => hand));
  const scores = new Map(shown.map(([player, hand]) => [player, scoreOf(valuesOf(hand))]));
  const winners = winnersOf(scores);
  const { chips, pot } = payOut(course, winners);
  Object.assign(course, { player: undefined, scores, chips, pot });
  show();
  return { winners, scores: chips, carry: { table: pot, members: chips } };
}

/** The best hands win. */
export function winnersOf(scores: ReadonlyMap<string, number>): string[] {
  const best = Math.max(...scores.values());
  return [...scores.keys()].filter((player) => scores.get(player) === best);
}

/** The cards that a player has shown to all at the end. Of any other hand, `view` can hold this page's secrets. */
export function shownBy(player: string, view: View | undefined): number[] {
  return view?.scores?.has(player) ? (view.hands.get(player) ?? []).filter((card) => card !== undefined) : [];
}

/** Exchanges in place the cards that `move` names, if any. */
export function swap<Card>(hand: Card[], middle: Card[], move: Move): void {
  if (move === 'all') for (const at of hand.keys()) swap(hand, middle, { give: at, take: at });
  if (typeof move === 'object') [hand[move.give], middle[move.take]] = [middle[move.take], hand[move.give]];
}
