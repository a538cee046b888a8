import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { examineRecord } from '../../../src/cli/doctor/local.ts';
import { DiskFolder } from '../../../src/clusters/host/storage/disk-folder.ts';
import { DISK } from '../../../src/host/storage/disk.ts';
import { storedEntryBytes } from '../../../src/node/record/recorder.ts';
import { encodeEntry } from '../../../src/proof/entry.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { openLog, sha256 } from '../../kit/record.ts';
import { VirtualEpochs } from '../../kit/virtual-epochs.ts';

test('the estimate of metrics and doctor is what a full file takes', async () => {
  const { cluster } = new VirtualEpochs(4);
  const dir = temporaryFolder();
  const { log } = await openLog(new DiskFolder(dir, 'record', DISK));
  const entry = encodeEntry({ from: 'p0', seq: 1, digest: sha256() });
  while (log.size < 65_536) log.append(entry);
  await log.flush();
  expect(statSync(join(dir, 'record/tile-1-0.qct')).size / 65_536).toBeCloseTo(storedEntryBytes(cluster), 0);
  const { message } = await examineRecord(cluster, dir);
  expect(message).toMatch(/takes 2\.9\d* MiB .* add 44(\.\d)? MiB/);
});
