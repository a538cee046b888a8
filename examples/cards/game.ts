// The rules of Thirty-One with three open cards, also called Schwimmen. Every player runs them, and again after a reload.
//
// Rules cannot test hidden cards. So every move is legal with every hand, holding 31 does not end the hand, and a time-out is a
// pass, which opens nothing. Nobody is eliminated, because every card needs every player's key.
import { ask, type JoinedGroup, type Question, seededRandom } from 'quorumcast/group';
import * as v from 'valibot';
import type { Back, Cards } from './lib/cards.ts';

/** Change `rules` whenever you change the rules or `lib/`. Pages that differ then refuse to play together. */
export const TERMS = { rules: 'thirty-one 2', playersMin: 2, playersMax: 6 };
/** This ends a table well before its quota does. */
export const HANDS_MAX = 20;
/** The largest `timeoutMs`, which is almost 25 days. */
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
/** A swap names positions in the lists of `Game`, however the page arranges them. */
const MOVE = v.union([v.picklist(['pass', 'knock', 'all']), v.object({ give: POSITION, take: POSITION })]);
export type Move = v.InferOutput<typeof MOVE>;

const VOTES = ['yes', 'no'] as const;
export type Vote = (typeof VOTES)[number];

/** What all players know of one hand. They are named as in `group.members`. */
export interface Game {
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
  /** Without a `move` the time was up. `isRenewed` says that all have passed, and that the middle has new cards. */
  last?: { readonly player: string; readonly move?: Move; readonly isRenewed: boolean };
  result?: { readonly scores: Map<string, number>; readonly winners: string[] };
}

/** The answer to "Another hand?". It has no counts if somebody has not voted. */
export interface Decision {
  readonly voters: readonly string[];
  readonly counts: ReadonlyMap<Vote, number> | undefined;
  readonly isAgreed: boolean;
}

/** How the rules reach this player's page. It gets copies, which it may change. */
export interface View {
  /** How long a player may think. A vote may take ten times as long. */
  readonly turnMs: number;
  /** Lifts the time limit of moves. Only tests do without it, because a liar chooses when the next player's clock starts. */
  readonly isUntimed?: boolean;
  show(game: Game): void;
  /** The cards that are dealt to this player. */
  onDealt(values: Map<Back, number>): void;
  onMove(question: Question<Move>): void;
  onVote(question: Question<Vote>): void;
  onDecision(decision: Decision): void;
}

/** Plays one hand, and resolves to its last state. `deck` needs three cards for each player and for the middle. */
export async function playHand(
  group: JoinedGroup,
  cards: Cards,
  view: View,
  number: number,
  deck: readonly number[] = DECK,
): Promise<Game> {
  const game: Game = { number, hands: new Map(), middle: [], stock: [], open: new Map(), turn: 0 };
  const show = (): void => view.show(structuredClone(game));

  async function deal(hand: Back[], holder: string): Promise<void> {
    const values = await cards.show(hand, holder);
    if (values !== undefined) view.onDealt(new Map(hand.map((back, at) => [back, values[at]])));
  }
  async function turnUp(backs: readonly Back[]): Promise<void> {
    const hidden = backs.filter((back) => !game.open.has(back));
    for (const [at, value] of (await cards.reveal(hidden)).entries()) game.open.set(hidden[at], value);
  }

  show();
  game.stock = await cards.deck(`deck ${number}`, deck);
  // By its key, a liar could choose to have the first pick, or to sit behind a careless player. So the seats are drawn.
  const members = seededRandom(await group.random(`order ${number}`)).shuffled(group.members);
  const hands = members.map(() => game.stock.splice(0, 3));
  game.middle = game.stock.splice(0, 3);
  // Awaited before the first question, or a liar could spend a player's time by withholding its shares.
  await Promise.all([...hands.map((hand, seat) => deal(hand, members[seat])), turnUp(game.middle)]);
  game.hands = new Map(members.map((member, seat) => [member, hands[seat]]));

  for (let passes = 0; passes < members.length; game.turn += 1) {
    const seat = game.turn % members.length;
    const player = members[seat];
    if (player === game.knocker) break;
    game.player = player;
    show();
    const timeoutMs = view.isUntimed ? UNTIMED_MS : view.turnMs;
    const question = { from: [player], schema: MOVE, timeoutMs, onChange: view.onMove };
    const move = (await ask(group, `move ${number} ${game.turn}`, question)).answers.get(player);
    if (move === 'knock') game.knocker ??= player;
    swap(hands[seat], game.middle, move ?? 'pass');
    passes = (move ?? 'pass') === 'pass' ? passes + 1 : 0;
    const isRenewed = passes === members.length && game.stock.length >= 3;
    if (isRenewed) [passes, game.middle] = [0, game.stock.splice(0, 3)];
    await turnUp(game.middle);
    game.last = { player, move, isRenewed };
  }

  await turnUp(hands.flat());
  const scores = hands.map((hand) => scoreOf(hand.flatMap((back) => game.open.get(back) ?? [])));
  game.player = undefined;
  game.result = {
    scores: new Map(members.map((member, seat) => [member, scores[seat]])),
    winners: members.filter((_, seat) => scores[seat] === Math.max(...scores)),
  };
  show();
  return game;
}

/** Exchanges in place the cards that `move` names, if any. */
export function swap<Card>(hand: Card[], middle: Card[], move: Move): void {
  if (move === 'all') for (const at of hand.keys()) swap(hand, middle, { give: at, take: at });
  if (typeof move === 'object') [hand[move.give], middle[move.take]] = [middle[move.take], hand[move.give]];
}

/** Asks whether a majority wants another hand. Two players vote openly, since the counts would show their votes anyway. */
export async function voteOnAnother(
  group: JoinedGroup,
  cards: Cards,
  view: View,
  number: number,
): Promise<Decision> {
  const topic = `again ${number}`;
  const question = { timeoutMs: 10 * view.turnMs, onChange: view.onVote };
  async function voteOpenly(): Promise<Omit<Decision, 'isAgreed'>> {
    const { answers } = await ask(group, topic, { ...question, schema: v.picklist(VOTES) });
    const votes = [...answers.values()];
    const counts = new Map(VOTES.map((choice) => [choice, votes.filter((vote) => vote === choice).length]));
    return {
      voters: [...answers.keys()],
      counts: votes.length === group.members.length ? counts : undefined,
    };
  }
  const { voters, counts } = await (group.members.length > 2
    ? cards.ballot(topic, { ...question, choices: VOTES })
    : voteOpenly());
  const decision = { voters, counts, isAgreed: (counts?.get('yes') ?? 0) > group.members.length / 2 };
  view.onDecision(structuredClone(decision));
  return decision;
}

/** Plays hands for as long as a majority wants. A hand that fails is never dealt again: a liar could choose among hands. */
export async function playTable(
  group: JoinedGroup,
  cards: Cards,
  view: View,
  deck: readonly number[] = DECK,
): Promise<Game[]> {
  const games: Game[] = [];
  do games.push(await playHand(group, cards, view, games.length + 1, deck));
  while (games.length < HANDS_MAX && (await voteOnAnother(group, cards, view, games.length)).isAgreed);
  return games;
}
