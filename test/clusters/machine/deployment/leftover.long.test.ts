import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { BinaryMessages } from '../../../../src/clusters/machine/executor/model/messages.ts';
import { buildRules } from '../../../../src/index.ts';
import { folderWith } from '../../../kit/bundler.ts';
import { AgreedBank } from '../../../kit/deployment.ts';

const messages = new BinaryMessages('state', MACHINE_PLATFORM);
const TO_CENTS = "migrate(tx) { tx.put(['price'], tx.get(['price']) * 100); }";
const ADD_FEE = "migrate(tx) { tx.put(['price'], tx.get(['price']) + 1); }";

async function build(edition: number, migrate = '') {
  const source = `export default {
    initial: (tx) => tx.put(['price'], 5),
    transact: (tx) => [${edition}, tx.get(['price'])],
    ${migrate}
  };`;
  return (await buildRules(join(folderWith({ 'rules.mjs': source }), 'rules.mjs'))).file;
}

test('a member follows an unnumbered `migrate` that others have sent, and skips it where it stays in the source', async () => {
  const bank = await AgreedBank.open(4, { rules: { state: await build(1) } });
  await bank.inVersion(1);
  const deploy = async (edition: number, migrate: string) => {
    const file = await build(edition, migrate);
    await bank.propose({ rules: { state: file } });
    expect(await bank.failure()).toContain('no `stateVersion`');
    await bank.order('p3', messages.encodeRules(edition, file, 60_000));
    await bank.inVersion(edition);
    const { revision, rules } = bank.status('p0');
    return [bank.machine('p0').get(['price']), revision, rules.migrated];
  };
  expect(await deploy(2, TO_CENTS)).toEqual([500, 3, true]);
  expect(await deploy(3, TO_CENTS)).toEqual([500, 4, false]);
  expect(await deploy(4, ADD_FEE)).toEqual([501, 4, true]);
  const back = bank.node('p0').propose({ rules: { state: await build(1) } });
  expect((await bank.settle(back.catch((error) => error))).message).toContain('migrated after these rules');
});

test('a `migrate` that cannot be skipped gets no mark, which would give unedited rules another digest', async () => {
  const source = `function toCents(tx) { tx.put(['price'], 100); }
    export default { name: 'shop', migrate: toCents, transact: () => 1 };`;
  const { file } = await buildRules(join(folderWith({ 'rules.mjs': source }), 'rules.mjs'));
  const isMarked = (built) => Buffer.from(built).includes('engine:migration');
  expect([file, await build(1, TO_CENTS)].map(isMarked)).toEqual([false, true]);
});
