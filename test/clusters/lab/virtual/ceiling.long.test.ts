import { describe, expect, test } from 'vitest';
import { batchBytesMax, encodeBatch } from '../../../../src/base/codec/batch.ts';
import { PayloadHasher } from '../../../../src/base/crypto/digest.ts';
import { markingBy } from '../../../../src/clusters/lab/virtual/false-marks.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { backlogLimits } from '../../../../src/node/engine/backlog/limits.ts';
import { Member } from '../../../../src/protocol/member/member.ts';
import { hearClosing } from '../../../kit/closing-lies.ts';
import { variants } from '../../../kit/runs.ts';
import { LIMITS, Servers } from '../../../kit/virtual-servers.ts';

// Logs cannot shrink while the order stands, nor after an END. Liars try to make them grow then.

const LONG = 8_000;
const nothing = () => undefined;
/** Sends no marks, and holds back none of its own messages. */
const UNBRIDLED = {
  marking: (member) => Object.assign(markingBy(member, nothing), { allow: nothing, closeFrom: nothing }),
};
/** Passes the effects of a member through `bend`. */
function bending(member, bend) {
  for (const name of ['flush', 'handle', 'tick', 'linkUp'])
    member[name] = (...about) => Member.prototype[name].apply(member, about).map(bend);
  return member;
}
const orderedAt = (scene, id) => scene.node(id).status().order.ordered;

/** The order stands: so many correct members are away that the marks of the liars are needed, and those send none. */
async function standing(options = {}, liar = UNBRIDLED) {
  const scene = new Servers(options);
  const { n, f } = scene.cluster.committee;
  const [present, away] = [scene.correct.slice(0, n - f - 1), scene.correct.slice(n - f - 1)];
  await scene.start(present);
  await scene.start(scene.liars, liar);
  const { vouching } = backlogLimits(scene.cluster.committee, scene.cluster.limits);
  return { scene, present, away, vouching, liar: scene.liars[0] };
}

describe('while the order stands', () => {
  test('in version 3 a liar fills the logs', async () => {
    const { scene, liar, vouching } = await standing({ orderVersion: 3 });
    scene.onStep = () => scene.offer(liar, LONG);
    await scene.until(() => scene.logBytes(0) > 5 * vouching.bytes);
  });

  test.each(variants([4, 5, 6, 7, 10], 4))(
    'logs stop growing, also over restarts, and all is ordered once the absent member returns (n=%i)',
    async (n) => {
      const { scene, present, away, liar, vouching } = await standing({ n });
      scene.onStep = () => {
        for (const id of [0, liar]) scene.offer(id, LONG);
      };
      await scene.until(() => scene.instances(0, liar) * LONG >= vouching.bytes);
      await scene.pass(1_000);
      const reached = [scene.instances(0, 0), scene.instances(0, liar)];
      expect(reached[1] * LONG).toBeLessThan(vouching.bytes + 2 * LIMITS.bytesPerSender);
      scene.stop(present);
      await scene.start(present);
      await scene.pass(2_500);
      expect([scene.instances(0, 0), scene.instances(0, liar)]).toEqual(reached);
      expect(scene.node(0).status().order.round).toBe(1);

      scene.onStep = nothing;
      const sent = [0, liar].reduce((sum, id) => sum + scene.node(id).current.member.lastSeq, 0);
      await scene.start(away);
      await scene.until(() => scene.correct.every((id) => orderedAt(scene, id) === sent));
    },
  );

  test('a correct sender that closes gets out the messages that wait', async () => {
    const { scene, present } = await standing();
    const { member } = scene.node(0).current;
    scene.onStep = () => scene.offer(0, LONG);
    await scene.pass(2_000);
    expect(member.pending.messages).toBe(2);
    scene.node(0).current.end(scene.next().digest);
    await scene.until(() =>
      present.every((id) => scene.node(id).current.store.messageCount(0) === member.lastSeq),
    );
  });

  test('instances without messages are limited by their number', async () => {
    const limits = { ...LIMITS, window: 64 };
    const { scene, liar, vouching } = await standing({ limits });
    const { driver, member } = scene.node(liar).current;
    const markOnce = () => {
      member.mark({ round: 1, seen: [0, 0, 0, 99], decided: 0, ordered: 0 });
      return member.flush();
    };
    // Its first mark would count for the round, so one that never fits comes before it.
    driver.call(() => {
      member.mark({ round: 1, seen: [0, 0, 1e6, 0], decided: 0, ordered: 0 });
      return member.flush();
    });
    scene.onStep = () => {
      for (let i = 0; i < 16; i += 1) driver.call(markOnce);
    };
    await scene.until(() => scene.instances(0, liar) >= vouching.instances);
    await scene.pass(2_500);
    expect(scene.instances(0, liar)).toBe(vouching.instances);
  });

  test('a member counts long payloads that it vouched for, although short ones were delivered', async () => {
    const payload = encodeBatch([new Uint8Array(LONG)]);
    const bend = (effect) =>
      effect.kind === 'send' && effect.to === 0 && effect.message.body?.kind === 'initial'
        ? { ...effect, message: { ...effect.message, body: { kind: 'initial', payload } } }
        : effect;
    const participant = (member) => bending(member, bend);
    const { scene, liar, vouching } = await standing({ n: 7 }, { ...UNBRIDLED, participant });
    // One at a time, or the byte budget would keep the long ones out.
    const { member } = scene.node(liar).current;
    scene.onStep = () => member.lastSeq === scene.instances(0, liar) && scene.offer(liar, 1);
    await scene.until(() => scene.instances(0, liar) * LONG > 3 * vouching.bytes);
    expect(scene.logBytes(0)).toBeGreaterThan(vouching.bytes);
    expect(scene.logBytes(0)).toBeLessThan(2 * vouching.bytes);
  });

  test('a liar cannot fill the logs with agreements', async () => {
    const { scene, liar } = await standing();
    const { driver, engine } = scene.node(liar).current;
    engine.agreements.hasRoom = () => true;
    const open = async (from, until) => {
      for (let topic = from; topic < until; topic += 1) {
        engine.agreementRunner.propose(`bit-${topic}`, 1);
        engine.agreementRunner.propose(`value-${topic}`, new Uint8Array(1_024));
      }
      driver.wake();
      await scene.pass(3_000);
      return scene.node(0).current.store.position;
    };
    const before = scene.node(0).current.store.position;
    const filled = await open(0, 10);
    expect(filled).toBeGreaterThan(before);
    expect(await open(10, 40)).toBe(filled);
  });
});

