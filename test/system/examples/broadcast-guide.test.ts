import { execFile } from 'node:child_process';
import { posix } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { ROOT, read } from '../../kit/tree.ts';

const GUIDE = 'docs/guides/broadcast.md';

/** Runs the first program of a page, and returns the sorted lines that it prints. */
async function outputOf(page) {
  const [, program] = /```js\n(.*?)```/s.exec(read(page));
  const args = ['--input-type=module', '--eval', program];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: ROOT });
  return stdout.trim().split('\n').sort();
}

test('the liar of the README fails: all correct members deliver the same', async () => {
  expect(await outputOf('README.md')).toEqual([1, 2, 3].map((id) => `p${id} delivers retreat`));
});

test('the program of the guide prints what the guide shows', async () => {
  expect(await outputOf(GUIDE)).toEqual(
    read(GUIDE)
      .match(/^p\d delivers .*$/gm)
      .sort(),
  );
});

test('the steps of the broadcast link to the lines that define them', () => {
  const links = [...read(GUIDE).matchAll(/\[`(#?\w+)`\]\((\S+)#L(\d+)\)/g)];
  expect(links).toHaveLength(9);
  for (const [, name, path, line] of links) {
    const lines = read(posix.join(posix.dirname(GUIDE), path)).split('\n');
    const definition = lines.findIndex((text) => new RegExp(`^(  |abbrev )${name}\\b`).test(text)) + 1;
    expect(Number(line), `the line of ${name} in ${GUIDE}`).toBe(definition);
  }
});
