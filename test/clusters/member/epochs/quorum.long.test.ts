import { expect, test } from 'vitest';
import { channelFrame, channelMessageIn } from '../../../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { FAULTS } from '../../../../src/campaigns/server.ts';
import { HandoverSignatures } from '../../../../src/clusters/member/change/quorum/handover-signatures.ts';
import { handoverIn } from '../../../../src/clusters/member/sync/chain-download.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { formatHandover } from '../../../../src/proof/handover.ts';
import { QuorumEpochs } from '../../../kit/quorum.ts';
import { inForce, propose, shown, vote } from '../../../kit/votes.ts';

const THREE = ['p0', 'p1', 'p2'];

async function running(n = 4, options = {}) {
  const cluster = new QuorumEpochs(n, options);
  await cluster.run();
  await cluster.order('p0', ['first']);
  return cluster;
}

/** Lets a member accept messages that reach nobody, and kills it. */
async function strand(cluster: QuorumEpochs, name: string, texts: string[]) {
  cluster.tamper.set(name, () => undefined);
  for (const text of texts)
    await cluster.settle(
      cluster.node(name).broadcast(text, { waitFor: 'accepted', idempotencyKey: text.slice(0, 9) }),
    );
  cluster.kill(name);
  cluster.tamper.delete(name);
}

test.each([4, 5, 7])('%i members change with f of them down, which return by themselves', async (n) => {
  const cluster = await running(n);
  const up = cluster.names.slice(0, n - cluster.cluster.committee.f);
  const down = cluster.names.slice(up.length);
  for (const name of down) cluster.kill(name);
  await cluster.order('p1', ['missed']);
  await cluster.change(cluster.retuning, up);
  await cluster.order('p1', ['after']);
  for (const name of down) cluster.start(name);
  await cluster.ready();
  await cluster.order(down[0], ['back']);
  await cluster.expectOrder(cluster.names, ['first', 'missed', 'after', 'back']);
  for (const index of [1, 2, 4]) expect((await cluster.verified(down[0], index)).index).toBe(index);
});

test('a single member changes by itself, and admits a second one', async () => {
  const cluster = await running(1);
  await cluster.change(cluster.retuning, ['p0']);
  await cluster.change({ cards: [cluster.card('p1')] }, ['p0']);
  await cluster.order('p1', ['after']);
  await cluster.expectOrder(['p0'], ['first', 'after']);
});

test('a member returns after 30 epochs', async () => {
  const cluster = await running();
  await strand(cluster, 'p3', ['own']);
  for (let round = 0; round < 30; round += 1) {
    await cluster.propose(cluster.retuning);
    await cluster.ready(THREE);
  }
  cluster.start('p3');
  await cluster.ready();
  await cluster.expectOrder(cluster.names, ['first', 'own']);
});

test('a member that hangs during a change follows when it runs again', async () => {
  const cluster = await running();
  cluster.hung.add('p3');
  await cluster.change(cluster.retuning, THREE);
  await cluster.order('p1', ['after']);
  cluster.hung.clear();
  await cluster.ready();
  await cluster.order('p3', ['back']);
  await cluster.expectOrder(cluster.names, ['first', 'after', 'back']);
});

test('the next epoch does not wait until peers confirm that the old links are closed', async () => {
  const cluster = new QuorumEpochs(4);
  const portOf = cluster.network.portOf.bind(cluster.network);
  cluster.network.portOf = (name) => ({
    open(definition, events) {
      const links = portOf(name).open(definition, events);
      const close = links.close.bind(links);
      if (definition.epoch === 1) links.close = () => close().then(() => new Promise(() => undefined));
      return links;
    },
  });
  await cluster.run();
  await cluster.change(cluster.retuning, THREE);
  await cluster.order('p1', ['after']);
  await cluster.expectOrder(cluster.names, ['after']);
});

