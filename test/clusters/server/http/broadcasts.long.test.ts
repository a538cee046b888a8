import * as v from 'valibot';
import { describe, expect, test } from 'vitest';
import { SCHEMAS } from '../../../../src/clusters/server/http/schemas.ts';
import { ask, dial, expectProblem, type Reply, stand, until } from '../../../kit/http.ts';

const JSON_TYPE = { 'Content-Type': 'application/json' };

function post(
  port: number,
  body: string | Uint8Array,
  headers: Record<string, string | string[]> = {},
  query = '',
): Promise<Reply> {
  return ask(port, `/v1/broadcasts${query}`, { method: 'POST', body, headers });
}

async function payloadOf(port: number, reply: Reply): Promise<Buffer> {
  const { location = '' } = reply.headers;
  await until(async () => v.parse(SCHEMAS.Message, (await ask(port, location)).json()).delivered);
  const message = v.parse(SCHEMAS.Message, (await ask(port, location)).json());
  if (!message.delivered) throw new Error('not delivered');
  return Buffer.from(message.message.base64, 'base64');
}

describe('a list of messages', () => {
  const list = (port: number, messages: unknown, query = ''): ReturnType<typeof ask> =>
    ask(port, `/v1/broadcasts/list${query}`, {
      method: 'POST',
      headers: JSON_TYPE,
      body: JSON.stringify({ messages }),
    });

  test('is broadcast in order, and again under its keys nothing', async () => {
    const { port, node } = await stand();
    const messages = [
      { text: 'grüße', key: 'a' },
      { base64: 'AP8=', key: 'b' },
    ];
    const reply = await list(port, messages, '?wait=delivered');
    expect(reply.status).toBe(200);
    expect(v.parse(SCHEMAS.Broadcasts, reply.json())).toMatchObject({
      senderName: 'p0',
      delivered: true,
      messages: [
        { seq: 1, duplicate: false },
        { seq: 2, duplicate: false },
      ],
    });
    const again = await list(port, [...messages, { text: 'new', key: 'c' }]);
    expect(again.status).toBe(202);
    expect(again.json()).toMatchObject({
      messages: [
        { seq: 1, duplicate: true },
        { seq: 2, duplicate: true },
        { seq: 3, duplicate: false },
      ],
    });
    expect((await node.delivery({ sender: node.id, seq: 2 }))?.payload).toEqual(new Uint8Array([0, 255]));
  });

  test.each([
    [[], 'there is no message'],
    [[{ text: 'a', base64: 'AA==' }], 'either "text" or "base64"'],
    [[{}], 'either "text" or "base64"'],
    [[{ text: 'a', key: 'k' }, { text: 'b' }], 'some have none'],
    ['text', 'Array'],
  ])('%j is refused, and has no effect', async (messages, problem) => {
    const { port, node } = await stand();
    const reply = await list(port, messages);
    expectProblem(reply, 400, 'ERR_USAGE');
    expect(reply.text).toContain(JSON.stringify(problem).slice(1, -1));
    expect(node.status().delivered).toBe(0);
  });
});

