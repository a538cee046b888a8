import { expect, test } from 'vitest';
import { ByteReader } from '../../../src/base/codec/byte-reader.ts';
import { KeptMessages } from '../../../src/protocol/broadcaster/kept-messages.ts';
import { Prng } from '../../../src/protocols.ts';
import { seeds } from '../../kit/runs.ts';

const hex = (bytes) => bytes && Buffer.from(bytes).toString('hex');
const textOf = ({ payload, digest }) => `${hex(digest)} ${payload.length} ${hex(payload.subarray(-3))}`;

test.each([0, 32])('packed messages with digests of %i bytes behave like a list of them', (digestBytes) => {
  for (const seed of seeds(50)) {
    const prng = new Prng(seed);
    const kept = new KeptMessages(digestBytes);
    let [first, list] = [1, []];
    const bytesOf = (entries) =>
      entries.reduce((sum, { payload }) => sum + 4 + digestBytes + payload.length, 0);
    for (let step = 0; step < 60; step += 1) {
      for (let count = prng.pick([0, 1, 64, 150]); count > 0; count -= 1) {
        const length = prng.chance(1, 50) ? 16_380 + prng.below(20_000) : prng.below(90);
        const entry = {
          payload: new Uint8Array(length).fill(count),
          digest: digestBytes ? prng.bytes(32) : undefined,
        };
        kept.append(entry.payload, entry.digest);
        list.push(entry);
      }
      if (list.length > 0) {
        const at = prng.below(list.length);
        const [count, bytesMax] = [1 + prng.below(list.length - at), prng.pick([0, 1_000, 40_000])];
        const piece = kept.piece(first + at, count, bytesMax);
        const fitting = list
          .slice(at, at + count)
          .filter((_, more, all) => more === 0 || bytesOf(all.slice(0, more + 1)) <= bytesMax);
        const reader = new ByteReader(piece);
        expect(fitting.map(() => textOf(kept.readEntry(reader)))).toEqual(fitting.map(textOf));
        expect([kept.countIn(piece), reader.end()]).toEqual([fitting.length, undefined]);
        const bytes = bytesOf(list.slice(at));
        expect([kept.firstWithin(bytes), kept.firstWithin(bytes - 1)]).toEqual([first + at, first + at + 1]);
      }
      const dropped = prng.pick([0, list.length, list.length + 5, prng.below(list.length + 1)]);
      if (dropped > list.length) kept.skipTo(first + dropped);
      else kept.dropBelow(first + dropped);
      [first, list] = [first + dropped, list.slice(dropped)];
      expect([kept.first, kept.base, kept.bytes]).toEqual([first, first + list.length, bytesOf(list)]);
      expect([kept.entry(first - 1), kept.entry(kept.base)]).toEqual([undefined, undefined]);
    }
  }
});
