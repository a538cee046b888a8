import { expect, test } from 'vitest';
import { PacketCodec } from '../../../src/protocol/broadcaster/packet.ts';
import { settingsOf } from '../../../src/protocol/broadcaster/settings.ts';
import { Committee } from '../../../src/protocols.ts';
import { Network, numbered } from './network.ts';

const committee = new Committee(4, 1);
const nothing = () => undefined;

function defaultCodec() {
  const { limits, digest } = settingsOf({
    committee,
    self: 0,
    send: nothing,
    onDeliver: nothing,
    onGap: nothing,
  });
  return new PacketCodec({ committee, limits, epoch: 1 }, digest);
}

test.each([100, 60_000])(
  'a transport that carries 1 KiB more than payloadBytes = %i is enough',
  (payloadBytes) => {
    const network = new Network({ payloadBytes, packetBytesMax: payloadBytes + 1_024 });
    const textOf = (seq) => `m${seq}`.padEnd(Math.min(payloadBytes, 2_000));
    // The repetition sends all messages at once.
    network.cutOff.add(0);
    for (let seq = 1; seq <= 40; seq += 1) network.member(0).broadcast(textOf(seq));
    network.cutOff.clear();
    network.member(1).broadcast(new Uint8Array(payloadBytes));
    network.pass(200);
    expect(network.delivered[2].map(({ length }) => length)).toEqual([40, 1, 0, 0]);
    expect(network.delivered[2][0]).toEqual(numbered(1, 40, (seq) => `m${seq}`));
  },
);

test('a peer that requests the same payloads again and again gets about 64 KiB a tick', () => {
  const [network, codec] = [new Network(), defaultCodec()];
  const pulls = [];
  network.cutOff.add(3);
  network.onSend = (from, to, bytes) => {
    for (const message of from === 1 && to === 3 ? codec.decode(bytes).messages : [])
      if (message.body?.kind === 'echo') pulls.push({ ...message, body: { ...message.body, kind: 'pull' } });
  };
  for (let seq = 1; seq <= 32; seq += 1) network.member(0).broadcast(new Uint8Array(60_000));
  network.until(() => network.delivered[1][0].length === 32);

  let answered = 0;
  network.onSend = (from, to, bytes) => {
    if (from === 1 && to === 3) answered += bytes.length;
  };
  const messages = [{ kind: 'status', bases: [1, 1, 1, 1], resync: true }, ...pulls];
  const [request] = codec.encode({ tick: 1, echoedTick: 2 ** 40, messages });
  for (let tick = 0; tick < 75; tick += 1) {
    network.member(1).receive(3, request);
    network.pass(1);
  }
  // The first answers are free, and the last round is not paid yet.
  expect(answered).toBeGreaterThan(3 * 32 * 60_000);
  expect(answered).toBeLessThan(2 * 32 * 60_000 + 75 * 65_536);
});

test('a peer that requests digests again and again gets about 64 KiB a tick, in packets that fit', () => {
  const network = new Network({ payloadBytes: 1 });
  network.cutOff.add(3);
  for (let seq = 1; seq <= 200; seq += 1) network.member(0).broadcast('m');
  network.until(() => network.delivered[1][0].length === 200);
  const lengths = [];
  network.onSend = (from, to, bytes) => from === 1 && to === 3 && lengths.push(bytes.length);
  const fetch = {
    kind: 'catch-up',
    sender: 0,
    instance: 1,
    body: { kind: 'fetch', count: 2_000, bytes: 2 ** 30 },
  };
  const [request] = network.codec.encode({ tick: 1, echoedTick: 1, messages: new Array(30).fill(fetch) });
  for (let tick = 0; tick < 20; tick += 1) {
    network.member(1).receive(3, request);
    network.pass(1);
  }
  const answered = lengths.reduce((sum, length) => sum + length);
  expect(answered).toBeGreaterThan(20 * 65_536);
  // Ten ticks are saved up, and the headers of packets are not counted.
  expect(answered).toBeLessThan(1.1 * 30 * 65_536);
  expect(Math.max(...lengths)).toBeLessThanOrEqual(1 + 1_024);
});
