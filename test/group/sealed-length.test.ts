// What the others see of a sealed answer before its question closes.
import { expect, test } from 'vitest';
import { ASK_MARKER, isOfAsk } from '../../src/group/ask/ask-runner.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { decodeAsk } from '../../src/protocol/ask/codec.ts';
import { asking, common } from './asking.ts';

test.each([
  [3_000, 1_024],
  [1_024, 768],
])('with `payloadBytes` of %i, every sealed answer has %i bytes', async (payloadBytes, bytes) => {
  const world = new GroupWorld(2, 1);
  const members = await world.startAll({ unanimous: true, payloadBytes });
  const values = ['', 'x'.repeat(bytes - 2)];
  const calls = members.map((member, at) =>
    asking(member, 'a', { sealed: true, schema: undefined, value: values[at] }),
  );
  expect(Object.values((await common(world, calls)).answers)).toEqual(values);

  const { node, plan } = members[0].parts;
  const lengths = [];
  async function read() {
    for await (const { payload } of node.deliveries()) {
      const decoded =
        isOfAsk(payload) && decodeAsk(payload.subarray(ASK_MARKER.length), plan.cluster.committee);
      if (decoded.message?.type === 'sealed' && lengths.push(decoded.message.text.length) === 2) return;
    }
  }
  await world.wait(read());
  expect(lengths).toEqual([bytes, bytes]);
});
