// The routes for programs that keep a copy of the order or of a state, such as the sink for PostgreSQL.

import { createHash } from 'node:crypto';
import { toHex } from '../../../../base/bytes.ts';
import { notBegun } from '../../../../host/platform/errors.ts';
import { sharedPayloads } from '../../../../node/calls/deliveries.ts';
import {
  FEED_FORMAT,
  type FeedHead,
  type OrderPageHead,
  type StateChanges,
} from '../../../../node/calls/feed.ts';
import type { MachineHandle } from '../../../machine/api/handle.ts';
import type { ClusterNode } from '../../../member/epochs/internals.ts';
import { isLack } from '../../../member/sync/record-download.ts';
import { Deadline } from '../deadline.ts';
import { duration, flag, optional, whole } from '../fields.ts';
import { MACHINE, machineOf, within } from '../machine-access.ts';
import { type HttpConnection, route } from '../route.ts';
import { sliced } from '../sliced.ts';
import { boundedJson, respondText } from '../state-json.ts';

const BYTES = 'application/octet-stream';
/** A page ends with the batch that reaches this many bytes. Each message counts as its length plus `MESSAGE_BYTES`. */
const PAGE_BYTES = 2_097_152;
const MESSAGE_BYTES = 64;
const KEY_BYTES_SHOWN = 8;
/** The longest wait for a state to be saved. */
const STATE_TIMEOUT_MS = 60_000;

/** The timeout for reading messages that this member's log lacks. It is long, because peers may have to be asked. */
const RECORDED_TIMEOUT_MS = 50_000;
const RECORDED_MAX = 256;

type Page = Pick<OrderPageHead, 'runs'> & { readonly payloads: readonly Uint8Array[] };

const NOTHING: Page = { runs: [], payloads: [] };

const WAIT = duration('how long to wait while there is nothing new', 30_000, '0s');

const JSON_PAGE = {
  200: {
    description: 'One page: docs/clusters/reference/http.md',
    content: { 'application/json': 'object' },
  },
} as const;

const orderFeed = route({
  method: 'GET',
  path: '/v1/feeds/order',
  operationId: 'getOrderFeed',
  summary: 'Ordered messages in bulk, for a program that keeps a copy of them',
  description:
    'A page has no messages if the index after `after` is not available here: compare `first` and `length`.',
  parameters: {
    query: {
      after: whole('the last index that the copy has', 0, Number.MAX_SAFE_INTEGER, 0),
      fingerprint: optional(
        'the fingerprint of the page that ended at `after`',
        /^[rm][0-9a-f]{64}$/,
        `r${'0'.repeat(64)}`,
      ),
      skip: flag('whether to go to the end of the order, without any messages'),
      wait: WAIT,
    },
  },
  answers: {
    200: {
      description: 'A line of JSON, and the payloads: docs/clusters/reference/http.md',
      content: { [BYTES]: 'bytes' },
    },
  },
  problems: [410, 504],
  handle: async (call) => {
    const node = call.api.node as ClusterNode;
    const { after, fingerprint, skip, wait } = call.query;
    const { ordered, first, length } = headOf(node);
    const isInside = ordered && after <= length;
    const own = isInside && fingerprint ? await fingerprintAt(node, after, fingerprint[0]) : undefined;
    const matches = own === undefined ? undefined : own === fingerprint;
    const read = after >= first - 1 ? pageAfter : recordedAfter;
    const { runs, payloads } =
      isInside && !skip && matches !== false ? await read(call, node, after, wait) : NOTHING;
    const head = headOf(node);
    const index = skip ? head.length : after + payloads.length;
    const isNew = ordered && (skip || index > after);
    const last = isNew
      ? ((await fingerprintAt(node, index, 'r')) ?? (await fingerprintAt(node, index, 'm')))
      : own;
    const line: OrderPageHead = { ...head, matches, index, fingerprint: last, runs };
    const body = Buffer.concat([Buffer.from(`${JSON.stringify(line)}\n`), ...payloads]);
    call.share.left(body.length);
    return sliced(body, { headers: { 'Content-Type': BYTES }, left: call.share.left });
  },
});

