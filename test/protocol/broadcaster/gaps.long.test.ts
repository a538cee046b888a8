// What is kept for a member that lags, and what happens beyond that.
import { expect, test } from 'vitest';
import { Network, numbered } from './network.ts';
import { statusOf } from './wire.ts';

/** Each message takes 64 bytes of those that are kept, so 64 are within the horizon. */
const SMALL = { payloadBytes: 60, keepBytes: 4_096 };
const SIZES = [1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => ({ n: 3 * f + more, f })));
const textOf = (seq) => `m${seq}`;
const lastOf = (network, id) => Number.parseInt(network.delivered[id][0].at(-1) ?? '0', 10);

/** Member 0 sends its messages up to `last`, and all that are not cut off deliver them. */
function spreadUpTo(network, last) {
  for (let seq = lastOf(network, 0) + 1; seq <= last; seq += 1)
    network.member(0).broadcast(textOf(seq).padEnd(60));
  network.until(() => network.correct.every((id) => network.cutOff.has(id) || lastOf(network, id) === last));
}

test.each(SIZES)(
  'f members that lag miss just what exceeds keepBytes, although f others then fall silent (n = $n)',
  ({ n, f }) => {
    const network = new Network({ n, f, ...SMALL });
    const late = network.correct.slice(-f);
    network.cutOff = new Set(late);
    spreadUpTo(network, 200);
    network.cutOff = new Set(network.correct.slice(1, 1 + f));
    network.until(() => late.every((id) => lastOf(network, id) === 200), 100);
    for (const id of late) {
      expect(network.gaps[id]).toEqual([{ sender: 0, fromSeq: 1, nextSeq: 137 }]);
      expect(network.delivered[id][0]).toEqual(numbered(137, 200, textOf));
    }
  },
);

test.each([1, 2, 3])('%i liars cannot cause a gap while the message is within keepBytes', (f) => {
  const network = new Network({ n: 3 * f + 1, f, ...SMALL });
  const late = 3 * f;
  network.cutOff.add(late);
  spreadUpTo(network, 64);
  for (let liar = 1; liar <= f; liar += 1)
    for (const to of network.correct) if (to !== liar) network.tell(liar, to, [statusOf(0, 65, 65)]);
  network.pass(300);
  network.cutOff = new Set(network.correct.slice(1, 1 + f));
  network.until(() => lastOf(network, late) === 64, 100);
  expect([network.gaps[late], network.delivered[late][0].length]).toEqual([[], 64]);
});

test('members go on after another has skipped twice, with the help of liars who then fall silent', () => {
  const network = new Network({ n: 7, f: 2, ...SMALL });
  const others = (...ids) => new Set(network.correct.filter((id) => !ids.includes(id)));
  for (const last of [100, 200]) {
    network.cutOff = others(0, 1, 2, 5, 6);
    spreadUpTo(network, last);
    // Member 3 hears only members 0 and 1, and the liars.
    network.cutOff = others(0, 1, 3, 5, 6);
    network.until(() => lastOf(network, 3) === last);
  }
  expect(network.gaps[3]).toHaveLength(2);
  network.cutOff = new Set([5, 6]);
  network.until(() => lastOf(network, 4) === 200, 100);
  expect(network.gaps[4]).toEqual([{ sender: 0, fromSeq: 1, nextSeq: 137 }]);
  spreadUpTo(network, 210);
});

test('a member stops delivering while too few report their horizons, and goes on once they do', () => {
  const network = new Network(SMALL);
  network.cutOff.add(3);
  const hidden = (message) =>
    message.body.kind === 'status' ? statusOf(message.sender, message.instance) : message;
  network.alter = (from, to, messages) => (from === 2 && to === 1 ? messages.map(hidden) : undefined);
  for (let seq = 1; seq <= 200; seq += 1) network.member(0).broadcast(textOf(seq).padEnd(60));
  network.pass(3_000);
  // That is `keepBytes`, two flights and one message.
  expect(lastOf(network, 1)).toBe(64 + 32 + 1);
  network.alter = undefined;
  network.until(() => lastOf(network, 1) === 200);
});

test('a member that returns to a busy sender gets nearly all that was still kept', () => {
  const network = new Network({ payloadBytes: 60, keepBytes: 64 * 2_000 });
  const pass = (ticks) => {
    for (let tick = 0; tick < ticks; tick += 1) {
      for (let count = 0; count < 8; count += 1) network.member(0).broadcast('m'.padEnd(60));
      network.pass(1);
    }
  };
  network.cutOff.add(3);
  pass(800);
  const dropped = lastOf(network, 1) - 2_000;
  network.cutOff.clear();
  pass(60);
  expect(network.gaps[3]).toHaveLength(1);
  expect(network.gaps[3][0].nextSeq - dropped).toBeLessThan(300);
  expect(lastOf(network, 1) - lastOf(network, 3)).toBeLessThan(50);
});
