import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { runningMember } from '../../../../src/cli/commands/backup.ts';
import { NodeClient } from '../../../../src/cli/http/http-client.ts';
import { diskStorage } from '../../../../src/clusters/host/ports/storage.ts';
import { openBackup } from '../../../../src/clusters/member/backup/backup.ts';
import { backupMessages, verifyBackup } from '../../../../src/clusters/member/backup/contents.ts';
import { restoreBackup } from '../../../../src/clusters/member/backup/restore.ts';
import { makeBackup } from '../../../../src/clusters/member/export/make-backup.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { MerkleLog } from '../../../../src/node/record/merkle-log.ts';
import { until } from '../../../kit/until.ts';
import { Office } from './kit.ts';

const LONG = new Uint8Array(20_000).fill(7);
const trustOf = (office) => ({ digest: toHex(office.stage.cluster.digest) });
const never = new AbortController().signal;

/** One member with 5,000 accounts, more than one block of outcomes, and a backup of that. */
async function backedUp() {
  const office = await Office.open(1);
  await office.set(0, 5_000, 1);
  await Promise.all(Array.from({ length: 4_200 }, (_, at) => office.set(at % 10, 1, at)));
  await office.nodes[0].broadcast(LONG, { waitFor: 'certified' });
  const first = await office.json('backup', 'copy');
  expect(first, first.message).toMatchObject({
    exit: 0,
    unsigned: 0,
    states: [{ machine: 'bank', certified: true }],
  });
  return { office, first };
}

