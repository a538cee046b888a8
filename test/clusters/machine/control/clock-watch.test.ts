import { expect, test } from 'vitest';
import { machineFinding } from '../../../../src/cli/doctor/machines.ts';
import { ClockWatch } from '../../../../src/clusters/machine/control/clock-watch.ts';
import { MACHINES } from '../../../../src/clusters/server/metrics/machines.ts';
import { epochOf } from '../../../kit/executor.ts';
import { Scene } from '../../../kit/scene.ts';

const HOUR = 3_600_000;

/** The watch of p0. `tick` lets a second pass, in which each member tells the true time plus its error. */
function watched(n = 4, f = 1) {
  const epoch = epochOf(n, f);
  const machine = { clocks: new Map(), now: 0, tickMs: 1_000 };
  const errors = {};
  let trueMs = 100 * HOUR;
  const watch = new ClockWatch('p0', { nowMs: () => trueMs, wallMs: () => trueMs + (errors.p0 ?? 0) });
  const tick = (times = 1, speakers = epoch.names) => {
    for (let i = 0; i < times; i += 1) {
      trueMs += 1_000;
      for (const name of speakers) machine.clocks.set(name, trueMs + (errors[name] ?? 0));
      machine.now = Math.max(machine.now, [...machine.clocks.values()].sort((a, b) => b - a)[f]);
      watch.observe(machine);
    }
    return watch.findings(epoch).map(({ code, members }) => [code, ...members].join(' '));
  };
  return { epoch, errors, tick, watch };
}

test.each([1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f])))(
  'of %i members %i liars are named, and cannot shift the blame',
  (n, f) => {
    for (const errorMs of [HOUR, -HOUR]) {
      const { epoch, errors, tick } = watched(n, f);
      const liars = epoch.names.slice(-f);
      for (const name of liars) errors[name] = errorMs;
      expect(tick(3)).toEqual(liars.map((name) => `clock ${name}`));
    }
  },
);

test.each([HOUR, -HOUR])('a member whose own clock is off by %i ms names itself', (errorMs) => {
  const { errors, tick } = watched();
  errors.p0 = errorMs;
  expect(tick(3)).toEqual(['clock p0']);
  errors.p0 = 0;
  expect(tick(0)).toEqual([]);
});

test('a member that is away, a late tick and the ticks of a catch-up are no wrong clock', () => {
  const { errors, tick } = watched();
  tick();
  expect(tick(100, ['p0', 'p1', 'p2'])).toEqual([]);
  errors.p3 = -90_000;
  expect(tick()).toEqual([]);
  for (let lateMs = 80_000; lateMs >= 0; lateMs -= 10_000) {
    errors.p3 = -lateMs;
    expect(tick()).toEqual([]);
  }
});

test('after a standstill of the cluster, a stored tick and one that was on its way are no wrong clock', () => {
  const { errors, tick } = watched();
  errors.p3 = -HOUR;
  expect(tick(2)).toEqual([]);
  errors.p3 = 0;
  expect(tick()).toEqual([]);
});

test('an agreed time that is ahead, or that too few members move, is reported', () => {
  const { errors, tick } = watched();
  tick();
  expect(tick(12, ['p0'])).toEqual([]);
  expect(tick(1, ['p0'])).toEqual(['standstill']);
  expect(tick()).toEqual([]);
  Object.assign(errors, { p1: HOUR, p2: HOUR });
  tick();
  Object.assign(errors, { p1: 0, p2: 0 });
  expect(tick()).toEqual(['standstill']);
});

test('a clock that flips between right and wrong is logged once', () => {
  const { epoch, errors, tick, watch } = watched();
  const logged = [HOUR, 0, HOUR, 0, HOUR].flatMap((errorMs) => {
    errors.p3 = errorMs;
    tick();
    return watch.warnings(epoch);
  });
  expect(logged).toMatchObject([
    { code: 'machine-clock', message: expect.stringContaining('p3 is 60 min ahead') },
  ]);
});

test('status, doctor, log and metrics name a wrong clock and a failing `onTick`, and the machine stays ready', async () => {
  const scene = await Scene.open();
  const logged = [];
  scene.node(0).addEventListener('warning', ({ detail }) => logged.push(detail.code));
  const rules = {
    transact: (tx, isBroken) => tx.put(['broken'], isBroken),
    onTick(tx) {
      if (tx.get(['broken'])) throw new Error('a bad entry');
    },
  };
  await scene.replicate(scene.ids, rules);
  await scene.submit(0, false);
  expect(scene.status(0)).toMatchObject({ waitsFor: [], now: expect.any(Number) });
  const { clock } = scene.node(3).ports;
  const { wallMs } = clock;
  clock.wallMs = () => wallMs() + 5 * HOUR;
  // A machine that runs would hold back the jump for a minute.
  await scene.settle(scene.machines[3].close());
  await scene.replicate([3], rules);
  await scene.submit(0, true);
  await scene.pass(3_000);
  const status = scene.status(0);
  expect(status).toMatchObject({
    ready: true,
    waitsFor: [{ code: 'tick' }, { code: 'clock', members: ['p3'] }],
  });
  expect(machineFinding(status)).toMatchObject({
    level: 'warn',
    message: expect.stringMatching(/threw in its last \d calls: a bad entry\n.*p3 is 5 h ahead/),
  });
  expect(logged).toContain('machine-clock');
  const read = (metric) =>
    MACHINES.find(({ name }) => name === metric).read({ status: { machines: [status] } });
  expect(read('quorumcast_machine_waiting')[1].labels).toMatchObject({ reason: 'clock', member: 'p3' });
  expect(read('quorumcast_machine_agreed_time_seconds')).toMatchObject([{ value: status.now / 1_000 }]);

  clock.wallMs = wallMs;
  await scene.submit(0, false);
  await scene.pass(3_000);
  expect(scene.status(0).waitsFor).toEqual([]);
});
