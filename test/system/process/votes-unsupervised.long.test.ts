import { existsSync, readFileSync, renameSync } from 'node:fs';
import { expect, test } from 'vitest';
import { shortDigest } from '../../../src/clusters/host/membership/definition/definition.ts';
import { jsonLines } from '../../kit/cli.ts';
import { FULL_SIZE } from '../../kit/runs.ts';
import { digestIn, Operators } from './operators.ts';

const RULES =
  "export default { name: 'sum', transact: (tx, add) => tx.put(['sum'], (tx.get(['sum']) ?? 0) + add) };";
const FOUNDERS = ['p1', 'p2', 'p3', 'p4'];

const REFERENCE = readFileSync(new URL('../../../docs/clusters/reference/cli.md', import.meta.url), 'utf8');
const NEW_KEY = [.../^\| a new key .*/m.exec(REFERENCE)[0].matchAll(/`([^`]+)`/g)].map(
  ([, command]) => command,
);

// CI runs procedures.long.test.ts and story.long.test.ts in its place.
test('changes by votes work without a supervisor, each typed in the folder of its member', {
  skip: !FULL_SIZE,
  timeout: 600_000,
}, async () => {
  const here = new Operators();
  const settle = (name: string) => here.furnish(name, { 'sum.mjs': RULES });
  const at = async (name: string, command: string, filled = {}, code = 0) => {
    const [program, from, to] = command.replace(' -n ', ' ').split(' ');
    if (program === 'mv') return renameSync(here.file(name, from), here.file(name, to));
    return here.at(name, command, filled, code);
  };
  const ask = (name: string, path: string, init = undefined) => here.fetch(name, path, init);
  const inForce = async (digest: string, names: readonly string[]) => {
    const short = digest.length === 64 ? shortDigest(Buffer.from(digest, 'hex')) : digest;
    for (const name of names) {
      await here.until(`${digest} at ${name}`, async () => {
        here.expectRunning(name);
        return (await here.ask(name, '/v1/epochs'))?.digest === short;
      });
      await at(name, 'wait --ready');
    }
  };
  const [list, vote] = ['cluster proposals', 'cluster vote DIGEST'];
  const elect = async (DIGEST: string, voters: readonly string[], members: readonly string[]) => {
    for (const name of voters) await at(name, vote, { DIGEST });
    await inForce(DIGEST, members);
  };

  for (const name of [...FOUNDERS, 'p5']) await settle(name);
  await here.found(FOUNDERS, '--name guide --ordered');
  const founded = readFileSync(here.file('p2', 'cluster.json'), 'utf8');
  for (const name of FOUNDERS) await at(name, 'wait --margin 1');
  await at('p3', 'send --wait certified first');
  await at('p3', 'state submit 42');

  // A vote is taken back, and bad ones change nothing.
  const moved = { 'HOST:PORT': 'elsewhere.invalid:7400' };
  const { stdout: moving } = await at('p2', 'cluster propose --address p2=HOST:PORT', moved);
  expect(moving).toContain(`p2 moves from ${here.peer('p2')} to elsewhere.invalid:7400`);
  const mistake = digestIn(moving);
  const { digest } = JSON.parse((await at('p2', 'cluster proposals --json')).stdout).proposals[0];
  const forged = JSON.stringify({ action: 'vote', digest, serial: 0, signature: '0'.repeat(128) });
  const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: forged };
  expect((await ask('p3', '/v1/proposals', post)).status).toBe(403);
  expect((await at('p3', `cluster vote ${mistake} --key ../p4/p4.key`, {}, 1)).stderr).toContain(
    'is the node of p3',
  );
  await at('p2', 'cluster vote DIGEST --withdraw', { DIGEST: mistake });
  expect((await at('p2', list)).stdout).toBe('no proposal is open in epoch 1\n');

  // p5 joins.
  await at('p5', 'keygen p5 --address HOST:PORT');
  expect((await at('p1', `cluster vote ${mistake} --key ../p5/p5.key`, {}, 78)).stderr).toContain(
    '"p5" is not a member',
  );
  here.pass('p5.card.json', 'p5', ['p1']);
  const joining = digestIn((await at('p1', 'cluster propose p5.card.json')).stdout);
  here.run('p5', 'run --join MEMBER:PORT --digest DIGEST', { DIGEST: joining });
  await at('p2', vote, { DIGEST: joining });
  expect((await at('p2', list)).stdout).toMatch(
    /proposed by p1\n {2}p5 joins at .*\n {2}the machine .*\n {2}key of p5: .*\n {2}the proposal's whole digest: .*\n {2}2 of 3 votes: p1, p2\n/,
  );
  await elect(joining, ['p3'], [...FOUNDERS, 'p5']);
  expect((await at('p4', vote, { DIGEST: joining })).stdout).toContain('is in force: epoch 2');
  expect((await at('p4', vote, { DIGEST: mistake }, 1)).stderr).toContain('is open in epoch 2');

  // p2 changes its key, and restarts with the file of the first epoch.
  const [keygen, putAside, proposeKey, ...replace] = NEW_KEY;
  for (const command of [keygen, putAside]) await at('p2', command);
  await elect(digestIn((await at('p2', proposeKey)).stdout), ['p1', 'p3', 'p5'], [...FOUNDERS, 'p5']);

  // p4 leaves; p2 votes before it has put its new key into place.
  const leaving = digestIn((await at('p2', 'cluster propose --without p4')).stdout);
  const staying = ['p1', 'p2', 'p3', 'p5'];
  await elect(leaving, ['p1', 'p3', 'p4'], staying);
  await here.kill('p4');
  for (const command of replace) await at('p2', command);
  await here.kill('p2');
  here.run('p2');
  expect(readFileSync(here.file('p2', 'cluster.json'), 'utf8')).toBe(founded);
  await inForce(leaving, staying);

  // p3 loses everything, and interrupts its first try.
  await here.kill('p3');
  await settle('p3');
  const comeBack = 'run --lost p3 --join MEMBER:PORT --digest PRESENT';
  const PRESENT = /in force: .* digest (\w{64})/.exec((await at('p1', list)).stderr)[1];
  const first = here.run('p3', comeBack, { PRESENT });
  await here.until('p3 prints the digest', () => digestIn(first.stdout) !== undefined);
  expect(await here.stop('p3', 'SIGINT')).toBe(0);
  const second = here.run('p3', comeBack, { PRESENT });
  await here.until('p3 prints it again', () => digestIn(second.stdout) !== undefined);
  const returning = digestIn(second.stdout);
  expect(returning).toBe(digestIn(first.stdout));
  for (const name of ['p1', 'p2', 'p5']) await at(name, vote, { DIGEST: returning });
  await inForce(returning, staying);
  expect(existsSync(here.file('p3', 'p3.key'))).toBe(true);
  await here.until('p3 has the record', async () => (await ask('p3', '/v1/record/receipts/1')).ok);
  expect((await at('p3', 'state submit 1')).code).toBe(0);
  expect((await at('p3', 'state list')).stdout).toContain('43');
  await here.kill('p3');
  here.run('p3', comeBack, { PRESENT });
  await inForce(returning, staying);

  // p3 is lost for good. A key that has voted signs no file.
  await here.kill('p3');
  const giveUp = 'cluster propose --give-up p3';
  const last = jsonLines((await at('p1', `${giveUp} --json`)).stdout)[0];
  await at('p1', 'cluster fetch --out cluster.json');
  await at('p1', 'cluster next --without p5 --out next.json');
  expect((await at('p1', 'cluster sign next.json --key NAME.key', {}, 78)).stderr).toContain(
    'this key has voted',
  );
  await at('p2', vote, { DIGEST: last.digest });
  expect((await at('p5', `${vote} --wait`, { DIGEST: last.digest })).stdout).toContain(
    'is in force: epoch 6',
  );
});
