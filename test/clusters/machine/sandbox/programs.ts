const bitsOf = (List: string, numbers: string) =>
  `[...new Uint8Array(new ${List}([${numbers}]).buffer)].join()`;
const caught = (...calls: string[]) =>
  `[${calls.map((call) => `() => ${call}`)}].map((call) => { try { call(); } catch (e) { return [e.name, e.message, e.hint ?? e.reason ?? null]; } })`;

/** Commands for `EVALUATING` that between them use each part of the engine, and all that could depend on a host. */
export const PROGRAMS: Record<string, string> = {
  nothing: '',
  state:
    "tx.put(['a', 1.5, true], { b: [1, 'é€😀'], a: null }); tx.put(['n'], 7); tx.delete(['x']); [tx.get(['n']), tx.range()]",
  'ranges over deletions': `for (let i = 0; i < 40; i++) tx.delete([i]);
    for (const reverse of [false, true, false, true]) for (let i = 0; i < 40; i += 4) tx.range({ [reverse ? 'before' : 'after']: [i], reverse });
    for (const count of [7, 8, 8, 7]) tx.range({ before: [count], reverse: true });
    tx.range(); tx.range(); tx.put([20], 1); tx.range()`,
  context: '({ ...context, id: [context.id(), context.id()], log: undefined })',
  log: "context.log('a'); console.info('b', { c: 1 }, new Error('d'), 2n)",
  refusal: "throw new Refusal('poor', 'not enough')",
  exception: 'null.balance',
  'errors of keys': caught('tx.get(1)', 'tx.get([null])', "tx.get(['\\ud800'])", "tx.get(['x'.repeat(600)])"),
  'errors of values': caught(
    'tx.put([], NaN)',
    'tx.put([], { a: [0.5] })',
    'tx.put([], new Map())',
    "tx.put([], 'x'.repeat(70000))",
  ),
  'errors of ranges': caught('tx.range({ from: 1 })', 'tx.range({ limit: -1 })'),
  'errors that only the host finds': caught(
    "tx.put([], Object.defineProperty({}, 'toJSON', { value: () => Array(65).fill().reduce((a) => [a], 1) }))",
    "tx.put([], ['€'.repeat(22000)])",
    'tx.get([NaN])',
    'tx.get([[]])',
    'tx.get(Array(512).fill(true))',
  ),
  'odd values':
    'tx.put([-0, \'\\0\\x01\'], JSON.parse(\'{"b":-0,"__proto__":1,"10":"\\\\ud800\\\\u0000\\\\u2028","9":[],"\\\\n":null}\')); [tx.get([0, \'\\0\\x01\']), tx.range(), 1e21, 1e-7, 2 ** -1074]',
  'error of too many writes':
    caught("{ for (const text = 'x'.repeat(65000); ; ) tx.put([], text); }") +
    '.forEach((found) => { throw found.join(); })',
  'clock and chance': caught(
    'Date.now()',
    'new Date()',
    'Date()',
    'new (new Date(0).constructor)()',
    'Math.random()',
    'context.now',
  ),
  globals: 'Object.getOwnPropertyNames(globalThis).join()',
  'local time':
    '[new Date(2030, 6, 1, 12).getTime(), new Date(1e12).getHours(), new Date(-1e14).getTimezoneOffset(), String(new Date(1e12))]',
  'odd dates':
    "['0001-13-01', '2030-01-31T12:00', '2030-02-31', 'March 5 2030', '5', ''].map((text) => String(Date.parse(text)))",
  locale:
    "['a'.localeCompare('B'), 'ä'.localeCompare('z'), (1234.5).toLocaleString(), new Date(0).toLocaleString(), 'İ'.toLocaleLowerCase()]",
  mathematics:
    '[1.05 ** 10, Math.sin(1e22), Math.exp(0.1), Math.log(3), Math.cbrt(2), Math.hypot(1, 2), Math.tanh(0.5), 5e-324 / 2, Math.fround(0.1)]',
  'numbers as text':
    "[(0.1).toFixed(20), (1e21).toString(7), (123.456).toPrecision(2), String(2 ** 70), parseFloat('2.2250738585072011e-308')]",
  'bits of NaN': `[${bitsOf('Float64Array', '0 / 0, -(0 / 0), Math.sqrt(-1), Infinity - Infinity, 0 * Infinity, Math.log(-1)')}, ${bitsOf('Float32Array', '0 / 0, Math.fround(NaN)')}]`,
  'NaN from bits': bitsOf(
    'Float32Array',
    'new Float64Array(new Uint32Array([1, 0xfff00001]).buffer)[0] + 1, new Float32Array(new Uint32Array([0xff800001]).buffer)[0]',
  ),
  'long numbers': 'String(3n ** 200n % 1000000007n) + BigInt.asIntN(64, -(7n ** 40n))',
  texts:
    "['ß'.toUpperCase(), 'é'.normalize('NFD').length, encodeURIComponent('€ ?'), 'a-b'.replaceAll('-', '$&$&'), /\\p{Script=Greek}+/u.exec('aβγ')[0]]",
  sorting: 'Array.from({ length: 40 }, (_, i) => (i * 7) % 11).toSorted((a, b) => (a % 3) - (b % 2)).join()',
  collections:
    "[...new Map([[{}, 1], ['a', 2], [NaN, 3]]).values(), ...Object.keys({ b: 1, 2: 1, a: 1, 1: 1 })]",
  garbage:
    '(() => { const ref = new WeakRef(((a) => (a.a = a))({})); let i = 0; while (ref.deref() !== undefined) { const b = { i: i++ }; b.b = b; } return i; })()',
  promises:
    "Promise.resolve().then(() => tx.put(['late'], 1)); import('node:fs').catch(() => {}); typeof setTimeout",
  depth: '(function f(n) { return n === 0 ? 0 : 1 + f(n - 1); })(600)',
  'end of the stack': '(function f(n) { context.log(n); f(n + 1); })(0)',
  'end of the fuel': "for (let i = 0; ; i++) tx.put(['i'], i)",
  'end of the memory': 'new ArrayBuffer(70e6)',
};