describe('a backup of a running member', () => {
  test('is an export, copies only what has changed, and restores record, state and outcomes', async () => {
    const { office, first } = await backedUp();
    const pieces = () => office.files('copy').filter((path) => path.includes('/pieces/'));
    const before = pieces();
    await office.set(4_000, 1, 'changed');
    const second = await office.json('backup', 'copy');
    expect(second.copied.stateBytes).toBeLessThan(first.copied.stateBytes / 4);
    expect(second.copied.entries).toBe(second.size - first.size);
    expect(pieces()).toHaveLength(before.length);
    expect(pieces()).not.toEqual(before);
    expect(office.files('copy').filter((path) => path.includes('/outcomes/'))).toHaveLength(2);
    expect(await office.json('backup', 'verify', 'copy')).toMatchObject({ exit: 0, verified: true });
    expect(await office.json('record', 'audit', 'copy')).toMatchObject({ exit: 0, size: second.size });

    const backup = await openBackup(join(office.cwd, 'copy'), trustOf(office));
    const [state] = backup.states;
    expect(state.firstOutcome).toBe(0);
    const storage = diskStorage({ dir: join(office.cwd, 'restored'), retention: {} });
    mkdirSync(storage.dataDir);
    for (const _ of [1, 2]) await restoreBackup(backup, { storage, definition: office.stage.cluster });
    const store = await storage.openState('bank', { owner: 'cluster stage' });
    expect([toHex(store.root), store.partial, JSON.parse(store.meta).index]).toEqual([
      state.root,
      false,
      state.index,
    ]);
    await store.close();
    const logOf = (name) => MerkleLog.open({ folder: storage.openFolder(name), sha256: nativeSha256 });
    expect(toHex((await logOf('record')).root())).toBe(toHex(backup.checkpoint.root));
    const outcomes = await logOf('bank.outcomes');
    expect([outcomes.missing, toHex(outcomes.root())]).toEqual([[], toHex(state.edge.root())]);
    const lengths = [];
    for await (const { payload } of backupMessages(backup, 1)) lengths.push(payload.length);
    expect(lengths).toHaveLength(backup.end.index);
    expect(lengths).toContain(LONG.length);
  });

  test('is refused with any file flipped, cut or missing, and a repair mends it', async () => {
    const { office } = await backedUp();
    const dir = join(office.cwd, 'copy');
    const verify = async () => verifyBackup(await openBackup(dir, trustOf(office)));
    // The manifest has its own checkpoint, and earlier partial files and policies are for other readers.
    const { end } = await openBackup(dir, trustOf(office));
    const isUsed = (path) =>
      !/^checkpoint$|policy$/.test(path) && (!path.includes('.p/') || path.endsWith(`/${end.size % 256}`));
    const used = office.files('copy').filter(isUsed);
    const kinds = new Map(used.map((path) => [path.replace(/pieces.*|\d+/g, ''), path]));
    expect(kinds.size).toBeGreaterThan(8);
    for (const path of kinds.values()) {
      const bytes = office.read(`copy/${path}`);
      const at = path.endsWith('.json') ? bytes.lastIndexOf('1') : bytes.length - 1;
      for (const bent of [bytes.with(at, bytes[at] ^ 2), bytes.subarray(0, bytes.length >> 1)]) {
        office.write(`copy/${path}`, bent);
        await expect(verify(), path).rejects.toMatchObject({
          code: expect.stringMatching(/^ERR_(UNVERIFIED|CLUSTER)/),
        });
      }
      rmSync(join(dir, path));
      // Payloads that all states have applied may be absent.
      if (!path.startsWith('payloads/'))
        await expect(verify(), path).rejects.toMatchObject({ reason: 'missing' });
      office.write(`copy/${path}`, bytes);
    }
    for (const path of kinds.values()) office.write(`copy/${path}`, 'garbage');
    expect((await office.cli('backup', 'copy')).stderr).toContain('backup DIR --repair');
    expect(await office.json('backup', 'copy', '--repair')).toMatchObject({ exit: 0 });
    expect(await office.json('backup', 'verify', 'copy')).toMatchObject({ exit: 0 });
  });

  test('cannot be forged, nor pass for that of another cluster', async () => {
    const { office } = await backedUp();
    const [old] = JSON.parse(String(office.read(`${office.copy('copy', 'old')}/backup.json`))).states;
    await office.set(0, 1, 'later');
    await office.json('backup', 'copy');
    office.copy('old/states', 'copy/states');
    const manifest = office.read('copy/backup.json');
    const forgeries = {
      'is not the one that was signed': ({ states: [state] }) => Object.assign(state, { root: old.root }),
      'outcome log that differs': ({ states: [state] }) => Object.assign(state, { log: old.log }),
      'is of the log': ({ states: [state] }) => Object.assign(state, { machine: 'other' }),
      'a field is invalid': ({ states: [state] }) => Object.assign(state, { machine: '../other' }),
      'no quorum has signed': ({ states: [state] }) =>
        Object.assign(state, old, { index: state.index, receipt: undefined }),
      'is missing': (fields) => Object.assign(fields, { tail: { size: 1e9, root: old.root } }),
    };
    for (const [complaint, forgery] of Object.entries(forgeries)) {
      office.write('copy/backup.json', manifest);
      office.forge('copy', forgery);
      expect(await office.json('backup', 'verify', 'copy')).toMatchObject({
        exit: 1,
        complaint: expect.stringContaining(complaint),
      });
    }
    // An earlier state is a true one, but only with all that it has yet to apply.
    office.write('copy/backup.json', manifest);
    office.forge('copy', (fields) => Object.assign(fields, { states: [old] }));
    expect(await office.json('backup', 'verify', 'copy')).toMatchObject({ exit: 0 });
    rmSync(join(office.cwd, 'copy/payloads'), { recursive: true });
    expect((await office.json('backup', 'verify', 'copy')).complaint).toContain('has yet to apply');

    const other = await Office.open(1);
    await other.set(0, 1, 1);
    const theirs = join(office.cwd, 'old');
    expect(await other.json('backup', 'verify', theirs)).toMatchObject({ exit: 1, reason: 'other-record' });
    expect(await other.json('backup', theirs)).toMatchObject({ exit: 1, reason: 'other-record' });
    expect(await office.json('backup', 'verify', 'old')).toMatchObject({ exit: 0 });
    expect(await office.json('backup', 'p0')).toMatchObject({ exit: 78 });
  });

  test('stays valid wherever the next one ends, and believes no wrong piece', async () => {
    const { office, first } = await backedUp();
    await office.set(0, 5_000, 2);
    await office.nodes[0].broadcastMany(Array.from({ length: 300 }, String), { waitFor: 'certified' });
    const dir = join(office.cwd, 'copy');
    const member = await runningMember(new NodeClient(`http://127.0.0.1:${office.port}`), never, 60_000);
    const [bank] = member.machines;
    const flipped = async (...args) => (await bank.piece(...args)).with(-1, 0);
    await expect(
      makeBackup(dir, { ...member, machines: [{ ...bank, piece: flipped }] }, { signal: never }),
    ).rejects.toThrow('a wrong part');
    let ends = 0;
    for (let isDone = false; !isDone; ends += 1) {
      const { end, states } = await openBackup(dir, trustOf(office)).then((backup) =>
        verifyBackup(backup).then(() => backup),
      );
      expect([end.size, states[0].root]).toEqual([first.size, first.states[0].root]);
      let steps = 0;
      const onProgress = () => {
        if (steps++ === ends)
          throw Object.assign(new Error('full'), { cause: Object.assign(new Error(), { code: 'ENOSPC' }) });
      };
      isDone = await makeBackup(dir, member, { signal: never, onProgress }).then(
        () => true,
        (error) => void expect(error.message).toContain('there is no room'),
      );
    }
    expect(ends).toBeGreaterThan(4);
    expect((await office.json('backup', 'verify', 'copy')).size).toBeGreaterThan(first.size + 300);
  });
});

