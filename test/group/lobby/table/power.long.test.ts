// The power fails at each write of a switch in turn: at one who stays, at the leaver, at the newcomer, or everywhere.
import { expect, test } from 'vitest';
import { FULL_SIZE, variants } from '../../../kit/runs.ts';
import { heldGames, Scene } from './scene.ts';

/** Every so many writes are tried. `RUNS_FACTOR` does not change it; `STRIDE=1` tries all. */
const STRIDE = Number(process.env['STRIDE'] ?? (FULL_SIZE ? 7 : 23));

/** Cuts the power of `victims` at a write of `watched`, and opens their pages again. The result says whether it has. */
function failAt(scene, write, watched, victims) {
  const failure = { hasHappened: false };
  let writes = 0;
  watched.beforeWrite = () => {
    writes += 1;
    if (writes !== write) return;
    failure.hasHappened = true;
    for (const victim of victims) {
      victim.kill();
      scene.world.after(300, () => victim.record && victim.launch());
    }
  };
  return failure;
}

async function sweep(run) {
  let runs = 0;
  while (await run(1 + runs * STRIDE)) runs += 1;
  expect(runs).toBeGreaterThan(0);
}

function expectNothingLeft(scene, leaver) {
  expect([...leaver.disk.names.keys()].filter((path) => !path.startsWith('/lobby-'))).toEqual([]);
  scene.expectOneHistory();
  scene.expectNothingLogged();
}

test.each(
  variants(
    [
      { n: 2, who: 'all' },
      { n: 4, who: 'leaver' },
      { n: 2, who: 'stayer' },
      { n: 2, who: 'leaver' },
      { n: 4, who: 'stayer' },
      { n: 4, who: 'newcomer' },
      { n: 4, who: 'all' },
    ],
    2,
  ),
)('a game of $n ends, one leaves and one comes, while the power fails at: $who', ({ n, who }) =>
  sweep(async (write) => {
    const { rules, release } = heldGames();
    const scene = new Scene({ rules, seed: write, thinkMs: 0 });
    const people = await scene.begin(n);
    scene.isIdle = true;
    const zoe = await scene.admit('Zoe', people);
    const leaver = people.pop();
    leaver.table.leave().catch(() => {});
    await scene.pass(1_000);
    const watched = { leaver, newcomer: zoe }[who] ?? people[0];
    const failure = failAt(scene, write, watched, who === 'all' ? scene.devices : [watched]);
    release();
    const stayers = [...people, zoe];
    const hasArrived = (one) =>
      one.isOpen &&
      one.status.state === 'break' &&
      one.folders.size === 2 &&
      !one.names.includes(leaver.name) &&
      one.names.includes('Zoe');
    await scene.until(() => stayers.every(hasArrived) && leaver.record === undefined);
    expect(zoe.names).toEqual(stayers.map(({ name }) => name));
    expect(Object.values(zoe.status.result.scores)).toEqual(Array(n).fill(1));
    expectNothingLeft(scene, leaver);
    return failure.hasHappened;
  }),
);

test.each(variants(['all', 'stayer', 'leaver']))(
  'one of four leaves in a break, and the rest play one game, while the power fails at: %s',
  (who) =>
    sweep(async (write) => {
      const scene = new Scene({ seed: write, rules: async (_group, last = 0) => last + 1, isIdle: true });
      const people = await scene.begin(4);
      const leaver = people.pop();
      await scene.ready(people);
      leaver.table.leave().catch(() => {});
      await scene.until(() => leaver.status.state === 'leaving');
      const watched = who === 'leaver' ? leaver : people[0];
      const failure = failAt(scene, write, watched, who === 'all' ? scene.devices : [watched]);
      const hasPlayed = ({ status }) => status.games === 1 && status.seats.length === 3;
      await scene.until(() => people.every(hasPlayed) && leaver.record === undefined);
      expect(people.map(({ status }) => status.result)).toEqual([1, 1, 1]);
      expectNothingLeft(scene, leaver);
      return failure.hasHappened;
    }),
);
