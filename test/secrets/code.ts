// The modules of `src/secrets/` in one object: as they are built, or as a copy with a planted bug.
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { patched } from '../../scripts/lab/patched-copy.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const MODULES = [
  ...['box', 'curve', 'hash', 'relation', 'ring', 'shuffle', 'words'].map((name) => `crypto/${name}`),
  'steps/steps',
  'with-secrets',
];

async function loadFrom(root) {
  const urlOf = (name) => pathToFileURL(join(root, `dist/secrets/${name}.js`)).href;
  await (await import(urlOf('crypto/sodium'))).load();
  return Object.assign({}, ...(await Promise.all(MODULES.map((name) => import(urlOf(name))))));
}

export const builtCode = () => loadFrom(ROOT);

/** The copy shares all other rooms with the build, so that it loads quickly. */
export async function codeWith(patch) {
  const root = mkdtempSync(join(tmpdir(), 'quorumcast-secrets-'));
  try {
    cpSync(join(ROOT, 'dist/secrets'), join(root, 'dist/secrets'), { recursive: true });
    for (const path of [
      'package.json',
      'node_modules',
      'dist/base',
      'dist/group',
      'dist/group.js',
      'dist/screens',
    ])
      symlinkSync(join(ROOT, path), join(root, path));
    const file = join(root, 'dist', patch.file);
    writeFileSync(file, patched(readFileSync(file, 'utf8'), patch));
    return await loadFrom(root);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}
