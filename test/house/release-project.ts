// A small repository with our real commands for releases. Its tests are shell scripts, which a stand-in for `.ci/run` runs.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { messageOf } from '../../scripts/release/history.mjs';
import { ROOT } from '../kit/tree.ts';
import { folderForTest, run, write } from '../kit/workshop.ts';
import { filesOf } from './tiers.mjs';

export const OF_GROUPS = 'test/group/game.long.test.ts';
export const OF_CLUSTERS = 'test/clusters/epochs.long.test.ts';
export const changelog = (entry: string) => `## Unreleased\n\n### Fixed\n\n- ${entry}\n`;

const COPIED = [
  'scripts/release',
  'scripts/check',
  'scripts/subcommands.mjs',
  'scripts/generate/version.mjs',
  'test/house/tiers.mjs',
  'test/released/releases.mjs',
  'test/released/checkout.mjs',
];

const CI = `#!/usr/bin/env bash
set -e
[ -n "$QUORUMCAST_BUILT" ] || exec bash build.sh
for check in $(cat "\${1#--plan=}"/*); do
  echo "$check" >>"$OUTSIDE/ran"
  # Like vitest, it passes over a file that is not there.
  [[ $check == *.test.ts && -f $check ]] || continue
  bash -e "$check"
  echo "     0.1 s     0.1 s  $check"
done
[ -f ends-early ] || echo "== $(ls "\${1#--plan=}"): passed 1, failed 0, in 1 s, 1 s of processor time"
`;

const BUILD = `mkdir -p dist/command dist/bundled dist/group/lobby
cp src/group/lobby/host.ts dist/group/lobby/host.js
echo '// dist/group/lobby/host.js' >dist/bundled/lobby.mjs
cp src/node/calls/node.ts dist/command/main.js
`;

const FILES = {
  '.ci/run': CI,
  '.ci/costs.json': {},
  '.gitignore': '/.checks/\n/dist/\n/*.tgz\nuntracked\n',
  'build.sh': BUILD,
  'test.sh': '',
  'package.json': {
    name: 'quorumcast',
    version: '0.11.0',
    files: ['dist', 'CHANGELOG.md'],
    scripts: {
      version: 'node scripts/generate/version.mjs',
      test: 'bash -e test.sh',
      prepack: 'bash build.sh',
      'pack:group': 'cp dist/command/main.js quorumcast-group-$npm_package_version.tgz',
    },
  },
  'package-lock.json': { name: 'quorumcast', version: '0.11.0', lockfileVersion: 3, packages: {} },
  'CHANGELOG.md': '## Unreleased\n',
  'api/index.d.ts': '',
  'deploy/Containerfile': '',
  'docs/clusters/guides/operations.md': '',
  'docs/clusters/reference/http.md': '',
  'docs/guides/lobby.md': '',
  'docs/reference/formats.md': 'Formats.\n\n| log | 1 |\n',
  'src/base/bytes.ts': '',
  'src/group/lobby/host.ts': '',
  'src/node/calls/node.ts': "console.log('quorumcast-0.11.0');",
  [OF_GROUPS]: '',
  [OF_CLUSTERS]: '',
  ...Object.fromEntries(filesOf('runtime').map((file) => [`test/${file}`, ''])),
};

/** A release 0.11.0, and a commit after it with these files and an entry in the changelog. */
export function project(files: Record<string, string> = {}) {
  const outside = folderForTest();
  const cwd = join(outside, 'a checkout');
  const temporary = join(outside, 'temporary files');
  mkdirSync(temporary);
  const git = (...args: string[]) => run(cwd, 'git', args).text.trim();

  function commit(changed: Record<string, string | object>, subject = 'a change') {
    write(cwd, changed);
    chmodSync(join(cwd, '.ci/run'), 0o755);
    git('add', '.');
    git('commit', '--allow-empty', '-m', subject);
  }

  /** `ended` has the exit code, the printed result, and the checks that have begun since the last command ended. */
  function start(line: string, { script = 'main', folder = cwd, umask = '022', settings = {} } = {}) {
    const command = `umask ${umask}; exec "$0" scripts/release/${script}.mjs --json ${line}`;
    const env = { ...process.env, OUTSIDE: outside, TMPDIR: temporary, ...settings };
    const child = spawn('bash', ['-c', command, process.execPath], { cwd: folder, env });
    onTestFinished(() => void child.kill('SIGKILL'));
    const ended = Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]).then(
      ([[code], stdout, progress]) => {
        const list = join(outside, 'ran');
        const ran = existsSync(list) ? readFileSync(list, 'utf8').trim().split('\n') : [];
        rmSync(list, { force: true });
        return { code, progress, ran, ...JSON.parse(stdout || '{}') };
      },
    );
    return { child, ended };
  }

  const release = (...args: Parameters<typeof start>) => start(...args).ended;
  const due = async (kind: string): Promise<string[]> =>
    (await release(`${kind} --list`)).checks.filter(({ state }) => state === 'due').map(({ name }) => name);

  for (const path of COPIED) cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  git('init', '-b', 'main');
  const settings = { 'user.name': 'Anna', 'user.email': 'anna@example.org', 'commit.gpgsign': 'false' };
  for (const setting of Object.entries(settings)) git('config', ...setting);
  commit(FILES);
  git('commit', '--amend', '-m', messageOf('0.11.0', git('rev-parse', 'HEAD^{tree}')));
  commit({ 'CHANGELOG.md': changelog('A fault.'), ...files });
  return { cwd, outside, temporary, git, commit, start, release, due };
}
