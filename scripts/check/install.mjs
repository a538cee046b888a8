#!/usr/bin/env node
/**
 * Installs the packed package with every package manager that people use, each in a project of its own, and runs a machine:
 * `npm run check -- install [NAME...]`. The package managers come from the npm registry, and so does what the package depends on;
 * `npm test` has what needs no network.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { fetched } from './fetched.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const MANAGERS = {
  npm: '10.9.4',
  pnpm: '10.34.10',
  pnpm11: 'npm:pnpm@11.29.1',
  yarn: '1.22.22',
  '@yarnpkg/cli-dist': '4.18.1',
};
/** Starts a member in the folder that its argument names, and submits a command. */
const MEMBER = `
  import { existsSync, writeFileSync } from 'node:fs';
  import * as qc from 'quorumcast';
  const home = process.argv[2];
  if (!existsSync(home + '/anna.key')) await qc.writeIdentity(qc.generateIdentity('anna'), home + '/anna.key');
  const identity = await qc.loadIdentity(home + '/anna.key');
  if (!existsSync(home + '/cluster.json')) {
    const definition = qc.initCluster([qc.makeCard(identity, ['127.0.0.1:27400'])], { name: 'install', ordered: true });
    writeFileSync(home + '/cluster.json', qc.serializeClusterDefinition(qc.signCluster(definition, identity)));
  }
  const node = await qc.createNode({ cluster: home + '/cluster.json', identity, dataDir: home + '/data' });
  try {
    const machine = await qc.replicate(node, { transact: (tx) => tx.put(['used'], true) });
    await machine.submit(null);
  } finally {
    await node.close();
  }`;

// pnpm 11 needs Node 22.
const node22 = join(fetched('node-22', { node: '22' }, { scripts: true }), 'node_modules/node/bin');
const PATH = [node22, process.env['PATH']].join(delimiter);

/** @param {string} folder @param {readonly string[]} command */
function run(folder, [program = '', ...args]) {
  const env = {
    ...process.env,
    YARN_CACHE_FOLDER: join(folder, '..', 'cache'),
    YARN_ENABLE_TELEMETRY: '0',
    PATH,
  };
  const { status, stdout, stderr } = spawnSync(program, args, { cwd: folder, env, encoding: 'utf8' });
  return { failed: status !== 0, text: `${stdout}${stderr}` };
}

/** Says what is wrong with the store that an installation uses. @param {string} project @param {boolean} isWithoutLmdb */
function wrongStore(project, isWithoutLmdb) {
  const expected = join(project, 'data', isWithoutLmdb ? 'state.state.journal' : 'state.state');
  if (!existsSync(expected)) return `there is no ${expected}`;
  if (!isWithoutLmdb) return undefined;
  // The way before it has left a state in lmdb.
  const { text } = run(project, ['node', 'member.mjs', join(project, '../npm')]);
  return text.includes('needs lmdb') ? undefined : `a state in lmdb was not refused: ${text}`;
}

const modules = join(fetched('package-managers', MANAGERS), 'node_modules');
const place = mkdtempSync(join(tmpdir(), 'quorumcast-install-'));
try {
  const packed = run(root, ['npm', 'pack', '--ignore-scripts', '--silent', '--pack-destination', place]);
  if (packed.failed) throw new Error(packed.text);
  const tarball = join(place, packed.text.trim());
  const npm10 = ['node', join(modules, 'npm/bin/npm-cli.js')];
  const pnpm10 = ['node', join(modules, 'pnpm/bin/pnpm.cjs')];
  const pnpm11 = ['node', join(modules, 'pnpm11/bin/pnpm.mjs')];
  const yarn1 = ['node', join(modules, 'yarn/bin/yarn.js')];
  const yarn4 = ['node', join(modules, '@yarnpkg/cli-dist/bin/yarn.js')];
  const registry = `--registry=${run(root, ['npm', 'config', 'get', 'registry']).text.trim()}`;
  const store = `--store-dir=${join(place, 'store')}`;
  const [, pnpmSettings = ''] =
    /```yaml\n([^`]*)/.exec(readFileSync(join(root, 'docs/clusters/reference/deployment.md'), 'utf8')) ?? [];
  /** By name: how to install the file, and how to run a program then. @type {[string, string[], string[]][]} */
  const ways = [
    ['npm', ['npm', 'install', tarball], ['npm', 'exec', '--offline', '--']],
    [
      'npm 10, without lmdb',
      [...npm10, 'install', '--omit=optional', tarball],
      ['npm', 'exec', '--offline', '--'],
    ],
    ['pnpm 10', [...pnpm10, 'add', tarball, registry, store], [...pnpm10, 'exec']],
    ['pnpm 11', [...pnpm11, 'add', tarball, registry, store], [...pnpm11, 'exec']],
    ['yarn 1', [...yarn1, 'add', tarball], [...yarn1, '--silent', 'run']],
    ["yarn 4, Plug'n'Play", [...yarn4, 'add', `quorumcast@file:${tarball}`], [...yarn4, 'run']],
  ];
  const wanted = process.argv.slice(2);
  for (const [name, install, exec] of ways) {
    if (wanted.length > 0 && !wanted.some((start) => name.startsWith(start))) continue;
    const project = join(place, name.replaceAll(/\W/g, ''));
    mkdirSync(project);
    writeFileSync(
      join(project, 'package.json'),
      JSON.stringify({ name: 'project', version: '1.0.0', private: true }),
    );
    writeFileSync(join(project, 'member.mjs'), MEMBER);
    // Yarn 4 looks for the project it is in.
    writeFileSync(join(project, 'yarn.lock'), '');
    if (name === 'pnpm 11') writeFileSync(join(project, 'pnpm-workspace.yaml'), pnpmSettings);
    const node = name.startsWith('yarn 4') ? [...yarn4, 'node'] : ['node'];
    const steps = [
      install,
      [...exec, 'quorumcast', 'keygen', 'ben', '--address', '127.0.0.1:7400'],
      [...node, 'member.mjs', project],
    ];
    const failure =
      steps.map((step) => run(project, step)).find(({ failed }) => failed)?.text ??
      wrongStore(project, name.endsWith('without lmdb'));
    console.log(`${name}: ${failure ?? 'installed, writes a key, and runs a machine'}`);
    if (failure !== undefined) process.exitCode = 1;
  }
} finally {
  rmSync(place, { recursive: true, force: true });
}
