import { ErasureCode } from '../../../src/base/crypto/erasure/code.ts';
import { HASHING } from '../../../src/host/platform/node-crypto.ts';
import { codingOf } from '../../../src/protocol/broadcast/code-word.ts';
import { PacketCodec } from '../../../src/protocol/broadcaster/packet.ts';
import { settingsOf } from '../../../src/protocol/broadcaster/settings.ts';
import { Committee } from '../../../src/protocols.ts';

const nothing = () => undefined;
export const BASE = {
  name: 'test',
  committee: new Committee(4, 1),
  self: 0,
  send: nothing,
  onDeliver: nothing,
  onGap: nothing,
};

/** What a liar needs to read and write the packets of members with these options. */
export function wireOf(options = {}, hashing = HASHING) {
  const settings = settingsOf({ ...BASE, ...options }, hashing);
  const { committee, hasher } = settings;
  const codec = new PacketCodec(settings);
  return {
    settings,
    decode: (bytes) => codec.decode(bytes),
    encode(packet) {
      const packets = [];
      codec.encode({ tick: 1, echoedTick: 0, ...packet }, (bytes) => packets.push(bytes));
      codec.forget();
      return packets;
    },
    initialOf: (payload) => ({ kind: 'initial', payload }),
    digestOf: (sender, instance, payload) => hasher.digest(sender, instance, payload),
    /** With `isBad` each shard has a valid proof, but together they do not decode. */
    wordOf(sender, instance, payload, isBad = false) {
      const code = new ErasureCode(committee.quorums.dataShards, committee.n, hashing.product);
      const encode = code.encode.bind(code);
      const spoiled = (shard, at) => (at === committee.n - 1 ? shard.with(0, shard[0] ^ 1) : shard);
      if (isBad) code.encode = (bytes) => encode(bytes).map(spoiled);
      return codingOf(hasher, code, sender, instance).encode(payload);
    },
  };
}

export const statusOf = (sender, base, horizon = 1, yours = 1) => ({
  sender,
  instance: base,
  body: { kind: 'status', horizon, yours, asks: false },
});
