// Every segment's summary repeats the last decisions. They must neither fill the segments nor use up the retention.
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { diskBoundBytes, retentionOf } from '../../../src/clusters/host/options/store-notices.ts';
import { KEEP_ALL, storeRetention } from '../../../src/host/storage/retention.ts';
import { openStore, Script, temporaryDirectory } from '../../kit/store.ts';
import { HASTY_DISK } from './images.ts';

const SMALL = { disk: HASTY_DISK, segmentBytes: 65_536 };
const RETENTION = { ...KEEP_ALL, bytes: 8 * SMALL.segmentBytes, laggardBytes: 8 * SMALL.segmentBytes };

const segmentsIn = (dir) => readdirSync(dir).filter((name) => name.endsWith('.qcl')).length;
const keptBy = (store) => store.deliveredCount - store.firstNumber + 1;

async function decide(store, count) {
  const decision = { value: new Uint8Array(1_024).fill(65), round: 1 };
  for (let at = 0; at < count; at += 1)
    store.append({ kind: 'settled', topic: `${at}`.padStart(128, 't'), form: 'value', decision });
  await store.sync();
}

async function deliver(store, script, count, bytes) {
  for (let at = 0; at < count; at += 1) {
    for (const step of [
      { do: 'initiate', bytes, count: 1 },
      { do: 'deliver', sender: 0, count: 1, stray: false },
    ])
      for (const record of script.records(step)) store.append(record);
    await store.sync();
    await store.trim();
  }
}

test('short messages begin no segment after decisions that are longer than one, also after a restart', async () => {
  const [dir, script] = [temporaryDirectory(), new Script()];
  const store = await openStore(dir, SMALL);
  await decide(store, 100);
  await deliver(store, script, 20, 10);
  await store.close();
  await deliver(await openStore(dir, SMALL), script, 20, 10);
  expect(segmentsIn(dir)).toBe(2);
});

test.each([30, 100, 400])('a log keeps as many messages after %i decisions as after none', async (count) => {
  async function keptAfter(decisions) {
    const [dir, script, options] = [temporaryDirectory(), new Script(), { ...SMALL, retention: RETENTION }];
    const store = await openStore(dir, options);
    await decide(store, decisions);
    const kept = [];
    await deliver(store, script, 80, 9_000);
    for (let turn = 0; turn < 16; turn += 1) {
      await deliver(store, script, 1, 9_000);
      kept.push(keptBy(store));
    }
    await store.close();
    const again = await openStore(dir, options);
    await again.trim();
    return Math.min(...kept, keptBy(again));
  }
  // The records of the decisions shift the ends of the segments.
  expect(await keptAfter(count)).toBeGreaterThanOrEqual((await keptAfter(0)) - 1);
});

test('segments that end by age keep their messages, but a slow consumer cannot keep any number of them', async () => {
  let nowMs = 0;
  const retention = { ...RETENTION, ageMs: 100_000 };
  const [dir, script] = [temporaryDirectory(), new Script()];
  const store = await openStore(dir, { ...SMALL, retention, nowMs: () => nowMs });
  await decide(store, 200);
  async function tick(count) {
    for (let at = 0; at < count; at += 1) {
      nowMs += 10_001;
      await deliver(store, script, 1, 10);
    }
  }
  await tick(7);
  expect(keptBy(store)).toBe(7);
  store.append({ kind: 'cursor', consumer: 'slow', number: 1 });
  await tick(60);
  expect(segmentsIn(dir)).toBeLessThan(35);
});

test('the ceiling on the disk holds with the longest decisions and the smallest retention', async () => {
  const limits = retentionOf({ bytes: '8MiB', laggardBytes: '8MiB' });
  const [dir, script] = [temporaryDirectory(), new Script()];
  const store = await openStore(dir, { disk: HASTY_DISK, ...storeRetention(limits) });
  await decide(store, 4_096);
  store.append({ kind: 'cursor', consumer: 'slow', number: 0 });
  let most = 0;
  for (let turn = 0; turn < 400; turn += 1) {
    await deliver(store, script, 1, 60_000);
    most = Math.max(most, store.bytesOnDisk);
  }
  expect(most).toBeGreaterThan(4 * limits.bytes);
  expect(most).toBeLessThan(diskBoundBytes(limits, 61_000, 0));
});
