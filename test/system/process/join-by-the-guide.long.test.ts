import { copyFileSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Operators } from './operators.ts';

const GUIDE = readFileSync(new URL('../../../docs/clusters/guides/every-member.md', import.meta.url), 'utf8');
const OLD = ['p1', 'p2', 'p3', 'p4'];
const ALL = [...OLD, 'p5'];

/** The commands in a step of the guide's section on a change with files. */
function step(number: number): string[] {
  const section = GUIDE.slice(GUIDE.indexOf('## A change with files'));
  const text = section.split(/^\d\. /m)[number];
  return [...text.matchAll(/`quorumcast ([^`]+)`/g)].map(([, command]) => command);
}

test('a member joins by the commands of the guide, each run in the folder of its member', async () => {
  const here = new Operators();
  for (const name of ALL) await here.furnish(name);
  await here.found(OLD, '--name guide');
  for (const name of OLD) await here.at(name, 'wait --margin 1');

  // The HTTP ports are not in a row, as they would be in `dev`.
  const { stdout: table } = await here.at('p1', 'status --all');
  expect(table).toContain('p2 was not asked; p1 is connected to it');
  expect(table).not.toContain('no answer');

  await here.at('p5', step(1)[0]);
  here.pass('p5.card.json', 'p5', ['p1']);
  expect((await here.at('p1', step(2)[0])).stderr).toContain('  p5 joins at ');
  here.pass('next.json', 'p1', ALL);
  const [signPresent, signNew] = step(3);
  for (const name of ALL) {
    await here.at(name, name === 'p5' ? signNew : signPresent);
    here.pass('next.json', name, ALL);
  }
  here.run('p5', step(4)[0]);
  expect(step(5)).toHaveLength(2);
  for (const command of step(5)) await here.at('p1', command);
  await here.at('p5', 'wait --margin 1');
  await here.at('p5', 'send hello');

  // p1 has not cleaned up yet.
  expect((await here.at('p1', 'cluster next --without p4', {}, 78)).stderr).toContain(
    'this member is in epoch 2',
  );
  await here.stop('p1');
  const again = here.run('p1', 'run --log-format pretty');
  await here.until('p1 shows its banner', () => again.stderr.includes('quorums'));
  expect(again.stderr).toMatch(/epoch 2 .*\n {2}5 members, f=1/);
  copyFileSync(here.file('p1', 'next.json'), here.file('p1', 'cluster.json'));
  await here.at('p1', 'cluster next --without p4');
});
