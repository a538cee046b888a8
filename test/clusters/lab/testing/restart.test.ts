import { expect, test } from 'vitest';
import { replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';

/** Has a member add three items, restart, and add a fourth. With `peerRules` a peer runs the machine too, so that they seal. */
async function fourthAfterRestart(rules, peerRules = undefined) {
  const cluster = await createTestCluster({ ordered: true });
  const before = await replicate(cluster.node(0), rules);
  if (peerRules) await replicate(cluster.node(1), peerRules);
  for (const item of ['pump', 'valve', 'pipe']) await before.submit(item);
  if (peerRules) await cluster.run(5_000);
  await before.close();
  cluster.crash(0);
  cluster.restart(0);
  return (await replicate(cluster.node(0), rules)).submit('hose');
}

const withMap = {
  initial: () => ({ items: new Map() }),
  apply: ({ items }, item) => items.set(item, 1).size,
};

test('a restart loses no Map in a state', async () => {
  expect(await fourthAfterRestart(withMap)).toBe(4);
});

test('a restart continues from the last seal, and applies no command again', async () => {
  const applied: string[] = [];
  const rules = {
    ...withMap,
    apply: (state, item) => applied.push(item) && withMap.apply(state, item),
    save: ({ items }) => [...items],
    load: (saved) => ({ items: new Map(saved) }),
  };
  expect(await fourthAfterRestart(rules, { ...rules, apply: withMap.apply })).toBe(4);
  expect(applied).toEqual(['pump', 'valve', 'pipe', 'hose']);
});

test('the same seed gives the same bytes in the messages of replicate', async () => {
  const texts = async () => {
    const cluster = await createTestCluster({ ordered: true, seed: 5 });
    await (await replicate(cluster.node(0), { initial: () => 0, apply: () => 0 })).submit('hi');
    return cluster.deliveredTexts();
  };
  const first = await texts();
  expect(first).toHaveLength(4);
  expect(await texts()).toEqual(first);
});
