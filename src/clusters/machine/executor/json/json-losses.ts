/** The ways in which a round trip through JSON can change a value. */
export type LossKind =
  | 'undefined-field'
  | 'minus-zero'
  | 'no-prototype'
  | 'data-class'
  | 'shared'
  | 'undefined-item'
  | 'non-finite'
  | 'bigint'
  | 'date'
  | 'collection'
  | 'heir'
  | 'deep'
  | 'instance'
  | 'opaque'
  | 'function'
  | 'accessor'
  | 'hidden'
  | 'cycle';

/** One place in a value that JSON would change. */
export interface Loss {
  /** The path to the affected part of the value, such as `state.owners[3]`. */
  readonly path: string;
  /** What is wrong there, as the rest of a sentence that begins with the path, such as "is a Date". */
  readonly what: string;
  readonly wayOut: string;
}

/** The result of `inspect`. */
export interface Inspection {
  /** The first loss of each kind. */
  readonly losses: ReadonlyMap<LossKind, Loss>;
  /** The approximate length of the value's JSON, without escapes. Counting stops once it exceeds the limit. */
  readonly length: number;
  /** Whether some object is frozen, sealed or otherwise not extensible, which JSON forgets too. */
  readonly hasLocked: boolean;
}

const WAYS_OUT: Readonly<Record<LossKind, string>> = {
  'undefined-field': 'JSON drops it: use null, or leave the field out',
  'minus-zero': 'JSON makes it 0: add 0 to it',
  'no-prototype': 'JSON gives it a prototype, with "constructor" and "__proto__": use {} and Object.hasOwn',
  'data-class': 'JSON drops its class, which `instanceof` would notice: use a plain object',
  shared: 'JSON turns it into two separate copies: keep it in one place and its id in the other, or copy it',
  'undefined-item': 'JSON makes it null: use null',
  'non-finite': 'JSON makes it null: check the numbers, or use null',
  bigint: 'JSON has no BigInt: use String(value)',
  date: 'JSON makes it a text: use date.getTime()',
  collection: 'JSON makes it {}: use an object or a list',
  heir: 'JSON drops the prototype: do not assign to a name that a command chooses unless you have checked it',
  deep: 'JSON may run out of stack: flatten it',
  instance: 'JSON drops its class: use a plain object',
  opaque: 'JSON drops its content: use objects, lists, texts and numbers',
  function: 'JSON drops it: keep only data',
  accessor: 'JSON keeps only its present value: compute it in a function of the state',
  hidden: 'JSON drops it, or makes it an ordinary field: use an ordinary field of an object',
  cycle: 'JSON cannot write it: refer to it by an id',
};

/** Longer paths are cut off after this many steps. */
const PATH_STEPS_MAX = 12;

/** A list or an object whose parts are being visited. */
interface Frame {
  readonly parts: Readonly<Record<string | number, unknown>>;
  /** Undefined for a list. */
  readonly names: readonly string[] | undefined;
  readonly count: number;
  next: number;
  /**
   * While this object is being visited: the JSON length counted before it. Afterwards: the object's own JSON length.
   */
  length: number;
  height: number;
  isOpen: boolean;
}

/** Walks a value without recursion and visits each object once, so neither depth nor sharing makes the walk costly. */
class Inspector implements Inspection {
  readonly losses = new Map<LossKind, Loss>();
  length = 0;
  hasLocked = false;
  readonly #root: string;
  readonly #depthMax: number;
  readonly #findsAccessors: boolean;
  readonly #findsHidden: boolean;
  readonly #stack: Frame[] = [];
  readonly #seen = new Map<object, Frame>();

  constructor(root: string, depthMax: number, findsAccessors: boolean, findsHidden: boolean) {
    this.#findsAccessors = findsAccessors;
    this.#findsHidden = findsHidden;
    this.#root = root;
    this.#depthMax = depthMax;
  }

  run(value: unknown, lengthMax: number): void {
    if (value !== undefined) this.#visit(value);
    for (
      let top = this.#stack.at(-1);
      top !== undefined && this.length <= lengthMax;
      top = this.#stack.at(-1)
    ) {
      if (top.next === top.count) {
        this.#stack.pop();
        top.isOpen = false;
        top.length = this.length - top.length;
        this.#raise(top.height);
        continue;
      }
      const name = top.names?.[top.next];
      const part = top.parts[name ?? top.next];
      top.next += 1;
      if (part === undefined)
        this.#note(name === undefined ? 'undefined-item' : 'undefined-field', 'is undefined');
      else {
        if (name !== undefined) this.length += name.length + 4;
        this.#visit(part);
      }
    }
  }

