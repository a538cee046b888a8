import { cpSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { examineStates } from '../../src/cli/doctor/local.ts';
import { machineFinding } from '../../src/cli/doctor/machines.ts';
import { approveCluster } from '../../src/clusters/host/membership/definition/approvals.ts';
import { initCluster } from '../../src/clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard } from '../../src/clusters/host/membership/identity/card.ts';
import { generateIdentity } from '../../src/clusters/host/membership/identity/identity.ts';
import { createNode } from '../../src/clusters/member/create-node/create-node.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { MACHINES } from '../../src/clusters/server/metrics/machines.ts';
import { temporaryFolder } from '../kit/folder.ts';
import { until } from '../kit/until.ts';

const RULES = { name: 'kv', transact: (tx, key) => tx.put(['k', key], `the value of ${key}`) };
const BLOCKS = 5;
const KEYS = 256 * BLOCKS + 1;
const LOG = 'log-0000000000000001.qcl';
const TILE = 'kv.outcomes/tile-1-0.qct';
const HISTORY = 'kv.history/0000000000000000-0-0.qch';

const identity = generateIdentity('p0');
const first = signCluster(
  initCluster([makeCard(identity, ['127.0.0.1:9'])], { name: 'alone', ordered: true }),
  identity,
);
const moved = nextCluster(first, { addresses: new Map([['p0', ['127.0.0.1:10']]]) });
const second = approveCluster(first, signCluster(moved, identity), identity);

/** A stopped cluster of one in its second epoch, and the index of one command from each block of its outcome log. */
const intact = temporaryFolder();
const indexes: number[] = [];

/** Runs the member until `work` is done. `told` gets its warnings and errors. */
async function run(dataDir, work, { cluster = second, told = [] } = {}) {
  const note = (_, fields) => told.push(fields);
  const logger = { debug() {}, info() {}, warn: note, error: note };
  const node = await createNode({ cluster, identity, dataDir, listen: '127.0.0.1:0', logger });
  try {
    return await work(await replicate(node, RULES), node);
  } finally {
    await node.close();
  }
}

beforeAll(async () => {
  const fill = async (kv, node) => {
    for (let key = 0; key < KEYS - 1; key += 256) {
      indexes.push((await kv.submitWithReceipt(key)).index);
      await Promise.all(Array.from({ length: 255 }, (_, i) => kv.submit(key + 1 + i)));
    }
    await node.broadcastMany(Array(256).fill('fills a tile of the record'), { waitFor: 'ordered' });
    await node.changeEpoch(second);
    await until(() => node.cluster.epoch === 2);
    await kv.submit(KEYS - 1);
    await kv.prove(['k', 0]);
  };
  await run(intact, fill, { cluster: first });
});

function copy() {
  const dir = temporaryFolder();
  cpSync(intact, dir, { recursive: true });
  return dir;
}

/** The member has all its keys, and proves new commands and values. */
async function expectWhole(kv) {
  expect(kv.list({ limit: 10_000 })).toHaveLength(KEYS);
  expect((await kv.submitWithReceipt(7)).receipt).not.toBe('');
  expect((await kv.prove(['k', 300])).value).toBe('the value of 300');
}

/** The member is whole, but tells a sink that it lacks the first outcomes. */
async function expectGap(kv) {
  const { signal } = new AbortController();
  await expectWhole(kv);
  expect(await kv.history({ after: 0, current: true, signal, patience: signal })).toMatchObject({
    gap: true,
  });
}

function edit(path, change) {
  const bytes = readFileSync(path);
  change(bytes);
  writeFileSync(path, bytes);
}

const remove = (path) => rmSync(path, { recursive: true });
const DAMAGE = {
  missing: (path) => renameSync(path, `${path}.moved`),
  // Two thirds of what was written: a log has zeros behind its end.
  damaged: (path) =>
    edit(path, (bytes) => bytes.fill(1, 16, 16 + Math.floor((2 * bytes.findLastIndex(Boolean)) / 3))),
};

/** What an operator does who reads a hint. The third part is the definition to start with, if the hint names one. */
const REMEDIES = [
  [/move (\S+) away/, (_, [, place]) => remove(place)],
  [/move the files log-\*\.qcl out of (\S+)/, (_, [, folder]) => remove(join(folder, LOG))],
  [/move them back/, (path) => renameSync(`${path}.moved`, path)],
  [/remove it and start with the definition in force/, (path) => remove(path), second],
  [/start with the definition of epoch 2/, () => undefined, second],
];

/**
 * What happens if a file is missing, and if it is damaged. `silent`: nothing is lost, or a crash or an operator may leave it so.
 * `warns`: the member names the file and goes on. `fails`: it names the file, and works after its hint was followed. `lost`: the
 * hint is to replace the member, which `test/system/process/lost-member.long.test.ts` does.
 */
const FILES = {
  'chain/handover-1.json': ['silent', 'warns'],
  'epoch-1.json': ['silent', 'fails'],
  'epoch-2.json': ['fails', 'fails'],
  [`epoch-2/${LOG}`]: ['fails', 'lost'],
  [HISTORY]: ['silent', 'warns'],
  'kv.offer.json': ['silent', 'silent'],
  'kv.outcomes/head-a.qct': ['silent', 'silent'],
  'kv.outcomes/head-b.qct': ['silent', 'silent'],
  [TILE]: ['warns', 'warns'],
  'kv.seal.json': ['silent', 'silent'],
  'kv.state/data.mdb': ['fails', 'fails'],
  'kv.state/lock.mdb': ['silent', 'silent'],
  [LOG]: ['silent', 'fails'],
  'order.qco': ['warns', 'warns'],
  'past.json': ['silent', 'warns'],
  'record/head-a.qct': ['silent', 'silent'],
  'record/head-b.qct': ['silent', 'silent'],
  'record/tile-1-0.qct': ['warns', 'warns'],
  'topics.json': ['silent', 'silent'],
};

describe('the files of a data directory', () => {
  test('are all in the table', () => {
    const names = readdirSync(intact, { recursive: true, encoding: 'utf8' });
    const files = names.filter((name) => statSync(join(intact, name)).isFile());
    expect(files.map((name) => name.replaceAll('\\', '/')).sort()).toEqual(Object.keys(FILES).sort());
  });

  const cases = Object.entries(FILES).flatMap(([file, [missing, damaged]]) => [
    [file, 'missing', missing],
    [file, 'damaged', damaged],
  ]);
  test.each(cases)('%s is %s: %s', async (file, damage, result) => {
    const dir = copy();
    const path = join(dir, file);
    DAMAGE[damage](path);
    const naming = new RegExp(basename(file).replace(/^log-\d+/, 'log-[0-9*]+'));
    // Members that vote keep starting with the definition of their first epoch.
    const [cluster, told] = [first, []];
    const work = file === HISTORY ? expectGap : expectWhole;
    const error = await run(dir, work, { cluster, told }).catch((error) => error);
    if (result === 'silent') expect([error, told]).toEqual([undefined, []]);
    else if (result === 'warns')
      expect([error, JSON.stringify(told)]).toEqual([undefined, expect.stringMatching(naming)]);
    else {
      expect(error.message).toMatch(naming);
      expect(error.message).toContain(join(path, '..'));
      if (result === 'lost') return expect(error.hint).toContain('A member lost its disk');
      const [hint, follow, named = cluster] = REMEDIES.find(([hint]) => hint.test(error.hint));
      follow(path, hint.exec(error.hint));
      await run(dir, expectWhole, { cluster: named });
    }
  });

  test.each([
    ['left', 'fails'],
    ['epoch-2/disowned', 'fails'],
    ['kv.state.journal', 'fails'],
    ['kv.state.json', 'fails'],
    ['kv.state/starts', 'silent'],
    ['record-keys.json', 'silent'],
  ])('%s, which only some members have, is damaged: %s', async (file, result) => {
    const dir = copy();
    const path = join(dir, file);
    // The other forms of a state count only without this one.
    if (file.startsWith('kv.state.')) remove(join(dir, 'kv.state'));
    writeFileSync(path, 'what no member has written');
    if (result === 'fails') {
      const { message, hint } = await run(dir, expectWhole).catch((error) => error);
      expect(`${message} ${hint}`).toContain(path);
      expect(hint).toMatch(/remove (it|the file)|move \S+ away/);
      remove(path);
    }
    await run(dir, expectWhole);
  });

  test("a founder's lost log is named, and no new one is begun", async () => {
    const dir = temporaryFolder();
    await run(dir, (kv) => kv.submit(1), { cluster: first });
    remove(join(dir, LOG));
    await expect(run(dir, expectWhole, { cluster: first })).rejects.toMatchObject({
      code: 'ERR_STATE_LOST',
      message: expect.stringContaining(join(dir, 'log-*.qcl')),
    });
    expect(readdirSync(dir)).not.toContain(LOG);
  });
});

/** What the machine's status, the metrics and `doctor` say of damage. */
function reports(kv) {
  const status = kv.status();
  const waiting = MACHINES.find(({ name }) => name === 'quorumcast_machine_waiting');
  return {
    status: status.waitsFor.filter(({ code }) => code === 'damage').map(({ text }) => text),
    metric: waiting.read({ status: { machines: [status] } }).map(({ labels }) => labels.reason),
    doctor: machineFinding(status).level,
  };
}

const reportsOf = (text) => ({ status: [expect.stringContaining(text)], metric: ['damage'], doctor: 'warn' });

test('a member that has read a damaged value says so once, goes on, and is whole after following the hint', async () => {
  const [dir, told] = [copy(), []];
  edit(join(dir, 'kv.state/data.mdb'), (bytes) => {
    const text = 'the value of 300"';
    for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) bytes[at] ^= 1;
  });
  const read = async (kv) => {
    expect(reports(kv)).toEqual({ status: [], metric: [], doctor: 'ok' });
    const corrupt = expect.objectContaining({ code: 'ERR_STORAGE_CORRUPT' });
    for (const _ of [1, 2]) expect(() => kv.get(['k', 300])).toThrow(corrupt);
    expect(reports(kv)).toEqual(reportsOf('data.mdb'));
    expect(kv.get(['k', 0])).toBe('the value of 0');
  };
  await run(dir, read, { told });
  expect(told).toMatchObject([{ code: 'state-damaged' }]);
  remove(/move (\S+) away/.exec(told[0].hint)[1]);
  await run(dir, expectWhole);
});

