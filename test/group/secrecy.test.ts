// Secrets in whole members. An observer has all public values, all packets, and the storage and the received frames of f members.
// Each attempt is repeated with the storage of a member that may know the secret, which shows that it would succeed with the right key.
import { createHmac } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { bytesEqual, fromHex, toHex } from '../../src/base/bytes.ts';
import { shamirDeal } from '../../src/base/crypto/shamir.ts';
import { portableExchange } from '../../src/group/books/key-exchange.ts';
import { exchangeKeyOf } from '../../src/group/links/noise.ts';
import { PLATFORM } from '../../src/group/platforms/node.ts';
import { ROUND_MARKER } from '../../src/group/rounds/round-runner.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { ownText, roundKeyOf } from '../../src/protocol/ask/sealing.ts';
import { decodeRound } from '../../src/protocol/rounds/codec.ts';
import { RoundBook } from '../../src/protocol/rounds/round-book.ts';
import { asking } from './asking.ts';
import { sha256 } from './invariants/kit.ts';

const SECRET = 'the ace of spades';
const hmac = (key, ...parts) =>
  parts.reduce((hash, part) => hash.update(part), createHmac('sha256', key)).digest();
const isSecret = (bytes) => bytes !== undefined && Buffer.from(bytes).includes(SECRET);

/** Starts n members. The first has the secrets, and the last f are spies. */
async function observed(n: number) {
  const world = new GroupWorld(n, 1);
  const ids = [...world.names.keys()];
  const spies = ids.slice(-Math.floor((n - 1) / 3));
  const traffic = [];
  const { relay } = world;
  world.relay = (sent) => {
    traffic.push(Buffer.from(sent.packet));
    relay(sent);
  };
  const all = await world.startAll({
    links(open, events) {
      const links = open(events);
      const send = links.send.bind(links);
      links.send = (peer, frames) => {
        if (spies.includes(peer)) traffic.push(Buffer.from(frames));
        return send(peer, frames);
      };
      return links;
    },
  });
  await world.pass(100);
  const spy = all.at(-1).parts;
  const { digest, committee } = spy.plan.cluster;
  const filesOf = (id) =>
    Array.from(world.disks[id].names.values(), ({ content }) => Buffer.from(content.whole()));

  /** Everything that could be taken for a key, among the public values and in the text files of these members. */
  function keysOf(members) {
    const stored = members
      .flatMap(filesOf)
      .flatMap((file) => file.toString('latin1').match(/\b[0-9a-f]{64}\b/g) ?? []);
    const known = [new Uint8Array(32), digest, ...ids.map((id) => spy.keys.of(id))].map(toHex);
    return [...new Set([...known, ...Object.values(world.members), ...stored])].map(fromHex);
  }

  /** Expects that the observer has seen none of these values, nor the secret key of a member that is no spy. */
  function expectUnseen(...values) {
    const seen = Buffer.concat([...traffic, ...spies.flatMap(filesOf)]);
    const isSeen = (value) => {
      const bytes = Buffer.from(value);
      return [bytes, bytes.toString('hex'), bytes.toString('base64')].some((form) => seen.includes(form));
    };
    expect(ids.filter((id) => isSeen(all[id].parts.keys.own.secret))).toEqual(spies);
    expect(values.filter(isSeen)).toEqual([]);
  }

  return { world, all, ids, spies, spy, digest, committee, keysOf, expectUnseen };
}

/** Each key by itself, and its exchange with each public key. */
const withExchanges = (keys, ...publicKeys) =>
  keys.flatMap((key) => [key, ...publicKeys.map((publicKey) => portableExchange(key, publicKey))]);

