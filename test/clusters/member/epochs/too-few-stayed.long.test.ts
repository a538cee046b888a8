// The way out of a change that an earlier release has accepted, and that kept too few members.
import { expect, onTestFinished, test, vi } from 'vitest';
import { EpochManager } from '../../../../src/clusters/member/change/epoch-manager.ts';
import { replicate } from '../../../../src/index.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { elect } from '../../../kit/votes.ts';

const BANK = { name: 'bank', transact: (tx, amount) => tx.put(['balance'], amount) };

test.each([
  { n: 1, without: [] },
  { n: 4, without: ['p1', 'p2', 'p3'] },
])('three newcomers join the one that has stayed of $n, and get its state', async ({ n, without }) => {
  const started = vi.spyOn(EpochManager.prototype, 'ready');
  onTestFinished(() => started.mockRestore());
  const stage = new VirtualEpochs(n);
  await stage.run();
  const [bank] = await stage.settle(
    Promise.all(stage.names.map((name) => replicate(stage.node(name), BANK))),
  );
  await stage.settle(bank.submitWithReceipt(100));
  await stage.settle(Promise.all(stage.names.map((name) => stage.node(name).agree('refund', true))));
  const heirs = ['q0', 'q1', 'q2'];
  const next = stage.signed({ cards: heirs.map((name) => stage.card(name)), without, machines: ['bank'] });
  // A definition that comes from a peer is not checked, since its change has begun.
  await stage.settle(started.mock.contexts[0].accept(next, false));
  await stage.until(() => stage.node('p0').cluster.epoch === 2);
  for (const name of without) stage.kill(name);
  stage.definitions.push(next);

  await stage.run(heirs);
  await stage.order('q0', ['after']);
  await expect(stage.settle(stage.node('q1').agree('refund', false))).rejects.toMatchObject({
    code: 'ERR_RETENTION',
  });
  await elect(stage, { without: ['q2'] });
  const copy = await stage.settle(replicate(stage.node('q0'), BANK));
  expect(copy.get(['balance'])).toBe(100);
});
