// Groups without an end: src/node/least-age.ts and src/node/engine/backlog/renewing-quota.ts.
import { expect, test } from 'vitest';
import { ask, createMemoryRelay, joinGroup } from '../../src/group.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { collect, troubleOf } from '../kit/groups.ts';
import { alone, LONG } from './invariants/kit.ts';

const KEEP_MS = 60_000;
const DAY_MS = 86_400_000;
const KEEPING = { keeping: { keepMs: KEEP_MS, quotaBytes: 2 ** 20 } };
/** A quota for about ten messages of `SHORT`, which renews in ten seconds. */
const SMALL = { keepMs: 10_000, quotaBytes: 40_000 };
const SHORT = new Uint8Array(1_000);
const keeping = (limits = SMALL) => ({ shrink: (plan) => ({ ...plan, keeping: limits }) });

/** Sends until the member refuses. Returns the error, and how many messages it has accepted. */
async function spend(world, { group }, payload = SHORT) {
  for (let count = 0; ; count += 1) {
    const error = await world.wait(
      group.broadcast(payload).then(
        () => undefined,
        (thrown) => thrown,
      ),
    );
    if (error !== undefined) return { error, count };
  }
}

test.each([
  [{ keepMs: KEEP_MS }, /finite `quotaBytes`/],
  [{ keepMs: KEEP_MS, quotaBytes: 2 ** 20, storage: 'memory' }, /`storage`/],
  [{ keepMs: 60, quotaBytes: 2 ** 20, storage: 'data' }, /`keepMs` must be an integer/],
])('%o is refused', async (options, message) => {
  const { members, keys } = new GroupWorld(4, 1);
  const joining = joinGroup({
    name: 'prices',
    members,
    key: keys[0],
    transport: createMemoryRelay(),
    ...options,
  });
  await expect(joining).rejects.toThrow(message);
});

test('nothing is dropped before `keepMs`, and then it is', async () => {
  const member = await alone(KEEPING);
  await member.fill();
  await member.world.pass(KEEP_MS - 27_000);
  expect(member.hasDropped()).toBe(false);
  await member.world.pass(20_000);
  expect(member.hasDropped()).toBe(true);
});

test('neither a pause nor a jump of the clock makes a message old, or keeps it young', async () => {
  const options = { clockOffsetMs: 0 };
  const member = await alone(KEEPING, options);
  await member.fill();
  for (const days of [3, 400]) {
    options.clockOffsetMs = days * DAY_MS;
    await member.crash();
    await member.world.pass(11_000);
    expect(member.hasDropped()).toBe(false);
  }
  options.clockOffsetMs = -400 * DAY_MS;
  await member.crash();
  await member.world.pass(31_000);
  expect(member.hasDropped()).toBe(true);
});

test('messages age in a crash loop, and are young again if the file of ages is damaged', async () => {
  for (const isLost of [false, true]) {
    const member = await alone(KEEPING);
    await member.fill();
    for (let run = 0; run < 14; run += 1) {
      await member.crash();
      await member.world.pass(2_200);
    }
    expect(member.hasDropped()).toBe(false);
    if (isLost) await member.world.wait(member.parts.node.ports.storage.files.write('ages', 'damaged'));
    await member.crash();
    await member.world.pass(21_000);
    expect(member.hasDropped()).toBe(!isLost);
  }
});

test.each([300, 1_200, 2_200])(
  'a member whose runs last %i ms trims its log, but not early',
  async (runMs) => {
    const keepMs = 4_000;
    const member = await alone({ keeping: { keepMs, quotaBytes: 2 ** 20 } });
    const startMs = member.world.nowMs;
    for (let sent = 0; sent < 30; sent += 1) await member.send(LONG);
    for (let ranMs = 0; ranMs < 4 * keepMs && !member.hasDropped(); ranMs += runMs) {
      await member.crash();
      await member.world.pass(runMs);
    }
    expect(member.hasDropped()).toBe(true);
    expect(member.world.nowMs - startMs).toBeGreaterThan(keepMs);
  },
);

test('a slow consumer is warned, and has its grace on top of the young messages', async () => {
  const member = await alone({ ...KEEPING, retentionBytes: 200_000 });
  const trouble = troubleOf(member.group);
  await member.send('first');
  await member.world.wait(
    (await member.world.wait(member.group.deliveries({ consumer: 'books' }).next())).value.ack(),
  );
  for (let sent = 0; sent < 70; sent += 1) {
    await member.send(LONG.subarray(0, 8_000));
    await member.world.pass(2_500);
  }
  expect(trouble.map(({ code }) => code).slice(0, 2)).toEqual(['consumer-slow', 'consumer-lost']);
});

