import { toHex } from '../../base/bytes.ts';
import type { AgreeingNode } from '../../node/calls/agreement.ts';
import type { World } from '../epochs/member.ts';
import type { Waits } from './waits.ts';

type Agreeing = Pick<AgreeingNode, 'agree'>;

/**
 * Lets the members agree on a bit or on a value, and checks the decisions. All correct members propose the same bit, and
 * the liars' nodes the other one.
 */
export async function agreeOnce(
  { prng, auditor, cluster }: World,
  waits: Waits,
  correct: readonly Agreeing[],
  liars: readonly Agreeing[],
): Promise<void> {
  const topic = `topic ${cluster.nowMs}`;
  const bit = prng.chance(1, 3) ? undefined : prng.below(2);
  const propose = async (node: Agreeing, lies: boolean): Promise<string> =>
    bit === undefined
      ? toHex((await node.agree(topic, prng.bytes(4))).value)
      : String((await node.agree(topic, lies === (bit === 0))).value);
  for (const node of liars) propose(node, true).catch(() => undefined);
  const decided = await waits.result(
    'an agreement',
    Promise.all(correct.map((node) => propose(node, false))),
  );
  if (decided?.some((value) => value !== String(bit ?? decided[0])))
    auditor.report(`agreement: "${topic}" is decided as ${decided.join(', ')}`);
}
