import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { MemberMessage, VoteKind } from '../../src/base/codec/message.ts';
import { encodeFrame } from '../../src/base/codec/message-codec.ts';
import { asDigest } from '../../src/base/crypto/digest.ts';
import type { ClusterNode } from '../../src/clusters/member/epochs/internals.ts';
import { stranger, TestCluster, until } from '../kit/node.ts';

/** Addresses at which nobody listens. */
const NOWHERE = new Map(['p0', 'p1', 'p2', 'p3'].map((name) => [name, ['127.0.0.1:9']]));

async function broadcast(node: ClusterNode, text: string, count: number): Promise<void> {
  for (let i = 0; i < count; i += 1) await node.broadcast(`${text} ${i}`);
}

test('of two processes with one key, the one whose log the others do not know ends, however long it is', async () => {
  const stage = new TestCluster();
  const [dataDir, copy] = [join(stage.folder, 'p0'), join(stage.folder, 'copy')];
  const [first, ...others] = await stage.startAll((index) => (index === 0 ? { dataDir } : {}));
  await broadcast(first, 'before', 2);
  await until(() => others.every((node) => node.status().streams[0]?.delivered === 2));
  await first.close();
  cpSync(dataDir, copy, { recursive: true, filter: (path) => !/lock-\d+$/.test(path) });

  // One copy speaks to nobody, and its log grows longer than that of the other, whose messages are delivered.
  const silent = await stage.start(0, { dataDir: copy }, { addressOverrides: NOWHERE });
  await broadcast(silent, 'on the copy', 20);
  await silent.close();
  const second = await stage.start(0, { dataDir });
  await until(() => others.every((node) => node.peers()[0]?.connected === true));
  await broadcast(second, 'delivered', 3);
  // The others take it that this member has delivered these as well.
  await until(() => others.every((node) => node.member.basesOf(second.id)[0] === 6));
  await second.close();

  const survivor = await stage.start(0, { dataDir: copy });
  const { error } = await survivor.closed;
  expect(error).toMatchObject({ code: 'ERR_STATE_ROLLED_BACK' });
  expect(error?.message).toMatch(/^p\d, p\d know messages of this member that are not in its log$/);
  await expect(stage.start(0, { dataDir: copy })).rejects.toMatchObject({ code: 'ERR_STATE_ROLLED_BACK' });
});

test('two processes with one key are told of each other, before either has said anything', async () => {
  const stage = new TestCluster();
  const [dataDir, copy] = [join(stage.folder, 'p0'), join(stage.folder, 'copy')];
  const [first] = await stage.startAll((index) => (index === 0 ? { dataDir } : {}));
  const warnings = new Set<string>();
  first.addEventListener('warning', ({ detail }) => warnings.add(detail.message));
  const says = 'another process uses the key of this member: it took over the link to ';
  expect(first.status().reasons).toEqual([]);

  cpSync(dataDir, copy, { recursive: true, filter: (path) => !/lock-\d+$/.test(path) });
  await stage.start(0, { dataDir: copy });
  await until(() => ['p1', 'p2', 'p3'].every((name) => warnings.has(`${says}${name}`)));
  expect(first.status().reasons).toContainEqual(expect.stringContaining(`${says}p1, p2`));
});

/** What no correct member says of `sender`, which has said `last` instances. */
function lies(sender: ClusterNode, last: number, members: number): readonly MemberMessage[] {
  const digest = asDigest(new Uint8Array(32).fill(0x5a));
  if (digest === undefined) throw new Error('32 bytes');
  const votes = (['echo', 'ready', 'done'] satisfies VoteKind[]).map(
    (kind) =>
      ({
        kind: 'instance',
        sender: sender.id,
        instance: last + 1,
        body: { kind, digest },
      }) satisfies MemberMessage,
  );
  const bases = Array.from({ length: members }, () => last + 2);
  return [...votes, { kind: 'status', bases, resync: true }];
}

test.each([4, 5, 6, 7])(
  'a member ignores f of %i members that deny its messages, and ends if one more does',
  async (members) => {
    const stage = new TestCluster({ members });
    const { f, ids } = stage.cluster.committee;
    // Who has the lower number dials.
    const [turncoat, ...honest] = await stage.startAll({}, ids.slice(f));
    const victim = honest.at(-1);
    if (victim === undefined) throw new Error('nobody is honest');
    const denied = new Set<string>();
    victim.addEventListener('warning', ({ detail }) => {
      if (detail.code === 'own-message-denied') denied.add(detail.message);
    });
    await victim.broadcast('first', { waitFor: 'delivered' });
    for (let liar = 0; liar < f; liar += 1) {
      const say = await stranger(stage, liar, victim);
      for (const lie of lies(victim, 1, members)) say(encodeFrame(stage.cluster.epoch, lie));
    }
    await until(() => denied.size === f);
    await victim.broadcast('second', { waitFor: 'delivered' });
    expect(victim.state).not.toBe('closed');

    await turncoat.close();
    const say = await stranger(stage, f, victim, turncoat.store.logId);
    // Any one of them will do.
    const lie = lies(victim, 2, members)[members % 4];
    if (lie !== undefined) say(encodeFrame(stage.cluster.epoch, lie));
    const { error } = await victim.closed;
    expect(error).toMatchObject({ code: 'ERR_STATE_ROLLED_BACK' });
  },
);
