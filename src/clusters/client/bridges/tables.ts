// The tables of the schema quorumcast, and the positions that say what they hold: docs/clusters/guides/postgres.md.

import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { visible } from '../../../base/visible.ts';
import type { RecoveryMark } from '../../../node/calls/cursors.ts';
import type { FeedCluster, FeedHead } from '../../../node/calls/feed.ts';
import type { Bridge, BridgeEvent } from './bridge.ts';
import type { Sql } from './database.ts';

/** The version of these tables. */
const FORMAT = 1;
/**
 * The id of the advisory lock under which concurrent bridges create the tables one at a time. Its bytes spell "quorum".
 */
const CREATION_LOCK = 0x71_75_6f_72_75_6d;

/**
 * The SQL condition for a client's command that was refused as too late. Members refuse every copy of such a command,
 * and the history table keeps only the first.
 */
export const IS_LATE = "refused in ('expired', 'other-version')";
/**
 * An SQL expression that tells apart commands that a client has signed with the same id. `convert_to` would be shorter,
 * but an index cannot use it.
 */
export const COMMAND_DIGEST =
  "sha256(decode(replace(coalesce(exact, command::text), chr(92), repeat(chr(92), 2)), 'escape'))";
const LATE_COPIES_INDEX = `
    create unique index if not exists outcomes_late_copies on quorumcast.outcomes
      (machine, client, id, ${COMMAND_DIGEST})
      where ${IS_LATE}`;
/**
 * Drops a unique index of earlier releases. It allowed only one command per client and id that was refused as too late,
 * but a client can sign different commands with the same id.
 */
const DROP_FORMER_INDEX = '\ndrop index if exists quorumcast.outcomes_too_late';

const TABLES = {
  position: `
    create table quorumcast.position (
      name text primary key,
      index bigint not null default 0,
      cursor text,
      cluster jsonb not null,
      consumer text not null default 'postgres-' || left(gen_random_uuid()::text, 8),
      format integer not null default ${FORMAT},
      updated_at timestamptz not null default now())`,
  messages: `
    create table quorumcast.messages (
      index bigint primary key,
      sender text not null,
      seq bigint not null,
      payload bytea not null)`,
  state: `
    create table quorumcast.state (
      machine text collate "C" not null,
      key jsonb not null,
      value jsonb not null,
      exact text,
      id bytea not null,
      primary key (machine, id)) with (fillfactor = 85)`,
  outcomes: `
    create table quorumcast.outcomes (
      machine text collate "C" not null,
      index bigint not null,
      position integer not null,
      time timestamptz,
      sender text not null,
      client text,
      id text,
      command jsonb not null,
      result jsonb,
      refused text,
      exact text,
      primary key (machine, index, position));${LATE_COPIES_INDEX}`,
  events: `
    create table quorumcast.events (
      machine text collate "C" not null,
      index bigint not null,
      position integer,
      entry bigint not null,
      ordinal integer not null,
      time timestamptz,
      topic text not null,
      value jsonb not null,
      exact text,
      primary key (machine, index, entry, ordinal))`,
  outbox: `
    create table quorumcast.outbox (
      id bigint generated always as identity primary key,
      payload bytea not null,
      key uuid not null default gen_random_uuid(),
      sender text,
      claim jsonb,
      seq bigint,
      sent_at timestamptz,
      error text);
    create index outbox_waiting on quorumcast.outbox (id) where sender is null and sent_at is null and error is null;
    create index outbox_in_doubt on quorumcast.outbox (id) where sender is not null and sent_at is null and error is null`,
} as const;

type Table = keyof typeof TABLES;

/** Returns the SQL that creates those tables of a sink that are missing. */
export function sinkSchema(): string {
  const { outbox: _, ...tables } = TABLES;
  return `${['create schema quorumcast', ...Object.values(tables), DROP_FORMER_INDEX].join(';\n')};`
    .replaceAll('\n    ', '\n')
    .replaceAll(/create (schema|table)/g, '$& if not exists');
}

