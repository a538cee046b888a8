import { expect, test } from 'vitest';
import { jsonLines, quorumcast } from '../../../kit/cli.ts';
import { cursorAt } from '../../../kit/cursors.ts';
import { ask, expectProblem, openEvents, serve, until } from '../../../kit/http.ts';
import { TestCluster } from '../../../kit/node.ts';

const REFUSED = expect.objectContaining({ code: 'ERR_CURSOR' });

test('a delivery cursor works at its own member alone; one without a name, and one of the order, at any', async () => {
  const nodes = await new TestCluster({ members: 4, ordered: true }).startAll();
  const [p0, p1] = [await serve(nodes[0]), await serve(nodes[1])];
  const sent = await ask(p0.port, '/v1/broadcasts?wait=delivered', { method: 'POST', body: 'a' });
  const { cursor } = sent.json();
  const [, tag] = /^d1(g[0-9a-f]{8})-p0$/.exec(cursor);
  await nodes[0].broadcast('b');
  await until('both are ordered', () => nodes.every((node) => node.status().order?.ordered === 2));
  const read = async (port: number, path: string) => jsonLines((await ask(port, path)).text);

  expect(await read(p0.port, '/v1/deliveries?from=d1-p0')).toMatchObject([{ cursor: `d2${tag}-p0` }]);
  expect(await read(p1.port, '/v1/deliveries?from=d1')).toMatchObject([{ cursor: `d2${tag}-p1` }]);
  expect(await read(p1.port, '/v1/ordered?from=o1')).toMatchObject([{ cursor: cursorAt('o2') }]);
  const events = await openEvents(p0.port, '/v1/deliveries/stream?from=d0-p0', { 'Last-Event-ID': 'd1' });
  expect(await events.next()).toMatchObject({ id: `d2${tag}-p0`, data: { cursor: `d2${tag}-p0` } });
  // What an EventSource would send as Last-Event-ID before the first event.
  expect(events.raw()).toContain(`retry: 1000\nid: ${cursor}\n\n`);
  for (const from of ['d1-p0', cursor]) {
    expect((await nodes[0].deliveries({ from }).next()).value.cursor).toBe(`d2${tag}-p0`);
    expect(() => nodes[1].deliveries({ from })).toThrow(REFUSED);
  }
  const tail = await quorumcast(['tail', '-n', '1', '--json', '--http', p0.url]);
  expect(jsonLines(tail.stdout)).toMatchObject([{ cursor: `d2${tag}-p0` }]);
  expect((await ask(p0.port, '/v1/consumers/c/ack?cursor=d1-p0', { method: 'POST' })).status).toBe(200);
  expect((await ask(p0.port, '/v1/consumers')).json()).toMatchObject({
    consumers: [{ cursor: `d1${tag}-p0` }],
  });

  for (const [path, options] of [
    ['/v1/deliveries?from=d1-p0', {}],
    ['/v1/deliveries/stream', { headers: { 'Last-Event-ID': 'd1-p0' } }],
    ['/v1/deliveries/stream?from=d0-p0', { headers: { 'Last-Event-ID': 'd1' } }],
    ['/v1/consumers/c/ack?cursor=d1-p0', { method: 'POST' }],
  ] as const)
    expectProblem(await ask(p1.port, path, options), 400, 'ERR_CURSOR');
  expect(nodes[1].consumers()).toEqual([]);
  const { stderr } = await quorumcast(['tail', '--from', 'd1-p0', '--http', p1.url]);
  expect(stderr).toMatch(/^ERR_CURSOR {2}"d1-p0" is a cursor of p0, and this is p1/);
});

test.each(['deliveries', 'ordered'])(
  'a cursor of %s is refused in another cluster of that name',
  async (call) => {
    async function run() {
      const [node] = await new TestCluster({ members: 1, ordered: call === 'ordered' }).startAll();
      for (const text of ['a', 'b']) await node.broadcast(text, { waitFor: 'delivered' });
      const { cursor } = (await node[call]().next()).value;
      return { node, cursor, port: (await serve(node)).port };
    }
    const [one, other] = [await run(), await run()];
    expect((await one.node[call]({ from: one.cursor }).next()).value.text()).toBe('b');
    expect(() => other.node[call]({ from: one.cursor })).toThrow(REFUSED);
    for (const [path, options] of [
      [`/v1/${call}?from=${one.cursor}`, {}],
      [`/v1/${call}/stream`, { headers: { 'Last-Event-ID': one.cursor } }],
      [`/v1/consumers/c/ack?cursor=${one.cursor}`, { method: 'POST' }],
    ] as const)
      expectProblem(await ask(other.port, path, options), 400, 'ERR_CURSOR');
    expect((await ask(one.port, `/v1/consumers/c/ack?cursor=${one.cursor}`, { method: 'POST' })).status).toBe(
      200,
    );
  },
);