describe('a broadcast', () => {
  test('is accepted with its name, digest and place', async () => {
    const { port } = await stand({ members: 4 });
    const reply = await post(port, 'hello');
    expect(reply.status).toBe(202);
    expect(v.parse(SCHEMAS.Broadcast, reply.json())).toEqual({
      sender: 0,
      senderName: 'p0',
      seq: 1,
      digest: '2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824',
      duplicate: false,
      delivered: false,
    });
    expect(reply.headers.location).toBe('/v1/broadcasts/p0/1');
    expect((await ask(port, '/v1/broadcasts/p0/1')).json()).toMatchObject({ delivered: false });
  });

  test('can be waited for', async () => {
    const { port } = await stand();
    const reply = await post(port, 'hello', {}, '?wait=delivered&timeout=30s');
    expect(reply.status).toBe(200);
    expect(reply.json()).toMatchObject({ delivered: true, cursor: expect.any(String) });
  });

  test('is accepted even if the wait for its delivery times out', async () => {
    const { port } = await stand({ members: 4 });
    const reply = await post(port, 'hello', {}, '?wait=delivered&timeout=50ms');
    expect(reply.status).toBe(202);
    expect(reply.json()).toMatchObject({ seq: 1, delivered: false });
  });

  test('accepts bytes, text and JSON by their content type', async () => {
    const { port } = await stand();
    const bytes = Buffer.from([0, 255, 10, 13, 0]);
    const cases: [string | Uint8Array, Record<string, string>, Buffer][] = [
      [bytes, { 'Content-Type': 'application/octet-stream' }, bytes],
      [bytes, {}, bytes],
      ['grüße', { 'Content-Type': 'text/plain; charset=UTF-8' }, Buffer.from('grüße')],
      ['{"text":1}', { 'Content-Type': 'Text/Plain' }, Buffer.from('{"text":1}')],
      ['{"text":"grüße"}', JSON_TYPE, Buffer.from('grüße')],
      [`{"base64":"${bytes.toString('base64')}"}`, JSON_TYPE, bytes],
      ['{"text":""}', JSON_TYPE, Buffer.alloc(0)],
    ];
    for (const [body, headers, expected] of cases) {
      const reply = await post(port, body, headers, '?wait=delivered');
      expect(reply.status, reply.text).toBe(200);
      expect(await payloadOf(port, reply)).toEqual(expected);
    }
  });

  test('comes back as bytes when asked for', async () => {
    const { port } = await stand();
    await post(port, 'as it is', {}, '?wait=delivered');
    const reply = await ask(port, '/v1/broadcasts/p0/1', { headers: { Accept: 'application/octet-stream' } });
    expect(reply.text).toBe('as it is');
    expect(reply.headers['content-type']).toBe('application/octet-stream');
  });

  test('is returned in the media type that the client prefers', async () => {
    const { port } = await stand();
    await post(port, 'as it is', {}, '?wait=delivered');
    const [json, bytes] = ['application/json', 'application/octet-stream'];
    const cases: [string | undefined, string][] = [
      [undefined, json],
      ['*/*', json],
      ['text/html', json],
      [`${bytes}, ${json}`, json],
      [`${bytes}, */*;q=0.8`, bytes],
      [`text/plain, Application/Octet-Stream;q=0.9, ${json};q=0.5`, bytes],
      [`${json};q=0.5, application/*`, bytes],
      [`${bytes};q=0, */*`, json],
      [`${bytes};q=0.2, ${json}`, json],
    ];
    for (const [accept, expected] of cases) {
      const headers: Record<string, string> = accept === undefined ? {} : { Accept: accept };
      const reply = await ask(port, '/v1/broadcasts/p0/1', { headers });
      expect(reply.headers['content-type'], accept).toBe(expected);
    }
  });
});

describe('an idempotency key', () => {
  test('broadcasts the same bytes once', async () => {
    const { port } = await stand();
    const headers = { 'Idempotency-Key': 'order-17' };
    const first = await post(port, 'once', headers, '?wait=delivered');
    const second = await post(port, 'once', headers);
    expect(second.status).toBe(200);
    expect(second.json()).toMatchObject({ seq: 1, duplicate: true, delivered: true });
    expect(first.json()).toMatchObject({ seq: 1, duplicate: false });
  });

  test('with other bytes is a conflict', async () => {
    const { port } = await stand();
    const headers = { 'Idempotency-Key': 'order-17' };
    await post(port, 'once', headers);
    const reply = await post(port, 'twice', headers);
    expectProblem(reply, 409, 'ERR_IDEMPOTENCY_CONFLICT');
    expect(reply.json()).toMatchObject({ definite: true, retryable: false });
  });

  test('may have any characters, and can be used to find its message', async () => {
    const { port } = await stand();
    // As curl sends it: UTF-8, byte by byte.
    const key = 'Auftrag-\u00fc-\u4e03';
    const header = { 'Idempotency-Key': Buffer.from(key).toString('latin1') };
    const { seq } = v.parse(SCHEMAS.Broadcast, (await post(port, Buffer.from('x'), header)).json());
    const found = await ask(port, `/v1/broadcasts?key=${encodeURIComponent(key)}`);
    expect(found.json()).toMatchObject({ senderName: 'p0', seq });
    expectProblem(await ask(port, '/v1/broadcasts?key=another'), 404, 'ERR_NOT_FOUND');
    expectProblem(await post(port, Buffer.from('x'), { 'Idempotency-Key': '\u00fc' }), 400, 'ERR_USAGE');
  });

  test('that is empty, repeated or too long is refused', async () => {
    const { port } = await stand();
    const empty = await post(port, 'x', { 'Idempotency-Key': '' });
    expectProblem(empty, 400);
    expect(empty.json()).toMatchObject({ detail: '"Idempotency-Key" must not be empty' });
    expectProblem(await post(port, 'x', { 'Idempotency-Key': ['a', 'b'] }), 400);
    expectProblem(await post(port, 'x', { 'Idempotency-Key': 'k'.repeat(257) }), 400);
    expect((await post(port, 'x', { 'Idempotency-Key': 'k'.repeat(256) })).status).toBe(202);
  });
});

