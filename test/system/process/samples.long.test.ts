import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { createNode } from '../../../src/clusters/member/create-node/create-node.ts';
import { buildRules } from '../../../src/index.ts';
import { ROOT, tree } from '../../kit/tree.ts';

/**
 * Every `ts` block of the documents and docstrings that imports the package is a whole program, run where it finds a
 * cluster.
 */
const DOCUMENTS = [...tree('docs'), ...tree('src')].filter((path) => /^docs\/.*\.md$|\.ts$/.test(path));

function markdownOf(path: string): string {
  const text = readFileSync(join(ROOT, path), 'utf8');
  return path.endsWith('.md') ? text : text.replace(/^ +\* ?/gm, '');
}

const samples = DOCUMENTS.flatMap((path) =>
  Array.from(markdownOf(path).matchAll(/```(ts|js)\n([\s\S]*?)```/g))
    .filter(([, language, code]) => language === 'ts' && /from 'quorumcast/.test(code))
    .map(([, language, code], index) => ({
      name: `${path} ${index + 1}`,
      file: `${path.replace(/\W/g, '-')}-${index + 1}.${language}`,
      code,
    })),
);

// Inside the repository, so that `import 'quorumcast'` finds the package that is being tested.
mkdirSync(join(ROOT, '.quorumcast'), { recursive: true });
const folder = mkdtempSync(join(ROOT, '.quorumcast', 'samples-'));

/** The rules that the program of the guide to shared state imports and opens. */
const tickets = join(folder, 'tickets.ts');

beforeAll(async () => {
  writeFileSync(tickets, samples.find(({ name }) => name === 'docs/clusters/guides/state.md 1').code);
  for (const { file, code } of samples) writeFileSync(join(folder, file), code);
  const typescript = dirname(createRequire(import.meta.url).resolve('typescript/package.json'));
  const { status, stdout } = spawnSync(
    process.execPath,
    [
      join(typescript, 'bin', 'tsc'),
      ...['--strict', '--noUncheckedIndexedAccess', '--exactOptionalPropertyTypes'],
      ...['--target', 'es2023', '--lib', 'es2023,esnext.disposable', '--types', 'node'],
      ...['--module', 'nodenext', '--moduleResolution', 'nodenext', '--skipLibCheck', '--ignoreConfig'],
      ...samples.filter(({ file }) => file.endsWith('.ts')).map(({ file }) => join(folder, file)),
    ],
    { cwd: ROOT, encoding: 'utf8' },
  );
  expect(stdout).toBe('');
  expect(status).toBe(0);
});

afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
  const parent = dirname(folder);
  if (readdirSync(parent).length === 0) rmdirSync(parent);
});

test('code samples are found in the documents and the docstrings', () => {
  for (const folder of ['docs/', 'src/'])
    expect(samples.filter(({ name }) => name.startsWith(folder)).length).toBeGreaterThan(6);
});

/** Starts three members in this process, and leaves the key of the fourth in the folder. */
async function startOthers(dir: string, code: string): Promise<void> {
  const rules = code.includes('./tickets.ts') ? { tickets: (await buildRules(tickets)).file } : {};
  const ordered = /ordered|replicate|openMachine/.test(code);
  const { clusterFile, members } = await makeClusterFolder(dir, { members: 4, ordered, rules });
  for (const { keyFile, dataDir } of members.slice(0, 3)) {
    const node = await createNode({ cluster: clusterFile, identity: keyFile, dataDir });
    onTestFinished(async () => void (await node.close()));
  }
  writeFileSync(join(dir, 'acme.key'), readFileSync(members[3].keyFile), { mode: 0o600 });
}

// A module of rules is no program: rules-by-the-guide.long.test.ts and hostile-commands.long.test.ts run those.
const programs = samples.filter(({ code }) => !/^export default /m.test(code));

test.each(programs)('$name runs', async ({ file, code }) => {
  const cwd = join(folder, file.replace(/\.[jt]s$/, ''));
  mkdirSync(cwd);
  if (/acme\.key|cluster\.json/.test(code)) await startOthers(cwd, code);
  const program = join(folder, file.replace(/\.ts$/, '.js'));
  const { stderr, stdout } = await promisify(execFile)(process.execPath, [program], { cwd, timeout: 60_000 });
  expect(stderr).toBe('');
  if (/console\.log/.test(code)) expect(stdout).not.toBe('');
});
