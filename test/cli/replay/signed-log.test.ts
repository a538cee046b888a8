import { expect, test } from 'vitest';
import { SignedLog } from '../../../src/cli/record/replay/signed-log.ts';
import { BLOCK_ENTRIES, encodeBlock } from '../../../src/clusters/machine/outcomes/outcome-block.ts';
import { nativeCrypto } from '../../../src/host/signatures/signature.ts';
import { EpochChain } from '../../../src/proof/epochs.ts';
import { encodeSealEntry } from '../../../src/proof/outcome.ts';
import { formatReceipt } from '../../../src/proof/receipt.ts';
import { verifyOutcomeEntry } from '../../../src/proof/verify-outcome.ts';
import { firstEpoch, identity, namesOf } from '../../kit/proof.ts';
import { edgeOver, signedLog } from './signing.ts';

const definition = firstEpoch();
const epochs = new EpochChain(nativeCrypto, definition).verified;
const entryAt = (index: number, version = 1) =>
  encodeSealEntry({ index, root: new Uint8Array(32), version, now: 0 });

/** A signed log of `size` entries. `open` gives it with the receipt of the leaf `last`, and with these claims before that. */
function sample(size: number) {
  const entries = Array.from({ length: size }, (_, leaf) => entryAt(leaf));
  const log = signedLog(namesOf(definition).map(identity), `${definition.record.origin}/state/bank`, entries);
  const open = (last: number, claims = entries) => {
    const receipt = log.receiptAt(last);
    const block = async (until: number) => {
      const from = until - 1 - ((until - 1) % BLOCK_ENTRIES);
      return encodeBlock({ edge: edgeOver(claims.slice(0, from)), entries: claims.slice(from, until) });
    };
    return SignedLog.open({ receipt, block }, 'bank', epochs);
  };
  return { entries, open };
}

test('every entry before a seal gets a receipt, whatever the shape of the tree', async () => {
  for (const size of [1, 2, 7, 8, 13]) {
    const { entries, open } = sample(size);
    for (let last = 0; last < size; last += 1) {
      const log = await open(last);
      for (let leaf = 0; leaf <= last; leaf += 1)
        expect((await log.prove(edgeOver(entries.slice(0, leaf))))?.entry).toEqual(entries[leaf]);
    }
  }
});

test('a receipt that is built across blocks is one that a verifier takes', async () => {
  const { entries, open } = sample(2 * BLOCK_ENTRIES + 9);
  const log = await open(2 * BLOCK_ENTRIES + 3);
  for (const leaf of [5, BLOCK_ENTRIES]) {
    const receipt = formatReceipt(await log.prove(edgeOver(entries.slice(0, leaf))));
    expect(verifyOutcomeEntry(nativeCrypto, receipt, { epochs, machine: 'bank' }).index).toBe(leaf);
    expect(formatReceipt(await log.receiptAt(leaf))).toBe(receipt);
  }
});

test('nothing is proven after another beginning, or from a false claim', async () => {
  const { entries, open } = sample(10);
  const changed = entries.with(4, entryAt(4, 2));
  expect(await (await open(8)).prove(edgeOver(changed.slice(0, 6)))).toBeUndefined();
  expect(await (await open(8, changed)).prove(edgeOver(changed.slice(0, 8)))).toBeUndefined();

  const lying = await open(8, changed);
  expect(lying.contradicts(4, entries[4])).toBe(true);
  expect(await lying.prove(edgeOver(entries.slice(0, 4)))).toBeUndefined();
  expect(lying.contradicts(4, entries[4])).toBe(false);
  expect((await lying.prove(edgeOver(entries.slice(0, 8))))?.leaf).toBe(8);
});
