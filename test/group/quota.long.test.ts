// What one member can do to the storage of the others, with and without the option `quotaBytes`, in virtual time.
import { describe, expect, test } from 'vitest';
import { HOARDERS } from '../../src/campaigns/groups/hoarders.ts';
import { markingBy } from '../../src/clusters/lab/virtual/false-marks.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { roundBytes } from '../../src/node/engine/backlog/vote-bytes.ts';
import { collect, storageOf, troubleOf } from '../kit/groups.ts';
import { variants } from '../kit/runs.ts';

const MIB = 2 ** 20;
/** Room for 20 single moves among four. */
const SMALL_BYTES = 20 * (roundBytes(4) + 100);
const SMALL = { shrink: (plan) => ({ ...plan, quotaBytes: SMALL_BYTES }) };
const send = (world, { group }, payload = 'move') =>
  world.wait(group.broadcast(payload, { waitFor: 'ordered' }));

test('a flood of private messages ends at its quota, and erases nothing for a member that is away or reloads', async () => {
  const options = { quotaBytes: 2 * MIB, retentionBytes: 8 * MIB };
  const world = new GroupWorld(4, 1);
  const correct = [
    await world.start(0, options),
    await world.start(1, options),
    await world.start(2, options),
  ];
  const liar = await world.start(3, { disk: 'memory' });
  await world.wait(correct[0].group.sendPrivate('p02', 'your share'));
  await send(world, correct[0]);
  await world.wait(correct[2].group.close());
  for (let count = 0; count < 12; count += 1)
    void liar.group.sendPrivate('p03', new Uint8Array(MIB - 10_000)).catch(() => {});
  await world.pass(3_000);
  expect(correct[0].group.status().reasons).toEqual(
    expect.arrayContaining([
      'p03 has other settings: quotaBytes',
      'p03 has used up its quota: its messages are refused',
    ]),
  );

  correct[1].kill();
  const again = [await world.start(1, options), await world.start(2, options)];
  await send(world, again[1], 'back');
  await world.pass(3_000);
  const reads = [again[0].group.ordered(), again[1].group.ordered(), again[1].group.privateMessages()].map(
    collect,
  );
  await world.pass(100);
  expect(reads.map(({ texts }) => texts)).toEqual([
    ['p00: move', 'p02: back'],
    ['p00: move', 'p02: back'],
    ['p00: your share'],
  ]);
  for (const { parts } of again) expect(parts.node.store.messageCount(3)).toBe(2);
});

test.each(['short-messages', 'empty-rounds', 'invalid-batches', 'early-end', 'proposals'])(
  'a liar that goes on with %s stops adding to the log, and the others still order',
  async (name) => {
    const world = new GroupWorld(4, 2);
    const correct = [await world.start(0, SMALL), await world.start(1, SMALL), await world.start(2, SMALL)];
    const liar = await world.start(3, { disk: 'memory', hooks: () => HOARDERS[name].hooks });
    await world.until(() => liar.group.status().state === 'ready');
    const more = HOARDERS[name].begin(liar.parts, world.prng);
    const recordsAfter = async (times) => {
      for (let count = 0; count < times; count += 1) {
        more();
        await world.pass(30);
      }
      return correct[0].parts.node.store.position;
    };
    expect(await recordsAfter(60)).toBe(await recordsAfter(30));
    await send(world, correct[0]);
    expect(correct[0].parts.node.member.streams()[3].ends).toEqual([]);
  },
);

