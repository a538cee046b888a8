// The table while the players move.
import { type ReactNode, useState } from 'react';
import { Action, Prose } from '../../../template-group/page/parts.tsx';
import { presenceAt } from '../../../template-group/page/presence.ts';
import { delayOf, listOf, STOPPED } from '../../../template-group/page/words.ts';
import { type Game, type Move, scoreOf, swap } from '../game.ts';
import type { Back } from '../lib/cards.ts';
import type { Table } from '../table.ts';
import { Card, cardName, Fan, scoreText } from './card.tsx';

interface Props {
  readonly table: Table;
  readonly game: Game;
}

function newsOf({ table, game: { last, knocker, number, hands, middle, open } }: Props): string {
  if (last === undefined) return `Hand ${number} is dealt.`;
  if (last.isRenewed) return 'All have passed, so the middle is new.';
  const { player, move = 'late' } = last;
  const who = player === table.status().member ? 'You' : listOf(table, [player]);
  // Both sides of a swap have lain in the middle, so they are open.
  const named = (...backs: Back[]): string =>
    backs
      .flatMap((back) => open.get(back) ?? [])
      .map(cardName)
      .join(', ');
  const hand = hands.get(player) ?? [];
  if (typeof move === 'object')
    return `${who} swapped the ${named(middle[move.take])} for the ${named(hand[move.give])}.`;
  if (move === 'all') return `${who} swapped all three for ${named(...hand)}.`;
  const deeds = {
    'give up': 'gave up',
    late: 'ran out of time',
    pass: 'passed',
    knock: player === knocker ? 'knocked' : 'passed',
  };
  return `${who} ${deeds[move]}.`;
}

export function Turn({ table, game }: Props): ReactNode {
  const { state } = table;
  const { member = '' } = table.status();
  const { turn, knocker, player = '' } = game;
  const answer = state.move?.answer;
  const isStopped = presenceAt(table).halt !== undefined;
  const isPlayer = game.hands.has(member) && !game.gaveUp.includes(member);
  const [picked, setPicked] = useState<{ turn: number; give?: number; take?: number }>({ turn });
  const { give, take } = picked.turn === turn ? picked : {};
  const chosen = give === undefined || take === undefined ? undefined : { give, take };
  const valuesOf = (backs: readonly Back[] = []): number[] =>
    backs.flatMap((back) => game.open.get(back) ?? state.dealt?.get(back) ?? []);
  const hand = valuesOf(game.hands.get(member));
  const middle = valuesOf(game.middle);

  function scoreAfter(move: Move): string {
    const changed = [...hand];
    swap(changed, [...middle], move);
    return scoreText(scoreOf(changed));
  }
  function cardsTo(use: 'give' | 'take', values: readonly number[]): ReactNode {
    const current = { give, take }[use];
    // A button stays when its card changes, and so keeps the focus.
    return [...values.entries()].map(([at, value]) => (
      <button
        key={at}
        type="button"
        aria-pressed={at === current}
        aria-disabled={!answer}
        onClick={() => answer && setPicked({ turn, give, take, [use]: at === current ? undefined : at })}
      >
        <Card key={value} value={value} />
      </button>
    ));
  }

  const isThinking = state.move !== undefined && state.move.awaited.length > 0;
  const delay = answer ? undefined : delayOf(table);
  let heading = player === member ? 'Your turn' : `${listOf(table, [player])} is playing`;
  // After a move, any member can withhold its shares.
  if (delay !== undefined && !isThinking) heading = 'Turning cards up…';
  else if (delay !== undefined && player === member) heading = 'One moment…';
  if (isStopped) heading = STOPPED;
  const lastMoves = knocker ? ' Last moves!' : '';
  return (
    <>
      <section className={`felt ${isStopped ? 'stopped' : answer ? 'own-turn' : ''}`}>
        <h2>
          <Prose text={heading} />
        </h2>
        <Opponents table={table} game={game} />
        <fieldset id="middle" aria-label="The middle">
          <span className="card back" role="img" aria-label={`${game.stock.length} cards in the stock`}>
            <b>{game.stock.length}</b>
          </span>
          {cardsTo('take', middle)}
        </fieldset>
        <p role="status" className="news">
          <Prose text={newsOf({ table, game })} />
          <span className="spoken">
            <Prose text={` The middle has ${middle.map(cardName).join(', ')}. ${heading}.${lastMoves}`} />
          </span>
        </p>
        {isPlayer && (
          <fieldset id="hand" aria-label="Your hand">
            {cardsTo('give', hand)}
          </fieldset>
        )}
        {isPlayer ? (
          // With a new key, a translator gets a new sentence.
          <p key={`${scoreAfter('pass')}${lastMoves}`}>
            You have <b>{scoreAfter('pass')}</b> points{knocker && <b> · Last moves!</b>}
          </p>
        ) : (
          <small>You are out of this hand. Keep this page open: every card needs its key.</small>
        )}
      </section>
      {isPlayer && (answer || !isStopped) && (
        <div id="moves">
          <Action look="main" disabled={!answer || !chosen} run={() => chosen && answer?.(chosen)}>
            {chosen ? `Swap, for ${scoreAfter(chosen)} points` : 'Pick a card in each row to swap'}
          </Action>
          <Action disabled={!answer} run={() => answer?.('all')}>
            Swap all
          </Action>
          <Action disabled={!answer} run={() => answer?.('pass')}>
            Pass
          </Action>
          <Action disabled={!answer || knocker !== undefined} run={() => answer?.('knock')}>
            Knock
          </Action>
        </div>
      )}
      {delay && (
        <small className="aside">
          <Prose text={delay} />
        </small>
      )}
    </>
  );
}

/** The others, beginning with the one who moves after this player. */
function Opponents({ table, game }: Props): ReactNode {
  const members = [...game.hands.keys()];
  const own = members.indexOf(table.status().member ?? '');
  const others = own < 0 ? members : [...members.slice(own + 1), ...members.slice(0, own)];
  const { away, checking } = presenceAt(table);
  function noteOn(member: string): string {
    if (checking.includes(member)) return 'checking the code';
    if (away.includes(member)) return 'away';
    if (game.gaveUp.includes(member)) return 'gave up';
    return member === game.knocker ? 'knocked' : '';
  }
  return (
    <div id="opponents">
      {others.map((member) => (
        <div key={member}>
          <Fan />
          <bdi aria-current={member === game.player} translate="no">
            {table.nameOf(member)}
          </bdi>
          <small>{noteOn(member)}</small>
        </div>
      ))}
    </div>
  );
}
