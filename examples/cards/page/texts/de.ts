import { de } from 'quorumcast/screens/de';
import type { Texts } from './en.ts';

const RANKS = ['7', '8', '9', '10', 'Bube', 'Dame', 'König', 'Ass'];
const SUITS = { clubs: 'Kreuz', spades: 'Pik', hearts: 'Herz', diamonds: 'Karo' };
const chips = (count: number): string => `${count} ${count === 1 ? 'Chip' : 'Chips'}`;

export const texts: Texts = {
  tag: 'de',
  screens: de,
  title: 'Einunddreißig',
  welcome: 'Karten ohne Geber',
  promise: 'Die Seiten mischen gemeinsam und prüfen einander. Kein Server sieht deine Karten.',
  rules: (chipsAtFirst, roundsMax) => [
    'Sammle die meisten Punkte in einer Farbe. Ein Ass zählt 11, ein Bild 10, drei Gleiche zählen 30½.',
    `Wenn du dran bist, tausche eine Karte oder alle drei mit der Mitte, schiebe oder klopfe. Schieben alle, kommen neue Karten in die Mitte. Ist der Stapel aufgebraucht, endet das Spiel. Nach dem Klopfen sind die anderen noch einmal dran. Ein Spiel hat höchstens ${roundsMax} Runden.`,
    `Alle beginnen mit ${chipsAtFirst} Chips. Jedes Spiel kostet einen, und die besten Karten bekommen den Pott.`,
  ],
  smallPrint: (playersMax) =>
    `Für 2 bis ${playersMax} Personen. Die Kryptografie ist nicht unabhängig geprüft: Spielt ohne echten Einsatz.`,

  letters: ['7', '8', '9', '10', 'B', 'D', 'K', 'A'],
  card: (rank, suit) => `${SUITS[suit]}-${RANKS[rank]}`,
  middle: 'Die Mitte',
  hand: 'Deine Karten',
  stock: (count) => `${count} Karten im Stapel`,
  showdown: 'Die Karten',
  stockOut: 'Alle haben geschoben, und der Stapel ist aufgebraucht.',
  chipsLabel: 'Chips',
  players: 'Die Mitspielenden',

  shuffling: 'Es wird gemischt…',
  stopped: 'Das Spiel steht still',
  yourTurn: 'Du bist dran',
  playing: (name) => `${name} ist dran`,
  moment: 'Einen Moment…',
  turningUp: 'Karten werden aufgedeckt…',
  secondsLeft: (count) => `noch ${count} s`,

  dealt: (number) => `Spiel ${number} ist ausgeteilt.`,
  renewed: 'Alle haben geschoben, also ist die Mitte neu.',
  swapped: (name, given, taken) => `${name} hat ${given} gegen ${taken} getauscht.`,
  swappedAll: (name, taken) => `${name} hat alle drei gegen ${taken} getauscht.`,
  passed: (name) => `${name} hat geschoben.`,
  knocked: (name) => `${name} hat geklopft.`,
  missed: (name) => `${name} hat den Zug verpasst.`,
  gaveUp: (name) => `${name} hat aufgegeben.`,
  middleHas: (cards) => `In der Mitte liegen ${cards}.`,
  lastMoves: 'Letzte Züge!',
  points: (score) => `Du hast ${score} Punkte`,
  stakes: (own, pot) => `${chips(own)} · ${pot} im Pott`,
  out: 'Du spielst gerade nicht mit. Lass diese Seite offen: Sie hilft beim Aufdecken.',
  notes: { away: 'abwesend', gaveUp: 'aufgegeben', knocked: 'geklopft' },

  swapFor: (score) => `Tauschen, für ${score} Punkte`,
  pick: 'Wähle in jeder Reihe eine Karte',
  swapAll: 'Alle tauschen',
  pass: 'Schieben',
  knock: 'Klopfen',

  chips,
  over: 'Das Spiel ist zu Ende',
  waiting: 'Warten auf das nächste Spiel',
  lastWin: (names) => `Letzter Sieg: ${names}`,
  noSignal: 'Kein Signal',
  wins: (count) => `${count} ${count === 1 ? 'Sieg' : 'Siege'}`,
};