describe('marks without messages', () => {
  /** Starts a group whose last f members send only the marks that the test gives them. */
  async function withMarkers(n, options) {
    const world = new GroupWorld(n, 10);
    const [correct, markers] = [[], []];
    for (let id = 0; id < n; id += 1) {
      const hooks = () => ({ marking: (honest) => markingBy(honest, () => {}) });
      if (id < n - Math.floor((n - 1) / 3))
        correct.push(await world.start(id, { ...options, disk: 'memory' }));
      else {
        const { parts } = await world.start(id, { disk: 'memory', hooks });
        markers.push((round, seen) => {
          parts.node.member.mark({
            round,
            seen: new Array(n).fill(seen),
            expected: [],
            decided: 0,
            ordered: 0,
          });
          parts.node.driver.wake();
          return world.pass(1);
        });
      }
    }
    await world.pass(500);
    const round = () => correct[0].parts.node.current.orderer.view().round;
    // The first mark blocks its stream for eight rounds, and the others pile up behind it.
    for (const mark of markers) {
      await mark(round() + 8, 1e6);
      for (let count = 1; count < 32; count += 1) await mark(1, 0);
    }
    await world.pass(3_000);
    return { world, correct, round };
  }

  test.each(variants([4, 5, 6, 7, 10]))('start no round among %i members with a quota', async (n) => {
    const { world, correct, round } = await withMarkers(n, { quotaBytes: MIB });
    expect(round()).toBe(1);
    expect(correct[0].parts.quota.usedBytes(n - 1)).toBeGreaterThan(20 * roundBytes(n));
    await send(world, correct[0]);
  });

  test('start rounds without a quota, so that the log can be trimmed', async () => {
    const { round } = await withMarkers(4, {});
    expect(round()).toBeGreaterThan(8);
  });
});

describe('the end of a quota', () => {
  const quotaOf = ({ group }) => group.status().quota;

  test('is announced once, while a draw and a vote still fit', async () => {
    const world = new GroupWorld(4, 11);
    // A draw reserves room for its worst case, which a quarter of this holds.
    const quotaBytes = 2 * SMALL_BYTES;
    const all = await world.startAll({ shrink: (plan) => ({ ...plan, quotaBytes }), disk: 'memory' });
    const warnings = all.map(({ group }) => troubleOf(group));
    expect(quotaOf(all[0])).toEqual({ totalBytes: quotaBytes, leftBytes: quotaBytes, exhausted: [] });
    for (let count = 0; count < 30; count += 1) await send(world, all[0]);
    expect(warnings[0]).toEqual([]);
    expect(quotaOf(all[1]).exhausted).toEqual([]);
    await send(world, all[0]);
    expect(warnings[0]).toMatchObject([
      { code: 'quota-near', message: 'this member has used 76 % of its quota' },
    ]);
    expect(all[0].group.status().reasons).toEqual([warnings[0][0].message]);

    await world.wait(Promise.all(all.map(({ group }) => group.random('roll'))));
    await send(world, all[0], 'vote');
    expect(quotaOf(all[1]).exhausted).toEqual(['p00']);
    expect(warnings.map(({ length }) => length)).toEqual([1, 0, 0, 0]);
  });

  test('is announced to a member that has room, once more than f others are near it', async () => {
    const world = new GroupWorld(4, 12);
    const all = await world.startAll({ ...SMALL, disk: 'memory' });
    const warnings = troubleOf(all[0].group);
    for (const id of [2, 3]) {
      expect(warnings).toEqual([]);
      await send(world, all[id], new Uint8Array(0.75 * SMALL_BYTES));
      await world.pass(500);
    }
    expect(warnings).toMatchObject([{ code: 'quota-near', message: expect.stringContaining('p02, p03') }]);
  });

  test('is announced for messages that are only accepted, and again after a reload', async () => {
    const world = new GroupWorld(4, 13);
    let anna = await world.start(0, SMALL);
    const before = troubleOf(anna.group);
    await world.wait(anna.group.broadcast(new Uint8Array(0.75 * SMALL_BYTES)));
    await world.pass(1_000);
    const { leftBytes } = quotaOf(anna);
    anna.kill();
    anna = await world.start(0, SMALL);
    const after = troubleOf(anna.group);
    await world.pass(1_000);
    for (const warnings of [before, after]) expect(warnings).toMatchObject([{ code: 'quota-near' }]);
    expect(quotaOf(anna).leftBytes).toBe(leftBytes);
  });

  test('is not reported by a group without a quota', async () => {
    const { group } = await new GroupWorld(1, 14).start(0, { f: 0, disk: 'memory' });
    expect(group.status()).not.toHaveProperty('quota');
  });
});

