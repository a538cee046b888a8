import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { writeIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { historyFolder } from '../../../../src/clusters/member/epochs/past-epochs.ts';
import { readStarts, saveStarts } from '../../../../src/clusters/member/sync/history-download.ts';
import { DISK } from '../../../../src/host/storage/disk.ts';
import { EpochCluster, freePorts, NAMES } from '../../../kit/epochs.ts';
import { TestCluster } from '../../../kit/node.ts';
import { until } from '../../../kit/until.ts';

/** A stopped cluster in its second epoch, which p3 has left and p4 has joined with the history. */
async function stopped() {
  const stage = await EpochCluster.make(NAMES, true);
  const nodes = await Promise.all(NAMES.map((name) => stage.start(name, { historyFor: ['p4'] })));
  await until(() => nodes.every(({ state }) => state === 'ready'));
  for (const node of nodes) await node.broadcast(`one ${node.name}`, { waitFor: 'ordered' });
  const [port] = await freePorts(1);
  const cluster = stage.next({ cards: [stage.card('p4', `127.0.0.1:${port}`)], without: ['p3'] });
  await nodes[0].changeEpoch(cluster);
  const members = [...nodes.slice(0, 3), await stage.start('p4', { cluster, history: true })];
  await until(() => members.every((node) => node.cluster.epoch === 2 && node.state === 'ready'));
  for (const node of members) await node.broadcast(`two ${node.name}`, { waitFor: 'ordered' });
  await until(() => readdirSync(join(stage.folder, 'p3')).includes('left'));
  await Promise.all([...members, nodes[3]].map((node) => node.close()));
  for (const name of [...NAMES, 'p4']) await writeIdentity(stage.key(name), join(stage.folder, name, 'key'));
  return { stage, cluster };
}

/** The middle of what was written: a log has zeros behind its end. */
const middle = (bytes: Buffer): number => bytes.findLastIndex((byte) => byte !== 0) >> 1;
const flipped = (bytes: Buffer, at: number): Buffer => Buffer.from(bytes).fill(bytes[at] ^ 1, at, at + 1);

const DAMAGE = {
  'only zeros': (bytes: Buffer) => Buffer.alloc(bytes.length),
  'some zeros': (bytes: Buffer) => Buffer.from(bytes).fill(0, middle(bytes), middle(bytes) + 12),
  'a flipped bit': (bytes: Buffer) => flipped(bytes, middle(bytes)),
  'a cut': (bytes: Buffer) => bytes.subarray(0, middle(bytes)),
  nothing: () => Buffer.alloc(0),
};

const LOG = 'log-0000000000000001.qcl';
/**
 * A file of a member, and files that are wrong in its place; that of another cluster is tried for each. The error names the
 * file, except in the cases of `says`.
 */
const FILES = [
  {
    member: 'p0',
    file: LOG,
    others: [`p1/${LOG}`, `p0/epoch-2/${LOG}`],
    says: { 'a cut': 'copy ends with delivery' },
  },
  // Only peers can tell a cut of the present log from a crash.
  {
    member: 'p0',
    file: `epoch-2/${LOG}`,
    others: [`p1/epoch-2/${LOG}`, `p0/${LOG}`],
    says: { 'a cut': 'started' },
  },
  { member: 'p0', file: 'epoch-1.json', others: ['p1/epoch-1.json', 'p0/epoch-2.json'] },
  { member: 'p0', file: 'epoch-2.json', others: ['p1/epoch-2.json', 'p0/epoch-1.json'] },
  { member: 'p3', file: 'epoch-2.json', others: ['p1/epoch-2.json'] },
  { member: 'p3', file: 'left', others: [] },
  {
    member: 'p4',
    file: `history/${LOG}`,
    others: [`p1/${LOG}`, `p4/${LOG}`],
    says: { 'a cut': 'history ends with delivery' },
  },
  {
    member: 'p4',
    file: 'history/epoch-1.json',
    others: ['p4/epoch-2.json'],
    says: { 'another cluster': `history/${LOG} belongs to cluster` },
  },
  {
    member: 'p0',
    file: 'key',
    others: ['p1/key'],
    says: {
      'p1/key': 'belongs to member p0, not to p1',
    },
  },
];

test('a start refuses each file by name that is damaged, or of another member, cluster or epoch', async () => {
  const [{ stage, cluster }, foreign] = [await stopped(), await stopped()];
  const copy = join(stage.folder, 'copy');
  const start = async (member: string, file: string, bytes: Buffer): Promise<string> => {
    rmSync(copy, { recursive: true, force: true });
    cpSync(join(stage.folder, member), copy, {
      recursive: true,
      filter: (path) => !basename(path).startsWith('lock'),
    });
    writeFileSync(join(copy, file), bytes);
    const starting = stage.start(member, {
      cluster,
      dataDir: copy,
      identity: join(copy, 'key'),
      logger: false,
    });
    return starting.then(
      (node) => node.close().then(() => 'started'),
      ({ code, message }) => `${code} ${message}`,
    );
  };
  for (const { member, file, others, says } of FILES) {
    const whole = readFileSync(join(stage.folder, member, file));
    expect(await start(member, file, whole)).toBe('started');
    const wrong = [
      ...Object.entries(DAMAGE).map(([what, damage]) => [what, damage(whole)]),
      ...others.map((other) => [other, readFileSync(join(stage.folder, other))]),
      ['another cluster', readFileSync(join(foreign.stage.folder, member, file))],
    ];
    for (const [what, bytes] of wrong)
      expect
        .soft(await start(member, file, bytes), `${member}/${file} with ${what}`)
        .toContain(says?.[what] ?? join(copy, file));
  }

  const epochFile = readFileSync(join(stage.folder, 'p0', 'epoch-2.json'));
  for (const field of ['folder', 'logId', 'mark', 'since', 'member', 'checksum']) {
    const bytes = flipped(epochFile, epochFile.indexOf(`"${field}":`) + field.length + 5);
    expect(await start('p0', 'epoch-2.json', bytes)).toContain(`ERR_DATA_DIR ${join(copy, 'epoch-2.json')}`);
  }
  const verdict = Buffer.from('{"code":"ERR_STATE_LOST"}');
  for (const damage of Object.values(DAMAGE))
    expect(await start('p0', 'epoch-2/disowned', damage(verdict))).toMatch(/^ERR_STATE_/);

  // Earlier releases wrote neither checksum nor member.
  const { checksum: _, member: __, ...released } = JSON.parse(String(epochFile));
  const path = join(stage.folder, 'p0', 'epoch-2.json');
  for (const logId of [released.logId, 'f'.repeat(32)]) {
    writeFileSync(path, JSON.stringify({ ...released, logId }));
    const damaged: string[] = [];
    const warn = (event, fields) => event === 'epoch.file-damaged' && damaged.push(fields.file);
    const logger = { debug() {}, info() {}, warn, error() {} };
    await (await stage.start('p0', { cluster, logger })).close();
    expect(damaged).toEqual(logId === released.logId ? [] : [path]);
  }

  const unreadable = join(stage.folder, 'p0', 'epoch-2', 'disowned');
  mkdirSync(unreadable);
  await expect(stage.start('p0', { cluster })).rejects.toMatchObject({
    code: 'ERR_DATA_DIR',
    message: expect.stringContaining(`${unreadable} cannot be read`),
  });
}, 120_000);

test('no flipped bit changes where the streams of a joining member begin', async () => {
  const { before, folder } = await EpochCluster.make(NAMES);
  const starts = [5, 17, 1, 230];
  await saveStarts(folder, before, starts, DISK);
  const path = join(historyFolder(folder), 'starts.json');
  const whole = readFileSync(path);
  for (const at of whole.subarray(0, -1).keys()) {
    writeFileSync(path, flipped(whole, at));
    expect(await readStarts(folder, before, DISK)).toBeUndefined();
  }
  // Earlier releases wrote no checksum.
  writeFileSync(path, JSON.stringify({ cluster: toHex(before.digest), starts }));
  expect(await readStarts(folder, before, DISK)).toEqual(starts);
  expect(await readStarts(folder, (await EpochCluster.make(NAMES)).before, DISK)).toBeUndefined();
});

test.each(Object.entries(DAMAGE))('a share of the coin with %s is refused', async (_, damage) => {
  const stage = await new TestCluster().deal();
  const { coin } = stage.options(0);
  writeFileSync(coin, damage(readFileSync(coin)));
  await expect(stage.start(0)).rejects.toMatchObject({
    code: 'ERR_IDENTITY',
    message: expect.stringContaining(coin),
  });
});

test('a share of the coin of another member or dealing is refused by name', async () => {
  const [stage, other] = [await new TestCluster().deal(), await new TestCluster().deal()];
  const { coin } = stage.options(0);
  for (const wrong of [stage.options(1).coin, other.options(0).coin]) {
    cpSync(wrong, coin);
    await expect(stage.start(0)).rejects.toMatchObject({
      code: 'ERR_IDENTITY',
      message: expect.stringContaining(coin),
    });
  }
});
