import { expect } from 'vitest';

const PAUSE_MS_MIN = 5;
const PAUSE_MS_MAX = 50;
/** It only ends a test that has failed, so it is far longer than a busy machine needs. */
const LIMIT_MS = 180_000;

/**
 * A condition that asks a server takes processor time from what it waits for. So an expensive condition gets longer pauses, but never
 * more than a tenth of the time that has passed.
 */
function pauseMs(conditionMs: number, waitedMs: number): number {
  return Math.max(PAUSE_MS_MIN, Math.min(3 * conditionMs, waitedMs / 10, PAUSE_MS_MAX));
}

/**
 * Polls until `condition` holds, and returns how long that took, milliseconds. The test fails after three minutes, or after `limitMs` if that
 * is longer: a shorter limit would only measure the machine.
 */
export function until(condition: () => boolean | Promise<boolean>, limitMs?: number): Promise<number>;
/** The same with a name for failure reports. */
export function until(what: string, condition: () => boolean | Promise<boolean>): Promise<number>;
export async function until(
  first: string | (() => boolean | Promise<boolean>),
  second?: number | (() => boolean | Promise<boolean>),
): Promise<number> {
  const condition = typeof first === 'function' ? first : second;
  if (typeof condition !== 'function') throw new TypeError('until needs a condition');
  const what = typeof first === 'string' ? first : condition.toString();
  const limitMs = Math.max(LIMIT_MS, typeof second === 'number' ? second : 0);
  const startedMs = performance.now();
  for (let askedMs = startedMs; !(await condition()); askedMs = performance.now()) {
    const nowMs = performance.now();
    if (nowMs - startedMs > limitMs) expect.fail(`not within ${limitMs} ms: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, pauseMs(nowMs - askedMs, nowMs - startedMs)));
  }
  return performance.now() - startedMs;
}
