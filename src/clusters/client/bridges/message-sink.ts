import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { pause } from '../requests/pause.ts';
import { type Bridge, START } from './bridge.ts';
import { byteaArray, type Sql } from './database.ts';
import type { OrderPage } from './member.ts';
import {
  fileOf,
  MOVE,
  moveValues,
  newConsumer,
  openTable,
  type Position,
  readPosition,
  requireContinuation,
  timelineOf,
} from './tables.ts';

/** The interval between acknowledgements. Each costs the member a disk write, and is only needed for retention. */
const ACKNOWLEDGE_MS = 1_000;
/** A sink that has caught up waits this long to batch messages, because each transaction has a fixed cost. */
const GATHER_MS = 20;
/**
 * A connection pool may hide a database failover, so even a sink that writes without errors rechecks its stored
 * position this often.
 */
const CHECK_MS = 10_000;

/**
 * Inserts a page of messages. It is one SQL statement, so the rows are written if and only if the position moves, and
 * only if the table still has the storage file $10, which shows that it was not truncated since the last check.
 */
const WRITE = `
  with moved as (${MOVE} and ${fileOf('messages')} = $10 returning 1),
  written as (
    insert into quorumcast.messages (index, sender, seq, payload)
    select $2 + n, sender, seq, payload
    from unnest($7::text[], $8::bigint[], $9::bytea[]) with ordinality as page (sender, seq, payload, n)
    where exists (select from moved))
  select from moved`;

