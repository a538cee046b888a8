import assert from 'node:assert/strict';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeBatch } from '../../src/base/codec/batch.ts';
import type { MemberMessage } from '../../src/base/codec/message.ts';
import { Committee } from '../../src/base/committee/committee.ts';
import { type Digest, PayloadHasher, portableSha256 } from '../../src/base/crypto/digest.ts';
import { CLOCK } from '../../src/host/platform/clock.ts';
import { CatchUpServer } from '../../src/node/engine/catch-up-server.ts';
import type { Store } from '../../src/node/log/store.ts';
import { TestCluster, until } from '../kit/node.ts';

const HASHER = new PayloadHasher(portableSha256, new Uint8Array(32));

type Question = Parameters<CatchUpServer['add']>[0];

const [PEER = assert.fail(), SELF = assert.fail()] = new Committee(4, 1).ids;

/** A FETCH of all that a member has with so many instances, and a little more. */
function fetchOf(instances: number, bytes: number): Question {
  return { kind: 'recall-range', to: PEER, sender: SELF, from: 1, until: instances + 5, bytes };
}

/**
 * What a member that keeps payloads of these lengths answers. Reading one takes a turn of the event loop. `turns`: how many
 * there are.
 */
async function answered(
  lengths: readonly number[],
  questions: (digests: readonly Digest[]) => readonly Question[],
  turns = 50,
): Promise<readonly MemberMessage[]> {
  const [peer, self] = [PEER, SELF];
  const payloads = lengths.map((length) => encodeBatch([new Uint8Array(length)]));
  const digests = payloads.map((payload, index) => HASHER.digest(self, index + 1, payload));
  const of = (digest: Digest) => payloads[digests.indexOf(digest)];
  const store = {
    entry: (_: number, instance: number) => digests[instance - 1] && { digest: digests[instance - 1] },
    payload: (digest: Digest) => new Promise((resolve) => setImmediate(() => resolve(of(digest)))),
    firstInstance: () => 1,
    payloadBytes: (digest: Digest) => of(digest)?.length,
  } as unknown as Store;
  const sent: MemberMessage[] = [];
  const catchUpServer = new CatchUpServer({
    clock: CLOCK,
    peer,
    self,
    store,
    reading: store,
    links: { queuedBytes: () => 0 },
    stored: {
      beginning: (_, __, payload) => [{ kind: 'initial', payload }],
      standsFor: () => false,
      vouched: () => undefined,
    },
    send: (_, message) => sent.push(message),
    onError: (error) => assert.fail(String(error)),
    onBeyond: () => undefined,
    onOverflow: () => undefined,
    queueMax: 1_000,
    limiter: {
      isFreePull: () => true,
      isFreeRange: () => true,
      isNew: () => true,
      isOver: () => false,
      told: () => undefined,
    },
  });
  for (const question of questions(digests)) catchUpServer.add(question);
  for (let i = 0; i < turns; i += 1) await new Promise((resolve) => setImmediate(resolve));
  return sent;
}

/** How many instances it names, what their payloads are said to have, and what they have. */
async function shape(bytes: number, lengths: readonly number[]): Promise<readonly number[]> {
  const [first, ...rest] = await answered(lengths, () => [fetchOf(lengths.length, bytes)]);
  assert(first?.kind === 'catch-up' && first.body.kind === 'digests');
  const payloads = rest.map((message) => {
    assert(message.kind === 'instance' && message.body.kind === 'payload');
    return message.body.payload.length;
  });
  return [first.body.digests.length / 32, first.body.bytes, ...payloads];
}

test('a range request is answered with all digests, and with as many payloads as fit, at least one', async () => {
  const one = encodeBatch([new Uint8Array(100)]).length;
  expect(await shape(3 * one, [100, 100, 100, 100])).toEqual([3, 3 * one, one, one, one]);
  expect(await shape(3 * one - 1, [100, 100, 100, 100])).toEqual([2, 2 * one, one, one]);
  expect(await shape(1, [100, 100])).toEqual([1, one, one]);
  expect(await shape(0, [100, 100])).toEqual([2, 0]);
  expect(await shape(1_000, [])).toEqual([0, 0]);
});

test.each<readonly [string, (digests: readonly Digest[]) => readonly Question[]]>([
  ['a range', ({ length }) => [fetchOf(length, 1_000_000)]],
  [
    "everything from this member's stream",
    ({ length }) => [{ kind: 'recall', to: PEER, sender: SELF, from: 1, until: length + 1, full: true }],
  ],
  [
    'single payloads',
    (digests) =>
      digests.map((digest, i) => ({
        kind: 'recall-payload',
        to: PEER,
        sender: SELF,
        instance: i + 1,
        digest,
      })),
  ],
])('many payloads are read at a time for %s, and sent in order', async (_, questions) => {
  const lengths = Array.from({ length: 200 }, (__, i) => i + 1);
  const sent = await answered(lengths, questions, 30);
  const payloads = sent.flatMap((message) =>
    message.kind === 'instance' && 'payload' in message.body ? [message.body.payload] : [],
  );
  expect(payloads).toEqual(lengths.map((length) => encodeBatch([new Uint8Array(length)])));
});

test('a member that missed many windows catches up from the logs of the others, with long and short payloads', async () => {
  const stage = new TestCluster({ limits: { window: 4, payloadBytes: 20_000, bytesPerSender: 80_000 } });
  const options = (index: number) => ({ dataDir: join(stage.folder, `data-${index}`) });
  const [first, , , away] = await stage.startAll(options);
  assert(away !== undefined);
  await away.close();
  const lengths = Array.from({ length: 120 }, (_, i) => (i % 10 === 0 ? 19_000 : 40 + i));
  for (const length of lengths)
    await first.broadcast(new Uint8Array(length).fill(length), { waitFor: 'accepted' });
  await until(() => first.status().delivered === lengths.length, 30_000);
  const back = await stage.start(3, options(3));
  const missing = (): number => back.status().streams[0]?.behind ?? 0;
  await until(() => missing() > 4);
  await until(() => back.status().delivered === lengths.length, 30_000);
  expect(missing()).toBe(0);
  expect(back.status().evidence).toBe(0);
  const read: number[] = [];
  for await (const { payload } of back.deliveries()) {
    read.push(payload.length);
    if (read.length === lengths.length) break;
  }
  expect(read).toEqual(lengths);
});

test.each([
  { length: 2_000, durable: false },
  { length: 2_000, durable: true },
  { length: 20_000, durable: true },
])('catching up on %j does not overflow short queues', async ({ length, durable }) => {
  const stage = new TestCluster({ limits: { payloadBytes: 20_000 } });
  const options = (index: number) => ({
    dataDir: durable && join(stage.folder, `data-${index}`),
    limits: { bufferedBytesPerPeer: 131_072 },
  });
  const nodes = await Promise.all([0, 1, 2].map((index) => stage.start(index, options(index))));
  for (let i = 0; i < 300; i += 1)
    await nodes[0]?.broadcast(new Uint8Array(length), { waitFor: 'delivered' });
  const ended: string[] = [];
  for (const node of nodes)
    node.addEventListener('peer:disconnect', ({ detail }) => ended.push(detail.reason));
  const late = await stage.start(3, options(3));
  await until(() => late.status().delivered === 300 || ended.length > 0, 30_000);
  expect(ended).toEqual([]);
});
