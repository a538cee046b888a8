// The client's checks assume at first that new signatures are valid, and remember checkpoints. A liar must gain nothing by either.
import { expect, test } from 'vitest';
import { ProofChecks } from '../../../src/clusters/client/proof-checks.ts';
import { formatCheckpoint } from '../../../src/proof/checkpoint.ts';
import { EpochChain, newestEpoch } from '../../../src/proof/epochs.ts';
import { encodeSealEntry } from '../../../src/proof/outcome.ts';
import { formatReceipt, parseReceipt } from '../../../src/proof/receipt.ts';
import { verifySealWith } from '../../../src/proof/verify-outcome.ts';
import { firstEpoch, flipped, namesOf, nextEpoch, SampleRecord } from '../../kit/proof.ts';

const first = firstEpoch();
const log = new SampleRecord(0);
for (const index of [1, 2, 3])
  log.entries.push(encodeSealEntry({ index, root: new Uint8Array(32), version: 1, now: 5 }));
const origin = `${first.record.origin}/state/counter`;
const checkpoint = log.checkpoint({ record: { origin } }, 3, namesOf(first).slice(0, 3));
const RECEIPTS = [0, 1, 2].map((leaf) => log.receipt(leaf, checkpoint));

function client() {
  const checks = new ProofChecks();
  const epochs = new EpochChain(checks.crypto, first);
  let runs = 0;
  /** The checkpoints that the checks have parsed or recalled. */
  const seen = [];
  const verify = (receipt, chain = epochs) =>
    checks.run((crypto) => {
      runs += 1;
      const signersOf = (...given) => seen.push(given[0]) && crypto.signersOf(...given);
      return verifySealWith({ ...crypto, signersOf }, receipt, { epochs: chain, machine: 'counter' });
    });
  const clean = (receipt) => checks.clean(receipt, newestEpoch(epochs).policy);
  return { checks, verify, clean, seen, runs: () => runs };
}

function withLines(receipt, change) {
  const parts = parseReceipt(receipt);
  return formatReceipt({
    ...parts,
    checkpoint: { ...parts.checkpoint, signatures: change(parts.checkpoint.signatures) },
  });
}

test('receipts that arrive together share the verification of their checkpoint', async () => {
  const { verify, clean, seen, runs } = client();
  const seals = await Promise.all(RECEIPTS.map((receipt) => verify(receipt)));
  expect(seals.map(({ index, signers }) => [index, signers.length])).toEqual([
    [1, 3],
    [2, 3],
    [3, 3],
  ]);
  expect([runs(), seen.map((one) => 'signers' in one)]).toEqual([3, [false, true, true]]);
  expect(RECEIPTS.map(clean)).toEqual(RECEIPTS);
});

test.each([0, 1, 2, 3])(
  'a wrong signature in line %i is rejected each time, also after the right one',
  async (line) => {
    const { verify } = client();
    const forged = withLines(RECEIPTS[0], (lines) =>
      lines.with(line, { ...lines[line], signature: flipped(lines[line].signature, 20) }),
    );
    const results = await Promise.allSettled(
      [forged, forged, RECEIPTS[0], forged].map((receipt) => verify(receipt)),
    );
    expect(results.map(({ reason }) => reason?.reason)).toEqual([
      'bad-signature',
      'bad-signature',
      undefined,
      'bad-signature',
    ]);
  },
);

test('a signature line of any length is a wrong signature', async () => {
  const long = withLines(RECEIPTS[0], (lines) =>
    lines.with(0, { ...lines[0], signature: new Uint8Array(180_001) }),
  );
  await expect(client().verify(long)).rejects.toMatchObject({ reason: 'bad-signature' });
});

test('a known checkpoint vouches for no other entry, and for no other keys', async () => {
  const { checks, verify } = client();
  await verify(RECEIPTS[0]);
  const moved = RECEIPTS[0].replace('index 0', 'index 1');
  await expect(verify(moved)).rejects.toMatchObject({ reason: 'not-included' });
  const second = nextEpoch(first, { add: ['vandelay', 'wayne'], without: ['acme', 'globex'] });
  await expect(verify(RECEIPTS[0], new EpochChain(checks.crypto, second))).rejects.toMatchObject({
    reason: 'too-few-signatures',
  });
});

test('text and lines that a member adds are never remembered or returned', async () => {
  const { verify, clean } = client();
  const padded = withLines(RECEIPTS[0], (lines) => [
    ...lines,
    { ...lines[1], name: 'visit/example' },
    lines[1],
  ]);
  for (const receipt of [padded, padded, `Hello\n\n${RECEIPTS[0]}\nBye\n`, RECEIPTS[0], padded]) {
    await verify(receipt);
    expect(clean(receipt)).toBe(RECEIPTS[0]);
  }
});

test('a known checkpoint that follows a whole receipt does not take the place of its checkpoint', async () => {
  const { verify, clean } = client();
  const earlier = log.receipt(0, log.checkpoint({ record: { origin } }, 2, namesOf(first).slice(0, 3)));
  const spliced = `${earlier.replaceAll('\n\n', '\n')}\n${formatCheckpoint(checkpoint)}`;
  await verify(spliced);
  // The second checkpoint becomes known between the verification of the receipt and its cleaning.
  await verify(RECEIPTS[0]);
  expect(clean(spliced)).toBe(earlier);
});
