import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../src/cli/member/ports.ts';
import { buildProgram } from '../../src/cli/program.ts';
import { SETTINGS } from '../../src/clusters/server/config/settings.ts';
import { jsonLines, quorumcast, temporaryFolder } from '../kit/cli.ts';
import { stand } from '../kit/http.ts';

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

async function failuresOf(...flags: string[]) {
  const { stdout } = await quorumcast(['doctor', ...flags, '--json'], { cwd: temporaryFolder() });
  return jsonLines(stdout).filter(({ level }) => level === 'fail');
}

test('doctor --http says that nothing listens, or that the token is missing, and nothing else', async () => {
  const port = String((await freePorts(1))[0]);
  expect(await failuresOf('--http', port)).toMatchObject([
    { check: 'node', message: expect.stringContaining('nothing listens') },
  ]);
  expect(await failuresOf('--http', port, '--token-file', 'missing')).toMatchObject([{ check: 'http' }]);
});

test.each(['{}', 'null', '<html>'])(
  'doctor --http does not take %s for the answer of a node',
  async (body) => {
    const server = createServer((_, response) =>
      response.writeHead(200, { 'content-type': 'application/json' }).end(body),
    ).listen(0, '127.0.0.1');
    onTestFinished(() => {
      server.closeAllConnections();
      server.close();
    });
    await once(server, 'listening');
    expect(await failuresOf('--http', String(server.address().port))).toMatchObject([
      { check: 'node', message: expect.stringContaining('is not a quorumcast node') },
    ]);
  },
);

test('doctor --http also examines the files that other settings name', async () => {
  const { port } = new URL((await stand()).url);
  expect(await failuresOf('--http', port, '--machine', 'missing.mjs')).toContainEqual(
    expect.objectContaining({ check: 'rules' }),
  );
});
