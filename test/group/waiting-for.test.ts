// `status().waitingFor` names those who are missing, and not those who wait for them too.
import { expect, test } from 'vitest';
import { ask } from '../../src/group.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';

async function tableOf(n) {
  const world = new GroupWorld(n, 1);
  return { world, all: await world.startAll({ disk: 'memory', unanimous: n < 4 }) };
}

test.each([
  [3, ['p02']],
  [4, ['p02', 'p03']],
  [6, ['p04', 'p05']],
])('among %i it names only %s, who freeze in a question, also before their links end', async (n, frozen) => {
  const { world, all } = await tableOf(n);
  for (const { group } of all) ask(group, 'move', { from: frozen, timeoutMs: 4_000 }).catch(() => {});
  await world.pass(500);
  for (const { name, kill } of all) if (frozen.includes(name)) kill();
  for (const [ms, state] of [
    [6_000, 'connected'],
    [10_000, 'absent'],
  ]) {
    await world.pass(ms);
    const { waitingFor, peers } = all[0].group.status();
    expect([waitingFor, peers.at(-1).state]).toEqual([frozen, state]);
  }
});

test('it names only the liar that stalls a unanimous draw, and stays connected', async () => {
  const { world, all } = await tableOf(3);
  all[2].parts.links.send = () => true;
  for (const { group } of all.slice(0, 2)) group.random('die').catch(() => {});
  await world.pass(6_000);
  expect(all[0].group.status()).toMatchObject({ state: 'ready', waitingFor: ['p02'] });
});
