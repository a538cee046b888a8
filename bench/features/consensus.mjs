// The bare protocols of agreement, driven as the reference does. Each hop carries all waiting messages, in a random order.
import * as p from '../../dist/protocols.js';
import { mean } from '../kit/numbers.mjs';
import { processorMs } from '../kit/processor.mjs';

export function measure(row, seed) {
  const prng = new p.Prng(seed);
  const toss = () => prng.below(2);
  function run(committee, create, encode, decode, inputOf) {
    const startMs = processorMs();
    const all = committee.ids.map(create);
    let [queue, outputs, messages, hops] = [[], 0, 0, 0];
    function carryOut(from, effects = []) {
      for (const effect of effects) {
        if (effect.kind === 'output') outputs += 1;
        if (effect.kind !== 'send' && effect.kind !== 'broadcast') continue;
        const bytes = encode(effect.message);
        for (const to of effect.kind === 'send' ? [effect.to] : committee.ids)
          queue.push({ from, to, bytes });
      }
    }
    for (const [self, member] of all.entries()) carryOut(self, member.propose(inputOf(self)));
    for (; outputs < committee.n; hops += 1) {
      if (hops === 400) throw new Error('the members do not decide');
      const batch = queue;
      queue = [];
      messages += batch.length;
      while (batch.length > 0) {
        const at = prng.below(batch.length);
        const { from, to, bytes } = batch[at];
        batch[at] = batch.at(-1);
        batch.pop();
        carryOut(to, all[to].handle(from, decode(bytes).value));
      }
      for (const [self, member] of all.entries()) carryOut(self, member.retry?.());
    }
    return { 'processor ms of all': processorMs() - startMs, messages, delays: hops };
  }
  const meanOf = (count, once) => {
    const runs = Array.from({ length: count + Number(count > 1) }, once).slice(-count);
    return Object.fromEntries(Object.keys(runs[0]).map((name) => [name, mean(runs.map((one) => one[name]))]));
  };
  const cluster = p.portableSha256(Uint8Array.of(seed));
  for (const n of [4, 16, 40]) {
    const committee = new p.Committee(n, p.faultyMax(n));
    const count = n < 10 ? 50 : n < 20 ? 5 : 1;
    row(
      'Bracha87, split votes',
      `${n} members`,
      meanOf(count, () =>
        run(
          committee,
          (self) => new p.Bracha87({ committee, self, toss }),
          p.encodeBracha87,
          (bytes) => p.decodeBracha87(bytes, committee),
          (self) => self % 2,
        ),
      ),
    );
    row(
      'BinaryAgreement, split votes',
      `${n} members`,
      meanOf(Math.min(count, 5), () => {
        const scope = { cluster, epoch: 1, instance: Uint8Array.of(1) };
        const ids = Array.from({ length: 24 }, (_, at) => ({ ...scope, round: at + 1 }));
        const dealt = p.dealCoins({
          committee,
          sha256: p.portableSha256,
          ids,
          random: (length) => prng.bytes(length),
        });
        const coinOf = (self) =>
          new p.DealtCoin({ committee, self, sha256: p.portableSha256, shares: dealt[self] });
        return run(
          committee,
          (self) => new p.BinaryAgreement({ committee, self, coin: coinOf(self), scope }),
          p.encodeAgreement,
          p.decodeAgreement,
          (self) => self % 2,
        );
      }),
    );
  }
  for (const n of [4, 16]) {
    const bounds = { committee: new p.Committee(n, p.faultyMax(n)), payloadBytesMax: 1_024 };
    const hasher = new p.PayloadHasher(p.portableSha256, cluster);
    const subsetOf = (self) =>
      p.localSubset({
        ...bounds,
        self,
        toss,
        form: 'early',
        valid: () => true,
        digestOf: (proposer, payload) => hasher.digest(proposer, 1, payload),
      });
    row(
      'CommonSubset',
      `${n} members`,
      meanOf(n < 10 ? 10 : 1, () =>
        run(
          bounds.committee,
          (self) => new p.CommonSubset(subsetOf(self)),
          (message) => p.encodeSubset(message, p.encodeBracha87),
          (bytes) => p.decodeSubset(bytes, bounds, p.decodeBracha87),
          (self) => Uint8Array.of(self),
        ),
      ),
    );
  }
}
