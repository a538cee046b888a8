// The error messages and hints in this file are frozen: rules can catch them, so rewording one could change outcomes.
import { types } from 'node:util';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Guard } from '../../machine/executor/model/platform.ts';
import { isPortableDate, isPortableUrl } from './portable-text.ts';

type Callable = (...args: unknown[]) => unknown;
type Owner = Record<string, unknown>;

/** A property that is replaced while rules run. */
interface Trap {
  readonly owner: Owner;
  readonly key: string;
  readonly standInFor: (original: Callable) => unknown;
  /** The property's value when the guard was last activated. Fake timers can change it between two commands. */
  original: unknown;
  standIn: unknown;
}

const CLOCK = 'use `context.now`, which all members agree on, and `new Date(context.now)`';
const CHANCE = 'use `context.id()`, or put the random value into the command';
const LOCALE = 'compare texts with < and >, and format them outside the rules';
const ZONE = 'use the methods with UTC in their names, `Date.UTC` and `toISOString`';
const ROUNDING =
  'its last digits differ between versions of Node: compute with whole numbers, or with BigInt';
const LATER = 'rules are synchronous: name a deadline with `tx.wakeAt`, and act on it in `onWake`';
const DATE_TEXT = 'write it as 2030-01-31 or 2030-01-31T12:00:00Z';
const URL_TEXT =
  'versions of Node read it differently: use only the characters of RFC 3986, no international host, and no "." or ".." in the path';

const TEMPORAL_NOW = 'instant timeZoneId zonedDateTimeISO plainDateTimeISO plainDateISO plainTimeISO';
const TEMPORAL_TYPES =
  'Instant ZonedDateTime PlainDateTime PlainDate PlainTime PlainYearMonth PlainMonthDay Duration';

/**
 * The `Math` functions that ECMAScript lets engines approximate, so that members could disagree. `Math.sqrt` is exact.
 */
const APPROXIMATED =
  'pow exp expm1 log log1p log2 log10 cbrt hypot sin cos tan asin acos atan atan2 sinh cosh tanh asinh acosh atanh';
const LOCAL_TIME =
  'getFullYear getMonth getDate getDay getHours getMinutes getTimezoneOffset setFullYear setMonth setDate setHours setMinutes toString toDateString toTimeString';

/**
 * Keeps rules deterministic by replacing non-deterministic global functions (clock, randomness, locale, timers) for the
 * duration of one synchronous call. The guard catches accidents; it is not a sandbox.
 */
class GlobalGuard implements Guard {
  lifted = false;
  objections = 0;
  #traps: { readonly basic: Trap[]; readonly strict: Trap[] } | undefined;
  #isUp = false;
  #isStrict = true;

