import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { nodeFetch } from '../../../../src/cli/http/node-fetch.ts';
import { StreamingEndpoint } from '../../../../src/clusters/client/requests/endpoint.ts';
import { quorumcast } from '../../../kit/cli.ts';
import { stand } from '../../../kit/http.ts';

async function urlOf(handler): Promise<string> {
  const server = createServer(handler);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

test('leaving a response that has arrived, but is not read to its end, throws nothing later', async () => {
  const url = await urlOf((_, response) => response.end('first\nsecond\n'));
  const thrown: unknown[] = [];
  const note = (error: unknown) => thrown.push(error);
  process.on('uncaughtException', note);
  onTestFinished(() => void process.off('uncaughtException', note));
  const endpoint = new StreamingEndpoint(url, { fetch: nodeFetch });
  for await (const line of endpoint.lines('/')) if (line === 'first') break;
  expect(await endpoint.text('/')).toBe('first\nsecond\n');
  expect(thrown).toEqual([]);
});

test.each([
  ['a stream of Node', () => ({ body: Readable.from([Buffer.from('[1,'), Buffer.from('2]')]) })],
  ['no stream', () => ({ arrayBuffer: () => new Response('[1,2]').arrayBuffer() })],
])('a response with %s is read too', async (_, parts) => {
  const fetch = async () => ({ status: 200, headers: new Headers(), ...parts() });
  expect(await new StreamingEndpoint('http://member', { fetch }).json('/')).toEqual([1, 2]);
});

test.each([
  ['before the response', () => new Promise(() => undefined)],
  ['in its body', async () => new Response(new ReadableStream())],
])('a deadline ends a `fetch` that ignores its signal %s', async (_, fetch) => {
  const asking = new StreamingEndpoint('http://member', { fetch }).text('/', { deadlineMs: 1 });
  await expect(asking).rejects.toMatchObject({ failure: 'silent' });
});

test("a proxy's error page fails by its status, also if it is longer than the answer may be", async () => {
  const fetch = async () => new Response('x'.repeat(2_000_000), { status: 502 });
  const asking = new StreamingEndpoint('http://member', { fetch }).bytes('/', { bytesMax: 32 });
  await expect(asking).rejects.toMatchObject({ failure: 'status', message: 'HTTP 502' });
});

test('the command line reaches a node under a path of a proxy', async () => {
  const { url } = await stand();
  const proxy = await urlOf((incoming, outgoing) => {
    const [, path] = /^\/members\/p0(\/[^/].*)$/.exec(incoming.url) ?? [];
    if (path === undefined) return outgoing.writeHead(404).end();
    const forwarded = request(url + path, { method: incoming.method, agent: false }, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode, response.headers)),
    );
    incoming.pipe(forwarded);
  });
  for (const path of ['/members/p0', '/members/p0/']) {
    const { stdout } = await quorumcast(['status', '--json', '--http', proxy + path]);
    expect(JSON.parse(stdout).name).toBe('p0');
  }
  expect((await quorumcast(['status', '--http', `${proxy}/p0`])).stderr).toContain('the path is wrong');
});
