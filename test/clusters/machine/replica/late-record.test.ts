import { expect, onTestFinished, test } from 'vitest';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { verifyOutcome } from '../../../../src/verify.ts';
import { bank } from '../../../kit/scene.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

test('members whose machines notice a new record at different times still take each other’s signatures', async () => {
  const stage = new VirtualEpochs(4, { record: false });
  onTestFinished(() => {
    for (const name of stage.names) stage.kill(name);
  });
  await stage.run();
  const machines = [];
  for (const name of stage.names) {
    // Each notices with a timer of its own. That of p0 runs five times as slowly, so it signs for the old origin meanwhile.
    const { clock } = stage.node(name).ports;
    const { every } = clock;
    clock.every = (ms, run) => every(name === 'p0' ? 5 * ms : ms, run);
    machines.push(await stage.settle(replicate(stage.node(name), bank())));
    clock.every = every;
  }
  const command = { to: 'ann', amount: 1 };
  await stage.settle(machines[0].submit(command));
  await stage.pass(3_000);
  await stage.propose({ cards: stage.names.map((name) => stage.card(name)) });
  await stage.ready();
  await stage.pass(2_000);
  stage.kill('p3');
  const trust = { cluster: serializeClusterDefinition(stage.cluster), machine: 'state' };
  for (const machine of machines.slice(0, 3)) {
    const { receipt } = await stage.settle(machine.submitWithReceipt(command), 10_000);
    expect(verifyOutcome(receipt, { ...trust, command, result: 1 }).epoch).toBe(2);
  }
});
