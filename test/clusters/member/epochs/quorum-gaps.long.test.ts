import { expect, test } from 'vitest';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { QuorumEpochs } from '../../../kit/quorum.ts';

const ALL = Number.POSITIVE_INFINITY;
const SHORT = {
  sizes: { segmentBytes: 65_536, retention: { bytes: ALL, messages: 8, ageMs: ALL, laggardBytes: ALL } },
};
const kindOf = (frame: Uint8Array) => frame[FRAME_HEADER_BYTES - 1];

async function running() {
  const cluster = new QuorumEpochs(4);
  await cluster.run(cluster.names, undefined, SHORT);
  await cluster.order('p0', ['first']);
  await cluster.pass(500);
  return cluster;
}

/** Lets p0 send 24 messages while this member is down, and waits until the others have dropped the first ones. */
async function outrun(cluster: QuorumEpochs, name: string) {
  cluster.kill(name);
  for (let round = 0; round < 2; round += 1) {
    for (let batch = 0; batch < 3; batch += 1) await cluster.order('p0', Array(4).fill('x'.repeat(16_000)));
    await cluster.pass(11_000);
  }
}

function hasSkipped(cluster: QuorumEpochs, name: string): boolean {
  const order = cluster.node(name)?.status().order;
  return order?.first > 2 && order.ordered === cluster.node('p0').status().order.ordered;
}

test('two members that have skipped sign the handover while a third is silent', async () => {
  const cluster = await running();
  // The faulty p3 helps with the order, but cosigns no root: it sends nothing on its channels.
  cluster.tamper.set('p3', (frame) => (kindOf(frame) === FRAME_KIND.channel ? undefined : frame));
  for (const name of ['p1', 'p2']) {
    await outrun(cluster, name);
    cluster.start(name);
    await cluster.until(() => hasSkipped(cluster, name));
  }
  cluster.kill('p3');
  await cluster.pass(200);
  cluster.kill('p2');
  await cluster.run(['p2']);
  await cluster.propose(cluster.retuning);
  await cluster.ready(['p0', 'p1', 'p2']);
  await cluster.order('p2', ['after']);
  expect(await cluster.verified('p2', 50)).toMatchObject({ from: 'p2', epoch: 2 });
});

test('a member that skips to the last cut signs the handover that needs it', async () => {
  const cluster = await running();
  await outrun(cluster, 'p2');
  // p3 takes part in the change, but its signature reaches nobody, and it gets none.
  const isChannel = (frame) => kindOf(frame) === FRAME_KIND.channel;
  const isSignature = (frame) => isChannel(frame) && Buffer.from(frame).includes('"handover"');
  for (const name of ['p0', 'p1', 'p3'])
    cluster.tamper.set(name, (frame, to) => {
      // p2 hears only p0 on its channels, so it has too few signatures to copy the end, or to trust a root.
      const isLost =
        to === 'p2' ? name !== 'p0' && isChannel(frame) : [name, to].includes('p3') && isSignature(frame);
      return isLost ? undefined : frame;
    });
  await cluster.propose(cluster.retuning);
  await cluster.until(() => cluster.node('p0').current.orderer.ending.end !== undefined);
  await cluster.pass(6_000);
  expect(cluster.node('p0').status().blockedBy).toMatchObject({ waitsFor: ['p2', 'p3'] });
  cluster.start('p2');
  await cluster.ready();
  expect(cluster.node('p0').chain()[0].handover).toContain('"p2": "');
  await cluster.order('p2', ['after']);
});

test.each(['within an epoch', 'across a change'])(
  'readers are told of a gap %s, and read on',
  async (when) => {
    const cluster = await running();
    const seen = await cluster.settle(cluster.node('p3').deliveries({ consumer: 'app' }).next());
    await cluster.settle(seen.value.ack());
    await cluster.order('p3', ['unread']);
    await cluster.pass(300);
    await outrun(cluster, 'p3');
    if (when === 'across a change') await cluster.change(cluster.retuning, ['p0', 'p1', 'p2']);
    cluster.start('p3');
    await cluster.until(() => hasSkipped(cluster, 'p3'));
    await cluster.ready();
    const { skipped, order } = cluster.node('p3').status();
    expect(skipped).toBe(order.first - 3);
    expect(cluster.events(when === 'across a change' ? 'order.skipped' : 'stream.skipped', 'p3')).not.toEqual(
      [],
    );
    await cluster.order('p0', ['last']);
    await cluster.settle(cluster.node('p3').close());
    await cluster.until(() => !cluster.server('p3').isRunning);
    await cluster.run(['p3']);
    const node = cluster.node('p3');
    const strict = node.deliveries({ from: seen.value.cursor });
    expect((await cluster.settle(strict.next())).value.text()).toBe('unread');
    await expect(cluster.settle(strict.next())).rejects.toMatchObject({ code: 'ERR_GAP' });
    const ordered = node.ordered({ from: 'o1' });
    expect((await cluster.settle(ordered.next())).value.text()).toBe('unread');
    await expect(cluster.settle(ordered.next())).rejects.toMatchObject({ code: 'ERR_RETENTION' });
    const gaps = [];
    const reader = node.deliveries({ consumer: 'app', onGap: (gap) => gaps.push(gap) });
    expect((await cluster.settle(reader.next())).value.text()).toBe('unread');
    const { value } = await cluster.settle(reader.next());
    expect(gaps).toEqual([{ sender: 0, senderName: 'p0', from: 2, to: value.seq - 1 }]);
    expect(value.index).toBe(value.seq + 1);
    expect(node.status().storage.first).toBe(1);
  },
);

test('a returning member waits for a silent peer once, however many epochs have lost their messages', async () => {
  const cluster = await running();
  cluster.kill('p3');
  for (let change = 0; change < 3; change += 1) {
    await cluster.order('p0', Array(4).fill('x'.repeat(16_000)));
    await cluster.change(cluster.retuning, ['p0', 'p1', 'p2']);
  }
  await outrun(cluster, 'p3');
  cluster.kill('p2');
  const startedMs = cluster.nowMs;
  cluster.start('p3');
  await cluster.until(() => cluster.node('p3')?.cluster.epoch === 4);
  // One wait takes 20 virtual seconds.
  expect(Math.floor((cluster.nowMs - startedMs) / 20_000)).toBe(1);
});
