import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { openLines } from '../../src/cli/input/lines.ts';
import { quorumcast, temporaryFolder } from '../kit/cli.ts';

const dir = temporaryFolder();

function file(name: string, bytes: string | Uint8Array): string {
  writeFileSync(join(dir, name), bytes);
  return join(dir, name);
}

async function linesOf(path: string, bytesMax = 1_000): Promise<string[]> {
  const lines = await openLines(path, bytesMax);
  const hex: string[] = [];
  try {
    for await (const line of lines) hex.push(Buffer.from(line).toString('latin1'));
  } finally {
    await lines.close();
  }
  return hex;
}

describe('the lines of a text', () => {
  test.each([
    ['', []],
    ['\n', ['']],
    ['one', ['one']],
    ['one\n\ntwo\n', ['one', '', 'two']],
    ['one\r\ntwo\r', ['one', 'two']],
    ['a\rb\n', ['a\rb']],
    // As some programs for the Mac end lines.
    ['one\r\rtwo\rthree\r', ['one', '', 'two', 'three']],
  ])('of %j are %j', async (text, lines) => {
    expect(await linesOf(file('text', text))).toEqual(lines);
  });

  test('are passed on as bytes, whether they are valid text or not', async () => {
    const bytes = Uint8Array.of(0xff, 0xc0, 0x01, 0x0a, 0xc3, 0x0a);
    expect(await linesOf(file('binary', bytes))).toEqual(['\xff\xc0\x01', '\xc3']);
  });

  test.each([
    ['with a byte order mark', Buffer.from('\ufeffone\r\ntwö\r\n')],
    ['in UTF-16', Buffer.from('\ufeffone\r\ntwö\r\n', 'utf16le')],
    ['in UTF-16, big end first', Buffer.from('\ufeffone\r\ntwö\r\n', 'utf16le').swap16()],
  ])('of a text %s are converted to UTF-8', async (_how, bytes) => {
    expect(await linesOf(file('marked', bytes))).toEqual(['one', 'tw\xc3\xb6']);
  });

  test.each([
    ['in UTF-16 without a mark', Buffer.from('one\ntwo\n', 'utf16le'), 'without a byte order mark'],
    ['in UTF-32', Buffer.of(0xff, 0xfe, 0, 0, 0x61, 0, 0, 0), 'UTF-32'],
    ['in UTF-16 and cut off', Buffer.from('\ufeffone', 'utf16le').subarray(0, 7), 'not valid UTF-16LE'],
    ['in UTF-16 with half a character', Buffer.from('\ufeffa\ud83db\n', 'utf16le'), 'not valid UTF-16LE'],
  ])('of a text %s are refused with the name of the file', async (_how, bytes, cause) => {
    await expect(linesOf(file('unread', bytes))).rejects.toMatchObject({
      code: 'ERR_USAGE',
      message: expect.stringMatching(`unread cannot be read: .*${cause}`),
    });
  });

  test('are found across the chunks in which a file is read', async () => {
    const lines = Array.from({ length: 5_000 }, (_, i) => `${i} ${'x'.repeat(i % 90)}`);
    expect(await linesOf(file('long', lines.join('\r\n')))).toEqual(lines);
  });

  test('are refused with the line number if one is too long for a message', async () => {
    expect(await linesOf(file('limit', `${'x'.repeat(10)}\r\n`), 10)).toEqual(['x'.repeat(10)]);
    for (const text of [`a\n${'x'.repeat(11)}\n`, `a\n${'x'.repeat(200_000)}`]) {
      await expect(linesOf(file('over', text), 10)).rejects.toMatchObject({
        code: 'ERR_USAGE',
        message: expect.stringMatching(/^line 2 of .*over is longer than 10 bytes/),
      });
    }
  });
});

describe('the demo checks its input before it starts any process', () => {
  const refused = async (args: readonly string[], first: RegExp, code: number): Promise<void> => {
    const result = await quorumcast(['demo', ...args], { cwd: dir });
    expect(result.stdout).toBe('');
    // Nothing was announced: no member was started.
    expect(result.stderr).toMatch(first);
    expect(result.stderr).toMatch(/\n {2}-> .+\n$/);
    expect(result.code).toBe(code);
  };

  test('refuses a missing file, and a folder in place of a file', async () => {
    await refused([join(dir, 'none')], /^ERR_USAGE {2}.*none cannot be read: no such file or folder\n/, 64);
    await refused([dir], /^ERR_USAGE {2}.* cannot be read: it is a folder\n/, 64);
  });

  test('refuses --keep with a folder that holds a cluster, or with a file', async () => {
    mkdirSync(join(dir, 'kept'));
    writeFileSync(join(dir, 'kept', 'cluster.json'), '{}');
    await refused(['--keep', 'kept'], /^ERR_CONFIG {2}.*kept holds a cluster already\n/, 78);
    file('plain', 'x');
    await refused(
      ['--keep', 'plain'],
      /^ERR_CONFIG {2}cannot create a cluster in .*plain: .*not a folder\n/,
      78,
    );
  });

  test('`dev --dir` refuses the same folders', async () => {
    const { code, stderr } = await quorumcast(['dev', '--dir', file('plain', 'x')], { cwd: dir });
    expect(stderr).toMatch(/^ERR_CONFIG {2}cannot create a cluster in .*plain: .*not a folder\n {2}-> /);
    expect(code).toBe(78);
  });
});
