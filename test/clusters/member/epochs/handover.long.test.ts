import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import type { ClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import type { Delivery } from '../../../../src/clusters/host/options/api.ts';
import type { ClusterNode } from '../../../../src/clusters/member/epochs/internals.ts';
import { DISK, type Disk } from '../../../../src/host/storage/disk.ts';
import { Condition } from '../../../../src/node/calls/wait.ts';
import { cursorAt } from '../../../kit/cursors.ts';
import { EpochCluster, freePorts, moved, NAMES } from '../../../kit/epochs.ts';
import { until } from '../../../kit/node.ts';
import { serveOpen } from '../../../kit/open-http.ts';

// What callers hold from one epoch, or ask between two. When p0 leaves, all others get another number.

/** Five members of which each has sent its name, in order. `node` is p4, whose next log can be kept from opening. */
async function scene() {
  const stage = await EpochCluster.make([...NAMES, 'p4'], true);
  const [reached, gate] = [new Condition(), new Condition()];
  let stalled: Promise<void> | undefined;
  const lock: Disk['lock'] = async (dir) => {
    reached.notify();
    await stalled;
    return DISK.lock(dir);
  };
  const others = await Promise.all(NAMES.map((name) => stage.start(name)));
  const node = await stage.start('p4', {}, { disk: { ...DISK, lock } });
  for (const other of others) {
    await other.broadcast(other.name, { waitFor: 'ordered' });
    await until(() => node.status().delivered === other.id + 1);
  }
  const sent = await node.broadcast('p4', { waitFor: 'ordered' });
  const begun = (epoch: number) =>
    until(() => [node, ...others.slice(1)].every(({ cluster }) => cluster.epoch === epoch), 20_000);
  /** Resolves between the epochs, to the function that lets the next one begin. */
  const stall = async (next = stage.next({ without: ['p0'] })) => {
    stalled = gate.wait();
    await Promise.all([reached.wait(), node.changeEpoch(next)]);
    return () => gate.notify();
  };
  const change = async (next?: ClusterDefinition) => {
    (await stall(next))();
    await begun(next?.epoch ?? 2);
  };
  return { stage, node, others, sent, stall, begun, change };
}

/** Acknowledges the next message of a consumer. */
async function acknowledge(node: ClusterNode, consumer: string): Promise<void> {
  for await (const { ack } of node.deliveries({ consumer })) return ack();
}

const cursorsOf = (node: ClusterNode) => Object.fromEntries(node.consumers().map((c) => [c.name, c.cursor]));

test('readers in the middle of a page name the right senders, with their new numbers', async () => {
  const { node, change } = await scene();
  const readers = [node.deliveries(), node.ordered(), node.deliveryBatches(), node.orderedBatches()];
  for (const reader of readers) await reader.next();
  await change();
  for (const reader of readers)
    for (const [sender, senderName] of ['p1', 'p2', 'p3', 'p4'].entries())
      expect((await reader.next()).value).toMatchObject({ sender, senderName });
});

test('a broadcast finds its own message between epochs, and two epochs later', async () => {
  const { stage, node, sent, stall, begun, change } = await scene();
  const second = moved(stage);
  await change(second);
  const later = await node.broadcast('later', { waitFor: 'ordered' });
  const found = async () => {
    const waits: Promise<Delivery>[] = [sent.delivered(), sent.ordered(), later.delivered(), later.ordered()];
    return (await Promise.all(waits)).map(({ text }) => text());
  };
  const resume = await stall(stage.next({ without: ['p0'] }, [], second));
  expect(await found()).toEqual(['p4', 'p4', 'later', 'later']);
  resume();
  await begun(3);
  expect(await found()).toEqual(['p4', 'p4', 'later', 'later']);
});

test('requests for a message get that message all through a change', async () => {
  const { node, change } = await scene();
  const { address } = await serveOpen(node, { listen: '127.0.0.1:0' });
  const headers = { accept: 'application/octet-stream' };
  const answers = new Set<string>();
  const poll = async (): Promise<void> => {
    while (node.cluster.epoch === 1 && node.state !== 'closed')
      answers.add(await (await fetch(`http://${address}/v1/broadcasts/p2/1`, { headers })).text());
  };
  await Promise.all([change(), ...Array.from({ length: 16 }, poll)]);
  expect([...answers]).toEqual(['p2']);
});

test('a consumer that is deleted between epochs or later stays deleted after a restart', async () => {
  const { stage, node, stall, begun } = await scene();
  for (const consumer of ['between', 'later', 'anew', 'anew', 'kept']) await acknowledge(node, consumer);
  const resume = await stall();
  await node.deleteConsumer('between');
  await acknowledge(node, 'kept');
  resume();
  await begun(2);
  for (const consumer of ['later', 'anew']) await node.deleteConsumer(consumer);
  await acknowledge(node, 'anew');
  await node.close();
  expect(cursorsOf(await stage.start('p4'))).toEqual({ anew: cursorAt('d1'), kept: cursorAt('d2') });
});

test.each(['by itself', 'at a restart'])('consumers work on until a blocked epoch begins %s', async (how) => {
  const { stage, node } = await scene();
  await acknowledge(node, 'deleted');
  const [port] = await freePorts(1);
  const squatter = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  onTestFinished(() => void squatter.close());
  await once(squatter, 'listening');
  await node.changeEpoch(stage.next({ addresses: new Map([['p4', [`127.0.0.1:${port}`]]]) }));
  await until(() => node.status().reasons.some((reason) => reason.includes(`${port}`)), 20_000);
  expect(node.state).toBe('degraded');
  await acknowledge(node, 'new');
  await node.deleteConsumer('deleted');
  if (how === 'at a restart') await node.close();
  squatter.close();
  const running = how === 'at a restart' ? await stage.start('p4') : node;
  await running.whenReady();
  expect(running.cluster.epoch).toBe(2);
  expect(cursorsOf(running)).toEqual({ new: cursorAt('d1') });
});

test('an open agreement ends with its epoch, and one that is asked between epochs runs in the next', async () => {
  const { node, others, stall, begun } = await scene();
  const { agree, agreement } = node;
  const open = agree('topic', 'yes');
  const resume = await stall();
  await expect(open).rejects.toMatchObject({
    code: 'ERR_CLOSED',
    message: expect.stringMatching(/epoch ended/),
  });
  const again = agree('topic', 'yes');
  resume();
  await begun(2);
  await Promise.all([again, ...others.slice(1).map((other) => other.agree('topic', 'yes'))]);
  expect(agreement('topic')?.decision).toBeDefined();
});

test('closing keeps its deadline while the next log does not open, and finishes later', async () => {
  const { stage, node, stall } = await scene();
  const reading = node.deliveries({ from: 'now' }).next();
  const resume = await stall();
  expect(await node.close({ timeoutMs: 50 })).toMatchObject({ clean: false });
  expect(node.state).toBe('closed');
  expect(await reading).toMatchObject({ done: true });
  resume();
  await node.closed;
  expect((await stage.start('p4')).status().delivered).toBe(5);
});
