import { getEventListeners } from 'node:events';
import { expect, test } from 'vitest';
import { Trigger } from '../../../../src/base/signal.ts';
import { Deadline } from '../../../../src/clusters/server/http/deadline.ts';
import { withSignal } from '../../../../src/node/calls/wait.ts';

const never = new Promise(() => undefined);

test('a deadline ends a wait when its time is over, or with the reason of another signal', async () => {
  const gone = new Trigger();
  await expect(withSignal(never, new Deadline([gone], 1).signal, 'it')).rejects.toMatchObject({
    code: 'ERR_TIMEOUT',
  });
  const waiting = withSignal(never, new Deadline([gone], 60_000).signal, 'it');
  gone.fire('gone');
  gone.fire('again');
  await expect(waiting).rejects.toMatchObject({ code: 'ERR_ABORTED', cause: 'gone' });
  expect(new Deadline([gone]).signal).toMatchObject({ aborted: true, reason: 'gone' });
});

test('all requests share one listener at the signal of the server, and leave none', () => {
  const { signal } = new AbortController();
  const deadlines = Array.from({ length: 100 }, () => new Deadline([signal]));
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  for (const deadline of deadlines) deadline.release();
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test('a listener that an earlier one removes is not called', () => {
  const trigger = new Trigger();
  const called = [];
  const [second, third] = [() => called.push(2), () => called.push(3)];
  trigger.addEventListener('abort', () => trigger.removeEventListener('abort', second));
  trigger.addEventListener('abort', second);
  trigger.addEventListener('abort', third);
  trigger.fire(undefined);
  expect(called).toEqual([3]);
});
