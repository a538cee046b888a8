import { expect, test } from 'vitest';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { serveOpen } from '../../../kit/open-http.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

const counter = {
  transact: (tx, text) => {
    tx.put(['bytes'], (tx.get(['bytes']) ?? 0) + text.length);
    return tx.get(['bytes']);
  },
};

async function lengthsOf(stage: VirtualEpochs, reader, count: number): Promise<number[]> {
  const lengths = [];
  while (lengths.length < count) lengths.push((await stage.settle(reader.next())).value.payload.length);
  await reader.return();
  return lengths;
}

test('limits go up and down, while waiting broadcasts, readers, the record and HTTP use those of the right epoch', async () => {
  const stage = new VirtualEpochs(4, { limits: { payloadBytes: 40_000 } });
  await stage.run();
  const p0 = stage.node('p0');
  const server = await serveOpen(p0, { listen: '127.0.0.1:0' });
  const post = (bytes: number) =>
    fetch(`http://${server.address}/v1/broadcasts?wait=accepted`, {
      method: 'POST',
      headers: { 'content-type': 'application/octet-stream' },
      body: new Uint8Array(bytes),
    });
  expect((await post(50_000)).status).toBe(413);
  await stage.order('p0', ['a', 'b', 'c']);

  await stage.propose({ limits: { payloadBytes: 5_000_000, window: 16 }, broadcast: 'classic' });
  const long = new Uint8Array(4_500_000);
  await stage.settle(p0.broadcast(long, { waitFor: 'ordered', idempotencyKey: 'long' }));
  expect(p0.cluster).toMatchObject({ epoch: 2, payloadBytes: 5_000_000 });
  expect((await stage.settle(post(50_000), Number.POSITIVE_INFINITY)).ok).toBe(true);

  await stage.propose({
    cards: [stage.card('q')],
    limits: { payloadBytes: 4_000, bytesPerSender: 8_000, messagesPerInstance: 1 },
  });
  const [tooLong, short] = [4_001, 4_000].map((bytes) => p0.broadcast(new Uint8Array(bytes)));
  await expect(stage.settle(tooLong)).rejects.toMatchObject({
    code: 'ERR_PAYLOAD_TOO_LARGE',
    definite: true,
  });
  stage.start('q');
  await stage.settle((await stage.settle(short)).ordered());
  await stage.ready();
  expect((await post(4_001)).status).toBe(413);
  await server.close();
  expect(await stage.settle(p0.broadcast(long, { idempotencyKey: 'long' }))).toMatchObject({
    seq: 4,
    duplicate: true,
  });

  const all = [1, 1, 1, 4_500_000, 50_000, 4_000];
  expect(await lengthsOf(stage, p0.ordered({ from: 'start' }), 6)).toEqual(all);
  expect(
    (await stage.settle(p0.recorded(1, { limit: 3 }))).map(({ payload }) => `${Buffer.from(payload)}`),
  ).toEqual(['a', 'b', 'c']);
  expect(await stage.verified('q', 4)).toMatchObject({ index: 4, from: 'p0', seq: 4 });
  expect((await stage.settle(stage.node('q').recorded(4, { limit: 1 })))[0].payload.length).toBe(long.length);
});

test('a new member downloads epochs with other limits, from before and after the cluster took up the order', async () => {
  const stage = new VirtualEpochs(4, { ordered: false });
  await stage.run();
  const p0 = stage.node('p0');
  const consumer = p0.deliveries({ consumer: 'reader' });
  await stage.settle(p0.broadcastMany([new Uint8Array(90_000), 'ab'], { waitFor: 'delivered' }));
  await stage.until(() => p0.recordKeys().length === 4);
  await stage.propose({
    ordered: true,
    record: true,
    recordKeys: p0.recordKeys(),
    limits: { payloadBytes: 50_000 },
  });
  await stage.order('p0', [new Uint8Array(50_000)]);
  expect(await stage.verified('p1', 1)).toMatchObject({ index: 1, leaf: 0, from: 'p0', seq: 3 });
  expect(await lengthsOf(stage, consumer, 3)).toEqual([90_000, 2, 50_000]);

  await stage.replace('p3', 'q', { history: true }, { limits: { payloadBytes: 30_000 } });
  await stage.order('q', ['abc']);
  const q = stage.node('q');
  expect(await lengthsOf(stage, q.deliveries({ from: 'start' }), 4)).toEqual([90_000, 2, 50_000, 3]);
  expect(await lengthsOf(stage, q.ordered({ from: 'start' }), 2)).toEqual([50_000, 3]);
});

test('a state begins with the order, and goes on under other limits', async () => {
  const stage = new VirtualEpochs(4, { ordered: false });
  await stage.run();
  await stage.until(() => stage.node('p0').recordKeys().length === 4);
  await stage.propose({
    ordered: true,
    recordKeys: stage.node('p0').recordKeys(),
    limits: { payloadBytes: 30_000 },
  });
  await stage.ready();
  const [first, second] = await stage.settle(
    Promise.all(stage.names.map((name) => replicate(stage.node(name), counter))),
  );
  expect(await stage.settle(first.submit('abc'))).toBe(3);
  await expect(stage.settle(first.submit('x'.repeat(40_000)))).rejects.toMatchObject({
    code: 'ERR_PAYLOAD_TOO_LARGE',
  });
  await stage.propose({ limits: { payloadBytes: 60_000 } });
  await stage.ready();
  expect(await stage.settle(second.submit('x'.repeat(40_000)))).toBe(40_003);
});