test('the accepted messages of a member that misses several changes are ordered once', async () => {
  const cluster = await running();
  await strand(cluster, 'p3', ['one', 'two']);
  const texts = ['first', 'one', 'two', 'three'];
  for (let round = 0; round < 4; round += 1) {
    await cluster.change(cluster.retuning, THREE);
    texts.push(`round${round}`);
    await cluster.order('p1', [`round${round}`]);
  }
  cluster.start('p3');
  await cluster.ready();
  const again = await cluster.settle(cluster.node('p3').broadcast('two', { idempotencyKey: 'two' }));
  expect(again.seq).toBe(2);
  await cluster.order('p3', ['three']);
  const order = await cluster.expectOrder(cluster.names, texts);
  expect(order.slice(-3)).toEqual(['p3 1 one', 'p3 2 two', 'p3 3 three']);
});

test.each([1, 2, 3])('messages that are sent throughout changes are ordered once (seed %i)', async (seed) => {
  const cluster = await running(4, { seed });
  const texts = ['first'];
  const sent = [];
  cluster.onStep = () => {
    if (cluster.prng.bytes(1)[0] > 100) return;
    const text = `m${texts.length}`;
    sent.push(cluster.node(`p${texts.length % 4}`).broadcast(text, { waitFor: 'ordered' }));
    texts.push(text);
  };
  for (let round = 0; round < 2; round += 1) await cluster.change(cluster.retuning, THREE);
  cluster.onStep = () => undefined;
  await cluster.settle(Promise.all(sent));
  const order = await cluster.expectOrder(cluster.names, texts);
  const numbers = order.filter((line) => line.startsWith('p1')).map((line) => Number(line.split(' m')[1]));
  expect(numbers).toEqual(numbers.toSorted((a, b) => a - b));
});

test('a member that is down is replaced, learns so on its return, and reports its dropped messages', async () => {
  const cluster = await running();
  await strand(cluster, 'p3', ['lost']);
  await cluster.change({ cards: [cluster.card('p4')], without: ['p3'] }, THREE);
  await cluster.order('p4', ['new']);
  await cluster.expectOrder(THREE, ['first', 'new']);
  expect((await cluster.verified('p4', 2)).index).toBe(2);
  for (let start = 0; start < 2; start += 1) {
    cluster.start('p3');
    await cluster.until(() => cluster.node('p3')?.epochs().left === true);
    expect(cluster.node('p3').epochs().dropped).toEqual([{ epoch: 1, from: 1, to: 1 }]);
    await expect(cluster.settle(cluster.node('p3').broadcast('late'))).rejects.toMatchObject({
      code: 'ERR_CLOSED',
    });
    cluster.kill('p3');
  }
});

test('a member that was removed while it hung at the last cut stops, although the members after that cut have left', async () => {
  const cluster = await running();
  cluster.onStep = () => {
    if (cluster.node('p3').current.orderer.ending.end !== undefined) cluster.hung.add('p3');
  };
  await cluster.change(cluster.retuning, THREE);
  cluster.onStep = () => undefined;
  expect([...cluster.hung]).toEqual(['p3']);
  await cluster.change(
    { cards: ['p4', 'p5'].map((name) => cluster.card(name)), without: ['p2', 'p3'] },
    THREE,
  );
  cluster.kill('p2');
  cluster.hung.clear();
  await cluster.until(() => cluster.node('p3').epochs().left === true);
});

test('removed members that wait for a member that is down stop at the next change', async () => {
  const cluster = await running();
  cluster.kill('p3');
  await cluster.change(
    { cards: ['p4', 'p5'].map((name) => cluster.card(name)), without: ['p0', 'p1'] },
    THREE,
  );
  await cluster.pass(5_000);
  const haveLeft = () => ['p0', 'p1'].map((name) => cluster.node(name).epochs().left === true);
  expect(haveLeft()).toEqual([false, false]);
  await cluster.change(cluster.retuning, ['p2', 'p4', 'p5']);
  await cluster.until(() => haveLeft().every(Boolean));
});

