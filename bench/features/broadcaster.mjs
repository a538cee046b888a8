// `createBroadcaster`: its processor time, its sender's bytes, its window, and its repair of losses.
import { faultyMax } from '../../dist/protocols.js';
import { Network } from '../broadcaster/network.mjs';
import { mean, percentile } from '../kit/numbers.mjs';
import { costOf } from '../kit/processor.mjs';

/** By calculation: the sender of hbbft sends each peer a VALUE and an ECHO with a shard and its proof, and a READY. */
function bytesOfHbbft(n, bytes) {
  const shard = Math.ceil((bytes + 4) / (n - 2 * faultyMax(n))) + 32 * Math.ceil(Math.log2(n)) + 60;
  return (n - 1) * (2 * shard + 36);
}

export function measure(row, seed) {
  // This lets the compiler work.
  const warm = new Network(4);
  costOf(() => warm.spread(32), 1_500);
  for (const n of [4, 16, 64])
    for (const bytes of [32, 10_000, 2 ** 20]) {
      const network = new Network(n, { payloadBytes: Math.max(bytes, 65_536) });
      const [before] = network.sentBytes;
      network.spread(bytes);
      const sent = network.sentBytes[0] - before;
      row('a broadcast', `${n} members, ${bytes} B`, {
        'processor ms of all': costOf(() => network.spread(bytes), 300),
        'kB from the sender': sent / 1e3,
        "times hbbft's": sent / bytesOfHbbft(n, bytes),
      });
    }
  for (const [hopMs, lostPercent, bytes, burst] of [
    [25, 0, 32, 8_000],
    [25, 5, 32, 8_000],
    [100, 0, 32, 8_000],
    [25, 0, 60_000, 200],
  ]) {
    const perSecond = (burst * 1_000) / new Network(4, { hopMs, lostPercent, seed }).spread(bytes, burst);
    row('one sender', `${bytes} B, ${hopMs} ms apart, ${lostPercent} % lost`, {
      'a virtual second': perSecond,
    });
  }
  for (const [n, lostPercent] of [
    [4, 0],
    [4, 1],
    [4, 5],
    [7, 5],
  ]) {
    const network = new Network(n, { hopMs: 25, lostPercent, seed });
    const times = Array.from({ length: 1_000 }, () => network.spread(32));
    row('a single message', `${n} members, ${lostPercent} % lost`, {
      'virtual ms': mean(times),
      'at the 99th percentile': percentile(times, 99),
    });
  }
}