test('a sender that is too fast is warned and delayed, and loses nothing, also across its restart', async () => {
  const world = new GroupWorld(4, 1);
  const [anna, ben] = await world.startAll(keeping());
  const [read, ownTrouble, trouble] = [
    collect(ben.group.deliveries()),
    troubleOf(anna.group),
    troubleOf(ben.group),
  ];
  const first = await spend(world, anna);
  expect(first.error).toMatchObject({ code: 'ERR_BACKLOG_FULL', retryable: true, definite: true });
  await world.pass(500);
  expect(ownTrouble).toMatchObject([{ code: 'quota-near' }]);
  anna.kill();
  const again = await world.start(0, keeping());
  const second = await spend(world, again);
  await world.pass(2_000);
  expect(read.texts.length).toBeLessThan(first.count + second.count);
  expect(ben.group.status().quota.exhausted).toEqual(['p00']);
  await world.pass(2 * SMALL.keepMs);
  expect(read.texts).toHaveLength(first.count + second.count);
  expect(again.group.status()).toMatchObject({ reasons: [], quota: { leftBytes: SMALL.quotaBytes } });
  expect(trouble.filter(({ kind }) => kind !== 'peer:disconnect')).toEqual([]);
});

test('a burst is accepted only about as far as the peers admit it', async () => {
  const world = new GroupWorld(4, 1);
  const [anna, ben] = await world.startAll({ ...keeping({ ...SMALL, keepMs: DAY_MS }), payloadBytes: 1_024 });
  const calls = await world.wait(
    Promise.allSettled(Array.from({ length: 30 }, () => anna.group.broadcast(SHORT))),
  );
  await world.pass(1_000);
  const accepted = calls.filter(({ status }) => status === 'fulfilled').length;
  expect(accepted - ben.parts.node.store.messageCount(0)).toBeLessThanOrEqual(1);
});

test('restarts of its peers give a liar no new room', async () => {
  const world = new GroupWorld(4, 1);
  const options = keeping({ keepMs: DAY_MS, quotaBytes: SMALL.quotaBytes });
  const correct = [
    await world.start(0, options),
    await world.start(1, options),
    await world.start(2, options),
  ];
  const liar = await world.start(3, { disk: 'memory' });
  for (let sent = 0; sent < 40; sent += 1) await world.wait(liar.group.broadcast(SHORT));
  await world.pass(1_000);
  const delivered = () => correct[0].parts.node.store.messageCount(3);
  const before = delivered();
  expect(before).toBeGreaterThan(5);
  expect(before).toBeLessThan(40);
  for (const id of [0, 1, 2]) {
    correct[id].kill();
    correct[id] = await world.start(id, options);
  }
  await world.pass(5_000);
  expect(delivered()).toBe(before);
});

test('an instance that is longer than the quota is saved up for', async () => {
  const world = new GroupWorld(4, 1);
  const peers = [await world.start(1, keeping()), await world.start(2, keeping())];
  await expect(peers[0].group.broadcast(new Uint8Array(60_000))).rejects.toMatchObject({
    code: 'ERR_PAYLOAD_TOO_LARGE',
  });
  await world.wait((await world.start(0)).group.broadcast(new Uint8Array(60_000)));
  const isDelivered = () => peers[0].parts.node.store.messageCount(0) === 1;
  expect(await world.until(isDelivered, 3_000)).toBe(false);
  expect(await world.until(isDelivered, 10_000)).toBe(true);
});

test('`agree`, `ask` and `random` finish while every application has used up its quota', async () => {
  const world = new GroupWorld(4, 1);
  const all = await world.startAll(keeping());
  for (const member of all) await spend(world, member);
  const onChange = ({ answer }) => void answer?.('yes');
  const results = await world.wait(
    Promise.all(
      all.map(({ group }) =>
        Promise.all([
          group.agree('go', 1).then(({ value }) => value),
          ask(group, 'bid', { timeoutMs: 50_000, onChange }).then(({ answers }) => answers),
          group.random('die'),
        ]),
      ),
    ),
  );
  for (const result of results) expect(result).toEqual(results[0]);
  expect([...results[0][1].values()]).toEqual(['yes', 'yes', 'yes', 'yes']);
});

test('a stored group adopts `keepMs` one member at a time', async () => {
  const world = new GroupWorld(4, 1);
  const all = await world.startAll({ quotaBytes: 2 ** 20 });
  for (const id of all.keys()) {
    await world.wait(all[id].group.close());
    all[id] = await world.start(id, { quotaBytes: 2 ** 20, keepMs: KEEP_MS });
    await world.wait(all[id].group.broadcast('back', { waitFor: 'ordered' }));
    if (id === 0) expect(all[0].group.status().reasons).toContain('p01 has other settings: keepMs');
  }
  const read = collect(all[0].group.ordered());
  await world.pass(2_000);
  expect([read.texts.length, all[0].group.status().reasons]).toEqual([4, []]);
});
