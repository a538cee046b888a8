import { expect, test } from 'vitest';
import { FULL_SIZE, seeds, variants } from '../kit/runs.ts';
import { playLie, playSeed } from './campaign.ts';
import { builtCode } from './code.ts';
import { LIES } from './lies.ts';

const code = await builtCode();
const names = Object.keys(LIES);

test.each(names)('%s is refused between two', (name) => playLie(code, name, 2));

test.each(variants(names))('%s is refused among four', (name) => playLie(code, name, 4));

// CI runs the same among two and four.
test.each(names)('%s is refused among seven', { skip: !FULL_SIZE }, (name) => playLie(code, name, 7));

test('games with liars, a delaying relay and power losses end alike at all correct members', async () => {
  const runs = [];
  for (const seed of seeds(20))
    runs.push(
      await playSeed(code, seed).catch((cause) => Promise.reject(new Error(`seed ${seed}`, { cause }))),
    );
  if (!FULL_SIZE) return;
  expect(runs.filter(({ ending, refused }) => ending === 'finished' && refused > 0).length).toBeGreaterThan(
    4,
  );
  expect(runs.filter(({ powerLosses }) => powerLosses > 0).length).toBeGreaterThan(10);
}, 3_600_000);
