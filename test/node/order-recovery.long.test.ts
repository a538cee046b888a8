// The order resumes after a bad period. `npm run lab -- periods` plays random histories of the same kind.
import { describe, expect, test } from 'vitest';
import { frameBytesMax } from '../../src/base/codec/message-codec.ts';
import { LIMITS_DEFAULT } from '../../src/base/committee/limits.ts';
import { failRounds, stagger } from '../../src/campaigns/periods/hostile.ts';
import { blockStream, CONDUCTS } from '../../src/campaigns/periods/liars.ts';
import { Scene } from '../../src/campaigns/periods/scene.ts';
import { TotalOrder } from '../../src/protocol/order/total-order.ts';
import { FULL_SIZE, variants } from '../kit/runs.ts';

const SIZES = [4, 5, 6, 7, 10];

function conduct(scene: Scene, name: keyof typeof CONDUCTS): void {
  for (const liar of scene.liars) CONDUCTS[name](scene, liar);
}

/** Links fail until members pause this long between marks, and until the next round is a liar's. */
async function withFullBacklogs(n: number, pauseMsMin: number) {
  const scene = await Scene.open({ kind: 'cluster', n, limits: { window: 4 } });
  conduct(scene, 'silent');
  const last = await failRounds(
    scene,
    ({ round, pauseMs }) => pauseMs >= pauseMsMin && (round + 1) % n === 0,
  );
  expect(scene.view(scene.correct[0]).decided).toBe(0);
  return { scene, pauseMs: last.pauseMs };
}

/** How long the old messages and a new one of each member take, if members pause at different times and liars end rounds early. */
async function recoveryFromPause(n: number, pauseMsMin: number, withinMs: number): Promise<number> {
  const { scene, pauseMs } = await withFullBacklogs(n, pauseMsMin);
  const shares = scene.ids.map((id) => (id % 2 === 0 ? 0 : id === 1 ? 0.8 : 0.9));
  await stagger(scene, pauseMs, shares);
  conduct(scene, 'absent leader');
  scene.send(scene.correct);
  return scene.timeToOrder(2 * scene.correct.length, withinMs);
}

describe('after links have failed at the start of each round', () => {
  test.each(variants(SIZES))('silent leaders hold up %i members only for the usual timeout', async (n) => {
    const scene = await Scene.open({ kind: 'cluster', n });
    conduct(scene, 'silent');
    await failRounds(scene, ({ round }) => round >= 14 * (scene.liars.length + 1) && (round + 1) % n === 0);
    expect(scene.view(scene.correct[0]).decided).toBe(0);
    scene.setLinks(true);
    expect(await scene.timeToOrder(scene.correct.length, 10_000)).toBeLessThan(10_000);
  });

  test.each(variants([4, 5, 6, 7]))('%i members with full backlogs order within a few pauses', async (n) => {
    // One for each leader. Marks have taken up to a pause, so each silent leader may cost 2.5 more.
    const withinMs = (n + 2.5 * Math.floor((n - 1) / 3)) * 3_200;
    expect(await recoveryFromPause(n, 3_000, withinMs)).toBeLessThan(withinMs);
  });

  // CI runs the test above in its place.
  test('for hours, four members order within ten minutes', { skip: !FULL_SIZE }, async () => {
    expect(await recoveryFromPause(4, 200_000, 600_000)).toBeLessThan(600_000);
  });

  test('liars get at most two marks in each pause from a member, however fast they end rounds', async () => {
    const { scene, pauseMs } = await withFullBacklogs(7, 700);
    const marks = scene.ids.map(() => 0);
    for (const id of scene.correct)
      scene.voices.set(id, (mark) => {
        marks[id] += 1;
        // Nobody supports a proposal, so the backlogs stay full.
        scene.say(id, { round: mark.round, seen: scene.ids.map(() => 0) });
      });
    conduct(scene, 'invalid leader');
    scene.setLinks(true);
    await scene.world.pass(20 * pauseMs);
    expect(scene.view(scene.correct[0]).decided).toBe(0);
    expect(Math.max(...marks)).toBeGreaterThan(10);
    expect(Math.max(...marks)).toBeLessThanOrEqual(2 * 20);
  });
});

test.each(variants([4, 7]))(
  'liars cannot keep the timeout of %i members too short for slow links',
  async (n) => {
    const scene = await Scene.open({ kind: 'cluster', n });
    const { correct, liars } = scene;
    for (let count = 1; count <= 20; count += 1) {
      scene.send([correct[count % correct.length]]);
      await scene.timeToOrder(count, 10_000);
    }
    conduct(scene, 'invalid leader');
    // Only proposals are slow, so that members measure nothing that would lengthen their timeout.
    for (const id of correct)
      scene.voices.set(id, (mark) => {
        if (scene.order(id).leader(mark.round) !== id) scene.say(id, mark);
        else scene.world.after(2_000, () => scene.marked[id] === mark.round && scene.say(id, mark));
      });
    const before = scene.view(correct[0]).round;
    scene.send([correct[0]]);
    expect(await scene.timeToOrder(21, 120_000)).toBeLessThan(120_000);
    expect(scene.view(correct[0]).round - before).toBeGreaterThan(4 * (liars.length + 1));
  },
);