  #visit(value: unknown): void {
    if (typeof value === 'string') this.length += value.length + 2;
    else if (typeof value === 'object' && value !== null) this.#enter(value);
    else {
      this.length += 2;
      if (typeof value === 'number') {
        if (!Number.isFinite(value)) this.#note('non-finite', `is ${value}`);
        else if (Object.is(value, -0)) this.#note('minus-zero', 'is -0');
      } else if (typeof value === 'bigint') this.#note('bigint', 'is a BigInt');
      else if (typeof value === 'function' || typeof value === 'symbol')
        this.#note('function', `is a ${typeof value}`);
    }
  }

  #enter(value: object): void {
    const known = this.#seen.get(value);
    if (known?.isOpen) this.#note('cycle', 'contains itself');
    else if (known !== undefined) {
      if (!Object.isFrozen(value)) this.#note('shared', 'is an object that is also held in another place');
      this.length += known.length;
      this.#raise(known.height);
    } else {
      this.hasLocked ||= !Object.isExtensible(value);
      const parts = this.#partsOf(value) as Frame['parts'];
      const names = Array.isArray(parts) ? undefined : Object.keys(parts);
      const accessor = this.#findsAccessors && names !== undefined ? accessorOf(value) : undefined;
      if (accessor !== undefined)
        this.#note('accessor', `has a getter or setter ${JSON.stringify(accessor)}`);
      const hidden = this.#findsHidden ? hiddenOf(value) : undefined;
      if (hidden !== undefined)
        this.#note('hidden', `has a special property ${JSON.stringify(String(hidden))}`);
      const count = names?.length ?? Number(parts['length']);
      const frame = { parts, names, count, next: 0, length: this.length, height: 0, isOpen: true };
      this.length += 2 + (names === undefined ? count : 0);
      this.#seen.set(value, frame);
      this.#stack.push(frame);
    }
  }

  #partsOf(value: object): object {
    const kind = classOf(value);
    if (kind === 'Object' || kind === 'Array') return value;
    if (kind === undefined) this.#note('no-prototype', 'is an object without a prototype');
    else if (kind === 'Map' || kind === 'Set') {
      this.#note('collection', `is a ${kind}`);
      return [...(value as Iterable<unknown>)];
    } else if (kind === 'Date') this.#note('date', 'is a Date');
    else if (isHeir(value)) {
      this.#note('heir', 'has data as its prototype, as after an assignment to "__proto__"');
      return partsOfHeir(value);
    } else if (isOfDataClass(value)) this.#note('data-class', `is an instance of ${value.constructor.name}`);
    else {
      const hasJson = 'toJSON' in value;
      const showsContent = hasJson || ArrayBuffer.isView(value) || ['Object', 'Array'].includes(tagOf(value));
      this.#note(
        showsContent ? 'instance' : 'opaque',
        `is an instance of ${value.constructor?.name || 'a class'}`,
      );
      if (hasJson) return [];
    }
    return value;
  }

  /** Checks the depth of a finished part that has `height` levels below it, and updates its parent's height. */
  #raise(height: number): void {
    if (this.#stack.length + height >= this.#depthMax)
      this.#note('deep', `is nested more than ${this.#depthMax} levels deep`);
    const parent = this.#stack.at(-1);
    if (parent !== undefined) parent.height = Math.max(parent.height, height + 1);
  }

  #note(kind: LossKind, what: string): void {
    if (this.losses.has(kind)) return;
    const steps = this.#stack
      .slice(0, PATH_STEPS_MAX)
      .map(({ names, next }) => stepOf(names?.[next - 1] ?? next - 1));
    const path = `${this.#root}${steps.join('')}${this.#stack.length > PATH_STEPS_MAX ? '…' : ''}`;
    this.losses.set(kind, { path, what, wayOut: WAYS_OUT[kind] });
  }
}

/** Finds what JSON would change in a value. `root` is the first part of every reported path. */
export function inspect(
  value: unknown,
  root: string,
  depthMax: number,
  lengthMax: number,
  findsAccessors = false,
  findsHidden = false,
): Inspection {
  const inspector = new Inspector(root, depthMax, findsAccessors, findsHidden);
  inspector.run(value, lengthMax);
  return inspector;
}

/** Returns the name of an object's first own getter or setter. */
export function accessorOf(value: object): string | undefined {
  return Object.getOwnPropertyNames(value).find(
    (name) => Object.getOwnPropertyDescriptor(value, name)?.writable === undefined,
  );
}

/** Returns a property that no text keeps: a hidden or read-only one, a symbol, or a named one of a list, a Map, a Set or a Date. */
function hiddenOf(value: object): string | symbol | undefined {
  const names = Reflect.ownKeys(value);
  if (Array.isArray(value)) return names.at(-1) === 'length' ? undefined : names.at(-1);
  if (['Map', 'Set', 'Date'].includes(classOf(value) ?? '')) return names[0];
  const [isFrozen, isSealed] = [Object.isFrozen(value), Object.isSealed(value)];
  return names.find((name) => {
    const { enumerable, writable, configurable } = Object.getOwnPropertyDescriptor(value, name) ?? {};
    return typeof name === 'symbol' || !enumerable || !(writable || isFrozen) || !(configurable || isSealed);
  });
}

