import { execFileSync } from 'node:child_process';
import { getEventListeners } from 'node:events';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { onAbort } from '../../src/base/signal.ts';

test('a signal gets one listener for all, and none once all are gone', () => {
  const { signal } = new AbortController();
  const releases = Array.from({ length: 100 }, () => onAbort(signal, () => expect.fail('it did not fire')));
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  for (const release of releases) {
    release();
    release();
  }
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test('listeners are called once, in order, except those that were removed, also by an earlier listener', () => {
  const controller = new AbortController();
  const called: string[] = [];
  const note = (name: string) => (): void => void called.push(name);
  onAbort(controller.signal, note('a'));
  onAbort(controller.signal, note('gone'))();
  onAbort(controller.signal, () => {
    called.push('b');
    releaseLast();
  });
  const releaseLast = onAbort(controller.signal, note('last'));
  controller.abort();
  controller.abort();
  releaseLast();
  expect(called).toEqual(['a', 'b']);
});

test('a listener can be added after all others were removed', () => {
  const controller = new AbortController();
  onAbort(controller.signal, () => expect.fail('it was taken back'))();
  let called = 0;
  onAbort(controller.signal, () => {
    called += 1;
  });
  controller.abort();
  expect(called).toBe(1);
});

test('a removed listener is freed without a full garbage collection', () => {
  const script = fileURLToPath(new URL('listener-churn.mjs', import.meta.url));
  const promoted = execFileSync(process.execPath, ['--expose-gc', script], { encoding: 'utf8' });
  expect(Number.parseFloat(promoted)).toBeLessThan(0.05);
});
