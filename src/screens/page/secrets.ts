// What the screens say about a game of `withSecrets`, as plain text.
import type { SecretsProgress } from '../game/host.ts';
import { checksOf } from '../table/checks.ts';
import { readNews } from '../table/news.ts';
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
  const [game, kept, own] = [gameAt(seat), seat.state.keptIncident, secretsAt(seat)];
  const isKnown = own.cheats !== undefined || own.calledOffBy !== undefined;
  if (!isKnown && kept?.game === game) return kept;
  const { cheats = [], calledOffBy } =
    isKnown || isGameOn(seat) ? own : readNews(checksOf(seat.status()).news);
  if (cheats.length === 0 && calledOffBy === undefined) return undefined;
  // They may have left the table since.
  function pagesOf(members: readonly string[]): string {
    const seats = [...(seat.state.about?.seats ?? []), ...seat.status().seats];
    const names = members.map((member) => seats.find((one) => one.member === member)?.name);
    const those = names.map((name) => (name === undefined ? 'a former player' : isolated(name)));
    return `The ${members.length > 1 ? 'pages' : 'page'} of ${joined(those)}`;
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
