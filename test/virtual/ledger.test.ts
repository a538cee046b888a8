import { expect, test } from 'vitest';
import { runLedger } from '../../src/virtual/index.ts';

test('a ledger with a liar, failing disks, a change of epoch and a joiner repeats byte for byte', async () => {
  const first = await runLedger({ seed: 1 });
  expect(first.violations).toEqual([]);
  expect(Object.keys(first.seen)).toEqual(expect.arrayContaining(['epoch.begun', 'state fetched']));
  expect(await runLedger({ seed: 1 })).toEqual(first);
});
