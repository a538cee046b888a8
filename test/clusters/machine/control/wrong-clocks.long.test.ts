import { expect, test } from 'vitest';
import { SteadyClock } from '../../../../src/clusters/machine/control/steady-clock.ts';
import { alone, Member, Order } from '../../../kit/executor.ts';
import { Scene } from '../../../kit/scene.ts';

const YEAR_MS = 31_536_000_000;
const CLOCK = { tickMs: 1_000, transact: (_tx, _command, { now }) => now };
const RESETTING = { versions: { 1: CLOCK, 2: { ...CLOCK, resetTime: true } } };

/** Returns the error of the time that is told in each second, given the error of the wall clock in that second. */
function toldErrors(errorsMs) {
  let [nowMs, errorMs] = [0, 0];
  const clock = new SteadyClock({ nowMs: () => nowMs, wallMs: () => 50 * YEAR_MS + nowMs + errorMs });
  return errorsMs.map((nextMs) => {
    nowMs += 1_000;
    errorMs = nextMs;
    return clock.read() - 50 * YEAR_MS - nowMs;
  });
}

const seconds = (count, errorMs) => Array(count).fill(errorMs);

test.each([
  ['a small step at once', [4_000, 4_000], [4_000, 4_000]],
  ['no jump of less than a minute', [...seconds(60, YEAR_MS), 0], seconds(61, 0)],
  ['a jump that lasts', seconds(62, YEAR_MS), [...seconds(60, 0), YEAR_MS, YEAR_MS]],
  ['no short jumps that add up', [...seconds(40, YEAR_MS), 0, ...seconds(40, YEAR_MS)], seconds(81, 0)],
  ['no jump on top of another', [...seconds(59, 10_000), ...seconds(5, YEAR_MS)], seconds(64, 0)],
  ['a jump back, and the return from it, at once', [-YEAR_MS, 0], [-YEAR_MS, 0]],
])('a member tells %s', (_, errorsMs, expected) => {
  expect(toldErrors(errorsMs)).toEqual(expected);
});

/** Sets the clocks of these members ahead, and returns what corrects them. */
function setAhead(scene, ids, errorMs) {
  const clocks = ids.map((id) => scene.node(id).ports.clock);
  for (const clock of clocks) clock.wallMs = () => scene.nowMs + errorMs;
  return () => setAhead(scene, ids, 0);
}

test('all clocks are a year ahead for three seconds, and the agreed time goes on as it was', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, CLOCK);
  const correct = setAhead(scene, scene.ids, YEAR_MS);
  await scene.pass(3_000);
  expect(Math.abs((await scene.submit(0, 0)) - scene.nowMs)).toBeLessThan(2_000);
  correct();
  await scene.pass(2_000);
  expect(Math.abs((await scene.submit(0, 0)) - scene.nowMs)).toBeLessThan(2_000);
});

test('members that start a year later have that time at once, and `resetTime` brings it back if it was wrong', async () => {
  const scene = await Scene.open();
  const rarely = { ...CLOCK, tickMs: 86_400_000 };
  const restart = async (rules) => {
    await scene.settle(Promise.all(scene.machines.map((machine) => machine.close())));
    await scene.replicate(scene.ids, rules);
    await scene.pass(1_000);
  };
  await restart(rarely);
  const correct = setAhead(scene, scene.ids, YEAR_MS);
  await restart(rarely);
  expect(await scene.submit(0, 0)).toBeGreaterThan(YEAR_MS);
  correct();
  await restart({ versions: { 1: rarely, 2: { ...rarely, resetTime: true } } });
  expect(Math.abs((await scene.submit(0, 0)) - scene.nowMs)).toBeLessThan(3_000);
  await scene.certified(scene.ids);
});

test('a reset forgets the clocks too, and a member that gets the version late has the same entries', async () => {
  const [early, late] = [new Member(RESETTING), new Member(CLOCK)];
  const order = new Order(early, late);
  order.tick(YEAR_MS, 'p1', 'p3');
  const forced = new Member({ ...RESETTING, force: true }).machine.readyMessage(order.epoch);
  for (const name of ['p0', 'p2', 'p3']) order.send(name, forced);
  await late.commit();
  late.open(RESETTING);
  late.migrate();
  expect(order.submit(0).code).toBe('no-time');
  order.tick(YEAR_MS, 'p3');
  order.tick(5_000, 'p0');
  expect(order.submit(0).result).toBe(5_000);
  const [log, other] = await order.seal();
  expect(other).toEqual(log);
});

test('members do not change the version while they differ in `resetTime`', () => {
  const readyWith = (resetTime) => {
    const { order } = alone({ versions: { 1: CLOCK, 2: { ...CLOCK, fingerprint: 'same', resetTime } } });
    return order.machine.readyMessage(order.epoch);
  };
  expect(readyWith(false)).toEqual(readyWith(undefined));
  expect(readyWith(true)).not.toEqual(readyWith(false));
});
