import { expect, test } from 'vitest';
import { thresholdsOf, UnanimousCommittee } from '../../../src/base/committee/thresholds.ts';
import { read, tree } from '../../kit/tree.ts';
import { ATTACKS } from './attacks.ts';

/** Protocols that no unanimous group runs: agreements with their coins, the broadcaster, and the record of a cluster. */
const NEVER_UNANIMOUS = /^src\/(protocol\/(agreement|subset|coin|bls|broadcaster)|node\/record)\//;

/** The other files that may read f or `quorums`, and how often. New code must use `thresholdsOf`. */
const READERS = {
  // These define the numbers, hash them or show them.
  'base/committee/committee.ts': 2,
  'base/committee/thresholds.ts': 2,
  'group/join.ts': 1,
  'group/member/definition.ts': 4,
  'group/settings-record.ts': 7,
  'node/calls/status.ts': 1,
  'node/running-epoch.ts': 1,
  // Timing only. Their f is the number of members that may be absent.
  'group/links/peer-link.ts': 1,
  'group/links/uplink.ts': 1,
  // Shards, which `mayLackPayloads` switches off.
  'base/codec/coded-codec.ts': 1,
  'protocol/broadcast/coded.ts': 1,
  'protocol/member/coding.ts': 1,
  'protocol/stream/early-shards.ts': 1,
  // The end of an epoch, the room for it, and signed checkpoints. A group has none of these.
  'node/cosignings.ts': 2,
  'node/engine/backlog/limits.ts': 2,
  'protocol/member/closing.ts': 2,
  'protocol/member/ending.ts': 1,
  'protocol/stream/boundary.ts': 1,
  'protocol/stream/stream-end.ts': 1,
};

/** Counts the accesses to a property `f` or `quorums`, also by destructuring. */
function readsIn(source) {
  const code = source.replace(/\/\*[\s\S]*?\*\/|\/\/ .*/g, '');
  return (
    code.match(/\.(f|quorums)\b|\['(f|quorums)'\]|[{,]\s*(f|quorums)\b[^{}()]*\}(?=:| =|\) =>)/g)?.length ?? 0
  );
}

test('the search finds each way to read f', () => {
  const ways = [
    'c.f + 1',
    "c['f']",
    'const { n, f: most } = c',
    '({ f }: Committee)',
    '({ quorums }) => 1',
    'c.quorums.adopt',
  ];
  expect(ways.map(readsIn)).toEqual(ways.map(() => 1));
  expect(readsIn('c.first; // c.f')).toBe(0);
});

test('the code of groups reads f and the quorums only through the table', () => {
  const counts = tree('src')
    .filter((path) => /^src\/(base|protocol|node|group)\/.*\.ts$/.test(path) && !NEVER_UNANIMOUS.test(path))
    .map((path) => [path.slice('src/'.length), readsIn(read(path))]);
  expect(counts.map(([path]) => path)).toEqual(expect.arrayContaining(Object.keys(READERS)));
  expect(counts.filter(([path, count]) => count > (READERS[path] ?? 0))).toEqual([]);
});

test('the engine never asks for the mode', () => {
  const engine = tree('src').filter((path) => /^src\/(protocol|node)\/.*\.ts$/.test(path));
  expect(engine.filter((path) => /Unanimous|\.unanimous/.test(read(path)))).toEqual([]);
});

test('each entry has a negative control, unless no promise rests on it', () => {
  const controlled = ATTACKS.flatMap(({ controls }) => controls.flatMap(Object.keys));
  const entries = Object.keys(thresholdsOf(new UnanimousCommittee(3)));
  expect(entries.filter((name) => !controlled.includes(name))).toEqual([
    // A wrong value of this one causes only waiting.
    'absent',
    // Groups do not run the classic form.
    'classicEchoesToReady',
    // With fewer holders than `keysToUnseal`, no sealed answer opens.
    'entriesToOpen',
    // Without `hasEarlyResults` nobody promises.
    'promisesToFix',
    // A call with other terms would wait instead of failing.
    'dissentersToFail',
    // It changes only when marks are sent.
    'awaitsProposals',
  ]);
});
