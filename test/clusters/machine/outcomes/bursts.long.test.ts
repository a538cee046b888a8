import { expect, onTestFinished, test, vi } from 'vitest';
import { Cosigning } from '../../../../src/node/record/cosigning.ts';
import { verifyOutcome } from '../../../../src/verify.ts';
import { bank, Scene } from '../../../kit/scene.ts';

const pay = (machine, count: number) =>
  Promise.all(Array.from({ length: count }, (_, i) => machine.submit({ to: `${i}`, amount: 1 })));

test('members have the same outcome log after bursts of commands, through seals and a crash', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, bank());
  for (let round = 0; round < 6; round += 1) {
    await scene.settle(Promise.all(scene.machines.map((machine, id) => pay(machine, 30 + 70 * id))));
    if (round % 2 === 0) await scene.settle(scene.machines[3].prove(['balance', '0']));
  }
  scene.servers[1].kill('before', true);
  await scene.start([1]);
  await scene.replicate([1], bank());
  await scene.settle(pay(scene.machines[1], 600));
  await scene.certified(scene.ids);
  expect(scene.ids.map((id) => scene.status(id).divergence)).toEqual(Array(4).fill(undefined));
});

test('a receipt for a command within a burst does not wait for a seal', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, bank());
  const [machine] = scene.machines;
  for (let round = 0; round < 2; round += 1) {
    const command = { to: 'ann', amount: 1 };
    const [outcome] = await scene.settle(
      Promise.all([machine.submitWithReceipt(command), pay(machine, 99)]),
      900,
    );
    expect(verifyOutcome(outcome.receipt, { ...scene.trust, command, result: 1 }).index).toBe(outcome.index);
    await scene.settle(pay(machine, 100));
    expect(await scene.settle(machine.receipt(machine.index, { position: 0 }), 900)).toContain('tlog-proof');
  }
});

test('every member offers its outcome log for cosigning once after each burst', async () => {
  const scene = await Scene.open();
  const offer = vi.spyOn(Cosigning.prototype, 'offer');
  onTestFinished(() => offer.mockRestore());
  await scene.replicate(scene.ids, bank());
  for (let round = 0; round < 8; round += 1) await scene.settle(pay(scene.machines[2], 100));
  await scene.certified(scene.ids);
  const sizes = offer.mock.calls.flatMap(([size], i) =>
    offer.mock.contexts[i].origin.includes('/state/') ? size : [],
  );
  expect(sizes.filter((size) => size >= 100)).toHaveLength(4 * 8);
});
