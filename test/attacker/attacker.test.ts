import { execFile } from 'node:child_process';
import { expect, test } from 'vitest';
import { runs } from '../kit/runs.ts';

/** Runs the attacker with some seeds, against a copy of the core with this bug if one is named. Gives what went wrong. */
function attacks(from: number, to: number, mutant?: string): Promise<string> {
  const args = ['scripts/lab-attack.mjs', `${from}`, `${to}`, ...(mutant === undefined ? [] : [mutant])];
  return new Promise((resolve, reject) => {
    execFile(process.execPath, args, (error, stdout, stderr) => {
      if (stdout === '') reject(error ?? new Error(stderr));
      else resolve(stdout);
    });
  });
}

test('no correct member misses or skips a message under random links and votes', {
  timeout: 240_000,
}, async () => {
  expect(await attacks(1, runs(1_000))).toBe('everything held\n');
});

test.each([
  ['deliver-without-echo', 1_678, 'correct members deliver 16, 0, 0, 0, 0, 16 in an hour'],
  ['deliver-shards-without-echo', 1_693, 'correct members deliver 3, 0, 3, 0, 0 in an hour'],
  ['skip-on-one-word', 38, 'p3 skips what p1 said before 2, which all others keep'],
  ['unnamed-shards-held', 14, 'correct members deliver 14, 14, 14 within 5 seconds'],
])('random links and votes reveal the bug %s', async (mutant, seed, wrong) => {
  const other = `node scripts/lab-attack.mjs 1 5000 ${mutant} finds another seed where this one shows nothing any more`;
  expect(await attacks(seed, seed, mutant), other).toContain(wrong);
});
