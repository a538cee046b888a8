// What `isAlike` ignores, but rules can notice: the order of fields, undefined ones, the sign of zero, shared objects, and locks.
import { classOf, isHeir } from './json-losses.ts';

/** The name of a field; with 0 if its value is -0, and with null if it is undefined. */
type Field = string | [name: string, value: 0 | null];
/** The number of an object in `objectsIn`, and all its enumerable fields in their order. */
type Mend = [object: number, fields: Field[]];

/** Numbers the objects in a value, whatever the order of their fields. */
function objectsIn(value: unknown): Map<object, number> {
  const numbers = new Map<object, number>();
  const add = (part: unknown): void => {
    if (typeof part === 'object' && part !== null && !numbers.has(part)) numbers.set(part, numbers.size);
  };
  add(value);
  for (const object of numbers.keys()) {
    for (const part of entriesOf(object)) add(part);
    const names = ArrayBuffer.isView(object) ? [] : Object.keys(object);
    for (const name of Array.isArray(object) ? names : names.sort()) add(propertyOf(object, name).value);
    if (isHeir(object)) add(Object.getPrototypeOf(object));
  }
  return numbers;
}

function entriesOf(object: object): unknown[] {
  const kind = classOf(object);
  if (kind === 'Map') return [...(object as Map<unknown, unknown>)].flat();
  return kind === 'Set' ? [...(object as Set<unknown>)] : [];
}

function propertyOf(object: object, name: PropertyKey): PropertyDescriptor {
  return Object.getOwnPropertyDescriptor(object, name) ?? {};
}

function fieldsOf(object: object): Field[] {
  return (ArrayBuffer.isView(object) ? [] : Object.keys(object)).map((name) => {
    const property = propertyOf(object, name);
    if (Object.is(property.value, -0)) return [name, 0];
    return 'value' in property && property.value === undefined ? [name, null] : name;
  });
}

/** Returns the text with which `mendFields` gives `loaded` the fields of `state`, which is alike. It is empty if they have the same. */
export function fieldsText(state: unknown, loaded: unknown): string {
  const theirs = [...objectsIn(loaded).keys()];
  const mends = [...objectsIn(state)].flatMap(([object, number]): Mend[] => {
    const fields = fieldsOf(object);
    return JSON.stringify(fields) === JSON.stringify(fieldsOf(theirs[number] ?? {}))
      ? []
      : [[number, fields]];
  });
  return mends.length === 0 ? '' : JSON.stringify(mends);
}

/** Changes `loaded` in place, as far as its objects allow that. */
export function mendFields(loaded: unknown, text: string): void {
  if (text === '') return;
  const objects = [...objectsIn(loaded).keys()];
  for (const [number, fields] of JSON.parse(text) as Mend[]) {
    const object = objects[number];
    if (object === undefined || !Object.isExtensible(object)) continue;
    const properties = new Map(Object.keys(object).map((name) => [name, propertyOf(object, name)]));
    const names = fields.map((field) => (typeof field === 'string' ? field : field[0]));
    // A `load` that was edited since may have other fields, which it keeps.
    const known = new Set(names);
    for (const [name, property] of properties)
      if (known.has(name) || ('value' in property && property.value === undefined))
        Reflect.deleteProperty(object, name);
    for (const [at, name] of names.entries()) {
      const [field, property] = [fields[at], properties.get(name)];
      const isUndefined = Array.isArray(field) && field[1] === null;
      const open = { value: undefined, writable: true, enumerable: true, configurable: true };
      if (property === undefined && !isUndefined) continue;
      if (property?.value === 0) property.value = Array.isArray(field) ? -0 : 0;
      Reflect.defineProperty(object, name, property ?? open);
    }
  }
}

/** Whether two values that are alike also share the same objects, and have the same properties in the same order. */
export function hasSameShape(first: unknown, second: unknown): boolean {
  const [ours, theirs] = [objectsIn(first), objectsIn(second)];
  const others = [...theirs.keys()];
  return (
    ours.size === theirs.size &&
    [...ours].every(([object, number]) =>
      isSameList(shapeOf(object, ours), shapeOf(others[number] ?? {}, theirs)),
    )
  );
}

/** Returns a function that tells whether the value has changed since this call. It cannot see private fields or closures. */
export function watchChanges(value: unknown): () => boolean {
  const numbers = objectsIn(value);
  const partsOf = (object: object): unknown[] => {
    if (ArrayBuffer.isView(object))
      return [...new Uint8Array(object.buffer, object.byteOffset, object.byteLength)];
    const parts = shapeOf(object, numbers);
    if (classOf(object) === 'Date') parts.push((object as Date).getTime());
    return parts;
  };
  const before = [...numbers.keys()].map((object) => [object, partsOf(object)] as const);
  return () => before.some(([object, parts]) => !isSameList(parts, partsOf(object)));
}

function isSameList(a: readonly unknown[], b: readonly unknown[]): boolean {
  return a.length === b.length && a.every((part, at) => Object.is(part, b[at]));
}

function shapeOf(object: object, numbers: ReadonlyMap<object, number>): unknown[] {
  const shape: unknown[] = [classOf(object), Object.isExtensible(object)];
  const add = (part: unknown): void => {
    const kind = part === null ? 'null' : typeof part;
    shape.push(
      kind,
      kind === 'object' ? numbers.get(part as object) : kind === 'function' || kind === 'symbol' || part,
    );
  };
  for (const part of entriesOf(object)) add(part);
  for (const name of ArrayBuffer.isView(object) ? [] : Reflect.ownKeys(object)) {
    const { value, writable, enumerable, configurable } = propertyOf(object, name);
    shape.push(name, writable, enumerable, configurable);
    add(value);
  }
  return shape;
}
