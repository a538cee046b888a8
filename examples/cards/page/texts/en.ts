// Every text of the board. A name arrives marked, so put it in as it is.
import type { Language } from 'quorumcast/screens';
import type { Suit } from '../../game.ts';

const RANKS = ['7', '8', '9', '10', 'jack', 'queen', 'king', 'ace'];
const chips = (count: number): string => `${count} ${count === 1 ? 'chip' : 'chips'}`;

export const texts = {
  tag: 'en',
  /** The language of the screens around the board. */
  screens: undefined as Language | undefined,
  title: 'Thirty-One',
  welcome: 'Cards without a dealer',
  promise: 'The pages shuffle together, and check each other. No server sees your hand.',
  rules: (chipsAtFirst: number, roundsMax: number) => [
    'Collect the most points in one suit. An ace counts 11, a picture 10, and three of a kind 30½.',
    `On your turn, swap one card or all three with the middle, pass, or knock. If all pass, the middle gets new cards, or the hand ends if the stock has run out. After a knock the others move once more. A hand has at most ${roundsMax} rounds.`,
    `All begin with ${chipsAtFirst} chips. Each hand costs one, and the best cards take the pot.`,
  ],
  smallPrint: (playersMax: number) =>
    `For 2 to ${playersMax} players. The cryptography has had no audit: play for no stakes.`,

  /** The letters on the cards, from the 7 to the ace. */
  letters: ['7', '8', '9', '10', 'J', 'Q', 'K', 'A'],
  card: (rank: number, suit: Suit) => `${RANKS[rank]} of ${suit}`,
  middle: 'The middle',
  hand: 'Your hand',
  stock: (count: number) => `${count} cards in the stock`,
  showdown: 'The cards',
  stockOut: 'All have passed, and the stock has run out.',
  chipsLabel: 'Chips',
  players: 'The players',

  shuffling: 'Shuffling…',
  stopped: 'The game has stopped',
  yourTurn: 'Your turn',
  playing: (name: string) => `${name} is playing`,
  moment: 'One moment…',
  turningUp: 'Turning cards up…',
  secondsLeft: (count: number) => `${count} s left`,

  dealt: (number: number) => `Hand ${number} is dealt.`,
  renewed: 'All have passed, so the middle is new.',
  swapped: (name: string, given: string, taken: string) => `${name} swapped the ${given} for the ${taken}.`,
  swappedAll: (name: string, taken: string) => `${name} swapped all three for ${taken}.`,
  passed: (name: string) => `${name} passed.`,
  knocked: (name: string) => `${name} knocked.`,
  missed: (name: string) => `${name} missed the move.`,
  gaveUp: (name: string) => `${name} gave up.`,
  middleHas: (cards: string) => `The middle has ${cards}.`,
  lastMoves: 'Last moves!',
  points: (score: string) => `You have ${score} points`,
  stakes: (own: number, pot: number) => `${chips(own)} · ${pot} in the pot`,
  out: 'You are out of this hand. Keep this page open: it helps to turn cards up.',
  notes: { away: 'away', gaveUp: 'gave up', knocked: 'knocked' },

  swapFor: (score: string) => `Swap, for ${score} points`,
  pick: 'Pick a card in each row to swap',
  swapAll: 'Swap all',
  pass: 'Pass',
  knock: 'Knock',

  chips,
  over: 'The hand is over',
  waiting: 'Waiting for the next hand',
  lastWin: (names: string) => `Last win: ${names}`,
  noSignal: 'No signal',
  wins: (count: number) => `${count} ${count === 1 ? 'win' : 'wins'}`,
};

export type Texts = typeof texts;
