// States for `assertSame`, with every type that its encoding has.
const named = (collection) => Object.assign(collection, { b: 1, '-1': 2 });
const shared = { a: 1 };
const TYPED = [Int8Array, Uint8ClampedArray, Int16Array, Uint16Array, Int32Array, Uint32Array, Float32Array, Float64Array];

export const STATES = {
  'one key': { a: 1 },
  constants: [undefined, null, false, true, NaN],
  numbers: [0, -0, -1, 0.1, 2 ** 53, Number.MIN_VALUE, Infinity, -Infinity],
  bigints: [0n, -255n, 2n ** 70n],
  strings: ['', '\0', 'ä', 'a\u0308', '🌿', '\ud800'],
  bytes: [new Uint8Array(0), Uint8Array.of(1, 2, 255).subarray(1), Buffer.from('ä')],
  arrays: [[], new Array(2), [shared, shared], JSON.parse('['.repeat(500) + ']'.repeat(500))],
  objects: [{}, { b: 1, a: undefined, B: 2, 10: 3, 9: 4, '\uffff': 5, '🌿': 6 }, Object.create(null), JSON.parse('{"__proto__":1,"constructor":2}')],
  maps: [new Map(), new Map([['b', [1]], [shared, 2], ['a', 3]])],
  sets: [new Set(), new Set([2, 1, '1'])],
  dates: [new Date(1_578_301_200_000), new Date(NaN)],
  'typed arrays': [...TYPED.map((type) => type.of(-1, 0.1, 300)), BigInt64Array.of(-1n), BigUint64Array.of(1n)],
  'inherited data': Object.assign(Object.create({ inherited: 1 }), { own: 2 }),
  'properties beside items': [[1], new Map([[1, 2]]), new Set([1]), new Date(0)].map(named),
};
