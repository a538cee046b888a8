import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { readEpochsOnDisk } from '../../../../src/clusters/member/epochs/epochs-on-disk.ts';
import { DISK } from '../../../../src/host/storage/disk.ts';
import { EpochCluster, NAMES } from '../../../kit/epochs.ts';
import { until } from '../../../kit/until.ts';

test('a member that leaves learns that nobody needs it, also from a peer with a slow disk', async () => {
  // The member with the highest number dials nobody, so no refusal tells it that the others have switched.
  const stage = await EpochCluster.make([...NAMES, 'p4']);
  const slow = { ...DISK, sync: (fd) => pause(300).then(() => DISK.sync(fd)) };
  const [first] = await Promise.all(
    NAMES.map((name) => stage.start(name, {}, name === 'p0' ? { disk: slow } : {})),
  );
  const leaving = await stage.start('p4');
  await leaving.changeEpoch(stage.next({ without: ['p4'] }));
  await until('p0 has switched', () => first.cluster.epoch === 2);
  await until('p4 has left', () => leaving.epochs().left === true);
  expect(leaving.status().reasons).toEqual(['this member left the cluster with epoch 2: stop this node']);
  expect(leaving.status().codedReasons).toMatchObject([{ code: 'left' }]);
});

test('a member that is closed as soon as it reports having left still knows that afterwards', async () => {
  const stage = await EpochCluster.make(['p0', 'p1']);
  const [, leaving] = await Promise.all(['p0', 'p1'].map((name) => stage.start(name)));
  await leaving.changeEpoch(stage.next({ without: ['p1'] }));
  while (leaving.epochs().left !== true) await nextTurn();
  await leaving.close();
  expect(await readEpochsOnDisk(join(stage.folder, 'p1'))).toMatchObject({ left: true });
});
