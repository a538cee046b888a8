import { expect, test } from 'vitest';
import { decodeCosigningMessage } from '../../../src/node/record/statement.ts';
import { encodeEntry } from '../../../src/proof/entry.ts';
import { verifyReceipt } from '../../../src/verify.ts';
import { sha256 } from '../../kit/record.ts';
import { VirtualEpochs } from '../../kit/virtual-epochs.ts';

const texts = (count: number, tag = 'm') => Array.from({ length: count }, (_, i) => `${tag}${i}`);

/** Verifies the receipt of a member offline, with the definition that is in force. */
async function verified(stage: VirtualEpochs, name: string, index: number, payload: string) {
  const { text } = await stage.settle(stage.node(name).receipt(index));
  return verifyReceipt(text, { cluster: JSON.stringify(stage.cluster), payload });
}

test('one tree runs through a change of epoch and a loss of power everywhere', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  await stage.order('p0', texts(300));
  await stage.propose();
  await stage.ready();
  expect(await verified(stage, 'p1', 7, 'm6')).toMatchObject({ epoch: 2, leaf: 6 });
  expect(await stage.settle(stage.node('p1').record.endOf(1))).toMatchObject({ size: 300, ordered: 300 });
  await stage.order('p2', ['late']);
  for (const name of stage.names) stage.kill(name);
  await stage.run();
  expect(await verified(stage, 'p2', 301, 'late')).toMatchObject({ epoch: 2, leaf: 300 });
  expect(stage.names.flatMap((name) => stage.node(name).evidence())).toEqual([]);
});

const SHORT = {
  sizes: { segmentBytes: 65_536, retention: { bytes: 1, messages: 1, ageMs: 1e9, laggardBytes: 1 } },
};
const LONG_TEXTS = texts(40, 'x'.repeat(4_000));

test('the log drops no message before its entry is durable, and the receipt outlives the payload', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run(stage.names, {}, SHORT);
  for (const text of LONG_TEXTS) await stage.order('p0', [text]);
  const node = stage.node('p1');
  // The order is saved, and the record is not.
  const { log } = node.record;
  const flush = log.flush.bind(log);
  let release: () => void;
  const released = new Promise((resolve) => (release = resolve));
  log.flush = (note) => released.then(() => flush(note));
  await stage.until(() => stage.node('p2').status().storage.first > 1);
  await stage.settle(node.store.trim());
  expect([node.readers.order.store.log.state.ordered, node.status().storage.first]).toEqual([40, 1]);
  release();
  await stage.until(() => node.status().storage.first > 1);
  await stage.settle(node.store.trim());
  expect(node.consumers()).toEqual([]);
  stage.kill('p1');
  await stage.run(['p1']);
  expect(stage.node('p1').status().order.first).toBeGreaterThan(1);
  expect(await verified(stage, 'p1', 1, LONG_TEXTS[0])).toMatchObject({ leaf: 0 });
});

test('a member that was closed gives receipts when it starts alone, and an idle one signs nothing', async () => {
  const stage = new VirtualEpochs(4);
  const sent = [];
  const cosigning = (channel) => ({
    ...channel,
    send: (peer, body) => sent.push(body) && channel.send(peer, body),
  });
  await stage.run(stage.names, {}, { cosigning });
  await stage.settle(stage.node('p0').broadcast('one', { waitFor: 'certified' }));
  await stage.pass(500);
  sent.length = 0;
  await stage.pass(11_000);
  expect(sent).toEqual([]);
  await stage.settle(stage.node('p0').close());
  for (const name of stage.names) stage.kill(name);
  stage.start('p0');
  await stage.until(() => stage.node('p0') !== undefined);
  expect(await verified(stage, 'p0', 1, 'one')).toMatchObject({ leaf: 0 });
});

test('a record that a later epoch begins says at which index', async () => {
  const stage = new VirtualEpochs(4, { record: false });
  await stage.run();
  await stage.order('p0', texts(5));
  await stage.propose({ cards: stage.names.map((name) => stage.card(name)) });
  await stage.ready();
  await stage.order('p1', ['first']);
  stage.kill('p2');
  await stage.run(['p2']);
  expect(await verified(stage, 'p2', 6, 'first')).toMatchObject({ leaf: 0 });
  expect(stage.node('p2').status().record).toMatchObject({ firstIndex: 6, size: 1 });
  await expect(stage.node('p2').receipt(5)).rejects.toMatchObject({
    code: 'ERR_NOT_FOUND',
    retryable: false,
  });
});

