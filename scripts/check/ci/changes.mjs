// Which checks belong to the files that a change touches.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { GROUP_TESTS } from './checks.mjs';

/** @typedef {import('./checks.mjs').Check} Check */

const GROUP_PAGES = /^test\/system\/browser\/(group|lobby|dice)/;

/** Tests that lie elsewhere than in the folder of the same name: a pattern of changed files, then patterns of checks. */
const ELSEWHERE = [
  [/^src\/(group|lobby|relay|protocol\/(ask|rounds)|server\/relay)\b/, GROUP_TESTS, GROUP_PAGES],
  [/^src\/keys\//, GROUP_TESTS, GROUP_PAGES, /^test\/client\//],
  [/^src\/protocol\/(stream|member|order)\//, GROUP_TESTS],
  [/^src\/lab\/(campaigns|virtual-ports)\//, /^test\/lab\/virtual\//],
  [/^src\/cli\/project\//, /^test\/(house|group)\/install\./],
  [/^src\/cli\//, /^test\/system\/process\//],
  [/^scripts\/build\/|^package(-lock)?\.json$/, /^test\/(house|group)\/(package|install|bundle|portable)\./],
  [/^(scripts|\.ci)\//, /^test\/house\//],
  [/^test\/released\//, /^test\/released\//],
  [/^(test\/)?proofs\//, /^proofs$/],
  [/^src\/.*\.md$/, /^docs$/],
  [/^(docs|site)\/|^README\.md$/, /^docs$|^test\/system\/process\/(samples|.*-by-the-guide)\./],
  [/^examples\//, /^test\/system\/(examples\/|process\/examples\.)/],
  [/^template-group\//, /^test\/system\/browser\/(dice|group-auction)/],
  [
    /^(examples\/cards|template-group)\/|^docs\/guides\/secrets\./,
    /^test\/system\/(browser\/cards|examples\/(cards\/(guide|rules)|dice-table|sore-losers|untimed-turns))\./,
  ],
  [/^template-group\/server\//, /^test\/system\/examples\/dice-/],
  [/^examples\/relay-worker\//, /^test\/server\/relay\/worker\./],
  [/^deploy\/relay-pools\//, /^test\/system\/deploy\/relay-pools\./],
  [/^template\//, /^test\/system\/browser\/tutorial\./],
  [/^web\//, /^test\/system\/browser\//],
];

/** @param {string} root @param {string[]} args */
export const git = (root, ...args) =>
  execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] }).trimEnd();

/** The files that differ from where this checkout left `revision`, committed or not. @param {string} root @param {string} revision */
export function changedFiles(root, revision) {
  const base = git(root, 'merge-base', '--end-of-options', revision, 'HEAD');
  const changed = git(root, 'diff', '--name-only', '--no-renames', '-z', base);
  const untracked = git(root, 'ls-files', '--others', '--exclude-standard', '-z');
  return `${changed}${untracked}`.split('\0').filter((path) => path !== '');
}

/** The checks of the nearest folder of tests that has any. @param {string} path @param {readonly Check[]} checks */
function ofSameFolder(path, checks) {
  // An entry point such as `src/client.ts` stands for its room.
  const stem = path.replace(/^src\//, 'test/').replace(/\.\w+$/, '');
  for (let folder = stem; folder.startsWith('test/'); folder = posix.dirname(folder)) {
    const found = checks.filter(({ name }) => name.startsWith(`${folder}/`));
    if (found.length > 0) return found;
  }
  return [];
}

/** @param {string} root @param {string} helper a file of `test/kit/` @param {Check} check */
const imports = (root, helper, { name }) =>
  name.endsWith('.test.ts') &&
  readFileSync(`${root}/${name}`, 'utf8').includes(`${helper.slice('test'.length)}'`);

/** The checks that a change of this file calls for. @param {string} root @param {string} path @param {readonly Check[]} checks */
export function checksFor(root, path, checks) {
  if (path.endsWith('.test.ts')) return checks.filter(({ name }) => name === path);
  if (path.startsWith('test/kit/')) return checks.filter((check) => imports(root, path, check));
  const patterns = ELSEWHERE.flatMap(([changed, ...wanted]) => (changed.test(path) ? wanted : []));
  const elsewhere = checks.filter(({ name }) => patterns.some((pattern) => pattern.test(name)));
  return path.endsWith('.md') ? elsewhere : [...ofSameFolder(path, checks), ...elsewhere];
}
