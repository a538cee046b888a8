import { assert } from '../../../../base/assert.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import type { Consumers } from '../../../../node/calls/consumers.ts';
import { numberInOwn, numberOf, positionOf } from '../../../../node/calls/cursors.ts';
import { passesEarlier, readerState } from '../../../../node/calls/deliveries.ts';
import { noOrder } from '../../../../node/calls/publisher.ts';
import type {
  DeliveriesOptions,
  Delivery,
  DeliveryGap,
  OrderedDelivery,
  OrderView,
  QuorumcastNode,
} from '../../../host/options/api.ts';
import type { ClusterNode } from '../../../member/epochs/internals.ts';
import { Deadline } from '../deadline.ts';
import { serverSentEvent } from '../event-hub.ts';
import { duration, optional, required, whole } from '../fields.ts';
import { type HttpConnection, jsonResponse, respond, route } from '../route.ts';
import { EVENT_STREAM, roomyReader, streamed } from '../stream.ts';
import { begunStatus, deliveryView, orderedView } from '../views.ts';

const NDJSON = 'application/x-ndjson';
const FROM = 'where to begin: `start`, `now`, or a cursor: the deliveries after it';
const CONSUMER_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
/**
 * The consumer names of the PostgreSQL sink. Its cursors are plain indexes, and are not checked against disaster
 * recoveries, because the sink has already compared a fingerprint of the order.
 */
const SINK_CONSUMER = /^postgres-[0-9a-f]{8}$/;

/** The name of a consumer in a path. */
export const CONSUMER = required('the durable name', CONSUMER_NAME, 'ledger');
/** Lines are sent in chunks of about this many characters. */
const CHUNK_CHARS = 65_536;
const LIMIT_MAX = 1_000_000;

/** A readable sequence of a node: its own deliveries, or the total order. */
interface Sequence {
  /** First letter of its cursors. */
  readonly letter: string;
  readonly count: (node: QuorumcastNode) => number;
  /** The lowest available number. */
  readonly first: (node: QuorumcastNode) => number;
  /** Opens a reader, and converts each delivery to JSON. */
  readonly read: (node: QuorumcastNode, options: DeliveriesOptions) => AsyncIterableIterator<Delivery>;
  readonly view: (delivery: Delivery) => object;
}

const DELIVERED: Sequence = {
  letter: 'd',
  count: (node) => node.status().delivered,
  first: (node) => node.status().storage.first,
  read: (node, options) => node.deliveries(options),
  view: deliveryView,
};

const ORDERED: Sequence = {
  letter: 'o',
  count: (node) => orderOf(node).ordered,
  first: (node) => orderOf(node).first ?? 1,
  read: (node, options) => node.ordered(options),
  view: (delivery) => orderedView(delivery as OrderedDelivery),
};

/** @throws QuorumcastError ERR_USAGE if the cluster has no total order */
function orderOf(node: QuorumcastNode): OrderView {
  const { order } = begunStatus(node);
  if (order === undefined) throw noOrder();
  return order;
}

function readersOf(node: QuorumcastNode, sequence: Sequence): Consumers {
  const { readers } = node as ClusterNode;
  return sequence === ORDERED ? readers.ordered : readers.deliveries;
}

function cursorAt(node: QuorumcastNode, sequence: Sequence, number: number): string {
  return readersOf(node, sequence).cursorAt(number);
}

const ENDS_NOW = 'Ends at the newest delivery. Continue with the cursor of the last line.';
const WITH_CONSUMER =
  'With `consumer` it begins where that consumer was acknowledged last; reading alone does not move it. A consumer without a position needs `from` once earlier messages are gone.';
const LIST = {
  query: {
    from: optional(FROM, /^[A-Za-z0-9_-]{1,80}$/, 'start'),
    limit: whole('the maximum number of deliveries in one response', 1, LIMIT_MAX, 1_000),
    consumer: optional('a durable name to read under', CONSUMER_NAME, 'ledger'),
    wait: duration('how long to wait while there is nothing', 60_000, '0s'),
  },
};

