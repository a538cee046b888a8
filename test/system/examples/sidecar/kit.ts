// Folders, a relay and processes for the tests of examples/sidecar.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';
import { makeKey } from '../../../../examples/sidecar/folder.ts';
import { startRelay } from '../../../../src/relay.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { ROOT } from '../../../kit/tree.ts';

export const EXAMPLE = join(ROOT, 'examples/sidecar');
export const MAIN = join(EXAMPLE, 'main.mjs');

/** A relay, and a folder with a key for each name. */
export async function parties(names: string[]) {
  const relay = await startRelay();
  onTestFinished(() => relay.close());
  const root = temporaryFolder();
  const dirOf = (name: string) => join(root, name);
  const members = Object.fromEntries(names.map((name) => [name, makeKey(dirOf(name))]));
  const settings = (name: string, more = {}) => ({
    name,
    members,
    relays: [`${relay.url}/${name.replace(/\W/g, '-')}`],
    ...more,
  });
  const settingsFile = (name: string, more = {}) => {
    const path = join(temporaryFolder(), 'settings.json');
    writeFileSync(path, JSON.stringify(settings(name, more)));
    return path;
  };
  return { dirOf, members, settings, settingsFile };
}

/** Starts a program. `ended` resolves once all its processes have closed their output. */
export function start(program: string, args: string[], env = {}) {
  const child = spawn(program, args, { env: { ...process.env, ...env } });
  onTestFinished(() => void child.kill('SIGKILL'));
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'])
    child[name].setEncoding('utf8').on('data', (text) => {
      output[name] += text;
    });
  child.stdin.on('error', () => undefined);
  return { child, ended: once(child, 'close').then(([code]) => ({ code, ...output })) };
}

export function sidecar(dir: string) {
  const { child, ended } = start(process.execPath, [MAIN, 'rpc', '--dir', dir]);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const read = async () => JSON.parse((await lines.next()).value);
  const write = (method: string, params?: unknown, id: unknown = 1) =>
    child.stdin.write(`${JSON.stringify({ jsonrpc: '2.0', id, method, params })}\n`);
  /** Resolves to the result, or to the error with the fields of its `data`. */
  const call = async (method: string, params?: unknown) => {
    write(method, params);
    const { result, error } = await read();
    return result ?? { number: error.code, message: error.message, ...error.data };
  };
  return { child, ended, read, write, call };
}
