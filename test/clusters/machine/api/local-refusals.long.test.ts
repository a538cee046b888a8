import { expect, test } from 'vitest';
import { Refusal } from '../../../../src/clusters/machine/executor/model/refusal.ts';
import { problemOfRules } from '../../../../src/clusters/server/http/machine-access.ts';
import { alone } from '../../../kit/executor.ts';
import { Scene } from '../../../kit/scene.ts';

/** Like rules with a logger, which reads the clock only where it is switched on. */
const sum = (isLogging) => ({
  transact(tx, amount) {
    if (isLogging) Date.now();
    tx.put(['sum'], (tx.get(['sum']) ?? 0) + amount);
  },
});

const recurse = () => recurse() + 1;
const schemaOf = (validate) => ({ command: { '~standard': { validate } }, transact() {} });
const refusing = (call) => ({
  transact() {
    try {
      call();
    } catch {}
    throw new Refusal('mine');
  },
});

test.each([
  ['the guard', sum(true), true],
  ['the guard, caught', refusing(() => Date.now()), true],
  ['the guard in a schema', schemaOf(() => Date.now()), true],
  ['the stack', { transact: recurse }, true],
  ['the stack in a schema', schemaOf(recurse), true],
  ['the stack in a plain object', { initial: () => 0, apply: recurse }, true],
  ['the rules', refusing(() => 0), false],
  ['an exception', { transact: () => null.field }, false],
])('whether a refusal by %s needs confirmation', (_, rules, expected) => {
  const { order, member } = alone(rules);
  expect([order.submit(1).accepted, member.of('leaf')[0].mayBeLocal]).toEqual([false, expected]);
});

test.each([[[3]], [[2, 3]]])(
  'a command that the guard refuses only at %j is not said to have had no effect, nor is its repetition',
  async (logging) => {
    const scene = await Scene.open();
    await scene.replicate(scene.ids, (id) => sum(logging.includes(id)));
    const submit = () => scene.machines[3].submit(10, { idempotencyKey: 'key' }).catch((error) => error);
    const errors = await scene.settle(Promise.all([submit(), submit()]));
    expect(errors).toMatchObject(Array(2).fill({ code: 'ERR_DIVERGED', definite: false }));
  },
);

test('a refusal by the guard is definite once a quorum has it too, and only then', async () => {
  const scene = await Scene.open();
  await scene.replicate([0, 1], sum(true));
  const unconfirmed = await scene.submit(0, 10).catch((error) => error);
  expect(unconfirmed).toMatchObject({ name: 'Refusal', code: 'exception', definite: false });
  expect(problemOfRules(unconfirmed)).toMatchObject({ code: 'ERR_REFUSED', definite: false });
  await scene.replicate([2], sum(true));
  await expect(scene.submit(0, 10)).rejects.toMatchObject({ code: 'exception', definite: true });
});

test('nor is a command that the rules refuse because the guard has refused that of another member here', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, (id) => ({
    transact(tx, step) {
      if (step === 'open' && id === 3) Date.now();
      if (step === 'use' && tx.get(['open']) === undefined) throw new Refusal('closed');
      tx.put([step], true);
    },
  }));
  await scene.submit(0, 'open');
  await expect(scene.submit(3, 'use')).rejects.toMatchObject({ code: 'ERR_DIVERGED', definite: false });
});

test('refusals need no quorum again once one has confirmed the objection of the guard', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, {
    transact(_, readsClock) {
      if (readsClock) Date.now();
      throw new Refusal('mine');
    },
  });
  await expect(scene.submit(0, true)).rejects.toMatchObject({ code: 'exception', definite: true });
  await scene.settle(Promise.all(scene.machines.slice(1).map((machine) => machine.close())));
  await expect(scene.submit(0, false)).rejects.toMatchObject({ code: 'mine', definite: true });
});