export const deliveries = route({
  method: 'GET',
  path: '/v1/deliveries',
  operationId: 'getDeliveries',
  summary: 'Delivered messages, one JSON object per line',
  description: [
    ENDS_NOW,
    'A line `{"gap": {sender, senderName, from, to}}` marks messages that were skipped and will never be delivered.',
    WITH_CONSUMER,
  ].join(' '),
  parameters: LIST,
  answers: {
    200: {
      description: 'Deliveries in the order of this node',
      content: { [NDJSON]: ['Delivery', 'DeliveryGap'] },
    },
  },
  problems: [409, 410],
  handle: (call) => list(call, DELIVERED, call.query),
});

export const ordered = route({
  method: 'GET',
  path: '/v1/ordered',
  operationId: 'getOrdered',
  summary: 'All messages in one order, the same at every member, one JSON object per line',
  description: `${ENDS_NOW} ${WITH_CONSUMER} A cluster that has no such order answers 400.`,
  parameters: LIST,
  answers: {
    200: { description: 'Messages with their indexes', content: { [NDJSON]: 'OrderedDelivery' } },
  },
  problems: [409, 410],
  handle: (call) => list(call, ORDERED, call.query),
});

interface ListQuery {
  readonly from: string | undefined;
  readonly limit: number;
  readonly consumer: string | undefined;
  readonly wait: number;
}

function list(
  call: HttpConnection,
  sequence: Sequence,
  { from, limit, consumer, wait }: ListQuery,
): Response {
  return streamed(call, {
    contentType: NDJSON,
    open: (signal) => {
      const options = {
        ...(from === undefined ? {} : { from }),
        ...(consumer === undefined ? {} : { consumer }),
      };
      return linesOf(call, sequence, options, { limit, waitMs: wait, signal });
    },
  });
}

/**
 * The existing deliveries from a position on, as lines. Opens its reader immediately, so that errors are thrown before the
 * response begins.
 */
function linesOf(
  call: HttpConnection,
  sequence: Sequence,
  options: DeliveriesOptions,
  { limit, waitMs, signal }: { limit: number; waitMs: number; signal: AbortSignal },
): AsyncIterator<string> {
  const { node } = call.api;
  const before = sequence.count(node);
  const start = placeOf(node, sequence, options);
  const isResumed = options.consumer !== undefined && options.from === undefined;
  const isEmpty = start >= before && waitMs === 0;
  // A member that is still joining has no cursors yet.
  if (isEmpty && options.consumer === undefined) return nothing();
  const placed = isResumed ? options : { ...options, from: cursorAt(node, sequence, start) };
  if (isEmpty) {
    // Open and close a reader, to get the error if another reader is using this consumer name.
    void sequence.read(node, placed).return?.();
    return nothing();
  }
  const deadline = new Deadline([signal], waitMs);
  if (start < before) deadline.stopClock();
  const gaps: DeliveryGap[] = [];
  const reader = sequence.read(node, {
    ...placed,
    onGap: (gap) => gaps.push(gap),
    signal: deadline.signal,
  });
  return new DeliveryLines(roomyReader(call, reader), deadline, limit, {
    end: () => sequence.count(node),
    view: sequence.view,
    gaps,
  });
}

/** Deliveries as lines of JSON, joined in chunks. Ends at the last delivery that existed when the first one was read. */
class DeliveryLines implements AsyncIterator<string> {
  readonly #reader: AsyncIterableIterator<Delivery>;
  readonly #deadline: Deadline;
  readonly #view: (delivery: Delivery) => object;
  /** Returns the number of the newest delivery. */
  readonly #endNow: () => number;
  /** Ranges of skipped messages that have not been written to the response yet. */
  readonly #gaps: DeliveryGap[];
  #left: number;
  #end: number | undefined;

  constructor(
    reader: AsyncIterableIterator<Delivery>,
    deadline: Deadline,
    limit: number,
    about: {
      readonly end: () => number;
      readonly view: (delivery: Delivery) => object;
      readonly gaps: DeliveryGap[];
    },
  ) {
    this.#gaps = about.gaps;
    this.#view = about.view;
    this.#endNow = about.end;
    this.#reader = reader;
    this.#deadline = deadline;
    this.#left = limit;
  }