test('half of the members are replaced at once, and the old ones stop', async () => {
  const cluster = await running();
  const cards = ['p4', 'p5'].map((name) => cluster.card(name));
  await cluster.change({ cards, without: ['p2', 'p3'] }, THREE);
  await cluster.order('p5', ['new']);
  await cluster.expectOrder(['p0', 'p1'], ['first', 'new']);
  await cluster.until(() => ['p2', 'p3'].every((name) => cluster.node(name).epochs().left));
});

test('a change that would leave too few members running waits, and says for whom', async () => {
  const cluster = await running();
  cluster.kill('p3');
  await cluster.pass(1_000);
  const digest = await propose(cluster, 'p0', { without: ['p2'] });
  await vote(cluster, ['p1', 'p2'], digest);
  await cluster.pass(5_000);
  expect(shown(cluster, 'p0', digest).reasons).toEqual([expect.stringMatching(/waits for p3/)]);
  await cluster.order('p1', ['meanwhile']);
  cluster.start('p3');
  await inForce(cluster, ['p0', 'p1', 'p3'], digest);
  await cluster.ready();
  await cluster.expectOrder(cluster.names, ['first', 'meanwhile']);
});

test.each([1, 2, 3])(
  'of two signed definitions that are handed in at once, all follow one (seed %i)',
  async (seed) => {
    const cluster = await running(4, { seed });
    const rivals = [40, 41].map((window) => cluster.signed({ limits: { window } }));
    await cluster.settle(
      Promise.allSettled([
        cluster.node('p0').changeEpoch(rivals[0]),
        cluster.node('p3').changeEpoch(rivals[1]),
      ]),
    );
    await cluster.until(() => cluster.names.every((name) => cluster.node(name).cluster.epoch === 2));
    expect(new Set(cluster.names.map((name) => cluster.node(name).proposals().digest)).size).toBe(1);
    await cluster.order('p3', ['after']);
    await cluster.expectOrder(cluster.names, ['first', 'after']);
  },
);

test('a message over the next limit of payloads is dropped, and its sender is told', async () => {
  const cluster = await running();
  await strand(cluster, 'p3', ['short', 'x'.repeat(9_000)]);
  await cluster.change({ limits: { payloadBytes: 8_192 } }, THREE);
  cluster.start('p3');
  await cluster.ready();
  await cluster.expectOrder(cluster.names, ['first', 'short']);
  expect(cluster.node('p3').epochs().dropped).toEqual([{ epoch: 1, from: 2, to: 2 }]);
});