const stateFeed = route({
  method: 'GET',
  path: '/v1/machines/{machine}/feed',
  operationId: 'getStateFeed',
  summary: 'The keys that have changed, for a program that keeps a copy of the state',
  description: 'Without a cursor, or with one that this member does not know, the pages begin with all keys.',
  parameters: {
    path: { machine: MACHINE },
    query: {
      cursor: optional('the cursor of the previous page', /^[0-9a-f.]{1,1100}$/, '0'),
      current: flag('whether the page must include all that this member has applied'),
      wait: WAIT,
    },
  },
  answers: JSON_PAGE,
  problems: [404, 422, 504],
  handle: (call) => {
    const machine = machineOf(call.api, call.path.machine) as MachineHandle;
    const { cursor, current, wait } = call.query;
    return respondPage(call, wait, async (signals) => {
      const page = await machine.changes(cursor, { current, ...signals });
      return 'object' in page ? objectPage(page.index, page.object, cursor) : page;
    });
  },
});

const historyFeed = route({
  method: 'GET',
  path: '/v1/machines/{machine}/history',
  operationId: 'getHistoryFeed',
  summary: 'Commands with their outcomes and events, for a program that keeps a copy of them',
  description: 'A page with `gap` skips outcomes that this member does not have.',
  parameters: {
    path: { machine: MACHINE },
    query: {
      after: whole('the index of the previous page', 0, Number.MAX_SAFE_INTEGER, 0),
      cursor: optional('the cursor of the previous page', /^\d{1,15}\.\d{1,15}(\.[0-9a-f]{64})?$/, '0.0'),
      current: flag('whether a quorum must sign, within `wait`, all that this member has applied'),
      wait: WAIT,
    },
  },
  answers: JSON_PAGE,
  problems: [404, 504],
  handle: (call) => {
    const machine = machineOf(call.api, call.path.machine) as MachineHandle;
    const { wait, after, cursor, current } = call.query;
    return respondPage(call, wait, (signals) => machine.history({ after, cursor, current, ...signals }));
  },
});

export const FEEDS = [orderFeed, stateFeed, historyFeed];

/** Responds with the feed header and one page of a machine. `patience` fires after `waitMs`. */
function respondPage(
  call: HttpConnection,
  waitMs: number,
  read: (signals: { signal: AbortSignal; patience: AbortSignal }) => Promise<object>,
): Promise<Response> {
  return within(call, STATE_TIMEOUT_MS, async (signal) => {
    const patience = new Deadline([signal], waitMs);
    try {
      const page = await read({ signal, patience: patience.signal });
      return respondText(call, JSON.stringify({ ...headOf(call.api.node as ClusterNode), ...page }));
    } finally {
      patience.release();
    }
  });
}

/** @throws QuorumcastError ERR_CLOSED while the member waits for its first epoch, or for its place in the order */
function headOf(node: ClusterNode): FeedHead {
  const log = node.hasBegun ? node.readers.order?.store.log : undefined;
  if (!node.hasBegun || log?.begun === false) throw notBegun(node.status().reasons);
  const { name, epoch, digest, previous, record, members, ordered, limits } = node.current.definition;
  return {
    format: FEED_FORMAT,
    cluster: {
      name,
      epoch,
      digest: toHex(digest),
      previous: previous && toHex(previous),
      origin: record?.origin,
    },
    member: node.name,
    keys: Object.fromEntries(
      members.map((one) => [one.name, toHex(one.publicKey.subarray(0, KEY_BYTES_SHOWN))]),
    ),
    payloadBytes: limits.payloadBytes,
    ordered,
    first: firstOf(node),
    length: log?.length ?? node.store.deliveredCount,
    ...(node.recoveries.length > 0 && { recoveries: node.recoveries }),
  };
}

