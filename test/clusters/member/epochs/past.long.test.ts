import { expect, test } from 'vitest';
import { examineRunningEpoch } from '../../../../src/cli/doctor/epochs.ts';
import { overwrite, VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { logsOf, readAll, SHORT, turn } from './past-kit.ts';

/** One member that has ordered `in N` under the key `kN` in each of so many epochs, and is in the next. */
async function after(epochs: number, options = {}, internals = {}) {
  const stage = new VirtualEpochs(1);
  await stage.run(stage.names, options, internals);
  for (let epoch = 1; epoch <= epochs; epoch += 1) {
    const asked = { idempotencyKey: `k${epoch}`, waitFor: 'ordered' };
    await stage.settle(stage.node('p0').broadcast(`in ${epoch}`, asked));
    await turn(stage);
  }
  return stage;
}

async function restart(stage: VirtualEpochs, options = undefined) {
  stage.kill('p0');
  await stage.run(['p0'], options);
  return stage.node('p0');
}

test('old epochs are read when somebody asks: messages, keys, times and the chain', async () => {
  const stage = await after(11);
  await stage.pass(200);
  const node = await restart(stage);
  expect(node.usedKey('k2')).toMatchObject({ seq: 2 });
  expect(node.inspect({ sender: 0, seq: 3 }).explain).toBe('p0#3 is delivered here, in an earlier epoch.');
  const third = await stage.settle(node.delivery({ sender: 0, seq: 3 }));
  expect(third.text()).toBe('in 3');
  expect(node.epochAt(1).epoch).toBe(1);
  const again = await stage.settle(node.broadcast('in 5', { idempotencyKey: 'k5' }));
  expect(await stage.settle(again.ordered())).toMatchObject({ index: 5, seq: 5 });
  expect(await readAll(stage, 'p0')).toEqual(Array.from({ length: 11 }, (_, at) => `in ${at + 1}`));
  expect(await stage.verified('p0', 1)).toMatchObject({ index: 1, epoch: 12 });

  // A damaged old log fails its readers, and a damaged index is made again.
  overwrite(stage.file('p0', 'epoch-2/log-0000000000000001.qcl'), 100, Uint8Array.of(0xff));
  const damaged = await restart(stage);
  await expect(stage.settle(damaged.delivery({ sender: 0, seq: 2 }))).rejects.toMatchObject({
    code: 'ERR_STORAGE_CORRUPT',
    hint: expect.stringContaining('epoch 2 is over'),
  });
  stage.server('p0').disk.point('/p0/epoch-2/log-0000000000000001.qcl', undefined);
  stage.server('p0').disk.syncNames();
  await expect(stage.settle(damaged.delivery({ sender: 0, seq: 2 }))).rejects.toMatchObject({
    code: 'ERR_RETENTION',
  });
  overwrite(stage.file('p0', 'past.json'), 60, Uint8Array.of(0x41));
  expect((await restart(stage)).usedKey('k4')).toMatchObject({ seq: 4 });
  expect(stage.events('epoch.damaged-file')).toMatchObject([{ file: '/p0/past.json' }]);
  expect((await readAll(stage, 'p0'))[0]).toBe('in 3');
});

test('with `keepMs`, past epochs stay for that time, also across a restart', async () => {
  const options = { retention: { messages: 1 }, keepMs: 60_000, quotaBytes: 2 ** 20 };
  const stage = await after(3, options);
  await stage.pass(21_000);
  await restart(stage, options);
  await stage.pass(21_000);
  expect(logsOf(stage, 'p0')).toEqual([1, 2, 3, 4]);
  await stage.pass(40_000);
  expect(logsOf(stage, 'p0')).toEqual([3, 4]);
});

test('past epochs go once they are beyond retention and read; keys and receipts stay', async () => {
  const stage = await after(4, { retention: { messages: 1 } });
  const reader = stage.node('p0').ordered({ consumer: 'slow' });
  await stage.settle((await stage.settle(reader.next())).value.ack());
  await stage.pass(10_100);
  expect(logsOf(stage, 'p0')).toEqual([2, 3, 4, 5]);
  expect(stage.events('consumer.slow')).toMatchObject([{ consumer: 'slow' }]);

  for (let left = 3; left > 0; left -= 1) await stage.settle((await stage.settle(reader.next())).value.ack());
  await stage.pass(10_100);
  expect(logsOf(stage, 'p0')).toEqual([4, 5]);
  expect(stage.events('epoch.dropped').at(-1)).toMatchObject({ through: 3, upTo: 3 });
  for (const node of [stage.node('p0'), undefined]) {
    const p0 = node ?? (await restart(stage));
    expect(p0.status()).toMatchObject({ storage: { first: 4, dropsEarlier: true }, order: { first: 4 } });
    expect(await stage.settle(p0.broadcast('in 1', { idempotencyKey: 'k1' }))).toMatchObject({
      seq: 1,
      duplicate: true,
    });
    expect(await stage.verified('p0', 1)).toMatchObject({ index: 1 });
    await expect(stage.settle(p0.deliveries({ from: 'd0' }).next())).rejects.toMatchObject({
      code: 'ERR_RETENTION',
    });
  }
  expect(stage.events('consumer.lost')).toEqual([]);
});

test('a data directory of an earlier release keeps its past epochs until the operator says otherwise', async () => {
  const stage = await after(3);
  const { disk } = stage.server('p0');
  await stage.pass(200);
  stage.kill('p0');
  disk.point('/p0/past.json', undefined);
  disk.syncNames();
  const findings = () => examineRunningEpoch(stage.node('p0').status(), undefined, undefined).at(-1);
  const retention = { messages: 1 };
  for (const [pastEpochs, logs, finding] of [
    [undefined, [1, 2, 3, 4], { level: 'warn', hint: expect.stringContaining('--past-epochs drop') }],
    ['keep', [1, 2, 3, 4], { level: 'ok' }],
    ['drop', [3, 4], { level: 'ok', message: expect.stringContaining('until retention drops them') }],
  ]) {
    await restart(stage, { retention, pastEpochs });
    await stage.pass(10_100);
    expect(logsOf(stage, 'p0')).toEqual(logs);
    expect(findings()).toMatchObject(finding);
  }
});

test('nothing goes while a new member has yet to begin, however short retention is', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run(stage.names, { retention: { messages: 1 } });
  await stage.order('p0', ['one', 'two']);
  await stage.propose({ cards: [stage.card('q')] });
  await stage.ready(['p0', 'p1', 'p2', 'p3']);
  await stage.order('p0', ['three']);
  await stage.pass(10_100);
  expect(logsOf(stage, 'p1')).toEqual([1, 2]);
  await stage.run(['q'], { history: true, retention: { messages: 1 } });
  await stage.order('q', ['four']);
  await stage.pass(10_100);
  expect(logsOf(stage, 'p1')).toEqual([2]);
  expect(await readAll(stage, 'q')).toEqual(['one', 'two', 'three', 'four']);
});

test('a consumer that stays away holds a past epoch back only as long as it would a segment, and is told', async () => {
  const stage = await after(0, {}, SHORT);
  await stage.order('p0', ['one', 'two', 'three']);
  const reader = stage.node('p0').deliveries({ consumer: 'away' });
  await stage.settle((await stage.settle(reader.next())).value.ack());
  await turn(stage);
  for (let sent = 0; sent < 30; sent += 1) await stage.order('p0', [new Uint8Array(30_000)]);
  await stage.pass(10_100);
  expect(logsOf(stage, 'p0')).toEqual([2]);
  expect(stage.events('consumer.lost')).toContainEqual(
    expect.objectContaining({ consumer: 'away', lost: 2 }),
  );
});
