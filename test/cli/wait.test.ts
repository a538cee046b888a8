import { expect, test } from 'vitest';
import { hostMachine, runnableRules } from '../../src/clusters/member/replicate.ts';
import { jsonLines, quorumcast } from '../kit/cli.ts';
import { ask, serve, until } from '../kit/http.ts';
import { TestCluster } from '../kit/node.ts';

test('wait --margin 1 returns only when another member may stop, which --ready does not wait for', async () => {
  const cluster = new TestCluster({ members: 4 });
  const [node] = await cluster.startAll({}, [1, 2, 3]);
  const { url, port } = await serve(node);
  const wait = (...args: string[]) => quorumcast(['wait', '--http', url, ...args]);
  expect((await wait('--ready')).code).toBe(0);
  const early = await wait('--margin', '1', '--timeout', '1ms');
  expect(early).toMatchObject({ code: 2, stdout: expect.stringMatching(/^margin 0, not 1, .*missing p0/) });
  expect((await ask(port, '/readyz?margin=1')).status).toBe(503);

  const waiting = wait('--margin', '1', '--json');
  await cluster.start(0);
  expect(jsonLines((await waiting).stdout)).toMatchObject([{ ready: true, margin: 1 }]);
  expect((await ask(port, '/readyz?margin=1')).status).toBe(200);
  expect(await wait('--margin', '2')).toMatchObject({
    code: 64,
    stderr: expect.stringContaining('cannot be reached'),
  });
});

test('a machine that waits for other members holds up neither --margin nor the probe of a rolling update', async () => {
  const cluster = new TestCluster({ members: 4, ordered: true });
  const nodes = await cluster.startAll();
  const { url, port } = await serve(nodes[0]);
  const wait = (...args: string[]) => quorumcast(['wait', '--http', url, ...args]);
  // The others have another state, and are too few to repair this member's.
  const rules = (result) => runnableRules({ transact: () => result });
  await Promise.all(nodes.map((node, id) => hostMachine(node, rules(id))));
  await ask(port, '/v1/machines/state/commands', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '1',
  });
  await until(() => nodes[0].status().machines[0].waitsFor.some(({ code }) => code === 'majority'));
  expect((await ask(port, '/readyz')).json()).toMatchObject({ ready: false, machinesNeedOthers: true });
  expect((await ask(port, '/readyz?machines=ignore')).status).toBe(200);
  expect((await wait('--timeout', '1ms')).code).toBe(2);
  expect(await wait('--margin', '1')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('waits for other members'),
  });
});
