import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { buildSync } from 'esbuild-wasm';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { VERSION } from '../../src/index.ts';
import { ROOT, read, tree } from '../kit/tree.ts';
import { folderForTest, run, runNode, temporaryFolder, tool, tsc, write } from '../kit/workshop.ts';

interface Manifest {
  readonly version: string;
  readonly engines: { readonly node: string };
  readonly bin: Readonly<Record<string, string>>;
  readonly scripts: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string | { readonly types: string }>>;
}

const manifest: Manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const entries = Object.keys(manifest.exports)
  .filter((subpath) => typeof manifest.exports[subpath] === 'object')
  .map((subpath) => `quorumcast${subpath.slice(1)}`);
/** The entry points whose types must not need those of Node. */
const NODE_ONLY = ['quorumcast', 'quorumcast/postgres', 'quorumcast/rehearse', 'quorumcast/relay'];
const portable = entries.filter((entry) => !NODE_ONLY.includes(entry));

/** What `attw` brings along. */
const OLDER_TYPESCRIPT = join(ROOT, 'node_modules/@arethetypeswrong/core/node_modules/typescript/bin/tsc');

let folder = '';
let tarball = '';
/** A project of somebody else, with the packed package installed. */
let consumer = '';

beforeAll(() => {
  folder = temporaryFolder();
  const packed = run(ROOT, 'npm', ['pack', '--ignore-scripts', '--silent', '--pack-destination', folder]);
  expect(packed.status, packed.text).toBe(0);
  tarball = join(folder, `quorumcast-${manifest.version}.tgz`);
  consumer = join(folder, 'consumer');
  const modules = join(consumer, 'node_modules');
  for (const [path, bytes] of untar(gunzipSync(readFileSync(tarball)))) {
    write(modules, { [path.replace(/^package\//, 'quorumcast/')]: bytes.toString('utf8') });
  }
  for (const name of [...Object.keys(manifest.dependencies), 'lmdb', '@types/node', 'undici-types']) {
    if (!existsSync(join(ROOT, 'node_modules', name))) continue;
    mkdirSync(dirname(join(modules, name)), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules', name), join(modules, name), 'dir');
  }
  write(consumer, { 'package.json': { name: 'consumer', private: true, type: 'module' } });
});

// Whoever installs from the repository gets those that build it too, and Yarn 1 refuses what does not admit its Node.
test('every package that is installed runs on Node 20, the oldest that is supported', () => {
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { readonly engines?: { readonly node?: string } }>;
  };
  const admits = (range: string): boolean =>
    range.split('||').some((part) => {
      const [, operator, major] = /^\s*(>=|\^)?\s*(\d+)/.exec(part) ?? [];
      return major === undefined || major === '20' || (operator === '>=' && Number(major) < 20);
    });
  const tooNew = Object.entries(packages).filter(([, { engines }]) => !admits(engines?.node ?? '*'));
  expect(tooNew.map(([path, { engines }]) => `${path}: ${engines?.node}`)).toEqual([]);
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** The files of a tar archive: path and content. Long paths come in extended headers. */
function* untar(archive: Buffer): Generator<[string, Buffer]> {
  let longPath: string | undefined;
  for (let at = 0; at + 512 <= archive.length && archive[at] !== 0; ) {
    const field = (from: number, length: number): string =>
      archive.toString('utf8', at + from, at + from + length).replace(/\0.*$/s, '');
    const size = Number.parseInt(field(124, 12), 8);
    const content = archive.subarray(at + 512, at + 512 + size);
    const prefix = field(345, 155);
    const kind = field(156, 1);
    if (kind === 'x') longPath = /\d+ path=([^\n]+)\n/.exec(content.toString('utf8'))?.[1];
    else if (kind === '0' || kind === '') {
      yield [longPath ?? (prefix === '' ? field(0, 100) : `${prefix}/${field(0, 100)}`), content];
      longPath = undefined;
    }
    at += 512 + Math.ceil(size / 512) * 512;
  }
}

describe('the packed package', () => {
  test('holds what users need and nothing else', () => {
    const paths = readdirSync(join(consumer, 'node_modules/quorumcast'), {
      recursive: true,
      encoding: 'utf8',
    });
    for (const path of [
      'package.json',
      'LICENSE',
      'README.md',
      'CHANGELOG.md',
      'SECURITY.md',
      'docs/reference/errors.md',
      'src/clusters/architecture.md',
    ]) {
      expect(paths).toContain(path);
    }
    const isDesignPageOrFolder = (path: string) => /^src(?:\/[\w-]+)*(?:\.md)?$/.test(path);
    expect(
      paths.filter(
        (path) =>
          !isDesignPageOrFolder(path) &&
          /(?:^|\/)(?:src|test|bench|scripts|node_modules)(?:\/|$)|^api(?:\/|$)/.test(path),
      ),
    ).toEqual([]);
    expect(paths.filter((path) => /\.tsbuildinfo$|\.npmignore$/.test(path))).toEqual([]);
    // No entry point reaches the declarations of the command line.
    expect(paths).toContain('dist/cli/program.js');
    expect(paths).not.toContain('dist/cli/program.d.ts');
    for (const program of Object.values(manifest.bin)) {
      const text = readFileSync(join(consumer, 'node_modules/quorumcast', program), 'utf8');
      expect(text.split('\n')[0], program).toBe('#!/usr/bin/env node');
    }
  });

  test('publint finds nothing', () => {
    const { status, text } = runNode(ROOT, [tool('publint', 'src/cli.js'), 'run', tarball, '--strict']);
    expect(text).toContain('All good!');
    expect(status, text).toBe(0);
  });

  test('the types are right for every module resolution that this package supports', () => {
    const attw = tool('@arethetypeswrong/cli', 'dist/index.js');
    const { status, text } = runNode(ROOT, [attw, tarball, '--no-color', '--no-emoji']);
    expect(status, text).toBe(0);
  });
});

describe('the manifest', () => {
  test('admits the versions of Node whose require() takes modules, and no others', () => {
    expect(manifest.engines.node).toBe('^20.19.0 || >=22.12.0');
  });

  test('has the same version as the code', () => {
    expect(VERSION).toBe(manifest.version);
  });

  test.each(['typecheck', 'prepack', 'pack:group', 'program'])(
    'is not made by `%s` if a type is wrong',
    (script) => {
      const clone = folderForTest();
      cpSync(join(ROOT, 'scripts/build/main.mjs'), join(clone, 'scripts/build/main.mjs'));
      symlinkSync(join(ROOT, 'node_modules'), join(clone, 'node_modules'));
      const compilerOptions = { composite: true, rootDir: 'src', outDir: 'dist', lib: ['es5'], types: [] };
      write(clone, {
        'package.json': manifest,
        'tsconfig.build.json': { compilerOptions, include: ['src'] },
        'src/wrong.ts': "export const count: number = 'one';",
      });
      // As after `npm ci`, the output is up to date and unchecked.
      const unchecked = ['node_modules/typescript/bin/tsc', '-b', 'tsconfig.build.json', '--noCheck'];
      expect(runNode(clone, unchecked).status).toBe(0);
      const { status, text } = run(clone, 'npm', ['run', script]);
      expect(text).toContain('error TS2322');
      expect(status).not.toBe(0);
    },
  );

  test('builds when npm prepares the package, and says so if it cannot', () => {
    expect(manifest.scripts['prepare']).toBe('npm run --silent build');
    const clone = folderForTest();
    cpSync(join(ROOT, 'scripts', 'build', 'main.mjs'), join(clone, 'scripts', 'build', 'main.mjs'));
    cpSync(join(ROOT, 'package.json'), join(clone, 'package.json'));
    const bare = runNode(clone, ['scripts/build/main.mjs']);
    expect(bare.text).toContain('run `npm ci` without --omit=dev first');
    expect(bare.status).toBe(1);
    write(clone, { 'dist/index.js': '' });
    expect(runNode(clone, ['scripts/build/main.mjs']).status).toBe(0);
  });
});

test('keys, coins and tokens are not committed by accident', () => {
  const secrets = ['acme.key', 'new/p3.key.next', 'coins/acme.coin', 'acme.coin', 'deploy/etc/token'];
  const { text } = run(ROOT, 'git', ['check-ignore', '--no-index', ...secrets]);
  expect(text.trim().split('\n')).toEqual(secrets);
});

test("no text tells users to fetch a package of this name from the registry, which may be a stranger's", () => {
  const bad = /npx (?:--\S+ )*quorumcast|(?:npm|pnpm|yarn) (?:i|install|add) (?:-\S+ )*quorumcast(?![-@.\w])/;
  const found = tree()
    .filter((path) => /^(?:docs|examples|deploy|src)\/|^(?:CONTRIBUTING|SECURITY)\.md$/.test(path))
    // That page says why not.
    .filter((path) => path !== 'docs/clusters/reference/deployment.md' && bad.test(read(path) ?? ''));
  expect(found).toEqual([]);
});

describe('a project that installed it', () => {
  test.each(entries)('imports %s in plain Node', (entry) => {
    const program = `import * as all from '${entry}'; console.log(typeof all);`;
    const { status, text } = runNode(consumer, ['--input-type=module', '--eval', program]);
    expect(text).toBe('object\n');
    expect(status).toBe(0);
  });

  test.each(entries)('requires %s from CommonJS', (entry) => {
    const program = `console.log(typeof require('${entry}'));`;
    const { status, text } = runNode(consumer, [
      '--disable-warning=ExperimentalWarning',
      '--input-type=commonjs',
      '--eval',
      program,
    ]);
    expect(text).toBe('object\n');
    expect(status).toBe(0);
  });

  test('can bundle the WebSocket transport into an ES module for Node', () => {
    const outfile = join(folderForTest(), 'program.mjs');
    const contents =
      "import { webSocketTransport } from 'quorumcast/group'; console.log(typeof webSocketTransport);";
    buildSync({
      stdin: { contents, resolveDir: consumer },
      outfile,
      bundle: true,
      platform: 'node',
      format: 'esm',
    });
    expect(runNode(dirname(outfile), [outfile]).text).toBe('function\n');
  });

  test('runs the key ceremony', () => {
    const { status, text } = runNode(consumer, ['node_modules/quorumcast/examples/ceremony/main.mjs']);
    expect(text).toContain('node:crypto verifies it as an Ed25519 signature.');
    expect(status, text).toBe(0);
  });

  test.each(['esm', 'cjs'] as const)('can be bundled into a single file by esbuild, as %s', (format) => {
    const program = `
import {
  createNode, generateIdentity, initCluster, makeCard, serveHttp, signCluster, VERSION,
} from 'quorumcast';
async function main() {
  const identity = generateIdentity('anna');
  const cluster = signCluster(initCluster([makeCard(identity, ['127.0.0.1:1'])], { name: 'one' }), identity);
  const node = await createNode({ cluster, identity, listen: '127.0.0.1:0', dataDir: false });
  await (await node.broadcast('hello')).delivered();
  for await (const delivery of node.deliveries()) {
    console.log(VERSION, delivery.text());
    break;
  }
  const { address } = await serveHttp(node, { listen: '127.0.0.1:0' });
  const metrics = await (await fetch('http://' + address + '/metrics')).text();
  console.log(/^quorumcast_ready .*$/m.exec(metrics)[0]);
  await node.close();
}
main();
`;
    const folder = folderForTest();
    const output = join(folder, format === 'esm' ? 'program.mjs' : 'program.cjs');
    write(consumer, { [`bundled-${format}.js`]: program });
    buildSync({
      absWorkingDir: consumer,
      entryPoints: [`bundled-${format}.js`],
      outfile: output,
      bundle: true,
      platform: 'node',
      format,
      logLevel: 'error',
    });
    // Away from every node_modules and package.json.
    const { status, text } = runNode(folder, [output]);
    expect(text).toBe(`${manifest.version} hello\nquorumcast_ready 1\n`);
    expect(status).toBe(0);
  });

  test('cannot reach into its files', () => {
    const program = "await import('quorumcast/dist/base/bytes.js');";
    const { status, text } = runNode(consumer, ['--input-type=module', '--eval', program]);
    expect(text).toContain('ERR_PACKAGE_PATH_NOT_EXPORTED');
    expect(status).not.toBe(0);
  });

  test.each([
    { module: 'NodeNext', moduleResolution: 'NodeNext' },
    { module: 'Node16', moduleResolution: 'Node16' },
    { module: 'ESNext', moduleResolution: 'Bundler' },
  ])('type-checks strictly with $moduleResolution resolution', (resolution) => {
    const strict = {
      strict: true,
      noEmit: true,
      target: 'ES2023',
      exactOptionalPropertyTypes: true,
      ...resolution,
    };
    const text = (used: readonly string[]): string =>
      used
        .map(
          (entry, i) =>
            `import * as entry${i} from '${entry}';\nexport const used${i}: object = entry${i};\n`,
        )
        .join('');
    write(consumer, {
      'whole.ts': `${text(entries)}
import { QuorumcastError } from 'quorumcast';
export const definite: boolean = new QuorumcastError('ERR_TIMEOUT', 'late', { definite: false }).definite;
// @ts-expect-error: the list of codes is closed
export const unknown = new QuorumcastError('ERR_UNHEARD_OF', 'no');
`,
      'portable.ts': `${text(portable)}
import { Committee, type NodeId } from 'quorumcast/protocols';
export const node: NodeId | undefined = new Committee(4, 1).node(3);
// @ts-expect-error: a number is not a member
export const forged: NodeId = 3;
`,
      'tsconfig.whole.json': {
        compilerOptions: { ...strict, lib: ['ES2023', 'ESNext.Disposable'], types: ['node'] },
        files: ['whole.ts'],
      },
      'tsconfig.portable.json': {
        compilerOptions: { ...strict, lib: ['ES2023'], types: [] },
        files: ['portable.ts'],
      },
    });
    for (const config of ['tsconfig.whole.json', 'tsconfig.portable.json']) {
      const { status, text } = tsc(consumer, ['-p', config]);
      expect(text).toBe('');
      expect(status).toBe(0);
    }
  });

  test('gets the types of few other packages, since its settings must suit them all', () => {
    write(consumer, { 'all.ts': entries.map((entry) => `import '${entry}';`).join('\n') });
    const options = [
      '--noEmit',
      '--listFilesOnly',
      '--skipLibCheck',
      '--types',
      'node',
      '--module',
      'nodenext',
    ];
    const { text } = runNode(consumer, [tool('typescript', 'bin/tsc'), ...options, 'all.ts']);
    const packages = [...text.matchAll(/.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//g)].map(([, name]) => name);
    const own = new Set(packages.filter((name) => Object.hasOwn(manifest.dependencies, name ?? '')));
    expect(packages).toContain('quorumcast');
    expect([...own].sort()).toEqual(['@noble/curves', '@noble/hashes', 'valibot']);
  });

  // The oldest settings in use, of the newest compiler and of one of version 5.
  test.each(['CommonJS', 'Node16'])('compiles as CommonJS with module %s, and runs', (module) => {
    const folder = join(consumer, `commonjs-${module}`);
    write(folder, {
      'package.json': { private: true },
      'program.ts': `${entries.map((entry, i) => `import * as entry${i} from '${entry}';`).join('\n')}
import { VERSION, type QuorumcastNode } from 'quorumcast';
export const node: QuorumcastNode | undefined = undefined;
console.log(VERSION, ${entries.map((_, i) => `typeof entry${i}`).join(', ')});
// @ts-expect-error: it is a string
export const version: number = VERSION;
`,
    });
    const args = ['--strict', '--target', 'es2022', '--lib', 'es2023,esnext.disposable'];
    // The newest looks into the types of the package too; the older one would take very long for it.
    for (const compiler of [[tool('typescript', 'bin/tsc')], [OLDER_TYPESCRIPT, '--skipLibCheck']]) {
      const options = [...args, '--types', 'node', '--module', module, '--pretty', 'false'];
      const compiled = runNode(folder, [...compiler, ...options, 'program.ts']);
      expect(compiled.text).toBe('');
      expect(compiled.status).toBe(0);
      const { status, text } = runNode(folder, ['--disable-warning=ExperimentalWarning', 'program.js']);
      expect(text).toBe(`${manifest.version}${' object'.repeat(entries.length)}\n`);
      expect(status).toBe(0);
    }
  });
});
