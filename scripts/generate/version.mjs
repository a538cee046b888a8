#!/usr/bin/env node
/**
 * Copies the version in package.json to the files that cannot read it: the library's `VERSION`, which must survive bundling, and
 * the names of the image and the package file, and a status in the manual.
 * In the changelog it moves what is unreleased under that number. `npm version` runs this.
 *
 * With `--check` it writes nothing, lists the files that differ, and exits with 1 if there are any. With `--before`, which runs before
 * the number rises, it only exits with 1 if the changelog lists nothing to release.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const COPY =
  /(?<=\bVERSION: string = '|\bquorumcast(?:-group)?[:-]|"version":")\d+\.\d+\.\d+(?:-[a-z]+\.\d+)?/g;

/** @param {string} folder @param {RegExp} pattern */
const filesIn = (folder, pattern) =>
  readdirSync(folder)
    .filter((name) => pattern.test(name))
    .map((name) => join(folder, name));

const CHANGELOG = 'CHANGELOG.md';

if (process.argv.includes('--before')) {
  const hasEntries = /^## Unreleased\r?\n(?:(?!## ).*\r?\n)*### /m.test(readFileSync(CHANGELOG, 'utf8'));
  if (!hasEntries)
    console.error(`${CHANGELOG} lists nothing under "## Unreleased". See test/released/README.md#releasing.`);
  process.exit(hasEntries ? 0 : 1);
}

const { version } = JSON.parse(readFileSync('package.json', 'utf8'));

/** @param {string} changelog */
const withSection = (changelog) =>
  changelog.split(/\r?\n/).includes(`## ${version}`)
    ? changelog
    : changelog.replace(/^## Unreleased$/m, `$&\n\n## ${version}`);

const files = [
  CHANGELOG,
  'src/node/calls/node.ts',
  ...filesIn('deploy', /^Containerfile$|\.(?:json|service)$/),
  ...['guides', 'reference', 'clusters/guides', 'clusters/reference'].flatMap((folder) =>
    filesIn(`docs/${folder}`, /\.md$/),
  ),
];
for (const file of files) {
  const text = readFileSync(file, 'utf8');
  const current = file === CHANGELOG ? withSection(text) : text.replace(COPY, version);
  if (current === text) continue;
  console.log(file);
  if (process.argv.includes('--check')) process.exitCode = 1;
  else writeFileSync(file, current);
}
