// Members that have outlived their last decisions under 0.11.0, and members of both releases side by side.
import { describe, expect, test } from 'vitest';
import { KEEP_ALL } from '../../src/host/storage/retention.ts';
import { HASTY_DISK } from '../host/storage/images.ts';
import { CLUSTER, COMMITTEE, SELF, temporaryDirectory } from '../kit/store.ts';
import { filesOf, KEPT, outlastLog, range, releaseWithoutArchive, shortMemory } from './short-memory.ts';

const { open, FileStore, bitProposal, valueProposal, isAnnouncement } = await shortMemory();
const old = await releaseWithoutArchive();

const [LIAR, ANN, BEN, CLEO] = [0, 1, 2, 3];
const CORRECT = [ANN, BEN, CLEO];
const ALL = [LIAR, ...CORRECT];
const COINS = [{ hasCommonCoin: false }, { hasCommonCoin: true }];
const WAITS_FOR_EPOCH =
  /normally waits only until enough members .* 0\.11\.0 or earlier: .* until the next epoch/;

const all = (count, outcome) => range(count).map(() => outcome);

async function upgrade(life, ids) {
  for (const id of ids) await life.restart(id);
  await life.world.pass(3_000);
}

/** Whether a member echoes a liar's proposal in a topic. */
async function echoes(life, id, topic) {
  let hasEchoed = false;
  life.passes = (from, _, message) => {
    hasEchoed ||= from === id && message.topic === topic && message.body[0] === 2;
    return true;
  };
  life.say(LIAR, [id], [bitProposal(LIAR, topic, 0)]);
  await life.world.pass(1_000);
  return hasEchoed;
}

test('a log of 0.11.0 drops no segment before its decisions are in files', async () => {
  const owner = { cluster: CLUSTER, committee: COMMITTEE, self: SELF };
  const log = { ...owner, dir: temporaryDirectory(), disk: HASTY_DISK, segmentBytes: 65_536 };
  const decision = { value: new Uint8Array(1_024), round: 1 };
  const settle = async (store, topic) => {
    store.append({ kind: 'settled', topic, form: 'value', decision });
    await store.sync();
  };
  const before = await old.FileStore.open(log);
  for (const at of range(200)) await settle(before, `topic ${at}`);
  await before.close();
  for (const step of ['upgraded', 'trimmed']) {
    const store = await FileStore.open({ ...log, retention: { ...KEEP_ALL, bytes: 65_536 } });
    const first = await store.archive.read({ topic: 'topic 0', form: 'value' });
    expect([first, store.archive.mayHaveForgotten], step).toEqual([decision, false]);
    await store.trim();
    expect(store.bytesOnDisk > 2 * 65_536, step).toBe(false);
    await store.close();
  }
});