/** Returns the loss for the first of these kinds that was found. */
export function lossOf({ losses }: Inspection, kinds: readonly LossKind[]): Loss | undefined {
  if (losses.size === 0) return undefined;
  return kinds.map((kind) => losses.get(kind)).find((loss) => loss !== undefined);
}

/**
 * Returns the built-in class of which the value is a direct instance, in any realm. Returns `other` for any other
 * class, and undefined for an object without a prototype.
 */
export function classOf(value: object): 'Object' | 'Array' | 'Map' | 'Set' | 'Date' | 'other' | undefined {
  const prototype: object | null = Object.getPrototypeOf(value);
  if (prototype === null) return undefined;
  const above: object | null = Object.getPrototypeOf(prototype);
  if (above === null) return 'Object';
  if (Object.getPrototypeOf(above) !== null) return 'other';
  if (Array.isArray(value)) return Array.isArray(prototype) ? 'Array' : 'other';
  const tag = tagOf(value);
  return tag === 'Map' || tag === 'Set' || tag === 'Date' ? tag : 'other';
}

/**
 * Returns whether two values are deeply equal. Ignores fields that are undefined, the sign of zero, whether an object
 * is referenced twice or copied, and whether a plain object has a null prototype. With `isReloaded`, any two functions are equal,
 * and two instances must also agree in their `toJSON`, which may show private fields.
 */
export function isAlike(first: unknown, second: unknown, isReloaded = false): boolean {
  const compared = new Map<object, object>();
  const open: [unknown, unknown][] = [[first, second]];
  for (let pair = open.pop(); pair !== undefined; pair = open.pop()) {
    const [a, b] = pair;
    if (a === b || Object.is(a, b)) continue;
    if (isReloaded && typeof a === 'function' && typeof b === 'function') continue;
    if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
    if (compared.get(a) === b) continue;
    compared.set(a, b);
    const kind = classOf(a) ?? 'Object';
    if (kind !== (classOf(b) ?? 'Object') || (kind === 'other' && a.constructor !== b.constructor))
      return false;
    if (isReloaded && kind === 'other') open.push([jsonFormOf(a), jsonFormOf(b)]);
    const names = fieldsOf(a);
    if (
      fieldsOf(b).length !== names.length ||
      !names.every((name) => Object.prototype.propertyIsEnumerable.call(b, name))
    )
      return false;
    const [ours, theirs] = [contentOf(a, names), contentOf(b, names)];
    if (ours.length !== theirs.length) return false;
    for (const [i, part] of ours.entries()) if (part !== theirs[i]) open.push([part, theirs[i]]);
  }
  return true;
}

/**
 * Returns whether the value is an "heir": an object whose prototype is a list, or a plain object without methods. Rules
 * create one by accident with `object[name] = value` if a command supplies the name `__proto__`.
 */
export function isHeir(value: object): boolean {
  if (classOf(value) !== 'other' || !['Object', 'Array'].includes(tagOf(value))) return false;
  const prototype: object = Object.getPrototypeOf(value);
  return (
    ['Object', 'Array'].includes(classOf(prototype) ?? '') &&
    Object.values(Object.getOwnPropertyDescriptors(prototype)).every(
      (field) => 'value' in field && typeof field.value !== 'function',
    )
  );
}

/** Splits an object whose prototype is data (see `isHeir`) into that prototype and a copy of its own fields. */
export function partsOfHeir(value: object): [prototype: object, own: object] {
  const own = Array.isArray(value) ? [...Array.prototype.values.call(value)] : { ...value };
  return [Object.getPrototypeOf(value), own];
}

/** Returns whether the value's class has no methods and no parent, so that the fields describe the value fully. */
function isOfDataClass(value: object): boolean {
  const prototype: object = Object.getPrototypeOf(value);
  return classOf(prototype) === 'Object' && Reflect.ownKeys(prototype).map(String).join() === 'constructor';
}

function jsonFormOf(value: { readonly toJSON?: unknown }): unknown {
  return typeof value.toJSON === 'function' ? value.toJSON() : undefined;
}

/** The names of an object's fields that are not undefined. Lists, maps, sets and dates have none. */
function fieldsOf(value: object): string[] {
  if (['Date', 'Map', 'Set', 'Array'].includes(tagOf(value))) return [];
  return Object.keys(value).filter((name) => Reflect.get(value, name) !== undefined);
}

function contentOf(value: object, names: readonly string[]): unknown[] {
  const tag = tagOf(value);
  if (tag === 'Date') return [(value as Date).getTime()];
  if (tag === 'Map' || tag === 'Set' || tag === 'Array') return [...(value as Iterable<unknown>)];
  return names.map((name) => Reflect.get(value, name));
}

function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice(8, -1);
}

function stepOf(name: string | number): string {
  if (typeof name === 'number') return `[${name}]`;
  return /^[A-Za-z_$][\w$]{0,39}$/.test(name) ? `.${name}` : `[${JSON.stringify(name.slice(0, 40))}]`;
}
