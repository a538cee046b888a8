import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { OrderLog, type OrderState } from '../../src/engine/index.ts';
import { openOrderLog } from '../../src/node/storage/index.ts';
import { errorOf, temporaryFolder } from './kit.ts';

const stateAt = (ordered: number): OrderState => ({
  epoch: 1,
  over: false,
  ordered,
  checkpoint: { round: 3, cut: [1, 2, 3, 4], resting: [], marks: [] },
});

/** Three cuts of deliveries 1 to 10, which were not ordered as they came. */
function fill(log: OrderLog): void {
  log.place(
    [
      { number: 3, count: 2 },
      { number: 1, count: 1 },
    ],
    2,
  );
  log.place([{ number: 2, count: 1 }], 5);
  log.place(
    [
      { number: 8, count: 3 },
      { number: 5, count: 3 },
    ],
    11,
  );
}

const numbersIn = (log: OrderLog): (number | undefined)[] =>
  Array.from({ length: log.length }, (_, i) => {
    const place = log.at(i + 1);
    return place && place.number + i + 1 - place.index;
  });

test('the order log maps places to messages and back, and keeps what readers still need', async () => {
  const log = new OrderLog();
  fill(log);
  expect(numbersIn(log)).toEqual([3, 4, 1, 2, 8, 9, 10, 5, 6, 7]);
  expect([1, 2, 3, 4, 5, 6, 7, 8, 9, 10].map((number) => log.indexOf(number))).toEqual([
    3, 4, 1, 2, 8, 9, 10, 5, 6, 7,
  ]);
  // Whoever has read to the end of a cut needs nothing below its floor; within a cut it is that of the one before.
  expect([0, 1, 2, 3, 4, 5, 9, 10].map((index) => log.floorAt(index))).toEqual([0, 0, 0, 2, 5, 5, 5, 11]);
});

test('the order log cannot read places that retention dropped, nor earlier ones', async () => {
  const log = new OrderLog();
  fill(log);
  log.dropBelow(2);
  expect(log.first).toBe(4);
  log.dropBelow(6);
  expect(log.first).toBe(11);
  expect(log.length).toBe(10);
});

test('the order log does not begin in a cut that goes on with what was dropped', async () => {
  const log = new OrderLog();
  log.place([{ number: 1, count: 4 }], 5);
  const cut = [8, 9, 5, 10].map((number) => ({ number, count: number === 5 ? 3 : 1 }));
  log.place(cut, 11);
  log.place([{ number: 11, count: 1 }], 12);
  log.dropBelow(6);
  // Place 7 to 9 has what came fifth, and is gone.
  expect(log.first).toBe(10);
  expect(log.at(10)).toEqual({ index: 10, number: 10, count: 1 });
});

test('the order log is restored up to its last saved state; the rest is computed again', async () => {
  const folder = temporaryFolder();
  const log = await openOrderLog(folder);
  fill(log);
  await log.save(stateAt(10));
  await log.acknowledge('ledger', 4);
  await log.acknowledge('gone', 4);
  await log.acknowledge('gone', 0);
  log.place([{ number: 11, count: 5 }], 16);
  await log.close();
  for (let life = 0; life < 2; life += 1) {
    const again = await openOrderLog(folder);
    expect(numbersIn(again)).toEqual([3, 4, 1, 2, 8, 9, 10, 5, 6, 7]);
    expect(again.state).toEqual(stateAt(10));
    expect([...again.consumers]).toEqual([['ledger', 4]]);
    await again.close();
  }
});

test('an order log that was truncated anywhere opens with all that was synced before', async () => {
  const folder = temporaryFolder();
  const path = join(folder, 'order.qco');
  const log = await openOrderLog(folder);
  fill(log);
  await log.save(stateAt(10));
  const synced = readFileSync(path).length;
  log.place([{ number: 11, count: 5 }], 16);
  await log.save(stateAt(15));
  await log.close();
  const whole = readFileSync(path);
  for (let length = synced; length < whole.length; length += 7) {
    writeFileSync(path, whole.subarray(0, length));
    const again = await openOrderLog(folder);
    expect(again.length).toBe(10);
    await again.close();
  }
  const changed = Buffer.from(whole);
  changed[synced + 20] = (changed[synced + 20] ?? 0) ^ 1;
  writeFileSync(path, changed);
  expect((await openOrderLog(folder)).length).toBe(10);
});

test('a failing disk stops the order log with its cause', async () => {
  const folder = temporaryFolder();
  const log = await openOrderLog(folder);
  await log.close();
  writeFileSync(join(folder, 'file'), '');
  expect(await errorOf(() => openOrderLog(join(folder, 'file', 'below')))).toMatchObject({
    code: 'ERR_DATA_DIR',
  });
});

test('a joined member stores where its order log begins', async () => {
  const folder = temporaryFolder();
  const log = await openOrderLog(folder, true);
  expect(log.begun).toBe(false);
  await log.close();
  const again = await openOrderLog(folder);
  expect(again.begun).toBe(false);
  again.begin(100);
  again.place([{ number: 1, count: 2 }], 3);
  expect([again.first, again.length, again.at(102)?.number]).toEqual([101, 102, 1]);
  await again.close();
});
