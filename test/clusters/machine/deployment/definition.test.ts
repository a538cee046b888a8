import { expect, test } from 'vitest';
import { approveCluster } from '../../../../src/clusters/host/membership/definition/approvals.ts';
import {
  parseClusterDefinition,
  serializeClusterDefinition,
} from '../../../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../../../src/clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import { Identity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { readDefinition } from '../../../../src/proof/definition.ts';
import { bankRules, digestOf } from '../../../kit/deployment.ts';

const key = new Identity('ann', new Uint8Array(32).fill(1));
const cards = [makeCard(key, ['ann.invalid:7400'])];
const [one, two] = [bankRules(1, '', 600_000), bankRules(2)];
const first = initCluster(cards, { name: 'club', ordered: true, rules: { ledger: one } });

const edited = (definition, edit) => {
  const file = JSON.parse(JSON.stringify(definition.withoutRulesFiles()));
  edit(file.stateMachines[0], file);
  return parseClusterDefinition(JSON.stringify(file), 'cluster.json');
};

test('a cluster file carries its rules outside the digest, through signing, for members and verifiers', () => {
  const text = serializeClusterDefinition(signCluster(first, key));
  const read = parseClusterDefinition(text, 'cluster.json');
  expect([...read.rulesFiles.keys()]).toEqual([digestOf(one)]);
  expect(read.withoutRulesFiles().digest).toEqual(first.digest);
  expect(readDefinition(text, nativeSha256)).toMatchObject({
    digest: first.digest,
    agreedRules: [{ machine: 'ledger', since: 1, version: 1, digest: digestOf(one), engine: 1, epoch: 1 }],
  });
  expect(() => parseClusterDefinition(text.replace('1 * amount', '2 * amount'), 'cluster.json')).toThrow(
    /damaged/,
  );
});

test('later definitions keep the rules, and not their files', () => {
  const next = nextCluster(first, { machines: ['ledger', 'other'] });
  expect(next.agreedRules).toEqual(first.agreedRules);
  expect(next.rulesFiles.size).toBe(0);
  expect(nextCluster(next, { rules: { ledger: two } }).agreedRules).toMatchObject([
    { since: 1, version: 2, epoch: 3 },
  ]);
  expect(() => nextCluster(next, { rules: { other: two } })).toThrow(/exists, and runs functions/);
  const moved = nextCluster(next, { rules: { other: { file: two, version: 4 } } });
  expect(moved.agreedRules[1]).toEqual({
    machine: 'other',
    version: 4,
    digest: digestOf(two),
    engine: 1,
    epoch: 3,
  });
});

test.each([
  ['cannot return to functions', (entry) => Object.assign(entry, { since: undefined, rules: undefined })],
  ['has agreed on other rules', (entry) => Object.assign(entry.rules, { digest: digestOf(two) })],
  ['another beginning', (entry) => Object.assign(entry, { since: 2, rules: { ...entry.rules, epoch: 2 } })],
  ['names a future epoch', (entry) => Object.assign(entry.rules, { epoch: 3 })],
  ['engine of a later release', (entry) => Object.assign(entry.rules, { engine: 2 })],
  ['a new machine has "since"', (entry) => Object.assign(entry, { since: undefined })],
])('no member approves a successor of which one can say: %s', (words, edit) => {
  expect(() => approveCluster(first, edited(nextCluster(first, {}), edit), key)).toThrow(words);
});

test.each([
  [{ ordered: false, rules: { ledger: two } }, /need a total order/],
  [{ rules: two }, /must map the name of each machine/],
  [{ rules: { Ledger: two } }, /not a valid name/],
  [{ rules: { ledger: { transact: () => 1 } } }, /not the contents of a file/],
  [{ rules: { ledger: { file: two, version: 2 } } }, /version 1|follows another/],
])('a founding with wrong rules is refused: %#', (options, words) => {
  expect(() => initCluster(cards, { name: 'club', ordered: true, ...options })).toThrow(words);
});
