// Broadcasts each row of the outbox table once. Rows are first claimed for one member, then broadcast with idempotency keys,
// and then marked as sent. A row that is claimed but not marked is "in doubt".
//
// Idempotency keys are local to one member and are lost with its disk, so a claim records which member to ask, and from which
// index to search the order. If neither can tell whether a row was broadcast, the row stays in doubt and is reported.

import { checkCall } from '../../../base/call-options.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { visible } from '../../../base/visible.ts';
import type { FeedHead } from '../../../node/calls/feed.ts';
import { pause } from '../requests/pause.ts';
import { BRIDGE_OPTIONS, Bridge, type BridgeEvent, type BridgeOptions, START } from './bridge.ts';
import type { PostgresClient, PostgresPool, Sql } from './database.ts';
import type { OrderPage } from './member.ts';
import { openTable, readPosition, requireContinuation } from './tables.ts';

/**
 * The most rows and bytes in one batch. A batch must fit into one request in base64. Each row has an idempotency key,
 * and even a member with minimal retention must remember the keys of a whole batch.
 */
const LIST_ROWS = 500;
const LIST_BYTES = 524_288;
const POLL_MS = 100;
/** The interval between checks for rows in doubt: those that were claimed for a member but not marked as sent. */
const SETTLE_MS = 2_000;
/** The error codes with which a member refuses a batch because of the contents of a row. */
const REFUSALS: readonly string[] = ['ERR_USAGE', 'ERR_PAYLOAD_TOO_LARGE', 'ERR_IDEMPOTENCY_CONFLICT'];

const OPEN = 'sent_at is null and error is null';

/**
 * Claims rows from among all visible ones, not only those after some id, because transactions may commit in another
 * order than that of their ids.
 */
const CLAIM = `
  with next as (
    select id, octet_length(payload) as bytes from quorumcast.outbox
    where sender is null and ${OPEN} and id <= $4 order by id limit ${LIST_ROWS} for no key update skip locked),
  sized as (select id, bytes, sum(bytes) over (order by id) as total, row_number() over (order by id) as n from next),
  claimed as (
    update quorumcast.outbox set sender = $1, claim = $2,
      error = case when octet_length(payload) > $3::bigint
        then 'its ' || octet_length(payload) || ' bytes are over the limit of ' || $3::bigint end
    where id = any (array (select id from sized where n = 1 or total <= ${LIST_BYTES})) returning *)
  select id::text, 'outbox-' || key as key, case when error is null then payload end as payload, error
  from claimed order by claimed.id`;

interface Row {
  readonly id: string;
  readonly key: string;
  readonly payload: Buffer;
}

/** A claim: the member to which a batch of rows was assigned, and when. */
interface Claim {
  /** The beginning of the member's public key. It changes if the member loses its disk. */
  readonly key: string | undefined;
  readonly epoch: number;
  /** An index in the total order. The messages of the claimed rows can only come after it. */
  readonly after: number;
}

/**
 * Outbox rows that were assigned to a member in one batch but never marked as sent, so that it is unknown whether they
 * were broadcast.
 */
interface List {
  readonly sender: string;
  readonly claim: string;
  readonly rows: Row[];
}

/**
 * The progress of searching the total order for a claim's rows: the last index searched, and the sequence numbers of
 * the messages found so far, which belong to the first rows.
 */
interface Search {
  index: number;
  readonly seqs: number[];
}

/** What one call has done. */
export interface OutboxReport {
  readonly sent: number;
  /** Rows that can never be broadcast. Their column `error` says why. */
  readonly refused: number;
  /** Rows for which the relay cannot tell whether they were broadcast. They are left unchanged. */
  readonly inDoubt: number;
}

/**
 * Broadcasts each row of `quorumcast.outbox` once, in the name of a member, and marks it. It creates the table. With a `Pool` it
 * outlasts a restart of the database; a `Client` must be connected, and serve nothing else meanwhile.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_DIVERGED, ERR_CONFIG, ERR_UNREACHABLE, ERR_USAGE
 */