describe("a liar's stream behind a blocked mark", () => {
  async function idle(options) {
    const scene = await Scene.open(options);
    scene.send([scene.correct[0]]);
    await scene.timeToOrder(1, 10_000);
    await scene.world.pass(1_000);
    conduct(scene, 'silent');
    const [[liar], [witness]] = [scene.liars, scene.correct];
    return { scene, liar, witness, round: scene.view(witness).round };
  }

  test.each([{ kind: 'group', n: 4 }, ...variants(SIZES).map((n) => ({ kind: 'cluster', n }))])(
    'has its message ordered, and then rounds end: %j',
    async (options) => {
      const { scene, liar, witness, round } = await idle(options);
      for (let ahead = 1; ahead <= 8; ahead += 1) await blockStream(scene, liar, ahead);
      expect(scene.order(witness).isBlocked(liar)).toBe(true);
      scene.send([liar]);
      expect(await scene.timeToOrder(2, 10_000)).toBeLessThan(10_000);
      await scene.world.pass(10_000);
      expect(scene.view(witness).round - round).toBeLessThanOrEqual(2 * 8);
    },
  );

  test.each(['group', 'cluster'])('starts no round in a %s if it has no message', async (kind) => {
    const { scene, liar, witness, round } = await idle({ kind, n: 4 });
    await blockStream(scene, liar);
    await scene.world.pass(10_000);
    expect(scene.order(witness).isBlocked(liar)).toBe(true);
    expect(scene.view(witness).round).toBe(round);
  });

  test('starts no round in a group with a quota, and holds up no correct sender', async () => {
    const { scene, liar, witness, round } = await idle({
      kind: 'group',
      n: 4,
      group: { quotaBytes: 2 ** 24 },
    });
    await blockStream(scene, liar);
    scene.send([liar]);
    await scene.world.pass(10_000);
    expect(scene.view(witness)).toMatchObject({ round, waiting: 1 });
    scene.send([witness]);
    expect(await scene.timeToOrder(2, 10_000)).toBeLessThan(10_000);
  });
});

describe('the longest delay', () => {
  async function ordersTwice(kind: 'group' | 'cluster', delayMs: number): Promise<boolean> {
    const scene = await Scene.open({ kind, n: 4, liars: [], delayMs });
    // The first message can be ordered without any timeout, since its sender leads the first round.
    for (const count of [1, 2]) {
      scene.send([scene.ids[1]]);
      if ((await scene.timeToOrder(count, 30 * delayMs)) === Infinity) return false;
    }
    return true;
  }

  test('of a group is 5 s, since a new session ends after 10 s of silence', async () => {
    expect([await ordersTwice('group', 5_000), await ordersTwice('group', 6_000)]).toEqual([true, false]);
  });

  test('of the order is a minute, since a proposal must arrive within the longest timeout', async () => {
    expect([await ordersTwice('cluster', 60_000), await ordersTwice('cluster', 70_000)]).toEqual([
      true,
      false,
    ]);
  });
});

describe('a member that has skipped resumes, although a liar has made a checkpoint too long for a frame', () => {
  // The liar's cut suspends members 6 and 0. So after a round that member 0 has led, no further cut follows by itself.
  test.each([
    ['and later cuts have followed', 3],
    ['and its cut has ordered all messages', 0],
  ])('%s', async (_, nextLeader) => {
    const limits = { payloadBytes: 4_096 };
    const backlog = { messages: 1, bytes: Infinity };
    const lengths = [];
    const makeOrder = (options) => {
      const onCut = () => lengths.push(JSON.stringify(order.checkpoint()).length);
      const order = new TotalOrder({ ...options, onCut });
      return order;
    };
    const scene = await Scene.open({ kind: 'cluster', n: 7, liars: [1, 2], limits, backlog, makeOrder });
    const { world, ids } = scene;
    const [witness, late, , , , , skipper] = ids;
    // Proposals are lost in all rounds, and one liar supplies the mark that each round then lacks.
    for (const id of ids)
      scene.voices.set(id, (mark) => void (scene.order(id).leader(mark.round) !== id && scene.say(id, mark)));
    CONDUCTS.silent(scene, late);
    await failRounds(scene, ({ round }) => round >= 240 && (round + 1) % 7 === nextLeader);
    scene.setLinks(true);
    await world.until(() => ids.every((id) => scene.order(id).round % 7 === nextLeader));
    // The next round waits until the member is away, and the liar has proposed for round 64.
    for (const id of ids) CONDUCTS.silent(scene, id);
    scene.member(skipper).kill();
    for (let sent = 0; sent < 4; sent += 1) {
      scene.send([witness]);
      await world.pass(30);
    }
    const { round } = scene.order(witness);
    const mark = async (id, of) => {
      scene.say(id, { round: of, seen: ids.map((sender) => scene.order(id).next(sender) - 1) });
      await world.pass(30);
    };
    await mark(late, 64);
    for (const id of [ids[nextLeader], ids[4], ids[5], ids[3 - nextLeader], ids[2]]) await mark(id, round);
    scene.voices.clear();
    await world.pass(15_000);
    expect(Math.max(...lengths)).toBeGreaterThan(frameBytesMax({ ...LIMITS_DEFAULT, ...limits }));

    conduct(scene, 'silent');
    await scene.start(skipper);
    const hasSkipped = () => scene.view(skipper).waitsFor.some(({ code }) => code === 'checkpoint');
    expect(await world.until(hasSkipped)).toBe(true);
    scene.send([witness]);
    expect(await scene.timeToOrder(10, 60_000)).toBeLessThan(60_000);
    expect(scene.view(skipper).first).toBeGreaterThan(1);
    expect(scene.forks).toEqual(new Set());
  });
});
