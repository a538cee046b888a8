// What one seed of the campaign decides: the committee, its limits, the network, the load and the lies.
import { faultyMax } from '../../../../src/protocols.ts';
import { TACTICS } from './liars.ts';

const SHARDED_BYTES = 70_000;
const KEEP_BYTES = 2 ** 24;
/** The work of a run grows with the square of its members. It has about so many votes. */
const VOTES = 800_000;

/** Some hardships need many draws to fall together. So most seeds fix those, and draw the rest. */
const STRESSES = {
  absences: (prng) => ({
    n: prng.pick([4, 5, 6, 7, 7, 8, 9, 10, 11, 12]),
    payloadBytes: prng.pick([64, 64, 500]),
    keepBytes: 4_096,
    share: prng.pick([0.05, 0.2]),
    senderCount: 1,
    // They outlast the brake, and overlap.
    stormMs: 30_000,
    outages: (correct) =>
      [0, 8_000, 15_000].map((fromMs) => ({
        fromMs,
        untilMs: fromMs + 6_000 + prng.below(9_000),
        cut: [prng.pick(correct.slice(0, -1))],
      })),
  }),
  distance: (prng) => ({
    n: prng.pick([4, 5]),
    liarCount: 0,
    share: 1,
    hasLong: false,
    senderCount: 1,
    stormMs: 8_000,
    farMs: prng.pick([150, 400]),
    nearMs: 1,
    queue: false,
    outages: () => [],
  }),
  partition: (prng) => ({
    n: prng.pick([7, 7, 8, 9]),
    liarCount: 2,
    lostPercent: 0,
    queue: false,
    stormMs: 8_000,
    payloadBytes: SHARDED_BYTES,
    share: 0.02,
    hasLong: false,
    nearMs: 1,
    farMs: 12,
    badPercent: 100,
    tellsAll: false,
    tactics: ['pose as slow', 'call messages gone'],
    outages: (correct, untilMs) => [{ fromMs: 0, untilMs, hub: prng.pick(correct) }],
  }),
  narrow: (prng) => ({
    n: prng.pick([4, 4, 5, 6, 7, 10]),
    share: 0.02,
    workShare: 0.1,
    lostPercent: prng.pick([0, 3]),
    nagMs: prng.pick([1, 7]),
    queue: { isShared: true, places: prng.pick([3, 10, 64]), bytesPerMs: prng.pick([125, 1_250]) },
  }),
  latecomer: () => ({
    n: 40,
    liarCount: 13,
    payloadBytes: SHARDED_BYTES,
    keepBytes: KEEP_BYTES,
    share: 0.02,
    hasLong: false,
    stormMs: 3_000,
    nearMs: 25,
    farMs: 25,
    queue: false,
    lostPercent: 0,
    jitterMs: 0,
    badPercent: 5,
    tellsAll: true,
    // It misses three windows of them.
    lyingCount: 480,
    outages: (correct, untilMs) => [{ fromMs: 600, untilMs, cut: [correct[0]] }],
  }),
};

export function planOf(prng) {
  const stress = prng.pick([
    ...new Array(3).fill('none'),
    'absences',
    'absences',
    'distance',
    'distance',
    'partition',
    'partition',
    'latecomer',
    'narrow',
    'narrow',
  ]);
  const fixed = STRESSES[stress]?.(prng) ?? {};
  const { n = prng.pick(prng.chance(1, 6) ? [16, 22, 31, 40] : [4, 4, 4, 5, 6, 7, 7, 7, 8, 9, 10, 11, 12]) } =
    fixed;
  const f = faultyMax(n);
  const {
    liarCount = prng.chance(4, 5) ? f : prng.below(f + 1),
    payloadBytes = n >= 7 && prng.chance(2, 3) ? SHARDED_BYTES : prng.pick([64, 2_000, 65_536]),
    stormMs = prng.pick([3_000, 8_000]),
    share = liarCount > 0 ? prng.pick([0.02, 0.5, 0.98]) : 1,
    workShare = 1,
    hasLong = prng.chance(1, 2),
    senderCount = prng.pick([1, 1, 3]),
    farMs = prng.pick([40, 150, 400]),
    nearMs = prng.pick([1, 12]),
    jitterMs = prng.pick([0, 0, 30]),
    lostPercent = prng.pick([0, 0, 3, 15]),
    badPercent = prng.pick([0, 10, 100]),
    tactics = Object.keys(TACTICS).filter(() => prng.chance(1, 3)),
    outages = (correct) => Array.from({ length: prng.below(4) }, () => outageOf(prng, correct, f, stormMs)),
    queue = prng.pick([
      false,
      { isShared: true, places: prng.pick([10, 64]), bytesPerMs: 100_000 },
      { isShared: false, places: prng.pick([8, 200]), bytesPerMs: prng.pick([1_250, 12_500]) },
    ]),
  } = fixed;
  const ids = shuffled(
    prng,
    Array.from({ length: n }, (_, id) => id),
  );
  const [liars, correct] = [ids.slice(0, liarCount), ids.slice(liarCount)];
  const drawnKeepBytes = prng.chance(1, 2)
    ? Math.max(4_096, 8 * payloadBytes) * prng.pick([1, 1, 3])
    : KEEP_BYTES;
  const count = workShare * (VOTES / n ** 2) * (hasLong ? Math.min(1, 1_000 / payloadBytes + 0.03) : 1);
  const far = correct.slice(0, 1 + prng.below(f));
  return {
    stress,
    options: { n, f, payloadBytes, keepBytes: fixed.keepBytes ?? drawnKeepBytes },
    liars,
    correct,
    /** Outages end, and correct members stop sending, after this time. Losses, queues and lies go on. */
    stormMs,
    senders: correct.slice(-senderCount),
    /** How many messages the correct senders, and the first liar, send in that time. */
    correctCount: Math.ceil(share * count),
    lyingCount: fixed.lyingCount ?? Math.min(600, Math.ceil(0.6 * (1 - share) * count)),
    lengths: hasLong
      ? [0, ...new Array(prng.pick([2, 30])).fill(32), Math.floor(payloadBytes / 3), payloadBytes]
      : [32],
    /** By member, how far it is from the others. */
    distancesMs: ids.map((_, id) => (far.includes(id) ? farMs : nearMs)),
    jitterMs,
    lostPercent,
    queue,
    outages: outages(correct, stormMs),
    tactics,
    /** At this interval the liars ask each correct member for a message again, or never. */
    nagMs: fixed.nagMs,
    /** The correct members that the liars treat differently. */
    favoured: shuffled(prng, correct).slice(0, prng.pick([1, 1, f, n - 2 * f])),
    /** The horizon that liars report to those. */
    falseHorizon: prng.pick([20, 20, 2 ** 40]),
    /** Of a hundred messages of the first liar, how many have shards that do not decode. */
    badPercent,
    /** Whether every correct member gets them, or just enough for a quorum. */
    tellsAll: fixed.tellsAll ?? prng.chance(1, 4),
  };
}

/** Some correct members are cut off, or all of them reach only one. */
function outageOf(prng, correct, f, stormMs) {
  const fromMs = prng.pick([0, prng.below(stormMs)]);
  const untilMs = prng.pick([stormMs, fromMs + prng.below(stormMs - fromMs)]);
  if (prng.chance(1, 3)) return { fromMs, untilMs, hub: prng.pick(correct) };
  return { fromMs, untilMs, cut: shuffled(prng, correct).slice(0, prng.pick([1, 1, f, f + 1])) };
}

function shuffled(prng, items) {
  const left = [...items];
  return items.map(() => left.splice(prng.below(left.length), 1)[0]);
}