/**
 * The key of a row in `quorumcast.position`: the kind of data that is copied and, for a state or a history, the name of
 * its state machine.
 */
export type PositionName = 'messages' | 'outbox' | `${'state' | 'history'}/${string}`;

/**
 * Identifies the database and table that a position was written for. Stored under the key `notes` in the column `cluster`,
 * so that tables of earlier releases need no schema change, which a bridge may lack the privilege for. Those releases write
 * no notes.
 */
export interface Notes {
  /** The identifiers of the server and of the database. A copy of the database has others. */
  readonly database?: string | undefined;
  /** The timeline of the server. A base backup that is started as a primary gets another, and so does a standby that takes over. */
  readonly timeline?: string | undefined;
  /** The table's storage file in PostgreSQL (its filenode). `truncate` and a restore change it. */
  readonly file?: string | undefined;
  /** For a machine's state: the number of its keys, which is the number of rows that the table should have for it. */
  readonly rows?: number | undefined;
  /** For a history: the machine's highest index in `outcomes` and in `events`, to detect lost rows. */
  readonly last?: readonly number[] | undefined;
}

/** How far a table is up to date. The position advances in the same transaction that writes the data. */
export interface Position {
  readonly name: PositionName;
  readonly index: number;
  /**
   * Where copying resumes: a fingerprint of the order up to `index`, or the member's cursor for a state or a history.
   */
  readonly cursor: string | undefined;
  /** The cluster, as the member described it when the position last advanced. */
  readonly cluster: FeedCluster;
  /** The name under which members keep messages for this table. */
  readonly consumer: string;
  readonly notes: Notes;
}

/** The expression for `Notes.file`. A partitioned table has no file of its own. */
export function fileOf(table: Table): string {
  return `coalesce(pg_relation_filenode('quorumcast.${table}'), 0)::text`;
}

/** Moves the position $1 from the index $2 and the cursor $3 to $4 and $5 of the cluster $6, unless another bridge has moved it. */
export const MOVE = `
  update quorumcast.position set index = $4, cursor = $5, cluster = $6, updated_at = now()
  where name = $1 and index = $2 and cursor is not distinct from $3`;

/** The values for `MOVE`. */
export function moveValues(from: Position, to: Position): unknown[] {
  return [
    from.name,
    from.index,
    from.cursor ?? null,
    to.index,
    to.cursor ?? null,
    JSON.stringify({ ...to.cluster, notes: to.notes }),
  ];
}

/** Creates what is missing. @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_CONFIG */
export async function openTable(
  { database, report }: Bridge,
  name: PositionName,
  { cluster }: FeedHead,
): Promise<void> {
  const kind = name.replace(/\/.*/, '') as Table | 'history';
  const formerConsumer = await database.transaction(async (sql) => {
    await sql(`select pg_advisory_xact_lock(${CREATION_LOCK})`);
    // `if not exists` would require the CREATE privilege even if everything already exists.
    const [schema] = await sql("select from pg_namespace where nspname = 'quorumcast'");
    if (schema === undefined) await sql('create schema quorumcast');
    await create(sql, 'position');
    const all = await sql<{ cluster: string; format: unknown }>(
      'select cluster::text, format from quorumcast.position',
    );
    if (all.some(({ format }) => Number(format) !== FORMAT))
      throw new QuorumcastError(
        'ERR_CONFIG',
        'a later release has written the schema quorumcast in this database',
        {
          hint: 'run that release',
        },
      );
    for (const other of all) requireCluster(JSON.parse(other.cluster), cluster);
    // If a table had to be created, delete any position left from a dropped one. Resuming there would leave a hole.
    for (const table of kind === 'history' ? (['outcomes', 'events'] as const) : [kind])
      if (await create(sql, table))
        await sql("delete from quorumcast.position where split_part(name, '/', 1) = $1", [kind]);
    if (kind === 'history') await replaceFormerIndex(sql);
    await sql(
      `insert into quorumcast.position (name, cluster)
       select $1, $2 where not exists (select from quorumcast.position where name = $1)`,
      [name, JSON.stringify(cluster)],
    );
    return name === 'outbox' ? undefined : noteDatabase(sql, name);
  });
  if (formerConsumer !== undefined && name === 'messages') report(newConsumer(formerConsumer));
}

