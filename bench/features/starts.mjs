// The processor time until a process has done its first job.
import { spawnSync } from 'node:child_process';
import { ROOT } from '../kit/checkout.mjs';

const REPORT = `process.on('exit', () => console.error(process.cpuUsage().user + process.cpuUsage().system))`;

function timed(...args) {
  const first = ['--import', `data:text/javascript,${encodeURIComponent(REPORT)}`];
  const { stderr } = spawnSync(process.execPath, [...first, ...args], { cwd: ROOT, encoding: 'utf8' });
  return { 'processor ms': Number(stderr.trim().split('\n').at(-1)) / 1_000 };
}

export function measure(row) {
  row('a start', 'Node alone', timed('-e', '0'));
  for (const args of [['--help'], ['relay', '--help']])
    row('a start', `quorumcast ${args.join(' ')}`, timed('dist/command/main.js', ...args));
  for (const name of ['protocols', 'group', 'rehearse'])
    row('an import', `quorumcast/${name}`, timed('-e', `import('quorumcast/${name}')`));
}
