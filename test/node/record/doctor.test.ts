import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { examineOrderAndRecord } from '../../../src/cli/doctor/record.ts';
import { DiskFolder } from '../../../src/clusters/host/storage/disk-folder.ts';
import { DISK } from '../../../src/host/storage/disk.ts';
import { openOrderLog } from '../../../src/host/storage/order-file.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { openLog } from '../../kit/record.ts';

async function dataDir() {
  const dir = temporaryFolder();
  const owner = {
    cluster: { epoch: 1, digest: new Uint8Array(32) },
    member: 'p0',
    logId: new Uint8Array(16),
  };
  await (await openOrderLog(dir, owner)).close();
  writeFileSync(join(dir, 'bank.state.journal'), '');
  for (const name of ['record', 'bank.outcomes']) {
    const { log } = await openLog(new DiskFolder(dir, name, DISK));
    while (log.size < 1_000) log.append(Buffer.from(`entry ${log.size}`));
    await log.flush();
  }
  return dir;
}

const examined = async (dir, member = 'p0') =>
  (await examineOrderAndRecord(dir, member, { talk() {} })).map(
    ({ level, message }) => `${level} ${message}`,
  );

test('doctor finds a whole order and record undamaged, and the order of another member foreign', async () => {
  const dir = await dataDir();
  expect(await examined(dir)).toEqual([
    'ok undamaged',
    'ok record/ is undamaged, size 1000',
    'ok bank.outcomes/ is undamaged, size 1000',
  ]);
  expect((await examined(dir, 'p1'))[0]).toMatch(/^fail .*belongs to member p0/);
  expect(await examined(temporaryFolder())).toEqual([]);
});

test.each([
  ['order.qco', /order.qco is valid only before byte \d+/],
  ['record/tile-1-0.qct', /record.tile-1-0.qct is damaged or missing: 256 of 1000/],
  ['bank.outcomes/tile-1-0.qct', /bank.outcomes.tile-1-0.qct is damaged or missing: 256 of 1000/],
])('doctor finds a flipped bit in %s, and changes nothing', async (name, message) => {
  const dir = await dataDir();
  const bytes = readFileSync(join(dir, name));
  bytes[bytes.length - 20] ^= 1;
  writeFileSync(join(dir, name), bytes);
  expect((await examined(dir)).filter((line) => !line.startsWith('ok'))).toEqual([
    expect.stringMatching(message),
  ]);
  expect(readFileSync(join(dir, name))).toEqual(bytes);
});
