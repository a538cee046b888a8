// Parallel questions resolve in one sequence, at every member and on replay.
import { expect, test } from 'vitest';
import { ask } from '../../src/group.ts';
import { variants } from '../kit/runs.ts';
import { askAll, asking, common } from './asking.ts';
import { table } from './phones.ts';

/** Asks one player, who answers `thinkMs` after the call. */
function turn({ world, group }, topic, player, thinkMs, sealed = false) {
  const onChange = ({ answer }) => answer && world.after(thinkMs, () => answer(1));
  return ask(group, topic, { from: [player], sealed, timeoutMs: 30_000, onChange });
}

test('a race has one winner, also at a member that was offline and after a reload', async () => {
  const { world, phones } = await table({ optionsOf: () => ({}) });
  const buzz = (phone, player, thinkMs) => turn(phone, player, player, thinkMs).then(() => player);
  const rules = (phone) => Promise.race([buzz(phone, 'p00', 2_000), buzz(phone, 'p01', 1_000)]);
  world.after(500, () => phones[3].offline(3_000));
  const winners = await world.wait(Promise.all(phones.map(rules)));
  winners.push(await world.wait(rules(await phones[2].load())));
  expect(winners).toEqual(Array(5).fill('p01'));
});

test.each(variants([4, 5, 6, 7]))(
  'branches of sealed and open questions have one sequence among %i',
  async (n) => {
    const { world, phones } = await table({ n, optionsOf: (id) => (id === 3 ? {} : { disk: 'memory' }) });
    async function rules(phone) {
      const sequence = [];
      async function branch(id) {
        for (let step = 0; step < 4; step += 1) {
          const sealed = (id + step) % 2 === 0;
          const { index } = await turn(phone, `${id} ${step}`, `p0${id % 2}`, world.prng.below(300), sealed);
          sequence.push(index);
        }
      }
      await Promise.all([0, 1, 2].map(branch));
      return sequence;
    }
    world.after(700, () => phones[2].offline(1_500));
    const sequences = await world.wait(Promise.all(phones.map(rules)));
    await world.pass(1_000);
    await world.wait(phones[3].group.close());
    (await phones[3].load()).life.timerStepMs = 60_000;
    // A replay waits for no timer, so it takes no virtual time.
    sequences.push(await world.wait(rules(phones[3]), 0));
    expect(sequences).toEqual(Array(n + 1).fill(sequences[0].toSorted((a, b) => a - b)));
  },
);

test('an open round holds up nothing, and one without its keys holds up later results until its signal', async () => {
  const { world, phones } = await table({ n: 2, optionsOf: () => ({ f: 0 }) });
  const controller = new AbortController();
  const options = { sealed: true, from: ['p00'], signal: controller.signal };
  const [sealed] = phones.map((phone) => asking(phone, 'sealed', options));
  await common(world, askAll(phones, 'earlier'), 1_000);
  for (const round of phones[1].parts.asks.runner.book.rounds.values()) round.withdraw();
  void sealed.question.answer(1);
  await world.pass(1_000);
  const later = askAll(phones, 'later');
  await world.pass(2_000);
  expect(later.map(({ isSettled }) => isSettled)).toEqual([false, true]);
  controller.abort();
  expect((await common(world, later, 0)).answers).toEqual({ p00: 0, p01: 1 });
});
