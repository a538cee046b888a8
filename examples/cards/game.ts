// The rules of Thirty-One with three open cards, also called Schwimmen. Every player runs them, and again after a reload.
//
// Rules cannot test hidden cards. So every move is legal with every hand, holding 31 does not end the hand, and a missed move is a
// pass, which opens nothing. Whoever sits out or has given up still runs the rules, because every card needs every member's key.
import { type JoinedGroup, seededRandom } from 'quorumcast/group';
import type { Game, GameResult } from 'quorumcast/screens';
import * as v from 'valibot';
import type { Back, Cards } from './lib/cards.ts';

/** Change this whenever you change the rules or `lib/`. Pages that differ then refuse to play together. */
export const VERSION = 'thirty-one 4';
export const PLAYERS_MAX = 6;
/** Cards need a unanimous group, where moves have no time limit. */
const UNTIMED_MS = 2 ** 31 - 1;

/** A card's value is 8 × suit + rank. */
export const DECK = Array.from({ length: 32 }, (_, value) => value);
const RANKS = ['7', '8', '9', '10', 'J', 'Q', 'K', 'A'];
const POINTS = [7, 8, 9, 10, 10, 10, 10, 11];
const SUITS = ['clubs', 'spades', 'hearts', 'diamonds'] as const;
export type Suit = (typeof SUITS)[number];

export function faceOf(value: number): { rank: string; suit: Suit; points: number } {
  return { rank: RANKS[value % 8], suit: SUITS[Math.floor(value / 8)], points: POINTS[value % 8] };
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
/** A swap names positions in the lists of `Hand`, however the page arranges them. */
const MOVE = v.union([v.picklist(['pass', 'knock', 'all']), v.object({ give: POSITION, take: POSITION })]);
export type Move = v.InferOutput<typeof MOVE>;

/** What all players know of one hand. They are named as in `group.members`. */
export interface Hand {
  /** Counts the hands at this table, from 1. */
  readonly number: number;
  /** In the order of play. Empty until the cards are dealt. */
  hands: Map<string, Back[]>;
  middle: Back[];
  stock: Back[];
  /** The values of the cards that everybody has seen. */
  readonly open: Map<Back, number>;
  /** Counts the moves. */
  turn: number;
  /** Whose move it is. */
  player?: string;
  knocker?: string;
  /** Without a `move` the player has sent an invalid one. `isRenewed` says that all have passed, and that the middle has new cards. */
  last?: { readonly player: string; readonly move?: Move | 'give up'; readonly isRenewed?: boolean };
  /** Their cards stay hidden, and they get no score. */
  readonly gaveUp: string[];
  /** Set once the hand is over. */
  scores?: Map<string, number>;
}

/** What one player knows of a hand. It is a copy, which the page may change. */
export interface View extends Hand {
  /** The cards that were dealt to this player. */
  readonly dealt: ReadonlyMap<Back, number>;
}

/** Plays one hand, and resolves to its last state. `deck` needs three cards for each player and for the middle. */
export async function playHand(
  group: JoinedGroup,
  cards: Cards,
  { number, players, askMove, show: showView }: Game<View, Move>,
  deck: readonly number[] = DECK,
): Promise<Hand> {
  const game: Hand = {
    number,
    hands: new Map(),
    middle: [],
    stock: [],
    open: new Map(),
    turn: 0,
    gaveUp: [],
  };
  const dealt = new Map<Back, number>();
  const show = (): void => showView(structuredClone({ ...game, dealt }));

  async function deal(hand: Back[], holder: string): Promise<void> {
    const values = (await cards.show(hand, holder)) ?? [];
    for (const [at, value] of values.entries()) dealt.set(hand[at], value);
  }
  async function turnUp(backs: readonly Back[]): Promise<void> {
    const hidden = backs.filter((back) => !game.open.has(back));
    for (const [at, value] of (await cards.reveal(hidden)).entries()) game.open.set(hidden[at], value);
  }

  show();
  game.stock = await cards.deck(`deck ${number}`, deck);
  // By its key, a liar could choose to have the first pick, or to sit behind a careless player. So the seats are drawn.
  const members = seededRandom(await group.random(`order ${number}`)).shuffled(players);
  const hands = members.map(() => game.stock.splice(0, 3));
  game.middle = game.stock.splice(0, 3);
  // Awaited before the first question, so that nobody is asked to move without cards.
  await Promise.all([...hands.map((hand, seat) => deal(hand, members[seat])), turnUp(game.middle)]);
  game.hands = new Map(members.map((member, seat) => [member, hands[seat]]));

  const question = { schema: MOVE, timeoutMs: UNTIMED_MS };
  const remaining = (): string[] => members.filter((member) => !game.gaveUp.includes(member));
  /** Asks until the player has moved. Resolves to undefined once the player is out, or the only one left. */
  async function turnOf(player: string): Promise<{ move?: Move } | undefined> {
    while (remaining().includes(player) && remaining().length > 1) {
      game.player = player;
      show();
      const { move, gaveUp } = await askMove(`turn ${game.turn}`, player, question);
      if (gaveUp === undefined) return { move };
      game.gaveUp.push(gaveUp);
      game.last = { player: gaveUp, move: 'give up' };
    }
  }

  /** Who has passed since the middle has last changed, or somebody has knocked. */
  const passed = new Set<string>();
  for (let isExhausted = false; !isExhausted && remaining().length > 1; game.turn += 1) {
    const seat = game.turn % members.length;
    const player = members[seat];
    if (player === game.knocker) break;
    const turn = await turnOf(player);
    if (turn === undefined) continue;
    const { move } = turn;
    if (move === 'knock') game.knocker ??= player;
    swap(hands[seat], game.middle, move ?? 'pass');
    if ((move ?? 'pass') === 'pass') passed.add(player);
    else passed.clear();
    const haveAllPassed = remaining().every((member) => passed.has(member));
    const isRenewed = haveAllPassed && game.stock.length >= 3;
    if (isRenewed) {
      passed.clear();
      game.middle = game.stock.splice(0, 3);
    }
    await turnUp(game.middle);
    game.last = { player, move, isRenewed };
    isExhausted = haveAllPassed && !isRenewed;
  }

  const shown = [...game.hands].filter(([member]) => remaining().includes(member));
  await turnUp(shown.flatMap(([, hand]) => hand));
  const valuesOf = (hand: Back[]): number[] => hand.flatMap((back) => game.open.get(back) ?? []);
  game.player = undefined;
  game.scores = new Map(shown.map(([member, hand]) => [member, scoreOf(valuesOf(hand))]));
  show();
  return game;
}

/** The best hands win. */
export function resultOf({ scores = new Map() }: Hand): GameResult {
  const best = Math.max(...scores.values());
  return { winners: [...scores.keys()].filter((player) => scores.get(player) === best), scores };
}

/** Exchanges in place the cards that `move` names, if any. */
export function swap<Card>(hand: Card[], middle: Card[], move: Move): void {
  if (move === 'all') for (const at of hand.keys()) swap(hand, middle, { give: at, take: at });
  if (typeof move === 'object') [hand[move.give], middle[move.take]] = [middle[move.take], hand[move.give]];
}
