import { expect, test } from 'vitest';
import { channelFrame, channelMessageIn } from '../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES } from '../../src/base/codec/frame.ts';
import type { ClusterNode } from '../../src/clusters/member/epochs/internals.ts';
import { nativeSha256 } from '../../src/host/platform/sha256.ts';
import { Channels } from '../../src/node/channels.ts';
import { TestCluster, until } from '../kit/node.ts';

const bodyOf = (topic: string, body: Uint8Array) =>
  channelFrame({ topic, body }, nativeSha256).slice(FRAME_HEADER_BYTES);

function listen(node: ClusterNode, topic: string) {
  const heard: [string, number][] = [];
  const linked = new Set<string>();
  const channel = node.channels.open(topic, {
    receive: (from, body) => void heard.push([from, body.length]),
    linked: (peer) => void linked.add(peer),
  });
  return { channel, heard, linked };
}

test('a frame with any bit flipped, or cut anywhere, is no message', () => {
  const frame = bodyOf('record', Uint8Array.of(1, 2, 3));
  expect(channelMessageIn(frame, nativeSha256)).toEqual({ topic: 'record', body: Uint8Array.of(1, 2, 3) });
  for (let at = 0; at < frame.length; at += 1) {
    expect(channelMessageIn(frame.subarray(0, at), nativeSha256)).toBeUndefined();
    for (let bit = 0; bit < 8; bit += 1)
      expect(channelMessageIn(frame.with(at, frame[at] ^ (1 << bit)), nativeSha256)).toBeUndefined();
  }
});

test('a member hears when a peer opens a topic late, and only that topic reaches it', async () => {
  const [p0, p1] = await new TestCluster().startAll();
  const early = listen(p0, 'a');
  await until(() => early.linked.size === 3);
  early.linked.clear();
  const [late, other] = [listen(p1, 'a'), listen(p1, 'b')];
  await until(() => early.linked.has('p1'));
  early.channel.send('p1', new Uint8Array(early.channel.bodyBytesMax));
  await until(() => late.heard.length > 0);
  expect([late.heard, other.heard]).toEqual([[['p0', 61_440]], []]);
});

test('a damaged frame names its sender', async () => {
  const [p0, p1] = await new TestCluster().startAll();
  const frame = channelFrame({ topic: 'a', body: Uint8Array.of(1) }, nativeSha256);
  p0.current.send(p1.id, frame.fill(0, -4));
  await until(() => p1.evidence().length > 0);
  expect(p1.evidence()).toMatchObject([{ name: 'p0', code: 'malformed-message' }]);
});

test('a peer that opens a topic again and again is answered once a tick, and exceptions stay with their channel', () => {
  const errors: string[] = [];
  let linked = 0;
  const channels = new Channels(nativeSha256, (topic) => void errors.push(topic));
  channels.linkUp('p1', { send: () => true, expect: () => undefined, queuedBytes: () => 0 });
  channels.open('a', {
    receive: () => {
      throw new Error('a bug');
    },
    linked: () => {
      linked += 1;
    },
  });
  for (let i = 0; i < 100; i += 1) channels.receive('p1', bodyOf('a', new Uint8Array(0)));
  channels.receive('p1', bodyOf('a', Uint8Array.of(1)));
  channels.tick();
  expect([linked, errors]).toEqual([1, ['a']]);
});
