// For people without a seat: the link that a player gives them, and the page that it opens.

import type { ComponentChild } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { publicBoardOf } from '../table/board.ts';
import { PlayerError } from '../table/player-error.ts';
import { asError, relaysOf, type Seat, type Setup } from '../table/seat.ts';
import type { Watchers } from '../table/types.ts';
import { type Publisher, publish, watch } from '../watch/channel.ts';
import { createLink, type WatchLink } from '../watch/link.ts';
import { Slot } from './frame.tsx';
import { Action, Fold, Problem, type SeatProps, useHasLasted } from './parts.tsx';
import { Address } from './share.tsx';
import { useWakeLock } from './wake-lock.ts';

/** Several repetitions of the scene are missing by then. */
const SILENCE_MS = 10_000;

/** One player's link for watching. */
export interface Sharing {
  readonly link: WatchLink | undefined;
  readonly error: Error | undefined;
  toggle(): Promise<void>;
}

function storedLink(item: string | undefined): WatchLink | undefined {
  try {
    return (item && JSON.parse(localStorage.getItem(item) ?? 'null')) || undefined;
  } catch {
    return undefined;
  }
}

/** Sends the scene once this player has asked for a link. The link outlasts games and reloads, and ends when the player has left. */
export function useSharing(seat: Seat): Sharing {
  const { watchers, state } = seat;
  const [member, setMember] = useState<string>();
  const item = watchers && member && `quorumcast/watch/2 ${member}`;
  const [link, setLink] = useState<WatchLink>();
  const [sender, setSender] = useState<{ publisher?: Publisher; error?: Error }>({});
  const own = seat.status().member;
  const seated = state.hasSat && !state.isDoubtful ? own : undefined;
  useEffect(() => void (own && setMember(own)), [own]);
  useEffect(() => {
    setLink(storedLink(item));
    return () => void (item && state.isLeaving && storedLink(item) && localStorage.removeItem(item));
  }, [item, state]);
  useEffect(() => {
    setSender({});
    if (link === undefined || watchers === undefined || seated === undefined) return undefined;
    const sending = new AbortController();
    publish(relaysOf(seat), link, watchers.schema, sending.signal, sessionStorage).then(
      (publisher) => setSender({ publisher }),
      (error) => sending.signal.aborted || setSender({ error }),
    );
    return () => sending.abort();
  }, [link, seated]);
  useEffect(() => {
    const { publisher, error } = sender;
    try {
      publisher?.show(() => watchers?.sceneOf(publicBoardOf(seat)));
      if (publisher && error) setSender({ publisher });
    } catch (thrown) {
      if (publisher && !error) setSender({ publisher, error: asError(thrown) });
      if (!error) reportError(thrown);
    }
  });

  async function toggle(): Promise<void> {
    if (!item) return;
    // Where it is turned off, as in some apps' built-in browsers, it is null.
    if (!localStorage) throw new PlayerError('watchUnstored');
    if (link === undefined) localStorage.setItem(item, JSON.stringify(await createLink()));
    else localStorage.removeItem(item);
    setLink(storedLink(item));
  }
  const problem = sender.publisher?.problem() ?? '';
  const isCutOff = useHasLasted(problem !== '', SILENCE_MS);
  return {
    link,
    error: isCutOff ? new PlayerError('watchCutOff') : sender.error,
    toggle,
  };
}

export function ShareWithWatchers({
  seat,
  sharing,
}: SeatProps & { readonly sharing: Sharing }): ComponentChild {
  const t = seat.texts;
  const { link, error, toggle } = sharing;
  if (!seat.watchers || !seat.state.hasSat || seat.status().member === undefined) return null;
  return (
    <Fold title={t.letWatch}>
      <section>
        <Action run={toggle}>{link === undefined ? t.createWatchLink : t.endWatchLink}</Action>
        {link !== undefined && (
          <Address id="watch-link" fragment={`watch-${link.code}`} label={t.openOnTelevision} />
        )}
        <Problem error={error} />
        <small>{t.watchRisk}</small>
      </section>
    </Fold>
  );
}

interface WatchingProps {
  readonly setup: Setup;
  readonly watchers: Watchers;
  readonly code: string;
}

export function Watching({ setup, watchers, code }: WatchingProps): ComponentChild {
  const t = setup.texts;
  const [isLive, setLive] = useState<boolean>();
  const [error, setError] = useState<Error>();
  useWakeLock(isLive === true);
  const isSilent = useHasLasted(isLive === undefined, SILENCE_MS) || isLive === false;
  const waiting = isSilent ? t.makerIsSilent : t.waitingForMaker;
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    function show(scene: unknown, isNew = true): void {
      setLive(isNew);
      clearTimeout(timer);
      if (isNew) timer = setTimeout(() => show(scene, false), SILENCE_MS);
      watchers.onChange(scene, isNew);
    }
    const watching = watch(relaysOf(setup), code, watchers.schema, show).catch(setError);
    return () => {
      clearTimeout(timer);
      void watching.then((stop) => stop?.());
    };
  }, [setup, watchers, code]);
  if (error !== undefined) return <Problem error={error} />;
  return (
    <>
      {isLive !== undefined && <Slot />}
      <small role="status" className="aside">
        {isLive ? t.watching : waiting}
      </small>
    </>
  );
}
