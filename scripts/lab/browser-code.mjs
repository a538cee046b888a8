// Lets simulated members run the code that browsers get: the built bundle, with its stand-ins.
import { copyFileSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { NODE_CODE } from '../../dist/lab/virtual/group-world.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** The fields of `GroupCode`. The bundle has them under these names, but does not export them. */
const INTERNALS = ['startGroup', 'logStorage', 'PLATFORM'];

/**
 * Loads a copy of the bundle that differs by one more export.
 *
 * @param {(text: string) => string} change Lets a test plant a bug in the copy.
 * @returns {import('../../src/lab/virtual/group-world.ts').GroupCode}
 */
export function loadBrowserCode(change = (text) => text) {
  const built = readFileSync(join(ROOT, 'dist/bundled/group-shared.mjs'), 'utf8');
  // The copy lies outside the package, whose `imports` give Node this module.
  const crypto = new URL('../../dist/host/platform/node-crypto.js', import.meta.url).href;
  const bundle = change(built.replaceAll('#runtime-crypto', crypto));
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-browser-code-'));
  try {
    const copy = join(folder, 'group-shared.mjs');
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction');
    copyFileSync(join(ROOT, 'dist/bundled/has-own.mjs'), join(folder, 'has-own.mjs'));
    writeFileSync(copy, `${bundle}\nexport const GROUP_CODE = { ${INTERNALS.join(', ')} };\n`);
    // Unlike `import`, this avoids a test runner's loader, which would transform the bundle and slow it down.
    return createRequire(copy)(copy).GROUP_CODE;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Does a seeded run with the correct members on `code`. If it keeps all promises, does it again on the modules for Node, and demands
 * the same packets and files. That also exposes a bug which members survive, such as a file that they cannot read and so rebuild.
 *
 * @template {{ violations: readonly string[], checksums: Readonly<Record<string, number>> }} Run
 * @param {(scenario: object) => Promise<Run>} run
 * @param {object} scenario
 * @param {ReturnType<typeof loadBrowserCode>} code
 * @returns {Promise<Run>}
 */
export async function runOnBrowserCode(run, scenario, code) {
  const result = await run({ ...scenario, code });
  if (result.violations.length > 0) return result;
  const { checksums } = await run({ ...scenario, code: NODE_CODE });
  const differing = Object.keys({ ...checksums, ...result.checksums }).filter(
    (name) => checksums[name] !== result.checksums[name],
  );
  if (differing.length === 0) return result;
  return { ...result, violations: [`the code for Node gives other bytes in ${differing.join(', ')}`] };
}

/** Whether the correct members of a campaign's run with this seed run that code. @param {number} seed */
export const isBrowserSeed = (seed) => seed % 3 === 0;
