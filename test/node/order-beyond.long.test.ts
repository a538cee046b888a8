import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { NodeOptions } from '../../src/clusters/host/options/api.ts';
import type { StateMachine } from '../../src/clusters/machine/executor/rules/rules.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { errorOf, TestCluster, until } from '../kit/node.ts';

const LONG = 'x'.repeat(900_000);
const COUNTING: StateMachine<{ total: number }, { by: number; text: string }, number> = {
  initial: () => ({ total: 0 }),
  apply(state, { by }) {
    state.total += by;
    return state.total;
  },
};

test('a member that was away for longer than the others keep messages resumes the total order, and its replicated state, with them', async () => {
  const stage = new TestCluster({ ordered: true });
  const options = (index: number): Partial<NodeOptions> => ({
    dataDir: join(stage.folder, `data-${index}`),
    retention: { bytes: 8_388_608, laggardBytes: 0 },
  });
  const nodes = await stage.startAll(options);
  const [first, , , away] = nodes;
  if (away === undefined) throw new Error('there are four');
  const counters = await Promise.all(nodes.map((node) => replicate(node, COUNTING)));
  const [counter] = counters;
  await counter?.submit({ by: 1, text: '' });
  await counters[3]?.sync();
  await counters[3]?.close();
  await away.close();

  for (let i = 0; i < 24; i += 1) await counter?.submit({ by: 1, text: LONG });
  const others = nodes.slice(0, 3);
  // Nodes look every ten seconds for what they can drop.
  await until(() => others.every((node) => node.status().storage.first > 8), 30_000);

  const back = await stage.start(3, options(3));
  const behind = await replicate(back, COUNTING);
  await until(() => (back.status().order?.first ?? 0) > 20, 40_000);
  expect(await counter?.submit({ by: 1, text: '' })).toBe(26);
  await until(() => behind.state.total === 26, 20_000);
  expect(await behind.submit({ by: 1, text: '' })).toBe(27);
  expect(await errorOf(() => back.ordered({ from: 'o0' }).next())).toMatchObject({ code: 'ERR_RETENTION' });
  const place = (await first.broadcast('after', { waitFor: 'ordered' })).seq;
  await until(() => back.status().order?.ordered === first.status().order?.ordered);
  const ref = { sender: first.id, seq: place };
  expect(back.inspect(ref)?.explain.match(/order is \d+/)).toEqual(
    first.inspect(ref)?.explain.match(/order is \d+/),
  );
});
