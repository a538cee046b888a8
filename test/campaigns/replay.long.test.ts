import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { FRAME_KIND, isOfMember, TAG } from '../../src/base/codec/frame.ts';
import { runGroupReplay } from '../../src/campaigns/replay/group-run.ts';
import { runReplay } from '../../src/campaigns/replay/run.ts';
import { PACKET_KIND, PACKET_VERSION } from '../../src/group/links/packet.ts';
import { FULL_SIZE, variants } from '../kit/runs.ts';
import { findSeed } from '../kit/search.mjs';
import { loadPatched } from './patched.ts';
import { REPLAY_MUTANTS } from './replay-mutants.ts';

const SOURCE = new URL('../../src/', import.meta.url);
const CALM = {
  hasShortLogs: false,
  missesChanges: false,
  hasCopies: false,
  fetchesHistory: false,
  isHurried: false,
};
/** Together these plans make every kind of message occur. */
const SAMPLE = [
  { ...CALM, n: 4, changes: 'all', acts: ['record', 'replace'], fetchesHistory: true },
  { ...CALM, n: 4, changes: 'quorum', acts: ['deploy', 'replace'], hasCopies: true },
  { ...CALM, n: 4, changes: 'quorum', acts: ['absence'], hasShortLogs: true },
  { ...CALM, n: 7, changes: 'quorum', acts: [] },
];
/** How many seeds may be needed until chance has produced the rarer kinds, or exposed a bug. */
const SEEDS = 24;

/** The topics of the channels that the source opens, in the files that `isWanted` accepts. */
function topicsIn(isWanted) {
  const texts = readdirSync(SOURCE, { recursive: true })
    .filter((path) => path.endsWith('.ts') && isWanted(path))
    .map((path) => readFileSync(new URL(path, SOURCE), 'utf8'));
  const opened = /(?:[cC]hannels|[cC]osignings)\.open\(\s*['`]([a-z-]+\/?)/g;
  return texts.flatMap((text) => [...text.matchAll(opened)].map(([, topic]) => topic));
}

/** The beginnings of the names of kinds that the source defines for clusters. */
function definedKinds() {
  const topics = topicsIn((path) => !/^(lab|clusters.lab|campaigns|group)/.test(path));
  expect(topics).toContain('change');
  const routes = { messages: 'stream', agreement: 'agreement', channel: 'channel' };
  const frames = Object.keys(FRAME_KIND).filter((name) => isOfMember(FRAME_KIND[name]));
  return [
    ...Object.keys(TAG).map((tag) => `stream: ${tag}`),
    ...frames.map((name) => routes[name] ?? `frame ${name}:`),
    ...topics.map((topic) => `channel ${topic}:`),
    ...['channel pieces/:', 'ordered: reserved', 'mark:', 'question:', 'answer:'],
  ];
}

test('all promises hold beside a liar that replays every kind of message in every way', async () => {
  const ways = [
    'from another epoch',
    'under another topic',
    'with an exchanged field',
    'signed again',
    'two copies',
  ];
  const wanted = [...definedKinds(), ...ways.map((way) => `lie: ${way}`)];
  const [occurred, done] = [new Set(), new Set()];
  // An empty message only announces a channel.
  const isDone = (name) => [...done].some((one) => one.startsWith(name) && !one.endsWith('empty'));
  const lacking = () => [
    ...wanted.filter((name) => !isDone(name)),
    ...[...occurred].filter((kind) => !done.has(kind)),
  ];
  for (let seed = 0; seed < SEEDS && lacking().length > 0; seed += 1) {
    const { violations, replays, seen } = await runReplay({ ...SAMPLE[seed % SAMPLE.length], seed });
    expect(violations, `seed ${seed}`).toEqual([]);
    for (const kind of Object.keys(replays)) occurred.add(kind);
    for (const [name, count] of Object.entries({ ...replays, ...seen })) if (count > 0) done.add(name);
  }
  expect(lacking()).toEqual([]);
});

test('all promises of a group hold beside a liar that also owns the relay', async () => {
  const topics = topicsIn((path) => path.startsWith('group'));
  expect(topics).toContain('group');
  let lacking = [];
  await findSeed({ hint: 2, budget: SEEDS }, async (seed) => {
    const { violations, replays, seen } = await runGroupReplay({ seed, n: 4, hasCopies: true });
    expect(violations, `seed ${seed}`).toEqual([]);
    const kinds = [
      ...Object.keys(replays),
      ...Object.values(PACKET_KIND).map((kind) => `packet: ${PACKET_VERSION} ${kind}`),
    ];
    lacking = [
      ...kinds.filter((kind) => !(replays[kind] > 0)),
      ...topics.filter((topic) => !kinds.some((kind) => kind.startsWith(`channel ${topic}:`))),
      ...(seen['lie: from another epoch'] > 0 ? [] : ['lie: from another epoch']),
    ];
    return lacking.length === 0;
  });
  expect(lacking).toEqual([]);
});

// CI runs the samples above in place of these.
describe('drawn plans', { skip: !FULL_SIZE }, () => {
  test.each([1, 2, 3, 4])('all promises hold with seed %i', async (seed) => {
    expect((await runReplay({ seed })).violations).toEqual([]);
    expect((await runGroupReplay({ seed })).violations).toEqual([]);
  });

  test('the same options give the same run', async () => {
    const options = { ...SAMPLE[1], acts: ['deploy'], seed: 1 };
    expect(await runReplay(options)).toEqual(await runReplay(options));
  });
});

test.each(variants(REPLAY_MUTANTS))('the liar finds out that $name', async (mutant) => {
  const entry = `campaigns/replay/${mutant.isOfGroups ? 'group-run' : 'run'}.js`;
  const patched = await loadPatched(entry, [mutant, ...(mutant.also ?? [])], onTestFinished);
  const run = patched.runGroupReplay ?? patched.runReplay;
  const plan = { ...CALM, n: 4, changes: 'quorum', acts: mutant.acts, patienceMs: 10_000 };
  let violations = [];
  for (let seed = 1; seed <= SEEDS && !mutant.checker.test(violations[0] ?? ''); seed += 1)
    ({ violations } = await run({ ...plan, seed }));
  expect(violations[0]).toMatch(mutant.checker);
});
