// Records a release: builds it from git, and writes the data and the results that its folder lacks. It never replaces a file.
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { archiveOf, EXTENSION } from './archives.mjs';
import { buildOf, libraryOf, ROOT } from './checkout.mjs';
import { compare } from './compare.mjs';
import { fileOf } from './releases.mjs';
import { ending, runProgram, unpack } from './workspace.mjs';

/** @typedef {import('./releases.mjs').Release} Release */

/** Data is made with the clock set back, so that every check opens data that is years old. */
const MADE_AT = '2020-01-06 09:00:00';

/** A file that exists counts as recorded, so none may be left half written. @param {string} path @param {string | Uint8Array} content */
function save(path, content) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.partial`, content);
  renameSync(`${path}.partial`, path);
  console.log(`wrote ${relative(ROOT, path)}`);
}

/** @param {Release} release @param {string} path */
const has = (release, path) => existsSync(join(ROOT, fileOf(release, path)));

/** The program that writes a folder of data. @param {Release} release @param {string} name */
function makerOf(release, name) {
  const own = `data/make-${name}.mjs`;
  return has(release, own) ? own : 'data/make.mjs';
}

/** @param {Release} release @param {string} folder @param {string} name */
async function makeArchive(release, folder, name) {
  console.log(`making ${name}`);
  const args = [makerOf(release, name), name];
  const { code, stderr } = await runProgram(folder, `make-${name}`, args, ['faketime', MADE_AT]).catch(
    (error) => {
      throw error.code === 'ENOENT' ? new Error('making data needs the command `faketime`') : error;
    },
  );
  if (code !== 0) throw new Error(`${args.join(' ')} ended with ${code}\n${stderr}`);
  return archiveOf(join(folder, 'data'), name, MADE_AT);
}

/**
 * Returns what a part prints, provided that it ends well and prints the same in a second run. Each run has a new folder, so no part
 * can come to depend on another.
 * @param {string} part @param {string} product @param {() => string} newFolder
 */
async function resultOf(part, product, newFolder) {
  let printed;
  for (const run of ['first', 'second']) {
    console.log(`${part}: ${run} run`);
    const ended = await runProgram(newFolder(), part, [`programs/${part}.mjs`, product]);
    printed ??= ended.stdout;
    const { passed, failures, skipped } = compare(printed, ended);
    if (failures.length > 0 || passed === 0)
      throw new Error(`${part}, in its ${run} run: ${failures.join('\n') || (skipped ?? 'no result')}`);
  }
  return printed;
}

/** @param {Release} release @throws at the first program that fails; what was written before it stays */
export async function record(release) {
  const home = join(ROOT, 'test/released', release.version);
  const archivePath = (name) => join(home, 'data', name + EXTENSION);
  const resultPath = (part) => join(home, 'expected', `${part}.txt`);
  const stored = (release.stored ?? []).filter((name) => !existsSync(archivePath(name)));
  const parts = release.lanes.flat().filter((part) => !existsSync(resultPath(part)));
  if (stored.length + parts.length === 0) return console.log(`${release.version} lacks nothing`);
  const programs = [
    ...new Set(stored.map((name) => makerOf(release, name))),
    ...parts.map((part) => `programs/${part}.mjs`),
  ];
  const missing = programs.filter((path) => !has(release, path));
  if (missing.length > 0) throw new Error(`test/released/${release.version} lacks ${missing.join(', ')}`);

  console.log(`building ${release.version}`);
  const product = await buildOf(release.commit, ending.signal);
  const checkout = release.library && (await libraryOf(release.commit, release.library, ending.signal));
  const newFolder = () => unpack(release, product, checkout);
  for (const name of stored) save(archivePath(name), await makeArchive(release, newFolder(), name));
  for (const part of parts) save(resultPath(part), await resultOf(part, product, newFolder));
}
