import { describe, expect, test } from 'vitest';
import { nativeCrypto } from '../../src/host/signatures/signature.ts';
import { auditWith } from '../../src/proof/audit.ts';
import { policyOf } from '../../src/proof/epochs.ts';
import { forkDocument, judgeFork, parseFork } from '../../src/proof/fork.ts';
import { audit, ForkError } from '../../src/verify.ts';
import {
  fetchFrom,
  firstEpoch,
  flipped,
  namesOf,
  nextEpoch,
  SampleRecord,
  textOf,
  verdict,
} from '../kit/proof.ts';
import { FULL_SIZE, runs } from '../kit/runs.ts';

const first = firstEpoch();
const second = nextEpoch(first, { add: ['vandelay'], without: ['acme'] });
const payloadOf = (leaf) => (leaf === 300 ? 'long '.repeat(4_000) : `message ${leaf}`);
const record = new SampleRecord(600, payloadOf);
const handover = record.handover(second, 400, namesOf(first));
const whole = record.files(record.checkpoint(second), [first, second], [handover]);
const upTo = (size, sample = record, signers = undefined) =>
  sample.files(sample.checkpoint(first, size, signers), [first]);
const run = (files, options = {}) =>
  auditWith(nativeCrypto, { fetch: fetchFrom(files), digest: first.digest, ...options });
const without = (...paths) => new Map([...whole].filter(([path]) => !paths.includes(path)));

test('an audit follows the epochs from one digest, and reads every entry and payload', async () => {
  const progress = [];
  const report = await audit({
    fetch: fetchFrom(whole),
    digest: first.digest,
    onProgress: ({ checked }) => progress.push(checked),
  });
  expect(report).toMatchObject({ size: 600, epoch: 2, entries: 600, payloads: 600, seen: { epoch: 2 } });
  expect(progress).toEqual([256, 512, 600]);
  for (const trust of [{ digest: second.digest }, { digest: undefined, cluster: textOf(second) }])
    expect((await run(whole, trust)).epochs.epochs).toHaveLength(1);
  expect(await verdict(() => run(whole, { digest: new Uint8Array(32) }))).toBe('other-record');
});

test('it passes at the sizes where tiles fill, each extending the one before', async () => {
  const sizes = [0, 1, 255, 256, 257, 512, ...(FULL_SIZE ? [65_535, 65_536, 65_537] : [])];
  const sample = new SampleRecord(sizes.at(-1));
  let [last, before] = [undefined, 0];
  for (const size of sizes) {
    const report = await run(upTo(size, sample), { last, onlyNew: true });
    expect(report).toMatchObject({ size, entries: size - before, payloads: size - before });
    [last, before] = [JSON.parse(JSON.stringify(report.seen)), size];
  }
});

