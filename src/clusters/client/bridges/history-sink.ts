import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { FeedHead, HistoryCall, HistoryPage } from '../../../node/calls/feed.ts';
import { type Bridge, START } from './bridge.ts';
import type { Sql } from './database.ts';
import { requireUtf8, storable } from './jsonb.ts';
import {
  COMMAND_DIGEST,
  fileOf,
  IS_LATE,
  MOVE,
  moveValues,
  openTable,
  type Position,
  readPosition,
  requireContinuation,
} from './tables.ts';

const TIME = "to_timestamp(nullif((r ->> 'now')::numeric, 0) / 1000)";

/**
 * Inserts a page of outcomes and events, and returns the numbers of new rows. It skips rows that exist already, which
 * happens if only one of the two tables is copied again. It also skips further copies of a command that was refused as
 * too late. `on conflict` would not do: without a target it also skips rows that violate an index added by the
 * database's owner, and it takes only one target. The lock on the position keeps other sinks from writing meanwhile.
 */
const WRITE = `
  with page as (
    select (r ->> 'index')::bigint as index, (r ->> 'position')::integer as position, ${TIME} as time, r ->> 'sender' as sender,
      r ->> 'client' as client, r ->> 'id' as id, r -> 'command' as command, r -> 'result' as result, r ->> 'refused' as refused,
      r ->> 'exact' as exact
    from jsonb_array_elements($2::jsonb) as r),
  late as (
    select index, position, client, id, ${COMMAND_DIGEST} as digest,
      row_number() over (partition by client, id, ${COMMAND_DIGEST} order by index, position) as copy
    from page where client is not null and ${IS_LATE}),
  outcomes as (
    insert into quorumcast.outcomes (machine, index, position, time, sender, client, id, command, result, refused, exact)
    select $1, page.* from page
    where not exists (select from quorumcast.outcomes where (machine, index, position) = ($1, page.index, page.position))
      and (index, position) not in (
        select index, position from late where copy > 1 or exists (
          select from quorumcast.outcomes
          where (machine, client, id, ${COMMAND_DIGEST}) = ($1, late.client, late.id, late.digest) and ${IS_LATE}))
    returning 1),
  events as (
    insert into quorumcast.events (machine, index, position, entry, ordinal, time, topic, value, exact)
    select $1, (r ->> 'index')::bigint, (r ->> 'position')::integer, (r ->> 'entry')::bigint, (r ->> 'ordinal')::integer, ${TIME},
      r ->> 'topic', r -> 'value', r ->> 'exact'
    from jsonb_array_elements($3::jsonb) as r
    where not exists (
      select from quorumcast.events
      where (machine, index, entry, ordinal) = ($1, (r ->> 'index')::bigint, (r ->> 'entry')::bigint, (r ->> 'ordinal')::integer))
    returning 1)
  select (select count(*) from outcomes)::text as outcomes, (select count(*) from events)::text as events`;

/**
 * Reads the storage files of both tables and their last indexes for a machine. The locks that this query takes keep
 * `truncate` waiting until the transaction ends.
 */
const INSPECT = `
  select ${fileOf('outcomes')} || ' ' || ${fileOf('events')} as file,
    (select max(index) from quorumcast.outcomes where machine = $1)::text as outcomes,
    (select max(index) from quorumcast.events where machine = $1)::text as events`;

/**
 * Copies a machine's history into `quorumcast.outcomes` and `quorumcast.events`. Without the option `follow`, resolves
 * to the index up to which the history is copied.
 */