describe.each([4, 7])('among %i members, the observer', (n) => {
  test('cannot read a sealed answer while the question is open', async () => {
    const { world, all, ids, spies, spy, committee, keysOf, expectUnseen } = await observed(n);
    // The first n−f members that enter hold the keys, so the spies are among them.
    for (const id of [0, ...ids.slice(spies.length + 1)])
      asking(all[id], 'card', { sealed: true, schema: undefined, value: id === 0 ? SECRET : 'pass' });
    await world.pass(1_000);
    const [{ id, state }] = spy.asks.runner.book.rounds.values();
    const scope = { committee, sha256, id: fromHex(id) };

    const reads = (keys) => keys.some((key) => isSecret(ownText(scope, 0, key, state.answers[0])));
    expect(reads(keysOf(spies))).toBe(false);
    expect(reads(keysOf([0]))).toBe(true);

    const guesses = keysOf(spies).map((key) => toHex(exchangeKeyOf(roundKeyOf(scope, key)).publicKey));
    expect(
      ids.filter((one) => state.entries[one] && guesses.includes(toHex(state.entries[one].key))),
    ).toEqual(spies);
    const others = all.slice(0, -spies.length);
    expectUnseen(
      SECRET,
      `"${SECRET}"`,
      ...others.map(({ parts }) => roundKeyOf(scope, parts.keys.own.secret)),
    );
  });

  test('has only f points of a deal before a draw has chosen its deals', async () => {
    const { world, all, ids, spies, spy, digest, committee, keysOf, expectUnseen } = await observed(n);
    // One caller too few to choose.
    for (const { group } of all.slice(0, -spies.length - 1)) void group.random('die');
    await world.pass(1_000);
    const { payload } = await world.wait(spy.node.delivery({ sender: 0, seq: 1 }));
    const deal = decodeRound(payload.subarray(ROUND_MARKER.length), committee).message;
    const id = fromHex(new RoundBook({ committee, digest, sha256 }).idOf({ kind: 'random', topic: 'die' }));
    const hash = (use, ...parts) => sha256(`quorumcast/group-draw-${use}/1\0`, id, ...parts);
    const isPoint = (point, holder) =>
      bytesEqual(hash('point', Uint8Array.of(0, holder), point), deal.hashes[holder]);

    function derivedFrom(key) {
      let count = 0;
      const block = () => hash('seed', key, Uint8Array.of(count++));
      return shamirDeal(n, committee.quorums.coin, (bytes) =>
        Buffer.concat([block(), block()]).subarray(0, bytes),
      );
    }
    const derived = (keys) => keys.map(derivedFrom).find((points) => points.every(isPoint));
    expect(derived(keysOf(spies))).toBeUndefined();
    const points = derived(keysOf([0]));
    expect(points).toHaveLength(n);

    function decrypts(key, holder) {
      const pad = hash('pad', Uint8Array.of(0, holder), key);
      return isPoint(
        deal.sealed[holder].map((byte, at) => byte ^ pad[at]),
        holder,
      );
    }
    const guesses = withExchanges(keysOf(spies), deal.key);
    expect(ids.filter((holder) => guesses.some((key) => decrypts(key, holder)))).toEqual(spies);
    expectUnseen(...points.slice(0, -spies.length));
  });

  test('can neither read a private message nor confirm a guess of its text', async () => {
    const { world, all, spies, spy, digest, keysOf, expectUnseen } = await observed(n);
    await world.wait(all[0].group.sendPrivate('p01', SECRET, { idempotencyKey: 'deal' }));
    const { payload } = (await world.wait(spy.node.deliveries().next())).value;
    const head = payload.subarray(0, -SECRET.length - 16);

    const reads = (keys) =>
      withExchanges(keys, spy.keys.of(0), spy.keys.of(1)).some((shared) => {
        const key = hmac(shared, 'quorumcast/group-private/1\0', digest, Uint8Array.of(0), head);
        return isSecret(PLATFORM.cipher().open(key, 0, head, payload.subarray(head.length)));
      });
    expect(reads(keysOf(spies))).toBe(false);
    expect(reads(keysOf([1]))).toBe(true);

    // With an idempotency key, the salt depends on the text.
    const saltOf = (key) => hmac(key, Uint8Array.of(1), sha256(SECRET), 'deal').subarray(0, 24);
    const confirms = (keys) => keys.some((key) => bytesEqual(saltOf(key), head.subarray(-24)));
    expect(confirms(keysOf(spies))).toBe(false);
    expect(confirms(keysOf([0]))).toBe(true);
    expectUnseen(SECRET);
  });
});

test('the key from which all these secrets derive is random, and does not follow from the options', async () => {
  const world = new GroupWorld(4, 1);
  const start = async () => (await world.start(0, { disk: 'memory' })).parts.keys.own.secret;
  expect(await start()).not.toEqual(await start());
});
