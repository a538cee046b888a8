// What a list says that earlier games have left, and the question whether this person accepts that.
import type { ComponentChild } from 'preact';
import { visible } from '../../base/visible.ts';
import { standingsAt } from '../table/board.ts';
import { checksOfList } from '../table/checks.ts';
import { isGameOn } from '../table/presence.ts';
import { type Check, invite, type Seat } from '../table/seat.ts';
import { holdingsOf, resembledBy } from '../table/standings.ts';
import { withoutDigits } from './numerals.ts';
import { Action, Avatar, Fold, type SeatProps } from './parts.tsx';
import { Settled } from './settled.tsx';
import { useWays } from './ways.ts';
import { carryTextAt, verdictOnCarry } from './witness.ts';
import { isolated, sentences } from './words.ts';

/** Why these seats must not play: a name would shed the value of the one that it resembles. Undefined if none does. */
export function lookalikeAt(seat: Seat): string | undefined {
  const owners = standingsAt(seat)?.rows.filter(({ carry }) => carry !== undefined) ?? [];
  for (const { name } of seat.status().seats) {
    const owner = resembledBy(name, owners);
    if (owner !== undefined) return seat.texts.resembles(isolated(withoutDigits(owner)));
  }
  return undefined;
}

/** Exactly what the rules would get. */
export function Value({ value }: { readonly value: unknown }): ComponentChild {
  return (
    <bdi className="value" translate={false}>
      {visible(JSON.stringify(value))}
    </bdi>
  );
}

/** It shows the carry, and not the scores, which a liar can choose apart from it. */
export function Values({ seat }: SeatProps): ComponentChild {
  const t = seat.texts;
  const { rows = [], carry } = standingsAt(seat) ?? {};
  const names = seat.status().seats.map(({ name }) => name);
  const valueFor = (name: string): unknown => rows.find((row) => row.name === name)?.carry;
  const absent = holdingsOf(rows).filter((row) => !names.includes(row.name));
  return (
    <>
      {seat.carryLabel !== undefined && <small className="unit">{seat.carryLabel}</small>}
      <ul id="values" aria-label={t.carryHeading}>
        {(carry === undefined || carry.hasMembers ? [...names, ...absent.map(({ name }) => name)] : []).map(
          (name) => (
            <li key={name}>
              <Avatar name={name} />
              <div className="who">
                <bdi translate={false}>{name}</bdi>
                <small>{names.includes(name) ? '' : t.noteNoSeat}</small>
              </div>
              {valueFor(name) === undefined ? <small>{t.noteAnew}</small> : <Value value={valueFor(name)} />}
            </li>
          ),
        )}
        {carry?.table !== undefined && (
          <li>
            <div className="who">{t.carryOfTable}</div>
            <Value value={carry.table} />
          </li>
        )}
      </ul>
    </>
  );
}

/** At a table from which this device has moved on. It holds up no game, since this person may mean to return. */
export function Superseded({
  seat,
  onAccept,
}: SeatProps & { readonly onAccept: () => void }): ComponentChild {
  const t = seat.texts;
  const isFolded = isGameOn(seat);
  const question = (
    <section id="superseded">
      <p role="alert">{sentences(t, !isFolded && t.carrySuperseded, t.carryReturn)}</p>
      <Values seat={seat} />
      <Settled key={carryTextAt(seat)} run={onAccept}>
        {t.yesCarry}
      </Settled>
    </section>
  );
  return isFolded ? <Fold title={t.carrySuperseded}>{question}</Fold> : question;
}

/** A screen of its own, since values that a stranger has chosen could pass for the six digits. */
export function Accepting({ seat, check }: SeatProps & { readonly check: Check }): ComponentChild {
  const t = seat.texts;
  const { enter } = useWays();
  const isDifferent = verdictOnCarry(seat) === 'different';
  // In any other list, the person has just heard two people, of whom one has accepted the table before.
  const isFirstOrDuel = checksOfList(seat.status(), check.roster).isStart || check.roster.seats.length <= 2;
  // No game explains this difference, and the others may have missed the one that this device has counted.
  const isUnvouched = isFirstOrDuel || (isDifferent && seat.status().games === 0);
  const verdict = isDifferent ? t.carryDiffers : t.carryUnknown;
  async function beginAnew(): Promise<void> {
    const invitation = await invite(seat);
    check.answer(false);
    enter(invitation);
  }
  return (
    <>
      <section id="check">
        <h2>{t.carryHeading}</h2>
        <p role={isUnvouched ? 'alert' : undefined}>
          {sentences(t, verdict, isUnvouched && t.carryUnvouched, t.carryAsk)}
        </p>
        <Values seat={seat} />
      </section>
      <div className="answers">
        <Settled key={carryTextAt(seat)} look={isUnvouched ? 'plain' : 'main'} run={() => check.answer(true)}>
          {isUnvouched ? t.acceptCarry : t.yesCarry}
        </Settled>
        {isUnvouched && (
          <Settled look="main" run={beginAnew}>
            {t.beginAnew}
          </Settled>
        )}
        <Action run={() => check.answer(false)}>{t.no}</Action>
      </div>
    </>
  );
}
