import { expect, onTestFinished, test } from 'vitest';
import { effectLines } from '../../../../src/cli/rules/effects.ts';
import { NODE_PLATFORM } from '../../../../src/clusters/host/ports/platform.ts';
import { checkRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { checkLoadedFields } from '../../../../src/clusters/machine/sandbox/check-fields.ts';
import { effectOf } from '../../../../src/clusters/member/votes/rules-effect.ts';
import { openMachine, replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { fileOf, loaded } from '../../../kit/sandbox.ts';

test.each([
  ["publicAcess: { values: ['a'] }", 'the field `publicAcess` of the rules is unknown'],
  ["publicAccess: { value: ['a'] }", 'did you mean "values"?'],
  ["publicAccess: { values: 'a' }", '`values` must list'],
  ['publicAccess: { values: () => [] }', '`values` must list'],
  ["publicAccess: { topics: ['a b'] }", '`topics` must list'],
  ['publicAccess: { commandBytes: 65537 }', 'from 1024 to 65536'],
  ['publicAccess: true', 'must be an object'],
  ['get publicAccess() { const own = {}; return Object.assign(own, { own }); }', 'is not valid'],
])('rules with %s load and declare nothing, but the build and `replicate` refuse them', (field, message) => {
  const source = `{ transact() {}, ${field} }`;
  const rules = loaded(source);
  expect(rules.publicAccess).toBeUndefined();
  expect(() => checkLoadedFields(rules)).toThrow(message);
  expect(() => checkRules(new Function(`return ${source}`)())).toThrow(message);
});

test('rules may have their own use for the name', () => {
  const rules = loaded("{ publicAccess: ['ann'], transact() { return this.publicAccess; } }");
  expect([rules.publicAccess, checkLoadedFields(rules)]).toEqual([undefined, []]);
});

test('the effects of a proposal name only what becomes public', () => {
  const publicAccess = { values: ['a'], topics: ['user/*'], commandBytes: 8_192 };
  const node = {
    machines: new Map([['state', { publicAccess, status: () => ({}) }]]),
    ports: { platform: NODE_PLATFORM },
  };
  const linesFor = (declared: object) => {
    const rules = loaded(`{ transact() {}, publicAccess: ${JSON.stringify(declared)} }`);
    return effectLines([effectOf(node, {}, { machine: 'state', version: 2 }, new Uint8Array(), rules)]).slice(
      1,
    );
  };
  expect(linesFor({ values: ['a'], topics: ['user/ann', 'user/a*'] })).toEqual([]);
  expect(linesFor({ values: ['a', 'b'], topics: ['u*'] })).toEqual([
    'state: MAKES PUBLIC: the keys ["b", …], the events of u*',
  ]);
  expect(linesFor({ values: ['*'], topics: ['*'] })).toEqual(['state: MAKES PUBLIC: all keys, all events']);
});

const FIRST = `{
  clients: true,
  publicAccess: { values: ['a'], topics: ['t'] },
  transact(tx) { tx.put(['a'], 1); tx.put(['b'], 'secret'); tx.emit('t', 1); },
}`;
const SECOND = `{
  clients: true,
  publicAccess: { values: ['b'], commandBytes: 1024 },
  transact() {},
  stateVersion: 2,
  migrate(tx) { tx.put(['b'], 'harmless'); },
}`;

test('a vote for new rules changes what clients can read and send', async () => {
  const cluster = await createTestCluster({ n: 1, rules: { state: fileOf(FIRST) } });
  onTestFinished(() => cluster.close());
  const { clients } = await openMachine(cluster.nodes[0]);
  const ann = cluster.client('ann');
  await ann.submit('x'.repeat(2_000));
  expect((await ann.get(['a'])).value).toBe(1);
  await expect(ann.get(['b'])).rejects.toThrow('does not show this key');

  const topicsSeen = [];
  await clients.withDeclared(async ({ topics }) => {
    if (topicsSeen.push(topics) === 1) await cluster.agreeOnRules({ state: fileOf(SECOND) });
  });
  expect(topicsSeen).toEqual([['t'], []]);
  expect((await clients.prove(['b'])).value).toBe('harmless');
  await expect(ann.get(['a'])).rejects.toThrow('does not show this key');
  await expect(ann.events('t').next()).rejects.toThrow('does not show this topic');
  await expect(ann.submit('x'.repeat(2_000))).rejects.toThrow('the limit is 1024');
});

test('a new version of functions brings its own declaration', async () => {
  const cluster = await createTestCluster({ n: 1, ordered: true });
  onTestFinished(() => cluster.close());
  const [first, second] = [FIRST, SECOND].map((source) => new Function(`return ${source}`)());
  const machine = await replicate(cluster.nodes[0], { versions: { 1: first, 2: second } });
  await cluster.settle();
  expect(machine.status().version).toBe(2);
  expect((await cluster.client('ann').get(['b'])).value).toBe('harmless');
  await expect(cluster.client('ann').get(['a'])).rejects.toThrow('does not show this key');
});