/** A node without a data directory still knows the indexes of messages that it has dropped, so its first message is searched for. */
function firstOf({ readers, store, dataDir }: ClusterNode): number {
  const log = readers.order?.store.log;
  if (log === undefined) return store.firstNumber;
  if (dataDir !== undefined || store.firstNumber <= 1) return log.first;
  let [low, high] = [log.first - 1, log.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (middle > 0 && log.floorAt(middle) >= store.firstNumber) high = middle;
    else low = middle + 1;
  }
  return low + 1;
}

/**
 * The fingerprint of the order at an index. Kind `r` is the root of the record, which covers all messages up to the index.
 * Kind `m` covers only the last message, and is used without a record. Undefined if this member lacks the data.
 */
async function fingerprintAt(node: ClusterNode, index: number, kind = 'r'): Promise<string | undefined> {
  const { record } = node;
  try {
    if (kind === 'r') {
      const size = index + 1 - (record?.firstIndex ?? index + 1);
      if (record === undefined || size < 1 || size > record.log.size) return undefined;
      return `r${toHex(await record.log.rootAt(size))}`;
    }
    if (index < headOf(node).first) return undefined;
    const from = node.readers.ordered.cursorAt(index - 1);
    for await (const { senderName, seq, digest } of node.ordered({ from }))
      return `m${createHash('sha256').update(`${senderName} ${seq} ${digest}`).digest('hex')}`;
  } catch (error) {
    if (!isLack(error)) throw error;
  }
  return undefined;
}

async function pageAfter(
  { api, gone, share }: HttpConnection,
  node: ClusterNode,
  after: number,
  waitMs: number,
): Promise<Page> {
  const runs: OrderPageHead['runs'][number][] = [];
  const payloads: Uint8Array[] = [];
  const isThere = (): boolean => after + payloads.length < (node.readers.order?.store.log.length ?? 0);
  if (!isThere() && waitMs === 0) return NOTHING;
  const deadline = new Deadline([gone, api.closing], isThere() ? undefined : waitMs);
  try {
    let bytes = 0;
    const from = node.readers.ordered.cursorAt(after);
    for await (const batch of node.orderedBatches({ from, signal: deadline.signal })) {
      deadline.stopClock();
      // Reserve memory only once there are messages: a request that is merely waiting must not keep memory from the
      // others.
      if (runs.length === 0 && isThere()) await share.reserve(PAGE_BYTES);
      const shared = sharedPayloads(batch);
      const lengths = shared.map(({ length }) => length);
      runs.push({ sender: batch.senderName, seq: batch.firstSeq, lengths });
      for (const payload of shared) payloads.push(payload);
      bytes += lengths.reduce((sum, length) => sum + length + MESSAGE_BYTES, 0);
      if (bytes >= PAGE_BYTES || !isThere()) break;
    }
  } finally {
    deadline.release();
  }
  return { runs, payloads };
}

/**
 * Reads a page of messages that this member's log lacks, as after a recovery or at a member that joined later. They
 * come from the archive or a peer, and are verified against the record.
 */
async function recordedAfter(call: HttpConnection, node: ClusterNode, after: number): Promise<Page> {
  if (node.record === undefined) return NOTHING;
  const messages = await within(call, RECORDED_TIMEOUT_MS, (signal) =>
    node.recorded(after + 1, { limit: RECORDED_MAX, signal }).catch((error: unknown) => {
      if (isLack(error)) return [];
      throw error;
    }),
  );
  return {
    runs: messages.map(({ senderName, seq, payload }) => ({
      sender: senderName,
      seq,
      lengths: [payload.length],
    })),
    payloads: messages.map(({ payload }) => payload),
  };
}

/**
 * The state of a plain-object machine is sent as the value of the empty key.
 * @throws HttpProblem 422 if it is too long, or not valid JSON
 */
function objectPage(index: number, object: unknown, before: string | undefined): StateChanges {
  const cursor = String(index);
  if (cursor === before) return { index, cursor, complete: true, entries: [] };
  const json = boundedJson([object]).slice(1, -1);
  return { index, cursor, complete: true, range: { after: null, through: null }, entries: [[[], json]] };
}
