import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { buildProgram } from '../../src/cli/program.ts';
import { SETTINGS } from '../../src/server/config/settings.ts';
import { stand } from '../http/harness.ts';
import { jsonLines, quorumcast, temporaryFolder } from './harness.ts';

test.each(['run', 'doctor'])('%s has the flag of every setting', (name) => {
  const command = buildProgram(() => async () => undefined).commands.find((one) => one.name() === name);
  expect(command.options.map(({ long }) => long)).toEqual(
    expect.arrayContaining(SETTINGS.flatMap(({ flag }) => flag ?? [])),
  );
});

test('doctor --machine checks the rules', async () => {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, 'rules.mjs'), "export default { name: 'seats', transact() {}, query: {} };");
  const flags = ['--machine', 'rules.mjs', '--no-http', '--no-data-dir', '--json'];
  const { stdout } = await quorumcast(['doctor', ...flags], { cwd });
  expect(jsonLines(stdout).filter(({ check }) => check === 'rules')).toMatchObject([
    { level: 'ok', message: expect.stringContaining('"seats"') },
    { level: 'warn', hint: expect.stringContaining('`queries`') },
  ]);
});

test("doctor --http examines the running node, in a folder that has no member's files", async () => {
  const { port } = new URL((await stand()).url);
  const { stdout } = await quorumcast(['doctor', '--http', port, '--json'], { cwd: temporaryFolder() });
  const findings = jsonLines(stdout);
  expect(findings).toContainEqual(expect.objectContaining({ check: 'node', level: 'ok' }));
  expect(findings.at(-1)).toMatchObject({ works: true, failures: 0, complete: false });
});
