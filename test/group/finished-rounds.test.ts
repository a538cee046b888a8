// With `keepMs`, used topics take no memory: src/group/books/book-file.ts and src/group/books/repeated-topics.ts.
import { expect, test } from 'vitest';
import { BookFile } from '../../src/group/books/book-file.ts';
import { RepeatedTopics } from '../../src/group/books/repeated-topics.ts';
import { DISK } from '../../src/host/storage/disk.ts';
import { DroppedKeys } from '../../src/host/storage/dropped-keys.ts';
import { temporaryFolder } from '../kit/folder.ts';
import { DIGEST, memoryFiles } from './invariants/kit.ts';

const CORRUPT = { code: 'ERR_STORAGE_CORRUPT' };

test('the runs never get ahead of the durable book, and the loss of either is noticed', async () => {
  const { disk, open } = memoryFiles();
  const files = open();
  async function reopen(dir) {
    const openRuns = (list) => DroppedKeys.open({ dir, disk: DISK, digest: DIGEST, list, onError() {} });
    const file = new BookFile('rounds', { files, openRuns, isFiling: true, onError: expect.unreachable });
    await file.open().catch((error) => file.close().then(() => Promise.reject(error)));
    return file;
  }
  const dir = temporaryFolder();
  const file = await reopen(dir);
  const released = [];
  const write = (index, forgotten) =>
    file.write(index, { results: [], forgotten }, (ids) => released.push(...ids));
  await write(1, ['a']);
  const first = disk.texts.get('rounds');
  await write(2, ['b']);
  disk.beforeWrite = () => Promise.reject('the disk is full');
  await write(3, ['c']);
  expect([released, ['a', 'b', 'c'].filter(file.isFiled)]).toEqual(Array(2).fill(['a', 'b']));
  await file.close();

  await (await reopen(dir)).close();
  await expect(reopen(temporaryFolder())).rejects.toMatchObject(CORRUPT);
  disk.texts.set('rounds', first);
  await expect(reopen(dir)).rejects.toMatchObject(CORRUPT);
});

test.each([false, true])(
  'returned topics are remembered as long as their results; quota: %s',
  async (hasQuota) => {
    const repeats = new RepeatedTopics(undefined, async () => {}, hasQuota);
    const call = (topic) => repeats.once('ask', `${topic}`, async () => 'asked').catch(({ code }) => code);
    for (let topic = 0; topic <= 3 * 4_096; topic += 1) await call(topic);
    expect([await call(1), await call(0)]).toEqual(['ERR_USAGE', hasQuota ? 'ERR_USAGE' : 'asked']);
  },
);
