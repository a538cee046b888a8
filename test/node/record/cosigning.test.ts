import { describe, expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { nativeCrypto } from '../../../src/host/signatures/signature.ts';
import { Cosigning } from '../../../src/node/record/cosigning.ts';
import { decodeCosigningMessage, encodeCosigningMessage } from '../../../src/node/record/statement.ts';
import { checkCosignatures, cosign, verifyCheckpoint } from '../../../src/proof/checkpoint.ts';
import { sha256 } from '../../kit/record.ts';

const origin = 'quorumcast/test/0';
const KEYS = Array.from({ length: 12 }, (_, id) => nativeCrypto.keyPair(sha256(Uint8Array.of(id))));
const rootAt = (size: number) => sha256(Buffer.from(`${size}`));
const FALSE = new Uint8Array(32);

/** Member p0, to which the test speaks in the name of the others. */
function member(n = 4, { hasKeys = true } = {}) {
  const f = Math.floor((n - 1) / 3);
  const quorum = Math.floor((n + f) / 2) + 1;
  const members = Array.from({ length: n }, (_, id) => `p${id}`);
  const keys = hasKeys
    ? { all: KEYS.slice(0, n).map(({ publicKey }) => publicKey), sign: KEYS[0].sign }
    : undefined;
  const epoch = { epoch: 1, self: 'p0', members, f, quorum, keys };
  const seen = { verified: 0, sent: 0, faults: [], diverged: [], contradictions: [] };
  /** What it has sent to p1: sizes, and `?` for a request. */
  const told = [];
  const send = (peer, body) => {
    const { asks, statement } = decodeCosigningMessage(body);
    if (peer === 'p1') told.push(asks ? '?' : statement.size);
    return ++seen.sent > 0;
  };
  let listener: { receive(from: string, body: Uint8Array): void; linked(peer: string): void };
  const cosigning = new Cosigning(
    {
      origin,
      connect: (given) => {
        listener = given;
        return { send, close: () => undefined };
      },
      crypto: { ...nativeCrypto, verify: (...about) => ++seen.verified > 0 && nativeCrypto.verify(...about) },
      wallMs: () => 0,
      rootAt: async () => FALSE,
      onDiverged: ({ size, peers }) => seen.diverged.push({ size, peers }),
      onFault: (peer, code) => seen.faults.push(`${peer} ${code}`),
      onContradiction: (...found) => seen.contradictions.push(found),
    },
    epoch,
  );
  const say = (
    id: number,
    size: number,
    { root = rootAt(size), key = id, time = 5, inEpoch = 1, ...given } = {},
  ) => {
    const cosignature = given.cosignature ?? (keys && cosign(KEYS[key].sign, { origin, size, root }, time));
    const statement = { size, root, cosignature };
    listener.receive(`p${id}`, encodeCosigningMessage({ epoch: inEpoch, asks: false, statement }));
  };
  const state = (size: number) => cosigning.state(size, rootAt(size));
  const offer = (...sizes) => {
    for (const size of sizes) cosigning.offer(size, rootAt(size));
  };
  const pass = (ms: number) => {
    for (let left = ms; left > 0; left -= 50) cosigning.signIfDue();
  };
  return { told, offer, pass, cosigning, epoch, f, quorum, seen, say, state, listener };
}

test.each([4, 5, 6, 7, 8, 9, 10, 11, 12])(
  'of %i members it takes a quorum of right signatures',
  async (n) => {
    const { cosigning, f, quorum, seen, say, state } = member(n);
    state(3);
    const waiting = cosigning.whenCertified(2);
    for (let id = 1; id <= f; id += 1) say(id, 3, { key: 0 });
    for (let id = f + 1; id < f + quorum - 1; id += 1) for (let again = 0; again < 3; again += 1) say(id, 3);
    expect(cosigning.certified()).toBeUndefined();
    say(f + quorum - 1, 3);
    const checkpoint = cosigning.checkpointOf(await waiting);
    expect(verifyCheckpoint(nativeCrypto, checkpoint, cosigning.policy)).toHaveLength(quorum);
    expect(seen.faults).toEqual(Array.from({ length: f }, (_, i) => `p${i + 1} bad-cosignature`));
  },
);

test('nothing is verified until somebody asks, and then only the newest', () => {
  const { cosigning, seen, say, state } = member();
  for (let size = 1; size <= 20; size += 1) {
    state(size);
    for (const id of [1, 2, 3]) say(id, size);
  }
  expect(seen.verified).toBe(0);
  expect([cosigning.certified().size, seen.verified]).toEqual([20, 2]);
});

test('floods of false, repeated and far statements cost one verification and few answers, and are named', () => {
  const { cosigning, seen, say, state, listener } = member();
  const cosignature = { time: 0, signature: new Uint8Array(64) };
  state(1);
  for (let size = 1; size <= 2_000; size += 1) say(1, size, { cosignature });
  // Only the last 256 are kept.
  expect(cosigning.compare(1).agreeing).toEqual([]);
  for (let round = 0; round < 2_000; round += 1) {
    say(1, 1, { cosignature, root: rootAt(round) });
    listener.receive('p2', encodeCosigningMessage({ epoch: 1, asks: true, statement: undefined }));
  }
  expect(seen).toMatchObject({ verified: 1, sent: 3 + 64, faults: ['p1 bad-cosignature', 'p2 flood'] });
  listener.linked('p1');
  cosigning.tick();
  for (const id of [1, 2]) say(id, 1);
  expect(cosigning.certified().signers).toEqual(['p0', 'p1', 'p2']);
});

test('malformed messages and times that verifiers cannot read count for nothing', () => {
  const { cosigning, seen, say, state, listener } = member();
  const prng = new Prng(1);
  state(1);
  say(1, 1);
  say(2, 1, { time: 2 ** 52 });
  expect(seen.faults).toEqual(['p2 malformed-message']);
  for (let length = 0; length < 200; length += 1)
    listener.receive('p3', Uint8Array.of(1, length % 8, ...prng.bytes(length)));
  listener.receive('stranger', Uint8Array.of(1));
  expect(cosigning.certified()).toBeUndefined();
});

test.each([4, 7, 10])('of %i members f+1 with one other root stop this one, and f do not', (n) => {
  const { cosigning, f, seen, say, state } = member(n);
  state(3);
  for (let id = 1; id <= f; id += 1) say(id, 3, { root: FALSE });
  say(f + 1, 3, { root: rootAt(99) });
  expect([seen.diverged, cosigning.vouched()]).toEqual([[], undefined]);
  say(f + 2, 3, { root: FALSE });
  expect(seen.diverged).toMatchObject([{ size: 3, peers: { length: f + 1 } }]);
  expect(cosigning.vouched()).toEqual({ size: 3, root: FALSE });
  state(4);
  expect(cosigning.stated).toBe(3);
});

test('it compares also at a size that this member has not stated', async () => {
  const { cosigning, seen, say, state } = member();
  state(5);
  for (const id of [1, 2]) say(id, 4);
  cosigning.tick();
  await expect.poll(() => seen.diverged).toEqual([{ size: 4, peers: ['p1', 'p2'] }]);
});

test.each(['itself', 'a quorum'])(
  'a peer that contradicts %s is reported once, with its signature',
  (whom) => {
    const { cosigning, seen, say, state } = member();
    for (const size of [1, 2]) {
      state(size);
      for (const id of whom === 'itself' ? [3] : [1, 2]) say(id, size);
      say(3, size, { root: FALSE });
      cosigning.tick();
    }
    const signers = (checkpoint) =>
      checkCosignatures(nativeCrypto, checkpoint, cosigning.policy).valid.map(({ name }) => name);
    const found = seen.contradictions.map(([peer, ...both]) => [peer, ...both.map(signers)]);
    expect(found).toEqual([['p3', whom === 'itself' ? ['p3'] : ['p0', 'p1', 'p2'], ['p3']]]);
    expect(seen.faults).toEqual(['p3 conflicting-root']);
  },
);

test.each([true, false])('only statements of the present epoch count (keys: %s)', async (hasKeys) => {
  const { cosigning, epoch, say, state } = member(4, { hasKeys });
  state(1);
  for (const id of [1, 2]) say(id, 1);
  expect(cosigning.checkpointOf(cosigning.certified()) !== undefined).toBe(hasKeys);
  cosigning.beginEpoch({ ...epoch, epoch: 2 });
  for (const id of [1, 2]) say(id, 1);
  expect(cosigning.certified()).toBeUndefined();
  for (const id of [2, 3]) say(id, 1, { inEpoch: 2 });
  expect(cosigning.certified()).toMatchObject({ epoch: 2, size: 1, signers: ['p0', 'p2', 'p3'] });
  const waiting = cosigning.whenCertified(2);
  cosigning.close();
  await expect(waiting).rejects.toMatchObject({ code: 'ERR_CLOSED' });
});

test('a peer whose link breaks again and again is not taken for a flood', () => {
  const { seen, say, listener } = member(4, { hasKeys: false });
  for (let link = 0; link < 200; link += 1) {
    listener.linked('p1');
    say(1, 1);
  }
  expect(seen.faults).toEqual([]);
});

describe('a root that is only offered', () => {
  const ASK = encodeCosigningMessage({ epoch: 1, asks: true, statement: undefined });

  test('waits a fifth of a second, in which a later one takes its place', () => {
    const { told, offer, pass } = member();
    offer(1, 2);
    pass(150);
    offer(3);
    expect(told).toEqual([]);
    pass(50);
    expect(told).toEqual([3]);
    pass(5_000);
    expect(told).toEqual([3]);
  });

  test('is signed if a peer states its size, before or after', () => {
    const { cosigning, told, offer, say } = member();
    offer(1, 2, 3);
    say(1, 2);
    say(2, 2);
    expect([told, cosigning.certified().size]).toEqual([[2], 2]);
    say(1, 5);
    offer(4, 5, 6);
    expect(told).toEqual([2, 5]);
  });

  test('is signed at once for some seconds after a peer has asked', () => {
    const { told, offer, pass, listener } = member();
    offer(1);
    listener.receive('p2', ASK);
    pass(2_000);
    offer(2, 3);
    expect(told).toEqual([1, 2, 3]);
    pass(1_000);
    offer(4);
    expect(told).toEqual([1, 2, 3]);
  });

  test('is signed at once while callers wait, for whom the peers are asked once a second', async () => {
    const { cosigning, told, offer, pass, say } = member();
    offer(1);
    const waiting = [1, 2, 3].map((size) => cosigning.whenCertified(size));
    offer(2);
    pass(5_000);
    cosigning.tick();
    offer(3);
    expect(told).toEqual(['?', 1, 2, '?', 3]);
    for (const id of [1, 2]) say(id, 3);
    expect((await Promise.all(waiting)).map(({ size }) => size)).toEqual([3, 3, 3]);
  });

  test('makes the peers hurry if a liar has led this member to sizes that get no quorum', () => {
    const { cosigning, told, offer, say } = member();
    for (const size of [1, 3]) {
      say(3, size);
      offer(size, size + 1);
      cosigning.tick();
    }
    offer(5, 6);
    expect(told).toEqual([1, 3, '?', 5, 6]);
  });

  test('causes so few questions to a stalled peer that they are no flood when it wakes', () => {
    const { cosigning, told, say } = member();
    const wait = (seconds: number) => {
      for (let left = seconds; left > 0; left -= 1) {
        cosigning.hurry();
        cosigning.tick();
      }
    };
    wait(100);
    expect(told).toHaveLength(16);
    say(1, 1);
    wait(3);
    expect(told).toHaveLength(19);
  });

  test('is signed with the key of a new epoch, and before the member closes', () => {
    const { cosigning, epoch, told, offer } = member();
    offer(1);
    cosigning.beginEpoch({ ...epoch, epoch: 2 });
    offer(2);
    cosigning.close();
    expect(told).toEqual(['?', 1, 2]);
  });

  test('is forgotten if the log is replaced', () => {
    const { cosigning, told, offer, pass } = member();
    offer(7);
    cosigning.reset();
    offer(2);
    pass(200);
    expect(told).toEqual(['?', 2]);
  });
});
