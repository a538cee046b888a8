// Projects that released versions made, with their `dev` data. scripts/generate/released-project.mjs adds one.
import { appendFileSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { folderWith, installed } from '../../kit/bundler.ts';
import { jsonLines, MAIN, spawned, temporaryFolder } from '../../kit/cli.ts';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const ROOT = join(HERE, '../../..');
const RELEASES = readdirSync(HERE).flatMap((name) => /^(.*)\.json\.br$/.exec(name)?.[1] ?? []);

/** Unpacks a project, and installs this version in it. Its member listens on the ports of its signed definition. */
function upgradedProject(release: string): string {
  const folder = temporaryFolder();
  const files = JSON.parse(brotliDecompressSync(readFileSync(join(HERE, `${release}.json.br`))).toString());
  for (const [name, bytes] of Object.entries<string>(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true, mode: 0o700 });
    writeFileSync(join(folder, name), bytes, { encoding: 'latin1', mode: 0o600 });
  }
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/quorumcast'));
  symlinkSync(join(ROOT, 'node_modules/valibot'), join(folder, 'node_modules/valibot'));
  return folder;
}

test.each(RELEASES)(
  'a project of %s goes on without an edit, and migrates nothing again',
  async (release) => {
    const cwd = upgradedProject(release);
    const seen = () => JSON.parse(readFileSync(join(cwd, 'seen.json'), 'utf8'));
    const cents = { named: 10_000, inline: 10_000, numbered: 10_000 };
    expect(seen()).toEqual({ ledger: 80, ...cents });

    const [port] = await freePorts(1);
    const args = `dev rules.ts named.ts inline.ts numbered.ts --dir .dev --public ${port} --exec`.split(' ');
    const { code, stderr } = await spawned([...args, `"${process.execPath}" user.mjs`], { cwd });
    expect(code, stderr).toBe(0);
    expect(seen()).toEqual({ ledger: 70, ...cents });
  },
  600_000,
);

test('dev tells another build of the same sources from an edit', async () => {
  // A new version of a package stands for any change of the bundler's output.
  const upgrade = (version: string) =>
    installed('cents', { 'index.js': 'export const CENTS = 100;' }, { version });
  const source = (migration: string) => `import { CENTS } from 'cents';
const toCents = (tx) => tx.put(['balance'], tx.get(['balance']) * CENTS);
export default { initial: (tx) => tx.put(['balance'], 1), transact: (tx) => tx.get(['balance']), ${migration} };`;
  const cwd = folderWith({ 'rules.mjs': source(''), ...upgrade('1.0.0') });
  const [port, http] = await freePorts(2);
  const start = async () => {
    const args = `dev rules.mjs --members 1 --dir .dev --port ${port} --http ${http} --json --exec`.split(
      ' ',
    );
    const read = `"${process.execPath}" "${MAIN}" state submit null --http ${http} > balance`;
    const { code, stdout, stderr } = await spawned([...args, read], { cwd });
    expect(code, stderr).toBe(0);
    return {
      balance: Number(readFileSync(join(cwd, 'balance'), 'utf8')),
      votes: jsonLines(stdout).filter(({ event }) => event === 'reloaded').length,
      isKept: jsonLines(stdout).some(({ event }) => event === 'rules-kept'),
    };
  };
  await start();
  folderWith({ 'rules.mjs': source('migrate: toCents') }, cwd);
  expect(await start()).toEqual({ balance: 100, votes: 1, isKept: false });

  folderWith(upgrade('1.0.1'), cwd);
  expect(await start()).toEqual({ balance: 100, votes: 0, isKept: true });

  appendFileSync(join(cwd, '.dev/sources.json'), 'damage');
  expect(await start()).toEqual({ balance: 100, votes: 0, isKept: true });

  folderWith({ 'rules.mjs': source("migrate(tx) { tx.put(['balance'], tx.get(['balance']) + 5); }") }, cwd);
  expect(await start()).toEqual({ balance: 105, votes: 1, isKept: false });
});
