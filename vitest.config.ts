import { fileURLToPath } from 'node:url';
import { defineConfig, type Plugin } from 'vitest/config';
import {
  filesOf,
  isSimulation,
  isTimed,
  loadsMutants,
  needsLean,
  needsOwnProcess,
  runsCommands,
} from './test/house/tiers.mjs';
import { noteWaits } from './test/house/waits.mjs';

// Node parses these certificates whenever it starts, which is most of what an empty process costs. Tests talk only to loopback.
delete process.env['NODE_EXTRA_CA_CERTS'];

/** Set by `npm run test:quick`. It cannot be a mode: each project loads this file again, without the mode. */
const IS_QUICK = process.env['QUORUMCAST_QUICK'] !== undefined;

const pathOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

/** At the lowest priority a test gets almost no processor time for as long as other tests are busy. */
const BACKGROUND = { testTimeout: 3_600_000, hookTimeout: 3_600_000 };

const OPTIMIZE_LATE = pathOf('test/house/optimize-late.cjs');

/** Settings that make a process, and all that it starts, cheaper. */
const ECONOMY = {
  execArgv: ['--require', OPTIMIZE_LATE],
  env: { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require ${JSON.stringify(OPTIMIZE_LATE)}` },
};

/**
 * Gives the tests the JavaScript in `folder` in place of `src/`. Node loads that by itself, which saves Vite most of its work, and
 * campaigns run at full speed. In watch mode tests import `src/`, so that a change there starts them again.
 */
function programIn(folder: string): Plugin {
  let watching = false;
  return {
    name: 'program',
    enforce: 'pre',
    configureVitest({ vitest }) {
      watching = vitest.config.watch;
    },
    resolveId(id) {
      const [, source, built] = /^(?:\.\.\/)+(?:src\/(.+)\.tsx?|dist\/(.+)\.js)$/.exec(id) ?? [];
      const path = source ?? built;
      return watching || path === undefined ? null : pathOf(`${folder}/${path}.js`);
    },
  };
}

/** Makes the tests of a project fail soon if they wait in vain, and name what they wait for. */
function impatient<Project extends { test: object }>(project: Project): Project {
  return {
    ...project,
    plugins: [noteWaits],
    test: { ...project.test, runner: pathOf('test/house/waits.runner.ts') },
  };
}

export default defineConfig(({ mode }) => {
  const files = filesOf(mode);
  const isSmall = ['short', 'runtime'].includes(mode);
  // The long tier, timed tests and the tests of a runtime use V8 as users do.
  const economy = ['short', 'ci', 'proofs'].includes(mode) ? ECONOMY : {};
  // Loading and compiling the program takes longer than most short files do, so they share processes. In CI most long files do, too.
  const isShared = (file: string): boolean =>
    (isSmall || (mode === 'ci' && !isTimed(file) && !loadsMutants(file))) && !needsOwnProcess(file);
  const isBackground = (file: string): boolean => mode === 'ci' && isSimulation(file);
  const paths = (wanted: (file: string) => boolean) => files.filter(wanted).map((file) => `test/${file}`);
  const those = (wanted: (file: string) => boolean) => paths((file) => wanted(file) && !isShared(file));
  const sharing = (name: string, wanted: (file: string) => boolean, options = {}) => ({
    extends: true as const,
    test: {
      name,
      include: paths((file) => isShared(file) && wanted(file)),
      isolate: false,
      setupFiles: ['test/house/fresh-helpers.setup.ts'],
      ...economy,
      ...options,
    },
  });
  return {
    plugins: [programIn(IS_QUICK ? '.quick' : 'dist')],
    test: {
      // Built code, and the copies of it that have a bug.
      server: { deps: { external: [/\/(dist|\.quick|quorumcast-[^/]+)\/.*\.js$/] } },
      globalSetup: IS_QUICK ? [] : ['test/house/build.setup.ts'],
      reporters: ['./scripts/check/closing-line.mjs', 'default'],
      setupFiles: ['test/house/processor-time.setup.ts'],
      env: isSmall ? { RUNS_FACTOR: process.env['RUNS_FACTOR'] ?? '0.02' } : {},
      // Two cores are the smallest machine that the tiers must pass on.
      ...(isSmall || mode === 'long' ? { maxWorkers: 2 } : {}),
      // Tests of real processes spend much time waiting for timers and disks, which a third file can use.
      ...(mode === 'ci' ? { maxWorkers: 3 } : {}),
      testTimeout: 600_000,
      hookTimeout: 300_000,
      expect: { poll: { timeout: 180_000 } },
      projects: [
        sharing('shared', (file) => !runsCommands(file) && !isBackground(file)),
        sharing('shared-simulations', isBackground, BACKGROUND),
        sharing('commands', (file) => runsCommands(file) && !isBackground(file)),
        {
          extends: true,
          test: {
            name: 'others',
            include: those((file) => !isSimulation(file) && !needsLean(file) && !isTimed(file)),
            ...economy,
          },
        },
        {
          extends: true,
          test: { name: 'simulations', include: those(isSimulation), ...economy, ...BACKGROUND },
        },
        { extends: true, test: { name: 'proofs', include: those(needsLean), ...economy, ...BACKGROUND } },
        {
          extends: true,
          test: {
            name: 'timed',
            include: those(isTimed),
            // One file at a time, after everything else, so that they measure their cluster and not its neighbours.
            fileParallelism: false,
            sequence: { groupOrder: 1 },
          },
        },
      ].map((project) => (mode === 'short' ? impatient(project) : project)),
    },
  };
});
