import { isServing } from '../../../../node/calls/health.ts';
import { needsOtherMembers } from '../../../../node/calls/machines.ts';
import { choice, whole } from '../fields.ts';
import { unauthorized } from '../guard.ts';
import { describeApi } from '../openapi.ts';
import { pageFile } from '../pages.ts';
import { jsonResponse, preferredType, respond, route } from '../route.ts';

/** The liveness probe. It ignores the state of the cluster, because restarting this process would not repair that. */
export const livez = route({
  method: 'GET',
  path: '/livez',
  operationId: 'getLive',
  summary: 'Whether the process is alive',
  description:
    'Answers 200 as long as the process can answer at all, with or without a quorum. Restart it only if this fails.',
  open: true,
  answers: { 200: jsonResponse('Live', 'It lives') },
  handle: () => respond('Live', { live: true }),
});

/** Whether messages can be delivered now, and which members are missing. */
export const readyz = route({
  method: 'GET',
  path: '/readyz',
  operationId: 'getReady',
  summary: 'Whether a quorum is connected, broadcasts are accepted and state machines are current',
  description: 'Needs no token, since probes send none: without a valid one the response names no members.',
  open: true,
  parameters: {
    query: {
      margin: whole('ready only if this many more failures are tolerated', 0, 255, 0),
      machines: choice(
        'whether state machines must be current; `ignore` suits a probe that paces a rolling update',
        ['require', 'ignore'],
        'require',
      ),
    },
  },
  answers: { 200: jsonResponse('Readiness', 'Ready'), 503: jsonResponse('Readiness', 'Not ready, and why') },
  handle: ({ api: { node, isOpeningMachines }, authorized, query }) => {
    const status = node.status();
    const { state, margin, reasons, blockedBy, machines = [] } = status;
    const areCurrent = machines.every((machine) => machine.ready);
    const isUp = isServing(status, query.margin) && isOpeningMachines?.() !== true;
    const ready = isUp && (areCurrent || query.machines === 'ignore');
    const isHeldUp = isUp && !areCurrent && machines.every((one) => one.ready || needsOtherMembers(one));
    const away = authorized ? node.peers().filter(({ connected }) => !connected) : [];
    const missing = away.map(({ name, reason, sinceMs }) => {
      return { peer: name, reason, for_s: Math.floor(sinceMs / 1_000) };
    });
    const why = authorized && (state === 'joining' || !areCurrent) ? { reasons } : {};
    const blocked = authorized && blockedBy !== undefined && { blockedBy };
    return respond(
      'Readiness',
      { ready, state, margin, missing, ...why, ...blocked, ...(isHeldUp && { machinesNeedOthers: true }) },
      ready ? 200 : 503,
    );
  },
});

export const metricsText = route({
  method: 'GET',
  path: '/metrics',
  operationId: 'getMetrics',
  summary: 'Metrics in the text format of Prometheus',
  description: 'Needs the token only if the operator has configured one.',
  openUnderOwnToken: true,
  answers: { 200: { description: 'All metrics', content: { 'text/plain': 'text' } } },
  handle: async ({ api: { metrics } }) => {
    return new Response(await metrics.text(), { headers: { 'Content-Type': metrics.contentType } });
  },
});

/** Whether the Accept header prefers HTML to JSON, as only browsers do. */
function wantsPage(accept: string | undefined): boolean {
  return preferredType(accept, ['application/json', 'text/html']) === 'text/html';
}

export const index = route({
  method: 'GET',
  path: '/',
  operationId: 'getIndex',
  summary: 'The index of all routes',
  description: 'A browser gets a page that shows how the node is doing. The page asks for the token itself.',
  openPage: true,
  answers: {
    200: {
      description: 'All routes; or the page',
      content: { 'application/json': 'Index', 'text/html': 'text' },
    },
  },
  handle: async ({ api, incoming, authorized }) => {
    const page = wantsPage(incoming.headers.accept) ? await pageFile('node.html') : undefined;
    if (page !== undefined) return page;
    if (!authorized) throw unauthorized();
    const { version, name } = api.node.status();
    const routes = api.routes.map(({ method, path, summary }) => ({ method, path, summary }));
    return respond('Index', { name: 'quorumcast', version, member: name, routes });
  },
});

export const openApi = route({
  method: 'GET',
  path: '/openapi.json',
  operationId: 'getOpenApi',
  summary: 'This document',
  answers: { 200: { description: 'OpenAPI 3.1', content: { 'application/json': 'object' } } },
  handle: ({ api }) => {
    const document = describeApi(api.routes, api.node.status().version);
    return new Response(`${JSON.stringify(document, undefined, 2)}\n`, {
      headers: { 'Content-Type': 'application/json' },
    });
  },
});