test('a returning member is not misled by a peer that bends its answers', async () => {
  const cluster = await running();
  cluster.kill('p3');
  await cluster.order('p1', ['missed']);
  await cluster.change(cluster.retuning, THREE);
  cluster.network.bendVisit = (answer, from) => {
    if (from === 'p2') return answer;
    const text = Buffer.from(answer).toString();
    const bent =
      from === 'p0'
        ? text.replace(/(ordered\\": ?)2/, '$11')
        : text.replace(/("bytes":"[^"]*)[^"A]([^"]{4}")/, '$1A$2');
    return Buffer.from(bent);
  };
  cluster.start('p3');
  await cluster.ready();
  await cluster.expectOrder(cluster.names, ['first', 'missed']);
});

test('a member that signs a false end of the epoch misleads nobody', async () => {
  const cluster = await running();
  const before = cluster.cluster;
  let lies = 0;
  cluster.tamper.set('p3', (bytes) => {
    const isChannel = bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
    const message = isChannel
      ? channelMessageIn(bytes.subarray(FRAME_HEADER_BYTES), nativeSha256)
      : undefined;
    const body = message?.topic === 'change' ? JSON.parse(Buffer.from(message.body).toString()) : {};
    if (body.handover === undefined) return bytes;
    const liar = new HandoverSignatures(before, cluster.key('p3'));
    liar.sign({ ...handoverIn(body.handover), root: new Uint8Array(32) }, []);
    lies += 1;
    const lie = Buffer.from(JSON.stringify({ ...body, handover: formatHandover(liar.own) }));
    return channelFrame({ topic: 'change', body: lie }, nativeSha256);
  });
  await cluster.change(cluster.retuning, THREE);
  await cluster.order('p1', ['after']);
  expect(lies).toBeGreaterThan(0);
  await cluster.expectOrder(THREE, ['first', 'after']);
  expect((await cluster.verified('p0', 2)).index).toBe(2);
  expect([...handoverIn(cluster.node('p0').chain()[0].handover).signatures.keys()].sort()).toEqual(THREE);
});

/** Kills a member at its `nth` write from now on, and restarts it. Returns whether that has happened so far. */
function crashAt(cluster: QuorumEpochs, name: string, nth: number): () => boolean {
  const server = cluster.server(name);
  let writes = 0;
  server.onWrite = () => {
    writes += 1;
    if (writes === nth) server.fail(FAULTS[nth % 3]);
    return writes === nth;
  };
  cluster.onStep = () => void (server.isRunning || cluster.start(name));
  return () => writes >= nth;
}

const STRIDE = Number(process.env.RUNS_FACTOR ?? 1) < 1 ? 9 : 3;

test.each(['takes part', 'returns'])(
  'a member that %s survives a crash at any write',
  { timeout: 600_000 },
  async (role) => {
    for (let nth = 1, hasCrashed = true; hasCrashed; nth += STRIDE + (nth % 2)) {
      const cluster = await running(4, { seed: nth });
      let crashed: () => boolean;
      if (role === 'returns') {
        await strand(cluster, 'p3', ['own']);
        await cluster.order('p1', ['other']);
        for (let round = 0; round < 2; round += 1) await cluster.change(cluster.retuning, THREE);
        crashed = crashAt(cluster, 'p3', nth);
      } else {
        // With p2 down, the change needs the member that crashes.
        cluster.kill('p2');
        await cluster.order('p1', ['other']);
        await cluster.settle(cluster.node('p3').broadcast('own', { waitFor: 'accepted' }));
        crashed = crashAt(cluster, 'p3', nth);
        await cluster.propose(cluster.retuning);
      }
      const names = ['p0', 'p1', 'p3'];
      await cluster.ready(names);
      hasCrashed = crashed();
      cluster.server('p3').onWrite = undefined;
      await cluster.expectOrder(names, ['first', 'own', 'other']);
    }
  },
);

test('a cluster chooses changes with a quorum by one vote, and its consumers go on', async () => {
  const cluster = await running(4, { changes: 'all' });
  const reader = cluster.node('p0').deliveries({ from: 'start' });
  await cluster.change({ changes: 'quorum' }, THREE);
  await cluster.ready();
  // The vote of the old kind has left messages in the order.
  const { ordered } = cluster.node('p0').status().order;
  let last: { cursor: string };
  for (let index = 0; index < ordered; index += 1) last = (await cluster.settle(reader.next())).value;
  cluster.kill('p3');
  await cluster.order('p1', ['second']);
  await cluster.change(cluster.retuning, THREE);
  await cluster.order('p1', ['third']);
  const read = async (from) =>
    [await cluster.settle(from.next()), await cluster.settle(from.next())].map(
      ({ value }) => `${Buffer.from(value.payload)}`,
    );
  expect(await read(reader)).toEqual(['second', 'third']);
  cluster.kill('p0');
  await cluster.run(['p0', 'p3']);
  expect(await read(cluster.node('p0').deliveries({ from: last.cursor }))).toEqual(['second', 'third']);
  await cluster.until(() => cluster.node('p3').status().order.ordered === ordered + 2);
  expect(await cluster.texts('p3')).toEqual(await cluster.texts('p0'));
  for (const index of [1, ordered + 2]) expect((await cluster.verified('p3', index)).index).toBe(index);
});
