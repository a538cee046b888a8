import { expect, test } from 'vitest';
import { beganAt, begunAnewAt, continues } from '../../../../src/clusters/machine/beginning/lineage.ts';
import { Peers } from '../../../../src/clusters/machine/messaging/peers.ts';
import { Scene } from '../../../kit/scene.ts';

test('what a holder of base 5 concludes from two peers with another base', async () => {
  const scene = await Scene.open();
  const peers = new Peers(scene.node(0), 'state', '0.0.0', () => undefined);
  const others = [1, 2].map((id) => scene.impersonate(id, () => undefined));
  await scene.pass(200);
  const CASES = [
    // The base, what each peer says, whether the machine is a plain object, and the conclusion.
    [9, [undefined, undefined], true, { began: undefined, continues: true, stops: false }],
    [9, [undefined, undefined], false, { began: undefined, continues: false, stops: true }],
    [9, ['anew', 'anew'], true, { began: 'anew', continues: false, stops: true }],
    [9, ['anew', 'unknown'], true, { began: 'unknown', continues: false, stops: false }],
    [9, ['anew', undefined], true, { began: 'unknown', continues: false, stops: false }],
    [5, ['anew', 'anew'], false, { began: 'anew', continues: true, stops: false }],
    [3, [undefined, undefined], true, { began: undefined, continues: false, stops: false }],
    [3, ['anew', 'anew'], false, { began: 'anew', continues: false, stops: false }],
  ];
  for (const [base, said, mayBeImported, expected] of CASES) {
    for (const [at, began] of said.entries())
      others[at].send('p0', { kind: 'hello', runtime: '0.0.0', base, began });
    await scene.pass(100);
    const state = { base: 5, mayBeImported };
    expect({
      began: beganAt(base, peers, 1),
      continues: continues(state, base, peers, 1),
      stops: begunAnewAt(state, peers).length > 1,
    }).toEqual(expected);
  }
});
