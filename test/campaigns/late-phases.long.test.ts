// Whole members in an agreement that a scheduler has driven beyond phase 32.
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { beforeAll, describe, expect, test } from 'vitest';
import { encodeStep, LocalScheduler } from '../../src/campaigns/stalls/local-scheduler.ts';
import { Scene, TOPIC } from '../../src/campaigns/stalls/scene.ts';
import { FULL_SIZE } from '../kit/runs.ts';
import { buildOf } from '../released/checkout.mjs';
import { RELEASES } from '../released/releases.mjs';

const range = (first, count) => Array.from({ length: count }, (_, at) => first + at);
const SHORT_LOG = { shrink: (plan) => ({ ...plan, retentionBytes: 2 ** 18 }) };
const segmentsOf = (scene, id) => [...scene.world.disks[id].names].filter(([name]) => name.includes('/log-'));

async function stalled(options, phases, more = {}) {
  const scene = await Scene.open({ kind: 'group', form: 'bit', n: 4, seed: 1, ...options });
  const scheduler = new LocalScheduler(scene);
  scene.isLucky = true;
  expect(await scheduler.stall(phases, more)).toBe(true);
  return { scene, scheduler };
}

async function restartAndCall(scene, ids, build?) {
  for (const id of ids) if (scene.isRunning(id)) scene.kill(id);
  for (const id of ids) {
    await scene.start(id, build);
    scene.call(id);
  }
}

/** Counts the messages of agreements that one member sends to another. */
function countSent(scene, sender, recipient) {
  const { passes } = scene;
  const counter = { count: 0 };
  scene.passes = (from, to, message) => {
    if (from === sender && to === recipient) counter.count += 1;
    return passes(from, to, message);
  };
  return counter;
}

test.each([
  { kind: 'group', form: 'bit', n: 4 },
  { kind: 'cluster', form: 'value', n: 4 },
  { kind: 'cluster', form: 'bit', n: 7, absent: [6] },
])('members hold no more as phases pass, and restarted and new ones decide there: %j', async (options) => {
  const last = FULL_SIZE ? 500 : 60;
  const { scene, scheduler } = await stalled(options, 45);
  const early = scene.votes(scene.first);
  expect(await scheduler.stall(last)).toBe(true);
  expect(scene.votes(scene.first)).toBe(early);

  const sent = countSent(scene, scene.first, options.n - 1);
  for (const id of scene.present) scene.kill(id);
  scheduler.letGo();
  await restartAndCall(scene, scene.correct);
  expect(await scene.verdict()).toEqual([]);
  const votesOfPhase = 6 * options.n + 3;
  expect(sent.count).toBeLessThan(32 * votesOfPhase);
});

test('a liar alone moves no window, and costs a bounded number of votes and messages', async () => {
  const { scene, scheduler } = await stalled({ kind: 'cluster' }, 40);
  const sent = countSent(scene, 1, 0);
  const initial = (phase, step = 1, value = 0) =>
    encodeStep({ kind: 'initial', round: 3 * (phase - 1) + step - 1, sender: 0, value });
  const send = (bodies) => scheduler.inject(0, 1, ...bodies);
  async function expectCost(votes, messages, attack) {
    const before = { votes: scene.votes(1), sent: sent.count };
    attack();
    await scene.world.pass(100);
    expect(scene.votes(1) - before.votes).toBeLessThanOrEqual(votes);
    expect(sent.count - before.sent).toBeLessThanOrEqual(messages);
    expect(scene.view(1).phase).toBe(41);
  }
  const WINDOW = 6 * 27;
  await expectCost(0, 100 + WINDOW, () => send(range(0, 100).map(() => Uint8Array.of(5, 0xff, 0xff))));
  await expectCost(0, 0, () => send([...range(100, 1_999), 2 ** 50].map((phase) => initial(phase))));
  await expectCost(0, 0, () =>
    send(range(1, 30).flatMap((phase) => [initial(phase), Uint8Array.of(5, 0, phase)])),
  );
  await expectCost(12, 12, () =>
    send(range(41, 100).flatMap((phase) => [1, 2, 3].map((step) => initial(phase, step)))),
  );
  const request = { topic: TOPIC, form: 'bit', body: Uint8Array.of(0) };
  await expectCost(0, WINDOW, () => scene.hand(0, 1, new Array(100).fill(request)));
  const inTopic = (topic) =>
    range(1, 50).map((phase) => ({ topic: `${topic}`, form: 'bit', body: initial(phase) }));
  await expectCost(16, 16, () => scene.hand(0, 1, range(0, 50).flatMap(inTopic)));

  // The vote in phase 44 has removed the phases up to 38 from what a restart restores.
  await restartAndCall(scene, [1]);
  await expectCost(0, 5 * WINDOW, () => send(range(33, 6).map((phase) => initial(phase, 3, 1))));
  scheduler.letGo();
  expect(await scene.verdict()).toEqual([]);
});

