import { isServing } from '../../../../node/calls/health.ts';
import { abortError } from '../../../../node/calls/wait.ts';
import { isShown } from '../../../../proof/events.ts';
import { parseTilePath, TILE_WIDTH } from '../../../../proof/tile.ts';
import { shownKeys } from '../../../machine/executor/rules/public-access.ts';
import type { AnyMachine } from '../../../member/replicate.ts';
import { Deadline } from '../deadline.ts';
import { flag, whole } from '../fields.ts';
import { MACHINE, TIMEOUT, within } from '../machine-access.ts';
import { describeApi } from '../openapi.ts';
import { HttpProblem } from '../problem.ts';
import { jsonResponse, type Route, respond, route } from '../route.ts';
import { EVENT_PAGE } from '../routes/machine-events.ts';
import { KEY, keyIn } from '../routes/machines.ts';
import {
  checkpoint,
  contents,
  epochFile,
  payloads,
  policy,
  receipt,
  recordOf,
  tile,
} from '../routes/record.ts';
import { PUBLIC_SCHEMAS } from '../schemas.ts';
import { respondText } from '../state-json.ts';
import { commandRoutes } from './commands.ts';
import {
  forbidden,
  offeredMachine,
  offeredMachines,
  type PublicParts,
  publicProblem,
  withAccess,
} from './offer.ts';
import { queryRoutes } from './queries.ts';
import { signInRoutes } from './sign-in.ts';

/** Reading and hashing this many events costs about as much as a request. */
const EVENTS_PER_TOKEN = 32;
/** The rate-limit cost of a request for payloads, which may read the disk and query all peers. */
const PAYLOADS_TOKENS = 4;
/** How many copies of a payload count towards a request's memory: the one that is read, and the one in the response. */
const PAYLOADS_COPIES = 2;
/** How long a read of payloads waits for those of other addresses. */
const PAYLOADS_WAIT_MS = 5_000;

/**
 * The Cache-Control of full tiles. A disaster recovery can change a tile, so none is cached
 * for ever. Shared caches may keep one longer, because an operator can purge those, but not the caches of browsers.
 */
const TILE_CACHING = 'public, max-age=600, s-maxage=3600';

const RECENT = {
  index: whole(
    'the minimum index of the seal, such as that of your last command',
    0,
    Number.MAX_SAFE_INTEGER,
    0,
  ),
  time: whole(
    'the minimum agreed time of the seal, in milliseconds since 1970',
    0,
    Number.MAX_SAFE_INTEGER,
    0,
  ),
  timeout: TIMEOUT,
};

/** All routes of a public listener. Routes for data that is not public exist too, and respond with 403. */
export function publicRoutes(parts: PublicParts): Route[] {
  const entries = [cacheable(tile), receipt].map((one) => ifShown(one, parts, 'the order', 'entries'));
  const messages = ifShown(costly(payloads, parts), parts, 'the messages of the order', 'payloads');
  const routes = [
    offer(parts),
    readyz,
    openApi(),
    seal,
    proof(parts),
    events(parts),
    ...commandRoutes(parts),
    ...queryRoutes(parts),
    ...signInRoutes(parts),
    contents,
    epochFile,
    checkpoint,
    policy,
    ...entries,
    messages,
  ];
  return routes.map((one) => ({
    ...one,
    open: true,
    problems: [...(one.problems ?? []), 429],
    run: async (call) => {
      const request = parts.gate.held(call.incoming);
      try {
        return await request.handle(() => one.run({ ...call, gone: request.gone }));
      } catch (error) {
        const problem = publicProblem(error);
        // Rethrow the original of an internal error, so that it is logged with its cause.
        throw problem.status === 500 ? error : problem;
      }
    },
  }));
}

