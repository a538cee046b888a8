import { expect, test } from 'vitest';
import { parseHandover } from '../../../../src/proof/handover.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

test('a member that joins begins at the handover, cosigns, and gives receipts for the time before it', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  await stage.order('p3', ['one', 'two', 'three']);
  await stage.replace('p3', 'q');
  expect(stage.node('q').status()).toMatchObject({ order: { ordered: 3, first: 4 }, record: { size: 3 } });

  // Without p2 no checkpoint has a quorum unless q signs.
  await stage.until(() => stage.names.every(stage.hasChain, stage));
  stage.kill('p2');
  await stage.order('q', ['four']);
  expect(await stage.verified('q', 4)).toMatchObject({ index: 4, from: 'q', epoch: 2 });
  expect(await stage.verified('q', 2)).toMatchObject({ index: 2, from: 'p3', seq: 2 });
  expect(parseHandover(stage.node('q').chain()[0].handover)).toMatchObject({ size: 3, ordered: 3 });

  const messages = await stage.settle(stage.node('q').recorded(2, { limit: 2 }));
  expect(
    messages.map(({ index, senderName, payload }) => `${index} ${senderName} ${Buffer.from(payload)}`),
  ).toEqual(['2 p3 two', '3 p3 three']);
  await expect(stage.node('q').recorded(5)).rejects.toMatchObject({ code: 'ERR_NOT_FOUND' });
  await expect(stage.node('q').recorded(1.5)).rejects.toMatchObject({ code: 'ERR_USAGE' });
  await expect(stage.node('q').recorded(1, { limit: 0 })).rejects.toMatchObject({ code: 'ERR_USAGE' });
});

test('a record that begins in a later epoch says at which index, also to a member that joins with it', async () => {
  const stage = new VirtualEpochs(4, { record: false });
  await stage.run();
  await stage.order('p0', ['one', 'two']);
  await stage.until(() => stage.node('p0').recordKeys().length === 4);
  await stage.replace('p3', 'q', undefined, {
    cards: [stage.card('q')],
    recordKeys: stage.node('p0').recordKeys(),
  });
  await stage.order('p1', ['three']);
  expect(await stage.verified('q', 3)).toMatchObject({ index: 3, leaf: 0, from: 'p1' });
  await expect(stage.node('q').receipt(2)).rejects.toMatchObject({ code: 'ERR_NOT_FOUND' });
});

test('a member does not begin before f+1 have signed where its epoch begins', async () => {
  const stage = new VirtualEpochs(4, { record: false });
  await stage.run();
  await stage.order('p0', ['one']);
  let isMute = true;
  for (const name of ['p1', 'p2']) stage.bendAnswers(name, (part) => (isMute ? undefined : part));
  await stage.propose({ cards: [stage.card('q', false)], without: ['p3'] });
  stage.start('q');
  await stage.ready(['p0', 'p1', 'p2']);
  await stage.pass(7_000);
  expect(stage.node('q')).toBeUndefined();
  isMute = false;
  await stage.until(() => stage.node('q') !== undefined);
  expect(stage.node('q').status().order).toMatchObject({ ordered: 1, first: 2 });
});
