import { expect, onTestFinished, test, vi } from 'vitest';
import { LogPipe } from '../../../../src/clusters/host/logging/log-pipe.ts';
import { until } from '../../../kit/until.ts';

/** A log whose reader takes `room` bytes, and then fails with `code`. */
function logWith(room, code = 'EAGAIN') {
  const chunks = [];
  const reader = { room, text: () => Buffer.concat(chunks).toString() };
  const pipe = new LogPipe((bytes) => {
    if (reader.room === 0) throw Object.assign(new Error(code), { code });
    chunks.push(bytes.subarray(0, reader.room));
    reader.room -= chunks.at(-1).length;
    return chunks.at(-1).length;
  });
  const write = (line) => pipe.write(`${line}\n`, (count) => write(`dropped ${count}`));
  return { reader, pipe, write };
}

test('lines are written at once, and wait in order while the pipe is full', async () => {
  const { reader, write } = logWith(7);
  write('one');
  expect(reader.text()).toBe('one\n');
  write('Zoë');
  write('three');
  reader.room = 100;
  await until('all is written', () => reader.text() === 'one\nZoë\nthree\n');
});

test('beyond 4 MiB whole lines are dropped, and their number takes their place', () => {
  const { reader, pipe, write } = logWith(0);
  for (const letter of 'abcdefg') write(letter.repeat(2 ** 20));
  pipe.finish(1);
  reader.room = Number.POSITIVE_INFINITY;
  pipe.finish(60_000);
  write('later');
  expect(
    reader
      .text()
      .split('\n')
      .map((line) => (line.length === 2 ** 20 ? line[0] : line)),
  ).toEqual([...'abcd', 'dropped 3', 'later', '']);
});

test('nothing is kept for a reader that has closed the pipe', () => {
  const { reader, write } = logWith(0, 'EPIPE');
  write('lost');
  reader.room = 100;
  write('read');
  expect(reader.text()).toBe('read\n');
});

test.each([
  ['keeps reading gets every line', { lines: 4, readsForMs: 60_000 }, [4, 8_000]],
  ['is too slow gets the longest wait', { lines: 100, readsForMs: 60_000 }, [5, 10_000]],
  ['stops is given up', { lines: 100, readsForMs: 2_000 }, [1, 5_000]],
])('at the exit, a reader that %s', (_, { lines, readsForMs }, expected) => {
  const { reader, pipe, write } = logWith(1);
  let nowMs = 0;
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  vi.spyOn(Atomics, 'wait').mockImplementation((_cells, _index, _value, ms) => {
    nowMs += ms;
    if (nowMs % 2_000 === 0 && nowMs <= readsForMs) reader.room += 'line\n'.length;
  });
  for (let count = 0; count < lines; count += 1) write('line');
  pipe.finish(1_000, 10_000);
  expect([reader.text().match(/\n/g).length, nowMs]).toEqual(expected);
  reader.room = Number.POSITIVE_INFINITY;
});
