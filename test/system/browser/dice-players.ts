// Plays the dice game on its pages.
import { expect } from 'vitest';

export const PATIENT = { timeout: 600_000, interval: 200 };

export async function sit(tab, name: string): Promise<void> {
  await tab.fill('#name', name);
  await tab.click('button', 'Sit down');
}

/** Leaves or gives up, and answers the question whether that was meant. */
export async function exit(tab, way: 'Leave' | 'Give up'): Promise<void> {
  await tab.click('summary', way);
  await tab.click('button', `Yes, ${way.toLowerCase()}`);
}

/** Runs in a page. Whoever is on turn rolls once, and holds. Returns the scores once the game is over. */
export function playOn() {
  const scores = globalThis.queryAll('#standings b').map((score) => score.textContent);
  if (scores.some(Boolean)) return scores.join();
  globalThis
    .queryAll('.own-turn button')
    .findLast((button) => button.ariaDisabled !== 'true')
    ?.click();
}

/** Plays to the end, and returns the scores, which all pages must show alike. */
export async function finish(tabs): Promise<string> {
  let scores = [];
  const isOver = async () => {
    scores = await Promise.all(tabs.map((tab) => tab.evaluate(playOn)));
    return scores.every(Boolean);
  };
  await expect.poll(isOver, PATIENT).toBe(true);
  expect(new Set(scores).size).toBe(1);
  return scores[0];
}

/** Plays until all pages are in this lap. A page that is there makes no further move. */
export async function playUntil(lap: number, tabs): Promise<void> {
  const step = `document.querySelector('.facts')?.textContent.includes('Turn ${lap} of') || (${playOn})()`;
  await expect
    .poll(() => Promise.all(tabs.map((tab) => tab.evaluate(step))), PATIENT)
    .toEqual(tabs.map(() => true));
}
