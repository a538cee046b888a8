import { expect, test } from 'vitest';
import { LagMonitor } from '../../src/node/lag-monitor.ts';

/** What is said after one look a second, each with what two streams have here and what they lack. */
function told(...looks: readonly (readonly [here: number, behind: number])[]): readonly string[] {
  const lag = new LagMonitor();
  looks.forEach(([here, behind], second) => {
    const streams = [
      { base: 1 + here, behind },
      { base: 1, behind: 0 },
    ];
    lag.sample(streams, 60_000 + second * 1_000);
  });
  return lag.reasons;
}

test('a member is late if it lacks what the others had two seconds ago', () => {
  expect(told()).toEqual([]);
  expect(told([0, 5_000], [0, 5_000]), 'it has just begun').toEqual([]);
  expect(told([0, 50], [100, 50], [200, 50], [300, 50]), 'that much is on its way').toEqual([]);
  expect(told([0, 3], [0, 3], [0, 3]), 'however little it is').toEqual([
    '3 instances behind the others, and not catching up',
  ]);
});

test('the report says whether the gap has closed over the last five seconds', () => {
  expect(told([0, 900], [300, 700], [600, 500])).toEqual([
    '500 instances behind the others, and 200 fewer every second: 2.5 s to go',
  ]);
  expect(told([0, 900], [10, 990], [20, 1_080])).toEqual([
    '1080 instances behind the others, and 90 more every second',
  ]);
  const before = Array.from({ length: 60 }, (_, second) => [second, 1_000 + second] as const);
  expect(told(...before, [60, 1_059], [61, 1_059], [62, 1_059], [63, 1_059], [64, 1_059])).toEqual([
    '1059 instances behind the others, and not catching up',
  ]);
});
