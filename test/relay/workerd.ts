// Runs examples/relay-worker in workerd, on loopback. Its configuration allows no outgoing call, and wrangler is not involved.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { ROOT } from '../kit/tree.ts';

export const EXAMPLE = join(ROOT, 'examples/relay-worker');

/** If workerd is missing this says so, or throws with QUORUMCAST_SERVERS=required. */
export function hasWorkerd(): boolean {
  if (existsSync(join(EXAMPLE, 'node_modules/workerd'))) return true;
  const text = 'The Worker was NOT tried: run `npm ci --ignore-scripts --prefix examples/relay-worker`.';
  if (process.env['QUORUMCAST_SERVERS'] === 'required') throw new Error(text);
  process.stderr.write(`${text}\n`);
  return false;
}

/** `env` has the Worker's variables. The process ends with the test. */
export async function startWorkerd(env = {}, { port = 0, cwd = EXAMPLE } = {}) {
  const program = createRequire(join(EXAMPLE, 'package.json'))('workerd').default;
  const args = ['serve', 'local.capnp', `--socket-addr=http=127.0.0.1:${port}`, '--control-fd=3'];
  const child = spawn(program, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output += chunk;
    });
  const closed = once(child, 'close');
  async function kill() {
    child.kill('SIGKILL');
    await closed;
  }
  onTestFinished(kill);
  const [report] = await Promise.race([
    once(child.stdio[3], 'data'),
    closed.then(() => Promise.reject(new Error(`workerd has ended: ${output}`))),
  ]);
  const bound: number = JSON.parse(report).port;
  return { url: `ws://127.0.0.1:${bound}`, port: bound, kill, output: () => output };
}
