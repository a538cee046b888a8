import { expect, test } from 'vitest';
import { CHECKS } from '../../../../../src/group/lobby/table/checks.ts';
import { variants } from '../../../../kit/runs.ts';
import { asked, CodeScene, checksOf, digitsAt, knockAt, renew } from './scene.ts';

const SIX_DIGITS = /^\d{6}$/;

test('an evening with a leaver, two latecomers and a new phone takes four codes of six digits', async () => {
  const scene = new CodeScene();
  const aloud = [];
  async function consent(people, expected) {
    await scene.until(() => people.every(({ answer }) => answer));
    for (const one of people) expect(checksOf(one).consent).toEqual(expected);
    for (const one of people) one.answer(true);
  }
  async function admit(name, members) {
    const newcomer = await scene.knockAndCompare(name, members);
    aloud.push(digitsAt(newcomer));
    await scene.approve(members, newcomer);
    await scene.until(() => newcomer.answer && members.every((one) => checksOf(one).arrivals.length > 0));
    expect(checksOf(newcomer)).toMatchObject({
      own: { digits: aloud.at(-1), missing: [] },
      consent: undefined,
    });
    for (const one of members) expect(checksOf(one).arrivals).toEqual([{ name, digits: aloud.at(-1) }]);
    newcomer.answer(true);
    return newcomer;
  }

  const four = await scene.ask(4);
  const [anna, ben, cleo, dan] = four;
  await scene.until(() => four.every(digitsAt));
  aloud.push(...new Set(four.map(digitsAt)));
  for (const one of four) expect(checksOf(one).consent).toBeUndefined();
  for (const one of four) one.answer(true);
  await scene.untilBreak(four);

  await scene.leave(cleo);
  await scene.until(() => dan.answer);
  dan.answer = undefined;
  await dan.reload();
  await consent([anna, ben, dan], { gone: ['Cleo'], come: [], wasUnanimous: false, liarsBefore: 1 });
  const eva = await admit('Eva', [anna, ben, dan]);
  await consent([anna, ben, dan], { gone: [], come: ['Eva'], wasUnanimous: true, liarsBefore: 2 });
  await scene.untilBreak([anna, ben, dan, eva]);
  ben.kill();
  const phone = await admit('Ben', [anna, dan, eva]);
  await scene.untilBreak([anna, phone, dan, eva]);
  const all = [anna, phone, dan, eva, await admit('Cleo', [anna, phone, dan, eva])];
  await scene.untilBreak(all);

  expect(aloud).toEqual(Array(4).fill(expect.stringMatching(SIX_DIGITS)));
  expect(all.map(({ confirms }) => confirms.length)).toEqual([3, 1, 4, 1, 1]);
  await scene.until(() => all.every((one) => checksOf(one).arrivals.length === 0), 1_000);
  scene.expectNothingLogged();
});

test('twelve people, 50 ms apart, have their digits within 5 s, at the start and for a knock', async () => {
  const scene = new CodeScene();
  const people = (await scene.meet(12, { seatsMax: 13 })).map(asked);
  const startMs = scene.world.nowMs;
  await scene.wait(people[0].table.start());
  await scene.until(() => people.every(digitsAt));
  expect(scene.world.nowMs - startMs).toBeLessThan(5_000);
  expect(new Set(people.map(digitsAt)).size).toBe(1);
  for (const one of people) one.answer(true);
  await scene.untilBreak(people);
  const knockMs = scene.world.nowMs;
  await scene.knockAndCompare('Zoe', people);
  expect(scene.world.nowMs - knockMs).toBeLessThan(5_000);
});

test('whoever has said yes still shows the digits of the start to those who have not', async () => {
  const scene = new CodeScene();
  const [anna, ben] = await scene.ask(2);
  await scene.until(() => [anna, ben].every(digitsAt));
  anna.answer(true);
  await scene.until(() => anna.status.state === 'break');
  expect(checksOf(anna).arrivals).toEqual([{ name: 'Ben', digits: digitsAt(ben) }]);
});

test('of two who come together, the second gets digits with the first by a tap', async () => {
  const scene = new CodeScene();
  const people = await scene.begin(2);
  const [eva, finn] = [
    await scene.knockAndCompare('Eva', people),
    await scene.knockAndCompare('Finn', people),
  ];
  const first = digitsAt(finn);
  expect(checksOf(finn).canRenew).toBe(false);
  await scene.approve(people, eva);
  await scene.until(() => eva.answer);
  eva.answer(true);
  people.push(eva);
  await scene.untilBreak(people);
  await scene.pass(20_000);
  expect(knockAt(eva, finn)).toEqual({ digits: undefined, isComing: true, missing: ['Finn'] });
  expect(checksOf(finn)).toMatchObject({ own: { digits: first }, canRenew: true, isRenewed: false });

  await scene.wait(renew(finn));
  expect(digitsAt(finn)).toBeUndefined();
  await scene.untilSame(finn, people);
  const second = digitsAt(finn);
  await scene.approve(people, finn);
  await scene.until(() => finn.answer);
  expect(checksOf(finn).own).toEqual({ digits: second, isComing: false, missing: [] });
  expect(second).not.toBe(first);
  expect(checksOf(finn).isRenewed).toBe(true);
});

