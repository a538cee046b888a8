import { crc32 } from 'node:zlib';
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { checksummedJson, JsonFormat } from '../../src/clusters/host/storage/json-checksum.ts';

const FORMAT = new JsonFormat('sample', { size: v.number(), names: v.array(v.string()) });
const FIELDS = { size: 2, names: ['a', 'b'] };
const FILE = { quorumcast: 'sample', version: 1, ...FIELDS };

test('a file has its kind and version first, and last the CRC-32 of all fields in sorted order', () => {
  const sorted = '{"names":["a","b"],"quorumcast":"sample","size":2,"version":1}';
  const checksum = crc32(sorted).toString(16).padStart(8, '0');
  const text = `{"quorumcast":"sample","version":1,"size":2,"names":["a","b"],"checksum":"${checksum}"}\n`;
  expect(FORMAT.format(FIELDS)).toBe(text);
  expect(FORMAT.parse(text)).toEqual(FIELDS);
});

test.each([
  ['is missing', undefined],
  ['is cut off', FORMAT.format(FIELDS).slice(0, -5)],
  ['is no object', 'null'],
  ['was changed', FORMAT.format(FIELDS).replace('"a"', '"c"')],
  ['has no checksum', JSON.stringify(FILE)],
  ['is of another kind', checksummedJson({ ...FILE, quorumcast: 'other' })],
  ['is of a later version', checksummedJson({ ...FILE, version: 2 })],
  ['has a field of another type', checksummedJson({ ...FILE, size: '2' })],
  ['has an unknown field', checksummedJson({ ...FILE, more: 1 })],
])('a file that %s is not read', (_, text) => {
  expect(FORMAT.parse(text)).toBeUndefined();
});
