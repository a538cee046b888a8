import { expect, test } from 'vitest';
import { WIRE_VERSION_CHANNELS, WIRE_VERSION_MAX } from '../../src/base/codec/frame.ts';
import { RevisionTimer } from '../../src/machine/revision-timer.ts';
import { epochOf } from './executor/kit.ts';
import { Scene } from './scene.ts';

const HOUR_MS = 3_600_000;
const WEEK_MS = 168 * HOUR_MS;

const READING = {
  transact(tx, times) {
    for (let i = 0; i < times; i += 1) tx.get([]);
  },
};

const newMemory = () => ({
  revisionWaitSince: undefined,
  setRevisionWaitSince(wallMs) {
    this.revisionWaitSince = wallMs;
  },
});

/** The timer of p0. The last members have these wire versions, and undefined stands for one that was never connected. */
function timerWith(n, f, last, memory = newMemory(), startMs = 0) {
  const epoch = epochOf(n, f);
  const versions = [...Array(n - last.length).fill(WIRE_VERSION_MAX), ...last];
  const wireVersions = new Map(versions.flatMap((version, i) => (i && version ? [[`p${i}`, version]] : [])));
  const warnings = [];
  let nowMs = 0;
  const node = {
    name: 'p0',
    machines: { wireVersions },
    ports: { clock: { nowMs: () => nowMs, wallMs: () => startMs + nowMs } },
    reporter: { warn: ({ message }) => warnings.push(message) },
  };
  const timer = new RevisionTimer(node, 'state', memory);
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

test('a restart keeps the long wait, unless more than f members went back or the clock did', () => {
  const OLD = WIRE_VERSION_CHANNELS;
  const restarted = (startMs, last) => {
    const memory = newMemory();
    [0, HOUR_MS].map(timerWith(4, 1, [OLD], memory, WEEK_MS).isDueAt);
    const { isDueAt, wireVersions } = timerWith(4, 1, last, memory, startMs);
    isDueAt(0);
    wireVersions.set('p1', WIRE_VERSION_MAX).set('p2', WIRE_VERSION_MAX);
    const withoutLast = isDueAt(0);
    wireVersions.set('p3', OLD);
    return [withoutLast, ...[HOUR_MS - 1, HOUR_MS, WEEK_MS].map(isDueAt)];
  };
  const nobody = [undefined, undefined, undefined];
  expect(restarted(2 * WEEK_MS - HOUR_MS, nobody)).toEqual([false, false, true, true]);
  expect(restarted(2 * WEEK_MS - HOUR_MS, [OLD, OLD])).toEqual([false, false, false, true]);
  expect(restarted(0, nobody)).toEqual([false, false, false, true]);
});

test('the start of the wait is saved with the state', async () => {
  const scene = await Scene.open();
  const start = async (aheadMs) => {
    for (const id of scene.correct) {
      const { machines, ports } = scene.node(id);
      const { wireVersions } = machines;
      wireVersions.set('p3', WIRE_VERSION_CHANNELS);
      wireVersions.set = (name, version) =>
        name === 'p3' ? wireVersions : Map.prototype.set.call(wireVersions, name, version);
      const { wallMs } = ports.clock;
      ports.clock.wallMs = () => wallMs() + aheadMs;
    }
    await scene.replicate(scene.correct, READING);
    await scene.sync(scene.correct);
  };
  await start(0);
  await scene.pass(1_000);
  // Ten minutes pass at once: running through them would take seconds.
  for (const id of scene.correct) {
    const { clock } = scene.node(id).ports;
    const { nowMs } = clock;
    clock.nowMs = () => nowMs() + 600_000;
  }
  await scene.pass(1_000);
  await scene.submit(0, 200_001);
  await scene.stop(scene.correct);
  await scene.start(scene.correct);
  await start(WEEK_MS);
  await scene.pass(1_000);
  await expect(scene.submit(0, 200_001)).rejects.toMatchObject({ code: 'exception' });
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
  await scene.pass(1_000);
  await expect(scene.submit(0, 200_001)).rejects.toMatchObject({ code: 'exception' });
  await scene.certified(scene.ids);
});