export function sinkHistory(bridge: Bridge, machine: string, skipGap: boolean): Promise<number> {
  const { database, member, follows } = bridge;
  const name = `history/${machine}` as const;
  /** The size of the outcome log when the sink started. `skipGap` applies only to gaps before that point. */
  let end: number | undefined;
  let maySkip = skipGap;

  /** Locks the position, and moves it back if a table was truncated, or restored without its last rows. */
  const checkedPosition = async (sql: Sql, head: FeedHead): Promise<Position> => {
    const stored = await readPosition(sql, name, 'for update');
    const { file, last } = await inspect(sql, machine);
    // Check the last rows against the cluster's disaster recoveries. Rows whose commands a recovery discarded would
    // otherwise be mistaken for the new rows with the same indexes.
    if (stored.cursor === undefined) requireContinuation({ ...stored, index: Math.max(...last) }, head);
    if (file === stored.notes.file) return stored;
    const shortened = last.filter((index, table) => index < (stored.notes.last?.[table] ?? 0));
    let checked: Position = { ...stored, notes: { ...stored.notes, file, last } };
    if (shortened.length > 0) {
      checked = {
        ...checked,
        index: Math.max(0, Math.min(stored.index, Math.min(...shortened) - 1)),
        cursor: undefined,
      };
      bridge.report({
        event: 'warning',
        message: `quorumcast.outcomes or quorumcast.events has lost the last rows of ${machine}`,
        hint: `they are copied again, from index ${checked.index + 1} on`,
      });
    }
    await sql(MOVE, moveValues(stored, checked));
    return checked;
  };

  /**
   * Writes a page and advances the stored position, unless another sink has moved the position meanwhile. Returns the
   * current position in either case.
   */
  const write = async (from: Position, page: FeedHead & HistoryPage): Promise<Position> => {
    const { index, cursor, cluster, calls } = page;
    const { position, written } = await database.transaction(async (sql) => {
      const stored = await checkedPosition(sql, page);
      if (stored.index !== from.index || stored.cursor !== from.cursor || cursor === from.cursor)
        return { position: stored };
      if (page.gap && !maySkip) throw gap(machine, from, page);
      const rows = [calls.flatMap(outcomeRows), calls.flatMap(eventRows)].map((list) => `[${list.join()}]`);
      const [counts] = await sql<{ outcomes: string; events: string }>(WRITE, [machine, ...rows]);
      const notes = { ...stored.notes, ...(await inspect(sql, machine)) };
      const next = { ...stored, index, cursor, cluster, notes };
      await sql(MOVE, moveValues(stored, next));
      return {
        position: next,
        written: { outcomes: Number(counts?.outcomes), events: Number(counts?.events) },
      };
    });
    if (written !== undefined && page.gap)
      bridge.report({ event: 'skipped', machine, ...lacking(from, page) });
    else if (written !== undefined && calls.length > 0)
      bridge.report({ event: 'messages', machine, index, rows: written.outcomes + written.events });
    return position;
  };

  return bridge.persist(async (progressed) => {
    await requireUtf8(database.sql, 'history');
    const head = await member.order(START, 'skip');
    await openTable(bridge, name, head);
    let position = await database.transaction((sql) => checkedPosition(sql, head));
    requireContinuation(position, head);
    for (;;) {
      const page = await member.history(
        machine,
        position,
        end === undefined || !follows ? 'current' : 'wait',
      );
      requireContinuation(position, page);
      end ??= page.size;
      position = await write(position, page);
      progressed();
      if (position.cursor !== page.cursor || page.next < Math.min(end, page.size)) continue;
      maySkip = false;
      if (!follows) return position.index;
    }
  });
}

async function inspect(sql: Sql, machine: string): Promise<{ file: string; last: number[] }> {
  const [found] = await sql<{ file: string; outcomes: string | null; events: string | null }>(INSPECT, [
    machine,
  ]);
  return { file: String(found?.file), last: [Number(found?.outcomes), Number(found?.events)] };
}

function outcomeRows({ index, now, outcome }: HistoryCall): string[] {
  if (outcome === undefined) return [];
  return [rowOf({ index, now, ...outcome }, { command: outcome.command, result: outcome.result })];
}

function eventRows({ index, entry, now, outcome, events }: HistoryCall): string[] {
  const position = outcome?.position;
  return events.map((event, ordinal) => rowOf({ index, position, entry, ordinal, now, ...event }, event));
}

/** Returns the JSON of a row. If `jsonb` cannot hold it as it is, the column `exact` gets the JSON of `data`. */
function rowOf(columns: object, data: object): string {
  const json = JSON.stringify(columns);
  const row = storable(json);
  return row === json ? row : `${row.slice(0, -1)},"exact":${JSON.stringify(JSON.stringify(data))}}`;
}

function lacking({ index }: Position, page: HistoryPage): { from: number; to: number } {
  return { from: index + 1, to: Math.max(index + 1, page.index) };
}

function gap(machine: string, position: Position, page: FeedHead & HistoryPage): QuorumcastError {
  const { from, to } = lacking(position, page);
  return new QuorumcastError(
    'ERR_GAP',
    `a gap: the database needs the outcomes of ${machine} at the indexes ${from} to ${to}, and ${page.member} does not have them`,
    {
      hint: 'a member keeps only recent outcomes that it has computed itself: name another, or skip them permanently with --skip-gap',
    },
  );
}
