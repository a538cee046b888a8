import { expect, test } from 'vitest';
import { runs } from '../../kit/runs.ts';
import { Network, numbered } from './network.ts';

const SIZES = [1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => ({ n: 3 * f + more, f })));
const lastF = (n, f) => Array.from({ length: f }, (_, at) => n - 1 - at);

test.each(SIZES)(
  'all deliver the same despite liars, loss, duplicates and reordering (n = $n, f = $f)',
  ({ n, f }) => {
    for (let seed = 1; seed <= Math.max(1, runs(f === 1 ? 50 : 10)); seed += 1) {
      const liars = lastF(n, f);
      const network = new Network({ n, f, liars, seed, lostPercent: 30, delayTicks: 4 });
      const senders = network.correct.slice(0, 2);
      for (let seq = 1; seq <= 3; seq += 1) {
        for (const id of senders) network.member(id).broadcast(`of p${id}`);
        for (const face of [0, 1]) network.member(n - 1, face).broadcast(`story ${face}`);
      }
      network.pass(network.prng.below(30));
      if (seed % 2 === 1) network.cutOff = new Set(liars);
      network.pass(400);

      const [first, ...others] = network.correct.map((id) => network.delivered[id]);
      for (const id of senders) expect(first[id], `seed ${seed}`).toEqual(numbered(1, 3, () => `of p${id}`));
      for (const other of others) expect(other, `seed ${seed}`).toEqual(first);
      expect(network.faults.filter(({ accused }) => !liars.includes(accused))).toEqual([]);
    }
  },
);

test('a member that was told another story delivers what the others do, and accuses the sender', () => {
  const network = new Network({ liars: [0] });
  network.faceFor = [0, 0, 1, 1];
  network.member(0, 0).broadcast('one');
  network.member(0, 1).broadcast('other');
  network.pass(20);
  expect([1, 2, 3].map((id) => network.delivered[id][0])).toEqual([['1 other'], ['1 other'], ['1 other']]);
  expect(network.faults).toContainEqual({ accused: 0, code: 'equivocation' });
});

test('many windows of messages arrive in order over lossy links, while a member is silent', () => {
  const network = new Network({ lostPercent: 20, delayTicks: 2 });
  network.cutOff.add(3);
  for (let seq = 1; seq <= 300; seq += 1) expect(network.member(0).broadcast(`m${seq}`)).toBe(seq);
  network.until(() => [0, 1, 2].every((id) => network.delivered[id][0].length === 300));
  expect(network.delivered[2][0]).toEqual(numbered(1, 300, (seq) => `m${seq}`));
});

test('a message whose packets are all lost is repeated without further traffic', () => {
  const network = new Network();
  network.cutOff.add(0);
  network.member(0).broadcast('alone');
  network.pass(500);
  network.cutOff.clear();
  network.until(() => network.correct.every((id) => network.delivered[id][0].length === 1), 80);
});

test('peers that have heard nothing of a message get it within 25 ticks, whenever it was lost', () => {
  for (let before = 40; before < 60; before += 1) {
    const network = new Network();
    network.pass(before);
    network.cutOff.add(0);
    network.member(0).broadcast('lost');
    network.cutOff.clear();
    network.until(() => network.correct.every((id) => network.delivered[id][0].length === 1), 25);
  }
});

test('a member that was cut off catches up on all that the others retain', () => {
  const network = new Network();
  network.cutOff.add(3);
  for (let seq = 1; seq <= 200; seq += 1) network.member(0).broadcast(`m${seq}`);
  network.until(() => network.delivered[1][0].length === 200);
  network.cutOff = new Set([0]);
  network.until(() => network.delivered[3][0].length === 200);
  expect(network.delivered[3][0]).toEqual(network.delivered[1][0]);
  expect(network.gaps[3]).toEqual([]);
});

test('links with long, random delays and no loss carry each payload less than twice on average', () => {
  const copies = [1, 2, 3, 4, 5].map((seed) => {
    const network = new Network({ seed, delayTicks: 60 });
    for (let seq = 1; seq <= 10; seq += 1) network.member(0).broadcast(new Uint8Array(20_000));
    network.until(() => network.correct.every((id) => network.delivered[id][0].length === 10));
    return network.bytesSent / (3 * 10 * 20_000);
  });
  expect(copies.reduce((sum, each) => sum + each) / copies.length).toBeLessThan(2);
});