test('a survivor gives a backup without a quorum, running or stopped', async () => {
  const office = await Office.open(4);
  await office.set(0, 100, 1);
  await office.json('backup', 'early');
  await office.set(0, 1, 2);
  await office.banks[0].prove(['balance', 0]);
  await Promise.all(office.banks.slice(1).map((bank) => bank.close()));
  // No quorum runs the machine any more, so this command is in no seal.
  await office.set(50, 100, 'unsealed');
  await Promise.all(office.nodes.slice(2).map((node) => node.close()));
  expect(await office.json('backup', 'running', '--timeout', '100ms')).toMatchObject({
    exit: 0,
    states: [{ certified: true }],
  });
  expect(await office.json('backup', 'busy', '--data-dir', 'p0')).toMatchObject({
    exit: 1,
    code: 'ERR_DATA_DIR_LOCKED',
  });
  await Promise.all(office.nodes.slice(0, 2).map((node) => node.close()));

  const closed = await office.json('backup', 'closed', '--data-dir', 'p0');
  expect(closed).toMatchObject({ exit: 0 });
  expect(await office.json('backup', 'verify', 'closed')).toMatchObject({
    exit: 0,
    states: [{ certified: true }],
  });

  // A member that is killed leaves no note of its last seal.
  rmSync(join(office.cwd, 'p0/bank.seal.json'));
  const stopped = await office.json('backup', 'stopped', '--data-dir', 'p0');
  expect(stopped).toMatchObject({ exit: 0, states: [{ certified: false }] });
  expect(await office.json('backup', 'verify', 'stopped')).toMatchObject({
    exit: 1,
    reason: 'too-few-signatures',
  });
  expect(await office.json('backup', 'verify', 'stopped', '--trust-unsigned')).toMatchObject({ exit: 0 });
  expect(await office.json('backup', 'early', '--data-dir', 'p0')).toMatchObject({
    exit: 0,
    states: [{ certified: true }],
  });
  expect(await office.json('backup', 'verify', 'early')).toMatchObject({ exit: 0, size: closed.size });

  await office.start();
  expect(await office.set(0, 1, 3)).toBe(1);
  await until(() => office.banks.every((bank) => bank.get(['balance', 0]) === 3));
  expect(await office.json('backup', 'stopped')).toMatchObject({ exit: 0, states: [{ certified: true }] });
});

test('asks an idle machine for a seal, rather than depend on all that was ordered since its last one', async () => {
  const office = await Office.open(1);
  await office.set(0, 1, 1);
  await office.banks[0].prove(['balance', 0]);
  await office.nodes[0].broadcastMany(Array.from({ length: 1_100 }, String), { waitFor: 'certified' });
  await office.banks[0].sync();
  expect((await office.json('backup', 'copy')).states[0].index).toBeGreaterThan(1_100);
});

test('a member that has run in the epoch of a backup cannot start from it', async () => {
  const office = await Office.open(1);
  await office.set(0, 1, 1);
  await office.json('backup', 'copy');
  await office.nodes[0].close();
  const options = { dataDir: join(office.cwd, 'empty'), fromBackup: join(office.cwd, 'copy') };
  await expect(office.stage.start(0, options)).rejects.toMatchObject({ code: 'ERR_STATE_LOST' });
  await expect(new Office(1).stage.start(0, options)).rejects.toThrow('the record of this cluster is');
  await expect(office.stage.start(0, { ...options, fromBackup: office.cwd })).rejects.toThrow(
    'no finished backup',
  );
});
