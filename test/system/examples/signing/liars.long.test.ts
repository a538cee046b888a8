// cleo lies in each round of a key generation and of a signing.
import { randomBytes } from 'node:crypto';
import { ed25519 } from '@noble/curves/ed25519.js';
import { describe, expect, test } from 'vitest';
import { generate } from '../../../../examples/signing/generate.ts';
import { sign } from '../../../../examples/signing/sign.ts';
import { cosign } from './cosigner.ts';
import { attemptOf, bytes, dealtShares, framed, isValid, outcomeOf, virtualParties } from './parties.ts';

const junk = (topic: string, length: number) => framed(topic, randomBytes(length));
const alike = (right, topic) => junk(topic, right.length - junk(topic, 0).length);

/** Each returns what the liar sends in place of the right message. */
const HARMLESS = {
  'right, then wrong': (right, topic) => [right, alike(right, topic)],
  'garbage, then right': (right) => ['', 'garbage', right.slice(0, 11), right],
  'later rounds, then right': (right) => [
    ...Array.from({ length: 300 }, (_, at) => junk(`${at}`, 10)),
    right,
  ],
};
const FATAL = {
  'wrong, then right': (right, topic) => [alike(right, topic), right],
  empty: (_, topic) => [junk(topic, 0)],
  long: (_, topic) => [junk(topic, 200_000)],
  nothing: () => [],
};
const LIES = Object.entries({ ...HARMLESS, ...FATAL });

/** In a private round only anna is lied to. */
function lying(group, topic, lie) {
  const pass = (send, message) =>
    Promise.all(
      (Buffer.from(message).includes(junk(topic, 0)) ? lie(message, topic) : [message]).map((one) =>
        send(one),
      ),
    );
  return {
    ...group,
    broadcast: (message) => pass(group.broadcast, message),
    sendPrivate: (to, message) =>
      to === 'anna' ? pass((one) => group.sendPrivate(to, one), message) : group.sendPrivate(to, message),
  };
}

describe.each(['commit', 'deal', 'confirm'])(
  'a generation gives both others one key or none, in round %s',
  (topic) => {
    test.each(LIES)('%s', async (name, lie) => {
      const { parties, each } = await virtualParties();
      parties[2].group = lying(parties[2].group, topic, lie);
      const [anna, ben] = await each((group, signal) =>
        generate(group, { threshold: 2, async save() {}, signal }),
      );
      if (name in HARMLESS)
        return expect([anna.publicKey?.length, ben.publicKey]).toEqual([64, anna.publicKey]);
      expect([anna, ben]).toEqual([expect.any(Error), expect.any(Error)]);
      expect(anna.missing).toEqual(name === 'nothing' ? ['cleo'] : undefined);
    });
  },
);

test("a copy of another member's commitment is refused", async () => {
  const { each } = await virtualParties();
  const copy = async (group) => group.broadcast((await group.deliveries().next()).value.payload);
  const [anna, ben] = await each((group, signal) =>
    group.name === 'cleo' ? copy(group) : generate(group, { threshold: 2, async save() {}, signal }),
  );
  for (const { message } of [anna, ben]) expect(message).toContain('invalid proof of knowledge');
});

const shares = dealtShares();

const { BASE, ZERO } = ed25519.Point;
const OF_ORDER_4 = ed25519.Point.fromBytes(new Uint8Array(32));

test.each([
  ['ZERO', ZERO],
  ['subgroup', OF_ORDER_4],
  ['subgroup', BASE.add(OF_ORDER_4)],
])('a signer makes no part for a weak nonce: %s', async (text, point) => {
  const { optionsOf, join } = attemptOf(shares, ['anna', 'cleo']);
  const weaken = (right) => [Buffer.concat([right.slice(0, -32), point.toBytes()])];
  void outcomeOf(cosign(lying(await join('cleo'), 'offer', weaken), shares.cleo, bytes('pay 100')));
  await expect(sign(optionsOf('anna'))).rejects.toThrow(text);
});

describe.each(['offer', 'part'])('a signing gives a valid signature or none, in round %s', (topic) => {
  test.each(LIES)('%s', async (name, lie) => {
    const { optionsOf, join, stop } = attemptOf(shares, ['anna', 'cleo']);
    const signing = outcomeOf(sign(optionsOf('anna')));
    const group = await join('cleo');
    void outcomeOf(cosign(lying(group, topic, lie), shares.cleo, bytes('pay 100')));
    if (name === 'nothing') {
      for await (const { text } of group.deliveries()) if (text().startsWith(`${junk(topic, 0)}`)) break;
      stop.abort();
      expect((await signing).missing).toEqual(['cleo']);
    } else if (name in FATAL) expect(await signing).toBeInstanceOf(Error);
    else expect(isValid(shares.anna.publicKey, bytes('pay 100'), await signing)).toBe(true);
  });
});
