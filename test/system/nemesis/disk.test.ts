import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DISK } from '../../../src/host/storage/disk.ts';
import { folderForTest } from '../../kit/workshop.ts';
import { FailingDisk } from '../process/disks.mjs';

test.each([
  ['write', 'log-0000000000000001.qcl', 'ENOSPC'],
  ['sync', 'order.qco', 'EIO'],
])('a failing %s reaches %s, although a file of evidence comes first', async (what, name, code) => {
  const [folder, failing] = [folderForTest(), new FailingDisk(DISK)];
  const { disk } = failing;
  const evidence = await disk.open(join(folder, '2-5.json'), 'new');
  const votes = await disk.open(join(folder, name), 'new');
  onTestFinished(() => Promise.all([evidence, votes].map((fd) => disk.close(fd))));
  const store = (fd) => disk.write(fd, [Uint8Array.of(1)], 0).then(() => disk.sync(fd));

  failing.failNext(what);
  await expect(store(evidence)).rejects.toMatchObject({ code });
  await expect(store(votes)).rejects.toMatchObject({ code });
  await expect(store(votes)).resolves.toBeUndefined();
});
