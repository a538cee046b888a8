import { expect, test } from 'vitest';
import { cursorAt } from '../../../kit/cursors.ts';
import { ask, expectProblem, openEvents, serve, stand } from '../../../kit/http.ts';
import { TestCluster } from '../../../kit/node.ts';

const linesOf = (text: string): { index: number; cursor: string; text: string }[] =>
  text
    .trimEnd()
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line));

test('the total order can be read like deliveries: from a place, by a consumer, and as a stream', async () => {
  const [node] = await new TestCluster({ ordered: true }).startAll();
  const { port } = await serve(node);
  const sent = await ask(port, '/v1/broadcasts?wait=ordered', { method: 'POST', body: 'one' });
  expect(JSON.parse(sent.text)).toMatchObject({ seq: 1, delivered: true, index: 1 });
  await node.broadcastMany(['two', 'three'], { waitFor: 'ordered' });

  const all = await ask(port, '/v1/ordered');
  expect(linesOf(all.text)).toMatchObject([
    { index: 1, cursor: cursorAt('o1'), text: 'one' },
    { index: 2, cursor: cursorAt('o2'), text: 'two' },
    { index: 3, cursor: cursorAt('o3'), text: 'three' },
  ]);
  expect(linesOf((await ask(port, '/v1/ordered?from=o1&limit=1')).text)).toMatchObject([{ index: 2 }]);

  const ack = (query) => ask(port, `/v1/consumers/ledger/ack?${query}`, { method: 'POST' });
  expectProblem(await ack('cursor=o2'), 400, 'ERR_USAGE');
  expect((await ack('cursor=o1')).status).toBe(200);
  expectProblem(await ack('cursor=o3&cumulative=false'), 400, 'ERR_USAGE');
  expect((await ack('cursor=o2')).status).toBe(200);
  expect(linesOf((await ask(port, '/v1/ordered?consumer=ledger')).text)).toMatchObject([{ index: 3 }]);
  const consumers = JSON.parse((await ask(port, '/v1/consumers')).text);
  expect(consumers).toEqual({
    consumers: [{ name: 'ledger', cursor: cursorAt('o2'), lag: 1, reading: false }],
  });

  const events = await openEvents(port, '/v1/ordered/stream?from=o2');
  expect(await events.next()).toMatchObject({ event: 'delivery', id: cursorAt('o3') });
  events.close();
  expectProblem(await ask(port, '/v1/ordered?from=d1'), 400, 'ERR_CURSOR');

  // A reader may come from a member that is ahead.
  expect((await ask(port, '/v1/ordered?from=o4')).text).toBe('');
  const ahead = await openEvents(port, '/v1/ordered/stream?from=o4');
  await node.broadcastMany(['four', 'five'], { waitFor: 'ordered' });
  expect(await ahead.next()).toMatchObject({ event: 'delivery', id: cursorAt('o5') });
  ahead.close();
  const beyond = await ask(port, '/v1/consumers/ledger/ack?cursor=o9', { method: 'POST' });
  expectProblem(beyond, 400, 'ERR_CURSOR');
  expect(beyond.text).toContain('is beyond what this node has ordered (o0 to o5)');
});

test('a cluster without a total order answers with an explanation', async () => {
  const { port, node } = await stand();
  for (const path of ['/v1/ordered', '/v1/ordered/stream'])
    expectProblem(await ask(port, path), 400, 'ERR_USAGE');
  expectProblem(
    await ask(port, '/v1/broadcasts?wait=ordered', { method: 'POST', body: 'x' }),
    400,
    'ERR_USAGE',
  );
  expect(node.status().delivered).toBe(0);
});
