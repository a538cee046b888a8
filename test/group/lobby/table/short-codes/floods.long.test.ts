// What strangers can make a member send, store and compute.
import { expect, test } from 'vitest';
import { commitmentOf } from '../../../../../src/group/lobby/table/short-codes/messages.ts';
import { CodeScene, checksOf, falseKey } from './scene.ts';

/** A stranger knocks with sixteen keys, and leads a round for each as soon as he can. He reveals his nonces if `isFinished`. */
async function besiege(isFinished) {
  const scene = new CodeScene();
  const [anna] = await scene.begin(4);
  scene.listen();
  const knocks = Array.from({ length: 16 }, (_, at) => {
    const key = falseKey(at);
    const subject = scene.subjectAt(anna.storedSitting, { name: 'Eva', publicKey: key.publicKey });
    return { key, subject, nonces: Array.from({ length: 4 }, () => scene.nonce()) };
  });
  async function second({ isKnocking }) {
    for (const { key, subject, nonces } of knocks) {
      if (isKnocking) await scene.door.greet(key, { kind: 'knock', name: 'Eva' });
      const own = scene.heard.find((one) => one.subject === subject && one.place === 0)?.commitment;
      const commitments = [own, ...nonces.map((nonce) => commitmentOf(subject, nonce))];
      if (own !== undefined) await scene.say({ kind: 'round', subject, commitments }, key);
      await scene.say({ kind: 'request', subject, nonces: isFinished ? nonces : [] });
    }
    await scene.pass(1_000);
  }
  async function seconds(count, options) {
    for (let at = 0; at < count; at++) await second(options);
  }
  await seconds(6, { isKnocking: true });
  return { scene, anna, knocks, seconds };
}

test.each([true, false])(
  'a flood costs four attempts and paced traffic (finished: %s)',
  async (isFinished) => {
    const { scene, anna, seconds } = await besiege(isFinished);
    const { bytes } = await scene.trafficOf(anna, () => seconds(10, { isKnocking: true }));
    // The certificates that answer the knocks have a pace of their own.
    expect(bytes).toBeLessThan(2 * 1_200 * 11);
    expect(anna.record.attempts.map(({ digits }) => digits !== undefined)).toEqual(Array(4).fill(isFinished));

    await seconds(12, { isKnocking: false });
    expect(await scene.trafficOf(anna, () => seconds(10, { isKnocking: false }))).toEqual({
      packets: 0,
      bytes: 0,
    });
  },
);

test('commitments for sixteen silent knocks take turns, at 1,200 bytes a second', async () => {
  const scene = new CodeScene();
  await scene.begin(2);
  scene.listen();
  for (let second = 0; second < 10; second++) {
    for (let at = 0; at < 16; at++) await scene.door.greet(falseKey(at), { kind: 'knock', name: 'Eva' });
    await scene.pass(1_000);
  }
  const ofAnna = scene.heard.filter(({ place }) => place === 0);
  expect(new Set(ofAnna.map(({ subject }) => subject)).size).toBe(16);
  expect(ofAnna.length * 132).toBeLessThan(1_200 * 11);
});

test('false nonces are hashed for only a few packets a second', async () => {
  const { scene, anna, knocks, seconds } = await besiege(false);
  const { subject, nonces } = knocks.find((knock) => knock.subject === anna.record.attempts[0].subject);
  await seconds(2, { isKnocking: true });
  for (let count = 0; count < 40; count++)
    await scene.say({ kind: 'reveal', subject, nonces: [scene.nonce()] });
  await scene.say({ kind: 'reveal', subject, nonces });
  await scene.pass(500);
  const hasDigits = () => Object.values(checksOf(anna).knocks).some(({ digits }) => digits);
  expect(hasDigits()).toBe(false);
  await scene.say({ kind: 'reveal', subject, nonces });
  await scene.until(hasDigits, 1_000);
});

test('nobody goes on asking for the digits of the start after a yes to the fingerprint', async () => {
  const scene = new CodeScene();
  const [anna, ...guests] = await scene.meet(4);
  guests.pop().kill();
  await scene.wait(anna.table.start());
  await scene.pass(5_000);
  scene.listen();
  await scene.pass(10_000);
  expect([anna.status.state, scene.heard]).toEqual(['break', []]);
});
