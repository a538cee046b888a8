// The frame of the page: which screen shows when, and where the game's slots are.
import type { ComponentChild } from 'preact';
import { useState } from 'preact/hooks';
import type { LobbyError } from '../../lobby.ts';
import { doubtsDoor, objectionTo } from '../table/objections.ts';
import { PlayerError } from '../table/player-error.ts';
import { isGameOn } from '../table/presence.ts';
import { hasLeft, invite, type Seat, type Setup } from '../table/seat.ts';
import { useRememberedStandings } from './carried.ts';
import { Checking } from './check.tsx';
import { Copyable } from './copy.tsx';
import { isDamage, isStorageBlocked } from './explain.ts';
import type { Target } from './fragment.ts';
import { useKeptIncident } from './kept-incident.ts';
import { Knocking } from './knocking.tsx';
import { lastTable } from './last-table.ts';
import { Exits, Farewell, Leaving, VoteOut } from './leaving.tsx';
import { Lobby } from './lobby.tsx';
import { NewTable } from './notices.tsx';
import { Doubt, Objection } from './objection.tsx';
import { Action, Code, Fold, NewGame, Problem, Reload, type SeatProps } from './parts.tsx';
import { isInForeignFrame, linkTo } from './place.ts';
import { LastWinners } from './result.tsx';
import { Link, NoRelay, Relays } from './share.tsx';
import { Stage } from './stage.tsx';
import { INSECURE_PORTAL } from './support.ts';
import { needsScreen, useWakeLock } from './wake-lock.ts';
import { ShareWithWatchers, useSharing, Watching } from './watchers.tsx';
import { useWays, WAYS, type Ways } from './ways.ts';

const NO_STORAGE = 'Inside this site, the browser blocks the storage that the game needs.';

export interface AppProps {
  readonly setup: Setup;
  /** What the address names. */
  readonly target?: Target | undefined;
  readonly seat?: Seat | undefined;
  /** Why the table could not be opened. */
  readonly failure?: Error | undefined;
}

export function App({ ways, ...props }: AppProps & { readonly ways: Ways }): ComponentChild {
  return (
    <div className="frame" lang="en">
      <WAYS.Provider value={ways}>
        <Content {...props} />
      </WAYS.Provider>
    </div>
  );
}

/** All that a browser gets which cannot run the screens. */
export function Unsupported({
  obstacle,
  target,
}: Pick<AppProps, 'target'> & { readonly obstacle: string }): ComponentChild {
  return (
    <div className="frame" lang="en">
      {obstacle === INSECURE_PORTAL ? (
        <OwnTab reason={obstacle} target={target} />
      ) : (
        <section>
          <p role="alert">{obstacle}</p>
        </section>
      )}
    </div>
  );
}

function Content({ setup, target, seat, failure }: AppProps): ComponentChild {
  const code = target?.kind === 'watch' ? target.fragment.slice('watch-'.length) : undefined;
  if (code !== undefined && setup.watchers)
    return <Watching setup={setup} watchers={setup.watchers} code={code} />;
  if (code !== undefined) return <Failure error={new PlayerError('This game has no links for watching.')} />;
  if (failure !== undefined)
    return isBlockedInFrame(failure) ? (
      <OwnTab reason={NO_STORAGE} target={target} />
    ) : (
      <Failure error={failure} />
    );
  if (seat !== undefined && !hasLeft(seat)) return <AtTable seat={seat} />;
  if (seat === undefined && target !== undefined) return <p role="status">Opening the table…</p>;
  return <Welcome setup={setup} seat={seat} />;
}

/** The first screen, or with `seat` the one after leaving. */
function Welcome({ setup, seat }: AppProps): ComponentChild {
  const { enter } = useWays();
  const [isBlocked, setBlocked] = useState(false);
  const last = lastTable(setup.terms.version);
  async function open(): Promise<void> {
    try {
      enter(await invite(setup));
    } catch (error) {
      if (!isBlockedInFrame(error as Error)) throw error;
      setBlocked(true);
    }
  }
  if (isBlocked) return <OwnTab reason={NO_STORAGE} />;
  return (
    <>
      {seat ? <Farewell seat={seat} /> : <slot name="welcome" />}
      <slot name="rules" />
      {last !== undefined && (
        <Action look="main" run={() => enter(last)}>
          Return to your table
        </Action>
      )}
      <Action look={last === undefined ? 'main' : 'plain'} run={open}>
        Open a table
      </Action>
    </>
  );
}

