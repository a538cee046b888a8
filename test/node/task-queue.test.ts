import { expect, test } from 'vitest';
import { deferred } from '../../src/node/promises/deferred.ts';
import { TaskQueue } from '../../src/node/promises/task-queue.ts';

test('a task begins once the one before it has ended', async () => {
  const [queue, begun, held, events] = [new TaskQueue(), deferred(), deferred(), []];
  const first = queue.run(() => {
    begun.resolve();
    return held.promise;
  });
  void queue.run(() => events.push('second'));
  await begun.promise;
  events.push('first');
  held.resolve(7);
  await queue.idle;
  expect([await first, events]).toEqual([7, ['first', 'second']]);
});

test('a failure goes to its caller and to `onError`, and later tasks run after that', async () => {
  const [queue, events] = [new TaskQueue(), []];
  const fail = () => {
    throw new Error('no room');
  };
  const failed = queue.run(fail, (error) => events.push(error.message));
  void queue.run(() => events.push('next'));
  void queue.run(fail);
  await queue.idle;
  expect(events).toEqual(['no room', 'next']);
  await expect(failed).rejects.toThrow('no room');
});
