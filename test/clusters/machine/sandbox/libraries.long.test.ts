import { expect, test } from 'vitest';
import { loadRulesNow } from '../../../../src/clusters/machine/sandbox/load.ts';
import { alone } from '../../../kit/executor.ts';
import { bundledFileOf, callOf, NO_STATE, rulesIn } from '../../../kit/sandbox.ts';

test('an exception names its line in the source, also if a library or `tx` has thrown it', () => {
  const source = `import * as v from 'valibot';
    interface Command { readonly kind: string }
    export default {
      transact(tx: any, { kind }: Command) {
        if (kind === 'own') throw new Error('mine');
        if (kind === 'library') v.parse(v.number(), kind);
        tx.put(['a'], 0.5);
      },
    };`;
  const { order } = alone(rulesIn(loadRulesNow(bundledFileOf(source))));
  const lines = ['own', 'library', 'tx'].map(
    (kind) => /\(rules\.ts:(\d+):\d+\)$/.exec(order.submit({ kind }).error.message)?.[1],
  );
  expect(lines).toEqual(['5', '6', '7']);
});

test('zod checks commands, and is prepared once and not for each of them', () => {
  const source = `import { z } from 'zod';
    const pay = z.object({ kind: z.literal('pay'), to: z.object({ name: z.string().min(1) }), amount: z.int() });
    const command = z.discriminatedUnion('kind', [pay, z.object({ kind: z.literal('close') })]);
    export default { command, transact: (tx, { amount }) => amount };`;
  const rules = rulesIn(loadRulesNow(bundledFileOf(source)));
  const pay = (name: string) => rules.execute(callOf({ kind: 'pay', to: { name }, amount: 5 }), NO_STATE);
  expect(pay('')).toMatchObject({ ending: 'invalid', message: expect.stringContaining('command.to.name: ') });
  expect(pay('ann').output).toBe('5');
  expect(pay('ann').fuel).toBeLessThan(16_384);
});
