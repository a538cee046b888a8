// Rules files that earlier releases have built, beside today's builds of the same sources.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { buildRules, openMachine } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { folderWith } from '../../../kit/bundler.ts';
import { quorumcast } from '../../../kit/cli.ts';
import { SOURCES } from './sources.mjs';

const RELEASED = JSON.parse(brotliDecompressSync(readFileSync(new URL('released.json.br', import.meta.url))));
const released = (source: string, release: string): string =>
  RELEASED.find((one) => one.source === source && one.release === release).file;
const today = async (source: string) =>
  (await buildRules(join(folderWith(SOURCES[source]), 'rules.ts'))).file;

test.each(RELEASED.filter(({ source, release }) => source !== 'users' && release !== '0.6.0'))(
  '$source, as $release built it with an unnumbered `migrate`, runs, and a rebuild does not migrate',
  async ({ source, file }) => {
    const cluster = await createTestCluster({ n: 1, rules: { ledger: file } });
    onTestFinished(() => cluster.close());
    const ledger = await openMachine(cluster.node(0), 'ledger');
    await ledger.sync();
    await expect(cluster.agreeOnRules({ ledger: await today(source) })).rejects.toThrow('no `stateVersion`');
    expect(ledger.status()).toMatchObject({ ready: true, version: 1 });
  },
);

test('--compare accepts what 0.5.0 built without the mark, and no other supplied code', async () => {
  const compare = async (source: string) => {
    const cwd = folderWith({ 'new.rules': await today(source), 'old.rules': released(source, '0.5.0') });
    return (await quorumcast('rules show old.rules --compare new.rules'.split(' '), { cwd })).code;
  };
  expect([await compare('inline'), await compare('varied')]).toEqual([0, 1]);
});