test('a full file stands in for a partial one that was deleted', async () => {
  const files = new Map([
    ...upTo(512),
    ...[...upTo(300)].filter(([path]) => !/^(tile\/(0|entries)|payloads)\//.test(path)),
  ]);
  expect(await run(files)).toMatchObject({ size: 300, payloads: 300 });
});

test.each([...whole.keys()].filter((path) => /^(tile|payloads)\//.test(path)))(
  'damage in %s is noticed',
  async (path) => {
    const bytes = whole.get(path);
    const places = Array.from(
      { length: runs(4) },
      (_, i) => bytes.length - 1 - Math.floor((i * bytes.length) / 4.5),
    );
    const changes = [
      ...places.map((at) => flipped(bytes, at)),
      ...(FULL_SIZE ? [bytes.subarray(0, -1), Buffer.concat([bytes, Buffer.of(0)])] : []),
    ];
    for (const changed of changes)
      await expect(run(new Map([...whole, [path, changed]]))).rejects.toMatchObject({
        reason: 'damaged',
        message: expect.stringContaining(path),
      });
  },
);

test('payloads may be missing, and nothing else', async () => {
  expect(await run(without('payloads/000', 'payloads/long/300'))).toMatchObject({
    entries: 600,
    payloads: 343,
  });
  for (const path of [
    'record.json',
    'checkpoint',
    'tile/0/001',
    'tile/1/000.p/2',
    'tile/entries/000',
    'epochs/1/handover.json',
    'epochs/2/cluster.json',
  ])
    expect([path, await verdict(() => run(without(path)))]).toEqual([path, 'missing']);
});

test('a source cannot take back entries or epochs that were seen', async () => {
  expect(await verdict(async () => run(upTo(299), { last: (await run(upTo(300))).seen }))).toBe(
    'rolled-back',
  );
  // Old keys sign beyond their end, and the source hides the epoch that would show it.
  const { seen } = await run(whole);
  expect(await verdict(() => run(upTo(600), { last: seen }))).toBe('rolled-back');
  expect(await verdict(() => run(record.files(record.checkpoint(first), [first, second], [handover])))).toBe(
    'beyond-epoch',
  );
});

test('an audit stops at its signal', async () => {
  await expect(run(whole, { signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ERR_ABORTED' });
});

describe('a fork', () => {
  const forked = new SampleRecord(600, (leaf) => (leaf === 7 ? 'rewritten' : payloadOf(leaf)));
  const authors = (evidence) =>
    judgeFork(nativeCrypto, parseFork(JSON.stringify(evidence)), policyOf(first)).authors;

  test.each([300, 600])('at size %i names those who signed both', async (size) => {
    const { seen } = await run(upTo(300));
    const error = await run(upTo(size, forked, ['globex', 'initech', 'umbrella']), { last: seen }).catch(
      (thrown) => thrown,
    );
    expect(error).toBeInstanceOf(ForkError);
    expect(error.accused).toEqual(['globex', 'initech']);
    expect(authors(error.evidence)).toEqual(['globex', 'initech']);
  });

  test.each([
    [['acme', 'globex', 'initech'], ['umbrella'], [], ['umbrella']],
    [['acme', 'globex', 'initech'], ['acme', 'umbrella'], ['acme'], ['umbrella']],
    [['acme', 'globex'], ['umbrella'], [], []],
    [['acme', 'globex', 'initech'], ['acme', 'globex', 'umbrella'], ['acme', 'globex'], []],
  ])('of %j against %j has the authors %j and the dissenters %j', (these, those, both, dissenters) => {
    const checkpoints = [record.checkpoint(first, 9, these), forked.checkpoint(first, 9, those)];
    for (const pair of [checkpoints, checkpoints.toReversed()]) {
      const fork = parseFork(JSON.stringify(forkDocument({ checkpoints: pair })));
      expect(judgeFork(nativeCrypto, fork, policyOf(first))).toEqual({ authors: both, dissenters });
    }
  });

  test('cannot be made up from checkpoints that agree', async () => {
    const { seen } = await run(upTo(300));
    const { evidence } = await run(upTo(600, forked), { last: seen }).catch((thrown) => thrown);
    const [small, large, otherSmall] = [upTo(300), upTo(600), upTo(300, forked)].map((files) =>
      String(files.get('checkpoint')),
    );
    const madeUp = [
      { checkpoints: [small, small], prefix: undefined },
      { checkpoints: [small, large], prefix: undefined },
      { checkpoints: [large, small], prefix: undefined },
      { checkpoints: [small, large] },
      { checkpoints: [otherSmall, evidence.checkpoints[1]] },
      { checkpoints: [small, small], prefix: { root: evidence.prefix.root, proof: [] } },
    ];
    for (const change of madeUp) expect(verdict(() => authors({ ...evidence, ...change }))).toBe('malformed');
  });

  test('from what an epoch handed over is noticed at the first audit', async () => {
    expect(
      await verdict(() => run(forked.files(forked.checkpoint(second), [first, second], [handover]))),
    ).toBe('fork');
  });
});