test.each(variants([4, 5, 6, 7, 12]))('a draw among %i takes three messages on unequal lines', async (n) => {
  const world = new GroupWorld(n, 15);
  const awayMs = (name) => 5 + Math.round((75 * world.names.indexOf(name)) / (n - 1));
  world.relay = ({ from, to, packet }) => world.deliver(to, packet, awayMs(from) + awayMs(to));
  const all = await world.startAll({ quotaBytes: MIB, disk: 'memory' });
  await world.pass(500);
  await world.wait(
    Promise.all([
      all[0].group.broadcast('roll'),
      ...all.map(({ group }) =>
        group
          .ordered()
          .next()
          .then(() => group.random('roll')),
      ),
    ]),
  );
  await world.pass(700);
  expect(all.map(({ parts }, id) => parts.node.member.lastSeq - (id === 0 ? 1 : 0))).toEqual(
    all.map(() => 3),
  );
});

describe('a correct member that has used up its quota', () => {
  test.each(variants([4, 5, 6, 7]))(
    'gets an error, also after a reload, and goes on voting: %i members',
    async (n) => {
      const options = { shrink: (plan) => ({ ...plan, quotaBytes: 8 * (roundBytes(n) + 100) }) };
      const world = new GroupWorld(n, 3);
      const all = [];
      // The order needs the marks of every member that is present.
      for (let id = 0; id < n - Math.floor((n - 1) / 3); id += 1) all.push(await world.start(id, options));
      for (let count = 0; count < 8; count += 1)
        await world.wait(all[0].group.broadcast('move', { idempotencyKey: `${count}`, waitFor: 'ordered' }));
      await world.pass(500);
      const refusal = {
        code: 'ERR_PAYLOAD_TOO_LARGE',
        message: expect.stringContaining('quota'),
        definite: true,
      };
      await expect(send(world, all[0])).rejects.toMatchObject(refusal);
      all[0].kill();
      all[0] = await world.start(0, options);
      await expect(send(world, all[0])).rejects.toMatchObject(refusal);
      expect(await world.wait(all[0].group.broadcast('move', { idempotencyKey: '7' }))).toMatchObject({
        duplicate: true,
      });
      for (let count = 0; count < 8; count += 1) await send(world, all[1]);
      for (const { group } of all)
        expect(group.status().reasons.join()).not.toContain('its messages are refused');
      expect(all[1].group.status().reasons).toContain('p00 has used up its quota');
      for (const { group } of all) expect(group.status().quota.exhausted).toEqual(['p00', 'p01']);
    },
  );

  test('during a draw does not keep trying to reveal its points', async () => {
    const world = new GroupWorld(4, 7);
    const shrink = (plan) => ({
      ...plan,
      quotaBytes: plan.self === 0 ? 5 * roundBytes(4) - 100 : SMALL_BYTES,
    });
    const all = await world.startAll({ shrink, disk: 'memory' });
    const [spent] = all;
    await send(world, spent);
    const { quota, node } = spent.parts;
    const checkNew = quota.checkNew.bind(quota);
    let attempts = 0;
    quota.checkNew = (messages) => {
      attempts += 1;
      // Endless attempts would keep the virtual time from passing.
      if (attempts === 100) spent.kill();
      // The third message reveals. It is told to retry while this one is under way, and is then refused for good.
      if (attempts === 3) node.driver.submit(Uint8Array.of(1));
      // It keeps no reserve, so that the draw can begin.
      checkNew(messages);
    };
    const own = spent.group.random('roll');
    const [drawn] = await world.wait(Promise.all(all.slice(1).map(({ group }) => group.random('roll'))));
    await world.pass(1_000);
    expect(attempts).toBeLessThan(10);
    expect(await world.wait(own)).toEqual(drawn);
  });

  test('by a burst is told to retry, since messages that share a batch cost less', async () => {
    const world = new GroupWorld(4, 4);
    const [anna] = await world.startAll({ ...SMALL, disk: 'memory' });
    const burst = await world.wait(
      Promise.allSettled(Array.from({ length: 30 }, () => anna.group.broadcast('move'))),
    );
    expect(burst.filter(({ status }) => status === 'fulfilled')).toHaveLength(20);
    expect(burst.at(-1).reason).toMatchObject({ code: 'ERR_BACKLOG_FULL', retryable: true });
    await send(world, anna);
  });
});

