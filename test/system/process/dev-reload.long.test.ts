import { mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { folderWith, installed } from '../../kit/bundler.ts';
import { alive, begin, jsonLines, quorumcast, temporaryFolder, until } from '../../kit/cli.ts';

// One member is enough, unless members are lost. The test of the tutorial reloads four.

const counter = ({ from = './step.ts', more = '' } = {}) => `import { Refusal } from 'quorumcast';
import { STEP } from '${from}';
export default {
  name: 'counter',
  transact(tx, text: string, { log }) {
    log(text);
    if (text.startsWith('no')) throw new Refusal('unwanted', text);
    if (text === 'bug') throw new Error('a bug');
    tx.put(['sum'], (tx.get(['sum']) ?? 0) + STEP);
    return tx.get(['sum']);
  },
  ${more}
};`;

test('dev follows every save, and says what becomes of rules, state and commands', async () => {
  const cwd = temporaryFolder();
  const [port, http] = (await freePorts(2)).map(String);
  const save = (name: string, text: string) => writeFileSync(join(cwd, name), text);
  const submit = async (text = 'add') =>
    (await quorumcast(['state', 'submit', JSON.stringify(text), '--http', http])).stdout.trim();
  const start = (...more: string[]) => {
    const flags = `-m 1 --dir data --port ${port} --http ${http} --log-level silent`;
    const running = begin(['dev', 'rules.ts', ...flags.split(' '), ...more], { cwd });
    onTestFinished(() => void running.child.kill('SIGINT'));
    return running;
  };
  save('rules.ts', counter());
  save('step.ts', 'export const STEP = 1;');
  const { output, child, result } = start('--exec', 'sleep 300 & echo "companion $!"; wait');
  let seen = 0;
  const says = async (text: string) => {
    await until(`dev says ${text}`, () => output.stdout.includes(text, seen)).catch((cause) => {
      throw new Error(output.stdout + output.stderr, { cause });
    });
    seen = output.stdout.indexOf(text, seen) + text.length;
  };
  await says('companion');
  expect(output.stderr).toContain('the state is new, and is kept; to begin anew, stop and delete data');
  expect(await submit()).toBe('1');
  await says('[counter] add\n');
  await submit('no\u001b[2J\nready');
  await says('[counter] refused unwanted: no');
  await submit('bug');
  await says('  p0 sent "bug"');
  expect(output.stdout).toMatch(/refused exception: .*a bug.*rules\.ts:8/);
  expect(output.stdout).not.toContain('\u001b');
  expect(output.stdout).not.toContain('\nready');

  // An editor replaces an imported file by renaming, and does so again during the vote.
  for (const step of [5, 10]) {
    save('step.ts~', `export const STEP = ${step};`);
    renameSync(join(cwd, 'step.ts~'), join(cwd, 'step.ts'));
    await until('the vote begins', () => output.stderr.includes('the members vote'));
  }
  await says('counter runs version 3 of its rules; the state is kept');
  expect(await submit()).toBe('11');

  save('step.ts', 'export const STEP = ;');
  await says('not reloaded');
  expect(await submit()).toBe('21');
  expect(output.stderr).toContain('step.ts:1');
  save('step.ts', 'export const STEP = 10;');
  await says('the saved rules are those in force');
  rmSync(join(cwd, 'rules.ts'));
  await says('not reloaded');

  // The import comes before its file, and even before its folder.
  save('rules.ts', counter({ from: './lib/step' }));
  await says('not reloaded');
  mkdirSync(join(cwd, 'lib'));
  save('lib/step.ts', 'export const STEP = 100;');
  await says('version 4');
  expect(await submit()).toBe('121');

  save(
    'rules.ts',
    counter({ more: "stateVersion: 2, migrate(tx) { tx.put(['sum'], 0); throw new Error('halfway'); }" }),
  );
  await says('counter: version 5');
  expect(await submit()).toBe('221');
  const negate = "migrate(tx) { tx.put(['sum'], -tx.get(['sum'])); }";
  save('rules.ts', counter({ more: negate }));
  await until('dev refuses it', () => output.stderr.includes('a `migrate` and no `stateVersion`'));
  save('rules.ts', counter({ more: `stateVersion: 2, ${negate}` }));
  await says('counter runs version 5 of its rules; `migrate` has converted the state');
  expect(await submit()).toBe('-211');

  child.kill('SIGINT');
  expect((await result).code).toBe(0);
  await until('the companion has ended', () => !alive(Number(/companion (\d+)/.exec(output.stdout)[1])));

  // Rules that changed meanwhile are voted on at the start, and a companion that fails ends the cluster.
  save('rules.ts', counter({ more: 'stateVersion: 2' }));
  const again = await start('--json', '--exec', 'echo $CLUSTER_DIGEST; exit 3').result;
  const digestAndWarning = /^[0-9a-f]{64}\n\{"event":"warning".*ended \(code 3\).*\}\n$/;
  expect(again).toMatchObject({ code: 1, stderr: expect.stringMatching(digestAndWarning) });
  expect(jsonLines(again.stdout).filter(({ machine }) => machine !== undefined)).toMatchObject([
    { event: 'reloaded', version: 6, state: 'kept' },
  ]);
});

test('dev follows a package link and an alias, and answers each save', async () => {
  const cwd = folderWith({
    'rules.ts': counter({ from: '@/step' }),
    'src/step.ts': "export { STEP } from 'steps';",
    'tsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./src/*"] } } }',
    ...installed('.store/1', { 'index.js': 'export const STEP = 1;' }),
    ...installed('.store/2', { 'index.js': 'export const STEP = 2;' }),
  });
  const link = join(cwd, 'node_modules/steps');
  symlinkSync('.store/1', link, 'dir');
  const [port, http] = await freePorts(2);
  const flags = `-m 1 --port ${port} --http ${http} --json`;
  const { child, output, result } = begin(['dev', 'rules.ts', ...flags.split(' ')], { cwd });
  onTestFinished(async () => {
    child.kill('SIGINT');
    await result;
  });
  const count = (event: string) => output.stdout.split(`"event":"${event}"`).length;
  const causes = async (event: string, change: () => void) => {
    const before = count(event);
    change();
    await until(`dev says ${event}`, () => count(event) > before);
  };
  await until('dev is ready', () => count('ready') > 1);
  await causes('reloaded', () => {
    symlinkSync('.store/2', `${link}~`, 'dir');
    renameSync(`${link}~`, link);
  });
  await causes('not-reloaded', () => rmSync(join(cwd, 'src/step.ts')));
  await causes('not-reloaded', () => folderWith({ 'rules.ts': `${counter({ from: '@/step' })}\n` }, cwd));
  await causes('reloaded', () => folderWith({ 'src/step.ts': 'export const STEP = 7;' }, cwd));
  expect((await quorumcast(['state', 'submit', '"add"', '--http', String(http)])).stdout).toBe('7\n');
});

test('dev outlives members that are lost during a vote', async () => {
  const cwd = temporaryFolder();
  const [port] = await freePorts(12);
  const save = (step: number) => writeFileSync(join(cwd, 'step.ts'), `export const STEP = ${step};`);
  const start = () => {
    const flags = `--dir data --changes all --port ${port} --http ${port + 4} --public ${port + 8}`;
    const running = begin(['dev', 'rules.ts', ...flags.split(' ')], { cwd });
    onTestFinished(async () => {
      running.child.kill('SIGINT');
      await running.result;
    });
    return running;
  };
  writeFileSync(join(cwd, 'rules.ts'), counter({ more: 'clients: true' }));
  save(1);
  let dev = start();
  let seen = 0;
  const tells = async (pattern: RegExp) => {
    const { output, child } = dev;
    const isTold = () => pattern.test(output.stderr.slice(seen));
    await until(() => isTold() || child.exitCode !== null).catch(() => undefined);
    expect(output.stderr.slice(seen)).toMatch(pattern);
    seen = output.stderr.length;
  };
  await tells(/ready in/);
  const { nodes } = JSON.parse(readFileSync(join(cwd, 'data', 'nodes.json'), 'utf8'));

  process.kill(nodes[3].pid, 'SIGKILL');
  await tells(
    new RegExp(`again: quorumcast run --config .* --public 127.0.0.1:${port + 11} --show-undeclared`),
  );
  save(2);
  await tells(/the new rules wait: p3 is away/);
  // The proposer ends, and the others say what the vote waits for.
  process.kill(nodes[0].pid, 'SIGKILL');
  await tells(/p0 ended/);
  save(3);
  await tells(/this save follows the rules before it, which wait: .*p3 (is|are) away/);
  expect(dev.output.stderr).not.toMatch(/ERR_|--give-up/);

  // The next start finishes that vote, and only then holds its own.
  dev.child.kill('SIGINT');
  expect((await dev.result).code).toBe(0);
  save(4);
  [dev, seen] = [start(), 0];
  await tells(/ready in/);
  expect(dev.output.stdout).toContain('counter runs version 3 of its rules');
  expect(dev.output.stderr.match(/the members vote/g)).toHaveLength(1);
  expect((await quorumcast(['state', 'submit', '"add"', '--http', `${port + 4}`])).stdout).toBe('4\n');
});

test('dev goes on with the rules in force if it cannot hold the vote of its start', async () => {
  const cwd = temporaryFolder();
  const [port] = await freePorts(8);
  const dev = (step: number, flags: string) => {
    writeFileSync(join(cwd, 'step.ts'), `export const STEP = ${step};`);
    const args = `dev rules.ts --dir data --port ${port} --http ${port + 4} ${flags}`;
    return begin(args.split(' '), { cwd });
  };
  writeFileSync(join(cwd, 'rules.ts'), counter());
  expect((await dev(1, '--exec true').result).code).toBe(0);

  // Liars do not vote, which leaves two votes of the three that are needed.
  const liars = '--byzantine p2=equivocate,p3=equivocate';
  const { child, output, result } = dev(2, liars);
  onTestFinished(() => void child.kill('SIGINT'));
  await until(() => output.stderr.includes('ready in') || child.exitCode !== null);
  expect(output.stderr).toMatch(/new rules need 3 votes.*ready in/s);
  expect(output.stdout).toContain('unless a vote that is still open');
  child.kill('SIGINT');
  expect((await result).code).toBe(0);

  expect(await dev(2, `${liars} --exec true`).result).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--exec was not started'),
  });
});

test('dev does not start --exec if the `migrate` of its start fails', async () => {
  const cwd = temporaryFolder();
  const [port] = await freePorts(2);
  const dev = (more: string) => {
    writeFileSync(join(cwd, 'rules.ts'), counter({ more }));
    const args = `dev rules.ts --members 1 --dir data --port ${port} --http ${port + 1} --exec true`;
    return begin(args.split(' '), { cwd }).result;
  };
  writeFileSync(join(cwd, 'step.ts'), 'export const STEP = 1;');
  expect((await dev('')).code).toBe(0);
  expect(await dev("stateVersion: 2, migrate() { throw new Error('no way'); }")).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('no way'),
    stderr: expect.stringContaining('--exec was not started'),
  });
});
