import { describe, expect, test } from 'vitest';
import { channelFrame } from '../../../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { questionFrame, REFUSED } from '../../../../src/clusters/member/sync/history-messages.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { formatCheckpoint } from '../../../../src/proof/checkpoint.ts';
import { encodePayloads, longPayloadPath, payloadsPath } from '../../../../src/proof/layout.ts';
import { tileLevels, tilePath, tilesAdded } from '../../../../src/proof/tile.ts';
import { overwrite, VirtualEpochs } from '../../../kit/virtual-epochs.ts';

const ALL = Number.POSITIVE_INFINITY;
const SHORT = {
  sizes: { segmentBytes: 65_536, retention: { bytes: ALL, messages: 8, ageMs: ALL, laggardBytes: ALL } },
};
const texts = (count: number, prefix = 'm') => Array.from({ length: count }, (_, at) => `${prefix}${at + 1}`);
const missingAt = (stage, name) => stage.node(name)?.status().record.missing;
const textAt = async (stage, name, index) =>
  String(Buffer.from((await stage.settle(stage.node(name).recorded(index)))[0].payload));
const flipped = (part) => {
  if (part.total !== REFUSED) part.bytes[part.bytes.length >> 1] ^= 1;
  return part;
};

async function withPast(count: number, options = undefined) {
  const stage = new VirtualEpochs(4);
  await stage.run(stage.names, options);
  await stage.order('p3', texts(count));
  return stage;
}