function offer({ settings, exposure }: PublicParts): Route {
  const { rate, keyRate, commandBytes } = settings;
  const undeclared = exposure.under(undefined);
  const values = settings.values || (undeclared.values.length > 0 && undeclared.values);
  return route({
    method: 'GET',
    path: '/',
    operationId: 'getOffer',
    summary: 'What this member offers. The response carries no proof',
    answers: { 200: jsonResponse('Offer', 'Its machines, what it shows, and its limits') },
    handle: ({ api }) => {
      const { name: cluster, epoch } = api.node.cluster;
      const offered = offeredMachines(api);
      const limits = { rate, keyRate, commandBytes };
      return respond('Offer', {
        cluster,
        member: api.node.name,
        epoch,
        machines: offered.map(({ name }) => name),
        values,
        topics: undeclared.topics,
        record: exposure.record(offered),
        limits,
        access: Object.fromEntries(offered.map((machine) => [machine.name, exposure.of(machine)])),
      });
    },
  });
}

const readyz = route({
  method: 'GET',
  path: '/readyz',
  operationId: 'getServing',
  summary: 'Whether this member has a quorum and current machines, for load balancers',
  answers: { 200: jsonResponse('Serving', 'Ready'), 503: jsonResponse('Serving', 'Not ready') },
  handle: ({ api }) => {
    const status = api.node.status();
    const { machines = [] } = status;
    const areOpen = machines.every(
      ({ ready, waitsFor }) => ready && !waitsFor.some(({ code }) => code === 'clients' || code === 'time'),
    );
    const ready = isServing(status) && areOpen;
    return respond('Serving', { ready }, ready ? 200 : 503);
  },
});

function openApi(): Route {
  let text: string | undefined;
  const about = {
    title: 'quorumcast for clients',
    description:
      'The public listener of one member: signed commands, and proofs for clients that trust nobody.',
    schemas: PUBLIC_SCHEMAS,
  };
  return route({
    method: 'GET',
    path: '/openapi.json',
    operationId: 'getOpenApi',
    summary: 'This description',
    answers: { 200: { description: 'OpenAPI 3.1', content: { 'application/json': 'object' } } },
    handle: (call) => {
      // This is the version of the API. The release that a member runs is not disclosed.
      text ??= JSON.stringify(describeApi(call.api.routes, '1', about));
      return respondText(call, text);
    },
  });
}

const seal = route({
  method: 'GET',
  path: '/v1/machines/{machine}/seal',
  operationId: 'getSeal',
  summary:
    'The newest seal that a quorum has signed: the log, the time and the version that a client signs with',
  description:
    'Waits for a seal with at least this index and time. There is one every five seconds of agreed time.',
  parameters: { path: { machine: MACHINE }, query: RECENT },
  answers: { 200: jsonResponse('Seal', 'What `verifySeal` takes') },
  problems: [404, 504],
  handle: (call) => {
    const { name: machine, clients } = offeredMachine(call.api, call.path.machine);
    const { index, time, timeout } = call.query;
    return within(call, timeout, async (signal) =>
      respond('Seal', { machine, ...(await clients.seal({ index, time, signal })) }),
    );
  },
});

function proof(parts: PublicParts): Route {
  return route({
    method: 'GET',
    path: '/v1/machines/{machine}/proof',
    operationId: 'getSealedValue',
    summary: 'The value of a key at that seal, or its absence, with the proof',
    description:
      'Answers 403 unless keys with this first part are public, and without `unproven` if a proof of absence would contain another key.',
    parameters: {
      path: { machine: MACHINE },
      query: {
        key: KEY,
        unproven: flag('state an absence with an empty `proof` if its proof would contain a hidden key'),
        ...RECENT,
      },
    },
    answers: { 200: jsonResponse('SealedValue', 'What `verifyValue` takes') },
    problems: [404, 504],
    handle: (call) => {
      const machine = offeredMachine(call.api, call.path.machine);
      const { index, time, timeout, unproven } = call.query;
      const key = keyIn('key', call.query.key);
      return within(call, timeout, async (signal) => {
        const proven = await withAccess(parts, machine, (access) => {
          const only = shownKeys(access);
          if (only.shown?.every((part) => part !== key[0]))
            throw forbidden('this key', '--public-values', 'values');
          return machine.clients.prove(key, { index, time, signal, unproven, ...only });
        });
        return respondText(call, JSON.stringify({ machine: machine.name, ...proven }));
      });
    },
  });
}

