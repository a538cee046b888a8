// The project of `quorumcast new --template group`, outside the checkout, and its npm scripts.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished } from 'vitest';
import { quorumcast } from './cli.ts';
import { ROOT } from './tree.ts';

const manifestIn = (folder: string) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
const environment = (more = {}) => ({
  PATH: process.env.PATH,
  NO_COLOR: '1',
  npm_config_update_notifier: 'false',
  ...more,
});

/** Writes the project, and installs it without a registry: quorumcast from its packed file, and all else as links into the checkout. */
export async function createDice(project: string, template = 'group'): Promise<void> {
  expect(await quorumcast(['new', project, '--template', template])).toMatchObject({ code: 0 });
  const { quorumcast: packed, ...dependencies } = manifestIn(project).dependencies;
  const installed = join(project, 'node_modules/quorumcast');
  mkdirSync(installed, { recursive: true });
  const archive = join(project, packed.replace('file:', ''));
  await promisify(execFile)('tar', ['-xzmf', archive, '--strip-components=1', '-C', installed]);
  const all = {
    ...dependencies,
    ...manifestIn(project).devDependencies,
    ...manifestIn(installed).dependencies,
  };
  for (const name of [...Object.keys(all), '.bin/vite', '.bin/vitest']) {
    const link = join(project, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules', name), link);
  }
}

/** Names the project's relays until the test ends. */
export function nameRelays(project: string, relays: { relay?: string; relays?: string[] }): void {
  const file = join(project, 'page/relays.ts');
  const before = readFileSync(file, 'utf8');
  writeFileSync(file, before.replace(/= \{\n[\s\S]*/, `= ${JSON.stringify(relays)};\n`));
  onTestFinished(() => writeFileSync(file, before));
}

/** Runs npm in the project to its end. Rejects unless it exits with 0. */
export function npm(project: string, args: string[], env = {}) {
  return promisify(execFile)('npm', args, { cwd: project, env: environment(env) });
}

/** Starts a command in the project, and waits until it prints a URL. It ends with the test, together with its children. */
export async function serve(project: string, [program, ...args]: string[], env = {}) {
  const child = spawn(program, args, { cwd: project, env: environment(env), detached: true });
  const closed = once(child, 'close');
  let isRunning = true;
  void closed.then(() => {
    isRunning = false;
  });
  onTestFinished(async () => {
    if (isRunning) process.kill(-child.pid, 'SIGKILL');
    await closed;
  });
  let output = '';
  const url = await new Promise<string>((resolve, reject) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        output += chunk;
        const [found] = /(?:https?|ws):\/\/[\w.]+:\d+\/?(?=\s)/.exec(output) ?? [];
        if (found !== undefined) resolve(new URL(found).href);
      });
    void closed.then(([code]) => reject(new Error(`${program} has ended with ${code}: ${output}`)));
  });
  /** Signals the process alone, as a platform does, or all its processes, as Ctrl-C does. Resolves to the exit code once all have ended. */
  async function stop(signal: 'SIGTERM' | 'SIGINT' | 'SIGKILL') {
    process.kill(signal === 'SIGINT' ? -child.pid : child.pid, signal);
    return (await closed)[0];
  }
  return { url, stop, output: () => output };
}
