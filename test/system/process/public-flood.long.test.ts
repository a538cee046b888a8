// Floods every public route of a member on loopback. The test plays the proxy, so it can speak for many addresses.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { newClient } from '../../kit/signing.ts';
import { until } from '../../kit/until.ts';

const HEAP_MIB = 160;
/** The listener's 128 MiB, and what the collector has not freed yet. */
const GROWTH_MIB_MAX = 400;
const MACHINE = '/v1/machines/state';
const NEVER = `index=${2 ** 50}&timeout=60s`;

/** The most expensive request of each route. */
const TARGETS = {
  '/': 'GET /',
  '/readyz': 'GET /readyz',
  '/openapi.json': 'GET /openapi.json',
  '/v1/machines/{machine}/seal': `GET ${MACHINE}/seal?${NEVER}`,
  '/v1/machines/{machine}/proof': `GET ${MACHINE}/proof?key=${encodeURIComponent('["long"]')}`,
  '/v1/machines/{machine}/commands': `POST ${MACHINE}/commands`,
  '/v1/machines/{machine}/commands/list': `POST ${MACHINE}/commands/list`,
  '/v1/machines/{machine}/dry-run': `POST ${MACHINE}/dry-run`,
  '/v1/machines/{machine}/outcome': `POST ${MACHINE}/outcome`,
  '/v1/machines/{machine}/events': `GET ${MACHINE}/events?topic=quiet&wait=20s`,
  '/v1/machines/{machine}/query': `POST ${MACHINE}/query`,
  '/v1/machines/{machine}/changes': `POST ${MACHINE}/changes?wait=20s`,
  '/v1/machines/{machine}/sign-in': `POST ${MACHINE}/sign-in`,
  '/v1/record/record.json': 'GET /v1/record/record.json',
  '/v1/record/epochs/{epoch}/{file}': 'GET /v1/record/epochs/1/cluster.json',
  '/v1/record/checkpoint': 'GET /v1/record/checkpoint',
  '/v1/record/policy': 'GET /v1/record/policy',
  '/v1/record/tile/{rest}': 'GET /v1/record/tile/entries/000',
  '/v1/record/receipts/{index}': 'GET /v1/record/receipts/1',
  '/v1/record/payloads/{rest}': 'GET /v1/record/payloads/000',
};

test('a member with little memory survives floods on all public routes, and serves another address meanwhile', async () => {
  const child = fork(new URL('public-flood-member.mjs', import.meta.url), {
    execArgv: [`--max-old-space-size=${HEAP_MIB}`],
  });
  onTestFinished(() => child.kill('SIGKILL'));
  const died = once(child, 'exit').then((how) => Promise.reject(new Error(`the member ended: ${how}`)));
  died.catch(() => undefined);
  const heard = async () => (await Promise.race([once(child, 'message'), died]))[0];
  const figures = () => child.send('report') && heard();
  const { address, peakMiB: calmMiB } = await heard();

  let clients = 0;
  const newAddress = () => `10.0.${++clients >> 8}.${clients & 255}`;
  const ask = (path, body) =>
    fetch(`http://${address}${path}`, {
      headers: { 'x-forwarded-for': newAddress(), connection: 'close' },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
  const { paths } = await (await ask('/openapi.json')).json();
  expect(Object.keys(TARGETS).sort()).toEqual(Object.keys(paths).sort());
  const seal = await (await ask(`${MACHINE}/seal`)).json();
  const sign = (command) => newClient().sign(seal, command, { expires: seal.now + 600_000 });

  /** Each address sends `parts` on each of its connections, and reads nothing. Then an ordinary client must be served. */
  async function flood({ addresses, connections, parts, reached = () => true }) {
    const sockets = [];
    for (let at = 0; at < addresses; at += 1) {
      const client = newAddress();
      const head = (line, more = '') =>
        `${line} HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: ${client}\r\n${more}\r\n`;
      const written = Array.from({ length: connections }, (_, number) => {
        const socket = connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => undefined);
        sockets.push(socket.pause());
        return Promise.all(
          parts(head, number).map((part) => new Promise((done) => socket.write(part, done))),
        );
      });
      await Promise.all(written);
    }
    await until(async () => reached(await figures()));
    const answer = await ask(`${MACHINE}/commands?timeout=60s`, sign({ length: 1 }));
    expect([answer.status, (await answer.json()).result]).toEqual([200, 'x']);
    for (const socket of sockets) socket.resetAndDestroy();
    await until(async () => (await figures()).connections === 0);
  }

  const lines = Object.values(TARGETS);
  const lineOf = (number) => lines[number % lines.length];
  const evicts = async () => {
    const before = (await figures()).limited.memory;
    return ({ limited }) => limited.memory > before;
  };

  // Bodies in chunks of one byte.
  const chunks = Buffer.from('1\r\n \r\n'.repeat(60_000));
  await flood({
    addresses: 1,
    connections: 3 * lines.length,
    parts: (head, number) => [head(lineOf(number), 'Transfer-Encoding: chunked\r\n'), chunks],
  });

  // Bodies that lack their last byte.
  const unfinished = Buffer.alloc(262_143, ' ');
  await flood({
    addresses: 12,
    connections: 48,
    parts: (head) => [head(`POST ${MACHINE}/commands/list`, 'Content-Length: 262144\r\n'), unfinished],
    reached: await evicts(),
  });

  // Pipelined requests whose answers are not read, with one command repeated and a long result.
  const repeated = sign({ length: 60_000 });
  const bodyOf = (line) => {
    if (line.startsWith('GET')) return '';
    const { client, command, id, signature } = repeated;
    const query = { name: 'any', args: '', index: 2 ** 50 };
    if (line.endsWith('query')) return JSON.stringify({ ...query, nonce: id });
    if (line.includes('changes'))
      return JSON.stringify({ watches: Array(64).fill({ ...query, digest: client }), topics: [] });
    if (line.endsWith('dry-run')) return JSON.stringify({ client, command });
    if (line.endsWith('outcome')) return JSON.stringify({ client, id, signature });
    return JSON.stringify(line.endsWith('list') ? { commands: Array(50).fill(repeated) } : repeated);
  };
  await flood({
    addresses: 8,
    connections: 2 * lines.length,
    parts: (head, number) => {
      const [line, body] = [lineOf(number), bodyOf(lineOf(number))];
      return [(head(line, `Content-Length: ${body.length}\r\n`) + body).repeat(4)];
    },
  });

  // Requests that wait, with the longest headers, and more behind them.
  await flood({
    addresses: 10,
    connections: 40,
    parts: (head) => [
      head(TARGETS['/v1/machines/{machine}/seal'], `Padding: ${'x'.repeat(16_000)}\r\n`).repeat(5),
    ],
    reached: await evicts(),
  });

  // JSON that grows most when it is parsed.
  const hollow = JSON.stringify({
    commands: Array(30).fill(sign({ length: 0, padding: Array(2_600).fill({}) })),
  });
  await flood({
    addresses: 6,
    connections: 4,
    parts: (head) => [head(`POST ${MACHINE}/commands/list`, `Content-Length: ${hollow.length}\r\n`), hollow],
  });

  const { errors, peakMiB } = await figures();
  expect(errors).toEqual([]);
  expect(peakMiB - calmMiB).toBeLessThan(GROWTH_MIB_MAX);
});
