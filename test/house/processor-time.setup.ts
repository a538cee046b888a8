import { existsSync, readFileSync } from 'node:fs';
import { afterAll } from 'vitest';

const STAT = '/proc/self/stat';
/** Linux reports times in hundredths of a second. */
const TICK_MS = 10;

/** The processor time of this process, and on Linux also that of the children that have ended. */
function processorMs(): number {
  const { user, system } = process.cpuUsage();
  const children = existsSync(STAT)
    ? readFileSync(STAT, 'utf8').split(') ').at(-1).split(' ').slice(13, 15)
    : [];
  return (user + system) / 1_000 + children.reduce((sum, ticks) => sum + Number(ticks) * TICK_MS, 0);
}

const beforeMs = processorMs();

// biome-ignore lint/correctness/noEmptyPattern: vitest demands a pattern for the fixtures, of which this needs none
afterAll(({}, file) => {
  file.meta.processorMs = processorMs() - beforeMs;
});
