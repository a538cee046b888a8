import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startNode } from '../../../../src/clusters/member/create-node/create-node.ts';
import { EpochCluster, freePorts, LINK_TIMES, moved, NAMES } from '../../../kit/epochs.ts';
import { errorOf, turns, until, watchProcess } from '../../../kit/node.ts';

// A program that starts and closes members many times in one process: each start finds port and folder free.

test('a member whose epoch cannot be recorded is closed again', async () => {
  const stage = await EpochCluster.make(NAMES);
  const inTheWay = join(stage.folder, 'p0', 'epoch-1.json.new');
  mkdirSync(inTheWay, { recursive: true });
  expect(await errorOf(() => stage.start('p0'))).toMatchObject({ code: 'ERR_STORAGE_FAILED' });
  rmSync(inTheWay, { recursive: true });
  expect((await stage.start('p0')).cluster.epoch).toBe(1);
});

test('a joining member that cannot read its folder stops listening', async () => {
  const stage = await EpochCluster.make(NAMES);
  const [port] = await freePorts(1);
  const cluster = stage.next({ cards: [stage.card('p4', `127.0.0.1:${port}`)] });
  const inTheWay = join(stage.folder, 'p4', 'history', 'starts.json');
  mkdirSync(inTheWay, { recursive: true });
  await expect(stage.start('p4', { cluster })).rejects.toThrow('EISDIR');
  rmSync(inTheWay, { recursive: true });
  const waiting = errorOf(() => stage.start('p4', { cluster, signal: AbortSignal.timeout(100) }));
  expect(await waiting).toMatchObject({ code: 'ERR_TIMEOUT' });
});

test('a signal that fires between two epochs closes the member', async () => {
  const stage = await EpochCluster.make(NAMES);
  const controller = new AbortController();
  const dataDir = join(stage.folder, 'p0');
  const node = await startNode(
    { cluster: stage.before, identity: stage.key('p0'), dataDir, signal: controller.signal },
    { linkTimes: LINK_TIMES },
    { onEpoch: ({ epoch }) => void (epoch === 2 && controller.abort()) },
  );
  const others = await Promise.all(['p1', 'p2', 'p3'].map((name) => stage.start(name)));
  await until(() => [node, ...others].every(({ state }) => state === 'ready'));
  const next = moved(stage);
  await node.changeEpoch(next);
  expect(await node.closed).toMatchObject({ error: undefined });
  expect((await stage.start('p0', { cluster: next })).name).toBe('p0');
});

test('a lock whose note cannot be removed is released all the same', async () => {
  const seen = watchProcess();
  const stage = await EpochCluster.make(NAMES);
  const node = await stage.start('p0');
  const note = join(stage.folder, 'p0', 'lock');
  rmSync(note);
  mkdirSync(note);
  expect(await node.close()).toMatchObject({ clean: true });
  expect((await stage.start('p0')).cluster.epoch).toBe(1);
  await turns();
  expect(seen.unhandled).toEqual([]);
});