test('a member that proposes late is waited for', async () => {
  const { scene, scheduler } = await stalled({ n: 7, absent: [6] }, 33);
  await scene.start(6);
  await scene.world.pass(1_000);
  expect(await scheduler.stall(34)).toBe(true);
  scheduler.letGo();
  await scene.world.pass(15_000);
  scene.call(6);
  expect(await scene.verdict()).toEqual([]);
});

test('a member whose application has no room left gets its answer, and helps', async () => {
  const { scene, scheduler } = await stalled({ kind: 'cluster', n: 7, absent: [6] }, 1, { splits: true });
  scheduler.letGo();
  await scene.start(6);
  for (const topic of range(0, 32)) scene.member(6).agree(`other ${topic}`, true);
  for (const from of [0, 1, 2]) scheduler.inject(from, 6, Uint8Array.of(4, 1));
  await scene.world.pass(100);
  scene.call(6);
  expect(await scene.verdict()).toEqual([]);
});

test.each(['never', 'once, at the start'])(
  'a long stall does not fill the disk of a group that sends messages %s',
  async (when) => {
    const { scene, scheduler } = await stalled({ group: SHORT_LOG }, 1);
    if (when !== 'never') await scene.world.wait(scene.member(1).node.broadcast('hello'));
    // The retention is four segments, which about 130 phases fill. The log is trimmed every ten seconds.
    for (const phases of FULL_SIZE ? [500, 1_000, 1_500] : [250, 500]) {
      expect(await scheduler.stall(phases)).toBe(true);
      await scene.world.pass(21_000);
      expect(segmentsOf(scene, 1).length).toBeLessThanOrEqual(6);
    }
    scheduler.letGo();
    await restartAndCall(scene, scene.correct);
    expect(await scene.verdict()).toEqual([]);
  },
);

describe('the logs of 0.10.0', () => {
  let old: object;
  beforeAll(async () => {
    const folder = await buildOf(RELEASES.find(({ version }) => version === '0.10.0').commit);
    const { resolve } = createRequire(`${folder}/`);
    const load = (name) => import(pathToFileURL(resolve(`./dist/${name}.js`)).href);
    const cluster = ['testing/options', 'testing/process', 'testing/storage', 'virtual-ports/endpoint'];
    const modules = await Promise.all(
      [...cluster.map((name) => `lab/${name}`), 'node/event-reporter', 'host/storage/file-store'].map(load),
    );
    old = Object.assign({}, ...modules, (await load('lab/virtual/group-world')).NODE_CODE);
  });

  test.each(['bit', 'value'])(
    'an agreement on a %s that it has exhausted resumes after the update',
    async (form) => {
      const { scene, scheduler } = await stalled({ form, buildOf: () => old }, 32);
      scheduler.letGo();
      await scene.world.pass(15_000);
      expect([...scene.errors]).toEqual(['"question" was not decided within the limit of 32 phases']);
      scene.errors.clear();

      await restartAndCall(scene, [1, 2, 3]);
      expect(await scene.verdict()).toEqual([]);
    },
  );

  test('members can return to it, and be updated again after it has written a summary with all votes', async () => {
    const retentionBytes = 2 ** 23;
    const { scene, scheduler } = await stalled(
      { group: { shrink: (plan) => ({ ...plan, retentionBytes }) } },
      45,
    );
    expect(segmentsOf(scene, 1).length).toBe(1);
    for (const id of scene.correct) scheduler.dropVotesTo(id);
    await restartAndCall(scene, scene.correct, old);
    scheduler.letGo();
    while (segmentsOf(scene, 1).length === 1)
      await scene.world.wait(scene.member(1).node.broadcast(new Uint8Array(32_768)));
    await restartAndCall(scene, scene.correct);
    scene.errors.clear();
    expect(await scene.verdict()).toEqual([]);
  });
});
