// The events of a state machine, in pages and as a stream.

import { TOPIC_PATTERN } from '../../../../proof/events.ts';
import { type EventPage, FROM_PATTERN } from '../../../../proof/trie/topic.ts';
import type { MachineHandle } from '../../../machine/api/handle.ts';
import type { Subscription } from '../../../machine/api/subscription.ts';
import { serverSentEvent } from '../event-hub.ts';
import { duration, optional, required } from '../fields.ts';
import { MACHINE, machineOf, TIMEOUT, within } from '../machine-access.ts';
import { jsonResponse, route } from '../route.ts';
import { respondText } from '../state-json.ts';
import { EVENT_STREAM, streamed } from '../stream.ts';

const FOLLOWING = {
  topic: required('the topic', TOPIC_PATTERN, 'paid'),
  from: optional(
    'a cursor, `now`, or by default `start`: the oldest event that is kept',
    FROM_PATTERN,
    'start',
  ),
  timeout: TIMEOUT,
};

/**
 * The parameters of a request for events, on both the operator's and the public listener. `timeout` counts from the end
 * of `wait`.
 */
export const EVENT_PAGE = {
  path: { machine: MACHINE },
  query: { ...FOLLOWING, wait: duration('how long to wait while there is no event', 30_000, '0s') },
};

const page = route({
  method: 'GET',
  path: '/v1/machines/{machine}/events',
  operationId: 'getMachineEvents',
  summary: 'The next events of a topic',
  description: 'Pass `cursor` as `from` to continue, here or at any other member.',
  parameters: EVENT_PAGE,
  answers: { 200: jsonResponse('EventPage', 'Up to 256 events') },
  problems: [404, 410, 504],
  handle: (call) => {
    const machine = machineOf(call.api, call.path.machine) as MachineHandle;
    const { topic, from, wait, timeout } = call.query;
    return within(call, wait + timeout, async (signal) =>
      respondText(call, JSON.stringify(await machine.subscribe(topic, { from, signal }).next(wait))),
    );
  },
});

const stream = route({
  method: 'GET',
  path: '/v1/machines/{machine}/events/stream',
  operationId: 'streamMachineEvents',
  summary: 'Past and future events of a topic, as server-sent events',
  description:
    'Events are called `message`. Their id is the cursor, so a client that reconnects with `Last-Event-ID` gets each once. An event `problem` gives the reason if the node ends the stream.',
  parameters: {
    path: { machine: MACHINE },
    query: FOLLOWING,
    header: {
      'Last-Event-ID': optional(
        'the cursor of the last event seen; it replaces `from`',
        FROM_PATTERN,
        'start',
      ),
    },
  },
  answers: { 200: { description: 'Events', content: { 'text/event-stream': 'text' } } },
  problems: [404, 410, 503, 504],
  handle: async (call) => {
    const machine = machineOf(call.api, call.path.machine) as MachineHandle;
    const { topic, timeout } = call.query;
    const from = call.header['Last-Event-ID'] ?? call.query.from;
    // The first page is read before the response begins, so that an invalid cursor gets an error status.
    const first = await within(call, timeout, (signal) => machine.subscribe(topic, { from, signal }).next(0));
    const open = (signal: AbortSignal): AsyncIterator<string> =>
      pieces(first, machine.subscribe(topic, { from: first.cursor, signal }));
    return streamed(call, { ...EVENT_STREAM, open });
  },
});

export const MACHINE_EVENTS = [page, stream];

async function* pieces(first: EventPage, rest: Subscription): AsyncGenerator<string> {
  yield textOf(first);
  for await (const next of rest.pages()) yield textOf(next);
}

/**
 * Formats a page as server-sent events. An empty page still sets the event id; otherwise a reader that started at `now`
 * would miss the events that happen while it reconnects.
 */
function textOf({ events, cursor }: EventPage): string {
  return (
    events.map((event) => serverSentEvent('message', event, event.cursor)).join('') || `id: ${cursor}\n\n`
  );
}
