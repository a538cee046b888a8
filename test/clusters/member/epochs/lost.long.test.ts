import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeBatch } from '../../../../src/base/codec/batch.ts';
import { encodeEnd } from '../../../../src/base/codec/end.ts';
import { encodeFrame, frameBytesMax } from '../../../../src/base/codec/message-codec.ts';
import { requireSuccessor } from '../../../../src/clusters/host/membership/definition/approvals.ts';
import { parseClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { nextCluster, supersedes } from '../../../../src/clusters/host/membership/definition/next.ts';
import { makeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import {
  generateIdentity,
  type Identity,
} from '../../../../src/clusters/host/membership/identity/identity.ts';
import { Links } from '../../../../src/clusters/host/transport/links.ts';
import { readEpochsOnDisk } from '../../../../src/clusters/member/epochs/epochs-on-disk.ts';
import type { ClusterNode } from '../../../../src/clusters/member/epochs/internals.ts';
import { hearClosing } from '../../../kit/closing-lies.ts';
import { addressesOf, EpochCluster, LINK_TIMES, moved, NAMES, scene } from '../../../kit/epochs.ts';
import { errorOf, until } from '../../../kit/node.ts';

// Members that are gone, and a change that does without them.

/** p3 is given up, and comes back with this key. */
const replacing = (stage: EpochCluster, key: Identity): ReturnType<EpochCluster['next']> =>
  stage.next({ givenUp: ['p3'], cards: [makeCard(key, addressesOf(stage, 'p3'))] }, [key]);

const nothing = (): void => undefined;

/** What a node delivered so far: "p1#3 text". */
async function log(node: ClusterNode): Promise<string[]> {
  const seen: string[] = [];
  const { delivered } = node.status();
  for await (const delivery of node.deliveries()) {
    seen.push(`${delivery.senderName}#${delivery.seq} ${delivery.text()}`);
    if (seen.length === delivered) break;
  }
  return seen;
}

/** By sender, in order: deliveries of different senders stand in no common order. */
const bySender = (seen: readonly string[], name: string): string[] =>
  seen.filter((text) => text.startsWith(`${name}#`));

test('a member that lost its disk is given up and returns with a new key; no message is lost or repeated', async () => {
  const { stage, nodes } = await scene();
  const [p0, p1, p2, p3] = nodes;
  let going = true;
  const sent: string[] = [];
  const load = [p0, p1, p2].map(async (node) => {
    for (let k = 0; going; k += 1) {
      const { seq } = await node.broadcast(`${node.name}-${k}`);
      sent.push(`${node.name}#${seq} ${node.name}-${k}`);
    }
  });
  const words = (async () => {
    for (let k = 0; k < 400; k += 1) await p3.broadcast(`p3-${k}`);
  })().catch(() => undefined);
  await until(() => sent.length > 30);
  await p3.close({ timeoutMs: 0 });
  await words;
  rmSync(join(stage.folder, 'p3'), { recursive: true });

  // A change that needs everybody waits for it, and says what to do.
  await until(() => p0.peers().some(({ connected, sinceMs }) => !connected && sinceMs > 100));
  await p0.changeEpoch(moved(stage));
  await until(() => p0.epochs().next?.members.filter(({ ended }) => ended).length === 3);
  expect(p0.epochs().next?.reasons.at(-1)).toBe(
    'if p3 will not come back: make a file that gives it up, quorumcast cluster next --give-up p3',
  );
  const newKey = generateIdentity('p3');
  const next = replacing(stage, newKey);
  await p0.changeEpoch(next);
  expect(p0.epochs().next).toMatchObject({ digest: next.shortDigest, givenUp: ['p3'] });
  const joining = stage.start('p3', { cluster: next, identity: newKey });
  await until(() => [p0, p1, p2].every((node) => node.cluster.epoch === 2), 20_000);
  const back = await joining;
  expect(back.cluster.epoch).toBe(2);
  const atTurn = sent.length;
  await until(() => sent.length > atTurn + 30);
  going = false;
  await Promise.all(load);
  const before = p0.status().streams[3]?.delivered ?? 0;
  const hello = await back.broadcast('back again', { waitFor: 'delivered' });
  // Its messages are numbered on.
  expect(hello.seq).toBe(before + 1);
  const others = [p0, p1, p2];
  await until(() => others.every((node) => node.status().delivered === sent.length + before + 1));
  const logs = await Promise.all(others.map(log));
  for (const seen of logs) {
    for (const name of NAMES) {
      expect(bySender(seen, name)).toEqual(bySender(logs[0] ?? [], name));
      const numbers = bySender(seen, name).map((text) => Number(/#(\d+)/.exec(text)?.[1]));
      expect(numbers).toEqual(numbers.map((_, i) => i + 1));
    }
    expect(sent.filter((text) => !seen.includes(text))).toEqual([]);
  }

  // Both definitions stand in the directory; the one that came to nothing is passed over, also after a restart.
  await p0.close();
  const again = await stage.start('p0');
  expect(again.cluster.epoch).toBe(2);
  expect(again.cluster.digest).toBe(next.shortDigest);
  expect(await readEpochsOnDisk(join(stage.folder, 'p0'))).toMatchObject({
    present: { epoch: 2 },
    next: undefined,
  });
});

test('a member that restarts during the change does not contradict itself, and switches', async () => {
  const { stage, nodes } = await scene();
  const [p0, p1, p2, p3] = nodes;
  await Promise.all(nodes.map((node) => node.broadcast(`${node.name} was here`, { waitFor: 'delivered' })));
  await p3.close({ timeoutMs: 0 });
  const next = stage.next({ givenUp: ['p3'] });
  // One of three holds it up, so that the others can be stopped on the way.
  Object.assign(p2.current, { end: () => undefined });
  await p0.changeEpoch(next);
  await until(() => p0.epochs().next?.members.filter(({ ended }) => ended).length === 2);
  await p0.close();
  expect(await readEpochsOnDisk(join(stage.folder, 'p0'))).toMatchObject({
    present: { epoch: 1 },
    next: { epoch: 2 },
  });
  const again = await stage.start('p0');
  await p2.close();
  const [p2Again] = await Promise.all([stage.start('p2')]);
  const all = [again, p1, p2Again];
  await until(() => all.every((node) => node.cluster.epoch === 2), 20_000);
  await again.broadcast('three are left', { waitFor: 'delivered' });
  expect(bySender(await log(again), 'p3')).toEqual(['p3#1 p3 was here']);
});

test('a member that disappears after its END, without confirming that it has everything, is given up as well', async () => {
  const { stage, nodes } = await scene();
  const [p0, p1, p2, p3] = nodes;
  const end = p2.current.end.bind(p2.current);
  Object.assign(p2.current, { end: () => undefined });
  const first = moved(stage);
  await p0.changeEpoch(first);
  await until(() => nodes.every((node) => node.epochs().next !== undefined));
  // The others send their ENDs without waiting for p2.
  for (const node of [p0, p1, p3]) hearClosing(node, 'all-closed', [0, 1, 2, 3]);
  const endsAt = (node: ClusterNode) => node.member.streams().filter(({ ends }) => ends.length > 0).length;
  await until(() => [p0, p1].every((node) => endsAt(node) === 3));
  await p3.close({ timeoutMs: 0 });
  end(first.digest);
  hearClosing(p2, 'all-closed', [0, 1, 2, 3]);
  const word = 'p3 has not confirmed that it delivered all of epoch 1';
  await until(() =>
    [p0, p1, p2].every((node) => node.epochs().next?.reasons.some((why) => why.startsWith(word)) === true),
  );
  Object.assign(p2.current, { end });
  const next = stage.next({ givenUp: ['p3'] });
  await p1.changeEpoch(next);
  await until(() => [p0, p1, p2].every((node) => node.cluster.digest === next.shortDigest), 40_000);
  await p0.broadcast('on we go', { waitFor: 'delivered' });
});

test('if a member had switched before it was given up, all others follow it', async () => {
  const { stage, nodes } = await scene();
  const [p0, p1, p2, p3] = nodes;
  // p3 says to p0 alone that it has all, and is gone before it goes over itself.
  const nothing = NAMES.map(() => 1);
  for (const node of [p1, p2]) {
    const basesOf = node.current.member.basesOf.bind(node.current.member);
    Object.assign(node.current.member, {
      basesOf: (peer: number) => (peer === p3.id ? nothing : basesOf(p0.id)),
    });
  }
  Object.assign(p3.current.member, { basesOf: () => nothing });
  const first = moved(stage);
  await p0.changeEpoch(first);
  await until(() => p0.cluster.epoch === 2, 20_000);
  await p3.close({ timeoutMs: 0 });
  expect([p1, p2].map((node) => node.cluster.epoch)).toEqual([1, 1]);
  // The others cannot know, and give it up. That comes to nothing: p0 never ends for it.
  await p1.changeEpoch(stage.next({ givenUp: ['p3'] }));
  await until(() => [p1, p2].every((node) => node.cluster.digest === first.shortDigest), 60_000);
  await p1.broadcast('after it', { waitFor: 'delivered' });
});

test('a member that received only the later definition says why ENDs wait, and all switch to that one', async () => {
  const { stage, nodes } = await scene();
  const [p0, p1, p2, p3] = nodes;
  const [first, later] = [moved(stage), stage.next({ givenUp: ['p2'] })];
  for (const node of nodes) Object.assign(node.current, { send: nothing });
  for (const node of [p0, p1, p2]) {
    hearClosing(node, 'closed', [p3.id]);
    await node.changeEpoch(first);
  }
  await until('it says why', () =>
    p3.status().reasons.some((why) => why.startsWith('p2 has ended its stream.')),
  );
  for (const node of [p3, p0, p1]) await node.changeEpoch(later);
  await until('they switch', () => [p0, p1, p3].every((node) => node.cluster.digest === later.shortDigest));
});

test('a member that delivered all ENDs and has only the later definition follows the others once it gets the earlier one', async () => {
  // As earlier releases do.
  const { stage, nodes } = await scene({ defersEnds: false });
  const [p0, p1, p2, p3] = nodes;
  const first = moved(stage);
  const later = stage.next({ givenUp: ['p2'] });
  const others = [p0, p1, p2];
  const hasEnds = (node: ClusterNode, of: readonly ClusterNode[]): boolean =>
    of.every(({ id }) => node.current.member.streams()[id]?.ended !== undefined);
  // No file passes between them, as where it is too long for a frame: each is handed over by an operator.
  for (const node of nodes) Object.assign(node.current, { send: nothing });
  for (const node of others) await node.changeEpoch(first);
  await until(() => nodes.every((node) => hasEnds(node, others)));
  await p3.changeEpoch(later);
  await until(() => others.every((node) => node.cluster.epoch === 2), 30_000);
  expect(p3.cluster.epoch).toBe(1);
  await p3.changeEpoch(first);
  await until(() => p3.cluster.digest === first.shortDigest, 60_000);
  await p3.broadcast('here again', { waitFor: 'delivered' });
});

test('messages of a given-up member after its END, sent to some members only, block no one', async () => {
  const { stage, nodes } = await scene();
  const [p0, p1, p2, p3] = nodes;
  await p2.close();
  // A correct node would end as soon as others deliver what it never said: from here on the test plays p3.
  const { logId } = p3.store;
  await p3.close();
  const [host = '', port] = (addressesOf(stage, 'p3')[0] ?? '').split(':');
  const links = await Links.open({
    cluster: stage.before,
    identity: stage.key('p3'),
    times: LINK_TIMES,
    listen: { host, port: Number(port) },
    claim: () => ({ logId, position: 1_000_000 }),
    admit: () => 'ok',
    onUp: nothing,
    onDown: nothing,
    receiver: { frame: nothing },
    onRefused: nothing,
    limits: { frameBytesMax: frameBytesMax(stage.before.limits) },
  });
  await until(() => links.peers().filter(({ connected }) => connected).length === 2);
  const say = (instance: number, payload: Uint8Array): void => {
    const message = {
      kind: 'instance',
      sender: p3.id,
      instance,
      body: { kind: 'initial', payload },
    } as const;
    for (const { id } of [p0, p1]) links.send(id, encodeFrame(1, message));
  };
  // Two have decided what comes after the END before that is there. No third one is given it any more.
  say(2, encodeBatch([Uint8Array.of(1)]));
  const at = [p0, p1].map((node) => node.current.member);
  await until(() => at.every((member) => member.open(p3.id)[0]?.view.phase === 'delivered'));
  say(1, encodeEnd(new Uint8Array(32).fill(7)));
  const hasDecided = ({ current }: ClusterNode): boolean =>
    current.member.open(p3.id).some(({ instance, view }) => instance === 1 && view.phase === 'delivered');
  await until(() => [p0, p1].every(hasDecided));
  const p2Again = await stage.start('p2');
  await until(() => hasDecided(p2Again));
  await links.close(0);
  await p0.changeEpoch(stage.next({ givenUp: ['p3'] }));
  const all = [p0, p1, p2Again];
  await until(() => all.every((node) => node.cluster.epoch === 2), 20_000);
  await p2Again.broadcast('all three go on', { waitFor: 'delivered' });
  await until(() => all.every((node) => node.status().delivered === 1));
  for (const node of all) expect(await log(node)).toEqual(['p2#1 all three go on']);
});

test('a given-up member learns it when it runs or starts, and refuses a file that gives up others instead', async () => {
  const { stage, nodes } = await scene();
  const [p0, , , p3] = nodes;
  const next = replacing(stage, generateIdentity('p3'));
  const own = await errorOf(() => p3.changeEpoch(next));
  expect(own).toMatchObject({ code: 'ERR_NOT_A_MEMBER' });
  expect(own.message).toMatch(
    /^epoch 2 \(.*\) gives up "p3" \(evicts it\): the others continue without this key and this log$/,
  );
  // Both at once: the one that gives up more is in force, and both are noted.
  await Promise.all([p0.changeEpoch(moved(stage)), p0.changeEpoch(next)]);
  expect(p0.epochs().next?.digest).toBe(next.shortDigest);
  const another = await errorOf(() => p0.changeEpoch(stage.next({ givenUp: ['p1'] })));
  expect(another).toMatchObject({ code: 'ERR_CLUSTER_MISMATCH' });
  expect(another.message).toContain('a member ends an epoch once');
  // It is up, and answers until the others have gone.
  await until(() => nodes.slice(0, 3).every((node) => node.cluster.epoch === 2), 20_000);
  const found = await readEpochsOnDisk(join(stage.folder, 'p0'));
  expect(found).toMatchObject({ present: { epoch: 2, digest: next.shortDigest }, next: undefined });
  await p3.close();
  const start = await errorOf(() => stage.start('p3', { cluster: next }));
  expect(start).toMatchObject({ code: 'ERR_NOT_A_MEMBER' });
});

test('an impossible removal is refused, both when it is proposed and when it is given to a node', async () => {
  const stage = await EpochCluster.make(NAMES);
  const { before } = stage;
  const card = makeCard(stage.key('p3'), addressesOf(stage, 'p3'));
  const wrong = [
    [{ givenUp: ['p2', 'p3'] }, /^2 members are given up \(p2, p3\); at most 1 of 4 may be/],
    [{ givenUp: ['p9'] }, /^"p9" is not a member/],
    [{ givenUp: ['p3'], cards: [card] }, /^"p3" is given up, and its old key is that of "p3" in epoch 2/],
  ] as const;
  for (const [changes, message] of wrong) {
    const refused = await errorOf(() => Promise.resolve().then(() => nextCluster(before, changes)));
    expect(refused).toMatchObject({ code: 'ERR_USAGE' });
    expect(refused.message).toMatch(message);
  }
  const good = nextCluster(before, { givenUp: ['p3'] });
  expect([good.givenUp, good.members.length, good.committee.f]).toEqual([['p3'], 3, 0]);
  // The file of epoch 3 says nothing of it.
  expect(nextCluster(good, {}).givenUp).toEqual([]);
  const forged = JSON.parse(JSON.stringify(stage.next({ givenUp: ['p3'] })));
  const bad = parseClusterDefinition(JSON.stringify({ ...forged, givenUp: ['p9'] }), 'forged');
  expect(() => requireSuccessor(before, bad)).toThrow(/"p9" is given up and is not a member of epoch 1/);
  expect(() => parseClusterDefinition(JSON.stringify({ ...forged, givenUp: ['p3', 'p3'] }), 'x')).toThrow(
    /is listed twice/,
  );
  expect(supersedes(good, nextCluster(before, {}))).toBe(true);
  expect(supersedes(nextCluster(before, {}), good)).toBe(false);
  expect(supersedes(good, nextCluster(before, { givenUp: ['p2'] }))).toBe(false);
});
