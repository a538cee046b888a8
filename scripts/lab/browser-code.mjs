// Lets simulated members run the code that browsers get: the built bundle, with its stand-ins.
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { NODE_CODE } from '../../dist/lab/virtual/group-world.js';
import { BUNDLED } from '../build/bundled-files.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** The name of the one part of the bundle that contains a text. @param {string} text */
export function partWith(text) {
  const isIt = (name) =>
    name.startsWith('group-part-') && readFileSync(join(BUNDLED, name), 'utf8').includes(text);
  const names = readdirSync(BUNDLED).filter(isIt);
  if (names.length !== 1)
    throw new Error(`${names.length} parts of the bundle contain ${JSON.stringify(text)}`);
  return names[0];
}

/**
 * Loads a copy of the bundle's engine and platform.
 *
 * @param {(text: string, name: string) => string} change Lets a test plant a bug in a file of the copy.
 * @returns {import('../../src/lab/virtual/group-world.ts').GroupCode}
 */
export function loadBrowserCode(change = (text) => text) {
  // The copy lies outside the package, whose `imports` give Node this module.
  const crypto = new URL('../../dist/host/platform/node-crypto.js', import.meta.url).href;
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-browser-code-'));
  try {
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction');
    for (const name of readdirSync(BUNDLED).filter((each) => /^(group|has-own)/.test(each))) {
      const built = readFileSync(join(BUNDLED, name), 'utf8');
      writeFileSync(join(folder, name), change(built.replaceAll('#runtime-crypto', crypto), name));
    }
    // Unlike `import`, this avoids a test runner's loader, which would transform the bundle and slow it down.
    const load = createRequire(join(folder, 'group.mjs'));
    const { PLATFORM } = load(`./${partWith('durableStorage: "indexeddb"')}`);
    return { ...load('./group-engine.mjs'), PLATFORM };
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
