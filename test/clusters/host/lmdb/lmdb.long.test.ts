import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { buildSync } from 'esbuild-wasm';
import fc from 'fast-check';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Prng } from '../../../../dist/base/prng.js';
import { examineStates } from '../../../../dist/cli/doctor/local.js';
import { checkState } from '../../../../dist/clusters/host/lmdb/check.js';
import { openDiskState } from '../../../../dist/clusters/host/lmdb/open.js';
import { makePiece } from '../../../../dist/proof/trie/piece.js';
import { temporaryFolder } from '../../../kit/folder.ts';
import { runs } from '../../../kit/runs.ts';
import { expectContents, histories, playAgainstModel } from '../../../kit/state-model.ts';
import { until } from '../../../kit/until.ts';

const OPEN = new URL('../../../../dist/clusters/host/lmdb/open.js', import.meta.url).pathname;
const SLOW_MS = 120_000;

const open = (dir, more = {}) => openDiskState({ dir, machine: 'bank', owner: 'a cluster', ...more });
const check = (dir) => checkState(dir, 'bank', () => undefined);
const dataOf = (dir) => join(dir, 'bank.state', 'data.mdb');
const keys = (count, value) => new Map(Array.from({ length: count }, (_, i) => [`key ${i}`, value(i)]));

/** Runs a program that has `store`, and returns its process and its lines. */
function startWith(dir, program) {
  const source = `
    import { openDiskState } from ${JSON.stringify(OPEN)};
    const store = await openDiskState({ dir: ${JSON.stringify(dir)}, machine: 'bank', owner: 'a cluster' });
    const keys = ${keys};
    ${program}`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', source], {
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return { child, line: async () => (await lines.next()).value };
}

