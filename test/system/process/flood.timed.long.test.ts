import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { jsonLines } from '../../kit/cli.ts';
import { variants } from '../../kit/runs.ts';

const MAIN = fileURLToPath(new URL('../nemesis/flood-main.mjs', import.meta.url));

/** Under which counter each has to be found; 'evidence' says of whom. The attacker has the key of p0. */
const COUNTED: Readonly<Record<string, string>> = {
  votes: 'evidence',
  initials: 'evidence',
  pulls: 'limited p0',
  statuses: 'limited p0',
  pings: 'limited p0',
  horizons: 'limited p0',
  histories: 'limited p0',
  elements: 'malformed-frame',
  giant: 'frame-too-large',
  idle: 'too-many-connections',
  babble: 'tls-failed',
};

/**
 * A member limits these only once it has read 49,152 more than the 12,288 a second that it allows. Within 2 s that takes 37,000 a
 * second, which a busy machine does not reach.
 */
const SECONDS = { horizons: 12 };

function flood(attack: string): Promise<Record<string, unknown>> {
  const seconds = String(SECONDS[attack] ?? 2);
  const child = spawn(process.execPath, [MAIN, '--json', '--seconds', seconds, '--attack', attack]);
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  return new Promise((resolve, reject) => {
    child.once('close', () => {
      const [result] = jsonLines(stdout);
      if (result === undefined) reject(new Error(stderr));
      else resolve(result);
    });
  });
}

// How fast is for `npm run lab -- flood` to say, on a machine of its own.
test.each(variants(Object.entries(COUNTED)))(
  'members that are flooded with %s stay within their bound, count the excess, and continue to deliver',
  async (attack, counter) => {
    const result = await flood(attack);
    expect(result['growthBytes']).toBeLessThan(Number(result['boundBytes']));
    expect(Object(result['counted'])[counter]).toBeGreaterThan(0);
    expect(result['p50Ms']).toBeGreaterThan(0);
  },
);

test.each(variants(['readers', 'lines', 'pipelines']))(
  'clients that never read (%s) do not make members grow beyond their bound',
  async (attack) => {
    const result = await flood(attack);
    expect(result['growthBytes']).toBeLessThan(Number(result['boundBytes']));
    expect(result['p50Ms']).toBeGreaterThan(0);
  },
);