export async function relayOutbox(
  client: PostgresClient | PostgresPool,
  options: BridgeOptions = {},
): Promise<OutboxReport> {
  checkCall('relayOutbox', options, BRIDGE_OPTIONS);
  const report = { sent: 0, refused: 0, inDoubt: 0 };
  await Bridge.run(client, options, (bridge) => {
    const relay = new Relay(bridge, report);
    return bridge.persist((progressed) => relay.run(progressed));
  });
  return report;
}

class Relay {
  readonly #bridge: Bridge;
  readonly #report: Record<keyof OutboxReport, number>;
  readonly #searches = new Map<string, Search>();
  /** The ids of the claimed rows for which the last check could not tell whether they were broadcast. */
  #unsettled: string[] = [];
  /** The highest row id that this call processes. */
  #lastId: string | undefined;

  constructor(bridge: Bridge, report: Record<keyof OutboxReport, number>) {
    this.#bridge = bridge;
    this.#report = report;
  }

  async run(progressed: () => void): Promise<void> {
    const { database, member, follows, signal } = this.#bridge;
    await openTable(this.#bridge, 'outbox', await member.order(START, 'skip'));
    const bound = follows ? '9223372036854775807' : 'coalesce(max(id), 0) from quorumcast.outbox';
    const [last] = await database.sql<{ id: string }>(`select id::text from (select ${bound}) as bound (id)`);
    this.#lastId ??= last?.id;
    for (let settledMs = Number.NEGATIVE_INFINITY; ; signal.throwIfAborted()) {
      if (performance.now() - settledMs >= SETTLE_MS) {
        await this.#settle();
        settledMs = performance.now();
      }
      const [waiting] = await database.sql(
        `select from quorumcast.outbox where sender is null and ${OPEN} and id <= $1 order by id limit 1`,
        [this.#lastId],
      );
      const isBusy = waiting !== undefined && (await this.#sendNext());
      progressed();
      if (isBusy) continue;
      if (waiting === undefined && !follows) return this.#settle();
      await pause(POLL_MS, signal);
    }
  }

  /** Fetches the member's identity and position, and checks that the cluster still has every row that was marked as sent. */
  async #head(): Promise<OrderPage> {
    const { database, member } = this.#bridge;
    const position = await readPosition(database.sql, 'outbox');
    const head = await member.order(position, 'skip');
    requireContinuation(position, head);
    return head;
  }

  /** Returns whether there was something to claim. */
  async #sendNext(): Promise<boolean> {
    const head = await this.#head();
    const { member: name, keys, payloadBytes } = head;
    const claimed = await this.#bridge.database.transaction(async (sql) => {
      const { index } = await readPosition(sql, 'outbox', 'for update');
      // Claim nothing while an earlier batch for this member is open. That keeps the rows in order, even with a second
      // relay.
      const [earlier] = await sql(
        `select from quorumcast.outbox where sender = $1 and ${OPEN} and id <> all ($2::bigint[]) limit 1`,
        [name, this.#unsettled],
      );
      if (earlier !== undefined) return [];
      await requireDurable(sql);
      const claim: Claim = {
        key: keys[name],
        epoch: head.cluster.epoch,
        after: Math.max(index, head.length),
      };
      const values = [name, JSON.stringify(claim), payloadBytes, this.#lastId];
      return sql<Row & { error: string | null }>(CLAIM, values);
    });
    for (const { id, error } of claimed) if (error !== null) this.#refused(id, error);
    await this.#send(
      claimed.filter(({ error }) => error === null),
      head,
    );
    return claimed.length > 0;
  }