describe('a body', () => {
  test('in base64 is accepted up to the limit, and only in its canonical form', async () => {
    const { port } = await stand({ limits: { payloadBytes: 16_777_216 }, node: {} });
    const longest = Buffer.alloc(65_536, 7);
    const sent = await post(port, JSON.stringify({ base64: longest.toString('base64') }), JSON_TYPE);
    expect((await payloadOf(port, sent)).equals(longest)).toBe(true);
    // Nothing in the way gives up on a long one: the node refuses it by its own limit.
    const long = JSON.stringify({ base64: Buffer.alloc(12_000_000).toString('base64') });
    expectProblem(await post(port, long, JSON_TYPE), 413, 'ERR_PAYLOAD_TOO_LARGE');
    for (const base64 of ['YQ', 'YR==', 'Y Q==', 'YQ==\n', '_-==', 'YQ===']) {
      expectProblem(await post(port, JSON.stringify({ base64 }), JSON_TYPE), 400, 'ERR_USAGE');
    }
  });

  test('with a repeated key or an incomplete character is refused', async () => {
    const { port } = await stand();
    for (const body of [
      '{"text":"a","text":"b"}',
      '{"text":"a","te\\u0078t":"b"}',
      `{"text":"a","text"${' '.repeat(100)}:"b"}`,
      '{"text":"\\ud800"}',
      '{"text":"a \\"b\\" \\\\","text" : "c"}',
    ]) {
      expectProblem(await post(port, body, JSON_TYPE), 400, 'ERR_USAGE');
    }
    const vote = { method: 'POST', headers: JSON_TYPE, body: '{"topic":"x","value":1,"value":0}' };
    expectProblem(await ask(port, '/v1/agreements', vote), 400, 'ERR_USAGE');
    expect((await post(port, '{"text":"\\"text\\":\\"text\\":"}', JSON_TYPE)).status).toBeLessThan(300);
  });

  test('that stops coming is answered with 408', async () => {
    const { port } = await stand({ limits: { requestTimeoutMs: 50, headersTimeoutMs: 50 } });
    const { socket, said } = await dial(port);
    socket.write('POST /v1/broadcasts HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nab');
    await until(() => said().startsWith('HTTP/1.1 408 '));
  });

  test('over the limit is refused, with or without Content-Length, and the server continues', async () => {
    const { port } = await stand();
    const large = Buffer.alloc(65_537);
    expectProblem(await post(port, large), 413, 'ERR_PAYLOAD_TOO_LARGE');
    expectProblem(await post(port, large, { 'Transfer-Encoding': 'chunked' }), 413, 'ERR_PAYLOAD_TOO_LARGE');
    const text = JSON.stringify({ base64: large.toString('base64') });
    expectProblem(await post(port, text, JSON_TYPE), 413, 'ERR_PAYLOAD_TOO_LARGE');
    expect((await post(port, Buffer.alloc(65_536), {}, '?wait=delivered')).status).toBe(200);
  });

  test('announced as huge is refused before it is sent', async () => {
    const { port } = await stand();
    const { socket, said } = await dial(port);
    socket.write('POST /v1/broadcasts HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999\r\n\r\n');
    await until(() => said().includes('ERR_PAYLOAD_TOO_LARGE'));
    expect(said()).toMatch(/^HTTP\/1\.1 413 /);
  });

  test('that is compressed or of another type is refused', async () => {
    const { port } = await stand();
    const gzip = await post(port, Buffer.from([0x1f, 0x8b]), { 'Content-Encoding': 'gzip' });
    expectProblem(gzip, 415);
    expect(gzip.headers['accept-encoding']).toBe('identity');
    const form = await post(port, 'a=b', { 'Content-Type': 'application/x-www-form-urlencoded' });
    // What `curl -d` sends when it is told nothing else.
    expectProblem(form, 415);
    expect(form.json()).toMatchObject({
      hint: expect.stringContaining("curl: -H 'content-type: text/plain'"),
    });
    expect(form.headers.accept).toContain('application/octet-stream');
    for (const type of [
      '',
      'text/html',
      'text/plain; charset=latin1',
      'multipart/form-data',
      ',',
      'x'.repeat(5_000),
    ]) {
      expectProblem(await post(port, 'x', { 'Content-Type': type }), 415);
    }
  });

  test('that is not a message is refused', async () => {
    const { port, node } = await stand();
    const bad = [
      '',
      '{',
      'null',
      '[]',
      '"text"',
      '{}',
      '{"text":1}',
      '{"text":"a","base64":"YQ=="}',
      '{"text":"a","more":1}',
      '{"base64":"%%%"}',
      '{"base64":"YQ"}',
      '{"base64":{"__proto__":1}}',
      '{"__proto__":{"text":"x"}}',
      '{"text":"a","__proto__":{"polluted":true}}',
      '{"constructor":{"prototype":{"polluted":true}}}',
      '['.repeat(60_000),
      `${'['.repeat(30_000)}${']'.repeat(30_000)}`,
      `{"text":${'{"a":'.repeat(10_000)}1${'}'.repeat(10_000)}}`,
      '{"text":"\\ud800',
    ];
    for (const body of bad) expectProblem(await post(port, body, JSON_TYPE), 400);
    expectProblem(await post(port, Buffer.from([0xff, 0xfe]), { 'Content-Type': 'text/plain' }), 400);
    expectProblem(await post(port, Buffer.from([0xff, 0xfe]), JSON_TYPE), 400);
    expect(Object.hasOwn(Object.prototype, 'polluted')).toBe(false);
    expect(node.status().delivered).toBe(0);
    expect((await post(port, '{"text":"[[[{{{ \\" ok"}', JSON_TYPE, '?wait=delivered')).status).toBe(200);
  });

  test('that many send at once cannot fill the memory', async () => {
    const { port } = await stand({ limits: { bodiesBytes: 100_000 } });
    const head =
      'POST /v1/broadcasts?wait=delivered HTTP/1.1\r\nHost: localhost\r\nContent-Length: 60000\r\n\r\n';
    const first = await dial(port);
    first.socket.write(`${head}${'a'.repeat(59_999)}`);
    const second = await dial(port);
    second.socket.write(head);
    second.socket.write('b'.repeat(50_000));
    await until(() => second.said() !== '');
    expect(second.said()).toMatch(/^HTTP\/1\.1 429 .*ERR_BACKLOG_FULL/s);
    expect(second.said()).toContain('retry-after: 1');
    first.socket.write('a');
    await until(() => first.said().includes('"delivered":true'));
    expect((await post(port, Buffer.alloc(60_000), {}, '?wait=delivered')).status).toBe(200);
  });
});

