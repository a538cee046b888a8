// The frame of the page: it opens the table that the address names, and draws after every change. Nothing here depends on the game.
import type { ComponentType, ReactNode } from 'react';
import { createRoot } from 'react-dom/client';
import { invite, type Place, type Seat, type Terms } from '../seat.ts';
import { keepFocusIn } from './focus.ts';
import { Checking, Waiting } from './lobby.tsx';
import { type GoTo, Notices } from './notices.tsx';
import { Action, Problem } from './parts.tsx';
import { home, INVITATION, placeOfPage } from './place.ts';
import { NoRelay, Relays } from './share.tsx';
import { needsScreen, useWakeLock } from './wake-lock.ts';

/** What a game puts into the frame. */
interface App<Table extends Seat> {
  readonly title: string;
  readonly terms: Terms;
  /** The command that serves this page to the local network. */
  readonly phonesCommand: string;
  open(place: Place, invitation: string, onChange: () => void): Promise<Table>;
  /** Whether a game has ended, and the next has not begun. `Board` then offers new tables. */
  isOver(table: Table): boolean;
  /** Shown above the rules on the first page. */
  readonly Welcome: ComponentType;
  readonly Rules: ComponentType;
  /** Shown once this player has accepted the list. It puts `notices` below its buttons, which a liar could otherwise shift under a finger. */
  readonly Board: ComponentType<{ table: Table; goTo: GoTo; notices: ReactNode }>;
  /** What a link for watching opens. */
  readonly Screen?: ComponentType<{ code: string }>;
}

const place = placeOfPage();

export async function startPage<Table extends Seat>(app: App<Table>): Promise<void> {
  const main = document.querySelector('main') as HTMLElement;
  const root = createRoot(main);
  keepFocusIn(main);
  const code = app.Screen && /^#watch-(\w*)/.exec(location.hash)?.[1];
  let table: Table | undefined;
  let failure: Error | undefined;

  function content() {
    if (app.Screen && code !== undefined) return <app.Screen code={code} />;
    if (!INVITATION.test(location.href)) return <Start app={app} />;
    const error = failure ?? table?.state.error;
    // Once there is a board, no error hides it: a loser could cause one.
    if (error !== undefined && table?.state.group === undefined) return <Failure error={error} />;
    return table ? <AtTable app={app} table={table} /> : <p role="status">Opening the table…</p>;
  }
  function draw(): void {
    root.render(
      <>
        <h1>{app.title}</h1>
        {content()}
      </>,
    );
  }

  addEventListener('hashchange', () => location.reload());
  // For the countdown, and for who is online.
  setInterval(draw, 1_000);
  draw();
  if (code !== undefined || !INVITATION.test(location.href)) return;
  try {
    table = await app.open(place, location.href, draw);
    history.replaceState(null, '', `#${table.lobby.invitation}`);
  } catch (error) {
    failure = error as Error;
  }
  draw();
}

function Start<Table extends Seat>({ app }: { app: App<Table> }) {
  return (
    <>
      <app.Welcome />
      <app.Rules />
      <Action look="main" run={async () => location.assign(`#${await invite(place, app.terms)}`)}>
        Open a table
      </Action>
    </>
  );
}

function Failure({ error }: { error: Error }) {
  return (
    <section>
      <Problem error={error} />
      <Action run={() => location.reload()}>Try again</Action>
      <a href={home()}>Begin a new game</a>
    </section>
  );
}

function AtTable<Table extends Seat>({ app, table }: { app: App<Table>; table: Table }) {
  const { group, error, isClosed, isLeaving } = table.state;
  const { state, waitingFor, unanimous } = table.lobby.status();
  const isOpen = !isClosed && !table.missing().isDeserted;
  const isOver = app.isOver(table);
  useWakeLock(needsScreen(table, isOver));

  const warning = unanimous ? 'Leave, and end this game for everybody?' : 'Leave this table for good?';
  const mayLeave = () => isOver || !isOpen || confirm(warning);
  async function leave(): Promise<void> {
    if (mayLeave()) await table.leave().finally(() => location.replace(home()));
  }
  async function goTo(invitation?: string): Promise<void> {
    if (!mayLeave()) return;
    const next = invitation ?? (await invite(place, app.terms));
    await table
      .leave(invitation === undefined ? next : undefined)
      .finally(() => location.replace(`#${next}`));
  }

  if (isLeaving) return <p role="status">Leaving the table…</p>;
  return (
    <>
      {waitingFor === 'relay' && <NoRelay />}
      {group ? (
        <app.Board
          table={table}
          goTo={goTo}
          notices={
            <>
              <Relays seat={table} />
              {error ? <Failure error={error} /> : <Notices seat={table} isOver={isOver} goTo={goTo} />}
            </>
          }
        />
      ) : (
        <>
          {state === 'started' ? (
            <Checking seat={table} />
          ) : (
            <Waiting seat={table} phonesCommand={app.phonesCommand} />
          )}
          {waitingFor !== 'relay' && <Relays seat={table} />}
          <app.Rules />
        </>
      )}
      <Action look="quiet" run={leave}>
        Leave
      </Action>
    </>
  );
}