/** Copies the order into `quorumcast.messages`. Without the option `follow`, resolves to the last index copied. */
export function sinkMessages(bridge: Bridge, skipGap: boolean): Promise<number> {
  const { database, member, follows } = bridge;
  let end: number | undefined;
  let maySkip = skipGap;
  let hasWarned = false;
  let isStart = true;
  let checkedMs = 0;
  let acknowledged = { index: 0, atMs: Number.NEGATIVE_INFINITY };

  const acknowledge = async ({ consumer, index }: Position, isDue: boolean): Promise<void> => {
    if (index === acknowledged.index || (!isDue && performance.now() - acknowledged.atMs < ACKNOWLEDGE_MS))
      return;
    acknowledged = { index, atMs: performance.now() };
    // A failed acknowledgement is harmless, because the next one covers it. The member may have dropped that message,
    // or another sink may be acknowledging right now. Only a lack of permission is reported.
    await member.acknowledge(consumer, index).catch((error: unknown) => {
      const isForbidden =
        error instanceof QuorumcastError && ['ERR_FORBIDDEN', 'ERR_CONFIG'].includes(error.code);
      if (!isForbidden || hasWarned) return;
      hasWarned = true;
      const message = `the member keeps no messages for this sink, which cannot acknowledge: ${error.message}`;
      bridge.report({ event: 'warning', message, hint: error.hint });
    });
  };

  /**
   * Stores the PostgreSQL timeline with the position. A timeline that changes while the sink runs means a failover. One
   * that differs when the sink starts may mean a copy of the server's files, so the sink takes a new consumer name.
   */
  const noteTimeline = async (sql: Sql): Promise<Position> => {
    const stored = await readPosition(sql, 'messages');
    const timeline = await timelineOf(sql);
    const known = stored.notes.timeline;
    if (timeline === undefined || timeline === known) return stored;
    const isCopy = isStart && known !== undefined;
    await sql(
      `update quorumcast.position set cluster = jsonb_set(cluster, '{notes}', $1) ${isCopy ? ', consumer = default' : ''} where name = 'messages'`,
      [JSON.stringify({ ...stored.notes, timeline })],
    );
    if (isCopy) bridge.report(newConsumer(stored.consumer));
    return readPosition(sql, 'messages');
  };

  /**
   * Reads the stored position. If the table was truncated or restored since the position was written, checks that the
   * table still has the rows up to that position.
   */
  const checkedPosition = (): Promise<Position> =>
    database.transaction(async (sql) => {
      checkedMs = performance.now();
      const stored = await noteTimeline(sql);
      const [{ file = '', last = '0' } = {}] = await sql<{ file: string; last: string }>(
        `select ${fileOf('messages')} as file, coalesce(max(index), 0)::text as last from quorumcast.messages`,
      );
      if (file === stored.notes.file) return stored;
      if (Number(last) < stored.index) {
        if (!maySkip) throw truncated(stored, Number(last));
        bridge.report({ event: 'skipped', from: Number(last) + 1, to: stored.index });
      }
      const checked = { ...stored, notes: { ...stored.notes, file } };
      await sql(MOVE, moveValues(stored, checked));
      return checked;
    });

  return bridge.persist(async (progressed) => {
    const head = await member.order(START, 'skip');
    if (!head.ordered) throw unordered();
    end ??= follows ? Number.POSITIVE_INFINITY : head.length;
    await openTable(bridge, 'messages', head);
    let position = await checkedPosition();
    isStart = false;
    /** The next page is fetched while the database writes this one. */
    let ahead: { readonly of: Position; readonly page: Promise<OrderPage> } | undefined;
    for (let isIdle = false; ; ) {
      const page: OrderPage = await (ahead?.of === position
        ? ahead.page
        : member.order(position, isIdle ? 'wait' : undefined));
      ahead = undefined;
      requireContinuation(position, page);
      const isGap = page.first > position.index + 1 && page.index === position.index;
      if (isGap || page.index === position.index) {
        // Another sink may have written what is missing, or the database may have been restored to an earlier time.
        position = await checkedPosition();
        if (position.index !== page.index) continue;
        if (isGap && !maySkip) throw gap(position, page);
      }
      const moved = isGap
        ? { index: page.first - 1, cursor: undefined }
        : { index: page.index, cursor: page.fingerprint };
      const next: Position = { ...position, ...moved, cluster: page.cluster };
      if (next.index > position.index) {
        if (next.index < Math.min(page.length, end)) ahead = { of: next, page: member.order(next) };
        ahead?.page.catch(() => undefined);
        const [isOurs] = await database.sql(WRITE, [
          ...moveValues(position, next),
          ...columnsOf(page),
          position.notes.file,
        ]);
        if (isOurs !== undefined && isGap)
          bridge.report({ event: 'skipped', from: position.index + 1, to: next.index });
        else if (isOurs !== undefined)
          bridge.report({ event: 'messages', index: next.index, rows: next.index - position.index });
        position = isOurs === undefined ? await checkedPosition() : next;
      }
      maySkip &&= isGap;
      progressed();
      const isDone = position.index >= end;
      await acknowledge(position, isDone);
      if (isDone) return position.index;
      isIdle = position.index >= page.length;
      if (isIdle && performance.now() - checkedMs > CHECK_MS) position = await checkedPosition();
      if (isIdle) await pause(GATHER_MS, bridge.signal);
    }
  });
}

function columnsOf({ runs, payloads }: OrderPage): unknown[] {
  return [
    runs.flatMap(({ sender, lengths }) => lengths.map(() => sender)),
    `{${runs.flatMap(({ seq, lengths }) => lengths.map((_, i) => Number(seq) + i)).join()}}`,
    byteaArray(
      payloads,
      runs.flatMap(({ lengths }) => lengths),
    ),
  ];
}

function gap({ index }: Position, { member, first }: OrderPage): QuorumcastError {
  return new QuorumcastError(
    'ERR_GAP',
    `a gap: the database needs the messages ${index + 1} to ${first - 1}, and ${member} does not have them`,
    {
      hint: 'name a member that still has them, or skip them permanently with --skip-gap',
    },
  );
}

function truncated({ index }: Position, last: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_GAP',
    `quorumcast.messages lacks the messages ${last + 1} to ${index}, which it once had: it was truncated, or restored without them`,
    {
      hint: `copy them again after "update quorumcast.position set index = ${last}, cursor = null where name = 'messages'", or skip them with --skip-gap`,
    },
  );
}

function unordered(): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', 'this cluster has no total order of messages', {
    hint: 'a sink needs one: `quorumcast cluster init --ordered`, or `quorumcast dev --ordered`',
  });
}