describe("a cluster's member", () => {
  test('recovers every decision that its log still has, and keeps them beyond it', async () => {
    const life = await open({ kind: 'cluster', buildOf: () => old });
    await life.agreeOnMany(ALL, 'before', 2 * KEPT + 1, true);
    expect(filesOf(life, ANN, '/log-')).toEqual(['/cluster/log-0000000000000001.qcl']);
    await upgrade(life, ALL);
    await outlastLog(life, ALL);
    await upgrade(life, ALL);
    expect(await life.agree(CORRECT, 'before 0', false)).toEqual([1, 1, 1]);
    expect([await echoes(life, ANN, 'before 1'), await echoes(life, ANN, 'new')]).toEqual([false, true]);
    expect(life.violations).toEqual([]);
  });

  test('that has lost decisions votes only on its own call, also long after the upgrade', async () => {
    const life = await open({ kind: 'cluster', buildOf: () => old });
    await life.agreeOnMany(ALL, 'before', 2, true);
    await outlastLog(life, ALL);
    await outlastLog(life, ALL);
    for (const _ of range(2)) {
      await upgrade(life, ALL);
      expect(await echoes(life, ANN, 'before 0')).toBe(false);
      await outlastLog(life, ALL);
    }
    life.call(ANN, 'alone', true);
    await life.world.pass(3_000);
    expect(life.scene.member(ANN).node.agreement('alone').explain).toMatch(WAITS_FOR_EPOCH);
    expect(await life.agree([BEN, CLEO], 'alone', true)).toEqual([1, 1]);
    expect(life.violations).toEqual([]);
  });

  test('whose peers have lost its topics says why they wait, and can propose in others', async () => {
    const life = await open({ kind: 'cluster', buildOf: () => old });
    const others = [LIAR, ANN, BEN];
    life.scene.cutOff(CLEO);
    for (const at of range(4)) life.call(CLEO, `price ${at}`, 'ten');
    await life.agreeOnMany(others, 'price', 4, 'ten');
    await outlastLog(life, others);
    await outlastLog(life, others);
    await upgrade(life, ALL);
    life.scene.reconnect(CLEO);
    // The liar takes part, which must not hide the cause.
    for (const at of range(4)) life.say(LIAR, [CLEO], [valueProposal(LIAR, `price ${at}`, Uint8Array.of(7))]);
    await life.world.pass(10_000);
    expect(life.scene.member(CLEO).node.agreement('price 0').explain).not.toMatch(WAITS_FOR_EPOCH);
    await life.world.pass(60_000);
    life.scene.cutOff(LIAR);
    expect(life.scene.member(CLEO).node.agreement('price 0').explain).toMatch(WAITS_FOR_EPOCH);
    expect(await life.agree(CORRECT, 'next', 'eleven')).toEqual(all(3, 'eleven'));
    expect(life.violations).toEqual([]);
  });

  test.each(COINS)(
    'that has lost decisions announces new ones, and helps once it is called: %o',
    async (coin) => {
      const life = await open({ kind: 'cluster', n: 7, buildOf: () => old, ...coin });
      const { liars, correct, committee } = life.scene;
      const [present, late] = [correct.slice(0, 3), correct.slice(3)];
      await outlastLog(life, committee.ids);
      await outlastLog(life, committee.ids);
      await upgrade(life, committee.ids);
      const voters = new Set();
      let isLateApart = true;
      life.passes = (from, _, message) => {
        if (message.body.length > 1 && !isAnnouncement(message)) voters.add(from);
        if (isLateApart && late.includes(from)) return false;
        return !(liars.includes(from) && isAnnouncement(message));
      };
      for (const id of late) life.scene.cutOff(id);
      await life.agreeOnMany([...liars, ...present], 'price', 4, 'ten');
      await life.agree([...liars, ...present], 'bit', true);
      for (const id of late) life.scene.reconnect(id);
      await life.world.pass(10_000);
      expect(life.open(late[0]).map(({ state }) => state)).toEqual(all(5, 'decided'));
      expect(late.filter((id) => voters.has(id))).toEqual([]);
      expect(await life.agree([late[0]], 'bit', false)).toEqual([1]);
      await life.world.pass(3_000);
      // With a common coin, its DECIDE stands for its votes.
      expect(late.filter((id) => voters.has(id))).toEqual(coin.hasCommonCoin ? [] : [late[0]]);
      isLateApart = false;
      await life.world.pass(30_000);
      expect(await life.agree(correct, 'next', 'eleven')).toEqual(all(5, 'eleven'));
      expect(life.violations).toEqual([]);
    },
  );

  test.each(COINS)('of 0.11.0 gets old decisions from upgraded ones: %o', async (coin) => {
    const life = await open({ kind: 'cluster', buildOf: (id) => (id === CLEO ? old : undefined), ...coin });
    life.scene.cutOff(CLEO);
    await life.agreeOnMany([LIAR, ANN, BEN], 'price', 2, 'ten');
    await life.agreeOnMany([LIAR, ANN, BEN], 'bit', 3 * KEPT, true);
    life.scene.cutOff(LIAR);
    life.scene.reconnect(CLEO);
    const calls = [life.call(CLEO, 'price 0', 'nine'), life.call(CLEO, 'bit 0', false)];
    expect(await life.outcomes(calls)).toEqual(['ten', 1]);
    await life.agreeOnMany(CORRECT, 'mixed', KEPT, 'both');
    expect(life.violations).toEqual([]);
  });
});

