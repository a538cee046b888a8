// Which test files belong to which tier, and how they may run. A file is named by its path below `test/`.
import { readdirSync, readFileSync } from 'node:fs';

const TESTS = new URL('../', import.meta.url);

/** @typedef {(file: string) => boolean} Trait */

/** @param {string} file */
const textOf = (file) => readFileSync(new URL(file, TESTS), 'utf8');

/** @type {Trait} */
export const isLong = (file) => file.endsWith('.long.test.ts');

/** These measure time or rates, which busy neighbours would change. @type {Trait} */
export const isTimed = (file) => file.endsWith('.timed.long.test.ts');

/** These folders only compute, in virtual time, so `.ci/run` runs them at a low priority beside the others. @type {Trait} */
export const isSimulation = (file) =>
  /^(protocol\/(agreement|order|subset)|lab\/(attacker|explorer|simulator)|clusters\/lab\/virtual|campaigns)\//.test(
    file,
  );

/** Only `npm run proofs` runs these. @type {Trait} */
export const needsLean = (file) => file.startsWith('proofs/');

/** Tests in a browser have a configuration of their own. @type {Trait} */
export const needsBrowser = (file) => file.startsWith('system/browser/');

/** Whether a file starts programs or reads files of `dist/`, and so sees an edit only after a build. @type {Trait} */
export const needsBuild = (file) =>
  /child_process'|\b(begin|spawned|runNode|tsc)\b.*\/kit\/(cli|workshop)\.ts'|(process\/harness|\/operators|\/patched|\/mutant-code|\/cluster-processes)\.ts'|(URL|join)\(.*\bdist[/']|generate\/api\.mjs|patched-copy\.mjs/.test(
    textOf(file),
  );

/** Whether a file changes or watches its process. Reading facts such as the platform does not count. @type {Trait} */
export const needsOwnProcess = (file) =>
  /\b(vi|globalThis)\.\w|\bprocess\.(?!(platform|execPath|gete?uid|pid)\b|env\['\w+'\] [!=]==)\w|\.prototype\b|watchProcess|patchEngine|(garbage|screens)\.ts'/.test(
    textOf(file),
  );

/** The command line leaves signal handlers and loader hooks in the process that runs it. @type {Trait} */
export const runsCommands = (file) =>
  /^(cli|house|system\/process)\//.test(file) || textOf(file).includes("/kit/cli.ts'");

/** Mutants are copies of the program, which a process never unloads. @type {Trait} */
export const loadsMutants = (file) => /mutant/i.test(file + textOf(file));

/** @type {Trait} */
const hasRandomLoops = (file) => textOf(file).includes("/kit/runs.ts'");

/** Whether a file does more at full size than in CI. @type {Trait} */
export const scalesWithLoops = (file) => hasRandomLoops(file) || /\benv\W+RUNS_FACTOR/.test(textOf(file));

/** What depends most on the version of Node, without the endings of the names. */
const RUNTIME = [
  'clusters/member/epochs/handover-signatures',
  'clusters/host/membership/identity',
  'clusters/host/transport/links',
  'clusters/machine/executor/guard',
  'clusters/machine/executor/stack',
  'clusters/machine/sandbox/limits',
  'clusters/machine/sandbox/vectors',
  'node/signature',
  'clusters/server/http/guard',
  'system/process/main-jobs',
  'system/process/own-transport',
  'system/process/signals',
];

/** The file of a name, in whichever tier it is. @param {string} name @param {readonly string[]} all */
function fileNamed(name, all) {
  const file = [`${name}.test.ts`, `${name}.long.test.ts`].find((each) => all.includes(each));
  if (file === undefined) throw new Error(`test/house/tiers.mjs names ${name}, which is no test file`);
  return file;
}

/** Every test file, in order. */
export function testFiles() {
  return readdirSync(TESTS, { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => file.endsWith('.test.ts'))
    .sort();
}

/** The files of a tier, which vitest's `--mode` names. Without one, vitest runs any file that it is asked for. @param {string} tier */
export function filesOf(tier) {
  const all = testFiles().filter((file) => !needsBrowser(file));
  if (tier === 'proofs') return all.filter(needsLean);
  if (tier === 'runtime') return RUNTIME.map((name) => fileNamed(name, all));
  if (tier === 'short') return all.filter((file) => !isLong(file) && !needsLean(file));
  if (tier === 'long') return all.filter((file) => isLong(file) || hasRandomLoops(file));
  // `.ci/run` gives the random loops of the short files their size in `npm test`, and so runs no file twice.
  if (tier === 'ci') return all.filter(isLong);
  return all;
}
