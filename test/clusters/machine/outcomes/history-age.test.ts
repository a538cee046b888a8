import { existsSync, mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { DiskFolder } from '../../../../src/clusters/host/storage/disk-folder.ts';
import {
  keepsExpiredHistory,
  removeExpiredHistories,
} from '../../../../src/clusters/host/storage/expired-histories.ts';
import { HistoryLog } from '../../../../src/clusters/machine/outcomes/history-log.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { DISK } from '../../../../src/host/storage/disk.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { TestCluster } from '../../../kit/node.ts';

const AGE_MS = 60_000;

test('texts leave the files and the memory of a history when they are too old, also if it is idle', async () => {
  const dir = temporaryFolder();
  const folder = new DiskFolder(dir, 'kv.history', DISK);
  const troubles: string[] = [];
  let nowMs = 1_000_000;
  const log = await HistoryLog.open({
    ...{
      folder,
      sha256: nativeSha256,
      codec: MACHINE_PLATFORM,
      retentionBytes: 2 ** 30,
      retentionMs: AGE_MS,
    },
    wallMs: () => nowMs,
    onDamage: (path) => troubles.push(path),
  });
  const files = () =>
    readdirSync(folder.path)
      .sort()
      .map((name) => join(folder.path, name));
  const add = async (leaf: number) => {
    log.add(0, leaf, { now: 0, input: `text-${leaf}`, output: '', events: '' });
    await log.flush();
    utimesSync(files().at(-1), nowMs / 1_000, nowMs / 1_000);
  };
  const keptAfter = async (ms: number) => {
    nowMs += ms;
    await removeExpiredHistories(dir, DISK, nowMs - AGE_MS, (reason) => troubles.push(reason));
    const served = [];
    for (const leaf of [0, 1, 2]) served.push(...((await log.get(0, leaf)) ? [`text-${leaf}`] : []));
    expect(files().flatMap((path) => readFileSync(path, 'latin1').match(/text-\d/g))).toEqual(served);
    return served;
  };

  await add(0);
  nowMs += 30_000;
  await add(1);
  expect(await keptAfter(20_000)).toEqual(['text-0', 'text-1']);
  expect(await keptAfter(10_000)).toEqual(['text-1']);
  expect(await keptAfter(30_000)).toEqual([]);
  await add(2);
  expect(await log.after(0, 0)).toBe(2);
  expect(await keptAfter(10_000)).toEqual(['text-2']);
  expect(troubles).toEqual([]);
});

test('a node removes the old history of a machine that it does not run', async () => {
  const stage = new TestCluster({ members: 1, ordered: true });
  const dataDir = join(stage.folder, 'data');
  const [node] = await stage.startAll(() => ({ dataDir, retention: { ageSeconds: 3_600 } }));
  const folder = join(dataDir, 'dropped.history');
  mkdirSync(folder);
  for (const name of ['0-0-0.qch', '9-0-1.qch', 'notes.txt']) writeFileSync(join(folder, name), 'text');
  for (const name of ['0-0-0.qch', 'notes.txt']) utimesSync(join(folder, name), 1, 1);
  await node.current.trim();
  expect(readdirSync(folder).sort()).toEqual(['9-0-1.qch', 'notes.txt']);
});

test('a history that an earlier release limited by size stays, until the option says otherwise', async () => {
  const stage = new TestCluster({ members: 1, ordered: true });
  const dataDir = join(stage.folder, 'data');
  const file = join(dataDir, 'ledger.history/0-0-0.qch');
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, 'text');
  utimesSync(file, 1, 1);
  expect(await keepsExpiredHistory(dataDir, DISK, { ordered: true, orderVersion: 5 })).toBe(true);

  // The cluster has since taken up the newest version of the order.
  const isKeptWith = async (options) => {
    const [node] = await stage.startAll(() => ({ dataDir, retention: { ageSeconds: 3_600 }, ...options }));
    await node.current.trim();
    await node.close();
    return existsSync(file);
  };
  expect(await isKeptWith({})).toBe(true);
  writeFileSync(join(dataDir, 'expired-history.json'), 'damage');
  expect(await isKeptWith({})).toBe(true);
  expect(await isKeptWith({ expiredHistory: 'drop' })).toBe(false);
});

test('a new directory in a cluster of an earlier release drops its history by age', async () => {
  const dir = temporaryFolder();
  const keeps = () => keepsExpiredHistory(dir, DISK, { ordered: true, orderVersion: 5 });
  expect(await keeps()).toBe(false);
  mkdirSync(join(dir, 'ledger.history'));
  expect(await keeps()).toBe(false);
});
