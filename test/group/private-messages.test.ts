import { randomBytes } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { portableCipher, TAG_BYTES } from '../../src/group/links/cipher.ts';
import { exchangeKeyOf } from '../../src/group/links/noise.ts';
import { MessageKeys } from '../../src/group/member/message-keys.ts';
import { PrivateMessages } from '../../src/group/member/private-messages.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';

const filled = (byte: number, length = 32) => new Uint8Array(length).fill(byte);
const DIGEST = filled(9);
const KEYS = [1, 2, 3, 4].map((byte) => exchangeKeyOf(filled(byte)));

describe('private messages', () => {
  const member = (self: number, more = {}) =>
    new PrivateMessages({
      digest: DIGEST,
      self,
      key: KEYS[self],
      cipher: portableCipher,
      random: randomBytes,
      ...more,
    });
  /** Zeros encrypt to the cipher's key stream, so equal results mean that key and nonce were used twice. */
  const keyStreamOf = (sender: PrivateMessages, length: number, idempotencyKey?: string) =>
    toHex(
      sender
        .seal(1, KEYS[1].publicKey, filled(0, length), idempotencyKey)
        .subarray(-TAG_BYTES - length)
        .subarray(0, 32),
    );

  test('two messages to one recipient never share key and nonce', () => {
    const sender = member(0);
    const streams = [
      keyStreamOf(sender, 32),
      keyStreamOf(sender, 32),
      keyStreamOf(sender, 32, 'one'),
      keyStreamOf(sender, 32, 'another'),
      keyStreamOf(sender, 33, 'one'),
    ];
    expect(new Set(streams).size).toBe(streams.length);
  });

  test('a message opens only at its recipient, in its group, and as a message of its sender', () => {
    const message = member(0).seal(1, KEYS[1].publicKey, filled(7), undefined);
    expect(member(1).open(0, message)).toEqual(filled(7));
    expect(member(2).open(0, message)).toBeUndefined();
    expect(member(1, { digest: filled(8) }).open(0, message)).toBeUndefined();
    expect(member(1).open(2, message)).toBeUndefined();
  });

  test('only the first key of a sender counts', () => {
    const recipient = member(1);
    const [first, second] = [KEYS[0], KEYS[3]].map((key) =>
      member(0, { key }).seal(1, KEYS[1].publicKey, filled(7), undefined),
    );
    expect(recipient.open(0, first)).toEqual(filled(7));
    expect(recipient.open(0, second)).toBeUndefined();
  });
});

describe('the keys for private messages', () => {
  /** Keys on a disk whose later writes end only when the test says so. */
  async function onSlowDisk() {
    const disk = { text: undefined, gate: Promise.resolve(), errors: [] };
    const files = {
      read: async () => disk.text,
      async write(_: string, text: string) {
        await disk.gate;
        disk.text = text;
      },
    };
    const onError = (error: unknown) => disk.errors.push(error);
    const open = (isNew: boolean) =>
      MessageKeys.open({ files, digest: DIGEST, self: 0, isNew, random: randomBytes, onError });
    const keys = await open(true);
    const write = {};
    disk.gate = new Promise((finish, fail) => Object.assign(write, { finish, fail }));
    return { keys, disk, write, restart: () => open(false) };
  }

  test("a peer's key is used only once it is stored, and then never changes", async () => {
    const { keys, write, restart } = await onSlowDisk();
    keys.learn(1, KEYS[1].publicKey);
    expect(keys.of(1)).toBeUndefined();
    write.finish();
    await keys.idle();
    keys.learn(1, KEYS[2].publicKey);
    await keys.idle();
    for (const each of [keys, await restart()]) expect(each.of(1)).toEqual(KEYS[1].publicKey);
  });

  test('a key that could not be stored is not used', async () => {
    const { keys, disk, write } = await onSlowDisk();
    keys.learn(1, KEYS[1].publicKey);
    write.fail('the disk is full');
    await keys.idle();
    expect([keys.of(1), disk.errors]).toEqual([undefined, ['the disk is full']]);
  });
});

test("a member opens no private message until its sender's key is stored", async () => {
  const world = new GroupWorld(4, 1);
  const { parts } = await world.start(0);
  // As if the disk were still writing the keys.
  parts.keys.learn = () => {};
  const others = [await world.start(1), await world.start(2), await world.start(3)];
  await world.pass(100);
  const { plan, keys } = others[2].parts;
  const options = {
    digest: plan.cluster.digest,
    self: 3,
    key: KEYS[0],
    cipher: portableCipher,
    random: randomBytes,
  };
  const message = new PrivateMessages(options).seal(0, keys.of(0), Buffer.from('under a second key'));
  expect(parts.privateMessages.awaitsKey(3, message)).toBe(true);
  expect(parts.privateMessages.open(3, message)).toBeUndefined();
});
