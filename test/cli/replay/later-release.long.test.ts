// Records that need a later release than the auditor's.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  ClusterDefinition,
  parseClusterDefinition,
} from '../../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../../src/clusters/host/membership/definition/init.ts';
import { signCluster } from '../../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard } from '../../../src/clusters/host/membership/identity/card.ts';
import { openMachine } from '../../../src/clusters/member/replicate.ts';
import { nativeSha256 } from '../../../src/host/platform/sha256.ts';
import { readDefinition } from '../../../src/proof/definition.ts';
import { asRead } from '../../../src/proof/machine-list.ts';
import { bankRules } from '../../kit/deployment.ts';
import { serve } from '../../kit/http.ts';
import { TestCluster } from '../../kit/node.ts';
import { auditor } from './kit.ts';

function founded(rules: Uint8Array) {
  const stage = new TestCluster({ members: 1, ordered: true });
  const cards = stage.identities.map((identity) => makeCard(identity, ['127.0.0.1:9']));
  return { stage, definition: initCluster(cards, { name: 'stage', ordered: true, rules: { state: rules } }) };
}

async function replayed(rules: Uint8Array, orderVersion: number) {
  const { stage, definition } = founded(rules);
  const later = new ClusterDefinition({ ...asRead(definition.toJSON()), approvals: {}, orderVersion });
  stage.cluster = stage.identities.reduce(signCluster, later);
  const [node] = await stage.startAll(() => ({ dataDir: join(stage.folder, 'p0') }));
  await (await openMachine(node)).submitWithReceipt({ to: 'anna', amount: 1 });
  return auditor(stage.cluster).json((await serve(node)).url);
}

const refusal = (complaint: string) => ({
  exit: 2,
  lines: [
    { event: 'not-replayed', complaint: expect.stringContaining(complaint), hint: 'upgrade quorumcast' },
  ],
});

test('a replay refuses an order that it does not know', async () => {
  expect(await replayed(bankRules(), 10)).toMatchObject(refusal('version 10 of the order'));
});

test('a replay refuses rules that need a revision that it does not know', async () => {
  const needing = (revision: number) =>
    bankRules(1, `\n// quorumcast: something new (revision ${revision})\n`);
  expect(await replayed(needing(4), 8)).toMatchObject({ exit: 0 });
  expect(await replayed(needing(5), 8)).toMatchObject(refusal('revision 5'));
});

test('a definition with version 8 of the order shows earlier auditors no machine that they could replay', () => {
  const { definition } = founded(bankRules());
  const file = definition.toJSON();
  expect(file).toMatchObject({
    machines: [{ name: 'upgrade-to-replay-order-8' }],
    stateMachines: [{ name: 'state', since: 1 }],
  });
  const readers = [
    (text) => parseClusterDefinition(text, 'cluster'),
    (text) => readDefinition(text, nativeSha256),
  ];
  for (const read of readers) {
    const { machines, digest } = read(JSON.stringify(file));
    expect([machines, [...digest]]).toEqual([['state'], [...definition.digest]]);
    expect(() => read(JSON.stringify(asRead(file)))).toThrow('version of the order');
    expect(() => read(JSON.stringify({ ...file, orderVersion: 7 }))).toThrow('version of the order');
  }
});
