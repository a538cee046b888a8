import { expect, test } from 'vitest';
import { generate } from '../../../../examples/signing/generate.ts';
import { virtualParties } from './parties.ts';

const DUEL = { names: ['anna', 'ben'] };

// Members of 0.10.0 send no receipts, and a stored generation of that release has none.
test('a generation needs no receipts, so it runs with the messages of version 1', async () => {
  const { each } = await virtualParties(DUEL);
  const [topics] = await each(async (group) => {
    const labels = [];
    const noting =
      (send) =>
      (...call) =>
        labels.push(call.at(-1).idempotencyKey) && send(...call);
    const { broadcast, sendPrivate } = group;
    const noted = { ...group, broadcast: noting(broadcast), sendPrivate: noting(sendPrivate) };
    await generate(noted, { threshold: 2, async save() {} });
    return labels;
  });
  expect(topics).toEqual(['["round",1,"commit"]', '["round",1,"deal"]ben', '["round",1,"confirm"]']);
});

test('nobody gets the key while one holder is still saving its share', async () => {
  const { each } = await virtualParties(DUEL);
  const outcomes = await each((group, signal) => {
    const aborted = () => new Promise((resolve) => signal.addEventListener('abort', resolve));
    return generate(group, { threshold: 2, signal, save: group.name === 'anna' ? aborted : async () => {} });
  });
  expect(outcomes.map(({ name }) => name)).toEqual(['IncompleteError', 'IncompleteError']);
});
