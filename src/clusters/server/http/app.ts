import type { HttpBindings } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import { PatternRouter } from 'hono/router/pattern-router';
import { Trigger } from '../../../base/signal.ts';
import { notFound, type TokenCheck, unauthorized } from './guard.ts';
import { HttpProblem, logRefusal, problemOf, problemParts } from './problem.ts';
import type { ResponseBudget } from './response-budget.ts';
import type { Api, Route } from './route.ts';

interface Env {
  Bindings: HttpBindings;
}

/** The shared abort reason of all finished requests. Creating one per request would capture a stack trace each time. */
const GONE = new DOMException('the request is over', 'AbortError');

/**
 * Creates the Hono app that serves the routes, for requests that have passed the checks of `guard`. Every error is
 * returned as a problem document. There is no middleware and no catch-all route, because Hono calls a handler directly
 * only if no other one matches the request.
 */
export function createApp(api: Api, token: TokenCheck | undefined): Hono<Env> {
  const app = new Hono<Env>({ router: new PatternRouter() });
  const open = openPaths(api.routes, token?.isOwn === true);
  const allowed = new PatternRouter<readonly string[]>();
  /** Returns whether the request has the token, and throws if its path needs one that it lacks. */
  const authorize = (context: Context<Env>): boolean => {
    const authorized = token?.accepts(context.env.incoming) ?? true;
    if (!authorized && !open.test(context.req.path)) throw unauthorized();
    return authorized;
  };

  for (const route of api.routes)
    app.on(route.method, honoPath(route.path), (context) => run(api, route, context, authorize(context)));
  for (const [path, methods] of methodsByPath(api.routes)) allowed.add('ALL', honoPath(path), methods);
  app.notFound((context) => {
    authorize(context);
    const { method, path } = context.req;
    const [[match]] = allowed.match(method, path);
    return match === undefined ? problemResponse(notFound()) : otherMethod(method, match[0]);
  });
  app.onError((error, context) => {
    const problem = problemOf(error);
    if (problem.status === 500) {
      api.logger.error('http.failed', { method: context.req.method, path: context.req.path, cause: error });
    }
    logRefusal(api.logger, problem);
    return problemResponse(problem);
  });
  return app;
}

function run(
  api: Api,
  route: Route,
  context: Context<Env>,
  authorized: boolean,
): Response | Promise<Response> {
  const { incoming, outgoing } = context.env;
  const gone = new Trigger();
  const share = shareOf(api, context.req.path, outgoing);
  if (outgoing.destroyed) gone.fire(GONE);
  else {
    outgoing.on('close', () => {
      gone.fire(GONE);
      share.release();
    });
  }
  return route.run({
    api,
    share,
    incoming,
    outgoing,
    gone,
    authorized,
    path: context.req.param(),
    search: searchOf(incoming.url ?? ''),
  });
}

function searchOf(target: string): URLSearchParams {
  return new URLSearchParams(/^[^?#]*(\?[^#]*)/.exec(target)?.[1]);
}

/** Reserves memory for a response. A client that reads nothing while others wait is disconnected, and that is logged. */
function shareOf(
  { answers, logger }: Api,
  path: string,
  outgoing: HttpBindings['outgoing'],
): ReturnType<ResponseBudget['open']> {
  return answers.open(({ bytes, ms }) => {
    const reader = `${outgoing.socket?.remoteAddress ?? '?'}:${outgoing.socket?.remotePort ?? 0}`;
    const hint =
      'the client read nothing of the response while other requests waited for memory: read faster, or request less at once';
    logger.warn('http.reader-cut', { reader, path, bytes, stuckMs: Math.round(ms), hint });
    outgoing.destroy();
  });
}

function otherMethod(method: string, methods: readonly string[]): Response {
  const allow = [...methods, 'OPTIONS'].join(', ');
  // Never sends an Access-Control header, so browsers refuse cross-origin requests.
  if (method === 'OPTIONS') return new Response(null, { status: 204, headers: { Allow: allow } });
  throw new HttpProblem(405, `${method} is not allowed for this path`, {
    hint: `allowed methods: ${allow}`,
    headers: { Allow: allow },
  });
}

function methodsByPath(routes: readonly Route[]): Map<string, string[]> {
  const methods = new Map<string, string[]>();
  for (const { method, path } of routes) {
    methods.set(path, [...(methods.get(path) ?? []), ...(method === 'GET' ? ['GET', 'HEAD'] : [method])]);
  }
  return methods;
}

/** Matches the paths that need no token, or check it themselves. */
function openPaths(routes: readonly Route[], hasOwnToken: boolean): RegExp {
  const open = routes.filter(
    (route) => route.open || route.openPage || (hasOwnToken && route.openUnderOwnToken),
  );
  const patterns = open.map(({ path }) => path.replaceAll('.', '\\.').replaceAll(/\{[a-z]+\}/g, '[^/]+'));
  return new RegExp(`^(?:${patterns.join('|')})$`);
}

/** The parameter `rest` takes the rest of a path, with its slashes. */
function honoPath(path: string): string {
  return path.replace('{rest}', ':rest{.+}').replaceAll(/\{([a-z]+)\}/g, ':$1');
}

/** A problem as a response. */
export function problemResponse(problem: HttpProblem): Response {
  const { headers, body } = problemParts(problem);
  return new Response(body, { status: problem.status, headers });
}
