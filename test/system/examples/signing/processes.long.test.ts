// `npm run signing` and its parties, as real processes.
import { execFile } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../../src/relay.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { ROOT } from '../../../kit/tree.ts';
import { byName, bytes, identities, isValid } from './parties.ts';

const TMPDIR = temporaryFolder();
const MAIN = 'examples/signing/main.mjs';

function node(...args: string[]) {
  const running = promisify(execFile)(process.execPath, args, {
    cwd: ROOT,
    env: { PATH: process.env.PATH, TMPDIR },
  });
  onTestFinished(() => void running.child.kill());
  return running;
}
const leftovers = () => readdirSync(TMPDIR).filter((name) => name.startsWith('quorumcast'));

test('three processes make a key, and two sign', async () => {
  const { stdout, stderr } = await node(MAIN, '--json', '--message', 'pay 5 €');
  const { publicKey, signature, signers } = JSON.parse(stdout);
  expect(isValid(publicKey, bytes('pay 5 €'), Buffer.from(signature, 'hex'))).toBe(true);
  expect([signers, stderr, leftovers()]).toEqual([['anna', 'ben'], '', []]);
});

test('an interrupt after the kill ends all processes, and leaves no secret behind', async () => {
  const running = node(MAIN);
  running.child.stdout.on(
    'data',
    (text) => text.includes('is killed (SIGKILL)') && running.child.kill('SIGINT'),
  );
  await expect(running).rejects.toMatchObject({ code: 130, stderr: '' });
  expect(leftovers()).toEqual([]);
});

test('an unknown option is wrong usage', async () => {
  await expect(node(MAIN, '--seed')).rejects.toMatchObject({ code: 64 });
});

test('a party that is killed before every step gets the same key as the others', async () => {
  const program = join(temporaryFolder(), 'party.mjs');
  const compiling = `import { compile } from './examples/kit/compile.mjs';
    await compile(new URL('examples/signing/terminal/party.ts', import.meta.url), ${JSON.stringify(program)});`;
  await node('--input-type=module', '--eval', compiling);
  const relay = await startRelay();
  onTestFinished(() => relay.close());
  const { keys, members } = identities();
  const folders = byName(temporaryFolder);
  async function run(name: string, diesAt?: string) {
    writeFileSync(join(folders[name], 'identity'), keys[name].save());
    const { stdout } = await node(
      program,
      JSON.stringify({ folder: folders[name], relay: relay.url, members, diesAt }),
    );
    return /[0-9a-f]{64}/.exec(stdout)[0];
  }
  const others = Promise.all([run('anna'), run('cleo')]);
  for (const step of ['commit', 'deal', 'save', 'confirm', 'end', 'delete'])
    await expect(run('ben', step)).rejects.toMatchObject({ signal: 'SIGKILL' });
  const publicKeys = [...(await others), await run('ben')];
  expect(new Set(publicKeys).size).toBe(1);
  expect(readdirSync(join(folders.ben, 'share.group'))).toEqual([expect.stringMatching(/^settings-/)]);
});