test('without that tap, the second is told which seat cannot have its digits', async () => {
  const scene = new CodeScene();
  const people = await scene.begin(4);
  const [eva, finn] = [
    await scene.knockAndCompare('Eva', people),
    await scene.knockAndCompare('Finn', people),
  ];
  const digits = digitsAt(finn);
  await scene.approve(people, eva);
  await scene.until(() => eva.answer);
  eva.answer(true);
  await scene.untilBreak([...people, eva]);
  await scene.approve(people, finn);
  await scene.until(() => finn.answer);
  expect(checksOf(finn).own).toEqual({ digits, isComing: false, missing: ['Eva'] });
});

test('a newcomer keeps its digits across a reload, and loses them with its name', async () => {
  const scene = new CodeScene();
  const people = await scene.begin(2);
  const eva = await scene.knockAndCompare('Eva', people);
  const digits = digitsAt(eva);
  await eva.reload();
  await scene.until(() => eva.status.state === 'knocking');
  expect(digitsAt(eva)).toBe(digits);
  await scene.wait(eva.table.setName('Eve'));
  await scene.pass(5_000);
  expect(checksOf(eva)).toMatchObject({ own: { digits: undefined, isComing: false }, canRenew: true });
  await scene.wait(renew(eva));
  await scene.untilSame(eva, people);
});

test('a member that was removed and knocks again gets new digits', async () => {
  const scene = new CodeScene();
  const people = await scene.begin(4);
  const eva = await scene.knockAndCompare('Eva', people);
  const old = digitsAt(eva);
  await scene.approve(people, eva);
  await scene.until(() => eva.answer);
  eva.answer(true);
  await scene.untilBreak([...people, eva]);
  await scene.remove(people, 'Eva');
  await scene.until(() => eva.status.state === 'unnamed');
  await scene.wait(eva.table.setName('Eva'));
  const shown = new Set();
  people[0].table.subscribe(() => shown.add(knockAt(people[0], eva)?.digits));
  await scene.untilSame(eva, people);
  expect(shown).not.toContain(old);
});

test('without the screens, a table says, stores and shows nothing of short codes', async () => {
  const scene = new CodeScene({ options: { [CHECKS]: undefined } });
  const people = await scene.meet(3);
  scene.listen();
  people.forEach(asked);
  await scene.wait(people[0].table.start());
  await scene.pass(5_000);
  for (const one of people) one.answer(true);
  await scene.untilBreak(people);
  const eva = await scene.admit('Eva', people, asked);
  await scene.until(() => [...people, eva].every(({ answer }) => answer));
  expect(scene.heard).toEqual([]);
  for (const { record, status, table } of [...people, eva]) {
    expect(JSON.stringify(record)).not.toMatch(/attempts|certified/);
    expect([CHECKS in status, CHECKS in table]).toEqual([false, false]);
  }
});

test.each(variants([0, 1]))('a power loss at any step of page %i gives no second digits', async (who) => {
  const outcomes = [];
  for (let step = 1, hasFailed = true; hasFailed; step++) {
    const scene = new CodeScene({ seed: step });
    const people = (await scene.meet(3)).map(asked);
    const victim = people[who];
    scene.listen();
    await scene.wait(people[0].table.start());
    await scene.until(() => victim.status.state === 'confirming');
    let steps = 0;
    victim.beforeWrite = () => ++steps === step && victim.kill();
    hasFailed = await scene.world.until(() => steps >= step, 5_000);
    if (hasFailed) await victim.open();
    await scene.world.until(() => people.every(digitsAt), 10_000);
    expect(new Set(people.map(digitsAt).filter(Boolean)).size).toBeLessThanOrEqual(1);
    expect(new Set(scene.heard.flatMap(({ nonces = [] }) => nonces)).size).toBeLessThanOrEqual(3);
    expect((victim.record.attempts ?? []).length).toBeLessThanOrEqual(1);
    outcomes.push(hasFailed && people.every(digitsAt));
  }
  expect(outcomes).toContain(true);
});

test.each(variants([1, 2, 3, 4, 5, 6]))(
  'a relay that drops 3 of 10 packets only delays the digits (%i)',
  async (seed) => {
    const scene = new CodeScene({ seed });
    const people = (await scene.meet(4)).map(asked);
    scene.passes = () => scene.world.prng.chance(7, 10);
    await scene.wait(people[0].table.start());
    await scene.until(() => people.every(digitsAt), 30_000);
    expect(new Set(people.map(digitsAt)).size).toBe(1);
  },
);