test('a member with another root stops, and stays stopped', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  const { log } = stage.node('p3').record;
  const append = log.append.bind(log);
  log.append = (entry) => append(entry.map((byte, at) => (at === 20 ? ~byte : byte)));
  await stage.order('p0', texts(3));
  await stage.until(() => stage.events('process.ended').length === 1);
  expect(await verified(stage, 'p0', 3, 'm2')).toMatchObject({ leaf: 2 });
  for (const name of stage.names) stage.kill(name);
  stage.start('p3');
  await stage.until(() => stage.events('process.ended').length === 2);
  const ended = { by: 'p3', code: 'ERR_DIVERGED' };
  expect(stage.events('process.ended')).toMatchObject([ended, ended]);
});

test('a disk that refuses the record stops the node, which then goes on', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  const server = stage.server('p0');
  await stage.until(() => stage.file('p0', 'record/head-b.qct') !== undefined && !server.isWriting);
  const headBytes = () => stage.file('p0', 'record/head-a.qct').content.whole().length;
  const emptyBytes = headBytes();
  await stage.order('p0', texts(3));
  await stage.until(() => headBytes() > emptyBytes && server.isWriting);
  server.failWrite('ENOSPC');
  await stage.until(() => !server.isRunning);
  expect(stage.events('process.ended')).toMatchObject([
    { code: 'ERR_STORAGE_FAILED', message: expect.stringContaining('record/head-') },
  ]);
  await stage.run(['p0']);
  expect(await verified(stage, 'p0', 2, 'm1')).toMatchObject({ leaf: 1 });
});

test('a member that catches up signs far fewer cuts than it orders', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  stage.kill('p3');
  for (const text of texts(40)) await stage.order('p0', [text]);
  const signed = new Set();
  const cosigning = (channel) => ({
    ...channel,
    send: (peer, body) =>
      signed.add(decodeCosigningMessage(body).statement?.size) && channel.send(peer, body),
  });
  await stage.run(['p3'], {}, { cosigning });
  await stage.until(() => signed.has(40));
  expect(signed.size).toBeLessThan(20);
});

test.each([
  ['the same', 'next', []],
  [
    'another',
    'lost',
    [{ code: 'ERR_DIVERGED', message: expect.stringContaining('its own record at entry 2') }],
  ],
])(
  'a record that is ahead of its log signs only once the order has %s message there',
  async (_, lost, ended) => {
    const stage = new VirtualEpochs(4);
    await stage.run();
    await stage.order('p0', ['first']);
    await stage.until(() => stage.node('p3').record.log.size === 1);
    // This is what remains if the disk has lied about a sync of the log, and not about that of the record.
    const { log } = stage.node('p3').record;
    log.append(encodeEntry({ from: 'p0', seq: 2, digest: sha256(Buffer.from(lost)) }));
    await stage.settle(log.flush());
    stage.kill('p3');
    await stage.run(['p3']);
    const { cosigning } = stage.node('p3').record;
    await stage.pass(500);
    expect(cosigning.stated).toBe(0);
    await stage.order('p0', ['next']);
    await stage.pass(500);
    expect(stage.events('process.ended')).toMatchObject(ended);
    expect(cosigning.stated).toBe(ended.length === 0 ? 2 : 0);
  },
);

test('members without a data directory give receipts, and forget the oldest entries', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run(stage.names, { dataDir: false, limits: { backlogMessages: 8_192 } });
  for (let list = 0; list < 19; list += 1) await stage.order('p0', new Array(4_096).fill('x'));
  await stage.until(() => stage.node('p1').record.log.first > 0);
  expect(await verified(stage, 'p1', 65_537, 'x')).toMatchObject({ leaf: 65_536 });
  await expect(stage.settle(stage.node('p1').receipt(1))).rejects.toMatchObject({ code: 'ERR_RETENTION' });
  expect(stage.node('p1').status().record).toMatchObject({ size: 19 * 4_096, missing: 0 });
});
