// The project that the released `quorumcast new --template game` made, with this version in it: its page builds, and its tests pass.
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { copyOf, packageAt, say } from './kit.mjs';

const PACKAGES = ['vite', 'vitest', 'react', 'react-dom', 'valibot'];
const missing = PACKAGES.filter((name) => packageAt(name) === undefined);
if (missing.length > 0) {
  console.log(`skipped: no ${missing.join(', ')} beside this checkout`);
  process.exit();
}
const cwd = copyOf('race', 'race');
mkdirSync(`${cwd}/node_modules`);
for (const name of PACKAGES) symlinkSync(packageAt(name), `${cwd}/node_modules/${name}`);
for (const [label, ...args] of [['the page builds', `${packageAt('vite')}/bin/vite.js`, 'build'], ['its tests pass', `${packageAt('vitest')}/vitest.mjs`, 'run']]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  if (status !== 0) throw new Error(stdout + stderr);
  say(label, true);
}
