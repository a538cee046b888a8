import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Accept, parseAccept } from 'hono/utils/accept';
import leven from 'leven';
import * as v from 'valibot';
import type { Signal } from '../../../base/signal.ts';
import type { Logger, QuorumcastNode } from '../../host/options/api.ts';
import type { NodeMetrics } from '../metrics/metrics.ts';
import type { BodyBudget } from './body-budget.ts';
import type { EventHub } from './event-hub.ts';
import type { Field, Fields, Values } from './fields.ts';
import { headerValues } from './headers.ts';
import type { HttpLimits } from './limits.ts';
import { HttpProblem, PROBLEM_TYPE } from './problem.ts';
import type { ResponseBudget, ResponseShare } from './response-budget.ts';
import type { JsonOf, SchemaName } from './schemas.ts';
import { sliced } from './sliced.ts';
import type { Slots } from './slots.ts';

/** The context of all handlers. */
export interface Api {
  readonly node: QuorumcastNode;
  readonly metrics: NodeMetrics;
  readonly limits: HttpLimits;
  readonly logger: Logger;
  readonly bodies: BodyBudget;
  readonly answers: ResponseBudget;
  readonly streams: Slots;
  readonly events: EventHub;
  /** Fires when the server closes: streams end. */
  readonly closing: AbortSignal;
  /** All routes, for the handlers that list or describe them. */
  readonly routes: readonly Route[];
  /** While this holds, the node's status may lack state machines. */
  readonly isOpeningMachines?: (() => boolean) | undefined;
}

/** One request and its connection. */
export interface HttpConnection {
  readonly api: Api;
  readonly incoming: IncomingMessage;
  readonly outgoing: ServerResponse;
  /** Fires when the client has disconnected or the response was sent. */
  readonly gone: Signal;
  /** The memory that this response uses; released once the response is sent. */
  readonly share: ResponseShare;
  /** Whether the request contains the token, or the server needs none. */
  readonly authorized: boolean;
}

/** One request as the server receives it. */
export interface RawCall extends HttpConnection {
  readonly path: Readonly<Record<string, string>>;
  readonly search: URLSearchParams;
}

/** One request with parsed parameters. */
export interface HttpCall<Path extends Fields, Query extends Fields, Header extends Fields>
  extends HttpConnection {
  readonly path: Values<Path>;
  readonly query: Values<Query>;
  readonly header: Values<Header>;
}

/** The type of a body: the name of a schema, or a raw type. */
type Content = SchemaName | readonly SchemaName[] | 'text' | 'bytes';

/** One kind of response: its meaning, and its body by media type. */
export interface ResponseKind {
  readonly description: string;
  readonly content: Readonly<Record<string, Content | 'object'>>;
}

/** The description of a route in the OpenAPI document. */
export interface RouteDescription {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /** With parameters in braces, as in OpenAPI. */
  readonly path: string;
  readonly operationId: string;
  readonly summary: string;
  readonly description?: string;
  /** Whether the route needs no token. */
  readonly open?: true;
  /** Whether the route needs only a token that the operator has given, and not the listener's own. */
  readonly openUnderOwnToken?: true;
  /**
   * Whether the route's HTML page needs no token, because it contains no data of the node. The handler checks the token for
   * other responses.
   */
  readonly openPage?: true;
  /** Accepted request bodies, by media type. */
  readonly takes?: Readonly<Record<string, Content>>;
  readonly answers: Readonly<Record<number, ResponseKind>>;
  /** Status codes of errors in addition to those that every route can return. */
  readonly problems?: readonly number[];
}

/** A route: its description and handler. */
export interface Route extends RouteDescription {
  readonly parameters: { readonly path: Fields; readonly query: Fields; readonly header: Fields };
  readonly run: (call: RawCall) => Response | Promise<Response>;
}

const NONE = {};

/** Defines a route whose parameters are checked before its handler runs. */
export function route<
  Path extends Fields = typeof NONE,
  Query extends Fields = typeof NONE,
  Header extends Fields = typeof NONE,
