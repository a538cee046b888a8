// A page that is reloaded in a break does not run the last game again. So its tab keeps what went wrong there.
// See `docs/reference/formats/screens.md`.
import { useEffect, useState } from 'preact/hooks';
import type { Incident, Seat } from '../table/seat.ts';
import { hashOf } from './carried.ts';
import { incidentAt } from './secrets.ts';

async function save(item: string, json: string): Promise<void> {
  sessionStorage.setItem(item, `${await hashOf(json)} ${json}`);
}

/** Undefined if the item is absent or damaged. */
async function load(item: string): Promise<Incident | undefined> {
  const [, hash, json] = /^(\S+) (.+)$/.exec(sessionStorage.getItem(item) ?? '') ?? [];
  return json !== undefined && hash === (await hashOf(json)) ? JSON.parse(json) : undefined;
}

/** Without storage, a reload loses only this notice. */
const ignore = (): void => {};

export function useKeptIncident(seat: Seat): void {
  const [, redraw] = useState<Incident>();
  const { member } = seat.status();
  // A page that has given up its seat has no name, and would share its item with other tables.
  const item = member && `quorumcast/incident/1 ${member}`;
  const json = JSON.stringify(incidentAt(seat));
  useEffect(() => {
    if (!item) return;
    load(item).then((incident) => {
      seat.state.keptIncident = incident;
      redraw(incident);
    }, ignore);
  }, [seat, item]);
  useEffect(() => {
    if (item && json !== undefined) save(item, json).catch(ignore);
  }, [item, json]);
}
