// What a page says that cannot play at this table.
import type { ComponentChild, ComponentChildren } from 'preact';
import { checksOf } from '../table/checks.ts';
import { isGameOn } from '../table/presence.ts';
import { Fold, NewGame, Reload, type SeatProps } from './parts.tsx';

const NEEDED =
  'You have a seat here, and closing the page does not free it. The others may need you to tap Leave.';
const STUCK = 'The running game needs everybody, so it cannot end. You can open a new table, with the wins.';

/** For a list that is the host's, or that seats this person. */
export function Objection({ seat, text }: SeatProps & { readonly text: string }): ComponentChild {
  const { member, unanimous, state } = seat.status();
  const hasAsked = member !== undefined || state === 'joining';
  return (
    <>
      <p role="alert">{text}</p>
      {hasAsked && <p className="note">{unanimous && isGameOn(seat) ? STUCK : NEEDED}</p>}
      <Reload>Try again</Reload>
    </>
  );
}

/** For the list at the door. That can be forged, so the way to a seat stays open, behind a fold. */
export function Doubt({
  seat,
  children,
}: SeatProps & { readonly children: ComponentChildren }): ComponentChild {
  const { list } = checksOf(seat.status()).door;
  let advice = 'If you are let in, you cannot play, and the others may have to wait until you tap Leave.';
  if (seat.status().state === 'knocking') advice = `This page is asking for a seat. ${advice}`;
  return (
    <>
      <section>
        <p role="alert">
          This table seems to have other rules than this page. Reload it, or begin a new game.
        </p>
        <p className="note">{list?.isSeated ? NEEDED : advice}</p>
        <Reload>Try again</Reload>
        <NewGame />
      </section>
      <Fold title="Ask for a seat anyway">{children}</Fold>
    </>
  );
}
