import { expect, test } from 'vitest';
import { ask, serve } from '../http/harness.ts';
import { TestCluster } from '../node/kit.ts';
import { jsonLines, quorumcast } from './harness.ts';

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
