// Keeps the showdown for a reload in the break. The rules of a finished hand do not run again, so the board then has no view.
import * as v from 'valibot';
import { DECK, shownBy, type View } from '../game.ts';
import type { CardsBoard } from './prose.tsx';

const ITEM = 'thirty-one/showdown/1';
const ROWS = v.array(
  v.object({
    member: v.string(),
    name: v.string(),
    cards: v.array(v.picklist(DECK)),
    score: v.optional(v.number()),
    /** The standings have these as the score. A hand that was played without chips has its points there. */
    chips: v.optional(v.number()),
  }),
);
type Rows = v.InferOutput<typeof ROWS>;

/** It stores only what all players have seen. A full or blocked storage costs only this picture. */
function store({ nameOf }: CardsBoard, view: View): void {
  const rows: Rows = [...view.hands.keys()].map((member) => ({
    member,
    name: nameOf(member),
    cards: shownBy(member, view),
    score: view.scores?.get(member),
    chips: view.chips.get(member),
  }));
  try {
    sessionStorage.setItem(ITEM, JSON.stringify(rows));
  } catch {}
}

/** Undefined unless the stored hand has the players and scores of the last one that this table has counted. */
function stored({ standings }: CardsBoard): Rows | undefined {
  try {
    const rows = v.parse(ROWS, JSON.parse(sessionStorage.getItem(ITEM) ?? ''));
    const players = standings.filter(({ last }) => last !== undefined);
    const isStored = ({ name, member, last }: (typeof players)[number]): boolean =>
      rows.some(
        (row) =>
          row.name === name &&
          row.member === (member ?? row.member) &&
          (row.chips ?? row.score) === last?.score,
      );
    return players.length === rows.length && players.every(isStored) ? rows : undefined;
  } catch {
    return undefined;
  }
}

/** The board, in a break with the view of the last showdown. */
export function withLastHand(board: CardsBoard): CardsBoard {
  if (board.view?.scores !== undefined) store(board, board.view);
  const rows = board.view === undefined && !board.isPlaying ? stored(board) : undefined;
  if (rows === undefined) return board;
  const showdown: View = {
    ...{ number: 0, turn: 0, middle: [], stockCount: 0, chips: new Map(), pot: 0 },
    hands: new Map(rows.map(({ member, cards }) => [member, cards])),
    gaveUp: rows.flatMap(({ member, score }) => (score === undefined ? member : [])),
    scores: new Map(rows.flatMap(({ member, score }) => (score === undefined ? [] : [[member, score]]))),
  };
  return {
    ...board,
    view: showdown,
    nameOf: (member) => rows.find((row) => row.member === member)?.name ?? board.nameOf(member),
  };
}
