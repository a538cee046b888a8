// The archive of decisions in a log on a disk, at the shipped limits.
import { createHash } from 'node:crypto';
import { copyFileSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { checkLog } from '../../../src/clusters/host/storage/check-log.ts';
import { KEEP_ALL } from '../../../src/host/storage/retention.ts';
import { CLUSTER, COMMITTEE, openStore, SELF, temporaryDirectory } from '../../kit/store.ts';
import { decisionOf, PAGE, settle } from './decisions.ts';
import { HASTY_DISK } from './images.ts';

const SHORT_LOG = { disk: HASTY_DISK, segmentBytes: 65_536, retention: { ...KEEP_ALL, bytes: 65_536 } };
const FIRST = 'decisions-00000000.qcd';
const SECOND = 'decisions-00000001.qcd';
const CORRUPT = { code: 'ERR_STORAGE_CORRUPT' };
const hex = (bytes) => Buffer.from(bytes).toString('hex');
const check = (dir) => checkLog(dir, { cluster: CLUSTER, committee: COMMITTEE, self: SELF }, () => undefined);

/** A closed log with two files of decisions, which has dropped their records. */
async function filled(options = {}, prefix = 'topic') {
  const dir = temporaryDirectory();
  const store = await openStore(dir, { ...SHORT_LOG, ...options });
  settle(store, 0, 2 * PAGE + 5, prefix);
  store.append({ kind: 'closed', topic: 'closed', form: 'value' });
  await store.sync();
  await store.trim();
  await store.close();
  expect(readdirSync(dir).filter((name) => /\.qc[dl]$/.test(name))).toEqual([
    FIRST,
    SECOND,
    expect.any(String),
  ]);
  return dir;
}

function flip(path, at) {
  const bytes = readFileSync(path);
  bytes[at < 0 ? bytes.length + at : at] ^= 1;
  writeFileSync(path, bytes);
}

test('every decision outlasts the log and a restart, with its form and round', async () => {
  const { archive } = await openStore(await filled(), SHORT_LOG);
  for (const at of [0, 1, 2, 3, PAGE - 1, PAGE, 2 * PAGE - 1, 2 * PAGE, 2 * PAGE + 4]) {
    const { decision, ...subject } = decisionOf(at);
    expect([archive.formsOf(subject.topic), await archive.read(subject)]).toEqual([[subject.form], decision]);
  }
  expect([archive.formsOf('closed'), archive.formsOf('new'), archive.mayHaveForgotten]).toEqual([
    ['value'],
    [],
    false,
  ]);
});

test("a group's archive has the topics, and stores no decision", async () => {
  const dir = await filled({ keepsDecisions: false });
  const { archive } = await openStore(dir, { ...SHORT_LOG, keepsDecisions: false });
  expect([archive.formsOf('topic 1'), archive.read(decisionOf(1))]).toEqual([['value'], undefined]);
  expect(readFileSync(join(dir, FIRST))).toHaveLength(16 + 40 * PAGE + 32);
});

test("a group's archive looks its pages up on the disk, and builds that index if it is missing", async () => {
  const group = { keepsDecisions: false, keepsKeys: true };
  const dir = await filled(group);
  for (const isMissing of [false, true]) {
    const index = readdirSync(dir).filter((name) => name.startsWith('decided'));
    expect(index).toContain('decided');
    if (isMissing) for (const name of index) rmSync(join(dir, name));
    const store = await openStore(dir, { ...SHORT_LOG, ...group });
    const first = (isMissing ? 3 : 2) * PAGE + 5;
    settle(store, first, PAGE);
    await store.sync();
    for (const at of [0, 1, 2, 3, PAGE, 2 * PAGE - 1, 2 * PAGE, first, first + PAGE - 1])
      expect(store.archive.formsOf(`topic ${at}`)).toEqual([decisionOf(at).form]);
    expect(store.archive.formsOf('new')).toEqual([]);
    expect([...store.archive.topicKeys()].flat().length).toBeLessThan(PAGE);
    await store.close();
  }
});

test('the files, the header and the summary have the documented bytes', async () => {
  const dir = await filled();
  const sha256 = (...parts) => createHash('sha256').update(Buffer.concat(parts)).digest();
  const files = [FIRST, SECOND].map((name) => readFileSync(join(dir, name)));
  const end = 16 + 40 * PAGE;
  expect(hex(files[1].subarray(0, 16))).toBe('71636465630d0a1a0000000100000001');
  const key = sha256(Buffer.from('topic 1'));
  expect(hex(files[0].subarray(56, 96))).toBe(`${hex(key)}0201000700000001`);
  expect(files[0].subarray(end, end + 32)).toEqual(sha256(files[0].subarray(0, end)));
  const value = Buffer.from('value 1');
  expect(files[0].subarray(end + 32, end + 71)).toEqual(Buffer.concat([sha256(key, value), value]));
  expect(hex(sha256(files[0]))).toBe('68a099e94a434f4ab053bac97d00d31635bf4e85ca80010244d04f3d581507be');

  const segment = readFileSync(
    join(
      dir,
      readdirSync(dir).find((name) => name.endsWith('.qcl')),
    ),
  );
  expect([segment.readUInt16BE(8), segment.readUInt16BE(14)]).toEqual([8, 6]);
  const checksum = files.reduce((sum, file) => sha256(sum, file.subarray(end, end + 32)), Buffer.alloc(32));
  const tail = `00000005 00000001 0206${hex(Buffer.from('closed'))}`.replaceAll(' ', '');
  expect(hex(segment.subarray(100, 157))).toBe(`00000002${hex(checksum)}0000000000${tail}`);
});

describe('a start and the check refuse', () => {
  test.each([
    ['one lost file', (dir) => rmSync(join(dir, SECOND))],
    ['the loss of all files', (dir) => [FIRST, SECOND].map((name) => rmSync(join(dir, name)))],
    ['an empty file', (dir) => truncateSync(join(dir, FIRST))],
    [
      'a file without its last byte',
      (dir) => truncateSync(join(dir, FIRST), readFileSync(join(dir, FIRST)).length - 1),
    ],
    ['a damaged header', (dir) => flip(join(dir, FIRST), 11)],
    ['a damaged row', (dir) => flip(join(dir, FIRST), 1_000)],
    ['a file in the place of another', (dir) => copyFileSync(join(dir, FIRST), join(dir, SECOND))],
    [
      'the file of another log',
      async (dir) => copyFileSync(join(await filled({}, 'other'), FIRST), join(dir, FIRST)),
    ],
  ])('%s', async (_, spoil) => {
    const dir = await filled();
    await spoil(dir);
    await expect(openStore(dir, SHORT_LOG)).rejects.toMatchObject(CORRUPT);
    await expect(check(dir)).rejects.toMatchObject(CORRUPT);
  });
});

test('a damaged value is found by the check, and otherwise when it is read', async () => {
  const dir = await filled();
  expect(await check(dir)).toBe(0);
  flip(join(dir, FIRST), -1);
  await expect(check(dir)).rejects.toMatchObject(CORRUPT);
  const { archive } = await openStore(dir, SHORT_LOG);
  await expect(archive.read(decisionOf(PAGE - 1))).rejects.toMatchObject(CORRUPT);
  expect(await archive.read(decisionOf(1))).toEqual(decisionOf(1).decision);
});

test('a file that no summary counts is written again from the log', async () => {
  const dir = temporaryDirectory();
  const first = await openStore(dir, { disk: HASTY_DISK });
  settle(first, 0, PAGE + 1);
  await first.sync();
  await first.close();
  const written = readFileSync(join(dir, FIRST));
  writeFileSync(join(dir, FIRST), 'garbage');
  const second = await openStore(dir, { disk: HASTY_DISK });
  expect(await second.archive.read(decisionOf(1))).toEqual(decisionOf(1).decision);
  settle(second, PAGE + 1, 1);
  await second.sync();
  expect(readFileSync(join(dir, FIRST)).equals(written)).toBe(true);
});

test('closing waits for a file that is being written', async () => {
  const dir = temporaryDirectory();
  const store = await openStore(dir, { disk: HASTY_DISK });
  settle(store, 0, PAGE);
  void store.sync();
  await store.close();
  expect(readdirSync(dir).filter((name) => name.startsWith('decisions-'))).toEqual([FIRST]);
});
