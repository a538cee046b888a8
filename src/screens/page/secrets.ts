// What the screens say about a game of `withSecrets`, as plain text.
import type { SecretsProgress } from '../game/host.ts';
import { isGameOn } from '../table/presence.ts';
import type { Incident, Seat } from '../table/seat.ts';
import { delayOf, fewOf, isolated, joined } from './words.ts';

const ACTIVITIES = { preparing: 'Preparing the game…', shuffling: 'Shuffling…' };

/** The number of the running game, or in a break of the last. */
const gameAt = (seat: Seat): number => seat.status().games + Number(isGameOn(seat));

export function secretsAt(seat: Seat): SecretsProgress {
  const { about, secrets = {} } = seat.state;
  return about?.number === gameAt(seat) ? secrets : {};
}

/** What the pages are doing while nobody has to move, and for whom they wait. */
export function activityAt(seat: Seat): string {
  const { activity } = secretsAt(seat);
  return [activity && ACTIVITIES[activity], delayOf(seat)].filter(Boolean).join(' ');
}

/** Who has cheated, and why the game was called off; undefined if neither has happened. */
export function incidentAt(seat: Seat): Incident | undefined {
  const { cheats = [], calledOffBy } = secretsAt(seat);
  const [game, kept] = [gameAt(seat), seat.state.keptIncident];
  if (cheats.length === 0 && calledOffBy === undefined) return kept?.game === game ? kept : undefined;
  // They may have left the table since.
  function pagesOf(members: readonly string[]): string {
    const names = seat.state.about?.seats.filter(({ member }) => members.includes(member)) ?? [];
    return `The ${members.length > 1 ? 'pages' : 'page'} of ${joined(names.map(({ name }) => isolated(name)))}`;
  }
  const silent = calledOffBy?.filter((member) => !cheats.includes(member)) ?? [];
  const sentences = [
    cheats.length > 0 && `${pagesOf(cheats)} tried to cheat, and the others refused that.`,
    silent.length > 0 && `${pagesOf(silent)} did not answer at the start.`,
    calledOffBy && 'Nothing was dealt, and nobody gains a win.',
  ];
  return { game, isCalledOff: calledOffBy !== undefined, text: sentences.filter(Boolean).join(' ') };
}

/** Why an ordinary table has stalled, if its secrets are the cause. Its order goes on, so the awaited pages are really missing. */
export function stallAt(seat: Seat): string | undefined {
  const { wait } = secretsAt(seat);
  if (!wait?.isNeeded || seat.status().unanimous) return undefined;
  return `The game needs more pages to answer, and waits for ${fewOf(seat, wait.awaited)}. You can wait, or begin again.`;
}
