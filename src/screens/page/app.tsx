// The frame of the page: it opens the table that the address names, and draws after every change. Nothing here depends on the game.
import type { ComponentType, ReactNode } from 'react';
import { createRoot } from 'react-dom/client';
import { invite, objectionTo, type Place, type Seat, type Terms } from '../seat.ts';
import { useRememberedStandings } from './carried.ts';
import { keepFocusIn } from './focus.ts';
import { Exits, Leaving, VoteOut } from './leaving.tsx';
import { Checking, Knocking, Waiting } from './lobby.tsx';
import { NewTable } from './notices.tsx';
import { Action, Code, Problem } from './parts.tsx';
import { home, INVITATION, placeOfPage } from './place.ts';
import { Link, NoRelay, Relays } from './share.tsx';
import { needsScreen, useWakeLock } from './wake-lock.ts';

/** What a game puts into the frame. */
interface App<Table extends Seat> {
  readonly title: string;
  readonly terms: Terms;
  /** The command that serves this page to the local network. */
  readonly phonesCommand: string;
  open(place: Place, invitation: string, onChange: () => void): Promise<Table>;
  /** Shown above the rules on the first page. */
  readonly Welcome: ComponentType;
  readonly Rules: ComponentType;
  /** Shown during games and between them. It includes `Break` and `Notices`. */
  readonly Board: ComponentType<{ table: Table }>;
  /** Shown for as long as this player has a seat. It makes links for watching. */
  readonly Watchers?: ComponentType<{ table: Table }>;
  /** What such a link opens. */
  readonly Screen?: ComponentType<{ code: string }>;
}

interface Props<Table extends Seat> {
  readonly app: App<Table>;
  readonly table: Table;
}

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
    if (failure !== undefined) return <Failure error={failure} />;
    return table ? <AtTable app={app} table={table} /> : <p role="status">Opening the table…</p>;
  }
  function draw(): void {
    const { state, error } = table?.status() ?? {};
    if (state === 'ended' && error === undefined && table?.state.isLeaving) {
      table = undefined;
      location.replace(home());
      return;
    }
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
    table = await app.open(placeOfPage(), location.href, draw);
    history.replaceState(null, '', `#${table.invitation}`);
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
      <Action look="main" run={async () => location.assign(`#${await invite(placeOfPage(), app.terms)}`)}>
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

export function AtTable<Table extends Seat>({ app, table }: Props<Table>) {
  const { state, member, waitingFor, error } = table.status();
  const { hasSat, isLeaving, check } = table.state;
  useWakeLock(needsScreen(table));
  useRememberedStandings(table);
  if (state === 'ended' && (error !== undefined || !isLeaving))
    return <Failure error={error ?? new Error('This page has closed its table.')} />;
  if (isLeaving)
    return (
      <>
        {/* A game that has begun meanwhile may need the leaver, who helps only after a check of its list. */}
        {check && <Checking key={check.roster.fingerprint} seat={table} check={check} />}
        <Leaving seat={table} />
      </>
    );
  const isSeated = state === 'break' || state === 'playing';
  return (
    <>
      {waitingFor === 'relay' && !isSeated && <NoRelay />}
      {isSeated ? <app.Board table={table} /> : <Entrance app={app} table={table} />}
      {(waitingFor !== 'relay' || isSeated) && <Relays seat={table} />}
      {isSeated ? <About app={app} table={table} /> : <app.Rules />}
      {app.Watchers && hasSat && member !== undefined && <app.Watchers table={table} />}
      <VoteOut seat={table} />
      <Exits seat={table} />
    </>
  );
}

/** The screens of a player who has no seat yet, or must check the list again. */
function Entrance<Table extends Seat>({ app, table }: Props<Table>): ReactNode {
  const status = table.status();
  const { check } = table.state;
  if (status.state === 'knocking') return <Knocking seat={table} />;
  if (status.state === 'confirming') {
    if (check !== undefined) return <Checking key={check.roster.fingerprint} seat={table} check={check} />;
    return status.error ? <Failure error={status.error} /> : <p role="status">One moment…</p>;
  }
  const objection = objectionTo(status, app.terms);
  if (objection !== undefined) return <Failure error={new Error(objection)} />;
  return <Waiting seat={table} phonesCommand={app.phonesCommand} />;
}

/** While somebody may be checking a new list, the others must see its code. */
function About<Table extends Seat>({ app, table }: Props<Table>) {
  const { fingerprint } = table.status();
  return (
    <>
      {table.state.isListNew && (
        <section id="fingerprint">
          <small>Whoever is checking the list of players must read this code:</small>
          <Code value={fingerprint} />
        </section>
      )}
      <details>
        <summary>Rules, code and link</summary>
        <app.Rules />
        <Code value={fingerprint} />
        <Link seat={table} phonesCommand={app.phonesCommand} />
        <section>
          <NewTable seat={table} />
        </section>
      </details>
    </>
  );
}