  async #send(rows: readonly Row[], head: FeedHead): Promise<void> {
    const seqs = await this.#broadcast(rows, head);
    await this.#mark(
      rows.filter((_, i) => seqs[i] !== undefined),
      seqs.filter((seq) => seq !== undefined),
    );
  }

  /** Returns the number of each row's message, or undefined if it is refused. */
  async #broadcast(rows: readonly Row[], head: FeedHead): Promise<(number | undefined)[]> {
    const { database, member } = this.#bridge;
    const [first] = rows;
    if (first === undefined) return [];
    const accepted = await member
      .broadcast(rows, head.ordered ? 'ordered' : 'delivered')
      .catch((error: unknown) => {
        if (error instanceof QuorumcastError && REFUSALS.includes(error.code)) return error;
        throw error instanceof QuorumcastError ? aboutRows(error, rows) : error;
      });
    if (accepted instanceof QuorumcastError) {
      if (rows.length > 1) {
        // Bisection finds the offending rows, and preserves the order of the others.
        const early = await this.#broadcast(rows.slice(0, rows.length >> 1), head);
        return [...early, ...(await this.#broadcast(rows.slice(rows.length >> 1), head))];
      }
      // A proxy rejects a long request without asking the member, so an earlier relay may already have broadcast this
      // row. In that case the row must not be marked as refused.
      if (accepted.code === 'ERR_PAYLOAD_TOO_LARGE' && (await member.knows(first.key)))
        throw aboutRows(accepted, rows);
      const refuse = `update quorumcast.outbox set error = $2 where id = $1 and ${OPEN} returning 1`;
      const [isOurs] = await database.sql(refuse, [first.id, accepted.message]);
      if (isOurs !== undefined) this.#refused(first.id, accepted.message);
      return [undefined];
    }
    if (!accepted.delivered)
      throw new QuorumcastError(
        'ERR_TIMEOUT',
        `${head.member} has accepted ${rows.length} rows, and waits for the other members`,
        {
          hint: '`quorumcast status` shows who is missing',
          retryable: true,
        },
      );
    return accepted.messages.map(({ seq }) => seq);
  }

  /** Marks rows as sent, and stores a position in the order that lies after them. */
  async #mark(rows: readonly Row[], seqs: readonly number[]): Promise<void> {
    const { database, member, report } = this.#bridge;
    if (rows.length === 0) return;
    const { ordered, index, fingerprint, cluster } = await member.order(START, 'skip');
    const marked = await database.transaction(async (sql) => {
      const position = await readPosition(sql, 'outbox', 'for update');
      const place = ordered && index >= position.index ? { index, cursor: fingerprint } : position;
      await sql(
        "update quorumcast.position set index = $1, cursor = $2, cluster = $3, updated_at = now() where name = 'outbox'",
        [
          place.index,
          place.cursor ?? null,
          JSON.stringify(place === position && ordered ? position.cluster : cluster),
        ],
      );
      return sql(
        `update quorumcast.outbox set sent_at = now(), seq = ($2::bigint[])[array_position($1::bigint[], id)]
         where id = any ($1::bigint[]) and ${OPEN} returning 1`,
        [rows.map(({ id }) => id), seqs],
      );
    });
    this.#report.sent += marked.length;
    if (marked.length > 0) report({ event: 'sent', rows: marked.length });
  }

  #refused(id: string, message: string): void {
    this.#report.refused += 1;
    this.#bridge.report({ event: 'refused', id, message });
  }

  /** Resolves the rows that a relay left in doubt, as far as that is safe, and reports the remaining ones. */
  async #settle(): Promise<void> {
    const { database, report } = this.#bridge;
    const head = await this.#head();
    const rows = await database.sql<Row & Omit<List, 'rows'>>(
      `select id::text, 'outbox-' || key as key, payload, sender, claim::text
       from quorumcast.outbox where sender is not null and ${OPEN} order by outbox.id`,
    );
    const lists = new Map<string, List>();
    for (const row of rows) {
      const list = lists.get(row.sender + row.claim) ?? { sender: row.sender, claim: row.claim, rows: [] };
      lists.set(row.sender + row.claim, list);
      list.rows.push(row);
    }
    for (const name of this.#searches.keys()) if (!lists.has(name)) this.#searches.delete(name);
    const unsettled: List[] = [];
    for (const list of lists.values()) if (!(await this.#settleList(list, head))) unsettled.push(list);
    // Report only batches that were already in doubt at the previous check. A batch that another relay is sending right
    // now will be marked as sent before the next check.
    const stuck = unsettled.filter((list) => this.#unsettled.includes((list.rows[0] as Row).id));
    const count = stuck.flatMap((list) => list.rows).length;
    if (count !== this.#report.inDoubt) for (const list of stuck) report(doubtOf(list, head));
    this.#report.inDoubt = count;
    this.#unsettled = unsettled.flatMap((list) => list.rows.map(({ id }) => id));
  }

  /**
   * Tries to find out whether a claim's rows were broadcast, and sends, marks or releases them accordingly. Returns
   * false if it cannot tell.
   */
  async #settleList(list: List, head: FeedHead): Promise<boolean> {
    const { database, member } = this.#bridge;
    const { sender, rows } = list;
    const { key, epoch, after }: Claim = JSON.parse(list.claim) ?? {};
    const isMember = key === head.keys[sender];
    // A member remembers an idempotency key at least as long as it keeps the message.
    const isKept = isMember && head.first <= after + 1;
    if (sender === head.member && (isKept || (await member.knows((rows[0] as Row).key)))) {
      await this.#send(rows, head);
      return true;
    }
    if (!head.ordered || !Number.isSafeInteger(after)) return false;
    const { index, seqs } = await this.#search(list, after, head.length);
    if (seqs.length < rows.length) {
      if (isMember || head.cluster.epoch <= epoch || index < head.length) return false;
      // That member has left or lost its disk, so it can no longer broadcast the rows that it was given.
      await database.sql(
        `update quorumcast.outbox set sender = null, claim = null where id = any ($1::bigint[]) and claim = $2 and ${OPEN}`,
        [rows.slice(seqs.length).map(({ id }) => id), list.claim],
      );
    }
    await this.#mark(rows.slice(0, seqs.length), seqs);
    return true;
  }

  /** Searches the messages that the sender had ordered since the claim for the payloads of the rows, in sequence. Stops at a gap. */
  async #search({ sender, claim, rows }: List, after: number, end: number): Promise<Search> {
    const search = this.#searches.get(sender + claim) ?? { index: after, seqs: [] };
    this.#searches.set(sender + claim, search);
    while (search.seqs.length < rows.length && search.index < end) {
      const { index, runs, payloads } = await this.#bridge.member.order({
        index: search.index,
        cursor: undefined,
      });
      if (index === search.index) break;
      let at = 0;
      for (const run of runs)
        for (const [i, length] of run.lengths.entries()) {
          const next = run.sender === sender ? rows[search.seqs.length] : undefined;
          if (next?.payload.equals(payloads.subarray(at, at + length))) search.seqs.push(run.seq + i);
          at += length;
        }
      search.index = index;
    }
    return search;
  }
}