  during<Value>(run: () => Value, isStrict = true): Value {
    if (this.#isUp) return run();
    this.#traps ??= this.#allTraps();
    const traps = isStrict ? this.#traps.strict : this.#traps.basic;
    let raised = 0;
    this.#isUp = true;
    this.#isStrict = isStrict;
    try {
      for (const trap of traps) {
        const original = trap.owner[trap.key];
        if (original !== trap.original) {
          trap.original = original;
          trap.standIn = trap.standInFor(original as Callable);
        }
        raised += 1;
        assign(trap, trap.standIn);
      }
      return run();
    } finally {
      this.#isUp = false;
      for (let i = 0; i < raised; i += 1) assign(traps[i] as Trap, (traps[i] as Trap).original);
    }
  }

  /**
   * Throws if the guard is active. A replacement function that the caller has kept behaves like the original once the
   * guard is inactive.
   */
  #check(what: string, hint: string): void {
    if (!this.#isUp || this.lifted) return;
    this.objections += 1;
    throw new QuorumcastError(
      'ERR_USAGE',
      `rules cannot use ${what}: members would come to different states`,
      {
        hint,
      },
    );
  }

  #allTraps(): { basic: Trap[]; strict: Trap[] } {
    const functions = (owner: object, label: string, keys: string, hint: string): Trap[] =>
      keys.split(' ').flatMap((key) =>
        trapOf(
          owner,
          key,
          (original) =>
            new Proxy(original, {
              apply: (target, self, args) => {
                this.#check(`${label}${key}()`, hint);
                return Reflect.apply(target, self, args);
              },
            }),
        ),
      );
    const Url = URL;
    const basic = [
      ...functions(Math, 'Math.', 'random', CHANCE),
      ...functions(Math, 'Math.', APPROXIMATED, ROUNDING),
      ...functions(Object.getPrototypeOf(crypto), 'crypto.', 'randomUUID getRandomValues', CHANCE),
      ...functions(Object.getPrototypeOf(performance), 'performance.', 'now', CLOCK),
      ...functions(process, 'process.', 'hrtime uptime', CLOCK),
      ...functions(process.hrtime, 'process.hrtime.', 'bigint', CLOCK),
      ...functions(globalThis, '', 'setTimeout setInterval', LATER),
      ...functions(Date.prototype, 'Date.prototype.', LOCAL_TIME, ZONE),
      ...functions(Date.prototype, '', 'toLocaleString toLocaleDateString toLocaleTimeString', LOCALE),
      ...functions(String.prototype, '', 'localeCompare toLocaleLowerCase toLocaleUpperCase', LOCALE),
      ...functions(Number.prototype, '', 'toLocaleString', LOCALE),
      ...functions(BigInt.prototype, '', 'toLocaleString', LOCALE),
      ...trapOf(globalThis, 'Intl', (original) => this.#intl(original)),
      ...trapOf(globalThis, 'Date', (original) => this.#date(original)),
      ...trapOf(Url, 'canParse', (original) => this.#canParse(original, Url)),
    ];
    // Node has `Temporal` only from version 26 on.
    const temporal: Record<string, { prototype?: object }> = Reflect.get(globalThis, 'Temporal') ?? {};
    const further = [
      ...functions(Date.prototype, 'Date.prototype.', 'getYear setYear', ZONE),
      // These depend on the time zone only in the hour that repeats when daylight saving time ends, and for historical
      // dates. They are mapped to their UTC versions, so that rules that use them keep working.
      ...trapOf(Date.prototype, 'getSeconds', () => Date.prototype.getUTCSeconds),
      ...trapOf(Date.prototype, 'setSeconds', () => Date.prototype.setUTCSeconds),
      ...trapOf(Date.prototype, 'setMilliseconds', () => Date.prototype.setUTCMilliseconds),
      ...trapOf(Date.prototype, 'constructor', (original) => this.#date(original)),
      ...functions(temporal['Now'] ?? {}, 'Temporal.Now.', TEMPORAL_NOW, CLOCK),
      ...TEMPORAL_TYPES.split(' ').flatMap((type) =>
        functions(temporal[type]?.prototype ?? {}, '', 'toLocaleString', LOCALE),
      ),
      ...trapOf(Url, 'parse', (original) => this.#url(original)),
      ...trapOf(globalThis, 'URL', (original) => this.#url(original)),
    ];
    return { basic, strict: [...basic, ...further] };
  }

  #url(original: Callable): unknown {
    return new Proxy(original, {
      apply: (target, self, args) => Reflect.apply(target, self, this.#urlArguments(args)),
      construct: (target, args, newTarget) => Reflect.construct(target, this.#urlArguments(args), newTarget),
    });
  }

  /**
   * Replaces `URL.canParse` with a call of the constructor. On Node 20 and 22 `canParse` changes its answer for some
   * hosts once V8 has optimised the caller; the constructor does not.
   */
  #canParse(original: Callable, Url: typeof URL): unknown {
    return (...given: unknown[]): unknown => {
      if (given.length === 0) return original();
      const [url, base] = this.#urlArguments(given);
      try {
        return new Url(url as string, base) instanceof Url;
      } catch (error) {
        // Rethrow a stack overflow: it does not mean that the URL is invalid.
        if ((error as Error).name === 'RangeError') throw error;
        return false;
      }
    };
  }

  /** Converts the URL and its base to text once, and checks them. */
  #urlArguments(given: readonly unknown[]): (string | undefined)[] {
    const texts = given.slice(0, 2).map((one, at) => (at === 1 && one === undefined ? undefined : `${one}`));
    // A text without a scheme is not a URL in any version of Node, and rules may legitimately test such a text.
    const mayBeUrl = texts.some((text) => text?.includes(':'));
    if (this.#isStrict && mayBeUrl && !texts.every((text) => text === undefined || isPortableUrl(text)))
      this.#check('this URL', URL_TEXT);
    return texts;
  }

  #intl(original: object): unknown {
    return new Proxy(original, {
      get: (target, key) => {
        this.#check('Intl', LOCALE);
        return Reflect.get(target, key);
      },
    });
  }

  #date(original: Callable): unknown {
    const now = (): unknown => {
      this.#check('Date.now()', CLOCK);
      return Reflect.get(original, 'now')();
    };
    const parse = (given: unknown): unknown => {
      const text = this.#isStrict ? `${given}` : given;
      this.#checkDateText(text);
      return Reflect.get(original, 'parse')(text);
    };
    return new Proxy(original, {
      get: (target, key) => (key === 'now' ? now : key === 'parse' ? parse : Reflect.get(target, key)),
      apply: (target) => {
        this.#check('Date()', CLOCK);
        return target();
      },
      construct: (target, args, newTarget) => {
        if (args.length === 0) this.#check('new Date()', CLOCK);
        else if (args.length > 1) this.#check('new Date(year, month)', ZONE);
        const value = args.length === 1 && this.#isStrict ? dateArgument(args[0]) : args[0];
        if (args.length === 1) this.#checkDateText(value);
        return Reflect.construct(target, args.length === 1 ? [value] : args, newTarget);
      },
    });
  }

  /** Rejects date strings that would be parsed in the member's local time zone, or in an engine-specific way. */
  #checkDateText(text: unknown): void {
    if (typeof text !== 'string') return;
    if (!/^\d{4}(?:-\d\d){0,2}(?:T[\d:.]+(?:Z|[+-]\d\d:\d\d))?$/.test(text))
      this.#check('a date without a time zone', DATE_TEXT);
    else if (this.#isStrict && !isPortableDate(text)) this.#check('a date that does not exist', DATE_TEXT);
  }
}

/** Converts an object as `new Date(object)` would: a list such as `['2030-01-31T12:00']` becomes text. */
function dateArgument(given: unknown): unknown {
  if (Object(given) !== given || types.isDate(given)) return given;
  const object = given as Record<PropertyKey, Callable | undefined>;
  const convert = object[Symbol.toPrimitive];
  if (convert !== undefined) return convert.call(object, 'default');
  const value = typeof object.valueOf === 'function' ? object.valueOf() : object;
  return Object(value) === value ? `${given}` : value;
}

function trapOf(owner: object, key: string, standInFor: Trap['standInFor']): Trap[] {
  const isReplaceable = Object.getOwnPropertyDescriptor(owner, key)?.writable === true;
  return isReplaceable
    ? [{ owner: owner as Owner, key, standInFor, original: undefined, standIn: undefined }]
    : [];
}

/**
 * Sets a property, and ignores failure. An application may freeze its built-in objects at any time; they then stay
 * unguarded, which must not cause commands to be refused.
 */
function assign({ owner, key }: Trap, value: unknown): void {
  try {
    owner[key] = value;
  } catch {}
}

/** The single guard of this process, which blocks the clock and other non-deterministic globals while rules run. */
export const GUARD: Guard = new GlobalGuard();
