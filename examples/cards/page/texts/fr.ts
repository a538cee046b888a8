import { fr } from 'quorumcast/screens/fr';
import type { Texts } from './en.ts';

const RANKS = ['7', '8', '9', '10', 'valet', 'dame', 'roi', 'as'];
const SUITS = { clubs: 'trèfle', spades: 'pique', hearts: 'cœur', diamonds: 'carreau' };
const chips = (count: number): string => `${count} ${count < 2 ? 'jeton' : 'jetons'}`;

export const texts: Texts = {
  tag: 'fr',
  screens: fr,
  title: 'Trente et un',
  welcome: 'Des cartes sans donneur',
  promise: 'Les pages mélangent ensemble et se contrôlent entre elles. Aucun serveur ne voit vos cartes.',
  rules: (chipsAtFirst, roundsMax) => [
    'Réunissez le plus de points dans une couleur. Un as vaut 11, une figure 10 et un brelan 30½.',
    `À votre tour, échangez une carte ou les trois avec le centre, passez ou frappez. Si tout le monde passe, le centre reçoit de nouvelles cartes, ou la manche se termine si la pioche est épuisée. Quand quelqu’un frappe, les autres jouent encore une fois. Une manche dure au plus ${roundsMax} tours.`,
    `Chacun commence avec ${chipsAtFirst} jetons. Chaque manche en coûte un, et les meilleures cartes remportent le pot.`,
  ],
  smallPrint: (playersMax) =>
    `De 2 à ${playersMax} joueurs. La cryptographie n’a pas été auditée\u00a0: jouez sans enjeu réel.`,

  letters: ['7', '8', '9', '10', 'V', 'D', 'R', 'A'],
  card: (rank, suit) => `${RANKS[rank]} de ${SUITS[suit]}`,
  middle: 'Le centre',
  hand: 'Vos cartes',
  stock: (count) => `${count} cartes dans la pioche`,
  showdown: 'Les cartes',
  stockOut: 'Tout le monde a passé, et la pioche est épuisée.',
  chipsLabel: 'Jetons',
  players: 'Les joueurs',

  shuffling: 'Mélange des cartes…',
  stopped: 'La partie est bloquée',
  yourTurn: 'À vous de jouer',
  playing: (name) => `${name} joue`,
  moment: 'Un instant…',
  turningUp: 'Les cartes sont retournées…',
  secondsLeft: (count) => `encore ${count} s`,

  dealt: (number) => `La manche ${number} est distribuée.`,
  renewed: 'Tout le monde a passé, le centre est donc renouvelé.',
  swapped: (name, given, taken) => `${name} a échangé ${given} contre ${taken}.`,
  swappedAll: (name, taken) => `${name} a tout échangé contre ${taken}.`,
  passed: (name) => `${name} a passé.`,
  knocked: (name) => `${name} a frappé.`,
  missed: (name) => `${name} a manqué son tour.`,
  gaveUp: (name) => `${name} a abandonné.`,
  middleHas: (cards) => `Au centre\u00a0: ${cards}.`,
  lastMoves: 'Derniers coups\u00a0!',
  points: (score) => `Vous avez ${score} points`,
  stakes: (own, pot) => `${chips(own)} · ${pot} dans le pot`,
  out: 'Vous ne jouez pas cette manche. Laissez cette page ouverte\u00a0: elle aide à retourner les cartes.',
  notes: { away: 'hors ligne', gaveUp: 'abandon', knocked: 'a frappé' },

  swapFor: (score) => `Échanger, pour ${score} points`,
  pick: 'Choisissez une carte par rangée',
  swapAll: 'Tout échanger',
  pass: 'Passer',
  knock: 'Frapper',

  chips,
  over: 'La manche est terminée',
  waiting: 'En attente de la prochaine manche',
  lastWin: (names) => `Dernière victoire\u00a0: ${names}`,
  noSignal: 'Pas de signal',
  wins: (count) => `${count} ${count < 2 ? 'victoire' : 'victoires'}`,
};
