import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, symlink } from 'node:fs/promises';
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
      await symlink(join(ROOT, 'node_modules'), join(other, 'node_modules'));
      execFileSync('npm', ['run', '--silent', 'build'], { cwd: other, stdio: 'inherit' });
      return await work(other);
    } finally {
      worktree('remove', '--force', other);
    }
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

/** Imports a module from the folder dist/ of a built checkout. @param {string} checkout @param {string} path */
export function importBuilt(checkout, path) {
  return import(pathToFileURL(join(checkout, 'dist', path)).href);
}
