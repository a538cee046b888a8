import { describe, expect, test } from 'vitest';
import { decodeText } from '../../src/base/text.ts';

const TEXT = '{ "name": "Zoë 🍕" }\r\n';
const utf16 = Buffer.from(TEXT, 'utf16le');
const swapped = Buffer.from(utf16).swap16();

describe('a text that people saved', () => {
  test.each([
    ['in UTF-8', Buffer.from(TEXT)],
    ['in UTF-8 with a mark', Buffer.concat([Buffer.of(0xef, 0xbb, 0xbf), Buffer.from(TEXT)])],
    ['in UTF-16 with a mark', Buffer.concat([Buffer.of(0xff, 0xfe), utf16])],
    ['in UTF-16, big end first', Buffer.concat([Buffer.of(0xfe, 0xff), swapped])],
  ])('%s is read', (_how, bytes) => {
    expect(decodeText(bytes)).toBe(TEXT);
  });

  test.each([
    ['in an older code page', Buffer.from('one\ntwo\nZo\xeb\n', 'latin1'), /^it is not valid UTF-8: save/],
    ['in UTF-32', Buffer.of(0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0), /UTF-32.*: save it as UTF-8$/],
    ['in UTF-16 and cut off', Buffer.of(0xff, 0xfe, ...utf16.subarray(0, 7)), /^it is not valid UTF-16LE/],
    [
      'in UTF-16 with half a character',
      Buffer.from('\ufeffa\ud83db', 'utf16le'),
      /^it is not valid UTF-16LE/,
    ],
    ['in UTF-16 without a mark', utf16, /^it is not valid UTF-8/],
    ['in UTF-16 without a mark, big end first', swapped, /^it is not valid UTF-8/],
    ['in UTF-16 without a mark, all ASCII', Buffer.from('{}', 'utf16le'), /without a byte order mark/],
    ['in UTF-16 without a mark, and no zero at first', Buffer.from('中文\n', 'utf16le'), /UTF-8/],
    ['that is none', Buffer.of(0x89, 0x50, 0x4e, 0x47, 0, 0, 0), /^it is not valid UTF-8/],
  ])('%s is refused with its cause', (_how, bytes, cause) => {
    expect(() => decodeText(bytes)).toThrow(cause);
  });

  test('no bytes are an empty text, and a byte order mark inside the text is kept', () => {
    expect(decodeText(new Uint8Array(0))).toBe('');
    expect(decodeText(Buffer.from('a\ufeffb'))).toBe('a\ufeffb');
  });
});
