import { describe, expect, test } from 'vitest';
import { startHttp } from '../../../../src/clusters/server/http/server.ts';
import { createMetrics } from '../../../../src/clusters/server/metrics/metrics.ts';
import { ask, dial, expectProblem, oneOf, serve, stand, until } from '../../../kit/http.ts';

const TOKEN = 'correct-horse-battery-staple';

describe('the Host header', () => {
  test('accepts the names of the server, with any port', async () => {
    const { port } = await stand({ allowedHosts: ['P0.Cluster.Internal'] });
    for (const host of [
      'localhost',
      'LOCALHOST:1',
      '127.0.0.1:80',
      '[::1]:7480',
      'localhost.',
      'p0.cluster.internal',
    ]) {
      expect((await ask(port, '/livez', { headers: { Host: host } })).status, host).toBe(200);
    }
  });

  test('refuses other names, which protects from DNS rebinding', async () => {
    const { port, logged } = await stand();
    for (const host of [
      'evil.example',
      'evil.example:7480',
      'localhost.evil.example',
      '10.0.0.1',
      '[::2]',
      '0',
    ]) {
      expectProblem(await ask(port, '/v1/status', { headers: { Host: host } }), 421, 'ERR_FORBIDDEN');
    }
    expect(logged).toContainEqual(
      expect.objectContaining({
        level: 'warn',
        event: 'http.refused',
        fields: expect.objectContaining({ reason: 'host' }),
      }),
    );
  });

  test('refuses a missing, repeated or malformed header', async () => {
    const { port } = await stand();
    for (const host of [
      'a b',
      'localhost:x',
      'localhost@evil.example',
      '[::1',
      'http://localhost',
      'a'.repeat(300),
    ]) {
      expectProblem(await ask(port, '/livez', { headers: { Host: host } }), 400);
    }
    for (const hosts of ['', 'Host: localhost\r\nHost: evil.example\r\n']) {
      const { socket, said, closed } = await dial(port);
      socket.end(`GET /livez HTTP/1.1\r\n${hosts}Connection: close\r\n\r\n`);
      await closed;
      expect(said()).toMatch(/^HTTP\/1\.1 400 /);
    }
  });

  test('accepts any IP address but no foreign name if the server listens on all addresses', async () => {
    const { port } = await stand({ listen: '0.0.0.0:0', token: TOKEN });
    expect((await ask(port, '/livez', { headers: { Host: '10.1.2.3:7480' } })).status).toBe(200);
    expect((await ask(port, '/livez', { headers: { Host: '[fe80::1]' } })).status).toBe(200);
    expectProblem(await ask(port, '/livez', { headers: { Host: 'evil.example' } }), 421, 'ERR_FORBIDDEN');
  });
});

describe('pages', () => {
  test('of another origin are refused and get no permission', async () => {
    const { port } = await stand();
    const origins = [
      'http://evil.example',
      'null',
      'http://localhost:1',
      'https://localhost',
      'file://',
      'x',
      '',
    ];
    for (const origin of origins) {
      for (const method of ['GET', 'POST', 'OPTIONS']) {
        const path = method === 'POST' ? '/v1/drain' : '/v1/status';
        const reply = await ask(port, path, {
          method,
          headers: { Host: `localhost:${port}`, Origin: origin },
        });
        expectProblem(reply, 403, 'ERR_FORBIDDEN');
        expect(Object.keys(reply.headers).filter((name) => name.startsWith('access-control'))).toEqual([]);
      }
    }
    expect((await ask(port, '/readyz')).json()).toMatchObject({ state: 'ready' });
  });

  test('of its own origin are answered', async () => {
    const { port } = await stand();
    for (const host of [`localhost:${port}`, `127.0.0.1:${port}`]) {
      const headers = { Host: host, Origin: `http://${host}` };
      expect((await ask(port, '/v1/status', { headers })).status).toBe(200);
    }
  });

  test('of another site may link to the server but not embed its resources', async () => {
    const { port } = await stand();
    const site = { 'Sec-Fetch-Site': 'cross-site' };
    expectProblem(
      await ask(port, '/', { headers: { ...site, 'Sec-Fetch-Mode': 'no-cors' } }),
      403,
      'ERR_FORBIDDEN',
    );
    expect((await ask(port, '/', { headers: { ...site, 'Sec-Fetch-Mode': 'navigate' } })).status).toBe(200);
  });
});

