import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { read, tree } from '../kit/tree.ts';
import { sections } from './rules/prose.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const { version } = JSON.parse(read('package.json') ?? '');
const changelog = read('CHANGELOG.md') ?? '';

function copyVersion(cwd: string, ...args: string[]) {
  const script = join(root, 'scripts/generate/version.mjs');
  const { status, stdout } = spawnSync(process.execPath, [script, ...args], { cwd, encoding: 'utf8' });
  return { status, stdout };
}

test('every copy of the version is that of package.json', () => {
  expect(copyVersion(root, '--check')).toEqual({ status: 0, stdout: '' });
});

test('a new version reaches the library, the deployment files, the manual and the changelog, and nothing else', () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-version-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const filesAt = (number: string) => ({
    'src/node/calls/node.ts': `export const VERSION: string = '${number}';`,
    'deploy/compose.json': `"quorumcast:${number}", "prometheus:3.0.0"`,
    'docs/clusters/guides/operations.md': `quorumcast-${number}.tgz, quorumcast-group-${number}.tgz`,
    'docs/clusters/reference/http.md': `{"name":"p0","version":"${number}"}`,
    'docs/guides/game.md': `quorumcast-group-${number}.tgz`,
    'docs/reference/formats.md': 'first written by 0.6.0',
  });
  for (const [path, text] of Object.entries({
    ...filesAt('0.6.0'),
    'package.json': '{"version":"0.10.1"}',
    'CHANGELOG.md': '## Unreleased\n\n1. Most.\n\n### New\n\n- More.\n\n## 0.6.0\n\n- quorumcast-0.6.0.tgz\n',
  })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  expect(copyVersion(folder, '--before').status).toBe(0);
  expect(copyVersion(folder, '--check').status).toBe(1);
  expect(copyVersion(folder).status).toBe(0);
  for (const [path, text] of Object.entries(filesAt('0.10.1')))
    expect(readFileSync(join(folder, path), 'utf8')).toBe(text);
  expect(readFileSync(join(folder, 'CHANGELOG.md'), 'utf8')).toBe(
    '## Unreleased\n\n## 0.10.1\n\n1. Most.\n\n### New\n\n- More.\n\n## 0.6.0\n\n- quorumcast-0.6.0.tgz\n',
  );
  expect(copyVersion(folder, '--before').status).toBe(1);
});

test('the changelog begins with what is unreleased or with this version, and sorts each release under the same headings', () => {
  const releases = changelog.split(/^## /m).slice(1);
  const unreleased = releases[0]?.startsWith('Unreleased\n') ? releases[0] : undefined;
  expect(releases[unreleased === undefined ? 0 : 1]?.split('\n')[0]).toBe(version);
  for (const release of releases) {
    const headings = [...release.matchAll(/^### (.+)$/gm)].map(([, heading]) => heading);
    if (release !== unreleased) expect(headings).not.toEqual([]);
    expect(headings).toEqual(
      ['Security', 'Upgrading', 'New', 'Fixed'].filter((one) => headings.includes(one)),
    );
  }
});

test("the last minor release's section of the changelog opens with the three things that matter most", () => {
  const minor = version.replace(/\.\d+$/, '.0');
  const [opening] = changelog.split(`\n## ${minor}\n`)[1].split(/^### /m);
  expect(opening.match(/^\d\./gm)).toEqual(['1.', '2.', '3.']);
});

test('only the table of releases names their commits', () => {
  const table =
    sections(read('docs/upgrading.md') ?? '')
      .get('Releases')
      ?.trim() ?? '';
  const commits = [...table.matchAll(/`([0-9a-f]{7})[0-9a-f]*`/g)].map(([, commit = '']) => commit);
  expect(commits.length).toBeGreaterThanOrEqual(5);
  const naming = tree()
    .filter((path) => path.endsWith('.md') || /^src\/.*\.ts$/.test(path))
    .filter((path) => {
      // Old links lead to anchors with such names.
      const text = (read(path) ?? '').replace(table, '').replace(/<a id="[^"]+">/g, '');
      return commits.some((commit) => text.includes(commit));
    });
  expect(naming).toEqual([]);
});
