import { Validator } from '@seriousme/openapi-schema-validator';
import { Ajv2020 } from 'ajv/dist/2020.js';
import * as v from 'valibot';
import { describe, expect, test } from 'vitest';
import { ROUTES } from '../../../../src/clusters/server/http/routes/all.ts';
import { ask, serve, stand } from '../../../kit/http.ts';
import { TestCluster } from '../../../kit/node.ts';

const operation = v.object({
  operationId: v.string(),
  summary: v.string(),
  parameters: v.optional(
    v.array(
      v.object({ name: v.string(), in: v.picklist(['path', 'query', 'header']), description: v.string() }),
    ),
  ),
  responses: v.record(
    v.string(),
    v.object({
      description: v.pipe(v.string(), v.minLength(1)),
      content: v.record(v.string(), v.object({ schema: v.record(v.string(), v.unknown()) })),
    }),
  ),
});

const description = v.object({
  openapi: v.literal('3.1.0'),
  info: v.object({ title: v.string(), version: v.string() }),
  paths: v.record(v.string(), v.record(v.string(), operation)),
  components: v.object({ schemas: v.record(v.string(), v.record(v.string(), v.unknown())) }),
});

const PROPOSAL = {
  body: JSON.stringify({ topic: 'x', value: 1 }),
  headers: { 'content-type': 'application/json' },
};

/** Every string under a `$ref` key. */
function references(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    key === '$ref' && typeof inner === 'string' ? [inner] : references(inner),
  );
}

const LIST = {
  headers: { 'Content-Type': 'application/json' },
  body: '{"messages":[{"text":"one"},{"text":"two"}]}',
};

