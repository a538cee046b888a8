import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { buildRules, openMachine } from '../../../src/index.ts';
import { createTestCluster } from '../../../src/testing.ts';
import { folderWith } from '../../kit/bundler.ts';

const TO_CENTS = "migrate(tx) { tx.put(['price'], tx.get(['price']) * 100); }";
const ADD_FEE = "migrate(tx) { tx.put(['price'], tx.get(['price']) + 1); }";

async function build(edition: number, migrate = '') {
  const source = `export default {
    name: 'shop',
    initial: (tx) => tx.put(['price'], 5),
    transact: (tx) => [${edition}, tx.get(['price'])],
    ${migrate}
  };`;
  return (await buildRules(join(folderWith({ 'rules.mjs': source }), 'rules.mjs'))).file;
}

test('a `migrate` that stays in the source runs once, and only that takes the machine to revision 4', async () => {
  const cluster = await createTestCluster({ n: 1, rules: { shop: await build(1) } });
  onTestFinished(() => cluster.close());
  const shop = await openMachine(cluster.node(0), 'shop');
  const deploy = async (edition: number, migrate: string) => {
    await cluster.agreeOnRules({ shop: await build(edition, migrate) });
    const { revision, rules } = shop.status();
    return [...(await shop.submit(null)), revision, rules.migrated];
  };
  await shop.submit(null);
  expect(await deploy(2, TO_CENTS)).toEqual([2, 500, 3, true]);
  expect(await deploy(3, TO_CENTS)).toEqual([3, 500, 4, false]);
  expect(await deploy(4, ADD_FEE)).toEqual([4, 501, 4, true]);
  // After another migration, nobody can tell whether this one is left over or meant.
  await expect(deploy(5, TO_CENTS)).rejects.toThrow('a second time');
});

test('a `migrate` that cannot be skipped gets no mark, which would give unedited rules another digest', async () => {
  const source = `function toCents(tx) { tx.put(['price'], 100); }
    export default { name: 'shop', migrate: toCents, transact: () => 1 };`;
  const { file } = await buildRules(join(folderWith({ 'rules.mjs': source }), 'rules.mjs'));
  const isMarked = (built) => Buffer.from(built).includes('engine:migration');
  expect([file, await build(1, TO_CENTS)].map(isMarked)).toEqual([false, true]);
});
