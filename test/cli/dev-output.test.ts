import { Writable } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { SourceWatch } from '../../src/cli/dev/source-watch.ts';
import { VoteWait } from '../../src/cli/dev/vote-wait.ts';
import { Terminal } from '../../src/cli/terminal.ts';

function screen() {
  const lines: string[] = [];
  const stdout = new Writable({
    write(chunk: Buffer, _encoding, done) {
      lines.push(chunk.toString('utf8').trimEnd());
      done();
    },
  });
  return { lines, terminal: new Terminal({ stdout, stderr: stdout, json: false, quiet: false, color: false }) };
}

test('a slow vote is reported only if something holds it up, or after a minute', async () => {
  const { lines, terminal } = screen();
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const wait = new VoteWait(terminal, [], new SourceWatch(), new AbortController().signal);
  now.mockReturnValue(6_000);
  await wait.pause([['switching to epoch 2'], ['it has enough votes: the nodes are signing it']]);
  expect(lines).toEqual([]);
  await wait.pause([['switching to epoch 2'], ['p0 is away']]);
  await wait.pause([['p0 is away']]);
  now.mockReturnValue(70_000);
  await wait.pause([[], ['switching to epoch 2']]);
  expect(lines).toEqual(['the new rules wait: p0 is away', 'the new rules wait: switching to epoch 2']);
});
