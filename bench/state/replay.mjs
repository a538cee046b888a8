// How fast an outsider replays what a bank with agreed rules has done.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { childrenCpuMs } from './usage.mjs';

const MAIN = fileURLToPath(new URL('../../dist/command/main.js', import.meta.url));

/**
 * Exports the record of the bank in `dir`, stops the bank, and returns the results of all rounds. The time is
 * that of the whole command: its start, the audit, and the replay from an empty state.
 */
export async function replay(dir, bank, { rounds, signal }) {
  const quorumcast = (...args) =>
    promisify(execFile)(process.execPath, [MAIN, ...args, '--json'], { cwd: dir, signal });
  await quorumcast('record', 'export', 'export', '--http', await bank.members[0].ask('listen'));
  await bank.stop();
  const results = [];
  for (let round = 1; round <= rounds; round += 1) {
    console.error(`replay: round ${round} of ${rounds}`);
    const [startMs, cpuMs] = [performance.now(), childrenCpuMs()];
    const { stdout } = await quorumcast(
      'record',
      'audit',
      'export',
      '--replay',
      '--state',
      `audit-${round}.json`,
    );
    const { commands } = JSON.parse(stdout.trim().split('\n').at(-1));
    results.push({
      commands,
      perSecond: (1_000 * commands) / (performance.now() - startMs),
      cpuMicros: (1_000 * (childrenCpuMs() - cpuMs)) / commands,
    });
  }
  return results;
}
