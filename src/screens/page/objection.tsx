// What a page says that cannot play at this table.

import type { ComponentChild, ComponentChildren } from 'preact';
import { checksOf } from '../table/checks.ts';
import type { Objection as Reason } from '../table/objections.ts';
import { isGameOn } from '../table/presence.ts';
import { Fold, NewGame, Reload, type SeatProps } from './parts.tsx';
import { sentences } from './words.ts';

/** For a list that is the host's, or that seats this person. */
export function Objection({ seat, objection }: SeatProps & { readonly objection: Reason }): ComponentChild {
  const t = seat.texts;
  const { member, unanimous, state } = seat.status();
  const hasAsked = member !== undefined || state === 'joining';
  return (
    <>
      <p role="alert">{objection === 'otherRules' ? t.otherRules : t.tooManySeats(seat.terms.playersMax)}</p>
      {hasAsked && <p className="note">{unanimous && isGameOn(seat) ? t.gameIsStuck : t.seatIsHeld}</p>}
      <Reload>{t.tryAgain}</Reload>
    </>
  );
}

/** For the list at the door. That can be forged, so the way to a seat stays open, behind a fold. */
export function Doubt({
  seat,
  children,
}: SeatProps & { readonly children: ComponentChildren }): ComponentChild {
  const t = seat.texts;
  const { list } = checksOf(seat.status()).door;
  const advice = sentences(t, seat.status().state === 'knocking' && t.isAsking, t.cannotPlay);
  return (
    <>
      <section>
        <p role="alert">{t.seemsOtherRules}</p>
        <p className="note">{list?.isSeated ? t.seatIsHeld : advice}</p>
        <Reload>{t.tryAgain}</Reload>
        <NewGame />
      </section>
      <Fold title={t.askAnyway}>{children}</Fold>
    </>
  );
}