describe("a group's member", () => {
  async function upgraded() {
    const life = await open({ kind: 'group', buildOf: () => old });
    await life.agreeOnMany(ALL, 'before', 2, true);
    await outlastLog(life, ALL);
    await outlastLog(life, ALL);
    await upgrade(life, [LIAR, ANN, BEN]);
    await life.agreeOnMany(ALL, 'after', 2 * KEPT, true);
    return life;
  }

  test('knows the topics from before its upgrade, takes part in new ones, and works beside 0.11.0', async () => {
    const life = await upgraded();
    await outlastLog(life, ALL);
    await upgrade(life, [ANN]);
    for (const topic of ['before 0', 'after 0'])
      expect(await life.agree(CORRECT, topic, false)).toEqual(all(3, 'ERR_RETENTION'));
    expect([await echoes(life, ANN, 'before 1'), await echoes(life, ANN, 'new')]).toEqual([false, true]);
    expect(life.violations).toEqual([]);
  });

  test('does not start at its upgrade if its last files of topics are missing, and does once they are back', async () => {
    const life = await open({ kind: 'group', buildOf: () => old });
    await outlastLog(life, CORRECT);
    await outlastLog(life, CORRECT);
    life.scene.kill(ANN);
    const disk = life.world.disks[ANN];
    const lost = [...disk.names].filter(([path]) => /topics-[1-9]/.test(path));
    for (const [path] of lost) disk.point(path, undefined);
    await expect(life.restart(ANN)).rejects.toMatchObject({ code: 'ERR_STORAGE_CORRUPT' });
    for (const [path, file] of lost) disk.point(path, file);
    await life.restart(ANN);
    expect(life.scene.member(ANN).node.current.store.archive.mayHaveForgotten).toBe(false);
  });

  test('says so and votes only on its own call if it has no file of topics at its upgrade', async () => {
    const life = await open({ kind: 'group', buildOf: () => old });
    await outlastLog(life, CORRECT);
    await outlastLog(life, CORRECT);
    life.scene.kill(ANN);
    for (const path of filesOf(life, ANN, '/topics-')) life.world.disks[ANN].point(path, undefined);
    for (const _ of range(2)) await upgrade(life, [ANN]);
    expect(life.scene.member(ANN).group.status().reasons.join()).toContain('may have dropped decisions');
    expect(await echoes(life, ANN, 'unknown')).toBe(false);
  });

  test('does not start without the files that have the topics from before its upgrade', async () => {
    const life = await upgraded();
    life.scene.kill(ANN);
    for (const path of filesOf(life, ANN, '/topics-')) life.world.disks[ANN].point(path, undefined);
    await expect(life.restart(ANN)).rejects.toMatchObject({
      code: 'ERR_STORAGE_CORRUPT',
      message: expect.stringContaining('"topics-0"'),
    });
  });
});

test.each(['cluster', 'group'])(
  'a member of a %s can go back to 0.11.0 until a segment of its log counts files of decisions',
  async (kind) => {
    const life = await open({ kind });
    await life.agreeOnMany(ALL, 'first', KEPT - 1, true);
    await life.restart(ANN, old);
    expect(await life.agree([ANN], 'first 0', false)).toEqual([1]);
    await life.restart(ANN);
    await outlastLog(life, ALL);
    await expect(life.restart(ANN, old)).rejects.toMatchObject({
      code: 'ERR_DATA_DIR',
      message: expect.stringContaining('format version 8'),
    });
  },
);