function events(parts: PublicParts): Route {
  return route({
    method: 'GET',
    path: '/v1/machines/{machine}/events',
    operationId: 'getSealedEvents',
    summary: 'The next events of a topic, with the proof that none is missing among them',
    description:
      'Answers 403 unless the topic is public. That nothing is new is not proven: ask other members too.',
    parameters: EVENT_PAGE,
    answers: { 200: jsonResponse('SealedEvents', 'Up to 256 events, which `quorumcast verify` checks') },
    problems: [404, 410, 504],
    handle: (call) => {
      const machine = offeredMachine(call.api, call.path.machine);
      const { topic, from, wait: waitMs, timeout } = call.query;
      return within(call, waitMs + timeout, async (signal) => {
        const page = await withAccess(parts, machine, ({ topics }) => {
          if (!isShown(topics, topic)) throw forbidden('this topic', '--public-topics', 'topics');
          return machine.clients.events(topic, { from, waitMs, signal });
        });
        parts.gate.charge(call.incoming, Math.floor(page.events.length / EVENTS_PER_TOKEN));
        return respondText(call, JSON.stringify({ machine: machine.name, ...page }));
      });
    },
  });
}

/**
 * Lets HTTP caches keep the full tiles that a quorum has signed. Unsigned entries are not
 * cacheable, because a crash can undo them.
 */
function cacheable(one: Route): Route {
  return {
    ...one,
    run: async (call) => {
      const response = await one.run(call);
      const served = parseTilePath(`tile/${call.path['rest']}`);
      if (served?.width !== TILE_WIDTH) return response;
      const leaves = (served.index + 1) * TILE_WIDTH ** (served.level === 'entries' ? 1 : served.level + 1);
      if (leaves <= recordOf(call.api).record.cosigning.certifiedSize)
        response.headers.set('Cache-Control', TILE_CACHING);
      return response;
    },
  };
}

/** Builds one payload response at a time per address, and charges its memory to that address. Addresses take turns. */
function costly(one: Route, { gate }: PublicParts): Route {
  return {
    ...one,
    run: (call) => {
      const request = gate.held(call.incoming);
      gate.spend(call.incoming, PAYLOADS_TOKENS);
      return gate.inTurn(call.incoming, async () => {
        if (call.gone.aborted) throw abortError(call.gone, 'reading payloads');
        const wait = new Deadline([request.gone], PAYLOADS_WAIT_MS);
        const reserve = async (bytes: number): Promise<void> => {
          if (!(await gate.reads.enter(PAYLOADS_COPIES * bytes, wait.signal))) throw tooManyReads();
          // From here on the slot is freed only when the read ends, even if the client disconnects.
          wait.release();
          request.hold(PAYLOADS_COPIES * bytes);
        };
        try {
          return await one.run({ ...call, share: { ...call.share, reserve } });
        } finally {
          wait.end();
        }
      });
    },
  };
}

function tooManyReads(): HttpProblem {
  return new HttpProblem(429, 'too many clients are reading payloads', {
    code: 'ERR_BACKLOG_FULL',
    hint: 'wait, or ask another member',
    retryable: true,
    headers: { 'Retry-After': '1' },
  });
}

/**
 * Wraps a route of the record so that it responds with 403 unless this member publishes enough of the
 * record: its entries, or also their payloads, as `level` requires.
 */
function ifShown(one: Route, { exposure }: PublicParts, what: string, level: 'entries' | 'payloads'): Route {
  const isShownWith = (machines: readonly AnyMachine[]): boolean =>
    [level, 'payloads'].includes(exposure.record(machines) || '');
  return {
    ...one,
    ...(!isShownWith([]) && { description: 'This member does not show it, and answers 403.' }),
    run: (call) => {
      if (!isShownWith(offeredMachines(call.api))) throw forbidden(what, `--public-record ${level}`);
      return one.run(call);
    },
  };
}
