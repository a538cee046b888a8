// Serves a program that holds a plain object's state while the machine goes on from a loaded copy.
import { accessorOf, classOf } from '../json/json-losses.ts';

type Collection = Map<unknown, unknown> | Set<unknown>;

/**
 * Moves the contents of `next` into `present`, so that a program that holds the state still sees it. Returns `next` where that
 * is impossible. A map or a set that is a constant of the rules stays as it is, since other machines may begin with it.
 */
export function inPlaceOf(present: unknown, next: unknown, isConstant: boolean): unknown {
  if (!isOpen(present) || !isOpen(next)) return next;
  if (classOf(present) !== classOf(next)) return next;
  const [names, nextNames] = [Reflect.ownKeys(present), Reflect.ownKeys(next)];
  if (classOf(present) === 'Map' || classOf(present) === 'Set')
    return isConstant || names.length > 0 ? next : refilled(present as Collection, next as Collection);
  const hasSameNames = names.length === nextNames.length && names.every((name, at) => name === nextNames[at]);
  // Assigning is several times as fast as deleting and defining.
  const isAssignable = hasSameNames && accessorOf(present) === undefined;
  if (isAssignable && names.every((name) => Reflect.set(present, name, Reflect.get(next, name))))
    return present;
  if (Array.isArray(present)) present.length = 0;
  const isEmptied = Reflect.ownKeys(present).every(
    (name) => (name === 'length' && Array.isArray(present)) || Reflect.deleteProperty(present, name),
  );
  return isEmptied ? Object.defineProperties(present, Object.getOwnPropertyDescriptors(next)) : next;
}

function isOpen(value: unknown): value is object {
  if (typeof value !== 'object' || value === null || !Object.isExtensible(value)) return false;
  return ['Object', 'Array', 'Map', 'Set'].includes(classOf(value) ?? 'Object');
}

function refilled(present: Collection, next: Collection): Collection {
  present.clear();
  for (const [key, value] of next.entries())
    if ('set' in present) present.set(key, value);
    else present.add(key);
  return present;
}

/** Calls `onRead` whenever a field or a method of `value` is read, as far as the object allows that. All keep their values. */
export function watchReads(value: unknown, onRead: () => void): void {
  if (typeof value !== 'object' || value === null) return;
  for (const [name, field] of Object.entries(Object.getOwnPropertyDescriptors(value)))
    if ('value' in field)
      Reflect.defineProperty(value, name, {
        get() {
          onRead();
          return field.value;
        },
        set(next) {
          field.value = next;
        },
      });
  const inherited = new Proxy(Object.create(Object.getPrototypeOf(value)), {
    get(target, name, receiver) {
      onRead();
      return Reflect.get(target, name, receiver);
    },
  });
  Reflect.setPrototypeOf(value, inherited);
}
