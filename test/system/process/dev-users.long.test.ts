// Acting as users at `dev`: `--as`, `--seed`, and what queries log and throw.
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { pseudonymOfName } from '../../../src/clusters/machine/users/named-user.ts';
import { keyNamed } from '../../../src/keys/key.ts';
import { begin, jsonLines, quorumcast, temporaryFolder, until } from '../../kit/cli.ts';
import { user } from '../../kit/client.ts';
import { ROOT } from '../../kit/tree.ts';

const RULES = `import { Refusal } from 'quorumcast';
import { withUsers } from 'quorumcast/users';
export default withUsers({
  name: 'notes',
  clients: true,
  publicAccess: { commandBytes: 1024 },
  transact(tx, text, { from, user, log }) {
    log('got ' + text);
    if (text === 'bad') throw new Refusal('unwanted');
    tx.put(['notes', from], [...(tx.get(['notes', from]) ?? []), text]);
    return user ? [user.id, user.roles] : from;
  },
  clientQueries: {
    mine(view, word, { client, user }) {
      console.log('asked', word);
      if (word?.startsWith('bug')) throw new Error(word);
      return [view.get(['notes', client ?? 'p0']), user?.roles ?? null];
    },
  },
});`;

test('dev seeds once, acts as users, and shows what their queries log and throw', async () => {
  const cwd = temporaryFolder();
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(ROOT, join(cwd, 'node_modules/quorumcast'));
  writeFileSync(join(cwd, 'rules.mjs'), RULES);
  const [port] = await freePorts(6);
  const start = (...lines: object[]) => {
    writeFileSync(join(cwd, 'seed'), lines.map((line) => JSON.stringify(line)).join('\n'));
    const flags = `-m 2 --dir data --seed seed --port ${port} --http ${port + 2} --public ${port + 4}`;
    const running = begin(['dev', 'rules.mjs', ...flags.split(' ')], { cwd });
    onTestFinished(async () => {
      running.child.kill('SIGINT');
      await running.result;
    });
    return running;
  };
  const ready = async ({ output, child }: ReturnType<typeof start>) => {
    await until('dev is ready', () => output.stderr.includes('ready in') || child.exitCode !== null);
    expect(child.exitCode, output.stderr).toBeNull();
  };
  const state = (line: string) => quorumcast(['state', ...line.split(' '), '--http', `${port + 2}`], { cwd });
  const printed = async (line: string) => {
    const { stdout, stderr, code } = await state(line);
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout);
  };

  const seed = [
    { as: 'alice', command: 'one' },
    { as: 'anna@p1', roles: ['buyer'], command: 'two' },
    { command: 'own' },
  ];
  expect(await start(...seed, { as: 'alice', command: 'bad' }).result).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('seed:4: unwanted'),
  });
  const dev = start(...seed, { as: 'alice', command: 'good' });
  await ready(dev);
  expect(dev.output.stdout).toContain('seed: 1 command submitted; 3 in earlier runs');
  expect(await printed('query mine --as alice')).toEqual([['one', 'good'], null]);
  expect(await printed('query mine --as anna@p1 --role buyer')).toEqual([['two'], ['buyer']]);
  expect(await printed('query mine')).toEqual([['own'], null]);
  expect((await quorumcast(['state', '--http', `${port + 2}`])).stdout).toMatch(/can query .*mine/);

  const alice = keyNamed('alice');
  expect(await printed('submit "try" --as alice --dry-run')).toBe(alice.publicKey);
  const id = `p1:${pseudonymOfName('anna')}`;
  expect(await printed('submit "three" --as anna@p1 --role a --role b')).toEqual([id, ['a', 'b']]);
  expect(await printed('submit "try" --as anna@p1 --dry-run')).toEqual([id, []]);
  writeFileSync(join(cwd, 'receipt.json'), (await state('submit "four" --as bob --receipt')).stdout);
  const verified = await quorumcast(['state', 'verify', 'receipt.json', '--cluster', 'data/cluster.json'], {
    cwd,
  });
  expect(verified.code, verified.stderr).toBe(0);
  for (const [line, complaint] of [
    ['submit "bad" --as anna@p1', 'unwanted'],
    ['submit 1 --as anna@p9', 'the members are p0, p1'],
    ['submit 1 --as anna@p1 --role ?', 'role'],
    [`submit "${'x'.repeat(1_024)}" --as alice`, 'the limit is 1024'],
    ['query yours --as alice', 'no client query "yours"'],
    ['query mine 1 2 --as alice', 'one argument'],
    ['query mine bug-0 --as alice', 'bug-0 (rules.mjs:16'],
  ])
    expect(await state(line)).toMatchObject({
      code: expect.toSatisfy((code) => code > 0),
      stderr: expect.stringContaining(complaint),
    });

  const [{ digest }] = jsonLines(
    (await quorumcast(['cluster', 'show', 'data/cluster.json', '--json'], { cwd })).stdout,
  );
  const { client } = user({ digest, urls: [`http://127.0.0.1:${port + 4}`], machine: 'notes', key: alice });
  for (const word of ['bug-1', 'bug-2\u001b']) {
    const error = await client.query('mine', word).catch((thrown) => thrown);
    expect([error.refused, error.message.includes('bug')]).toEqual(['exception', false]);
  }
  await expect(client.dryRun('try')).rejects.toThrow('may read only public keys');
  await until('dev shows the last exception', () => dev.output.stdout.includes('threw: bug-2'));
  const { stdout } = dev.output;
  const asker = `[notes] query mine of client ${alice.publicKey.slice(0, 8)}`;
  expect(stdout).toContain(`${asker}: asked bug-1\n${asker} threw: bug-1 (rules.mjs:16`);
  expect(stdout.match(/threw: bug-0/g)).toHaveLength(1);
  expect(stdout).not.toContain('\u001b');
  expect(stdout.match(/got bad|refused unwanted/g)).toEqual(['got bad', 'refused unwanted']);
  expect(readFileSync(join(cwd, 'data/p0/log'), 'utf8')).not.toMatch(/machine\.query|bug-[12]/);

  dev.child.kill('SIGINT');
  await dev.result;
  const again = start({ as: 'alice', command: 'changed' }, ...seed);
  await ready(again);
  expect(again.output.stderr).toContain(
    'seed is skipped, because commands that were submitted earlier have changed',
  );
  expect(await printed('query mine --as alice')).toEqual([['one', 'good'], null]);
});
