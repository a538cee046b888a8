import { execFile, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { jsonLines } from '../../kit/cli.ts';
import { FULL_SIZE } from '../../kit/runs.ts';
import { FAULT_KINDS } from '../nemesis/plan.mjs';

const MAIN = fileURLToPath(new URL('../nemesis/main.mjs', import.meta.url));

interface Run {
  readonly code: number | null;
  readonly lines: readonly Record<string, unknown>[];
  readonly stderr: string;
}

/** `onLine`: told of everything it says, with a way to interrupt it. */
function nemesis(
  args: readonly string[],
  onLine?: (text: string, interrupt: () => void) => void,
): Promise<Run> {
  const child = spawn(process.execPath, [MAIN, '--json', ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
    onLine?.(text, () => child.kill('SIGINT'));
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  return new Promise((resolve) => {
    child.once('close', (code) => resolve({ code, lines: jsonLines(stdout), stderr }));
  });
}

describe('the nemesis', () => {
  test('in short form keeps all guarantees under every kind of fault, with and without a liar', async () => {
    const { code, lines, stderr } = await nemesis(['--minutes', '0.1']);
    const verdict = lines.at(-1);
    expect(stderr, JSON.stringify(verdict)).toBe('');
    expect(verdict).toMatchObject({ event: 'verdict', violations: [] });
    expect(code).toBe(0);
    expect(Object.keys(verdict?.['kinds'] as object).length).toBe(FAULT_KINDS.length);
    expect(verdict?.['faults']).toBeGreaterThanOrEqual(2 * FAULT_KINDS.length - 1);
    expect(verdict?.['messages']).toBeGreaterThan(100);
  });

  // test/clusters/lab/virtual/nodes.long.test.ts has such disks in virtual time.
  test('notices disks that lie about syncing', { skip: !FULL_SIZE }, async () => {
    const { code, lines, stderr } = await nemesis([
      '--sabotage',
      '--minutes',
      '0.5',
      '--only',
      'kill',
      '--seed',
      '3',
    ]);
    expect(code).toBe(1);
    expect(String(lines.at(-1)?.['violations'])).toMatch(
      /ERR_STATE_ROLLED_BACK|ERR_STORAGE_CORRUPT|say-once|agreement|durability/,
    );
    expect(stderr).toMatch(/^keys, logs and traces are in /);
    expect(lines.at(-1)?.['replay']).toBe(
      'npm run lab -- nemesis --seed 3 --minutes 0.5 --only kill --sabotage',
    );
  });

  test('judges and reports the faults so far when it is interrupted', async () => {
    const { code, lines, stderr } = await nemesis(['--seed', '5'], (text, interrupt) => {
      if (text.includes('"event":"fault"') && text.includes('"n":3,')) interrupt();
    });
    expect(stderr).toMatch(/^interrupted: /);
    expect(lines.at(-1)).toMatchObject({ event: 'verdict', seed: 5, violations: [] });
    expect(lines.at(-1)?.['faults']).toBeGreaterThan(0);
    expect(code).toBe(2);
  });

  test.each([[['--seed', 'x']], [['--only', 'earthquake']], [['--no-such']]])(
    'refuses %j and shows its usage',
    async (args) => {
      const { code, stderr } = await nemesis(args);
      expect(code).toBe(2);
      expect(stderr).toMatch(/npm run lab -- nemesis \[options\]/);
    },
  );
});

// test/clusters/machine/executor/kept-keys.test.ts and test/clusters/member/epochs/used-names.long.test.ts run in its place.
test('no retry pays twice across the vote for order 8, kills, a fetch and a recovery', {
  skip: !FULL_SIZE,
}, async () => {
  const main = fileURLToPath(new URL('../nemesis/retries-main.mjs', import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, [main, '--json']);
  const verdict = jsonLines(stdout).at(-1);
  expect(verdict).toMatchObject({ violations: [], payments: 72 });
  expect(verdict?.['gone']).toBeGreaterThan(0);
});
