// Projects that released versions made, with their `dev` data. scripts/generate/released-project.mjs adds one.
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { spawned, temporaryFolder } from '../../kit/cli.ts';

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
  'a project of %s migrates nothing again, and goes on once no `migrate` lacks its number',
  async (release) => {
    const cwd = upgradedProject(release);
    const seen = () => JSON.parse(readFileSync(join(cwd, 'seen.json'), 'utf8'));
    const cents = { named: 10_000, inline: 10_000, numbered: 10_000 };
    expect(seen()).toEqual({ ledger: 80, ...cents });

    // The machines of the first release would run every `migrate`, also under its number.
    for (const name of ['named.ts', 'inline.ts', ...(release === '90d512d9' ? ['numbered.ts'] : [])]) {
      const source = readFileSync(join(cwd, name), 'utf8');
      writeFileSync(join(cwd, name), source.replace(/\bmigrate[:(].*/, ''));
    }
    const [port] = await freePorts(1);
    const args = `dev rules.ts named.ts inline.ts numbered.ts --dir .dev --public ${port} --exec`.split(' ');
    const { code, stderr } = await spawned([...args, `"${process.execPath}" user.mjs`], { cwd });
    expect(code, stderr).toBe(0);
    expect(seen()).toEqual({ ledger: 70, ...cents });
  },
  600_000,
);