>(
  description: RouteDescription & {
    readonly parameters?: { readonly path?: Path; readonly query?: Query; readonly header?: Header };
    readonly handle: (call: HttpCall<Path, Query, Header>) => Response | Promise<Response>;
  },
): Route {
  const { handle, parameters, ...rest } = description;
  const path: Fields = parameters?.path ?? NONE;
  const query: Fields = parameters?.query ?? NONE;
  const header: Fields = parameters?.header ?? NONE;
  const [readPath, readQuery, readHeader] = [
    readerOf<Path>(path),
    readerOf<Query>(query),
    readerOf<Header>(header),
  ];
  return {
    ...rest,
    parameters: { path, query, header },
    run: (call) => {
      const { api, incoming, outgoing, gone, share, authorized, search } = call;
      if (search.size > 0) refuseUnknown(search, query);
      return handle({
        api,
        incoming,
        outgoing,
        gone,
        share,
        authorized,
        path: readPath((name) => call.path[name]),
        query: readQuery((name) => search.get(name) ?? undefined),
        header: readHeader((name) => headerOf(incoming, name)),
      });
    },
  };
}

/** Refuses unknown parameters: a misspelt limit would have no effect. */
function refuseUnknown(search: URLSearchParams, query: Fields): void {
  const known = Object.keys(query);
  for (const name of new Set(search.keys())) {
    if (search.getAll(name).length > 1) throw new HttpProblem(400, `"${name}" is given more than once`);
    if (known.includes(name)) continue;
    const near = known.find((candidate) => leven(candidate, name) <= 2);
    throw new HttpProblem(400, `unknown query parameter "${name.slice(0, 64)}"`, {
      hint:
        near !== undefined
          ? `did you mean "${near}"?`
          : known.length === 0
            ? 'this path takes none'
            : `this path takes ${known.join(', ')}`,
    });
  }
}

function headerOf(incoming: IncomingMessage, name: string): string | undefined {
  const values = headerValues(incoming, name.toLowerCase());
  if (values.length > 1) throw new HttpProblem(400, `"${name}" is given more than once`);
  return values[0];
}

/** Returns the function that parses these parameters. Most requests omit most of them, so each default is parsed only once. */
function readerOf<F extends Fields>(
  fields: Fields,
): (textOf: (name: string) => string | undefined) => Values<F> {
  const all = Object.entries(fields).map(([name, field]) => ({
    name,
    field,
    omitted: v.safeParse(field.schema, undefined),
  }));
  return (textOf) => {
    const values: Record<string, unknown> = {};
    for (const { name, field, omitted } of all) {
      const text = textOf(name);
      values[name] = text === undefined && omitted.success ? omitted.output : parsed(name, field, text);
    }
    return values as Values<F>;
  };
}

function parsed(name: string, field: Field<unknown>, text: string | undefined): unknown {
  const result = v.safeParse(field.schema, text, { abortEarly: true });
  if (result.success) return result.output;
  throw new HttpProblem(400, `"${name}" ${result.issues[0].message}`, { hint: field.description });
}

/** The responses of a route that returns one JSON value. */
export function jsonResponse(name: SchemaName, description: string): ResponseKind {
  return { description, content: { 'application/json': name } };
}

/** Rounds to thousandths: precise enough for all values here. */
function rounded(_: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isInteger(value) ? Math.round(value * 1_000) / 1_000 : value;
}

/** A JSON response. `share`: the reserved memory, if there is any. */
export function respond<Name extends SchemaName>(
  _name: Name,
  value: JsonOf<Name>,
  status = 200,
  headers: Readonly<Record<string, string>> = {},
  share?: ResponseShare,
): Response {
  return sliced(`${JSON.stringify(value, rounded)}\n`, {
    status,
    headers: { ...headers, 'Content-Type': 'application/json' },
    ...(share === undefined ? {} : { left: share.left }),
  });
}

/** The body of every error response. */
export const PROBLEM_CONTENT: ResponseKind['content'] = { [PROBLEM_TYPE]: 'Problem' };

/**
 * The one of `types` that the client prefers by its Accept header (RFC 9110, section 12.5.1); the first one if it has no
 * preference.
 */
export function preferredType<Type extends string>(
  header: string | undefined,
  types: readonly [Type, ...Type[]],
): Type {
  const ranges = parseAccept(header ?? '');
  let [best] = types;
  for (const type of types) if (weightOf(type, ranges) > weightOf(best, ranges)) best = type;
  return best;
}

/** The most specific range for a type determines its weight. */
function weightOf(type: string, ranges: readonly Accept[]): number {
  const [family = ''] = type.split('/');
  for (const range of [type, `${family}/*`, '*/*']) {
    const found = ranges.find((each) => each.type.toLowerCase() === range);
    if (found !== undefined) return found.q;
  }
  return 0;
}
