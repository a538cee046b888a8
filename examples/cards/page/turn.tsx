// The table while the players move.
import { type ReactNode, useEffect, useState } from 'react';
import { type Move, scoreOf, swap, type View } from '../game.ts';
import { Card, cardName, Fan, scoreText } from './card.tsx';
import { useTexts } from './language.ts';
import { type CardsBoard, marked, Prose } from './prose.tsx';
import type { Texts } from './texts/en.ts';

/** An ordinary step between two moves takes less than this. */
const MOMENT_MS = 3_000;

interface Props {
  readonly board: CardsBoard;
  readonly game: View;
}

const namesOf = (texts: Texts, ...cards: (number | undefined)[]): string =>
  cards.flatMap((card) => (card === undefined ? [] : cardName(texts, card))).join(', ');

function newsOf(texts: Texts, { board, game: { last, knocker, number, hands, middle } }: Props): string {
  if (last === undefined) return texts.dealt(number);
  if (last.isRenewed) return texts.renewed;
  const { player, move } = last;
  const name = marked(board.nameOf(player));
  // Both sides of a swap have lain in the middle, so they are open.
  const hand = hands.get(player) ?? [];
  if (typeof move === 'object')
    return texts.swapped(name, namesOf(texts, middle[move.take]), namesOf(texts, hand[move.give]));
  if (move === 'all') return texts.swappedAll(name, namesOf(texts, ...hand));
  if (move === undefined) return texts.missed(name);
  if (move === 'give up') return texts.gaveUp(name);
  return move === 'knock' && player === knocker ? texts.knocked(name) : texts.passed(name);
}

export function Turn({ board, game }: Props): ReactNode {
  const texts = useTexts();
  const { member = '', isStopped } = board;
  const { turn, knocker, middle, stockCount, player = '' } = game;
  const answer = board.move?.answer;
  const isPlayer = game.hands.has(member) && !game.gaveUp.includes(member);
  const [picked, setPicked] = useState<{ turn: number; give?: number; take?: number }>({ turn });
  const { give, take } = picked.turn === turn ? picked : {};
  const chosen = give === undefined || take === undefined ? undefined : { give, take };
  const hand = (game.hands.get(member) ?? []).filter((card) => card !== undefined);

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

  function buttonFor(move: Move | undefined, text: string, className?: string): ReactNode {
    // It is never `disabled` in HTML, which would drop the keyboard's focus.
    return (
      <button
        type="button"
        className={className}
        aria-disabled={!answer || move === undefined}
        onClick={() => move && answer?.(move)}
      >
        <Prose text={text} />
      </button>
    );
  }

  const isAwaited = board.move?.awaited.includes(player) === true || board.move?.own !== undefined;
  const isHeldUp = useIsHeldUp(player === member ? answer !== undefined : isAwaited);
  let heading = player === member ? texts.yourTurn : texts.playing(marked(board.nameOf(player)));
  // After a move, the game waits for enough pages to turn the cards up.
  if (isHeldUp) heading = isAwaited ? texts.moment : texts.turningUp;
  if (isStopped) heading = texts.stopped;
  const lastMoves = knocker === undefined ? [] : [texts.lastMoves];
  return (
    <>
      <section className={`felt ${isStopped ? 'stopped' : answer ? 'own-turn' : ''}`}>
        <h2>
          <Prose text={heading} />
        </h2>
        <Opponents board={board} game={game} />
        <fieldset id="middle" aria-label={texts.middle}>
          <span className="card back" role="img" aria-label={texts.stock(stockCount)}>
            <b translate="no">{stockCount}</b>
          </span>
          {cardsTo('take', middle)}
        </fieldset>
        <p role="status" className="news">
          <Prose text={newsOf(texts, { board, game })} />
          <span className="spoken">
            <Prose
              text={['', texts.middleHas(namesOf(texts, ...middle)), `${heading}.`, ...lastMoves].join(' ')}
            />
          </span>
        </p>
        {isPlayer && (
          <fieldset id="hand" aria-label={texts.hand}>
            {cardsTo('give', hand)}
          </fieldset>
        )}
        {isPlayer ? (
          <p>
            <Prose text={[texts.points(scoreAfter('pass')), ...lastMoves].join(' · ')} />
          </p>
        ) : (
          <small>{texts.out}</small>
        )}
        <small id="stakes">
          {game.chips.has(member) && <Prose text={texts.stakes(game.chips.get(member) ?? 0, game.pot)} />}
          {board.move?.dueAt !== undefined && <Clock dueAt={board.move.dueAt} />}
        </small>
      </section>
      {isPlayer && (answer || !isStopped) && (
        <div id="moves">
          {buttonFor(chosen, chosen ? texts.swapFor(scoreAfter(chosen)) : texts.pick, 'main')}
          {buttonFor('all', texts.swapAll)}
          {buttonFor('pass', texts.pass)}
          {buttonFor(knocker === undefined ? 'knock' : undefined, texts.knock)}
        </div>
      )}
    </>
  );
}

/** Only a table of four or more has a time limit. */
function Clock({ dueAt }: { dueAt: number }): ReactNode {
  const texts = useTexts();
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 250);
    return () => clearInterval(timer);
  }, []);
  return (
    <span role="timer">
      <Prose text={texts.secondsLeft(Math.max(0, Math.ceil((dueAt - now) / 1_000)))} />
    </span>
  );
}

/** Whether nobody has been thinking for a while. */
function useIsHeldUp(isThinking: boolean): boolean {
  const [isHeldUp, setHeldUp] = useState(false);
  useEffect(() => {
    if (isThinking) return setHeldUp(false);
    const timer = setTimeout(() => setHeldUp(true), MOMENT_MS);
    return () => clearTimeout(timer);
  }, [isThinking]);
  return isHeldUp && !isThinking;
}

/** The others, beginning with the one who moves after this player. */
function Opponents({ board, game }: Props): ReactNode {
  const { notes, chips } = useTexts();
  const members = [...game.hands.keys()];
  const own = members.indexOf(board.member ?? '');
  const others = own < 0 ? members : [...members.slice(own + 1), ...members.slice(0, own)];
  function noteOn(member: string): string {
    if (board.standings.some((row) => row.member === member && row.isAway)) return notes.away;
    if (game.gaveUp.includes(member)) return notes.gaveUp;
    return member === game.knocker ? notes.knocked : chips(game.chips.get(member) ?? 0);
  }
  return (
    <div id="opponents">
      {others.map((member) => (
        <div key={member}>
          <Fan />
          <bdi aria-current={member === game.player} translate="no">
            {board.nameOf(member)}
          </bdi>
          <small>
            <Prose text={noteOn(member)} />
          </small>
        </div>
      ))}
    </div>
  );
}