  async next(): Promise<IteratorResult<string>> {
    let lines = '';
    while (this.#left > 0 && lines.length < CHUNK_CHARS) {
      const { value, done } = await this.#reader.next();
      for (const gap of this.#gaps.splice(0)) lines += `${JSON.stringify({ gap })}\n`;
      if (done === true) break;
      this.#deadline.stopClock();
      this.#end ??= this.#endNow();
      lines += `${JSON.stringify(this.#view(value))}\n`;
      this.#left -= 1;
      if (numberInOwn(value.cursor) >= this.#end) this.#left = 0;
    }
    return lines === '' ? { done: true, value: undefined } : { done: false, value: lines };
  }

  async return(): Promise<IteratorResult<string>> {
    this.#deadline.release();
    await this.#reader.return?.();
    return { done: true, value: undefined };
  }
}

async function* nothing(): AsyncGenerator<string> {}

/**
 * The number of the delivery after which to begin.
 * @throws QuorumcastError ERR_CURSOR, ERR_RETENTION before the response begins, since a client that is disconnected later
 * would only repeat its request
 */
function placeOf(node: QuorumcastNode, sequence: Sequence, { from, consumer }: DeliveriesOptions): number {
  const { letter } = sequence;
  const [delivered, first] = [sequence.count(node), sequence.first(node)];
  const known =
    consumer === undefined
      ? undefined
      : node.consumers().find(({ name, cursor }) => name === consumer && cursor.startsWith(letter));
  const left = from ?? known?.cursor ?? 'start';
  if (left === 'start') return first - 1;
  const place =
    left === 'now'
      ? delivered
      : positionOf(readersOf(node, sequence).untagged(left), delivered, letter, node.status().recoveries);
  if (place >= first - 1) return place;
  throw dropped(`deliveries after ${left} have been dropped`, cursorAt(node, sequence, first));
}

function dropped(message: string, first: string): QuorumcastError {
  return new QuorumcastError('ERR_RETENTION', message, {
    hint: `begin with from=start, at the oldest one that is left: ${first}`,
  });
}

const STREAM = {
  query: { from: optional(FROM, /^[A-Za-z0-9_-]{1,80}$/, 'start') },
  header: {
    'Last-Event-ID': optional('the cursor of the last event seen', /^[A-Za-z0-9_-]{0,80}$/, 'd17'),
  },
};

export const deliveriesStream = route({
  method: 'GET',
  path: '/v1/deliveries/stream',
  operationId: 'streamDeliveries',
  summary: 'Past and future deliveries, as server-sent events',
  description: [
    'Events are called `delivery`; their id is the cursor, so that a client that reconnects with `Last-Event-ID`',
    'misses none and gets none twice. An event `gap` reports messages that were skipped and will never be delivered. An event `problem` gives the reason if the node ends the stream.',
  ].join(' '),
  parameters: STREAM,
  answers: { 200: { description: 'Events', content: { 'text/event-stream': 'text' } } },
  problems: [410, 503],
  handle: (call) => follow(call, DELIVERED, call.query.from, call.header['Last-Event-ID']),
});

export const orderedStream = route({
  method: 'GET',
  path: '/v1/ordered/stream',
  operationId: 'streamOrdered',
  summary: 'All messages in one order, as server-sent events',
  description:
    'As `/v1/deliveries/stream`, the same at every member. A cluster that has no such order answers 400.',
  parameters: STREAM,
  answers: { 200: { description: 'Events', content: { 'text/event-stream': 'text' } } },
  problems: [410, 503],
  handle: (call) => follow(call, ORDERED, call.query.from, call.header['Last-Event-ID']),
});

function follow(
  call: HttpConnection,
  sequence: Sequence,
  first: string | undefined,
  lastId: string | undefined,
): Response {
  const { node } = call.api;
  // A Last-Event-ID from an earlier release may lack the member's name. Only the URL's cursor then shows a wrong member.
  if (first !== undefined) readersOf(node, sequence).untagged(first);
  const from = lastId || first;
  const start = cursorAt(node, sequence, placeOf(node, sequence, from === undefined ? {} : { from }));
  return streamed(call, {
    ...EVENT_STREAM,
    // An id without data: a client that is disconnected before the first delivery resumes here.
    opening: `retry: 1000\nid: ${start}\n\n`,
    open: (signal) => {
      const gaps: DeliveryGap[] = [];
      const onGap = (gap: DeliveryGap): number => gaps.push(gap);
      const reader = roomyReader(call, sequence.read(node, { from: start, signal, onGap }));
      return eventsOf(reader, gaps, (delivery) =>
        serverSentEvent('delivery', sequence.view(delivery), delivery.cursor),
      );
    },
  });
}

/**
 * Converts deliveries into server-sent events. The reader fills `gaps` with the ranges of skipped messages that precede
 * its latest delivery.
 */
function eventsOf(
  reader: AsyncIterableIterator<Delivery>,
  gaps: DeliveryGap[],
  event: (delivery: Delivery) => string,
): AsyncIterator<string> {
  return {
    async next() {
      const { value, done } = await reader.next();
      const missing = gaps.splice(0).map((gap) => serverSentEvent('gap', gap));
      if (done === true) return { done, value: undefined };
      return { done: false, value: [...missing, event(value)].join('') };
    },
    async return() {
      await reader.return?.();
      return { done: true, value: undefined };
    },
  };
}

/** The position of a consumer; 0 if it has none. */
function acknowledgedBy(node: QuorumcastNode, { letter }: Sequence, consumer: string): number {
  const known = node.consumers().find(({ name, cursor }) => name === consumer && cursor.startsWith(letter));
  return known === undefined ? 0 : numberInOwn(known.cursor);
}

export const acknowledge = route({
  method: 'POST',
  path: '/v1/consumers/{consumer}/ack',
  operationId: 'acknowledge',
  summary: 'Durably moves a consumer past a delivery',
  parameters: {
    path: { consumer: CONSUMER },
    query: {
      cursor: required('the cursor of the last processed delivery', /^[A-Za-z0-9_-]{1,80}$/, 'd17'),
      cumulative: optional('true acknowledges all earlier deliveries too', /^(?:true|false)$/, 'true'),
    },
  },
  answers: { 200: jsonResponse('Acknowledged', 'The consumer has acknowledged this delivery') },
  problems: [404, 409, 410],
  handle: async ({ api: { node }, path: { consumer }, query }) => {
    const sequence = query.cursor.startsWith(ORDERED.letter) ? ORDERED : DELIVERED;
    const cursor = readersOf(node, sequence).untagged(query.cursor);
    const count = sequence.count(node);
    if (!SINK_CONSUMER.test(consumer)) positionOf(cursor, count, sequence.letter, node.status().recoveries);
    const number = numberOf(cursor, count, sequence.letter);
    const first = sequence.first(node);
    if (number === 0 || number === first - 1) {
      // This gives a consumer its first position without skipping a kept message. 0 cannot be stored, so it is refused where a
      // consumer needs a position.
      const from = number === 0 ? {} : { from: cursorAt(node, sequence, number) };
      const reader = sequence.read(node, { consumer, ...from });
      try {
        const state = readerState(reader);
        assert(state !== undefined, "the reader must be a node's own");
        if (number > 0) await state.acknowledgePosition();
      } finally {
        await reader.return?.();
      }
      return respond('Acknowledged', { consumer, cursor: query.cursor });
    }
    if (number < first)
      throw dropped(
        `cannot acknowledge ${cursor}: that delivery is no longer retained`,
        cursorAt(node, sequence, first),
      );
    // Ignore gaps: a client that acknowledges a message after a gap has already been told of the
    // gap.
    const onGap = (): void => undefined;
    // A sink has its position in its database, and its consumer only keeps the log.
    const isCumulative = query.cumulative === 'true' || SINK_CONSUMER.test(consumer);
    const after = isCumulative ? number - 1 : Math.max(first - 1, acknowledgedBy(node, sequence, consumer));
    const from = cursorAt(node, sequence, Math.min(after, number - 1));
    const reader = sequence.read(node, { consumer, from, onGap });
    try {
      const { value, done } = await reader.next();
      if (done !== true && numberInOwn(value.cursor) < number)
        throw passesEarlier('add `cumulative=true` (`--cumulative`)');
      if (done === true || value.cursor !== cursorAt(node, sequence, number)) {
        throw new QuorumcastError(
          'ERR_CURSOR',
          `cannot acknowledge ${cursor}: that delivery is no longer retained`,
        );
      }
      await value.ack();
      return respond('Acknowledged', { consumer, cursor: query.cursor });
    } finally {
      await reader.return?.();
    }
  },
});
