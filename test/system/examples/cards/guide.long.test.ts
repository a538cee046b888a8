// The samples of docs/guides/secrets.md, in a project of the template with the small package.
import { execFile } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { temporaryFolder } from '../../../kit/cli.ts';
import { createDice } from '../../../kit/dice.ts';
import { ROOT } from '../../../kit/tree.ts';

const guide = readFileSync(join(ROOT, 'docs/guides/secrets.md'), 'utf8');
const sampleWith = (text: string) =>
  [...guide.matchAll(/```[jt]s\n(.*?)```/gs)].find(([, code]) => code.includes(text))[1];
const project = join(temporaryFolder(), 'wolf');
const load = () => import(join(project, 'samples.mjs'));

beforeAll(async () => {
  await createDice(project);
  cpSync(join(ROOT, 'examples/cards/lib'), join(project, 'cards'), { recursive: true });
  writeFileSync(join(project, 'commit.ts'), sampleWith('function commit'));
  const more = `export { ask } from 'quorumcast/group';
    export { rehearse } from 'quorumcast/rehearse';
    export { LIMITS } from './cards/cards.ts';
    export { commit } from './commit.ts';`;
  writeFileSync(join(project, 'samples.mjs'), `// @ts-nocheck\n${sampleWith('function rules')}${more}`);
}, 180_000);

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

test.each([
  ['an ordinary group', {}],
  ['a duel', { members: ['anna', 'ben'], group: { unanimous: true } }],
])('in %s a commitment survives reloads before and after its hash is sent', async (_, options) => {
  const { rehearse, commit } = await load();
  async function rules(group, player) {
    const isFirstRunOf = (name) => group.name === name && player.reloads === 0;
    const sendAndReload = (...args) =>
      group.sendPrivate(...args).then(() => new Promise(() => player.reload()));
    const value = `${group.name} ${player.reloads}`;
    const fleets = await commit(
      isFirstRunOf('ben') ? { ...group, sendPrivate: sendAndReload } : group,
      'fleet',
      60_000,
      (choose) => choose?.(value),
    );
    if (isFirstRunOf('anna')) await new Promise(() => player.reload());
    expect(fleets.own).toBe(`${group.name} 0`);
    return fleets.open();
  }
  const { result } = await rehearse(rules, options);
  expect(Object.fromEntries(result)).toMatchObject({ anna: 'anna 0', ben: 'ben 0' });
});

test('an opening with another value, and one that is no text, count as missing', async () => {
  const { rehearse, commit, ask } = await load();
  const choose = (group) => commit(group, 'fleet', 5_000, (choice) => choice?.('A1'));
  const opensAs = (change) => async (group) => {
    await choose(group);
    const [opening] = (await group.privateMessages().next()).value.text().match(/\w{66}/);
    await ask(group, 'opening "fleet"', {
      from: group.members,
      timeoutMs: 5_000,
      onChange: ({ answer }) => answer?.(change(opening)),
    });
  };
  const liars = {
    ben: opensAs((text) => text),
    cleo: opensAs((text) => text.replace('A1', 'B2')),
    dan: opensAs(() => null),
  };
  const { result } = await rehearse(async (group) => (await choose(group)).open(), {
    liars,
    group: { unanimous: true },
  });
  expect(Object.fromEntries(result)).toEqual({ anna: 'A1', ben: 'A1' });
});

test("the length of a commitment's private message, which all see, does not depend on the value", async () => {
  const { rehearse, commit } = await load();
  const values = { anna: '', ben: 'scissors ', cleo: '"ß🂡\n', dan: 'x'.repeat(958) };
  const lengths = new Set();
  async function rules(group) {
    const { open } = await commit(group, 'sign', 5_000, (choose) => choose?.(values[group.name]));
    lengths.add((await group.privateMessages().next()).value.payload.length);
    return open();
  }
  const { result, warnings } = await rehearse(rules, { group: { payloadBytes: 3_000 } });
  expect(warnings).toEqual([]);
  expect(Object.fromEntries(result)).toEqual(values);
  expect(lengths.size).toBe(1);
});

test('the longest topic of a commitment can be opened, and a refused value can be corrected', async () => {
  const { rehearse, commit } = await load();
  const refusals = new Set();
  async function onChange(choose) {
    for (const value of [{ ship: 'A1' }, 'x'.repeat(959), 'A1'])
      await choose?.(value).catch(({ name }) => refusals.add(name));
  }
  const { result } = await rehearse(async (group) =>
    (await commit(group, 't'.repeat(115), 5_000, onChange)).open(),
  );
  expect([result.get('anna'), ...refusals]).toEqual(['A1', 'TypeError', 'RangeError']);
});
