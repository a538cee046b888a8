import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freeRow } from '../../src/cli/ports.ts';
import { begin, quorumcast, type Running, temporaryFolder, until } from '../cli/harness.ts';

const GUIDE = readFileSync(new URL('../../docs/guides/operations.md', import.meta.url), 'utf8');
const OLD = ['p1', 'p2', 'p3', 'p4'];

/** The commands in a step of the guide's section on a change with files. */
function step(number: number): string[] {
  const section = GUIDE.slice(GUIDE.indexOf('### A change with files'));
  const text = section.split(/^\d\. /m)[number];
  return [...text.matchAll(/`quorumcast ([^`]+)`/g)].map(([, command]) => command);
}

test('a member joins by the commands of the guide, each run in the folder of its member', async () => {
  const root = temporaryFolder();
  const first = await freeRow(26_100, 20, '127.0.0.1');
  const port = (name: string, offset: number) => `127.0.0.1:${first + offset + Number(name[1])}`;
  // HTTP ports are not in the order of the members, as they would be in `dev`.
  const http = (name: string) => `127.0.0.1:${first + 14 - Number(name[1])}`;
  const words = (name: string, command: string) =>
    command.replace('NAME', name).replace('HOST:PORT', port(name, 0)).split(' ');
  const at = async (name: string, command: string, code = 0) => {
    const result = await quorumcast(words(name, command), { cwd: join(root, name) });
    expect(result.code, `${name}: ${command}\n${result.stderr}`).toBe(code);
    return result;
  };
  const pass = (file: string, from: string, ...to: string[]) => {
    for (const name of to) if (name !== from) copyFileSync(join(root, from, file), join(root, name, file));
  };
  const stop = async ({ child, result }: Running) => {
    child.kill();
    await result;
  };
  const start = (name: string, command: string): Running => {
    const running = begin(words(name, command), { cwd: join(root, name) });
    onTestFinished(() => stop(running));
    return running;
  };

  for (const name of [...OLD, 'p5']) {
    mkdirSync(join(root, name));
    const settings = { identity: `${name}.key`, http: { listen: http(name) } };
    writeFileSync(join(root, name, 'quorumcast.json'), JSON.stringify(settings));
  }
  for (const name of OLD) {
    await at(name, 'keygen NAME --address HOST:PORT');
    pass(`${name}.card.json`, name, 'p1');
  }
  await at(
    'p1',
    `cluster init --name guide --out cluster.json ${OLD.map((name) => `${name}.card.json`).join(' ')}`,
  );
  for (const name of OLD) {
    await at(name, 'cluster sign --key NAME.key');
    pass('cluster.json', name, ...OLD);
  }
  const [p1] = OLD.map((name) => start(name, 'run'));
  for (const name of OLD) await at(name, 'wait --margin 1');

  const { stdout: table } = await at('p1', 'status --all');
  expect(table).toContain('p2 was not asked; p1 is connected to it');
  expect(table).not.toContain('no answer');

  await at('p5', step(1)[0]);
  pass('p5.card.json', 'p5', 'p1');
  expect((await at('p1', step(2)[0])).stderr).toContain('  p5 joins at ');
  pass('next.json', 'p1', ...OLD, 'p5');
  const [signPresent, signNew] = step(3);
  for (const name of [...OLD, 'p5']) {
    await at(name, name === 'p5' ? signNew : signPresent);
    pass('next.json', name, ...OLD, 'p5');
  }
  start('p5', step(4)[0]);
  expect(step(5)).toHaveLength(2);
  for (const command of step(5)) await at('p1', command);
  await at('p5', 'wait --margin 1');
  await at('p5', 'send hello');

  // p1 has not cleaned up yet.
  expect((await at('p1', 'cluster next --without p4', 78)).stderr).toContain('this member is in epoch 2');
  await stop(p1);
  const again = start('p1', 'run --log-format pretty');
  await until('p1 shows its banner', () => again.output.stderr.includes('quorums'));
  expect(again.output.stderr).toMatch(/epoch 2 .*\n {2}5 members, f=1/);
  copyFileSync(join(root, 'p1', 'next.json'), join(root, 'p1', 'cluster.json'));
  await at('p1', 'cluster next --without p4');
});
