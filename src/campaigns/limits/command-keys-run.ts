/** One seeded run in which members use more idempotency keys than their machine's window holds, retry old ones, and restart. */

import { at } from '../../base/assert.ts';
import { Prng } from '../../base/prng.ts';
import { createTestCluster } from '../../clusters/lab/testing/cluster.ts';
import { KEYS_MAX } from '../../clusters/machine/executor/state/key-memory.ts';
import { replicate } from '../../clusters/member/replicate.ts';

const STEPS = 60;
/** Only these members submit, so that each uses many keys. */
const CALLERS = 2;

/** Each command gets the next number, so a result shows whether a retry has run again. */
const COUNTER = {
  initial: () => ({ count: 0 }),
  apply: (state: { count: number }): number => ++state.count,
};

/** A retry must get its first result however old its key is, and all members must count alike. */
export async function runCommandKeys({ seed }: { readonly seed: number }): Promise<{ violations: string[] }> {
  const prng = new Prng(seed);
  const cluster = await createTestCluster({ seed, ordered: true });
  const machines = await Promise.all(cluster.nodes.map((node) => replicate(node, COUNTER)));
  /** For each caller: the result of each key. */
  const remembered = Array.from({ length: CALLERS }, () => new Map<string, number>());
  const violations: string[] = [];
  let count = 0;
  for (let step = 0; step < STEPS && violations.length === 0; step += 1) {
    const caller = prng.below(CALLERS);
    const keys = at(remembered, caller);
    const idempotencyKey = `key ${prng.below(Math.min(2 * KEYS_MAX, STEPS))}`;
    if (!keys.has(idempotencyKey)) keys.set(idempotencyKey, ++count);
    const result = await at(machines, caller).submit(null, { idempotencyKey });
    if (result !== keys.get(idempotencyKey))
      violations.push(`once: "${idempotencyKey}" gives ${result}, not ${keys.get(idempotencyKey)}`);
    if (!prng.chance(1, 8)) continue;
    const id = prng.below(machines.length);
    await cluster.run(prng.pick([0, 3_000]));
    cluster.crash(id);
    cluster.restart(id);
    machines[id] = await replicate(cluster.node(id), COUNTER);
  }
  for (const [id, machine] of machines.entries()) {
    await machine.sync();
    if (machine.state?.count !== count)
      violations.push(`divergence: member ${id} has counted ${machine.state?.count}, not ${count}`);
  }
  await cluster.close();
  return { violations };
}
