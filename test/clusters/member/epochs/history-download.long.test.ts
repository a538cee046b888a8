import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { initCluster } from '../../../../src/clusters/host/membership/definition/init.ts';
import { makeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import { generateIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import type { ClosedEpoch } from '../../../../src/clusters/member/epochs/past-epochs.ts';
import { historyFolder } from '../../../../src/clusters/member/epochs/past-epochs.ts';
import {
  type HistoryDownload,
  readStarts,
  saveStarts,
} from '../../../../src/clusters/member/sync/history-download.ts';
import type { HistoryAnswer } from '../../../../src/clusters/member/sync/history-messages.ts';
import { DISK, type Disk } from '../../../../src/host/storage/disk.ts';
import { until } from '../../../kit/node.ts';
import { temporaryDirectory } from '../../../kit/store.ts';
import { Archive, type Bend, type Line, textOf } from './history-kit.ts';

const FIRST: readonly Line[] = [
  [0, 'Who pays?'],
  [1, ''],
  [1, 'I do.'],
  [3, 'Good.'],
  [0, 'Thanks.'],
];
/** The same streams, delivered in another order, and with something at the end that is no message. */
const FIRST_ELSEWHERE: readonly Line[] = [
  [3, 'Good.'],
  [1, ''],
  [0, 'Who pays?'],
  [0, 'Thanks.'],
  [1, 'I do.'],
  [2, ''],
  [3, ''],
];
const SECOND: readonly Line[] = [
  [2, 'x'.repeat(700_000)],
  [0, 'More.'],
  [2, 'y'.repeat(700_000)],
];

async function finish(download: HistoryDownload): Promise<readonly ClosedEpoch[]> {
  const past = await download.run();
  onTestFinished(async () => {
    for (const { store } of past) await store.close();
  });
  return past;
}

const shortened = (texts: readonly string[]): readonly string[] => texts.map((text) => text.slice(0, 18));

test('all epochs are downloaded, in the order of one member, with continuous numbers', async () => {
  const archive = await Archive.make(4);
  archive.member(0, [FIRST, SECOND]);
  archive.member(1, [FIRST, SECOND]);
  archive.member(2, [FIRST, SECOND]);
  const past = await finish(archive.download());
  expect(shortened(await textOf(past))).toEqual([
    '1 p0 Who pays?',
    '2 p1 I do.',
    '3 p3 Good.',
    '4 p0 Thanks.',
    '5 p2 xxxxxxxxxxxxx',
    '6 p0 More.',
    '7 p2 yyyyyyyyyyyyy',
  ]);
  const { store, cluster } = past[1] ?? past[0] ?? expect.fail('two epochs');
  // Messages are numbered on by the name of the sender: p0 had two before.
  expect(store.messageCount(cluster.committee.member(0))).toBe(3);
});

test('a member that downloaded the history also serves it', async () => {
  const archive = await Archive.make(4);
  for (const id of [0, 1]) archive.member(id, [FIRST, SECOND]);
  const past = await finish(archive.download());
  archive.member(0, []);
  archive.serve(2, past);
  archive.dir = temporaryDirectory();
  expect(await textOf(await finish(archive.download()))).toEqual(await textOf(past));
});

const flipped = (answer: HistoryAnswer): HistoryAnswer => {
  const bytes = new Uint8Array(answer.bytes);
  bytes[bytes.length - 1] = (bytes[bytes.length - 1] ?? 0) ^ 1;
  return { ...answer, bytes };
};
const lies = (about: string, lie: Bend): Bend => {
  return (answer, asked) => (asked === about ? lie(answer, asked) : answer);
};

test.each(['definition', 'manifest', 'payloads'])(
  'a member that reconnects whenever it is asked for the %s does not keep the turn',
  async (about) => {
    const archive = await Archive.make(4);
    let dodged = 0;
    const dodge: Bend = (answer) => {
      // It gives in at last, so that the test ends.
      if (dodged === 20) return answer;
      dodged += 1;
      setImmediate(() => archive.reconnect(0));
      return undefined;
    };
    archive.member(0, [FIRST, FIRST], { bend: lies(about, dodge) });
    for (const id of [1, 2]) archive.member(id, [FIRST, FIRST]);
    expect(await textOf(await finish(archive.download()))).toHaveLength(8);
    expect(dodged).toBeGreaterThan(0);
    expect(dodged).toBeLessThan(20);
  },
);

test.each<[string, Bend, string | undefined]>([
  ['a wrong digest', lies('summary', flippedDigest), undefined],
  ['no JSON', lies('summary', flipped), undefined],
  ['another definition', lies('definition', flipped), 'a wrong definition'],
  ['a wrong list', lies('manifest', flipped), 'a wrong manifest'],
  ['too short a list', lies('manifest', half), 'a manifest that ends early'],
  ['wrong payloads', lies('payloads', flipped), 'a wrong payload'],
  ['parts that do not fit', lies('payloads', (answer) => ({ ...answer, total: 1, at: 0 })), undefined],
  ['nothing', lies('payloads', () => undefined), undefined],
  ['nothing at all', () => undefined, undefined],
])('a member that sends %s costs a retry', async (_, bend, blamedFor) => {
  const archive = await Archive.make(4);
  archive.member(0, [FIRST, SECOND], { bend });
  archive.member(1, [FIRST, SECOND]);
  archive.member(2, [FIRST_ELSEWHERE, SECOND]);
  const past = await finish(archive.download());
  const texts = (await textOf(past)).map((text) => text.replace(/^\d+ /, ''));
  expect(shortened(texts.toSorted())).toEqual([
    'p0 More.',
    'p0 Thanks.',
    'p0 Who pays?',
    'p1 I do.',
    'p2 xxxxxxxxxxxxxxx',
    'p2 yyyyyyyyyyyyyyy',
    'p3 Good.',
  ]);
  if (blamedFor !== undefined)
    expect(archive.warnings).toEqual([{ event: 'history.wrong', peer: 'p0', sent: blamedFor }]);
});

function half(answer: HistoryAnswer): HistoryAnswer {
  return { ...answer, total: 42, bytes: answer.bytes.subarray(0, 42) };
}

function flippedDigest(answer: HistoryAnswer): HistoryAnswer {
  const text = new TextDecoder().decode(answer.bytes);
  const bytes = text.replace(
    /"contents":"./,
    (found) => `${found.slice(0, -1)}${found.endsWith('0') ? 1 : 0}`,
  );
  return { ...answer, bytes: new TextEncoder().encode(bytes) };
}

test('with f = 2, two members with the same false answer are not believed', async () => {
  const archive = await Archive.make(7);
  const forged: readonly Line[] = [[0, 'Nobody pays.']];
  archive.member(0, [forged, SECOND]);
  archive.member(1, [forged, SECOND]);
  archive.member(2, [FIRST, SECOND]);
  archive.member(3, [FIRST, SECOND]);
  const download = archive.download();
  const past = finish(download);
  const waits = 'history: needs f+1 = 3 members that hold all of epoch 1; found 4 (p0, p1, p2, p3)';
  await until(() => download.reasons()[0] === waits);
  archive.member(4, [FIRST_ELSEWHERE, SECOND]);
  expect((await textOf(await past))[0]).toMatch(/^1 p. /);
  expect(await textOf(await past)).not.toContain('1 p0 Nobody pays.');
});

test('it names the members that lack an epoch if too few have it, and how to join without it', async () => {
  const archive = await Archive.make(4);
  archive.member(0, [FIRST, SECOND]);
  archive.member(1, []);
  archive.member(2, [FIRST, SECOND], { keeps: 2 });
  const stop = new Error('stopped');
  let isStopped = false;
  const download = archive.download(() => {
    if (isStopped) throw stop;
  });
  const ended = download.run().catch((error: unknown) => error);
  await until(() => download.reasons().length > 3);
  expect(download.reasons()).toEqual([
    'history: needs f+1 = 2 members that hold all of epoch 2; found 1 (p0)',
    'p2 deleted a part of epoch 2, or all of it',
    'p1 joined after epoch 2, without the history',
    `start members that hold it; to join without the history, stop this member, remove ${archive.dir}/history and start it without \`history\``,
  ]);
  archive.member(3, []);
  await until(() => archive.warnings.length > 0);
  expect(archive.warnings[0]).toMatchObject({
    event: 'history.missing',
    hint: expect.stringMatching(/^too few members still have it/),
  });
  isStopped = true;
  expect(await ended).toBe(stop);
});

test('if too many members refuse, the error names them and the remedy; fewer have no effect', async () => {
  const archive = await Archive.make(4);
  archive.member(0, [FIRST, SECOND], { refuses: true });
  archive.member(1, [FIRST, SECOND], { refuses: true });
  archive.member(2, [FIRST, SECOND]);
  const download = archive.download();
  const past = finish(download);
  const waits = 'p0, p1 refused: `historyFor` in their settings does not name this member';
  await until(() => download.reasons().includes(waits));
  archive.member(3, [FIRST, SECOND]);
  expect((await textOf(await past)).length).toBe(7);
  archive.dir = temporaryDirectory();
  archive.member(3, [FIRST, SECOND], { refuses: true });
  await expect(archive.download().run()).rejects.toMatchObject({
    code: 'ERR_HISTORY_REFUSED',
    message: 'p0, p1, p3 do not let this member read earlier epochs, and f+1 = 2 members must',
    hint: expect.stringMatching(/name this member in the setting `historyFor`.*remove .*history/),
  });
});

test('an interrupted download continues with what is missing', async () => {
  const archive = await Archive.make(4);
  const many = Array.from({ length: 90 }, (_, i): Line => [i % 4, `${i} ${'z'.repeat(100_000)}`]);
  for (const id of [0, 1, 2]) archive.member(id, [FIRST, many]);
  const stop = new Error('stopped');
  const download = archive.download(() => {
    if (archive.asked > 60) throw stop;
  });
  await expect(download.run()).rejects.toBe(stop);
  archive.asked = 0;
  const past = await finish(archive.download());
  expect(archive.asked).toBeLessThan(80);
  expect((await textOf(past)).length).toBe(94);
});

test.each([
  ['zeros', (bytes: Buffer) => bytes.fill(0, 42, 84)],
  ['a flipped bit', (bytes: Buffer) => bytes.fill(bytes[5] ^ 1, 5, 6)],
  ['a cut', (bytes: Buffer) => bytes.subarray(0, 100)],
])('a manifest with %s is downloaded again', async (_, damage) => {
  const archive = await Archive.make(4);
  for (const id of [0, 1, 2]) archive.member(id, [FIRST, FIRST]);
  const stop = new Error('stopped');
  const download = archive.download(() => {
    if (archive.asked > 0) throw stop;
  });
  await expect(download.run()).rejects.toBe(stop);
  const path = join(historyFolder(archive.dir), 'manifest-1');
  writeFileSync(path, damage(readFileSync(path)));
  expect((await textOf(await finish(archive.download()))).length).toBe(8);
});

test('a full disk gives an error with the remedy, and loses nothing that was written', async () => {
  const archive = await Archive.make(4);
  const many = Array.from({ length: 60 }, (_, i): Line => [i % 4, `${i} ${'z'.repeat(100_000)}`]);
  for (const id of [0, 1, 2]) archive.member(id, [FIRST, many]);
  let room = 2_000_000;
  const full: Disk = {
    ...DISK,
    write: (fd, parts, position) => {
      room -= parts.reduce((sum, { length }) => sum + length, 0);
      return room < 0 ? Promise.reject(new Error('ENOSPC: no space left')) : DISK.write(fd, parts, position);
    },
  };
  await expect(archive.download(undefined, full).run()).rejects.toMatchObject({
    code: 'ERR_STORAGE_FAILED',
    hint: expect.stringMatching(/^Free space/),
  });
  archive.asked = 0;
  const past = await finish(archive.download());
  // The first epoch and a piece of the second are there.
  expect(archive.asked).toBeLessThan(60);
  expect((await textOf(past)).length).toBe(64);
});

test('the stored beginnings of an epoch are read again; damaged ones are asked for anew', async () => {
  const dir = temporaryDirectory();
  const cluster = initCluster([makeCard(generateIdentity('p0'), ['127.0.0.1:7400'])], { name: 'one' });
  expect(await readStarts(dir, cluster, DISK)).toBeUndefined();
  await saveStarts(dir, cluster, [5], DISK);
  expect(await readStarts(dir, cluster, DISK)).toEqual([5]);
  writeFileSync(join(historyFolder(dir), 'starts.json'), '{"cluster": ');
  expect(await readStarts(dir, cluster, DISK)).toBeUndefined();
});
