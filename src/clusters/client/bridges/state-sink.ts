import type { FeedHead } from '../../../node/calls/feed.ts';
import { encodeKey, type Key } from '../../../proof/trie/key.ts';
import { type Bridge, START } from './bridge.ts';
import { byteaArray, type Sql } from './database.ts';
import { requireUtf8, storable } from './jsonb.ts';
import type { StatePage } from './member.ts';
import {
  fileOf,
  keptBefore,
  MOVE,
  moveValues,
  openTable,
  type Position,
  readPosition,
  requireContinuation,
} from './tables.ts';

/**
 * Upserts a page of keys. A row whose value is unchanged is not rewritten, so comparing all keys creates no new row
 * versions. Returns how many of the keys existed before, since the parts of one statement do not see each other's
 * changes.
 */
const PUT = `
  with put as (
    insert into quorumcast.state as old (machine, id, key, value, exact)
    select $1, id, entry -> 0, entry -> 1, entry ->> 2
    from rows from (unnest($2::bytea[]), jsonb_array_elements($3::jsonb)) as page (id, entry)
    on conflict (machine, id) do update set value = excluded.value, exact = excluded.exact
    where (old.value, old.exact) is distinct from (excluded.value, excluded.exact))
  select count(*)::text as known from quorumcast.state where $4 and machine = $1 and id = any ($2::bytea[])`;
const DELETE = 'delete from quorumcast.state where machine = $1 and id = any ($2::bytea[]) returning 1';
/**
 * Reads which file PostgreSQL stores the table in, which changes when the table is truncated, and counts up to $2 rows
 * of a state machine. The query's lock keeps `truncate` waiting until the transaction ends.
 */
const INSPECT = `
  select ${fileOf('state')} as file, count(*)::text as rows
  from (select from quorumcast.state where machine = $1 limit $2) as counted`;
const DELETE_OTHERS = `
  delete from quorumcast.state
  where machine = $1 and id > $3 and id <= $4 and id not in (select unnest($2::bytea[]))`;

/** Every encoded key lies between these. */
const [BEFORE_ALL, AFTER_ALL] = [Buffer.alloc(0), Buffer.of(0xff)];