describe('a node that cannot accept messages', () => {
  test('says that its backlog is full, and when to retry', async () => {
    const { port } = await stand({ members: 4, node: { limits: { pendingBytes: 1_000 } } });
    const statuses: number[] = [];
    let reply: Reply;
    do {
      reply = await post(port, Buffer.alloc(600), {}, '?timeout=200ms');
      statuses.push(reply.status);
    } while (reply.status !== 429 && statuses.length < 100);
    // The window takes 64, the next one waits for room until its time is over, and then there is no more waiting.
    expect(statuses).toEqual([...Array(64).fill(202), 504, 429]);
    expectProblem(reply, 429, 'ERR_BACKLOG_FULL');
    expect(reply.json()).toMatchObject({ definite: true, retryable: true });
    expect(reply.headers['retry-after']).toBe('1');
  });

  test('says that it is closed', async () => {
    const { port, node } = await stand();
    await node.close();
    const reply = await post(port, 'x');
    expectProblem(reply, 503, 'ERR_CLOSED');
    expect(reply.headers['retry-after']).toBe('5');
  });
});

describe('parameters', () => {
  test('that are invalid are refused', async () => {
    const { port } = await stand();
    for (const query of [
      '?wait=forever',
      '?timeout=10',
      '?timeout=61s',
      '?timeout=-1s',
      '?timeout=1h',
      '?wait=',
    ]) {
      expectProblem(await post(port, 'x', {}, query), 400);
    }
  });
});
