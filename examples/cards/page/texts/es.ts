import { es } from 'quorumcast/screens/es';
import type { Texts } from './en.ts';

const RANKS = ['7', '8', '9', '10', 'jota', 'reina', 'rey', 'as'];
const SUITS = { clubs: 'tréboles', spades: 'picas', hearts: 'corazones', diamonds: 'diamantes' };
const chips = (count: number): string => `${count} ${count === 1 ? 'ficha' : 'fichas'}`;

export const texts: Texts = {
  tag: 'es',
  screens: es,
  title: 'Treinta y uno',
  welcome: 'Cartas sin repartidor',
  promise: 'Las páginas barajan juntas y se vigilan entre sí. Ningún servidor ve tus cartas.',
  rules: (chipsAtFirst, roundsMax) => [
    'Reúne más puntos que nadie en un palo. El as vale 11, una figura 10 y un trío 30½.',
    `En tu turno, cambia una carta o las tres con el centro, pasa o plántate. Si todos pasan, el centro recibe cartas nuevas, o la mano termina si el mazo se ha agotado. Cuando alguien se planta, los demás juegan una vez más. Una mano tiene como máximo ${roundsMax} rondas.`,
    `Todos empiezan con ${chipsAtFirst} fichas. Cada mano cuesta una, y las mejores cartas se llevan el bote.`,
  ],
  smallPrint: (playersMax) =>
    `De 2 a ${playersMax} jugadores. La criptografía no ha sido auditada: no apuestes nada de valor.`,

  letters: ['7', '8', '9', '10', 'J', 'Q', 'K', 'A'],
  card: (rank, suit) => `${RANKS[rank]} de ${SUITS[suit]}`,
  middle: 'El centro',
  hand: 'Tus cartas',
  stock: (count) => `${count} cartas en el mazo`,
  showdown: 'Las cartas',
  stockOut: 'Todos han pasado, y el mazo se ha agotado.',
  chipsLabel: 'Fichas',
  players: 'Los jugadores',

  shuffling: 'Barajando…',
  stopped: 'La partida se ha detenido',
  yourTurn: 'Te toca',
  playing: (name) => `Le toca a ${name}`,
  moment: 'Un momento…',
  turningUp: 'Descubriendo cartas…',
  secondsLeft: (count) => `${count} s`,

  dealt: (number) => `Se ha repartido la mano ${number}.`,
  renewed: 'Todos han pasado, así que el centro es nuevo.',
  swapped: (name, given, taken) => `${name} ha cambiado ${given} por ${taken}.`,
  swappedAll: (name, taken) => `${name} ha cambiado las tres por ${taken}.`,
  passed: (name) => `${name} ha pasado.`,
  knocked: (name) => `${name} se ha plantado.`,
  missed: (name) => `${name} ha perdido el turno.`,
  gaveUp: (name) => `${name} ha abandonado.`,
  middleHas: (cards) => `En el centro hay ${cards}.`,
  lastMoves: '¡Últimas jugadas!',
  points: (score) => `Tienes ${score} puntos`,
  stakes: (own, pot) => `${chips(own)} · ${pot} en el bote`,
  out: 'No juegas esta mano. Deja esta página abierta: ayuda a descubrir las cartas.',
  notes: { away: 'ausente', gaveUp: 'abandonó', knocked: 'se plantó' },

  swapFor: (score) => `Cambiar, para ${score} puntos`,
  pick: 'Elige una carta de cada fila',
  swapAll: 'Cambiar todas',
  pass: 'Pasar',
  knock: 'Plantarse',

  chips,
  over: 'La mano ha terminado',
  waiting: 'Esperando la siguiente mano',
  lastWin: (names) => `Última victoria: ${names}`,
  noSignal: 'Sin señal',
  wins: (count) => `${count} ${count === 1 ? 'victoria' : 'victorias'}`,
};
