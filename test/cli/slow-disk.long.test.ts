import { expect, onTestFinished, test } from 'vitest';
import { DISK } from '../../src/node/storage/disk.ts';
import { EpochCluster, NAMES } from '../epochs/kit.ts';
import { ask, serve } from '../http/harness.ts';
import { begin, until } from './harness.ts';

/** The first of these members, with HTTP. Its syncs hang until `resume`. */
async function stalled(names: readonly string[]) {
  const stage = await EpochCluster.make(names);
  let gate = Promise.resolve();
  let resume = () => undefined;
  const sync = async (fd: number) => {
    await gate;
    return DISK.sync(fd);
  };
  const node = await stage.start(names[0], {}, { disk: { ...DISK, sync } });
  const { port } = await serve(node);
  gate = new Promise((resolve) => {
    resume = resolve;
  });
  onTestFinished(resume);
  return { node, port, resume };
}

test('send waits for a stalled disk as long as its timeout allows, and says so', async () => {
  const { node, port, resume } = await stalled(['alone']);
  const sending = begin(['send', 'hello', '--timeout', '60s', '--http', `${port}`]);
  await until('send speaks', () => sending.output.stderr !== '');
  resume();
  expect(await sending.result).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('alone#1 delivered'),
    stderr: 'waiting for the node\n',
  });
  expect(node.status().delivered).toBe(1);
});

test('a proposal is reported as made only when the disk has it', async () => {
  const { port, resume } = await stalled(NAMES);
  const propose = () =>
    ask(port, '/v1/agreements?timeout=1ms', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ topic: 'release', value: 1 }),
    });
  const replies = await Promise.all([propose(), propose()]);
  expect(replies.map((reply) => reply.json())).toMatchObject(
    Array(2).fill({ status: 504, code: 'ERR_TIMEOUT' }),
  );
  const repeated = propose();
  resume();
  expect((await repeated).status).toBe(202);
});
