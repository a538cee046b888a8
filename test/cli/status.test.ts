import { expect, onTestFinished, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { quorumcast } from '../kit/cli.ts';
import { serve } from '../kit/http.ts';
import { TestCluster } from '../kit/node.ts';
import { serveOpen } from '../kit/open-http.ts';

test('`status` shows the whole digest, which `run --lost` needs', async () => {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const listener = await serveOpen(node, { listen: '127.0.0.1:0' });
  onTestFinished(() => listener.close());
  const { stdout } = await quorumcast(['status', '--http', listener.address]);
  expect(stdout).toContain(`whole digest ${toHex(node.current.definition.digest)}\n`);
});

test('`status` at a member that has left does not say that the cluster has stopped', async () => {
  const [node] = await new TestCluster({ members: 1 }).startAll();
  const left = {
    ...node.status(),
    margin: -3,
    codedReasons: [{ code: 'left', text: 'this member left the cluster with epoch 2: stop this node' }],
  };
  node.status = () => left;
  const listener = await serveOpen(node, { listen: '127.0.0.1:0' });
  onTestFinished(() => listener.close());
  const { stdout } = await quorumcast(['status', '--http', listener.address]);
  expect(stdout.split('\n')[0]).toMatch(/ no longer a member$/);
});

test('a member that has joined is not ready before its state machines are opened', async () => {
  const [node] = await new TestCluster({ members: 1 }).startAll();
  let isOpening = true;
  const { url } = await serve(node, { isOpeningMachines: () => isOpening });
  expect((await fetch(`${url}/readyz`)).status).toBe(503);
  isOpening = false;
  expect((await fetch(`${url}/readyz`)).status).toBe(200);
});
