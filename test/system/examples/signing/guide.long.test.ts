// The samples of docs/guides/signing.md and copies of the example, in a project with the small package.
import { spawnSync } from 'node:child_process';
import { copyFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { createMemoryRelay } from '../../../../src/group.ts';
import { startRelay } from '../../../../src/relay.ts';
import { temporaryFolder } from '../../../kit/cli.ts';
import { createDice } from '../../../kit/dice.ts';
import { sampleOf } from '../../../kit/samples.ts';
import { ROOT, read } from '../../../kit/tree.ts';
import { bytes, identities, isValid, NAMES } from './parties.ts';

const project = join(temporaryFolder(), 'wallet');
const example = join(ROOT, 'examples/signing');
const copy = (name: string) => copyFileSync(join(example, name), join(project, name));
const run = (program: string, args: string[]) => spawnSync(program, args, { cwd: project, encoding: 'utf8' });

beforeAll(() => createDice(project), 180_000);

test('exchange.ts alone compiles strictly, and runs the protocol of the guide', () => {
  expect(read('examples/signing/exchange.ts').match(/(?<=from ').*(?=')/g)).toEqual(['quorumcast/group']);
  copy('exchange.ts');
  const flags =
    '--ignoreConfig --noEmit --strict --noUncheckedIndexedAccess --exactOptionalPropertyTypes --module preserve';
  expect(run(join(ROOT, 'node_modules/.bin/tsc'), [...flags.split(' '), 'exchange.ts'])).toMatchObject({
    status: 0,
    stdout: '',
  });
  const stdin = { contents: sampleOf('signing', 'masks'), resolveDir: project };
  buildSync({ stdin, outfile: join(project, 'sum.mjs'), bundle: true, format: 'esm', packages: 'external' });
  const { stdout, stderr } = run(process.execPath, ['sum.mjs']);
  expect([stderr, ...stdout.trim().split('\n').sort()]).toEqual(['', 'anna 42', 'ben 42', 'cleo 42']);
});

test('the wallet of the guide signs, with the versions that the guide installs', async () => {
  const { dependencies } = JSON.parse(read('package.json'));
  for (const name of ['@noble/curves', '@noble/hashes'])
    expect(read('docs/guides/signing.md')).toContain(`${name}@${dependencies[name]}`);
  for (const name of readdirSync(example)) if (name.endsWith('.ts')) copy(name);
  writeFileSync(join(project, 'wallet.mjs'), sampleOf('signing', 'openWallet'));
  const { openWallet } = await import(join(project, 'wallet.mjs'));
  const relay = await startRelay();
  onTestFinished(() => relay.close());
  const { keys, members } = identities();
  const [anna, , cleo] = await Promise.all(
    NAMES.map((name) =>
      openWallet({ members, key: keys[name], relay: `${relay.url}/?token=1`, file: join(project, name) }),
    ),
  );
  for (const attempt of [crypto.randomUUID(), 'invoice 7', '../?ä#🌿', 'a'.repeat(248)]) {
    const request = { message: bytes('pay 100'), signers: ['anna', 'cleo'], attempt };
    const [signature] = await Promise.all([anna.sign(request), cleo.sign(request)]);
    expect(isValid(anna.publicKey, request.message, signature)).toBe(true);
  }
});

test('holders confirm a saved key in a new group, unless one has another', async () => {
  copy('exchange.ts');
  writeFileSync(join(project, 'runs.mjs'), sampleOf('signing', 'function confirm'));
  const { run, confirm } = await import(join(project, 'runs.mjs'));
  const { keys, members } = identities();
  const transport = createMemoryRelay();
  const confirmAll = (name, keyOf) =>
    Promise.all(
      NAMES.map((holder) =>
        run(name, { members, key: keys[holder], transport }, (group, signal) =>
          confirm(group, keyOf(holder), signal),
        ).then(
          () => 'confirmed',
          ({ message }) => message,
        ),
      ),
    );
  const [anna, ben] = await confirmAll('confirm 1', (holder) => bytes(holder === 'cleo' ? 'key 2' : 'key'));
  expect([anna, ben]).toEqual(new Array(2).fill('cleo has not confirmed this key'));
  expect(await confirmAll('confirm 2', () => bytes('key'))).toEqual(new Array(3).fill('confirmed'));
});

test('all parties of a run get one session id, which is new although the name is repeated', async () => {
  copy('exchange.ts');
  writeFileSync(join(project, 'runs.mjs'), sampleOf('signing', 'function confirm'));
  const { run } = await import(join(project, 'runs.mjs'));
  const { keys, members } = identities();
  const idsOf = (transport) =>
    Promise.all(
      NAMES.map((name) => run('signing 1', { members, key: keys[name], transport }, (_, __, id) => id)),
    );
  const [first, second] = [await idsOf(createMemoryRelay()), await idsOf(createMemoryRelay())];
  expect(first[0]).toHaveLength(32);
  expect(first).toEqual(new Array(3).fill(first[0]));
  expect(second[0]).not.toEqual(first[0]);
});
