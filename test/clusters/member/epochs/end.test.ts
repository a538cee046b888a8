import { describe, expect, test } from 'vitest';
import { countBatch, decodeBatch, messagesOf } from '../../../../src/base/codec/batch.ts';
import { encodeEnd, successorOf } from '../../../../src/base/codec/end.ts';
import { faultyMax } from '../../../../src/base/committee/quorum.ts';
import { UsageError } from '../../../../src/base/quorumcast-error.ts';
import { runs } from '../../../kit/runs.ts';
import { EpochSimulation, LIMITS } from './epoch-simulation.ts';

const [GOOD, OTHER] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];

test('an END is a batch without messages, of one length, under any limits', () => {
  const end = encodeEnd(GOOD);
  for (const limits of [LIMITS, { ...LIMITS, payloadBytes: 1 }]) {
    expect(countBatch(end, limits)).toBe(0);
    expect(decodeBatch(end, limits)).toEqual({ ok: true, value: [] });
    expect(messagesOf(end, limits)).toEqual([]);
    for (const wrong of [end.subarray(1), new Uint8Array([...end, 0]), new Uint8Array(66)]) {
      expect(countBatch(wrong, limits)).toBeUndefined();
      expect(decodeBatch(wrong, limits).ok).toBe(false);
      expect(successorOf(wrong)).toBeUndefined();
    }
  }
  expect(successorOf(end)).toEqual(GOOD);
});

/** `n` members, the last of which lies, if any may: it runs twice, and each of the two knows half of the others. */
const clusterOf = (n: number, seed: number): EpochSimulation =>
  new EpochSimulation({ n, seed, form: 'early', givenUp: Math.min(1, faultyMax(n)), liars: 0 });

/** By sender: for what its stream ended at this member. */
const endsAt = (cluster: EpochSimulation, at: number): (number | undefined)[] =>
  cluster
    .host(at)
    .member.streams()
    .map(({ ended }) => ended?.[0]);

describe.each([1, 2, 4, 5, 6, 7])('n = %i', (n) => {
  test('all correct members cut every stream at the same place, despite reordering, crashes and liars', () => {
    for (let seed = 1; seed <= runs(6); seed += 1) {
      const cluster = clusterOf(n, 1_000 * n + seed);
      const { correct, committee } = cluster;
      for (const at of cluster.hosts.keys()) {
        cluster.turn(at, (member) => {
          for (let i = 0; i < 15; i += 1) member.submit(Uint8Array.of(at, i));
          return [];
        });
      }
      for (let steps = 0; steps < 40 * n; steps += 1) cluster.step(false);
      for (const at of cluster.hosts.keys())
        cluster.accept(at, { successor: at === n ? OTHER : GOOD, givenUp: [] });
      const done = (): boolean =>
        correct.every((at) => correct.every((sender) => endsAt(cluster, at)[sender] === 1));
      for (let steps = 0; !done() && steps < 60_000; steps += 1) cluster.step(steps < 4_000);
      expect(done(), `seed ${seed}: every END of a correct member is delivered`).toBe(true);
      // What a liar said twice may still be under way; what came to one comes to all.
      for (let steps = 0; steps < 4_000; steps += 1) cluster.step(false);
      for (const sender of committee.ids)
        for (const at of correct)
          expect(cluster.log(at, sender), `seed ${seed}: ${sender} at ${at}`).toEqual(cluster.log(0, sender));
      for (const sender of correct) {
        const payloads = cluster.log(0, sender);
        // What was not durable when its sender was killed is nobody's; nothing else is missing.
        const said = payloads.flatMap((payload) => messagesOf(payload, LIMITS)).map((message) => message[1]);
        expect(said).toEqual(said.map((_, i) => i));
        // Nothing comes after it.
        expect(payloads.findIndex((payload) => successorOf(payload) !== undefined)).toBe(payloads.length - 1);
      }
    }
  });
});

test('after its END a member accepts no message, and does not repeat the END', () => {
  const cluster = clusterOf(1, 1);
  const host = cluster.host(0);
  const end = (successor: Uint8Array): void => {
    cluster.turn(0, () => host.member.end(successor));
  };
  end(GOOD);
  expect(() => host.member.submit(new Uint8Array(1))).toThrow(UsageError);
  end(OTHER);
  host.restart();
  end(OTHER);
  expect(endsAt(cluster, 0)).toEqual([1]);
  expect(host.disk.log.length).toBe(1);
});
