import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { examineRunningEpoch, examineStoppedEpoch } from '../../../../src/cli/doctor/epochs.ts';
import { readEpochsOnDisk } from '../../../../src/clusters/member/epochs/epochs-on-disk.ts';
import { EpochCluster, freePorts } from '../../../kit/epochs.ts';
import { errorOf, until } from '../../../kit/node.ts';

// What members and their operators are told where a change of epoch leaves somebody behind.

const NAMES = ['p0', 'p1', 'p2', 'p3'];

async function running(stage: EpochCluster, names = NAMES) {
  const nodes = await Promise.all(names.map((name) => stage.start(name)));
  await until(() => nodes.every((node) => node.state === 'ready'));
  return nodes;
}

describe('a change of epoch', () => {
  test('asks a member that left to stop, and redirects one that starts in the wrong folder', async () => {
    const stage = await EpochCluster.make([...NAMES, 'p4']);
    const nodes = await running(stage, [...NAMES, 'p4']);
    const next = stage.next({ without: ['p4'] });
    await nodes[0]?.changeEpoch(next);
    const leaver = nodes[4];
    await until(() => nodes.slice(0, 4).every((node) => node.cluster.epoch === 2), 30_000);
    await until(
      () => leaver?.status().reasons[0] === 'this member left the cluster with epoch 2: stop this node',
      30_000,
    );
    expect(leaver?.status().reasons).toHaveLength(1);
    // After a restart nobody tells it any more: the others do not dial it.
    await until(async () => (await readEpochsOnDisk(join(stage.folder, 'p4'))).left);
    await leaver?.close();
    const again = await stage.start('p4');
    expect(again.status().reasons).toEqual(['this member left the cluster with epoch 2: stop this node']);
    const found = examineRunningEpoch(again.status(), again.epochs(), stage.before);
    expect(found).toMatchObject([{ level: 'fail', message: again.status().reasons[0] }]);
    const stopped = examineStoppedEpoch(await readEpochsOnDisk(join(stage.folder, 'p4')), stage.before);
    expect(stopped.at(-1)).toMatchObject({
      level: 'fail',
      message: 'this member left the cluster with epoch 2',
    });

    await nodes[3]?.broadcast('in the second epoch', { waitFor: 'delivered' });
    await until(() => nodes.slice(0, 3).every((node) => node.status().delivered === 1));
    await nodes[3]?.close();
    const folder = join(stage.folder, 'elsewhere');
    const error = await errorOf(() => stage.start('p3', { cluster: next, dataDir: folder }));
    expect(error).toMatchObject({ code: 'ERR_STATE_LOST' });
    expect(error.message).toContain(`${folder} is empty, but `);
  });

  test('follows the address of a member whose settings name the old port', async () => {
    const stage = await EpochCluster.make(NAMES);
    const [port] = await freePorts(1);
    const before = stage.before.memberNamed('p3')?.addresses[0] ?? '';
    const nodes = await Promise.all(
      NAMES.map((name) =>
        stage.start(name, name === 'p3' ? { listen: before.replace('127.0.0.1', '0.0.0.0') } : {}),
      ),
    );
    await until(() => nodes.every((node) => node.state === 'ready'));
    const next = stage.next({ addresses: new Map([['p3', [`127.0.0.1:${port}`]]]) });
    const uptimeMs = nodes[0]?.status().uptimeMs ?? Number.NaN;
    const startedMs = performance.now() - uptimeMs;
    await nodes[0]?.changeEpoch(next);
    await until(() => nodes.every((node) => node.cluster.epoch === 2 && node.state === 'ready'), 30_000);
    expect(nodes[3]?.address).toBe(`0.0.0.0:${port}`);
    // The time of the process, not of the epoch.
    const upMs = performance.now() - startedMs;
    expect(nodes[0]?.status().uptimeMs).toBeGreaterThan(upMs - 1);
    // And again after a restart, with the settings as they were.
    await nodes[3]?.close();
    const again = await stage.start('p3', { cluster: next, listen: before });
    expect(again.address).toBe(`127.0.0.1:${port}`);
  });
});

test('a change of epoch names a node that blocks it because it has no data directory', async () => {
  const stage = await EpochCluster.make(NAMES);
  const nodes = await Promise.all(
    NAMES.map((name) => stage.start(name, name === 'p3' ? { dataDir: false } : {})),
  );
  await until(() => nodes.every((node) => node.state === 'ready'));
  const next = stage.next({
    addresses: new Map([['p0', [...(stage.before.memberNamed('p0')?.addresses ?? []), '127.0.0.1:9']]]),
  });
  await nodes[0]?.changeEpoch(next);
  const says = 'this node has no data directory and cannot change epochs: the others wait for it';
  await until(() => nodes[3]?.status().reasons[0] === says);
  const p3 = nodes[3];
  const found = p3 && examineRunningEpoch(p3.status(), p3.epochs(), stage.before);
  expect(found?.at(-1)).toMatchObject({
    level: 'warn',
    message: expect.stringContaining('has no data directory'),
  });
  // The others find out by its silence.
  await until(
    () => nodes[0]?.epochs().next?.reasons.some((reason) => reason.includes('--give-up p3')) === true,
    30_000,
  );
});

test('a file of the data directory that cannot be read is named', async () => {
  const stage = await EpochCluster.make(NAMES);
  const node = await stage.start('p0');
  await node.close();
  // As it is for the service user after a start as root, which a test that runs as root cannot have.
  const file = join(stage.folder, 'p0', 'epoch-1.json');
  rmSync(file);
  mkdirSync(file);
  const error = await errorOf(() => stage.start('p0'));
  expect(error).toMatchObject({ code: 'ERR_DATA_DIR' });
  expect(error.message).toBe(`${file} cannot be read: it is a folder`);
});
