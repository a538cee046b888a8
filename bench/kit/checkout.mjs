import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtemp, rm, symlink, unlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/**
 * Builds another commit, and calls `work` with its folder, which is removed afterwards.
 * @template Result
 * @param {string} commit @param {(folder: string) => Promise<Result>} work @returns {Promise<Result>}
 */
export async function withCheckout(commit, work) {
  const dir = await mkdtemp(join(tmpdir(), 'quorumcast-compare-'));
  const other = join(dir, 'other');
  /** @param {string[]} words */
  const worktree = (...words) => execFileSync('git', ['worktree', ...words], { cwd: ROOT, stdio: 'inherit' });
  try {
    worktree('add', '--quiet', '--detach', '--', other, commit);
    try {
      await build(other);
      return await work(other);
    } finally {
      worktree('remove', '--force', other);
    }
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

/** Builds a checkout with the packages of this one, or with its own if it needs others. @param {string} folder */
async function build(folder) {
  const packages = join(folder, 'node_modules');
  await symlink(join(ROOT, 'node_modules'), packages);
  if (spawnSync('npm', ['run', '--silent', 'build'], { cwd: folder, stdio: 'ignore' }).status === 0) return;
  await unlink(packages);
  for (const words of [
    ['ci', '--ignore-scripts'],
    ['run', '--silent', 'build'],
  ])
    execFileSync('npm', words, { cwd: folder, stdio: ['ignore', 2, 2] });
}

/** Imports a module from the folder dist/ of a built checkout. @param {string} checkout @param {string} path */
export function importBuilt(checkout, path) {
  return import(pathToFileURL(join(checkout, 'dist', path)).href);
}