describe('damage to the outcome log', () => {
  const flipThirdBlock = (dir) =>
    edit(join(dir, TILE), (bytes) => {
      const third = [1, 2, 3].reduce((at) => bytes.indexOf('QCEB', at + 1), 0);
      bytes[third + 500] ^= 1;
    });
  const removeHeads = (dir) => {
    for (const name of ['a', 'b']) remove(join(dir, `kv.outcomes/head-${name}.qct`));
  };

  test('doctor names a lost folder while the member is stopped', async () => {
    const dir = copy();
    remove(join(dir, 'kv.outcomes'));
    expect(await examineStates(dir, { talk() {} })).toMatchObject([
      { level: 'ok' },
      { level: 'warn', message: `${join(dir, 'kv.outcomes')} is missing` },
    ]);
  });

  test.each([
    ['a flipped bit', flipThirdBlock, 'tile-1-0.qct', [0, 1, 3, 4]],
    ['a lost tile', (dir) => remove(join(dir, TILE)), 'tile-1-0.qct', []],
    ['the loss of both heads', removeHeads, 'head-a.qct', [0, 1, 2, 3, 4]],
    ['a lost folder', (dir) => remove(join(dir, 'kv.outcomes')), 'kv.outcomes', []],
  ])('%s is reported, and costs only the receipts that were in it', async (_, damage, file, kept) => {
    const [dir, told] = [copy(), []];
    damage(dir);
    const expectReceipts = async (kv) => {
      const found = [];
      for (const index of indexes)
        found.push(
          await kv.receipt(index).then(
            () => 'kept',
            ({ code }) => code,
          ),
        );
      expect(found).toEqual(indexes.map((_, block) => (kept.includes(block) ? 'kept' : 'ERR_RETENTION')));
    };
    const withDamage = async (kv) => {
      await expectReceipts(kv);
      expect(reports(kv)).toEqual(reportsOf(file));
      await expectWhole(kv);
    };
    await run(dir, withDamage, { told });
    expect(told).toMatchObject([{ code: 'outcomes-damaged' }]);
    // The next block changes the edge of the tree, and its own proofs need the edge from before.
    await run(dir, async (kv) => {
      const { index } = await kv.submitWithReceipt(1);
      await Promise.all(Array.from({ length: 256 }, (_, key) => kv.submit(key)));
      await expectWhole(kv);
      expect(await kv.receipt(index)).not.toBe('');
      expect(reports(kv).status).toEqual([]);
    });
  });
});
