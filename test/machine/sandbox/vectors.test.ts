// Pins engine 1. Members of different releases must compute exactly this, so a difference is never mended by changing
// `vectors.json`: it needs a new engine version beside this one. `npm run test:node24` runs this file too.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { PROGRAMS } from './programs.ts';
import { outcomesOf } from './run-vectors.mjs';

const VECTORS = JSON.parse(readFileSync(new URL('vectors.json', import.meta.url), 'utf8'));

test('the engine and its prelude have their pinned bytes, and give the pinned outputs and fuel', () => {
  expect(outcomesOf(VECTORS)).toEqual(VECTORS);
  expect(VECTORS.machines[0].calls.map(({ name }) => name)).toEqual(Object.keys(PROGRAMS));
});

test.each([
  ['Pacific/Chatham', 'tr_TR.UTF-8', []],
  ['America/St_Johns', 'C', ['--stack-size=500', '--no-wasm-dynamic-tiering', '--no-wasm-tier-up']],
])(
  'they are the same in a process in the zone %s with the locale %s and the flags %j',
  (TZ, LC_ALL, flags) => {
    const script = fileURLToPath(new URL('run-vectors.mjs', import.meta.url));
    const { stdout, stderr } = spawnSync(process.execPath, [...flags, script], {
      env: { TZ, LC_ALL },
      input: JSON.stringify(VECTORS),
      encoding: 'utf8',
    });
    expect(stderr).toBe('');
    expect(JSON.parse(stdout)).toEqual(VECTORS);
  },
);