describe('once the log has been trimmed', () => {
  const LONG = new Uint8Array(12_000);
  /** Room for 20 long messages. The retention is far less, as if agreements had filled it. */
  const quotaBytes = 20 * (roundBytes(4) + LONG.length + 100);
  const TRIMMED = { shrink: (plan) => ({ ...plan, quotaBytes, retentionBytes: 65_536 }) };

  async function trim(world, sender) {
    for (let count = 0; count < 18; count += 1) await send(world, sender, LONG);
    await world.pass(25_000);
  }

  async function reload(world, all, id) {
    all[id].kill();
    all[id] = await world.start(id, TRIMMED);
    expect(all[id].parts.node.store.firstInstance(0)).toBeGreaterThan(1);
  }

  async function expectRoomFor(world, sender, count) {
    for (let sent = 0; sent < count; sent += 1) await send(world, sender, LONG);
    await world.pass(500);
    await expect(send(world, sender, LONG)).rejects.toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE' });
  }

  test('a reload changes neither the rest of the own quota nor that of others', async () => {
    const world = new GroupWorld(4, 8);
    const all = await world.startAll(TRIMMED);
    await trim(world, all[0]);
    const usedBytes = all[1].parts.quota.usedBytes(0);
    for (const id of [0, 1]) await reload(world, all, id);
    await expectRoomFor(world, all[0], 2);
    expect(all[1].parts.quota.usedBytes(0)).toBe((usedBytes / 18) * 20);
  });

  test('a member whose peers have dropped its last message keeps the rest of its quota', async () => {
    const world = new GroupWorld(4, 9);
    const all = await world.startAll(TRIMMED);
    for (let count = 0; count < 17; count += 1) await send(world, all[0], LONG);
    const { arrive } = world;
    world.arrive = (to, packet) => to === 'p00' || arrive(to, packet);
    await world.wait(all[0].group.broadcast(LONG));
    await world.pass(500);
    all[0].kill();
    world.arrive = arrive;
    await trim(world, all[1]);
    all[0] = await world.start(0, TRIMMED);
    await world.pass(10_000);
    expect(all[0].parts.node.store.messageCount(0)).toBe(18);
    await reload(world, all, 0);
    await expectRoomFor(world, all[0], 2);
  });
});

test.each(['memory', 'disk'])(
  'without a quota a warning names the sender before anything is dropped from %s',
  async (storage) => {
    const world = new GroupWorld(4, 5);
    const all = await world.startAll({
      ...storageOf(storage),
      shrink: (plan) => ({ ...plan, retentionBytes: 500_000 }),
    });
    const { store } = all[0].parts.node;
    const warnings = troubleOf(all[0].group);
    await send(world, all[1]);
    while (warnings.length === 0)
      await world.wait(all[3].group.sendPrivate('p03', new Uint8Array(50_000), { waitFor: 'ordered' }));
    expect(store.firstNumber).toBe(1);
    expect(warnings).toMatchObject([
      { code: 'retention-near', message: expect.stringMatching(/p03 has sent 9\d %/) },
    ]);
    expect(all[0].group.status().reasons).toEqual([expect.stringContaining('p03 has sent')]);
  },
);

test.each(variants([4, 7, 16]))(
  'a single move among %i takes about what the quota charges for it',
  async (n) => {
    const world = new GroupWorld(n, 6);
    const all = await world.startAll();
    const writtenBytes = (file) => file.content.whole().findLastIndex((byte) => byte !== 0);
    const logBytes = () =>
      [...world.disks[0].names.values()].reduce((sum, file) => sum + writtenBytes(file), 0);
    const before = logBytes();
    for (let count = 0; count < 10; count += 1) {
      await send(world, all[1]);
      await world.pass(200);
    }
    const ratio = (logBytes() - before) / 10 / roundBytes(n);
    expect(ratio).toBeGreaterThan(0.5);
    expect(ratio).toBeLessThan(1.5);
  },
);
