import { expect, test } from 'vitest';
import { moved, scene } from '../../../kit/epochs.ts';
import { errorOf, until } from '../../../kit/node.ts';

test('a drained member changes its epoch like the others, and stays drained until it is resumed', async () => {
  const { stage, nodes } = await scene();
  const [p0, p1] = nodes;
  await p1.drain();

  await p0.changeEpoch(moved(stage));
  await until(() => nodes.every((node) => node.epochs().epoch === 2));

  expect(p1.state).toBe('draining');
  expect(await errorOf(() => p1.broadcast('too late'))).toMatchObject({ code: 'ERR_CLOSED', definite: true });
  p1.resume();
  const sent = await p1.broadcast('again');
  await sent.delivered();
});