describe.each([
  ['without one order', 0],
  ['with an order that limits nothing', 3],
])('while a member is away and liars vote but conceal their progress, %s', (_, orderVersion) => {
  async function unreported(n, isOwn) {
    const scene = new Servers({ n, orderVersion });
    const { committee, limits, digest } = scene.cluster;
    const [away, ...present] = scene.correct.toReversed();
    const [sender] = scene.liars;
    // They conceal their progress in the liar's stream, or only in that of member 0.
    const conceal = (base, id) => (id === (isOwn ? sender : 0) ? 1 : base);
    const shy = (effect) =>
      effect.message?.kind === 'status'
        ? { ...effect, message: { ...effect.message, bases: effect.message.bases.map(conceal) } }
        : effect;
    await scene.start(present);
    await scene.start(scene.liars, { ...UNBRIDLED, participant: (member) => bending(member, shy) });
    scene.offer(0, 1);
    await scene.pass(200);
    // Members tell the liars nothing beyond the first window, so those speak without hearing.
    const [hasher, payload] = [new PayloadHasher(nativeSha256, digest), encodeBatch([new Uint8Array(LONG)])];
    const say = (from, instance, body) => {
      const message = { kind: 'instance', sender, instance, body };
      scene.node(from).current.driver.call(() => scene.correct.map((to) => ({ kind: 'send', to, message })));
    };
    scene.onStep = () => {
      if (scene.nowMs % 50 > 0 || scene.node(0) === undefined) return;
      const instance = scene.instances(0, sender) + 1;
      say(sender, instance, { kind: 'initial', payload });
      for (const liar of scene.liars)
        say(liar, instance, { kind: 'ready', digest: hasher.digest(sender, instance, payload) });
    };
    return { scene, present, away, vouching: backlogLimits(committee, limits).vouching, liar: sender };
  }

  test.each(
    variants(
      [
        [4, true],
        [4, false],
        [7, true],
        [7, false],
      ],
      2,
    ),
  )('logs stop growing, and streams go on once it returns (n=%i, own stream: %s)', async (n, isOwn) => {
    const { scene, present, away, vouching, liar } = await unreported(n, isOwn);
    const delivered = (id) => scene.node(id).current.store.messageCount(liar);
    await scene.until(() => delivered(0) * LONG >= vouching.bytes - LONG);
    await scene.pass(1_000);
    scene.stop(present);
    await scene.start(present);
    await scene.pass(1_000);
    expect(delivered(0) * LONG).toBeLessThan(vouching.bytes + 2 * LIMITS.bytesPerSender);
    await scene.start([away]);
    await scene.until(() => delivered(0) * LONG > 2 * vouching.bytes, 5_000);
    scene.onStep = nothing;
    await scene.until(() => delivered(away) === delivered(0));
  });
});

describe.each([
  ['without one order', 0],
  ['with one order', 4],
])('after the END, %s', (_, orderVersion) => {
  test.each([
    ['long', LONG],
    ['short', 1],
  ])('restarts do not renew what a liar may send of %s messages', async (_, bytes) => {
    const scene = new Servers({ orderVersion });
    const { correct, liars } = scene;
    const [liar] = liars;
    await scene.start(correct);
    // It never learns of the change, and so goes on.
    await scene.start(liars, UNBRIDLED);
    scene.node(liar).current.member.end = () => [];
    void scene.node(0).changeEpoch(scene.next()).catch(nothing);
    for (const id of correct) hearClosing(scene.node(id), 'closed', liars);
    await scene.until(() => correct.every((id) => scene.node(0).current.member.streams()[id].ended));
    const { driver, member } = scene.node(liar).current;
    scene.onStep = () => member.pending.messages === 0 && driver.submit(new Uint8Array(bytes));
    await scene.pass(2_000);
    const reached = scene.instances(0, liar);
    expect(reached).toBeGreaterThan(0);
    expect(reached * bytes).toBeLessThanOrEqual(
      LIMITS.bytesPerSender + 2 * batchBytesMax(scene.cluster.limits),
    );
    for (let restarts = 0; restarts < 2; restarts += 1) {
      scene.stop(correct);
      await scene.start(correct);
      await scene.pass(2_000);
    }
    expect(scene.instances(0, liar)).toBe(reached);
  });
});
