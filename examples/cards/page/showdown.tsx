// The end of a hand: everybody's cards, and the vote on another.
import type { ReactNode } from 'react';
import { type GoTo, NewTables } from '../../../template-group/page/notices.tsx';
import { Action, delayOf, listOf, Prose, progressOf } from '../../../template-group/page/parts.tsx';
import { type Decision, type Game, HANDS_MAX } from '../game.ts';
import type { Table } from '../table.ts';
import { Card, scoreText } from './card.tsx';

interface Props {
  readonly table: Table;
  readonly game: Game;
  readonly result: NonNullable<Game['result']>;
  readonly isOpen: boolean;
  readonly goTo: GoTo;
}

export function tallyOf(table: Table, { voters, counts }: Decision): string {
  const idle = table.state.group?.members.filter((member) => !voters.includes(member)) ?? [];
  if (counts === undefined)
    return `No vote came from ${listOf(table, idle, table.lobby.member)}, so none was counted.`;
  const [yes = 0, no = 0] = [counts.get('yes'), counts.get('no')];
  const spoilt = voters.length - yes - no;
  return `${yes} voted for another hand, and ${no} against.${spoilt > 0 ? ` Spoilt votes: ${spoilt}.` : ''}`;
}

export function Showdown({ table, game, result: { scores, winners }, isOpen, goTo }: Props): ReactNode {
  const { lobby, state } = table;
  const verb = winners.length === 1 ? 'wins' : 'win';
  const isOwnWin = winners.every((member) => member === lobby.member);
  const ending = state.error ? 'The table has stopped' : 'That was the last hand';
  function notesOn(member: string): string {
    const wins = state.wins?.filter((winner) => winner === member).length;
    return `${member === lobby.member ? 'you, ' : ''}won ${wins} of ${game.number}`;
  }
  return (
    <>
      <section className="felt" id="showdown">
        <h2>
          <Prose text={isOwnWin ? 'You win!' : `${listOf(table, winners)} ${verb}`} />
        </h2>
        <ul>
          {[...scores]
            .sort(([, a], [, b]) => b - a)
            .map(([member, score]) => (
              <li key={member} className={winners.includes(member) ? 'winner' : undefined}>
                <div>
                  <bdi>{lobby.nameOf(member)}</bdi>
                  <small>{notesOn(member)}</small>
                </div>
                {game.hands.get(member)?.map((back) => (
                  <Card key={back} value={game.open.get(back)} />
                ))}
                <b>{scoreText(score)}</b>
              </li>
            ))}
        </ul>
      </section>
      <section className="turn" id="vote">
        {isOpen ? <Voting table={table} isSecret={scores.size > 2} /> : <h2>{ending}</h2>}
        <p role="status">{state.decision && tallyOf(table, state.decision)}</p>
        {game.number === HANDS_MAX && <p>A table ends after {HANDS_MAX} hands.</p>}
        {(!isOpen || table.missing().isPaused) && <NewTables seat={table} goTo={goTo} />}
      </section>
    </>
  );
}

function Voting({ table, isSecret }: { table: Table; isSecret: boolean }): ReactNode {
  const { vote, shuffler } = table.state;
  let progress = delayOf(table) ?? (vote && 'Counting…');
  if (vote?.awaited.length) progress = progressOf(table, vote);
  if (shuffler !== undefined) progress = `${listOf(table, [shuffler])} is shuffling the votes…`;
  return (
    <>
      <h2>Another hand?</h2>
      <p>
        {isSecret
          ? 'The majority decides. Only the counts are shown.'
          : 'It takes both of you. This vote is open.'}
      </p>
      <div className="row">
        <Action look="main" disabled={!vote?.answer} run={() => vote?.answer?.('yes')}>
          Yes
        </Action>
        <Action disabled={!vote?.answer} run={() => vote?.answer?.('no')}>
          No
        </Action>
      </div>
      <small>{progress}</small>
    </>
  );
}
