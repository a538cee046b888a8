import { expect, test } from 'vitest';
import { verifyReceipt } from '../../src/verify.ts';
import { VirtualEpochs } from '../epochs/virtual-kit.ts';

const texts = (count: number, tag = 'm') => Array.from({ length: count }, (_, i) => `${tag}${i}`);

/** Verifies the receipt of a member offline, with the definition that is in force. */
async function verified(stage: VirtualEpochs, name: string, index: number, payload: string) {
  const { text } = await stage.settle(stage.node(name).receipt(index));
  return verifyReceipt(text, { cluster: JSON.stringify(stage.cluster), payload });
}

test('one tree runs through a change of epoch and a loss of power everywhere', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  await stage.order('p0', texts(300));
  await stage.propose();
  await stage.ready();
  expect(await verified(stage, 'p1', 7, 'm6')).toMatchObject({ epoch: 2, leaf: 6 });
  expect(await stage.settle(stage.node('p1').record.endOf(1))).toMatchObject({ size: 300, ordered: 300 });
  await stage.order('p2', ['late']);
  for (const name of stage.names) stage.kill(name);
  await stage.run();
  expect(await verified(stage, 'p2', 301, 'late')).toMatchObject({ epoch: 2, leaf: 300 });
  expect(stage.names.flatMap((name) => stage.node(name).evidence())).toEqual([]);
});