/**
 * Replaces the unique index of earlier releases, if this user owns the table. Any other sink keeps working with the
 * former index until a row violates it.
 */
async function replaceFormerIndex(sql: Sql): Promise<void> {
  const [owned] = await sql(
    "select from pg_class where oid = to_regclass('quorumcast.outcomes_too_late') and pg_has_role(relowner, 'usage') and has_schema_privilege('quorumcast', 'create')",
  );
  if (owned !== undefined) await sql(`${LATE_COPIES_INDEX};${DROP_FORMER_INDEX}`);
}

/**
 * The warning for a sink that finds itself in a copy of a database. It reads from the member under a new consumer name,
 * because the original database may still use the `former` one.
 */
export function newConsumer(former: string): BridgeEvent {
  return {
    event: 'warning',
    message: 'this database is a copy of another one, so its sink is a new consumer',
    hint: `if the original has no sink any more, run \`quorumcast consumers delete ${visible(former)}\``,
  };
}

/**
 * Returns `Notes.timeline`; undefined if the user lacks the privilege. A newly promoted primary shows the new timeline only
 * in `min_recovery_end_timeline` until its next checkpoint.
 */
export async function timelineOf(sql: Sql): Promise<string | undefined> {
  const [mayAsk] = await sql(`
    select where has_function_privilege('pg_control_checkpoint()', 'execute')
      and has_function_privilege('pg_control_recovery()', 'execute')`);
  if (mayAsk === undefined) return undefined;
  const [found] = await sql<{ timeline: string }>(`
    select greatest(timeline_id, min_recovery_end_timeline)::text as timeline
    from pg_control_checkpoint(), pg_control_recovery()`);
  return found?.timeline;
}

/**
 * Notes which database this is. A copy gets a consumer of its own, or its acknowledgements would release messages that the original
 * still needs. Returns the consumer of the original in that case.
 */
async function noteDatabase(sql: Sql, name: PositionName): Promise<string | undefined> {
  const [mayAsk] = await sql("select where has_function_privilege('pg_control_system()', 'execute')");
  const server = mayAsk === undefined ? '0' : '(select system_identifier from pg_control_system())';
  const [{ database = '' } = {}] = await sql<{ database: string }>(
    `select ${server} || '/' || oid as database from pg_database where datname = current_database()`,
  );
  const { notes, consumer } = await readPosition(sql, name);
  if (notes.database === database) return undefined;
  const isCopy = notes.database !== undefined;
  // Drop the noted storage file and row count: a restored table's file may have the same number by chance, which would
  // hide the restore.
  await sql(
    `update quorumcast.position set cluster = jsonb_set(cluster, '{notes}', $2) ${isCopy ? ', consumer = default' : ''} where name = $1`,
    [name, JSON.stringify({ database, last: notes.last })],
  );
  return isCopy ? consumer : undefined;
}

/** Returns whether the table was missing. */
async function create(sql: Sql, table: Table): Promise<boolean> {
  const [found] = await sql("select from pg_tables where schemaname = 'quorumcast' and tablename = $1", [
    table,
  ]);
  if (found === undefined) await sql(TABLES[table]);
  return found === undefined;
}

/** `for update` locks the position against other bridges until the transaction ends. */
export async function readPosition(
  sql: Sql,
  name: PositionName,
  lock: '' | 'for update' = '',
): Promise<Position> {
  // The columns are cast to text, so that the user's custom type parsers do not affect them.
  const [row] = await sql<{ index: string; cursor: string | null; cluster: string; consumer: string }>(
    `select index::text, cursor, cluster::text, consumer from quorumcast.position where name = $1 ${lock}`,
    [name],
  );
  if (row === undefined)
    throw new QuorumcastError('ERR_CONFIG', `the row "${name}" of quorumcast.position was deleted`, {
      hint: 'start again',
    });
  const { index, cursor, consumer } = row;
  const { notes = {}, ...cluster } = JSON.parse(row.cluster) as FeedCluster & { notes?: Notes };
  return { name, index: Number(index), cursor: cursor ?? undefined, cluster, consumer, notes };
}