describe('the OpenAPI document', () => {
  test('is valid OpenAPI 3.1, and marks what is required', async () => {
    const { port } = await stand();
    const document = (await ask(port, '/openapi.json')).json();
    const { valid, errors } = await new Validator().validate(
      document as Parameters<Validator['validate']>[0],
    );
    expect(errors).toBeUndefined();
    expect(valid).toBe(true);
    const required = (operation: unknown): unknown =>
      (operation as { parameters: { name: string; required: boolean }[] }).parameters.flatMap((one) =>
        one.required ? [one.name] : [],
      );
    const { paths } = document as { paths: Record<string, Record<string, unknown>> };
    expect(required(paths['/v1/consumers/{consumer}/ack']?.['post'])).toEqual(['consumer', 'cursor']);
    expect(required(paths['/v1/deliveries']?.['get'])).toEqual([]);
  });

  test('allows the bodies that the server takes, and no others', async () => {
    const { port } = await stand();
    const document = (await ask(port, '/openapi.json')).json();
    const ajv = new Ajv2020({ strict: false, validateFormats: false });
    const base64 = ['', 'YQ==', 'YWI=', 'YWJj', 'YQ', 'YR==', 'YWJ=', 'a b!', '-_-_'].map((text) => ({
      base64: text,
    }));
    const texts = [
      {},
      { text: '' },
      { text: 'a' },
      { text: 1 },
      { text: 'a', base64: 'YQ==' },
      { text: 'a', more: 1 },
    ];
    const keyed = (...keys: (string | undefined)[]) => ({
      messages: keys.map((key) => ({ text: 'a', key })),
    });
    const bodies = {
      '/v1/broadcasts': [...base64, ...texts],
      '/v1/broadcasts/list': [
        ...[...base64, ...texts].map((message) => ({ messages: [message] })),
        ...[
          keyed(),
          keyed('a', 'b'),
          keyed('c', undefined),
          keyed(''),
          keyed('k'.repeat(256)),
          keyed('k'.repeat(257)),
        ],
      ],
      '/v1/agreements': [
        ...[
          ...base64,
          ...texts,
          { value: 1 },
          { value: 2 },
          { text: 'x'.repeat(1_024) },
          { text: 'x'.repeat(1_025) },
        ].map((value, i) => ({ topic: `t${i}`, ...value })),
        ...['', 't'.repeat(128), 't'.repeat(129)].map((topic) => ({ topic, value: 1 })),
      ],
      '/v1/epochs': [{ name: 'test', epoch: 2, previous: '0'.repeat(64) }],
    };
    for (const [path, all] of Object.entries(bodies)) {
      const { schema } = document.paths[path].post.requestBody.content['application/json'];
      const allows = ajv.compile({ ...schema, components: document.components });
      for (const body of all.map((each) => JSON.stringify(each))) {
        const { status } = await ask(port, path, { method: 'POST', headers: LIST.headers, body });
        expect(allows(JSON.parse(body)), `${path} ${body.slice(0, 80)}: ${status}`).toBe(status < 300);
      }
    }
    expect(document.paths['/v1/consumers/{consumer}/ack'].post.responses).toHaveProperty('404');
  });

  test('describes every route, and nothing else', async () => {
    const { port } = await stand();
    const { paths } = v.parse(description, (await ask(port, '/openapi.json')).json());
    const described = Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
    );
    expect(described.sort()).toEqual(ROUTES.map(({ method, path }) => `${method} ${path}`).sort());
    const ids = ROUTES.map(({ operationId }) => operationId);
    expect(new Set(ids).size).toBe(ids.length);
  });

  test('names every parameter of its paths and refers to nothing that is missing', async () => {
    const { port } = await stand();
    const document = v.parse(description, (await ask(port, '/openapi.json')).json());
    for (const [path, methods] of Object.entries(document.paths)) {
      for (const { parameters = [] } of Object.values(methods)) {
        const inPath = parameters.filter((parameter) => parameter.in === 'path').map(({ name }) => name);
        expect(inPath).toEqual([...path.matchAll(/\{([a-z]+)\}/g)].map(([, name]) => name));
      }
    }
    const known = Object.keys(document.components.schemas).map((name) => `#/components/schemas/${name}`);
    for (const reference of references(document)) expect(known).toContain(reference);
  });

  test('matches the server: every route answers as described', async () => {
    // With one order of all messages: else the routes that read it have nothing to say.
    const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
    const { port } = await serve(node);
    await node.broadcast('hello', { waitFor: 'certified', idempotencyKey: 'k' });
    const { paths } = v.parse(description, (await ask(port, '/openapi.json')).json());
    const [, file = ''] = /assets\/([^"]+)/.exec((await ask(port, '/studio')).text) ?? [];
    const fill: Record<string, string> = {
      sender: 'p0',
      seq: '1',
      consumer: 'ledger',
      file,
      index: '1',
      epoch: '1',
    };
    const own = {
      getEpochFile: { file: 'policy' },
      getTile: { rest: '0/000.p/1' },
      getPayloads: { rest: '000.p/1' },
    };
    for (const [path, methods] of Object.entries(paths)) {
      for (const [method, { operationId: operation, responses }] of Object.entries(methods)) {
        // It takes a whole cluster elsewhere: test/system/process/epochs.long.test.ts.
        if (method === 'post' && path === '/v1/epochs') continue;
        // It takes the member's key: test/clusters/server/http/proposals.long.test.ts.
        if (operation === 'castBallot') continue;
        // The same of a member that was away for long: test/node/beyond.long.test.ts.
        if (operation === 'skip') continue;
        // It needs a vote: test/cli/rules.long.test.ts.
        if (operation === 'getRules' || operation === 'getProposalEffects') continue;
        // These need rules and a second member: test/clusters/server/http/machines.long.test.ts.
        if (path.startsWith('/v1/machines/')) continue;
        const real = path.replace(
          /\{([a-z]+)\}/g,
          (_, name: string) => own[operation]?.[name] ?? fill[name] ?? name,
        );
        const query = path.endsWith('/ack') ? '?cursor=d1' : operation === 'getUsedKey' ? '?key=k' : '';
        const isStream = responses['200']?.content['text/event-stream'] !== undefined;
        const reply = await ask(port, `${real}${query}`, {
          method: isStream ? 'HEAD' : method.toUpperCase(),
          ...(method === 'post' && path === '/v1/broadcasts' ? { body: 'again' } : {}),
          ...(method === 'post' && path === '/v1/agreements' ? PROPOSAL : {}),
          ...(path === '/v1/broadcasts/list' ? LIST : {}),
        });
        // `ask` compares the answer with the document.
        expect(reply.status, `${method} ${path}`).toBeLessThan(300);
      }
    }
  });
});
