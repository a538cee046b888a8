import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import pg from 'pg';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { createClient, generateKey } from '../../../src/client.ts';
import { begin, jsonLines, quorumcast, temporaryFolder, until } from '../../kit/cli.ts';
import { isInstalled, startPostgres } from '../../kit/servers.mjs';
import { ROOT } from '../../kit/tree.ts';
import { Operators } from './operators.ts';

const NAMES = ['acme', 'globex', 'initech', 'umbrella'];
const guide = readFileSync(join(ROOT, 'docs/clusters/guides/rules.md'), 'utf8');

/** Saves the files that the guide says to save, in a folder where their imports are installed. */
function saveFiles(cwd: string): void {
  for (const [, name, code] of guide.matchAll(
    /`(seats[\w.-]+)`[^`]*(?:`node --test`)?:\n\n```[jt]s\n([\s\S]*?)```/g,
  ))
    writeFileSync(join(cwd, name), code);
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(ROOT, join(cwd, 'node_modules/quorumcast'));
  symlinkSync(join(ROOT, 'node_modules/valibot'), join(cwd, 'node_modules/valibot'));
}

/** The commands under a heading, each with the member that types it and the output that is shown. */
function commandsUnder(heading: string) {
  const [, block] = /```console\n([\s\S]*?)```/.exec(guide.split(`# ${heading}\n`)[1]);
  return [...block.matchAll(/^(\w*)\$ quorumcast (.*)\n((?:[^$\n]+\n)*)/gm)].map(([, at, line, shown]) => ({
    at,
    line: line.replaceAll("'", ''),
    shown,
  }));
}

async function succeeds(line: string, cwd: string, http = '') {
  const result = await quorumcast(line.split(' '), { cwd, env: { QUORUMCAST_HTTP: http } });
  expect(result.code, `${line}\n${result.stdout}${result.stderr}`).toBe(0);
  return result.stdout;
}

test('dev runs the rules of the guide, and votes for their next version', async () => {
  const cwd = temporaryFolder();
  saveFiles(cwd);
  const [port, http] = (await freePorts(2)).map(String);
  const dev = async (line: string) => {
    const running = begin([...line.split(' '), '-m', '1', '--dir', 'dev', '--port', port, '--http', http], {
      cwd,
    });
    onTestFinished(async () => {
      running.child.kill('SIGINT');
      await running.result;
    });
    await until('dev is ready', () => running.output.stderr.includes('ready in'));
    return running;
  };
  const [start, ...commands] = commandsUnder('Agreed rules');
  const first = await dev(start.line);
  for (const { line, shown } of commands) expect(await succeeds(line, cwd, http)).toBe(shown);
  first.child.kill('SIGINT');
  expect((await first.result).stderr).not.toContain('warning');

  await dev('dev --rules seats-2.ts');
  expect(await succeeds('state get seat 12', cwd, http)).toBe('{"holder":"p0","ticket":null}\n');
});

test('a cluster follows the guide, and its machine serves all that any other does', async () => {
  const here = new Operators();
  const cwd = here.dir;
  const typed = (line: string, at = 'acme') => succeeds(line, cwd, here.url(at).replace(/.*undefined/, ''));
  const json = async (line: string, at?: string) => jsonLines(await typed(`${line} --json`, at)).at(-1);
  const inVersion = (version: number, names = NAMES) =>
    here.until(`version ${version}`, async () => {
      const all = await Promise.all(names.map((name) => here.ask(name, '/v1/machines/seats')));
      return all.every((seats) => seats?.ready && seats.version === version);
    });
  saveFiles(cwd);
  await typed(commandsUnder('Build')[0].line);
  const tested = await promisify(execFile)(process.execPath, ['--test', 'seats.test.mjs'], { cwd });
  expect(tested.stdout).toMatch(/pass 1\n/);

  const [publicPort, ...ports] = await freePorts(5);
  const cards = (folder = '.') => NAMES.map((name) => `${folder}/${name}.card.json`).join(' ');
  for (const [at, name] of NAMES.entries()) await typed(`keygen ${name} --address 127.0.0.1:${ports[at]}`);
  const [init, show] = commandsUnder('Start a cluster with rules');
  await typed(init.line);
  await typed(`cluster join ${cards()}`);
  expect(await typed(show.line)).toContain('is taken');
  for (const name of NAMES) await typed(`cluster sign --key ${name}.key`);

  // Functions under the name of such a machine are a mistake.
  writeFileSync(join(cwd, 'own.mjs'), "export default { name: 'seats', transact() {} };");
  const env = { QUORUMCAST_IDENTITY: 'acme.key', QUORUMCAST_MACHINES: 'own.mjs' };
  const mistaken = await quorumcast(['config', 'check'], { cwd, env });
  expect(mistaken.stderr).toContain('the members have agreed on the rules of "seats"');

  const forClients = ['--public', `127.0.0.1:${publicPort}`, '--public-values', '*'];
  for (const name of NAMES)
    await here.start(name, 'cluster.json', `${name}.key`, name === 'acme' ? forClients : []);
  await inVersion(1);
  const booked = await typed('state submit {"seat":12} --key order-1 --receipt');
  writeFileSync(join(cwd, 'outcome.json'), booked);

  // The sink follows the machine through its migration.
  const server = isInstalled('PostgreSQL') ? await startPostgres() : undefined;
  if (server !== undefined) onTestFinished(server.stop);
  const sink = () => server && typed(`sink postgres ${server.url()} --machine seats --no-follow`);
  await sink();

  // umbrella sleeps through the vote, and never sees the source.
  await here.kill('umbrella');
  let proposal = '';
  for (const { at, line, shown } of commandsUnder('Propose, read, vote')) {
    if (line === 'cluster proposals')
      await here.until('it has arrived', async () => (await json(line, at)).proposals.length > 0);
    if (line.startsWith('cluster vote') && at === 'initech') await here.start('umbrella');
    const stdout = await typed(line.replace('PROPOSAL', proposal), at);
    expect(stdout).toContain(shown);
    proposal ||= /whole digest: (\w+)/.exec(stdout)[1];
  }
  await inVersion(2);
  const second = { holder: 'acme', ticket: null };
  expect(await json('state get seat 12', 'umbrella')).toMatchObject({ value: second });
  expect(await json('state submit {"seat":12} --key order-1')).toMatchObject({ result: { seat: 12 } });
  const { result: ticket } = await json('state submit {"seat":13}', 'umbrella');
  writeFileSync(join(cwd, 'proof.json'), await typed('state get seat 12 --proof --sync', 'globex'));
  expect(await json(`verify outcome.json --epochs ${here.url('acme')}`)).toMatchObject({
    result: { seat: 12 },
  });
  expect(await json(`verify proof.json --epochs ${here.url('acme')}`)).toMatchObject({ value: second });
  expect(await json('state diff umbrella')).toMatchObject({ keys: [] });
  if (server !== undefined) {
    await sink();
    const database = new pg.Client(server.url());
    await database.connect();
    const { rows } = await database
      .query('select value from quorumcast.state order by key')
      .finally(() => database.end());
    expect(rows).toEqual([{ value: second }, { value: { holder: 'umbrella', ticket: ticket.ticket } }]);
  }

  // A third version admits clients, and one of its commands never ends.
  const endless = 'while (seat === 500); const ticket';
  const third = readFileSync(join(cwd, 'seats-2.ts'), 'utf8')
    .replace(/ {2}migrate\([\s\S]*\n {2}\},/, 'clients: true, tickMs: 1000,')
    .replace('const ticket', endless);
  writeFileSync(join(cwd, 'seats-3.ts'), third);
  const { digest } = await json('rules propose seats-3.ts --key acme.key');
  for (const name of ['globex', 'initech']) await typed(`cluster vote ${digest} --key ${name}.key`, name);
  await inVersion(3);
  const key = generateKey();
  const client = createClient({
    digest: (await json('cluster show')).digest,
    urls: [`http://127.0.0.1:${publicPort}`],
    machine: 'seats',
    key,
  });
  await expect(client.submit({ seat: 500 })).rejects.toMatchObject({ refused: 'over-limit' });
  await client.submit({ seat: 14 });
  expect((await client.get(['seat', 14])).value.holder).toBe(key.publicKey);

  const [exporting, auditing] = commandsUnder('Check the history');
  await typed(exporting.line);
  expect(await typed(auditing.line)).toMatch(/replayed/);

  // All members are lost. The rules come back from the backup, with the state.
  await typed('backup backup --timeout 60s');
  expect(await json('backup verify backup')).toMatchObject({ verified: true, states: [{ certified: true }] });
  const { rules } = await json('state');
  for (const name of NAMES) {
    expect(here.log(name)).not.toMatch(/machine-rules|machine\.(stopped|diverged)/);
    await here.kill(name);
    rmSync(join(cwd, `data-${name}`), { recursive: true });
  }
  for (const [at, name] of NAMES.entries())
    await typed(`keygen ${name} --address 127.0.0.1:${ports[at]} --out new`);
  await typed(`cluster recover ${cards('new')} --from backup`);
  for (const name of NAMES) await typed(`cluster sign recovered.json --key new/${name}.key`);
  const left = NAMES.slice(0, 3);
  for (const name of left)
    await here.start(
      name,
      'recovered.json',
      `new/${name}.key`,
      name === 'acme' ? ['--from-backup', 'backup'] : [],
    );
  await inVersion(3, left);
  expect((await json('state', 'globex')).rules).toEqual(rules);
  expect(await typed('rules show', 'globex')).toContain('while (seat === 500)');
  await typed('state submit {"seat":15}', 'initech');
  expect(await typed('state query holder 14 --sync', 'globex')).toBe(`"${key.publicKey}"\n`);
});
