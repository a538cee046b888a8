// Whatever is done to a file, it is refused with a reason, or proves exactly what the original does.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { QuorumcastError } from '../../src/base/quorumcast-error.ts';
import { visible } from '../../src/base/visible.ts';
import { nativeCrypto as crypto } from '../../src/host/signatures/signature.ts';
import { formatCheckpoint, parseCheckpoint, verifyCheckpoint } from '../../src/proof/checkpoint.ts';
import { decodeEntry, encodeEntry } from '../../src/proof/entry.ts';
import { EpochChain, parseDefinition, policyOf } from '../../src/proof/epochs.ts';
import { forkDocument, judgeFork, parseFork } from '../../src/proof/fork.ts';
import { parseHandover } from '../../src/proof/handover.ts';
import { decodePayloads, encodePayloads } from '../../src/proof/layout.ts';
import { PROOF_BYTES_MAX } from '../../src/proof/lines.ts';
import { formatPolicy, parsePolicy } from '../../src/proof/policy.ts';
import { decodeBundle, encodeBundle } from '../../src/proof/tile.ts';
import { verifyReceiptWith } from '../../src/proof/verify-receipt.ts';
import { firstEpoch, namesOf, nextEpoch, SampleRecord, textOf } from '../kit/proof.ts';
import { runs } from '../kit/runs.ts';

const first = firstEpoch();
const second = nextEpoch(first);
const policy = policyOf(first);
const epochs = new EpochChain(crypto, first);
const record = new SampleRecord(12);
const checkpoint = record.checkpoint(first);
const receipt = record.receipt(5, checkpoint);
const handover = record.handover(second, 9, namesOf(first));

function followed(next, end) {
  const chain = new EpochChain(crypto, first);
  chain.add(parseDefinition(crypto, next), parseHandover(end));
  return chain.epochs;
}

/** For each kind: a right file, and what is believed after reading one. */
const FILES = {
  receipt: [receipt, (bytes) => ({ ...verifyReceiptWith(crypto, bytes, { epochs }), text: '' })],
  checkpoint: [
    formatCheckpoint(checkpoint),
    (bytes) => {
      const read = parseCheckpoint(bytes);
      return [verifyCheckpoint(crypto, read, policy), read.size, read.root];
    },
  ],
  // The quorum is what the user trusts, and has no checksum.
  policy: [formatPolicy(crypto, policy), (bytes) => ({ ...parsePolicy(crypto, bytes), quorum: 0 })],
  handover: [handover, (bytes) => followed(textOf(second), bytes)],
  definition: [textOf(second), (bytes) => followed(bytes, handover)],
  fork: [
    JSON.stringify(
      forkDocument({ checkpoints: [checkpoint, new SampleRecord(12, String).checkpoint(first)] }),
    ),
    // A spoilt line hides its author, and must never name another.
    (bytes) =>
      Object.values(judgeFork(crypto, parseFork(bytes), policy))
        .flat()
        .includes('umbrella'),
  ],
};

const TOKENS = [
  '\n',
  '\r',
  ' ',
  '=',
  '0',
  '9',
  '-1',
  '1e3',
  '\u2014 ',
  '> ',
  '#',
  '"',
  'null',
  '[]',
  '{}',
  '\0',
  '\x1b[2J',
  '\ufeff',
  '\u202e',
  '9'.repeat(20),
  '"__proto__":',
];
const edit = fc.record({
  at: fc.double({ min: 0, max: 1, noNaN: true }).map((share) => (share * 7_919) % 1),
  removed: fc.constantFrom(0, 0, 1, 1, 2, 45, 10_000),
  inserted: fc.oneof(fc.constantFrom(...TOKENS), fc.uint8Array({ maxLength: 2 })),
  copied: fc.constantFrom(0, 0, 0, 45, 200),
});
const edits = fc.array(edit, { minLength: 1, maxLength: 3 });

const edited = (original, changes) =>
  changes.reduce((bytes, { at, removed, inserted, copied }) => {
    const place = Math.floor(at * bytes.length);
    return Buffer.concat([
      bytes.subarray(0, place + copied),
      Buffer.from(inserted),
      bytes.subarray(place + removed),
    ]);
  }, Buffer.from(original));

/** Returns whether the bytes were accepted. */
function check(read, bytes, truth) {
  let believed: unknown;
  try {
    believed = read(bytes);
  } catch (error) {
    if (!(error instanceof QuorumcastError)) throw error;
    expect(visible(error.message)).toBe(error.message);
    expect(error.message.length).toBeLessThan(1_000);
    return false;
  }
  expect(believed).toEqual(truth);
  return true;
}

test.each(Object.keys(FILES))('a %s with random edits', (kind) => {
  const [text, read] = FILES[kind];
  const truth = read(Buffer.from(text));
  fc.assert(
    fc.property(edits, (changes) => void check(read, edited(text, changes), truth)),
    { numRuns: runs(400) },
  );
});

test.each(['receipt', 'checkpoint', 'policy'])('a %s that is cut off anywhere', (kind) => {
  const [text, read] = FILES[kind];
  const [bytes, truth] = [Buffer.from(text), read(text)];
  const step = Math.ceil(bytes.length / runs(bytes.length));
  for (let length = bytes.length - 2; length >= 0; length -= step)
    expect(check(read, bytes.subarray(0, length), truth)).toBe(false);
});

test('the longest files of one repeated piece are refused at once', () => {
  const beginnings = [
    '',
    'c2sp.org/tlog-proof@v1\nextra ',
    receipt.slice(0, receipt.indexOf('\u2014')),
    `${FILES.policy[0].split('\n')[0]}\n`,
  ];
  const pieces = [' ', 'A', '> ', 'A\n', '[', ' #', '-- a/', '\u2014 a AAAAAAA=\n'].slice(0, runs(8));
  const start = process.cpuUsage();
  for (const [, read] of Object.values(FILES))
    for (const beginning of beginnings)
      for (const piece of pieces)
        expect(
          check(
            read,
            beginning + piece.repeat((PROOF_BYTES_MAX - beginning.length) / piece.length),
            undefined,
          ),
        ).toBe(false);
  // A parser that takes quadratic time needs more than this for a single file.
  expect(process.cpuUsage(start).user / 1e6).toBeLessThan(20);
});

test.each([
  ['entry', record.entries[0], decodeEntry, encodeEntry],
  ['bundle', encodeBundle(record.entries), (bytes) => decodeBundle(bytes, 12), encodeBundle],
  [
    'bundle of payloads',
    encodePayloads([record.payloads[0], 'long', 'absent', Buffer.alloc(0)]),
    (bytes) => decodePayloads(bytes, 4),
    encodePayloads,
  ],
])('an edited %s is refused, or is the one encoding of what was read', (_, original, decode, encode) => {
  const isCanonical = (changes) => {
    const bytes = edited(original, changes);
    const decoded = decode(bytes);
    return !decoded.ok || bytes.equals(encode(decoded.value));
  };
  expect(decode(original).ok).toBe(true);
  fc.assert(fc.property(edits, isCanonical), { numRuns: runs(2_000) });
});
