import { toJsonSchemaDefs } from '@valibot/to-json-schema';
import * as v from 'valibot';
import type { Fields } from './fields.ts';
import { PROBLEM_CONTENT, type ResponseKind, type Route } from './route.ts';
import { SCHEMAS } from './schemas.ts';

/**
 * Status codes that every route can return: from the checks of origin, Host header and token, and for unknown
 * parameters, timeouts, a closing node, and internal errors.
 */
const COMMON_PROBLEMS = [400, 403, 408, 421, 431, 500, 503];

const PROBLEM_TEXT: Readonly<Record<number, string>> = {
  400: 'The request is invalid',
  401: 'The token is missing or wrong',
  403: 'The page that sent it belongs to another origin, or the operator does not show this',
  404: 'The resource was not found',
  408: 'The request did not arrive in time',
  409: 'The request conflicts with an earlier or a concurrent request',
  410: 'The message was delivered here and is no longer retained',
  413: 'The message is too large',
  415: 'The body has an unsupported type, or is compressed',
  421: 'The Host header names another server',
  422: 'The rules refused the request, or their result is too long or not valid JSON',
  429: 'Too many messages are pending, or the client exceeded a rate limit; retry after Retry-After seconds',
  431: 'The headers are too long',
  500: 'An internal error',
  503: 'The node is closing, draining or has lost its storage; too many streams are open; or a state machine is not ready',
  504: 'The request timed out before it was accepted, and may still be accepted',
};

/** Which server a document describes. */
interface About {
  readonly title: string;
  readonly description: string;
  readonly schemas: Readonly<Record<string, v.GenericSchema>>;
}

const OPERATOR: About = {
  title: 'quorumcast node',
  description: 'Local interface of one member of a cluster: broadcast, deliveries, state.',
  schemas: SCHEMAS,
};

/** The OpenAPI 3.1 document of these routes. */
export function describeApi(
  routes: readonly Route[],
  version: string,
  about = OPERATOR,
): Record<string, unknown> {
  const paths: Record<string, Record<string, unknown>> = {};
  for (const route of routes) {
    paths[route.path] = { ...paths[route.path], [route.method.toLowerCase()]: operationOf(route) };
  }
  return {
    openapi: '3.1.0',
    info: {
      title: about.title,
      version,
      description: about.description,
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    // The URL is relative to this document, so that it is also right behind a proxy that adds a path prefix.
    servers: [{ url: '.' }],
    paths,
    components: {
      schemas: componentSchemas(about),
      ...(routes.some(({ open }) => open !== true) && {
        securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      }),
    },
  };
}

/** Schemas refer to each other by name, so that generated clients have one type for each. */
function componentSchemas({ schemas }: About): Record<string, unknown> {
  return toJsonSchemaDefs(schemas, {
    target: 'draft-2020-12',
    ignoreActions: ['check'],
    // Validation that is done in code is described to readers as JSON Schema metadata.
    overrideAction: ({ valibotAction, jsonSchema }) =>
      'metadata' in valibotAction ? Object.assign({}, jsonSchema, valibotAction.metadata) : undefined,
    overrideRef: ({ referenceId }) => `#/components/schemas/${referenceId}`,
  });
}

function operationOf(route: Route): Record<string, unknown> {
  const { path, query, header } = route.parameters;
  const parameters = [
    ...parametersOf('path', path),
    ...parametersOf('query', query),
    ...parametersOf('header', header),
  ];
  const problems = [...COMMON_PROBLEMS, ...(route.problems ?? [])];
  if (route.open !== true) problems.push(401);
  return {
    operationId: route.operationId,
    summary: route.summary,
    ...(route.description === undefined ? {} : { description: route.description }),
    security: route.open === true ? [{}] : [{ token: [] }],
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(route.takes === undefined
      ? {}
      : { requestBody: { required: true, content: contentOf(route.takes) } }),
    responses: {
      ...Object.fromEntries(
        problems.map((status) => [
          status,
          responseOf({ description: PROBLEM_TEXT[status] ?? '', content: PROBLEM_CONTENT }),
        ]),
      ),
      ...Object.fromEntries(
        Object.entries(route.answers).map(([status, answer]) => [status, responseOf(answer)]),
      ),
    },
  };
}

function parametersOf(place: 'path' | 'query' | 'header', fields: Fields): Record<string, unknown>[] {
  return Object.entries(fields).map(([name, { description, json, schema }]) => ({
    name,
    in: place,
    description,
    required: !v.is(schema, undefined),
    schema: json,
  }));
}

function responseOf({ description, content }: ResponseKind): Record<string, unknown> {
  return { description, content: contentOf(content) };
}

function contentOf(
  content: NonNullable<Route['takes']> | ResponseKind['content'],
): Record<string, { schema: Record<string, unknown> }> {
  return Object.fromEntries(
    Object.entries(content).map(([type, body]) => [type, { schema: schemaOf(body) }]),
  );
}

function schemaOf(body: string | readonly string[]): Record<string, unknown> {
  if (typeof body !== 'string') return { oneOf: body.map(schemaOf) };
  if (body === 'text') return { type: 'string' };
  if (body === 'object') return { type: 'object' };
  if (body === 'bytes') return { type: 'string', format: 'binary' };
  return { $ref: `#/components/schemas/${body}` };
}