/** The claim must be durable: if a database crash undid it, the rows could be claimed again for another member. */
async function requireDurable(sql: Sql): Promise<void> {
  await sql(
    "select set_config('synchronous_commit', 'on', true) where current_setting('synchronous_commit') = 'off'",
  );
}

/** Adds the row ids to an error that blocks these rows and all later ones. */
function aboutRows(
  { code, message, hint, retryable }: QuorumcastError,
  rows: readonly Row[],
): QuorumcastError {
  const which = rows.length === 1 ? `row ${rows[0]?.id}` : `rows ${rows[0]?.id} to ${rows.at(-1)?.id}`;
  return new QuorumcastError(code, `${which} of the outbox: ${message}`, {
    hint,
    retryable,
    definite: false,
  });
}

function doubtOf({ sender, rows }: List, { member }: FeedHead): BridgeEvent {
  const name = visible(sender);
  const remedy =
    sender === member ? `${name} no longer has the messages of that time` : `run a relay at ${name} once`;
  return {
    event: 'waiting',
    code: 'ERR_NOT_READY',
    message: `${rows.length} rows from id ${rows[0]?.id} on were given to ${name}, and may or may not have been broadcast`,
    hint: `${remedy}; see "Rows in doubt" in docs/clusters/guides/postgres.md`,
  };
}
