import { expect, test } from 'vitest';
import { WIRE_VERSION_CHANNELS, WIRE_VERSION_MAX } from '../../src/codec/index.ts';
import { RevisionTimer } from '../../src/replica/revision-timer.ts';
import { epochOf } from './machine/kit.ts';
import { Scene } from './scene.ts';

const HOUR_MS = 3_600_000;
const WEEK_MS = 168 * HOUR_MS;

const READING = {
  transact(tx, times) {
    for (let i = 0; i < times; i += 1) tx.get([]);
  },
};

/** The timer of p0. The last members have these wire versions, and undefined stands for one that was never connected. */
function timerWith(n, f, last) {
  const epoch = epochOf(n, f);
  const versions = [...Array(n - last.length).fill(WIRE_VERSION_MAX), ...last];
  const wireVersions = new Map(versions.flatMap((version, i) => (i && version ? [[`p${i}`, version]] : [])));
  const warnings = [];
  let nowMs = 0;
  const node = {
    name: 'p0',
    machines: { wireVersions },
    ports: { clock: { nowMs: () => nowMs } },
    reporter: { warn: ({ message }) => warnings.push(message) },
  };
  const timer = new RevisionTimer(node, 'state');
  const isDueAt = (ms) => {
    nowMs = ms;
    return timer.isDue(epoch);
  };
  return { isDueAt, warnings, wireVersions };
}

test.each([1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f])))(
  'of %i members %i can put off a revision only for a time, and one more for ever',
  (n, f) => {
    const times = [0, HOUR_MS - 1, HOUR_MS, WEEK_MS - 1, WEEK_MS];
    const dueWith = (count, version) => times.map(timerWith(n, f, Array(count).fill(version)).isDueAt);
    expect(dueWith(0)).toEqual([true, true, true, true, true]);
    expect(dueWith(f, undefined)).toEqual([false, false, true, true, true]);
    expect(dueWith(f, WIRE_VERSION_CHANNELS)).toEqual([false, false, false, false, true]);
    expect(dueWith(f + 1, WIRE_VERSION_CHANNELS)).not.toContain(true);
    expect(dueWith(f + 1, undefined)).not.toContain(true);
  },
);

test('the wait for the last member begins when the others are upgraded, and is announced once', () => {
  const { isDueAt, warnings, wireVersions } = timerWith(4, 1, [WIRE_VERSION_CHANNELS, WIRE_VERSION_CHANNELS]);
  isDueAt(0);
  wireVersions.set('p2', WIRE_VERSION_MAX);
  expect([isDueAt(WEEK_MS), warnings.length]).toEqual([false, 0]);
  expect([WEEK_MS + HOUR_MS, 2 * WEEK_MS].map(isDueAt)).toEqual([false, true]);
  expect(warnings).toEqual([expect.stringMatching(/at p3$/)]);
});

test('a new machine has the limits at once, also if a member does not run it, and a late member replays to them', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.correct, READING);
  await scene.sync(scene.correct);
  await expect(scene.submit(0, 200_001)).rejects.toMatchObject({ code: 'exception', definite: true });
  await scene.replicate([3], READING);
  await scene.certified(scene.ids);
});

test('a machine takes up the limits when its last member is upgraded', async () => {
  const scene = await Scene.open();
  const upgradeTo = (version) => {
    for (const id of scene.correct) scene.node(id).machines.wireVersions.set('p3', version);
  };
  upgradeTo(WIRE_VERSION_CHANNELS);
  await scene.replicate(scene.ids, READING);
  await scene.sync();
  await scene.submit(0, 200_001);
  upgradeTo(WIRE_VERSION_MAX);
  await scene.run(1_000);
  await expect(scene.submit(0, 200_001)).rejects.toMatchObject({ code: 'exception' });
  await scene.certified(scene.ids);
});