describe('a member that joins', () => {
  test('gets edge, entries and payloads from the one holder that does not lie', async () => {
    const stage = await withPast(9_000);
    // Each liar is asked until it lies, so each keeps its lie for another question. p2 is slow, and so asked last.
    const lies = { p0: ['edge'], p1: ['entries'], p2: [] };
    for (const [name, asks] of Object.entries(lies))
      stage.bendAnswers(name, (part, ask, send) => {
        if (name !== 'p0')
          return void stage.clock.after(name === 'p1' ? 100 : 300, () =>
            send(asks.includes(ask) ? flipped(part) : part),
          );
        return asks.includes(ask) ? flipped(part) : part;
      });
    await stage.replace('p3', 'q');
    await stage.until(() => missingAt(stage, 'q') === 0);
    expect(stage.events('history.wrong', 'q').map(({ peer, sent }) => `${peer}: ${sent}`)).toEqual([
      'p0: a wrong edge',
      'p1: wrong entries',
    ]);
    for (const index of [1, 4_097, 9_000])
      expect(await stage.verified('q', index)).toMatchObject({ index, seq: index });
    expect(await textAt(stage, 'q', 5_000)).toBe('m5000');
    lies.p2.push('messages');
    await expect(textAt(stage, 'q', 1)).rejects.toMatchObject({ code: 'ERR_RETENTION' });
    expect(stage.events('history.wrong', 'q').at(-1)).toMatchObject({ peer: 'p2', sent: 'a wrong payload' });
  });

  test('waits once for a holder that sends a byte now and then', async () => {
    const stage = await withPast(9_000);
    let dribbled = 0;
    stage.bendAnswers('p0', (part, ask, send) => {
      if (ask !== 'entries') return part;
      if (part.at > 0) return undefined;
      dribbled += 1;
      for (let at = 0; at < 100; at += 1)
        stage.clock.after(3_000 * at, () => send({ ...part, at, bytes: part.bytes.subarray(at, at + 1) }));
      return undefined;
    });
    for (const name of ['p1', 'p2'])
      stage.bendAnswers(name, (part, _, send) => void stage.clock.after(200, () => send(part)));
    await stage.replace('p3', 'q');
    await stage.until(() => missingAt(stage, 'q') === 0, 15_000);
    expect(dribbled).toBe(1);
  });

  test('continues after crashes and a full disk', async () => {
    const stage = await withPast(30_000);
    await stage.replace('p3', 'q');
    const faults = ['torn', 'ENOSPC', 'before', 'EIO'];
    const server = stage.server('q');
    stage.onStep = () => {
      if (!server.isRunning) stage.start('q');
      if (!(missingAt(stage, 'q') < 30_000) || !server.isWriting || faults.length === 0) return;
      const fault = faults.pop();
      if (fault.startsWith('E')) server.failWrite(fault);
      else server.kill(fault, true);
    };
    await stage.until(() => faults.length === 0 && missingAt(stage, 'q') === 0);
    for (const index of [1, 15_000, 30_000])
      expect(await stage.verified('q', index)).toMatchObject({ index, seq: index });
  });

  test('reads nothing from before its time unless `historyFor` allows it, and still cosigns', async () => {
    const stage = await withPast(300, { historyFor: 'none' });
    await stage.replace('p3', 'q');
    await stage.until(() => stage.events('record.gap', 'q').length > 0);
    expect(missingAt(stage, 'q')).toBe(300);
    await expect(stage.settle(stage.node('q').receipt(300))).rejects.toMatchObject({ code: 'ERR_RETENTION' });
    stage.kill('p2');
    await stage.order('q', ['own']);
    expect(await stage.verified('q', 301)).toMatchObject({ from: 'q' });

    stage.start('p2', { historyFor: ['q'] });
    await stage.until(() => missingAt(stage, 'q') === 0);
    expect(await textAt(stage, 'q', 7)).toBe('m7');
    stage.kill('p2');
    await expect(textAt(stage, 'q', 7)).rejects.toMatchObject({ code: 'ERR_RETENTION' });
  });

  test('proves the later part of the past if its holders have no more', async () => {
    const stage = await withPast(300, { historyFor: 'none' });
    await stage.replace('p3', 'q');
    await stage.order('q', texts(400, 'later'));
    await stage.replace('p2', 'r');
    await stage.until(() => missingAt(stage, 'r') === 300);
    expect(await stage.verified('r', 301)).toMatchObject({ from: 'q', seq: 1 });
  });

  test('fills its gap from an exported folder, and believes no damaged one', async () => {
    const stage = await withPast(600, { historyFor: 'none' });
    const long = new Uint8Array(20_000).fill(7);
    await stage.order('p3', [long]);
    const files = await exported(stage, 'p0', [...texts(600).map((text) => Buffer.from(text)), long]);
    const put = (path, bytes) => putInArchive(stage, path, bytes);
    for (const [path, bytes] of files)
      await put(path, path === 'tile/entries/001' ? bytes.with(100, bytes[100] ^ 1) : bytes);
    await stage.replace('p3', 'q', { archive: '/archive' });
    await stage.until(() => stage.events('record.archive-unusable', 'q').length > 0);
    expect(stage.events('record.archive-unusable')[0].message).toContain('tile/entries/001');
    expect(missingAt(stage, 'q')).toBe(601);

    await put('tile/entries/001', files.get('tile/entries/001'));
    await stage.until(() => missingAt(stage, 'q') === 0);
    expect(await stage.verified('q', 300)).toMatchObject({ index: 300 });
    expect(await textAt(stage, 'q', 300)).toBe('m300');
    expect((await stage.settle(stage.node('q').recorded(601)))[0].payload).toEqual(long);
  });

  test('takes from an export all that it has, although it ends inside the gap', async () => {
    const stage = await withPast(9_000);
    const files = await exported(
      stage,
      'p0',
      texts(9_000).map((text) => Buffer.from(text)),
    );
    for (const [path, bytes] of files) await putInArchive(stage, path, bytes);
    await stage.order('p3', texts(10, 'later'));
    let bytesGiven = 0;
    for (const name of stage.names)
      stage.bendAnswers(name, (part, ask) => {
        if (ask === 'entries') bytesGiven += part.bytes?.length ?? 0;
        return part;
      });
    await stage.replace('p3', 'q', { archive: '/archive' });
    await stage.until(() => missingAt(stage, 'q') === 0);
    expect(await stage.verified('q', 5_000)).toMatchObject({ index: 5_000 });
    expect(bytesGiven).toBeLessThan(2_000);
  });
});

async function putInArchive(stage, path: string, bytes) {
  const calls = stage.server('q').disk.open();
  stage.onStep = () => calls.waiting > 0 && calls.step();
  const write = async () => {
    await calls.remove(`/archive/${path}`);
    await calls.write(await calls.open(`/archive/${path}`, 'new'), [bytes], 0);
  };
  await stage.settle(write());
}

/** The files of an export of a member's record, by their paths. */
async function exported(stage, name: string, payloads) {
  const { record } = stage.node(name);
  const { size } = await stage.settle(record.whenCertified(payloads.length));
  const files = new Map([['checkpoint', Buffer.from(formatCheckpoint(record.checkpoint()))]]);
  for (const level of ['entries', ...Array.from({ length: tileLevels(size) }).keys()])
    for (const tile of tilesAdded(level, 0, size))
      files.set(tilePath(tile), await stage.settle(record.log.tile(tile)));
  for (const tile of tilesAdded('entries', 0, size))
    files.set(payloadsPath(tile), encodePayloads(payloads.slice(256 * tile.index).slice(0, tile.width)));
  return files.set(longPayloadPath(size - 1), payloads.at(-1));
}

