// The routes that answer the queries of clients, and that tell clients of changes.
import type { IncomingMessage } from 'node:http';
import { monotonicMs } from '../../../../host/platform/clock.ts';
import { isShown } from '../../../../proof/events.ts';
import type { ClientService } from '../../../machine/api/client-service.ts';
import type { QueryPayer } from '../../../machine/api/query-service.ts';
import { READ_SET_BYTES } from '../../../machine/executor/state/read-set.ts';
import { duration } from '../fields.ts';
import { MACHINE, TIMEOUT, within } from '../machine-access.ts';
import { jsonResponse, type Route, route } from '../route.ts';
import { PUBLIC_SCHEMAS } from '../schemas.ts';
import { respondText } from '../state-json.ts';
import { withBody } from './commands.ts';
import type { Gate } from './gate.ts';
import { BODY_BYTES_MAX } from './held-request.ts';
import { offeredMachine, type PublicParts, withAccess } from './offer.ts';

const QUERY_BODY_BYTES = 16_384;
/** A run of a query costs this many rate-limit tokens, and one more for each millisecond that it takes. */
const RUN_TOKENS = 0.25;
const SUBSCRIPTIONS_PER_TOKEN = 32;

export function queryRoutes(parts: PublicParts): Route[] {
  return [queryRoute(parts), changesRoute(parts)];
}

function queryRoute({ gate, counts }: PublicParts): Route {
  return route({
    method: 'POST',
    path: '/v1/machines/{machine}/query',
    operationId: 'answerQuery',
    summary: 'Runs a function of `clientQueries`, and signs its answer',
    description:
      'One statement proves nothing. Accept an answer once f+1 members have signed the same statement.',
    parameters: { path: { machine: MACHINE }, query: { timeout: TIMEOUT } },
    takes: { 'application/json': 'QueryRequest', 'text/plain': 'QueryRequest' },
    answers: { 200: jsonResponse('QueryStatement', 'The statement, or the time if the request has expired') },
    problems: [404, 410, 413, 504],
    handle: (call) =>
      withBody(gate.held(call.incoming), QUERY_BODY_BYTES, PUBLIC_SCHEMAS.QueryRequest, (request) => {
        const { queries } = offeredMachine(call.api, call.path.machine).clients as ClientService;
        const { nonce, index, exact } = request;
        const payer = payerOf(gate, counts, call.incoming);
        return within(call, call.query.timeout, async (signal) => {
          const answer = (await queries.authenticate(request, payer))
            ? await queries.state(request, nonce, { index, exact, signal, payer })
            : { time: queries.time };
          // The response has the status 200 for a refusal and for an expired request too.
          if (!('answer' in answer)) call.api.metrics.traffic.count(call.incoming, 'invalid');
          else if (answer.answer.startsWith('{"refused"'))
            call.api.metrics.traffic.count(call.incoming, 'refused');
          return respondText(call, JSON.stringify(answer));
        });
      }),
  });
}

function changesRoute(parts: PublicParts): Route {
  const { gate, counts } = parts;
  return route({
    method: 'POST',
    path: '/v1/machines/{machine}/changes',
    operationId: 'awaitChanges',
    summary:
      'Waits until the answer to one of several queries changes, or one of several topics has new events',
    description: 'The response proves nothing: it says which queries and topics to ask for.',
    parameters: {
      path: { machine: MACHINE },
      query: { wait: duration('how long to wait while nothing changes', 30_000, '0s'), timeout: TIMEOUT },
    },
    takes: { 'application/json': 'Subscriptions', 'text/plain': 'Subscriptions' },
    answers: { 200: jsonResponse('Changes', 'The positions of the subscriptions that have news') },
    problems: [404, 413, 504],
    handle: (call) => {
      const held = gate.held(call.incoming);
      return withBody(held, BODY_BYTES_MAX, PUBLIC_SCHEMAS.Subscriptions, ({ watches, topics }) => {
        const machine = offeredMachine(call.api, call.path.machine);
        const { queries } = machine.clients as ClientService;
        const { wait: waitMs, timeout } = call.query;
        const payer = payerOf(gate, counts, call.incoming);
        gate.spend(call.incoming, (watches.length + topics.length) / SUBSCRIPTIONS_PER_TOKEN);
        held.hold(watches.length * READ_SET_BYTES);
        return within(call, waitMs + timeout, async (signal) => {
          const endMs = monotonicMs() + waitMs;
          const areTimely = await Promise.all(watches.map((watch) => queries.authenticate(watch, payer)));
          const changes = await withAccess(parts, machine, async ({ topics: shown }) => {
            // Report expired queries and hidden topics as changed. The client then asks for them, and learns the reason.
            const unusable = {
              index: 0,
              watches: areTimely.flatMap((isTimely, at) => (isTimely ? [] : [at])),
              topics: topics.flatMap(({ topic }, at) => (isShown(shown, topic) ? [] : [at])),
            };
            if (unusable.watches.length + unusable.topics.length > 0) return unusable;
            counts.watches += watches.length;
            const options = { waitMs: Math.max(0, endMs - monotonicMs()), signal, payer };
            return queries.changes({ watches, topics }, options).finally(() => {
              counts.watches -= watches.length;
            });
          });
          return respondText(call, JSON.stringify(changes));
        });
      });
    },
  });
}

function payerOf(gate: Gate, counts: PublicParts['counts'], incoming: IncomingMessage): QueryPayer {
  return {
    address: gate.held(incoming).address,
    admit: () => gate.spend(incoming, RUN_TOKENS),
    charge: (ms) => {
      counts.queries += 1;
      gate.charge(incoming, ms);
    },
  };
}
