import { useEffect } from 'preact/hooks';
import { presenceAt } from '../table/presence.ts';
import type { Seat } from '../table/seat.ts';

/** Absences count only between games: a liar could go away during one, and return when this phone has locked. */
export function needsScreen(seat: Seat): boolean {
  const { state } = seat.status();
  const { halt } = presenceAt(seat);
  return state !== 'ended' && !(state === 'break' && halt === 'absence');
}

/** Keeps the screen on while `isWanted`. A player who waits does not touch the phone, and a locked phone counts as absent. */
export function useWakeLock(isWanted: boolean): void {
  useEffect(() => {
    if (!isWanted) return;
    const listening = new AbortController();
    const { signal } = listening;
    let held: WakeLockSentinel | undefined;
    const isNeeded = (): boolean => !signal.aborted && (held === undefined || held.released);
    async function request(): Promise<void> {
      if (!isNeeded() || document.hidden) return;
      // A browser may lack the lock, or refuse it to save power.
      const lock = await navigator.wakeLock?.request('screen').catch(() => undefined);
      if (isNeeded()) held = lock;
      else await lock?.release();
    }
    // A hidden page loses the lock, and a browser may grant it only after a tap.
    for (const event of ['visibilitychange', 'click']) document.addEventListener(event, request, { signal });
    void request();
    return () => {
      listening.abort();
      void held?.release();
    };
  }, [isWanted]);
}