describe('a token', () => {
  test('is required if other machines can connect', async () => {
    const node = await oneOf(1);
    const { logged } = await serve(node);
    const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };
    for (const listen of ['0.0.0.0:0', '[::]:0', 'example.org:0', '0:0', '192.0.2.1:0', '127.1:0']) {
      await expect(startHttp({ node, listen, logger, metrics: createMetrics(node) })).rejects.toMatchObject({
        code: 'ERR_CONFIG',
        hint: expect.stringContaining('token'),
      });
    }
    expect(logged.filter(({ level }) => level !== 'info')).toEqual([]);
  });

  test('is needed for everything except the probes, and must match completely', async () => {
    const { port } = await stand({ listen: '0.0.0.0:0', token: TOKEN, members: 4 });
    const wrong = [
      '',
      'Bearer',
      'Bearer ',
      `Bearer ${TOKEN}x`,
      `Bearer ${TOKEN.slice(0, -1)}`,
      `Basic ${TOKEN}`,
      TOKEN,
    ];
    for (const path of [
      '/',
      '/v1/status',
      '/metrics',
      '/openapi.json',
      '/v1/deliveries/stream',
      '/nothing',
    ]) {
      const reply = await ask(port, path);
      expectProblem(reply, 401, 'ERR_FORBIDDEN');
      expect(reply.headers['www-authenticate']).toMatch(/^Bearer/);
    }
    for (const authorization of wrong) {
      expectProblem(
        await ask(port, '/v1/status', { headers: { Authorization: authorization } }),
        401,
        'ERR_FORBIDDEN',
      );
    }
    expect((await ask(port, '/v1/status', { headers: { Authorization: `Bearer ${TOKEN}` } })).status).toBe(
      200,
    );
    expect((await ask(port, '/v1/status', { headers: { Authorization: `bearer  ${TOKEN}` } })).status).toBe(
      200,
    );
    expect((await ask(port, '/livez')).status).toBe(200);
  });

  test('also shows a probe which members are missing, which is hidden from others', async () => {
    const { port } = await stand({ token: TOKEN, members: 4 });
    expect((await ask(port, '/readyz')).json()).toMatchObject({ ready: false, missing: [] });
    const reply = await ask(port, '/readyz', { headers: { Authorization: `Bearer ${TOKEN}` } });
    expect(reply.json()).toMatchObject({ missing: [{ peer: 'p1' }, { peer: 'p2' }, { peer: 'p3' }] });
  });

  test('that is easy to guess is refused at the start', async () => {
    const node = await oneOf(1);
    for (const token of ['', 'short', 'x'.repeat(513), 'with a space in it 1', 'with\nline feed in it']) {
      await expect(serve(node, { token })).rejects.toMatchObject({ code: 'ERR_CONFIG' });
    }
  });

  test('can be replaced while the server runs; an invalid one is refused', async () => {
    const { port, http } = await stand({ token: TOKEN });
    const status = async (token: string): Promise<number> =>
      (await ask(port, '/v1/status', { headers: { Authorization: `Bearer ${token}` } })).status;
    const next = 'another-token-of-32-characters-x';
    expect(() => http.setToken('short')).toThrow('too short');
    expect([await status(TOKEN), await status(next)]).toEqual([200, 401]);
    http.setToken(next);
    expect([await status(TOKEN), await status(next)]).toEqual([401, 200]);
    const open = await stand();
    expect(() => open.http.setToken(next)).toThrow('without a given one');
  });

  test('appears in no log line', async () => {
    const { port, logged } = await stand({ token: TOKEN });
    await ask(port, '/v1/status', { headers: { Authorization: `Bearer ${TOKEN}x` } });
    expect(logged.length).toBeGreaterThan(0);
    expect(JSON.stringify(logged)).not.toContain(TOKEN);
  });
});

