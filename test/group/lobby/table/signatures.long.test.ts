// The signatures of the next sitting count when they are delivered.
import { expect, onTestFinished, test, vi } from 'vitest';
import { readDeliveredSignatures } from '../../../../src/group/lobby/table/delivered-signatures.ts';
import { encodeTableMessage } from '../../../../src/group/lobby/table/messages.ts';
import { GroupWorld } from '../../../../src/lab/virtual/group-world.ts';
import { allowReserved } from '../../../../src/node/calls/reserved.ts';
import { TotalOrder } from '../../../../src/protocol/order/total-order.ts';
import { Scene } from './scene.ts';

/** No member sends marks until the returned function is called. */
function stopOrder() {
  const spy = vi.spyOn(TotalOrder.prototype, 'awaits').mockReturnValue(undefined);
  const resume = () => spy.mockRestore();
  onTestFinished(resume);
  return resume;
}

test.each([2, 4, 7])(
  'a table of %i reaches its break although the order stops after the result',
  async (n) => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(n);
    await scene.ready(people);
    const tallies = people.map(({ group }) => group.tally);
    await scene.until(() => tallies.every(({ isOver }) => isOver));
    stopOrder();
    await scene.pass(1_000);
    expect(people.map(({ status }) => status.games)).toEqual(people.map(() => 1));
    scene.expectOneHistory();
    scene.expectNothingLogged();
  },
);

test("only a member's first signature is read ahead of the order", async () => {
  const world = new GroupWorld(4, 1);
  const [reader, signer] = await world.startAll();
  stopOrder();
  const read = [];
  void readDeliveredSignatures(reader.parts, (sender, { signature }) => read.push([sender, signature[0]]));
  for (const byte of [1, 2]) {
    const signature = new Uint8Array(64).fill(byte);
    void signer.parts.node.broadcast(allowReserved(encodeTableMessage({ kind: 'signed', signature })));
  }
  await world.pass(100);
  expect(read).toEqual([['p01', 1]]);
});
