import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { checkLogs } from '../../../../src/clusters/member/epochs/epochs-on-disk.ts';
import type { ClusterNode } from '../../../../src/clusters/member/epochs/internals.ts';
import { addressesOf, EpochCluster } from '../../../kit/epochs.ts';
import { errorOf, until } from '../../../kit/node.ts';

const LOG = 'log-0000000000000001.qcl';

/** A member in its third epoch, stopped, that has broadcast a message in each of the two before. */
async function stoppedInThird(): Promise<{ stage: EpochCluster; now: ClusterDefinition; dataDir: string }> {
  const stage = await EpochCluster.make(['p0']);
  const node = await stage.start('p0');
  let now = stage.before;
  for (const port of [8, 9]) {
    await node.broadcast(`in epoch ${now.epoch}`, { waitFor: 'delivered' });
    const addresses = new Map([['p0', [...addressesOf(stage, 'p0'), `127.0.0.1:${port}`]]]);
    now = stage.next({ addresses }, [], now);
    await node.changeEpoch(now);
    await until(() => node.cluster.epoch === now.epoch, 20_000);
  }
  await node.close();
  return { stage, now, dataDir: join(stage.folder, 'p0') };
}

/** Changes a byte, and returns the whole file. */
function damage(path: string): Buffer {
  const whole = readFileSync(path);
  writeFileSync(
    path,
    whole.map((byte, i) => (i === 100 ? byte ^ 1 : byte)),
  );
  return whole;
}

async function textsOf(node: ClusterNode): Promise<readonly string[]> {
  const last = await node.broadcast('last', { waitFor: 'delivered' });
  const texts: string[] = [];
  for await (const delivery of node.deliveries({ from: 'start' })) {
    texts.push(delivery.text());
    if (delivery.seq === last.seq) break;
  }
  return texts;
}

test('once the damaged log of a past epoch is repaired, the same process can start the member', async () => {
  const { stage, now, dataDir } = await stoppedInThird();
  const path = join(dataDir, 'epoch-2', LOG);
  const whole = damage(path);
  const refused = { code: 'ERR_STORAGE_CORRUPT', message: expect.stringContaining(path) };
  expect(await errorOf(() => checkLogs(dataDir, now, 'p0'))).toMatchObject(refused);
  expect(await errorOf(() => stage.start('p0', { cluster: now }))).toMatchObject(refused);

  writeFileSync(path, whole);
  expect(await checkLogs(dataDir, now, 'p0')).toBe(2);
  const node = await stage.start('p0', { cluster: now });
  expect(await textsOf(node)).toEqual(['in epoch 1', 'in epoch 2', 'last']);
});

test.each([
  ['', ['in epoch 2', 'last']],
  ['epoch-2', ['last']],
])('a member runs without a damaged past epoch, as the error says: "%s"', async (epoch, kept) => {
  const { stage, now, dataDir } = await stoppedInThird();
  const folder = join(dataDir, epoch);
  damage(join(folder, LOG));
  const { hint } = await errorOf(() => stage.start('p0', { cluster: now }));
  expect(hint).toMatch(/^epoch \d is over, and the member runs without the messages up to its end: move /);
  expect(hint.endsWith(` out of ${folder}`)).toBe(true);

  mkdirSync(join(stage.folder, 'away'));
  renameSync(join(folder, LOG), join(stage.folder, 'away', LOG));
  expect(await checkLogs(dataDir, now, 'p0')).toBe(2);
  const node = await stage.start('p0', { cluster: now });
  expect(await textsOf(node)).toEqual(kept);
});