describe('paths and methods', () => {
  test('a path has exactly one valid spelling', async () => {
    const { port } = await stand();
    const tricks = [
      '//livez',
      '/livez/',
      '/./livez',
      '/v1/../livez',
      '/v1/%2e%2e/livez',
      '/livez%00',
      '/%6civez',
      '/livez%2f',
      '/livez;x=1',
      '/v1\\status',
      '/V1/status',
      '/v1/trace/p0/1/',
      '/v1/trace/p0%2f1',
      '/v1/trace/%2e%2e/1',
      '/v1/trace/__proto__/1',
      '/v1/trace/..%2f..%2fetc%2fpasswd/1',
      '/.env',
      '/__proto__',
      '/constructor',
      `/${'a'.repeat(10_000)}`,
    ];
    for (const path of tricks) {
      const reply = await ask(port, path);
      expect([path.slice(0, 40), reply.status >= 400 && reply.status < 500]).toEqual([
        path.slice(0, 40),
        true,
      ]);
      expect(reply.headers['content-type']).toBe('application/problem+json');
    }
    expectProblem(await ask(port, '/v1/../livez'), 404, 'ERR_NOT_FOUND');
  });

  /** What a plain socket is answered to one request. */
  async function raw(port: number, request: string): Promise<string> {
    const { socket, said, closed } = await dial(port);
    socket.end(`${request}\r\n\r\n`);
    await closed;
    return said();
  }

  test('refuses targets that name another server, or are no path', async () => {
    const { port } = await stand();
    for (const target of ['http://evil.example/livez', 'http://', 'ftp://localhost/livez', 'livez', '?x']) {
      const said = await raw(port, `OPTIONS ${target} HTTP/1.1\r\nHost: localhost\r\nConnection: close`);
      expect(said, target).toMatch(/^HTTP\/1\.1 4\d\d /);
    }
    expect(await raw(port, 'GET * HTTP/1.1\r\nHost: localhost\r\nConnection: close')).toMatch(
      /^HTTP\/1\.1 400 /,
    );
  });

  test('accepts an absolute target that names this server, whatever the Host header says', async () => {
    const { port } = await stand();
    for (const [target, status] of [
      [`http://localhost:${port}/livez`, 200],
      ['HTTP://127.0.0.1/v1/deliveries?limit=1', 200],
      ['http://localhost', 200],
      ['http://localhost/v1/../livez', 404],
      ['http://user@localhost/livez', 400],
    ] as const) {
      for (const host of ['localhost', 'proxy.example', 'a b']) {
        const said = await raw(port, `GET ${target} HTTP/1.1\r\nHost: ${host}\r\nConnection: close`);
        expect(said, `${target} ${host}`).toMatch(new RegExp(`^HTTP/1\\.1 ${status} `));
      }
    }
    expect(await raw(port, 'OPTIONS * HTTP/1.1\r\nHost: localhost\r\nConnection: close')).toMatch(
      /^HTTP\/1\.1 204 [\s\S]*\r\nAllow: GET, HEAD, POST, DELETE, OPTIONS\r\n/,
    );
  });

  test('accepts health checks over HTTP/1.0 without a Host header, but not pages', async () => {
    const { port } = await stand({ listen: '0.0.0.0:0', token: TOKEN });
    expect(await raw(port, 'GET /livez HTTP/1.0')).toMatch(/^HTTP\/1\.1 200 [\s\S]*{"live":true}\n$/);
    expect(await raw(port, 'GET /readyz HTTP/1.0')).toMatch(/^HTTP\/1\.1 200 /);
    expect(await raw(port, 'GET /v1/status HTTP/1.0')).toMatch(/^HTTP\/1\.1 401 /);
    expect(await raw(port, 'GET /livez HTTP/1.0\r\nHost: evil.example')).toMatch(/^HTTP\/1\.1 421 /);
    expect(await raw(port, 'GET /livez HTTP/1.0\r\nOrigin: http://localhost')).toMatch(/^HTTP\/1\.1 403 /);
  });

  test('answers a wrong method with the allowed ones', async () => {
    const { port } = await stand();
    const get = await ask(port, '/v1/status', { method: 'DELETE' });
    expectProblem(get, 405);
    expect(get.headers.allow).toBe('GET, HEAD, OPTIONS');
    const post = await ask(port, '/v1/drain');
    expectProblem(post, 405);
    expect(post.headers.allow).toBe('POST, DELETE, OPTIONS');
    for (const method of ['TRACE', 'PUT', 'PATCH', 'PROPFIND', 'QUERY']) {
      expect((await ask(port, '/v1/status', { method })).status, method).toBe(405);
    }
  });

  test('OPTIONS returns the methods, HEAD the headers', async () => {
    const { port } = await stand();
    const options = await ask(port, '/v1/drain', { method: 'OPTIONS' });
    expect([options.status, options.headers.allow]).toEqual([204, 'POST, DELETE, OPTIONS']);
    for (const path of [
      '/livez',
      '/v1/status',
      '/metrics',
      '/v1/deliveries',
      '/v1/deliveries/stream',
      '/v1/events',
    ]) {
      const head = await ask(port, path, { method: 'HEAD' });
      expect([path, head.status, head.text]).toEqual([path, 200, '']);
    }
    expectProblem(await ask(port, '/nothing', { method: 'OPTIONS' }), 404, 'ERR_NOT_FOUND');
  });

  test('every response forbids caching, framing and scripts', async () => {
    const { port } = await stand();
    for (const path of ['/livez', '/nothing', '/v1/deliveries', '/metrics']) {
      expect((await ask(port, path)).headers).toMatchObject({
        'cache-control': 'no-store',
        'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
        'x-content-type-options': 'nosniff',
        'x-frame-options': 'DENY',
        'referrer-policy': 'no-referrer',
        'cross-origin-resource-policy': 'same-origin',
      });
    }
  });

  test('answers input that is not HTTP with an error, and closes', async () => {
    const { port } = await stand();
    for (const garbage of [
      '\0\0\0\0\r\n\r\n',
      'GET\r\n\r\n',
      'GET / HTTP/9.9\r\n\r\n',
      `\u0016\u0003\u0001${'x'.repeat(99)}\r\n`,
    ]) {
      const { socket, said, closed } = await dial(port);
      socket.write(garbage);
      await closed;
      expect(said()).toMatch(/^HTTP\/1\.1 400 .*ERR_USAGE/s);
    }
    const { socket, said, closed } = await dial(port);
    socket.write(`GET / HTTP/1.1\r\nHost: localhost\r\nX: ${'x'.repeat(20_000)}\r\n\r\n`);
    await closed;
    expect(said()).toMatch(/^HTTP\/1\.1 431 /);
    await until(async () => (await ask(port, '/livez')).status === 200);
  });

  test('so many headers that Node would drop the last ones get 431', async () => {
    const { port } = await stand();
    const headersOf = (length) => ({
      host: 'localhost',
      ...Object.fromEntries(Array.from({ length }, (_, at) => [`x-${at}`, '1'])),
    });
    expect((await ask(port, '/livez', { headers: headersOf(90) })).status).toBe(200);
    expect((await ask(port, '/livez', { headers: headersOf(150) })).status).toBe(431);
  });
});
