import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { VERSION } from '../../src/index.ts';
import { startRegistry } from '../kit/registry.ts';
import { ROOT } from '../kit/tree.ts';
import { folderForTest, run, write } from '../kit/workshop.ts';

/** What the build needs of the development dependencies: the others take long to install. */
const TO_BUILD = [
  ...['typescript', '@types/node', '@types/cli-progress', 'ws'],
  ...['esbuild', 'vite', 'preact', 'preact-render-to-string', '@jitl/quickjs-wasmfile-release-sync'],
  ...['uqr', 'libsodium-wrappers-sumo', 'core-js-pure', 'whatwg-url', 'buffer'],
];

/** A checkout as a newcomer finds it: sources, and nothing that was built. */
function checkout(): string {
  const folder = folderForTest();
  const files = readdirSync(ROOT).filter((name) =>
    /^(\.npmrc|tsconfig\..*|LICENSE|src|web|scripts|examples|template|template-game|template-group)$/.test(
      name,
    ),
  );
  for (const name of files) cpSync(join(ROOT, name), join(folder, name), { recursive: true });
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const development = TO_BUILD.map((name) => [name, manifest.devDependencies[name]]);
  write(folder, {
    'package.json': { ...manifest, devDependencies: Object.fromEntries(development) },
    '.gitignore': readFileSync(join(ROOT, '.gitignore'), 'utf8'),
  });
  return folder;
}

function repository(): string {
  const folder = checkout();
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.org'];
  for (const args of [
    ['init', '--quiet'],
    ['add', '.'],
    [...author, 'commit', '--quiet', '-m', 'all'],
  ]) {
    expect(run(folder, 'git', args).status).toBe(0);
  }
  return folder;
}

/** Runs npm against a registry on this machine: not in this thread, which has to answer. */
async function npm(folder: string, registry: string, ...args: string[]): Promise<string> {
  const settings = {
    npm_config_registry: registry,
    npm_config_cache: join(folder, '.cache'),
    npm_config_audit: 'false',
  };
  const child = spawn('npm', args, {
    cwd: folder,
    env: { ...process.env, ...settings },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => {
      text += String(chunk);
    });
  }
  const [status] = await once(child, 'close');
  expect(status, text).toBe(0);
  return text;
}

function expectInstalled(folder: string, program: string): void {
  expect(run(folder, program, ['version']).text).toContain(`quorumcast ${VERSION} `);
}

// Both install dozens of packages, and the first builds from nothing: that takes a busy machine its time.
test('npm installs it from a git repository', { timeout: 600_000 }, async () => {
  const registry = await startRegistry();
  const project = folderForTest();
  write(project, { 'package.json': { private: true, type: 'module' } });
  // With the options that the page gives.
  const page = readFileSync(join(ROOT, 'docs/clusters/reference/deployment.md'), 'utf8');
  const options = /`npm install (.*)git\+https:/.exec(page)?.[1]?.trim().split(' ') ?? [];
  expect(options).toEqual(['--allow-git=root']);
  await npm(project, registry, 'install', ...options, `git+file://${repository()}`);
  expectInstalled(project, join(project, 'node_modules/.bin/quorumcast'));
  write(project, { 'program.js': "import { VERSION } from 'quorumcast'; console.log(VERSION);" });
  expect(run(project, process.execPath, ['program.js']).text).toBe(`${VERSION}\n`);
  // What was installed has no sources and cannot build, and yet passes itself on.
  const made = run(project, join(project, 'node_modules/.bin/quorumcast'), ['new', 'shop']);
  expect(made.status, made.text).toBe(0);
  const packed = run(project, 'tar', ['-tzf', `shop/vendor/quorumcast-${VERSION}.tgz`]).text;
  for (const path of ['dist/command/main.js', 'template/gitignore'])
    expect(packed).toContain(`package/${path}`);
  const dice = run(project, join(project, 'node_modules/.bin/quorumcast'), [
    'new',
    'dice',
    '--template',
    'group',
  ]);
  expect(dice.status, dice.text).toBe(0);
  expect(run(project, 'tar', ['-tzf', `dice/vendor/quorumcast-group-${VERSION}.tgz`]).text).toContain(
    'package/dist/lobby.d.ts',
  );
});

test('npm installs a checkout for the whole machine, and packs it for others', async () => {
  const registry = await startRegistry();
  const source = checkout();
  cpSync(join(ROOT, 'dist'), join(source, 'dist'), { recursive: true });
  // Built already: the compiler need not come.
  await npm(source, registry, 'install', '--omit=dev');
  const everywhere = folderForTest();
  await npm(source, registry, 'install', '--global', '--prefix', everywhere, '.');
  expectInstalled(everywhere, join(everywhere, 'bin/quorumcast'));
  await npm(source, registry, 'pack');
  const server = folderForTest();
  const packed = join(source, `quorumcast-${VERSION}.tgz`);
  await npm(server, registry, 'install', '--global', '--prefix', server, packed);
  expectInstalled(server, join(server, 'bin/quorumcast'));
});
