import { expect, test } from 'vitest';
import { DISK } from '../../../../src/host/storage/disk.ts';
import { EpochCluster } from '../../../kit/epochs.ts';

test('a member that cannot write the end of its epoch to the order stops, and switches after a restart', async () => {
  const stage = await EpochCluster.make(['p0'], true);
  const full = Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' });
  const write = (fd, parts, position) =>
    Buffer.concat(parts).includes('"over":true') ? Promise.reject(full) : DISK.write(fd, parts, position);
  const node = await stage.start('p0', {}, { disk: { ...DISK, write } });
  await node.broadcast('one', { waitFor: 'ordered' });
  await node.changeEpoch(stage.next({}));
  expect(await node.closed).toMatchObject({ error: { code: 'ERR_STORAGE_FAILED' }, clean: false });

  const again = await stage.start('p0');
  const sent = await again.broadcast('two');
  expect((await sent.ordered()).index).toBe(2);
  expect(again.cluster.epoch).toBe(2);
});

test('the order of an epoch is not closed if the last sync of the log has failed', async () => {
  const stage = await EpochCluster.make(['p0'], true);
  const broken = Object.assign(new Error('EIO'), { code: 'EIO' });
  const written: string[] = [];
  let failures = 0;
  const write = (fd, parts, position) => {
    const text = Buffer.concat(parts).toString('latin1');
    written.push(text);
    if (!text.includes('never durable')) return DISK.write(fd, parts, position);
    failures += 1;
    return Promise.reject(broken);
  };
  const node = await stage.start('p0', {}, { disk: { ...DISK, write } });
  await node.broadcast('one', { waitFor: 'ordered' });
  const lost = node.broadcast('never durable').catch((error) => error);
  await expect(node.current.retire()).rejects.toMatchObject({ code: 'ERR_STORAGE_FAILED' });
  await Promise.all([lost, node.closed]);
  expect(failures).toBe(1);
  expect(written.filter((text) => text.includes('"over":true'))).toEqual([]);
});