describe('the state in lmdb', { timeout: SLOW_MS }, () => {
  it('agrees with a model', async () => {
    await fc.assert(
      fc.asyncProperty(histories, async (history) => {
        const dir = temporaryFolder();
        await playAgainstModel(() => open(dir), history);
        await check(dir);
      }),
      { numRuns: runs(8) },
    );
  });

  it('commits more writes than one child transaction takes, while a view keeps the old ones', async () => {
    const dir = temporaryFolder();
    const store = await open(dir);
    const first = keys(12_000, (i) => `first ${i}`);
    await store.commit(first, '');
    const view = store.view();
    for (let round = 0; round < 6; round += 1) {
      const writes = keys(12_000, (i) => (i % 3 === round % 3 ? undefined : `${round}`.repeat(i % 200)));
      await store.commit(writes, '');
      expectContents(store, new Map([...writes].filter(([, value]) => value !== undefined)));
      if (round !== 2) continue;
      expectContents(view, first);
      view.release();
    }
    await store.close();
    await check(dir);
  });

  it('commits several slices in one child transaction when the state has many pages', async () => {
    const store = await open(temporaryFolder());
    await store.commit(
      keys(2_500, () => 'a page'.repeat(500)),
      '',
    );
    const writes = keys(5_000, (i) => (i % 700 < 300 ? undefined : `${i}`));
    await store.commit(writes, 'note');
    expectContents(store, new Map([...writes].filter(([, value]) => value !== undefined)));
    expect(store.meta).toBe('note');
    await store.close();
  });

  it('holds the longest keys and values, in the deepest trie', async () => {
    const store = await open(temporaryFolder());
    const writes = new Map(
      Array.from({ length: 513 }, (_, i) => ['\xff'.repeat(i), i % 64 ? '1' : 'é'.repeat(32_768)]),
    );
    await store.commit(writes, 'm'.repeat(65_536));
    expectContents(store, writes);
    await store.close();
  });

  it('belongs to one owner and machine, unless it is discarded', async () => {
    const dir = temporaryFolder();
    const store = await open(dir);
    await store.commit(keys(3, String), '');
    await store.close();
    await expect(open(dir, { owner: 'another' })).rejects.toMatchObject({ code: 'ERR_DATA_DIR' });
    cpSync(join(dir, 'bank.state'), join(dir, 'shop.state'), { recursive: true });
    await expect(open(dir, { machine: 'shop' })).rejects.toThrow(
      /belongs to the machine "bank" of a cluster/,
    );
    const fresh = await open(dir, { owner: 'another', discard: true });
    expect([fresh.size, statSync(dataOf(dir)).mode & 0o777]).toEqual([0, 0o600]);
    await fresh.close();
  });

  it('has whole commits after kill -9, and all that had resolved', async () => {
    const dir = temporaryFolder();
    for (let round = 0; round < runs(3); round += 1) {
      const { child, line } = startWith(
        dir,
        `for (let n = Number(store.meta) + 1; ; n += 1) {
          await store.commit(keys(500, () => String(n)), String(n));
          console.log(n);
        }`,
      );
      for (let i = 0; i < round; i += 1) await line();
      const resolved = Number(await line());
      child.kill('SIGKILL');
      await once(child, 'exit');
      const store = await open(dir);
      expect(Number(store.meta)).toBeGreaterThanOrEqual(resolved);
      expectContents(
        store,
        keys(500, () => store.meta),
      );
      await store.close();
    }
  });

  it('lets its process exit in the middle of a commit', async () => {
    const dir = temporaryFolder();
    // The third commit takes about as much processor time as the second, nearly all of it inside the transaction.
    const { child } = startWith(
      dir,
      `const writes = keys(20_000, String);
      await store.commit(writes, '');
      const before = process.cpuUsage();
      await store.commit(writes, '');
      const half = process.cpuUsage(before).user / 2;
      const began = process.cpuUsage();
      store.commit(writes, '');
      setInterval(() => process.cpuUsage(began).user > half && process.exit(7), 1);`,
    );
    expect(await once(child, 'exit')).toEqual([7, null]);
  });

  it.runIf(process.platform === 'linux')('goes on when a file that could not grow can again', async () => {
    const dir = temporaryFolder();
    const { child, line } = startWith(
      dir,
      `await store.commit(keys(100, () => 'old'), 'old');
      console.log('ready');
      for await (const _ of process.stdin) {
        const outcome = await store.commit(keys(5_000, () => 'new'), 'new').then(() => 'done', (error) => error.code);
        console.log(outcome, store.meta, store.get('key 7'));
      }`,
    );
    await line();
    const commitWithin = (bytes) => {
      expect(spawnSync('prlimit', [`--pid=${child.pid}`, `--fsize=${bytes}:`]).status).toBe(0);
      child.stdin.write('go');
      return line();
    };
    expect(await commitWithin(100_000)).toBe('ERR_STORAGE_FAILED old old');
    expect(await commitWithin(200_000)).toBe('ERR_STORAGE_FAILED old old');
    expect(await commitWithin('unlimited')).toBe('done new new');
    // An open store that is idle does not keep its process alive.
    child.stdin.end();
    expect(await once(child, 'exit')).toEqual([0, null]);
    expect(await check(dir)).toMatchObject({ keys: 5_000, partial: false });
  });

  it('moves a view that is held for long out of its file, which then stops growing', async () => {
    const dir = temporaryFolder();
    const store = await open(dir);
    const version = (n) => keys(20, (i) => `${n} ${i}`.padEnd(50_000));
    await store.commit(version(0), '');
    const view = store.view();
    for (let n = 1; n <= 30; n += 1) await store.commit(version(n), '');
    const { diskBytes } = store;
    for (let n = 31; n <= 50; n += 1) await store.commit(version(n), '');
    expect(store.diskBytes).toBeLessThan(1.1 * diskBytes);
    expectContents(view, version(0));
    const views = join(dir, 'bank.state', 'views');
    expect(readdirSync(views)).toHaveLength(1);
    view.release();
    await until('the copy is removed', () => readdirSync(views).length === 0);
    await store.close();
  });

  it.each(['esm', 'cjs'])(
    'is replaced by a journal in a bundle (%s), which says so and names a state that it cannot open',
    async (format) => {
      const dir = temporaryFolder();
      await (await open(dir)).close();
      const contents = `
      import { openDiskState } from ${JSON.stringify(OPEN)};
      const open = (machine) => openDiskState({ dir: ${JSON.stringify(dir)}, machine, owner: 'a cluster', onInMemory: (why) => console.log(why) });
      open('shop').then((store) => store.commit(new Map([['a', '1']]), '')).then(() => open('bank')).catch((error) => console.log(error.code));`;
      const outfile = join(dir, format === 'esm' ? 'program.mjs' : 'program.cjs');
      buildSync({
        stdin: { contents, resolveDir: dir },
        outfile,
        bundle: true,
        platform: 'node',
        format,
        logLevel: 'error',
      });
      const { stdout } = spawnSync(process.execPath, [outfile], { encoding: 'utf8' });
      expect(stdout).toBe('lmdb cannot be loaded: quorumcast is bundled into this program\nERR_DATA_DIR\n');
      const reasons = [];
      const store = await open(dir, { machine: 'shop', onInMemory: (why) => reasons.push(why) });
      expect([store.get('a'), reasons, existsSync(join(dir, 'shop.state'))]).toEqual([
        '1',
        ['it was created without lmdb'],
        false,
      ]);
      await store.close();
    },
  );
});

