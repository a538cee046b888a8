// The bounds on work that a faulty member or a forger can cause.
import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { portableCipher } from '../../src/group/links/cipher.ts';
import { exchangeKeyOf } from '../../src/group/links/noise.ts';
import { decodeHandshake, encodeHandshake, PACKET_KIND, statementOf } from '../../src/group/links/packet.ts';
import { SignatureQueue } from '../../src/group/links/signature-queue.ts';
import { PrivateMessages } from '../../src/group/member/private-messages.ts';
import { generateKey } from '../../src/group.ts';

function member(self, digest = new Uint8Array(32)) {
  const key = exchangeKeyOf(randomBytes(32));
  return {
    key,
    messages: new PrivateMessages({ digest, self, key, cipher: portableCipher, random: randomBytes }),
  };
}

test('a private message opens only in its group, from its sender, under the first key of that sender', () => {
  const recipient = member(0);
  const [first, second, foreign] = [member(1), member(1), member(2, new Uint8Array(32).fill(1))].map(
    ({ messages }) => messages.seal(0, recipient.key.publicKey, Uint8Array.of(7), undefined),
  );
  const open = (sender, message) => recipient.messages.open(sender, message)?.[0];
  expect([open(1, first), open(1, second), open(1, first), open(3, first), open(2, foreign)]).toEqual([
    7,
    undefined,
    7,
    undefined,
    undefined,
  ]);
});

function signedHandshake() {
  const key = generateKey();
  const [from, zeros] = [Buffer.from(key.publicKey, 'hex'), new Uint8Array(32)];
  const unsigned = encodeHandshake({
    kind: PACKET_KIND.request,
    from,
    to: zeros,
    digest: zeros,
    stamp: 1,
    body: new Uint8Array(113),
  });
  return decodeHandshake(Buffer.concat([unsigned, key.sign(statementOf(unsigned))]));
}

test('a sleep during the check of a signature does not hold up later handshakes', async () => {
  let [nowMs, verified] = [0, 0];
  const sleeper = {
    wants: () => true,
    onHandshake() {
      verified += 1;
      nowMs += 3_600_000;
    },
  };
  const queue = new SignatureQueue(() => nowMs, randomBytes, expect.unreachable);
  for (const _ of [1, 2]) queue.add(sleeper, signedHandshake());
  await expect
    .poll(() => {
      queue.run();
      return verified;
    })
    .toBe(2);
});

test('validly signed handshakes get a fifth of the time, and a second sender has its turn', async () => {
  const handshake = signedHandshake();
  let nowMs = 0;
  const verified = [];
  const claimant = (name) => ({
    wants: () => true,
    onHandshake() {
      verified.push(name);
      nowMs += 20;
    },
  });
  const [flooder, other] = [claimant('flooder'), claimant('other')];
  const queue = new SignatureQueue(() => nowMs, randomBytes, expect.unreachable);
  for (let count = 0; count < 5_000; count += 1) queue.add(flooder, handshake);
  queue.add(other, handshake);
  for (; nowMs < 10_000; nowMs += 20) {
    queue.run();
    await new Promise(setImmediate);
  }
  expect(verified.slice(0, 2)).toEqual(['flooder', 'other']);
  // Two seconds, and the burst that the allowance permits at first.
  expect(20 * verified.length).toBeLessThan(3_000);
});
