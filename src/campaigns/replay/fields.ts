// Finds the fields of a message without knowing its format, and exchanges them between messages.
import { bytesEqual, concatBytes } from '../../base/bytes.ts';
import type { Prng } from '../../base/prng.ts';
import { decodeUtf8, encodeUtf8 } from '../../base/utf8.ts';

/** A part of a message, at any depth. */
interface Field {
  /** The key of the field. Items of a list have the name of the list and `[]`. */
  readonly name: string;
  readonly value: unknown;
  /** Returns the whole message with another value in this field. */
  readonly put: (value: unknown) => unknown;
}

/** A message in which one field has changed from `before` to `after`. */
export interface Exchange {
  readonly message: unknown;
  readonly before: unknown;
  readonly after: unknown;
}

type Fields = Readonly<Record<string, unknown>>;

const OPENING_BRACE = 0x7b;
/** The usual lengths of binary fields: numbers, ids, digests and signatures. */
const FIELD_BYTES = [1, 2, 8, 16, 32, 64];
/** How many fields of a donor are considered. */
const FIELDS_MAX = 200;

export function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isBytes(value);
}

function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array;
}

/**
 * Reads a text or bytes as JSON: one object, or one object a line. Bytes may have a tag byte in front. Returns undefined for
 * anything else.
 */
export function jsonIn(value: unknown): Omit<Field, 'name'> | undefined {
  if (isBytes(value)) {
    const at = value.subarray(0, 2).indexOf(OPENING_BRACE);
    const inner = at < 0 ? undefined : jsonIn(decodeUtf8(value.subarray(at)));
    const put = (other: unknown): Uint8Array =>
      concatBytes(value.subarray(0, at), encodeUtf8(String(inner?.put(other))));
    return inner && { value: inner.value, put };
  }
  if (typeof value !== 'string' || !value.startsWith('{')) return undefined;
  const lines = value.includes('}\n{') ? value.split('\n') : [value];
  try {
    const [first, ...more] = lines.map((line): unknown => JSON.parse(line));
    const put = (other: unknown): string => [other, ...more].map((one) => JSON.stringify(one)).join('\n');
    return { value: first, put };
  } catch {
    return undefined;
  }
}

function wholeOf(message: unknown): Field {
  return { name: '', value: message, put: (value) => value };
}

/** The field itself, or the JSON that it holds. */
function opened(field: Field): Field {
  const json = jsonIn(field.value);
  return json ? { name: field.name, value: json.value, put: (value) => field.put(json.put(value)) } : field;
}

function childrenOf(field: Field): Field[] {
  const { name, value, put } = opened(field);
  if (Array.isArray(value))
    return value.map((item, at) => ({
      name: `${name}[]`,
      value: item,
      put: (one) => put(value.with(at, one)),
    }));
  if (!isObject(value)) return [];
  return Object.entries(value).map(([key, child]) => ({
    name: key,
    value: child,
    put: (one) => put({ ...value, [key]: one }),
  }));
}

/** The fields of a message, the outer ones first. */
function fieldsOf(message: unknown): Field[] {
  const fields = [wholeOf(message)];
  for (const field of fields) if (fields.length < FIELDS_MAX) fields.push(...childrenOf(field));
  return fields;
}

/** Picks a field by a walk from the outside, so that a long inner document does not crowd out the fields beside it. */
function pickField(message: unknown, prng: Prng): Field {
  let field = wholeOf(message);
  for (let children = childrenOf(field); children.length > 0; children = childrenOf(field)) {
    field = prng.pick(children);
    if (prng.chance(1, 3)) break;
  }
  return field;
}

/** Values of one shape can stand for each other: all numbers, for example, or all texts of 64 characters. */
function shapeOf(value: unknown): string {
  if (typeof value === 'string') return value.startsWith('{') ? 'document' : `text ${value.length}`;
  if (isBytes(value)) return 'bytes';
  return Array.isArray(value) ? 'list' : typeof value;
}

/**
 * Replaces one field of a message with a field of the donor that has the same name, or else the same shape. Returns
 * undefined if the donor has no such field with another value.
 */
export function exchange(message: unknown, donor: unknown, prng: Prng): Exchange | undefined {
  if (prng.chance(1, 6)) return graft(message, donor, prng);
  const { name, value: before, put } = pickField(message, prng);
  const alike = fieldsOf(donor).filter(({ value }) => shapeOf(value) === shapeOf(before) && value !== before);
  const named = alike.filter((field) => field.name === name);
  if (alike.length === 0) return undefined;
  const { value: after } = prng.pick(named.length > 0 && prng.chance(3, 4) ? named : alike);
  if (!isBytes(before) || !isBytes(after)) return { message: put(after), before, after };
  if (name !== '' && prng.chance(1, 2))
    return bytesEqual(before, after) ? undefined : { message: put(after), before, after };
  const spliced = splice(before, after, prng);
  return spliced && { ...spliced, message: put(spliced.message) };
}

/** Gives a message a field that only the donor has, or takes away one that the donor lacks. */
function graft(message: unknown, donor: unknown, prng: Prng): Exchange | undefined {
  const [{ value: own, put }, { value: other }] = [opened(wholeOf(message)), opened(wholeOf(donor))];
  if (!isObject(own) || !isObject(other)) return undefined;
  const keys = Object.keys({ ...own, ...other }).filter((key) => key in own !== key in other);
  if (keys.length === 0) return undefined;
  const key = prng.pick(keys);
  return { message: put({ ...own, [key]: other[key] }), before: own[key], after: other[key] };
}

/** In binary data, a field is taken to be a stretch in which two messages differ, or the first or last bytes of one. */
function splice(bytes: Uint8Array, donor: Uint8Array, prng: Prng): Exchange | undefined {
  const length = Math.min(bytes.length, donor.length);
  const stretches: [number, number][] = [];
  for (let at = 0; at < length && stretches.length < FIELD_BYTES.length; at += 1) {
    const from = at;
    while (at < length && bytes[at] !== donor[at]) at += 1;
    if (at > from) stretches.push([from, at]);
  }
  if (stretches.length === 0) return undefined;
  const [first, end] = prng.pick(stretches);
  const size = Math.min(end - first, prng.chance(1, 2) ? length : prng.pick(FIELD_BYTES));
  const from = prng.chance(1, 2) ? first : end - size;
  const [before, after] = [bytes.subarray(from, from + size), donor.subarray(from, from + size)];
  return { message: concatBytes(bytes.subarray(0, from), after, bytes.subarray(from + size)), before, after };
}

/** Replaces values in the outermost fields of a message. `replace` returns undefined for those that stay. */
export function relabel(message: unknown, replace: (name: string, value: unknown) => unknown): unknown {
  const { value, put } = opened(wholeOf(message));
  if (!isObject(value)) return message;
  return put(Object.fromEntries(Object.entries(value).map(([key, one]) => [key, replace(key, one) ?? one])));
}
