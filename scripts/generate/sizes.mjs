#!/usr/bin/env node
/**
 * Writes the sizes of an install and of a page's bundles into the README: `npm run sizes`. With --check it writes nothing, and exits with 1 if
 * a bundle is missing there or differs by more than 2 % and 1 kB. The size of an install depends on the platform, and is not checked.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild-wasm';
import { groupManifest } from '../../dist/cli/project/group-package.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const README = join(ROOT, 'README.md');
const BLOCK = /(?<=<!-- sizes: npm run sizes -->\n)[\s\S]*?(?=<!-- end of sizes -->)/;
/** The entry points for the pages of groups. */
const ENTRIES = ['group', 'lobby', 'screens'];

/** All exports of an entry point with its dependencies, minified and compressed. @param {string} entry */
async function kilobytesOf(entry) {
  const stdin = { contents: `export * from '${entry}'`, resolveDir: ROOT };
  const { outputFiles } = await build({ stdin, bundle: true, minify: true, format: 'esm', write: false });
  return Math.ceil(gzipSync(outputFiles[0].contents).length / 1_000);
}

/** Without nested packages, which count by themselves. @param {string} folder @returns {number} */
function bytesIn(folder) {
  return readdirSync(folder, { withFileTypes: true }).reduce((sum, entry) => {
    const path = join(folder, entry.name);
    if (entry.name === 'node_modules') return sum;
    return sum + (entry.isDirectory() ? bytesIn(path) : statSync(path).size);
  }, 0);
}

/** The folders of the installed packages to which these fields of the manifests lead. @param {readonly string[]} fields */
function packagesBy(fields) {
  const folders = new Set([ROOT]);
  for (const folder of folders) {
    const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    const { paths } = createRequire(join(folder, 'package.json')).resolve;
    for (const name of fields.flatMap((field) => Object.keys(manifest[field] ?? {}))) {
      const candidates = (paths(name) ?? []).map((path) => join(path, name));
      const found = candidates.find((path) => path.startsWith(ROOT) && existsSync(path));
      if (found !== undefined) folders.add(found);
    }
  }
  return [...folders].slice(1);
}

function installSentence() {
  const packed = execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], {
    cwd: ROOT,
    encoding: 'utf8',
  });
  const [{ unpackedSize }] = JSON.parse(packed);
  const folders = packagesBy(['dependencies', 'optionalDependencies']);
  const bytes = folders.reduce((sum, folder) => sum + bytesIn(folder), unpackedSize);
  return `The whole package takes ${Math.round(bytes / 1e6)} MB in ${folders.length + 1}.`;
}

function groupSentence() {
  const { files, dependencies } = groupManifest(ROOT);
  const folders = Object.keys(dependencies).map((name) => join(ROOT, 'node_modules', name));
  const sizes = [...files.map((path) => statSync(join(ROOT, path)).size), ...folders.map(bytesIn)];
  const megabytes = sizes.reduce((sum, size) => sum + size) / 1e6;
  return `An install for groups takes ${megabytes.toFixed(1)} MB in ${folders.length + 1} packages.`;
}

const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const bundles = [];
for (const name of ENTRIES.filter((each) => `./${each}` in exports))
  bundles.push({ entry: `\`quorumcast/${name}\``, kilobytes: await kilobytesOf(`quorumcast/${name}`) });

const readme = readFileSync(README, 'utf8');
if (process.argv.includes('--check')) {
  for (const { entry, kilobytes } of bundles) {
    const stated = Number(new RegExp(`${entry} (\\d+) kB`).exec(BLOCK.exec(readme)?.[0] ?? '')?.[1]);
    if (Math.abs(stated - kilobytes) <= Math.max(1, 0.02 * kilobytes)) continue;
    console.error(
      `${entry} has ${kilobytes} kB, and the README says ${stated || 'nothing'}: run \`npm run sizes\``,
    );
    process.exitCode = 1;
  }
} else {
  const list = bundles.map(({ entry, kilobytes }) => `${entry} ${kilobytes} kB`).join(', ');
  const text = `\n${groupSentence()} ${installSentence()}\nIn a page, each with all its exports and dependencies, minified and gzipped: ${list}.\n\n`;
  writeFileSync(README, readme.replace(BLOCK, text));
}
