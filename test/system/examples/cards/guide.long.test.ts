// The samples of docs/guides/secrets.md, in a project of the template with the small package.
import { execFile } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { temporaryFolder } from '../../../kit/cli.ts';
import { createDice } from '../../../kit/dice.ts';
import { sampleOf } from '../../../kit/samples.ts';
import { ROOT } from '../../../kit/tree.ts';

const guide = readFileSync(join(ROOT, 'docs/guides/secrets.md'), 'utf8');
const project = join(temporaryFolder(), 'wolf');
const load = () => import(join(project, 'samples.mjs'));

beforeAll(async () => {
  await createDice(project);
  cpSync(join(ROOT, 'examples/cards/lib'), join(project, 'cards'), { recursive: true });
  writeFileSync(join(project, 'commit.ts'), sampleOf('secrets', 'function commit'));
  const more = `export { rehearse } from 'quorumcast/rehearse';
    export { LIMITS } from './cards/cards.ts';`;
  writeFileSync(
    join(project, 'samples.mjs'),
    `// @ts-nocheck\n${sampleOf('secrets', 'function rules')}${more}`,
  );
});

test('the copies compile, with the versions that the guide installs', async () => {
  const { dependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  for (const name of ['@noble/curves', '@noble/hashes'])
    expect(guide).toContain(`${name}@${dependencies[name]}`);
  const { stdout } = await promisify(execFile)(join(ROOT, 'node_modules/.bin/tsc'), ['-p', project]).catch(
    (error) => ({ stdout: `${error}${error.stdout}` }),
  );
  expect(stdout).toBe('');
});

test('the copied cards deal one wolf, and count a ballot', async () => {
  const { rehearse, rules, LIMITS } = await load();
  const roles = {};
  const pageOf = ({ name }) => ({
    showRole: (role) => Object.assign(roles, { [name]: role }),
    showBallot: ({ answer }) => answer?.(roles[name] === 1 ? 'anna' : 'ben'),
  });
  const options = { members: ['anna', 'ben', 'cleo'], group: { unanimous: true, ...LIMITS } };
  const { result } = await rehearse((group) => rules(group, pageOf(group)), options);
  expect(roles).toEqual({ anna: 0, ben: 0, cleo: 0, [result.wolf]: 1 });
  expect(Object.fromEntries(result.counts)).toEqual({ anna: 1, ben: 2, cleo: 0 });
});

test('an invalid vote does not annul the ballot, and a slow voter still counts', async () => {
  const { rehearse, rules, LIMITS } = await load();
  const { computeHere } = await import(join(project, 'cards/jobs.ts'));
  const topics = new Set();
  const pageOf = (player) => ({
    showRole() {},
    async showBallot({ topic, answer }) {
      topics.add(topic);
      if (answer !== undefined) await player.after(90_000).then(() => answer('cleo'));
    },
  });
  const compute = async (name, ...args) =>
    name === 'castVote' && topics.size === 1 ? new Uint8Array(1) : computeHere(name, ...args);
  const { result } = await rehearse((group, player) => rules(group, pageOf(player)), {
    members: ['anna', 'ben', 'cleo'],
    group: { unanimous: true, ...LIMITS },
    liars: { cleo: (group, player) => rules(group, { ...pageOf(player), options: { compute } }) },
  });
  expect([result.counts.get('cleo'), topics.size]).toEqual([3, 2]);
});