it.runIf(process.platform === 'linux')(
  'asks for a restart if a write of the meta page fails, and does not call the state damaged',
  async () => {
    const dir = temporaryFolder();
    // lmdb writes that page, and no other, through a descriptor with O_DSYNC. A full device takes its number.
    const { line } = startWith(
      dir,
      `const fs = await import('node:fs');
      await store.commit(keys(1, () => 'before'), '');
      const isMeta = (fd) =>
        fs.existsSync('/proc/self/fd/' + fd) &&
        fs.readlinkSync('/proc/self/fd/' + fd).endsWith('data.mdb') &&
        parseInt(/flags:\\s+(\\d+)/.exec(fs.readFileSync('/proc/self/fdinfo/' + fd))[1], 8) & fs.constants.O_DSYNC;
      const fd = Number(fs.readdirSync('/proc/self/fd').find(isMeta));
      fs.closeSync(fd);
      while (fs.openSync('/dev/full', 'w') < fd);
      for (const _ of [1, 2])
        await store.commit(keys(1, () => 'after'), '').catch(({ code, hint }) => console.log(code, hint));
      await store.close();
      console.log('closed');`,
    );
    for (const _ of [1, 2]) expect(await line()).toMatch(/^ERR_DATA_DIR .*restart the node/);
    expect(await line()).toBe('closed');
    const store = await open(dir);
    expect(store.get('key 0')).toBe('before');
    await store.commit(
      keys(1, () => 'after'),
      '',
    );
    await store.close();
    expect(await check(dir)).toMatchObject({ keys: 1 });
  },
  SLOW_MS,
);

describe('a damaged state in lmdb', { timeout: SLOW_MS }, () => {
  const contents = keys(400, (i) => (i % 100 === 0 ? 'long'.repeat(2_000) : `value ${i}`));
  const intact = temporaryFolder();
  beforeAll(async () => {
    const store = await open(intact);
    for (const meta of ['{"index":1}', '{"index":2}']) await store.commit(contents, meta);
    await store.close();
  });

  function damaged(damage) {
    const dir = temporaryFolder();
    cpSync(intact, dir, { recursive: true });
    damage(dataOf(dir));
    return dir;
  }

  it.each([
    ['cut in half', (path) => truncateSync(path, statSync(path).size / 2)],
    ['empty', (path) => truncateSync(path, 0)],
    ['of another kind', (path) => writeFileSync(path, 'text'.repeat(9_000))],
    ['zeros after its header', (path) => writeFileSync(path, readFileSync(path).fill(0, 8_192))],
    ['missing', (path) => rmSync(path)],
  ])('is named if its file is %s', async (_, damage) => {
    const dir = damaged(damage);
    const error = { code: 'ERR_STORAGE_CORRUPT', message: expect.stringContaining(join(dir, 'bank.state')) };
    await expect(open(dir)).rejects.toMatchObject(error);
    await expect(check(dir)).rejects.toMatchObject(error);
  });

  it.each([
    ['a value', 'value 123'],
    ['the name of a record', `k${Buffer.from('key 12').toString('hex')}`],
  ])('fails reads and commits that meet a flipped bit in %s, and no others', async (_, text) => {
    const dir = damaged((path) => {
      const file = readFileSync(path);
      for (let at = file.indexOf(text); at >= 0; at = file.indexOf(text, at))
        file[at + text.length - 1] ^= 64;
      writeFileSync(path, file);
    });
    const store = await open(dir);
    const corrupt = expect.objectContaining({ code: 'ERR_STORAGE_CORRUPT' });
    const heard = [];
    store.onDamage((error) => heard.push(error));
    expect(() => store.get('key 123')).toThrow(corrupt);
    // Peers and backups are served from views.
    expect(() => makePiece(store.view().trie, '')).toThrow(corrupt);
    expect(heard).toEqual([corrupt, corrupt]);
    await expect(store.commit(new Map([['key 123', '1']]), '')).rejects.toEqual(corrupt);
    expect(store.get('key 399')).toBe('value 399');
    await store.close();
  });

  it('is reported by doctor, beside those that are whole', async () => {
    const dir = damaged((path) => truncateSync(path, 0));
    cpSync(join(intact, 'bank.state'), join(dir, 'shop.state'), { recursive: true });
    expect(await examineStates(dir, { talk: () => undefined })).toMatchObject([
      { check: 'state', subject: 'bank', level: 'fail' },
      { check: 'state', subject: 'shop', level: 'ok', message: 'undamaged, 400 keys' },
    ]);
  });

  it('is noticed, or reads as it was written, whichever bit is flipped', async () => {
    const prng = new Prng(1);
    const file = readFileSync(dataOf(intact));
    const dir = damaged(() => undefined);
    const outcomes = new Set();
    for (let i = 0; i < 40 + runs(400); i += 1) {
      const flipped = Buffer.from(file);
      // Every other flip hits the head of a page, where lmdb has its own numbers.
      flipped[4_096 * prng.below(file.length / 4_096) + prng.below(i % 2 ? 160 : 4_096)] ^=
        1 << prng.below(8);
      writeFileSync(dataOf(dir), flipped);
      outcomes.add(
        await check(dir).then(
          (state) => state.keys,
          (error) => error.code,
        ),
      );
    }
    expect(outcomes).toEqual(new Set([400, 'ERR_STORAGE_CORRUPT']));
  });
});
