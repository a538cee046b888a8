import { expect, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { QuorumcastError } from '../../../../src/base/quorumcast-error.ts';
import { PendingCalls } from '../../../../src/clusters/machine/apply/calls.ts';
import { alone } from '../../../kit/executor.ts';

const PASSED_OVER = new QuorumcastError('ERR_RETENTION', 'passed over', { definite: false });

/** A command writes so many times, or runs out of stack if that is negative. */
const EXPENSIVE = {
  transact(tx, writes) {
    if (writes < 0) throw new RangeError('Maximum call stack size exceeded');
    for (let i = 0; i < writes; i += 1) tx.put([i], 0);
  },
};

/** The calls of p0 and its machine. The test decides which of the messages that were sent reach the machine. */
function caller() {
  const { order, member } = alone(EXPENSIVE);
  order.revise();
  const prng = new Prng(1);
  const sent = [];
  let nowMs = 0;
  const calls = new PendingCalls({
    order: { send: async (payloads) => void sent.push(...payloads) },
    clock: { driven: {}, nowMs: () => nowMs },
    random: (length) => prng.bytes(length),
    payloadBytes: () => 65_536,
    encoder: () => (member.machine.isPaused ? undefined : member.machine),
  });
  const take = (payload) => {
    for (const step of order.send('p0', payload))
      if (step.mayBeLocal) calls.doubt({});
      else if (step.kind === 'outcome') calls.answer(step.id, step.position, { ...step, entry: {} });
      else if (step.kind === 'put-off') calls.putOff(step.id, step.position);
      else if (step.kind === 'sync' && member.machine.isPaused) calls.putOff(step.id, 0);
      else if (step.kind === 'sync') calls.synced(step.id, 0);
  };
  return {
    calls,
    sent,
    submit: (writes, count) =>
      Array.from({ length: count }, () =>
        calls.add(member.machine.prepare(writes, undefined), undefined).then(
          () => 'applied',
          (error) => error,
        ),
      ),
    /** Applies what has been sent. */
    async apply() {
      await Promise.resolve();
      calls.release();
      for (const payload of sent.splice(0)) take(payload);
    },
    pass(ms) {
      nowMs += ms;
    },
    resume: () => take(member.machine.resumeMessage(1 << 20)),
  };
}

test('calls that were passed over settle although they fill the window', async () => {
  const { calls, sent, submit, apply, resume } = caller();
  submit(20_000, 2);
  const results = submit(0, 600);
  await apply();
  resume();
  calls.release();
  expect(sent.splice(0)).toHaveLength(1);
  calls.passedOver(PASSED_OVER);
  for (let round = 0; round < 4; round += 1) await apply();
  expect(calls.count).toBe(0);
  expect(await Promise.all(results)).toEqual([
    ...Array(256).fill(PASSED_OVER),
    ...Array(344).fill('applied'),
  ]);
});

test('they also settle if the member is paused again before the `sync` that settles them', async () => {
  const { calls, sent, submit, apply, resume } = caller();
  const lost = submit(0, 300);
  await Promise.resolve();
  sent.length = 0;
  const later = submit(20_000, 3);
  await Promise.resolve();
  calls.passedOver(PASSED_OVER);
  await apply();
  resume();
  for (let round = 0; round < 2; round += 1) await apply();
  expect(calls.count).toBe(0);
  expect(new Set(await Promise.all(lost))).toEqual(new Set([PASSED_OVER]));
  expect(await Promise.all(later)).toEqual(['applied', 'applied', 'applied']);
});

test('a call that only this member may have put off is not said to have had no effect', async () => {
  const { calls, submit, apply } = caller();
  const [, , putOff] = submit(20_000, 3);
  await apply();
  const [unsent] = submit(0, 1);
  calls.rejectAll(new QuorumcastError('ERR_DIVERGED', 'diverged'));
  expect([(await putOff).definite, (await unsent).definite]).toEqual([false, true]);
});

test('what a stack overflow has put off is sent again only when the others have confirmed the overflow', async () => {
  const { calls, sent, submit, apply, resume } = caller();
  submit(-1, 5);
  const [putOff] = submit(0, 1);
  await apply();
  resume();
  calls.release();
  expect(sent).toEqual([]);
  calls.confirm(() => true);
  await apply();
  expect(await putOff).toBe('applied');
});

test.each([
  ['the confirmation never comes', (calls) => calls.confirm(() => false), 'ERR_TIMEOUT'],
  ['the member fetches a state', (calls) => calls.passedOver(PASSED_OVER), 'ERR_RETENTION'],
])('what a stack overflow has put off is not sent again if %s', async (_, happen, code) => {
  const { calls, sent, submit, apply, pass, resume } = caller();
  submit(-1, 5);
  const [putOff] = submit(0, 1);
  await apply();
  resume();
  pass(10_000);
  happen(calls);
  calls.release();
  expect(sent).toEqual([]);
  expect(await putOff).toMatchObject({ code, definite: false });
});
