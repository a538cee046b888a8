#!/usr/bin/env node
/**
 * Runs `quorumcast/client` against the example of payments, a group through a relay, and a game with secrets, on Node, Deno and Bun:
 * `npm run check -- runtimes`. Deno and Bun are fetched once, from their makers' packages in the npm registry, into `node_modules/.cache`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../dist/cli/member/ports.js';
import { startRelay } from '../../examples/relay/relay.mjs';
import { fetched } from './fetched.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** The packages put their programs in place by scripts of their own. @param {string} name @param {string} version */
function program(name, version) {
  return join(
    fetched(`${name}-${version}`, { [name]: version }, { scripts: true }),
    'node_modules',
    '.bin',
    name,
  );
}

const RUNTIMES = {
  Node: [process.execPath],
  Deno: [program('deno', '2.9.6'), 'run', '--no-lock', '--node-modules-dir=manual'],
  Bun: [program('bun', '1.5.0'), '--no-install'],
};

const [port] = await freePorts(11);
const example = spawn(process.execPath, ['examples/payments/main.mjs', String(port)], {
  cwd: root,
  stdio: ['ignore', 'pipe', 'inherit'],
});
const closed = once(example, 'close');
await Promise.race([once(example.stdout, 'data'), closed]);
const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1', NO_PROXY: '127.0.0.1' };
const relay = await startRelay();
/** A member in a directory has files, a socket as its lock, and native ciphers. */
const DENO_GROUP = ['net', 'read', 'write', 'env', 'sys', 'ffi'].map((right) => `--allow-${right}`);
for (const [name, [command, ...flags]] of Object.entries(RUNTIMES)) {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-'));
  const forDeno = (rights) => (name === 'Deno' ? rights : []);
  const programs = {
    client: [
      ...forDeno(['--allow-net=127.0.0.1']),
      'test/clusters/client/runtime.mjs',
      `http://127.0.0.1:${port}`,
    ],
    group: [...forDeno(DENO_GROUP), 'test/group/runtime.mjs', `${relay.url}/${name}`, folder],
    secrets: [...forDeno(['--allow-read', '--allow-env']), 'test/secrets/runtime.mjs'],
  };
  for (const [part, args] of Object.entries(programs)) {
    const child = spawn(command, [...flags, ...args], { cwd: root, env, stdio: 'inherit', timeout: 120_000 });
    const [status] = await once(child, 'close');
    console.log(`${name}, ${part}: ${status === 0 ? 'passed' : 'failed'}`);
    if (status !== 0) process.exitCode = 1;
  }
  rmSync(folder, { recursive: true, force: true });
}
await relay.close();
example.kill('SIGINT');
await closed;
