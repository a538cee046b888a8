import { QuorumcastError } from '../base/index.ts';
import { encodeKey, type Key } from '../state/index.ts';
import { type Bridge, START } from './bridge.ts';
import { byteaArray, type Sql } from './database.ts';
import type { StatePage } from './member.ts';
import { MOVE, moveValues, openTable, type Position, readPosition, requireContinuation } from './tables.ts';

/** A row that has its value already stays as it is, so comparing all keys creates no new versions of rows. */
const PUT = `
  insert into quorumcast.state as old (machine, id, key, value, exact)
  select $1, id, entry -> 0, entry -> 1, entry ->> 2
  from rows from (unnest($2::bytea[]), jsonb_array_elements($3::jsonb)) as page (id, entry)
  on conflict (machine, id) do update set value = excluded.value, exact = excluded.exact
  where (old.value, old.exact) is distinct from (excluded.value, excluded.exact)`;
const DELETE = 'delete from quorumcast.state where machine = $1 and id = any ($2::bytea[])';
const DELETE_OTHERS = `
  delete from quorumcast.state
  where machine = $1 and id > $3 and id <= $4 and id not in (select unnest($2::bytea[]))`;

/** Every encoded key lies between these. */
const [BEFORE_ALL, AFTER_ALL] = [Buffer.alloc(0), Buffer.of(0xff)];
/** The escapes of JSON. The group matches those that `jsonb` refuses: NUL, and half a surrogate pair, which alone is escaped. */
const ESCAPES = /\\(?:(u0000|ud[89a-f][0-9a-f]{2})|.)/g;

/** Copies a state into `quorumcast.state`. Resolves to the index that the table shows, unless the bridge follows. */
export function sinkState(bridge: Bridge, machine: string): Promise<number> {
  const { database, member, follows } = bridge;
  const name = `state/${machine}` as const;
  /** How many the last transaction has written or compared. */
  let keys = 0;

  /** Writes pages until the table is one state again. Returns undefined if another sink was faster. */
  const write = (position: Position, first: StatePage): Promise<Position | undefined> =>
    database.transaction(async (sql) => {
      const stored = await readPosition(sql, name, 'for update');
      if (stored.index !== position.index || stored.cursor !== position.cursor) return undefined;
      keys = 0;
      for (let page = first; ; page = await member.state(machine, page.cursor)) {
        requireContinuation(position, page, page.index);
        await writePage(sql, machine, page);
        keys += page.entries.length;
        if (page.range?.through) bridge.report({ event: 'copying', machine, keys });
        if (!page.complete) continue;
        const next = { ...position, index: page.index, cursor: page.cursor, cluster: page.cluster };
        await sql(MOVE, moveValues(position, next));
        return next;
      }
    });

  return bridge.persist(async (progressed) => {
    await requireUtf8(database.sql);
    let position = await openTable(database, name, await member.order(START, 'skip'));
    for (let how: 'current' | 'wait' = 'current'; ; ) {
      const page = await member.state(machine, position.cursor, how);
      requireContinuation(position, page, page.index);
      const isSame = page.complete && page.cursor === position.cursor && page.index === position.index;
      const next = isSame ? undefined : await write(position, page);
      if (next !== undefined) bridge.report({ event: 'state', machine, index: next.index, keys });
      position = next ?? (await readPosition(database.sql, name));
      progressed();
      if (position.index < page.index || position.cursor === undefined) continue;
      if (!follows) return position.index;
      how = 'wait';
    }
  });
}

async function writePage(sql: Sql, machine: string, { entries, range }: StatePage): Promise<void> {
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
  if (deleted.length > 0) await sql(DELETE, [machine, idsOf(deleted)]);
  if (present.length > 0) await sql(PUT, [machine, ids, `[${present.map(rowOf).join()}]`]);
}

/** Returns the JSON of the columns `key`, `value` and `exact`. */
function rowOf([key, json]: StatePage['entries'][number]): string {
  const exact = `[${JSON.stringify(key)},${json}]`;
  if (!exact.includes('\\u')) return exact;
  const storable = exact.replace(ESCAPES, (text, refused) => (refused === undefined ? text : '\ufffd'));
  return storable === exact ? exact : `${storable.slice(0, -1)},${JSON.stringify(exact)}]`;
}

/** The bytes of a key sort as the machine's keys do, and keep keys apart that `jsonb` cannot. */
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

/** In another encoding any user could stop the sink with one character. */
async function requireUtf8(sql: Sql): Promise<void> {
  const [{ encoding = '' } = {}] = await sql<{ encoding: string }>(
    "select current_setting('server_encoding') as encoding",
  );
  if (encoding !== 'UTF8')
    throw new QuorumcastError(
      'ERR_CONFIG',
      `this database has the encoding ${encoding}, and a state needs UTF8`,
      {
        hint: 'create one with `createdb --encoding UTF8 --template template0`',
      },
    );
}
