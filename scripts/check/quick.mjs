#!/usr/bin/env node
/**
 * Runs the short tests of some folders or files against `src/` as it is now, without building. Exit code: vitest's, or 64 if the
 * arguments select no test.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { selectTests } from './quick/selection.mjs';
import { stripTypes } from './quick/strip-types.mjs';

const USAGE = `usage: npm run test:quick -- FOLDER|FILE... [OPTIONS OF VITEST]

  npm run test:quick -- protocol
  npm run test:quick -- template-group examples/cards
  npm run test:quick -- src/protocol/order test/node/orderer.test.ts -t checkpoint`;

const root = fileURLToPath(new URL('../..', import.meta.url));
const vitest = join(dirname(createRequire(import.meta.url).resolve('vitest/package.json')), 'vitest.mjs');

/** @param {string} message @param {number} code @returns {never} */
function fail(message, code) {
  console.error(message);
  process.exit(code);
}

const args = process.argv.slice(2);
if (args.includes('--help') || args.includes('-h')) {
  console.log(USAGE);
  process.exit();
}
const firstOption = args.findIndex((arg) => arg.startsWith('-'));
const options = firstOption < 0 ? [] : args.splice(firstOption);
if (args.length === 0) fail(USAGE, 64);

const { files, notes, problem } = selectTests(args, root, process.env['INIT_CWD'] ?? process.cwd());
if (problem !== undefined) fail([problem, ...notes].join('\n'), 64);
if (!existsSync(join(root, 'dist/bundled')))
  fail('The engine for rules has not been built yet: run `npm run build` once.', 1);
await stripTypes(join(root, 'src'), join(root, '.quick')).catch((error) => fail(error.message, 1));

const selected = files.map((file) => join(root, 'test', file));
const { status } = spawnSync(
  process.execPath,
  [vitest, 'run', '--mode', 'short', ...selected, '--execArgv=--enable-source-maps', ...options],
  { cwd: root, stdio: 'inherit', env: { ...process.env, QUORUMCAST_QUICK: '1' } },
);
console.log(`\n${notes.join('\n')}`);
process.exitCode = status ?? 1;
