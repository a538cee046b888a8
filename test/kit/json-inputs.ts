// JSON that parsers and runtimes disagree about. Every way into a state machine is tried with these.
export const REFUSED = Symbol('refused');

export const nested = (depth: number) => `${'['.repeat(depth)}${']'.repeat(depth)}`;

/** What it is, the text as a user writes it, and the JSON that the rules get. Without the last they get the text as it is. */
export const JSON_TEXTS: [name: string, written: string, read?: string | typeof REFUSED][] = [
  ['null', 'null'],
  ['false', 'false'],
  ['an empty text', '""'],
  ['the largest safe integer', '[9007199254740991]'],
  ['a larger integer that comes back', '[9007199254740992,1e21]', '[9007199254740992,1e+21]'],
  ['an integer that would be rounded', '{"id":9007199254740993}', REFUSED],
  ['2^60, which would come back with other digits', '[-1152921504606846976]', REFUSED],
  ['such digits in a text', '{"9007199254740993":"\\"9007199254740993"}'],
  ['a number beyond the largest', '[1e999]', REFUSED],
  ['a number below the smallest', '[1e-999]', REFUSED],
  ['the largest and the smallest', '[1.7976931348623157e+308,5e-324]'],
  ['more decimals than a double has', '[0.12345678901234567890123]', REFUSED],
  ['other spellings of a number', '[0.10000000000000001,1.50,1E2,0e5]', '[0.1,1.5,100,0]'],
  ['a negative zero', '[-0]', '[0]'],
  ['NaN', '[NaN]', REFUSED],
  ['a name twice', '{"a":1,"a":2}', REFUSED],
  ['a name twice, once escaped', '[{"a":1,"\\u0061":2}]', REFUSED],
  ['one name in two objects', '{"a":{"a":"a"},"b":["a","a"]}'],
  ['names of Object.prototype', '{"__proto__":{"a":1},"constructor":2,"toJSON":3}'],
  ['halves of surrogate pairs', '{"\\udc00":"\\ud800"}'],
  ['NUL, a line separator and an emoji', '["\\u0000\u2028😀"]'],
  ['a byte order mark before it', '\ufeff[1]', '[1]'],
  ['a byte order mark in a text', '"\ufeffa"'],
  ['64 levels', nested(64)],
  ['65 levels', nested(65), REFUSED],
  ['over 64 KiB', `"${'x'.repeat(65_535)}"`, REFUSED],
  ['a comma too many', '[1,]', REFUSED],
  ['two values', '1,"key":2', REFUSED],
];

/** The same for what only a program can pass. */
export const JSON_VALUES: [name: string, value: unknown, read: string | typeof REFUSED][] = [
  ['undefined', undefined, REFUSED],
  ['undefined in a list', [undefined], REFUSED],
  ['an undefined field', { a: undefined }, '{}'],
  ['NaN', [Number.NaN], REFUSED],
  ['Infinity', [Number.POSITIVE_INFINITY], REFUSED],
  ['a BigInt', [1n], REFUSED],
  ['a Date', [new Date(0)], REFUSED],
  ['a Map', [new Map()], REFUSED],
  ['bytes', [Uint8Array.of(1)], REFUSED],
  ['an object with toJSON', { toJSON: () => 1 }, REFUSED],
  ['65 levels', JSON.parse(nested(65)), REFUSED],
];
