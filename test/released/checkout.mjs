// Takes an earlier commit out of git and builds it, in `.released/`, where it stays for the next run.
import { execFile } from 'node:child_process';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const run = promisify(execFile);

/** @param {string} revision */
async function commitOf(revision) {
  const args = ['rev-parse', '--verify', '--end-of-options', `${revision}^{commit}`];
  try {
    return (await run('git', args, { cwd: ROOT })).stdout.trim();
  } catch {
    throw new Error(`git has no commit ${revision} here. In a shallow clone, run \`git fetch --unshallow\`.`);
  }
}

/**
 * Whether our `node_modules` has all that this checkout needs, in the versions that it locks.
 * @param {string} folder
 */
function locksOurPackages(folder) {
  const [theirs, ours] = [folder, ROOT].map(
    (root) => JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')).packages,
  );
  return Object.entries(theirs)
    .filter(([path]) => path !== '')
    .every(([path, { version }]) => version === ours[path]?.version);
}

/** Whether the process that holds a lock has ended. @param {string} path */
function isStale(path) {
  try {
    return !process.kill(Number(readlinkSync(path)), 0);
  } catch (error) {
    return error.code === 'ESRCH';
  }
}

/** Takes a lock, which is a link to the id of its process, and returns whether it was free. @param {string} path */
export function tryLock(path) {
  try {
    symlinkSync(`${process.pid}`, path);
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
  }
  // Without the second lock, one waiter could remove the lock that another has just taken.
  if (isStale(path) && tryLock(`${path}.removal`)) {
    if (isStale(path)) rmSync(path);
    rmSync(`${path}.removal`);
  }
  return false;
}

/**
 * Does `work` while nobody else works on the folder of this commit. Test files that need the same release run side by side.
 * @template Result @param {string} revision @param {AbortSignal | undefined} signal @param {() => Promise<Result>} work
 */
async function exclusively(revision, signal, work) {
  mkdirSync(join(ROOT, '.released'), { recursive: true });
  const lock = join(ROOT, '.released', `${await commitOf(revision)}.lock`);
  for (let attempt = 0; !tryLock(lock); attempt += 1) {
    if (attempt === 1) console.error(`waiting for the process that holds ${lock}`);
    await sleep(200, undefined, { signal });
  }
  return work().finally(() => rmSync(lock, { force: true }));
}

/** Does `work`, unless an earlier run has finished it. @param {string} marker @param {() => Promise<unknown>} work */
async function unlessDone(marker, work) {
  if (existsSync(marker)) return;
  await work();
  writeFileSync(marker, '');
}

/**
 * Returns a folder with the files of a commit and its locked dependencies.
 * @param {string} revision @param {AbortSignal} [signal]
 */
async function sourcesOf(revision, signal) {
  const commit = await commitOf(revision);
  const cwd = join(ROOT, '.released', commit);
  const [packages, installed] = [join(cwd, 'node_modules'), join(cwd, '.installed')];
  const isLinked = lstatSync(packages, { throwIfNoEntry: false })?.isSymbolicLink();
  if (isLinked ? locksOurPackages(cwd) : existsSync(installed)) return cwd;
  rmSync(cwd, { recursive: true, force: true });
  mkdirSync(cwd, { recursive: true });
  const archive = join(cwd, 'sources.tar');
  await run('git', ['archive', '--output', archive, commit], { cwd: ROOT, signal });
  await run('tar', ['-xf', archive], { cwd, signal });
  rmSync(archive);
  if (locksOurPackages(cwd)) symlinkSync(join(ROOT, 'node_modules'), packages, 'dir');
  else {
    // npm does not end at SIGTERM while it waits for the registry.
    await run('npm', ['ci', '--ignore-scripts', '--no-audit'], { cwd, signal, killSignal: 'SIGKILL' });
    writeFileSync(installed, '');
  }
  return cwd;
}

/** The same, with `dist/`. @param {string} revision @param {AbortSignal} [signal] */
export function buildOf(revision, signal) {
  return exclusively(revision, signal, async () => {
    const cwd = await sourcesOf(revision, signal);
    await unlessDone(join(cwd, '.built'), () => run('npm', ['run', 'build'], { cwd, signal }));
    return cwd;
  });
}

/**
 * Returns the checkout of a release, with its library bundled as `library.mjs`.
 * @param {string} commit @param {import('./releases.mjs').Library} library @param {AbortSignal} [signal]
 */
export async function libraryOf(commit, { entry }, signal) {
  const folder = await buildOf(commit, signal);
  async function bundle() {
    const { build } = await import('esbuild-wasm');
    const { outputFiles } = await build({
      stdin: { contents: entry, resolveDir: folder },
      absWorkingDir: folder,
      bundle: true,
      format: 'esm',
      platform: 'browser',
      write: false,
    });
    writeFileSync(join(folder, 'library.mjs'), outputFiles[0].contents);
  }
  await exclusively(commit, signal, () => unlessDone(join(folder, '.bundled'), bundle));
  return folder;
}