describe('a member that has skipped', () => {
  async function skipping() {
    const stage = new VirtualEpochs(4);
    await stage.run(stage.names, { historyFor: 'none' }, SHORT);
    await stage.order('p3', ['first']);
    stage.kill('p3');
    for (let round = 0; round < 12; round += 1) {
      await stage.order('p0', texts(10, 'x'.repeat(3_000)));
      await stage.pass(2_000);
    }
    return stage;
  }

  test('gets an edge that f+1 have cosigned, while a quorum needs it, and then fills its gap', async () => {
    const stage = await skipping();
    await stage.run(['p3']);
    await stage.until(() => stage.events('stream.skipped', 'p3').length > 0);
    stage.kill('p2');
    await stage.until(() => stage.node('p3').status().order.first > 2);
    await stage.order('p0', ['last']);
    expect(await stage.verified('p3', 122)).toMatchObject({ from: 'p0', seq: 121 });
    expect(await stage.verified('p3', 2)).toMatchObject({ from: 'p0', seq: 1 });
  });

  test('switches without knowing the end, and signs the handover later', async () => {
    const stage = await skipping();
    for (const name of ['p0', 'p1', 'p2'])
      stage.bendAnswers(name, (part, ask) =>
        ask === 'edge' && stage.node(name).cluster.epoch === 1 ? undefined : part,
      );
    await stage.run(['p3']);
    await stage.until(() => stage.node('p3').record.wantedEdge !== undefined);
    stage.bendAnswers('p2', () => undefined);
    await stage.propose();
    await stage.ready();
    await stage.until(() => stage.hasChain('p0'));
    expect(stage.node('p0').chain()[0].handover).toContain('"p3"');
    expect(await stage.verified('p3', 60)).toMatchObject({ index: 60, epoch: 2 });
  });
});

test('a damaged tile is fetched again', async () => {
  const stage = await withPast(3_000);
  await stage.until(() => stage.node('p1').status().record.size === 3_000);
  await stage.settle(stage.node('p1').close());
  await stage.until(() => !stage.server('p1').isRunning);
  const file = stage.file('p1', 'record/tile-1-0.qct');
  overwrite(file, file.content.whole().length - 60_000, new Uint8Array(30_000));
  await stage.run(['p1']);
  for (let index = 1; index < 3_000; index += 256)
    expect((await stage.settle(stage.node('p1').receipt(index))).seq).toBe(index);
  expect(stage.events('record.filled', 'p1')).not.toEqual([]);
});

test('a peer that floods with questions gets answers at a bounded rate, and the others get theirs', async () => {
  const stage = await withPast(5_000);
  await stage.replace('p3', 'q');
  let answers = 0;
  stage.bendAnswers('p0', (part) => {
    if (part.id > 1e6 && part.at === 0) answers += 1;
    return part;
  });
  const request = { ask: 'edge', size: 4_999 };
  const body = questionFrame({ id: 2e6, epoch: '0'.repeat(64), request }).subarray(FRAME_HEADER_BYTES);
  const frame = channelFrame({ topic: 'history', body }, nativeSha256);
  stage.onStep = () => {
    for (let i = 0; i < 20; i += 1) stage.node('p1').current.send(0, frame);
  };
  await stage.pass(3_000);
  // Four seconds of the rate may be spent at once.
  expect(answers).toBeGreaterThan(100);
  expect(answers).toBeLessThan(32 * (4 + 3) + 8);
  stage.kill('p2');
  stage.bendAnswers('p1', () => undefined);
  expect(await textAt(stage, 'q', 17)).toBe('m17');
});

test('a member that ends an epoch after a skip does not take it for empty once it has learned where the next begins', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run(stage.names, undefined, SHORT);
  stage.kill('p1');
  for (let round = 0; round < 6; round += 1) {
    await stage.order('p0', Array(8).fill('x'.repeat(8_000)));
    await stage.pass(11_000);
  }
  // Without a checkpoint of the others its order stays paused until the epoch ends.
  const withheld = (bytes, to) =>
    to === 'p1' && bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.order ? undefined : bytes;
  for (const name of ['p0', 'p2', 'p3']) stage.tamper.set(name, withheld);
  stage.start('p1');
  await stage.until(() => stage.events('stream.skipped', 'p1').length > 0);
  await stage.propose();
  await stage.until(() => stage.events('epoch.begun', 'p1').length > 0);
  stage.tamper.clear();
  await stage.ready();
  await stage.until(() => missingAt(stage, 'p1') === 0 && stage.node('p1').status().record.size === 48);
  expect(await stage.settle(stage.node('p1').record.endOf(1))).toBeOneOf([
    undefined,
    expect.objectContaining({ size: 48 }),
  ]);
  expect(await stage.verified('p1', 48)).toMatchObject({ index: 48 });
});
