// The end of a hand: everybody's cards, and the standings.
import type { ReactNode } from 'react';
import { Prose } from '../../../template-group/page/parts.tsx';
import {
  isolated,
  joined,
  noteOn,
  rowsAt,
  winnersText,
  winsText,
} from '../../../template-group/page/words.ts';
import { addGame } from '../../../template-group/standings.ts';
import { DECK } from '../game.ts';
import { outcomesOfHand, type Table } from '../table.ts';
import { Card, scoreText } from './card.tsx';

/** While the table has not agreed on the latest hand, these rows count it all the same: a loser may never agree. */
function rowsOf(table: Table): ReturnType<typeof rowsAt> {
  const { state, seats } = table.status();
  const { game } = table.state;
  if (state !== 'playing' || game === undefined) return rowsAt(table);
  const { rows } = addGame({ rules: table.terms.rules, rows: rowsAt(table) }, seats, outcomesOfHand(game));
  return rows.map((row) => ({ ...row, member: seats.find(({ name }) => name === row.name)?.member }));
}

export function Showdown({ table }: { table: Table }): ReactNode {
  const { member: viewer } = table.status();
  const rows = rowsOf(table).sort((one, other) => (other.last?.score ?? 0) - (one.last?.score ?? 0));
  const winners = rows.filter(({ last }) => last?.hasWon);
  return (
    <section className="felt" id="showdown">
      <h2>
        <Prose text={winnersText(winners, viewer)} />
      </h2>
      <ul aria-label="Standings">
        {rows
          .filter(({ member, last }) => member !== undefined || last !== undefined)
          .map(({ name, member, wins, last }) => (
            <li key={name} className={last?.hasWon ? 'winner' : undefined}>
              <div>
                <bdi translate="no">{name}</bdi>
                <small>{[winsText(wins), noteOn(table, member, viewer)].filter(Boolean).join(', ')}</small>
              </div>
              {DECK.filter((value) => last?.shown?.includes(value)).map((value) => (
                <Card key={value} value={value} />
              ))}
              {last?.score !== undefined && <b>{scoreText(last.score)}</b>}
              {last && last.score === undefined && <small className="out">gave up</small>}
            </li>
          ))}
      </ul>
    </section>
  );
}

/** They have no row in the showdown, where they would push the buttons off the screen. */
export function FormerPlayers({ table }: { table: Table }): ReactNode {
  const rows = rowsAt(table).filter(({ member, last }) => member === undefined && last === undefined);
  if (rows.length === 0) return null;
  return (
    <small>
      <Prose
        text={`Former players: ${joined(rows.map(({ name, wins }) => `${isolated(name)} with ${winsText(wins)}`))}.`}
      />
    </small>
  );
}