function requireCluster(ours: FeedCluster, theirs: FeedCluster): void {
  if (isSameCluster(ours, theirs)) return;
  const named = ({ name, origin, digest }: FeedCluster): string =>
    visible(origin ?? `${name} (${digest.slice(0, 16)})`);
  throw new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `this database belongs to another cluster: ${named(ours)}, not ${named(theirs)}`,
    { hint: 'name another database or another member, or drop the schema quorumcast to begin anew' },
  );
}

/**
 * Whether two descriptions can be of the same cluster. The origin of the record decides. Without a record, only equal
 * or adjacent epochs can be compared by digest; for others, the fingerprint of the order must reveal a mismatch.
 */
function isSameCluster(one: FeedCluster, other: FeedCluster): boolean {
  if (one.origin !== undefined && other.origin !== undefined) return one.origin === other.origin;
  const [early, late] = one.epoch <= other.epoch ? [one, other] : [other, one];
  if (early.name !== late.name || early.origin !== undefined) return false;
  if (early.epoch === late.epoch) return early.digest === late.digest;
  return late.epoch > early.epoch + 1 || late.previous === early.digest;
}

/**
 * Whether a disaster recovery is known to have happened after `cluster` was recorded. A recovery from an old backup
 * reuses the numbers of lost epochs, so its id is also compared with the two definition digests in `cluster`.
 */
function isAfter({ epoch, id }: RecoveryMark, cluster: FeedCluster): boolean {
  if (epoch > cluster.epoch) return true;
  const digest = [cluster.digest, cluster.previous][cluster.epoch - epoch];
  return digest !== undefined && !digest.startsWith(id);
}

/**
 * If the cluster was recovered from a backup after this position was stored, and so lost messages that the table
 * already has, returns the last index that survived. Otherwise returns undefined.
 */
export function keptBefore({ index, cluster }: Position, { recoveries = [] }: FeedHead): number | undefined {
  const kept = Math.min(
    ...recoveries.filter((recovery) => isAfter(recovery, cluster)).map((recovery) => recovery.index),
  );
  return kept < index ? kept : undefined;
}

/**
 * Checks that copying can resume from this position at this member. `reached`: the member's own index for the same data.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_DIVERGED; the transient ERR_NOT_READY if the member is behind
 */
export function requireContinuation(
  position: Position,
  head: FeedHead & { readonly matches?: boolean | undefined },
  reached = head.length,
): void {
  const { cluster, length, member } = head;
  const { index, name } = position;
  requireCluster(position.cluster, cluster);
  // A member enters an epoch only once it has the whole order of the earlier ones. So if its definition is newer and
  // its order is shorter than the database's, messages were lost; the member is not merely behind.
  const isLater = cluster.epoch >= position.cluster.epoch && cluster.digest !== position.cluster.digest;
  const kept = keptBefore(position, head);
  const isLost = head.ordered && length < index && (isLater || kept !== undefined);
  if (isLost || head.matches === false || kept !== undefined) {
    const difference = isLost
      ? `the cluster's order ends at ${length}`
      : `${member} has other messages up to there`;
    const what =
      kept === undefined ? difference : `${difference}: a recovery has kept the order up to index ${kept}`;
    throw new QuorumcastError(
      'ERR_DIVERGED',
      `the database has "${name}" up to index ${index}, but ${what}`,
      {
        hint: 'was the cluster recovered? Then it has lost messages that the database knows: see docs/clusters/guides/postgres.md',
      },
    );
  }
  if (head.ordered && reached < index)
    throw new QuorumcastError(
      'ERR_NOT_READY',
      `${member} is at index ${reached}, behind the database at ${index}`,
      {
        hint: 'wait until it has caught up, or name another member',
        retryable: true,
      },
    );
}