/** Copies a state into `quorumcast.state`. Without the option `follow`, resolves to the index that the table shows. */
export function sinkState(bridge: Bridge, machine: string): Promise<number> {
  const { database, member, follows } = bridge;
  const name = `state/${machine}` as const;
  /** The number of keys that the last transaction wrote or compared. */
  let keys = 0;

  /**
   * Locks the position, and clears its cursor if the table no longer matches it, which forces a comparison of all keys.
   * Counting rows is slow, so only the first call, which passes `head`, counts. Later calls only detect a table that is
   * empty or has a new file.
   */
  const checkedPosition = async (sql: Sql, head?: FeedHead): Promise<Position> => {
    const stored = await readPosition(sql, name, 'for update');
    const isVoid = head !== undefined && keptBefore(stored, head) !== undefined;
    if (stored.cursor === undefined && !isVoid) return stored;
    const limit = head === undefined ? 1 : Number.MAX_SAFE_INTEGER;
    const { file, rows } = await inspect(sql, machine, limit);
    const { notes } = stored;
    const hasItsRows = notes.rows === undefined || rows === Math.min(notes.rows, limit);
    if (file === notes.file && hasItsRows && !isVoid) return stored;
    if (isVoid || !hasItsRows) {
      const reason = isVoid ? 'has commands that a recovery has lost' : 'has lost or gained rows';
      const message = `quorumcast.state of ${machine} ${reason}`;
      bridge.report({ event: 'warning', message, hint: 'all keys are compared, which repairs the table' });
    }
    const reset = { ...stored, index: isVoid ? 0 : stored.index, cursor: undefined };
    await sql(MOVE, moveValues(stored, reset));
    return reset;
  };

  /**
   * Writes pages until the table holds a consistent state again. Returns undefined if the first page no longer matches the
   * table's position.
   */
  const write = (position: Position, first: StatePage): Promise<Position | undefined> =>
    database.transaction(async (sql) => {
      const stored = await checkedPosition(sql);
      if (stored.index !== position.index || stored.cursor !== position.cursor) return undefined;
      keys = 0;
      let { notes } = stored;
      let hasComparedAll = false;
      for (let page = first; ; page = await member.state(machine, page.cursor)) {
        requireContinuation(position, page, page.index);
        notes = { ...notes, rows: (notes.rows ?? 0) + (await writePage(sql, machine, page)) };
        hasComparedAll ||= page.range !== undefined;
        keys += page.entries.length;
        if (page.range?.through) bridge.report({ event: 'copying', machine, keys });
        if (!page.complete) continue;
        if (hasComparedAll) notes = { ...notes, ...(await inspect(sql, machine, Number.MAX_SAFE_INTEGER)) };
        const next = { ...stored, index: page.index, cursor: page.cursor, cluster: page.cluster, notes };
        await sql(MOVE, moveValues(stored, next));
        return next;
      }
    });

  return bridge.persist(async (progressed) => {
    await requireUtf8(database.sql, 'state');
    const head = await member.order(START, 'skip');
    await openTable(bridge, name, head);
    let position = await database.transaction((sql) => checkedPosition(sql, head));
    for (let how: 'current' | 'wait' = 'current'; ; ) {
      const page = await member.state(machine, position.cursor, how);
      requireContinuation(position, page, page.index);
      const isSame = page.complete && page.cursor === position.cursor && page.index === position.index;
      const next = isSame ? undefined : await write(position, page);
      if (next !== undefined) bridge.report({ event: 'state', machine, index: next.index, keys });
      position = next ?? (await database.transaction(checkedPosition));
      progressed();
      if (position.index < page.index || position.cursor === undefined) continue;
      if (!follows) return position.index;
      how = 'wait';
    }
  });
}

async function inspect(sql: Sql, machine: string, limit: number): Promise<{ file: string; rows: number }> {
  const [found] = await sql<{ file: string; rows: string }>(INSPECT, [machine, limit]);
  return { file: String(found?.file), rows: Number(found?.rows) };
}

/**
 * Writes a page of state changes, and returns by how many rows the table has grown. The count is wrong for a page with
 * a `range`, because the rows deleted from that range are not counted.
 */
async function writePage(sql: Sql, machine: string, { entries, range }: StatePage): Promise<number> {
  const present = entries.filter(([, json]) => json !== null);
  const deleted = entries.filter(([, json]) => json === null);
  const ids = idsOf(present);
  if (range !== undefined) {
    const { after, through } = range;
    await sql(DELETE_OTHERS, [
      machine,
      ids,
      after ? idOf(after) : BEFORE_ALL,
      through ? idOf(through) : AFTER_ALL,
    ]);
  }
  const gone = deleted.length > 0 ? await sql(DELETE, [machine, idsOf(deleted)]) : [];
  if (present.length === 0) return -gone.length;
  const values = [machine, ids, `[${present.map(rowOf).join()}]`, range === undefined];
  const [before] = await sql<{ known: string }>(PUT, values);
  return present.length - Number(before?.known) - gone.length;
}

/** Returns the JSON of the columns `key`, `value` and `exact`. */
function rowOf([key, json]: StatePage['entries'][number]): string {
  const exact = `[${JSON.stringify(key)},${json}]`;
  const row = storable(exact);
  return row === exact ? exact : `${row.slice(0, -1)},${JSON.stringify(exact)}]`;
}

/**
 * Returns the column `id` for a key: its encoded bytes. They sort as the machine's keys do, and distinguish keys that
 * would be equal as `jsonb`.
 */
function idOf(key: Key): Buffer {
  return Buffer.from(encodeKey(key), 'latin1');
}

function idsOf(entries: StatePage['entries']): Buffer {
  const ids = entries.map(([key]) => encodeKey(key));
  return byteaArray(
    Buffer.from(ids.join(''), 'latin1'),
    ids.map(({ length }) => length),
  );
}
