import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { shortDigest } from '../../src/host/membership/definition/definition.ts';
import { begin, jsonLines, quorumcast, type Running, temporaryFolder, until } from '../cli/harness.ts';
import { freePorts } from '../epochs/kit.ts';

const GUIDE = readFileSync(new URL('../../docs/guides/operations.md', import.meta.url), 'utf8');
const RULES =
  "export default { name: 'sum', transact: (tx, add) => tx.put(['sum'], (tx.get(['sum']) ?? 0) + add) };";
const FOUNDERS = ['p1', 'p2', 'p3', 'p4'];
const CHANGE = '## Change members, keys or addresses';
const LOST = '### A member lost its disk';

/** The commands in the first step, row or point after this heading that begins like this. */
function commands(heading: string, start: string): string[] {
  const parts = GUIDE.slice(GUIDE.indexOf(heading)).split(/\n(?! )/);
  const part = parts.find((one) => one.startsWith(start)) ?? '';
  return [...part.matchAll(/`((?:quorumcast|mv) [^`]+)`/g)].map(([, command]) => command);
}

test('the recipes with votes work as the guide has them, each typed in the folder of its member', {
  timeout: 600_000,
}, async () => {
  const root = temporaryFolder();
  const ports = await freePorts(11);
  const peer = (name: string) => `127.0.0.1:${ports[Number(name[1])]}`;
  const http = (name: string) => `127.0.0.1:${ports[5 + Number(name[1])]}`;
  const file = (name: string, path: string) => join(root, name, path);
  const words = (name: string, command: string, filled = {}) =>
    Object.entries({ NAME: name, 'HOST:PORT': peer(name), 'MEMBER:PORT': peer('p1'), ...filled })
      .reduce((text, [word, value]) => text.replace(word, value), command)
      .replace(/^quorumcast /, '')
      .split(' ');
  const at = async (name: string, command: string, filled = {}, code = 0) => {
    const args = words(name, command, filled);
    if (args[0] === 'mv') return renameSync(file(name, args[1]), file(name, args[2]));
    const result = await quorumcast(args, { cwd: join(root, name) });
    expect(result.code, `${name}: ${args.join(' ')}\n${result.stderr}`).toBe(code);
    return result;
  };
  const running = new Map<string, Running>();
  const stop = async (name: string, signal = 'SIGKILL') => {
    running.get(name).child.kill(signal);
    return running.get(name).result;
  };
  const start = (name: string, command = 'run', filled = {}) => {
    running.set(name, begin(words(name, command, filled), { cwd: join(root, name) }));
    return running.get(name).output;
  };
  onTestFinished(() => Promise.all([...running.keys()].map((name) => stop(name))));
  const settle = (name: string) => {
    mkdirSync(join(root, name));
    const settings = { identity: `${name}.key`, http: { listen: http(name) }, machines: ['sum.mjs'] };
    writeFileSync(file(name, 'sum.mjs'), RULES);
    writeFileSync(file(name, 'quorumcast.json'), JSON.stringify(settings));
  };
  const digestIn = (text: string) =>
    /whole digest: (\w{64})/.exec(text)?.[1] ?? /\w{4}-\w{4}-\w{4}/.exec(text)?.[0];
  const ask = (name: string, path: string, init = undefined) => fetch(`http://${http(name)}${path}`, init);
  const epochs = (name: string) =>
    ask(name, '/v1/epochs').then(
      (answer) => answer.json(),
      () => ({}),
    );
  const inForce = async (digest: string, names: readonly string[]) => {
    for (const name of names) {
      await until(`${digest} at ${name}`, async () => {
        const { child, output } = running.get(name);
        expect(child.exitCode, output.stderr).toBeNull();
        return (
          (await epochs(name)).digest ===
          (digest.length === 64 ? shortDigest(Buffer.from(digest, 'hex')) : digest)
        );
      });
      await at(name, 'wait --ready');
    }
  };
  const [list, vote] = commands(CHANGE, '4. ');
  const elect = async (DIGEST: string, voters: readonly string[], members: readonly string[]) => {
    for (const name of voters) await at(name, vote, { DIGEST });
    await inForce(DIGEST, members);
  };

  for (const name of [...FOUNDERS, 'p5']) settle(name);
  for (const name of FOUNDERS) await at(name, 'keygen NAME --address HOST:PORT');
  const cards = FOUNDERS.map((name) => `../${name}/${name}.card.json`).join(' ');
  await at('p1', `cluster init --name guide --ordered --out cluster.json ${cards}`);
  for (const name of FOUNDERS) await at('p1', `cluster sign --key ../${name}/${name}.key`);
  for (const name of FOUNDERS.slice(1)) copyFileSync(file('p1', 'cluster.json'), file(name, 'cluster.json'));
  const founded = readFileSync(file('p2', 'cluster.json'), 'utf8');
  for (const name of FOUNDERS) start(name);
  for (const name of FOUNDERS) await at(name, 'wait --margin 1');
  await at('p3', 'send --wait certified first');
  await at('p3', 'state submit 42');

  // A vote is taken back, and bad ones change nothing.
  const moved = { 'HOST:PORT': 'elsewhere.invalid:7400' };
  const { stdout: moving } = await at('p2', commands(CHANGE, '| move')[0], moved);
  expect(moving).toContain(`p2 moves from ${peer('p2')} to elsewhere.invalid:7400`);
  const mistake = digestIn(moving);
  const { digest } = JSON.parse((await at('p2', 'cluster proposals --json')).stdout).proposals[0];
  const forged = JSON.stringify({ action: 'vote', digest, serial: 0, signature: '0'.repeat(128) });
  const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: forged };
  expect((await ask('p3', '/v1/proposals', post)).status).toBe(403);
  expect((await at('p3', `cluster vote ${mistake} --key ../p4/p4.key`, {}, 1)).stderr).toContain(
    'is the node of p3',
  );
  await at('p2', commands(CHANGE, '| take a vote')[0], { DIGEST: mistake });
  expect((await at('p2', list)).stdout).toBe('no proposal is open in epoch 1\n');

  // p5 joins.
  await at('p5', commands(CHANGE, '1. ')[0]);
  expect((await at('p1', `cluster vote ${mistake} --key ../p5/p5.key`, {}, 78)).stderr).toContain(
    '"p5" is no member',
  );
  copyFileSync(file('p5', 'p5.card.json'), file('p1', 'p5.card.json'));
  const joining = digestIn((await at('p1', commands(CHANGE, '2. ')[0])).stdout);
  start('p5', commands(CHANGE, '3. ')[0], { DIGEST: joining });
  await at('p2', vote, { DIGEST: joining });
  expect((await at('p2', list)).stdout).toMatch(
    /proposed by p1\n {2}p5 joins at .*\n {2}the machine .*\n {2}key of p5: .*\n {2}whole digest: .*\n {2}2 of 3 votes: p1, p2\n/,
  );
  await elect(joining, ['p3'], [...FOUNDERS, 'p5']);
  expect((await at('p4', vote, { DIGEST: joining })).stdout).toContain('is in force: epoch 2');
  expect((await at('p4', vote, { DIGEST: mistake }, 1)).stderr).toContain('is open in epoch 2');

  // p2 changes its key, and restarts with the file of the first epoch.
  const [keygen, putAside, proposeKey, replace] = commands(CHANGE, '| change a key');
  for (const command of [keygen, putAside]) await at('p2', command);
  await elect(digestIn((await at('p2', proposeKey)).stdout), ['p1', 'p3', 'p5'], [...FOUNDERS, 'p5']);

  // p4 leaves; p2 votes before it has put its new key into place.
  const leaving = digestIn((await at('p2', commands(CHANGE, '| remove')[0])).stdout);
  const staying = ['p1', 'p2', 'p3', 'p5'];
  await elect(leaving, ['p1', 'p3', 'p4'], staying);
  await stop('p4');
  await at('p2', replace);
  await stop('p2');
  start('p2');
  expect(readFileSync(file('p2', 'cluster.json'), 'utf8')).toBe(founded);
  await inForce(leaving, staying);

  // p3 loses everything, and interrupts its first try.
  await stop('p3');
  rmSync(join(root, 'p3'), { recursive: true });
  settle('p3');
  const [comeBack] = commands(LOST, '1. ');
  const PRESENT = /in force: .* digest (\w{64})/.exec((await at('p1', list)).stderr)[1];
  const first = start('p3', comeBack, { PRESENT });
  await until('p3 prints the digest', () => digestIn(first.stdout) !== undefined);
  expect((await stop('p3', 'SIGINT')).code).toBe(0);
  const second = start('p3', comeBack, { PRESENT });
  await until('p3 prints it again', () => digestIn(second.stdout) !== undefined);
  const returning = digestIn(second.stdout);
  expect(returning).toBe(digestIn(first.stdout));
  for (const name of ['p1', 'p2', 'p5']) await at(name, commands(LOST, '2. ')[0], { DIGEST: returning });
  await inForce(returning, staying);
  expect(existsSync(file('p3', 'p3.key'))).toBe(true);
  await until('p3 has the record', async () => (await ask('p3', '/v1/record/receipts/1')).ok);
  expect((await at('p3', 'state submit 1')).code).toBe(0);
  expect((await at('p3', 'state list')).stdout).toContain('43');
  await stop('p3');
  start('p3', comeBack, { PRESENT });
  await inForce(returning, staying);

  // p3 is lost for good. A key that has voted signs no file.
  await stop('p3');
  const [giveUp] = commands(LOST, '- **It does not return');
  const last = jsonLines((await at('p1', `${giveUp} --json`)).stdout)[0];
  await at('p1', commands('### A change with files', 'definition in force')[0]);
  await at('p1', 'cluster next --without p5 --out next.json');
  expect((await at('p1', 'cluster sign next.json --key NAME.key', {}, 78)).stderr).toContain(
    'this key has voted',
  );
  await at('p2', vote, { DIGEST: last.digest });
  expect((await at('p5', `${vote} --wait`, { DIGEST: last.digest })).stdout).toContain(
    'is in force: epoch 6',
  );
});