const isBlockedInFrame = (error: Error): boolean => isStorageBlocked(error) && isInForeignFrame();

/** A sandbox may forbid new tabs too, so the link can also be copied. */
function OwnTab({ reason, target }: Pick<AppProps, 'target'> & { readonly reason: string }): ComponentChild {
  const link = linkTo(target?.fragment ?? '');
  return (
    <section>
      <p role="alert">{reason}</p>
      <a href={link} target="_blank" rel="noopener external">
        Open the game in its own tab
      </a>
      <label htmlFor="own-tab">Or paste this link into a new tab</label>
      <Copyable id="own-tab" link={link} />
    </section>
  );
}

function Failure({ error }: { readonly error: Error & { code?: string } }): ComponentChild {
  return (
    <section>
      <Problem error={error} />
      {isDamage(error) && (
        <small>To return to this table, open its link in another browser, and ask for your seat.</small>
      )}
      <Reload>Try again</Reload>
      <NewGame />
    </section>
  );
}

/** The host has turned this key away for good, so only a new one can get a seat. */
function Removed({ seat }: SeatProps): ComponentChild {
  const { reload } = useWays();
  return (
    <section>
      <p role="alert">The host has removed you from this table.</p>
      <Action run={() => seat.leave().then(reload)}>Ask for a seat again</Action>
      <NewGame />
    </section>
  );
}

function AtTable({ seat }: SeatProps): ComponentChild {
  const { state, waitingFor, error } = seat.status();
  const { isLeaving, check } = seat.state;
  useWakeLock(needsScreen(seat));
  useRememberedStandings(seat);
  useKeptIncident(seat);
  const sharing = useSharing(seat);
  const [isVoting, setVoting] = useState(false);
  if (state === 'ended' && (error as LobbyError | undefined)?.reason === 'removed')
    return <Removed seat={seat} />;
  if (state === 'ended')
    return <Failure error={error ?? new PlayerError('This page has closed its table.')} />;
  const isSeated = state === 'break' || state === 'playing';
  const objection = isSeated ? objectionTo(seat.status(), seat.terms) : undefined;
  if (isLeaving)
    return (
      <>
        {/* A game that has begun meanwhile may need the leaver, who helps only after a check of its list. */}
        {check && <Checking key={check.roster.fingerprint} seat={seat} check={check} />}
        <Leaving seat={seat} />
        <VoteOut seat={seat} onToggle={setVoting} />
        {!check &&
          seat.state.hasSat &&
          (isGameOn(seat) ? <Stage seat={seat} isVoting={isVoting} /> : <LastWinners seat={seat} />)}
      </>
    );
  if (objection !== undefined)
    return (
      <>
        <section id="notices">
          <Objection seat={seat} text={objection} />
          <NewTable seat={seat} />
        </section>
        <Exits seat={seat} />
      </>
    );
  return (
    <>
      {waitingFor === 'relay' && !isSeated && <NoRelay />}
      {isSeated ? <Stage seat={seat} isVoting={isVoting} /> : <Entrance seat={seat} />}
      {(waitingFor !== 'relay' || isSeated) && <Relays seat={seat} />}
      {isSeated ? <About seat={seat} /> : <slot name="rules" />}
      <ShareWithWatchers seat={seat} sharing={sharing} />
      <VoteOut seat={seat} onToggle={setVoting} />
      <Exits seat={seat} />
    </>
  );
}

/** The screens of a player who has no seat yet, or must check the list again. */
function Entrance({ seat }: SeatProps): ComponentChild {
  const status = seat.status();
  const { check } = seat.state;
  if (status.state === 'confirming') {
    if (check !== undefined) return <Checking key={check.roster.fingerprint} seat={seat} check={check} />;
    return status.error ? <Failure error={status.error} /> : <p role="status">One moment…</p>;
  }
  const objection = objectionTo(status, seat.terms);
  if (objection !== undefined)
    return (
      <section>
        <Objection seat={seat} text={objection} />
        <NewGame />
      </section>
    );
  const way = status.state === 'knocking' ? <Knocking seat={seat} /> : <Lobby seat={seat} />;
  return doubtsDoor(status, seat.terms) ? <Doubt seat={seat}>{way}</Doubt> : way;
}

function About({ seat }: SeatProps): ComponentChild {
  return (
    <Fold title="Rules, code and link">
      <slot name="rules" />
      <Code value={seat.status().fingerprint} />
      <Link seat={seat} />
      <section>
        <NewTable seat={seat} />
      </section>
    </Fold>
  );
}
