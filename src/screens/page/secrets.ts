// What the screens say about a game of `withSecrets`, as plain text.

import type { SecretsProgress } from '../game/host.ts';
import { checksOf } from '../table/checks.ts';
import { readNews } from '../table/news.ts';
import { isGameOn } from '../table/presence.ts';
import type { Incident, Seat } from '../table/seat.ts';
import type { Texts } from '../texts/english.ts';
import { delayOf, isolated, peopleOf, sentences } from './words.ts';

/** The number of the running game, or in a break of the last. */
const gameAt = (seat: Seat): number => seat.status().games + Number(isGameOn(seat));

export function secretsAt(seat: Seat): SecretsProgress {
  const { about, secrets = {} } = seat.state;
  return about?.number === gameAt(seat) ? secrets : {};
}

/** What the pages are doing while nobody has to move, and for whom they wait. */
export function activityAt(seat: Seat): string {
  const { activity } = secretsAt(seat);
  return sentences(seat.texts, activity && seat.texts[activity], delayOf(seat));
}

/** Who has cheated, and why the game was called off; undefined if neither has happened. */
export function incidentAt(seat: Seat): Incident | undefined {
  const [game, kept, own] = [gameAt(seat), seat.state.keptIncident, secretsAt(seat)];
  const isKnown = own.cheats !== undefined || own.calledOffBy !== undefined;
  if (!isKnown && kept?.game === game) return worded(seat.texts, kept);
  const { cheats = [], calledOffBy } =
    isKnown || isGameOn(seat) ? own : readNews(checksOf(seat.status()).news);
  if (cheats.length === 0 && calledOffBy === undefined) return undefined;
  // They may have left the table since.
  const seats = [...(seat.state.about?.seats ?? []), ...seat.status().seats];
  const nameOf = (member: string): string | null => seats.find((one) => one.member === member)?.name ?? null;
  const silent = calledOffBy?.filter((member) => !cheats.includes(member)) ?? [];
  const names = { cheats: cheats.map(nameOf), silent: silent.map(nameOf) };
  return worded(seat.texts, { game, isCalledOff: calledOffBy !== undefined, text: '', names });
}

/** A reload may have brought another language. */
function worded(t: Texts, incident: Incident): Incident {
  if (incident.names === undefined) return incident;
  const { cheats, silent } = incident.names;
  const personOf = (name: string | null): string => (name === null ? t.formerPlayer : isolated(name));
  const text = sentences(
    t,
    cheats.length > 0 && t.cheated(cheats.map(personOf)),
    silent.length > 0 && t.silentAtStart(silent.map(personOf)),
    incident.isCalledOff && t.nothingDealt,
  );
  return { ...incident, text };
}

/** Why an ordinary table has stalled, if its secrets are the cause. Its order goes on, so the awaited pages are really missing. */
export function stallAt(seat: Seat): string | undefined {
  const { wait } = secretsAt(seat);
  if (!wait?.isNeeded || seat.status().unanimous) return undefined;
  return seat.texts.stallBy(peopleOf(seat, wait.awaited));
}
