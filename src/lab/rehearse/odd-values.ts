/** JSON that rules often do not expect. */

import type { Prng } from '../../base/prng.ts';

const NUMBERS = [0, -1, 1, 0.5, -1_000, 1_000_000, 2 ** 53, 1e308];
const TEXTS = ['', ' ', '1', '__proto__', 'constructor', 'length', '<b>', 'Ä\u202e\ud83c', 'x'.repeat(200)];
const OTHERS = [
  null,
  true,
  false,
  [],
  [null],
  {},
  { toString: 0, valueOf: 0 },
  JSON.parse('{"__proto__":{"length":1}}'),
];

/** Mostly the JSON value `model` with one part changed, since a schema refuses nearly everything else. */
export function oddValue(prng: Prng, model: unknown, names: readonly string[]): unknown {
  const anyOf = (values: readonly unknown[]): unknown => prng.pick(values);
  if (model === undefined || model === null || prng.chance(1, 4))
    return anyOf(prng.pick<readonly unknown[]>([NUMBERS, TEXTS, OTHERS, OTHERS, names]));
  if (typeof model === 'number')
    return anyOf([...NUMBERS, -model, model - 1, model + 1, model + 0.5, 10 * model, `${model}`]);
  if (typeof model === 'string') return anyOf([...TEXTS, ...names, model.toUpperCase(), model.slice(1)]);
  if (typeof model !== 'object') return !model;
  const entries = Object.entries(model);
  if (entries.length === 0) return anyOf(OTHERS);
  const [key, part] = prng.pick(entries);
  const odd = oddValue(prng, part, names);
  if (Array.isArray(model))
    return anyOf([[], model.slice(1), [...model, part], model.map(() => part), model.with(Number(key), odd)]);
  return prng.chance(1, 4)
    ? Object.fromEntries(entries.filter(([name]) => name !== key))
    : { ...model, [key]: odd };
}

/** What the other members would read if this value were sent; undefined if it is no JSON. */
export function asJson(value: unknown): unknown {
  try {
    return JSON.parse(JSON.stringify(value));
  } catch {
    return undefined;
  }
}

/** A message like `model`, or one that is no JSON at all. */
export function oddPayload(
  prng: Prng,
  model: Uint8Array | string,
  names: readonly string[],
): Uint8Array | string {
  if (prng.chance(1, 4)) return prng.pick(['', '{', prng.bytes(model.length)]);
  try {
    return JSON.stringify(oddValue(prng, JSON.parse(String(model)), names));
  } catch {
    return JSON.stringify(oddValue(prng, undefined, names));
  }
}
