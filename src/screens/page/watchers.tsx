// For people without a seat: the link that a player gives them, and the page that it opens.
import { useEffect, useState } from 'react';
import type { Table } from '../table.ts';
import { createCode, publish, watch } from '../watch.ts';
import { Felt, Scores } from './felt.tsx';
import { Action, Problem } from './parts.tsx';
import { relaysOfPage } from './place.ts';
import { SCENE, type Scene, sceneOf } from './scene.ts';
import { Address } from './share.tsx';
import { useWakeLock } from './wake-lock.ts';

/** Several repetitions of the view are missing by then. */
const SILENCE_MS = 10_000;
const SILENT = { headline: 'No signal', news: 'These are the last scores that came.', isStopped: true };

/** Sends the scene once this player has asked for a link. The link outlasts games and reloads, and ends when the player leaves. */
export function Watchers({ table }: { table: Table }) {
  const { state } = table;
  const [item] = useState(`watch ${table.status().member}`);
  const [code, setCode] = useState<string | null>(null);
  const [sender, setSender] = useState<{ show?: (scene: Scene) => void; error?: Error }>({});
  useEffect(() => {
    setCode(localStorage.getItem(item));
    return () => {
      if (state.isLeaving) localStorage.removeItem(item);
    };
  }, [item, state]);
  useEffect(() => {
    if (code === null) return setSender({});
    const sending = new AbortController();
    publish(relaysOfPage(), code, sending.signal, sessionStorage).then(
      (show) => setSender({ show }),
      (error) => sending.signal.aborted || setSender({ error }),
    );
    return () => sending.abort();
  }, [code]);
  useEffect(() => sender.show?.(sceneOf(table)));

  async function toggle(): Promise<void> {
    if (code === null) localStorage.setItem(item, await createCode());
    else localStorage.removeItem(item);
    setCode(localStorage.getItem(item));
  }
  return (
    <details>
      <summary>Let others watch</summary>
      <section>
        <Action run={toggle}>{code === null ? 'Create a link for watching' : 'Turn this link off'}</Action>
        {code !== null && (
          <Address id="watch-link" fragment={`watch-${code}`} label="Open this on a television or a phone" />
        )}
        <Problem error={sender.error} />
        <small>
          The link gives no seat. Whoever has it can fake what other watchers see, or flood your connection.
        </small>
      </section>
    </details>
  );
}

export function Screen({ code }: { code: string }) {
  const [scene, setScene] = useState<Scene>();
  const [isLive, setLive] = useState(false);
  const [error, setError] = useState<Error>();
  useWakeLock(isLive);
  useEffect(() => {
    let timer: number | undefined;
    const watching = watch(relaysOfPage(), code, SCENE, (next) => {
      setScene(next);
      setLive(true);
      clearTimeout(timer);
      timer = window.setTimeout(() => setLive(false), SILENCE_MS);
    }).catch(setError);
    return () => void watching.then((stop) => stop?.());
  }, [code]);
  if (error !== undefined) return <Problem error={error} />;
  return (
    <div id="screen">
      {scene && <Felt scene={isLive ? scene : { ...scene, ...SILENT }} />}
      {scene && <Scores scene={scene} />}
      <small role="status">
        {isLive ? "You are watching one player's view." : 'Waiting for the player who made this link…'}
      </small>
    </div>
  );
}
