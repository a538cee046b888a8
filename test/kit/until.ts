import { expect } from 'vitest';

const POLL_MS = 5;
/** It only ends a test that has failed, so it is far longer than a busy machine needs. */
const LIMIT_MS = 60_000;

/** Polls until `condition` holds, and returns how long that took, milliseconds. The test fails after `limitMs`, a minute by default. */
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
  const limitMs = typeof second === 'number' ? second : LIMIT_MS;
  const startedMs = performance.now();
  while (!(await condition())) {
    if (performance.now() - startedMs > limitMs) expect.fail(`not within ${limitMs} ms: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  return performance.now() - startedMs;
}
