/** The functions that the host gives to the prelude, in the order of its parameters. */
export const HOST_FUNCTIONS = [
  'get',
  'range',
  'put',
  'putJson',
  'remove',
  'emit',
  'wakeAt',
  'id',
  'log',
  'done',
  'doneJson',
  'fail',
] as const;

export type HostFunction = (typeof HOST_FUNCTIONS)[number];

/** The most characters of a query's result as JSON. Parsing more would stall the event loop. */
export const QUERY_RESULT_MAX = 2_097_152;

/**
 * The script that runs in the engine before the rules. It builds `tx` and `context` from the functions of the host, and
 * returns the one function that the host calls. Only primitive values pass between the two, and as the first argument a
 * key. If that is no dense array the host answers with an empty text, and gets a copy.
 *
 * Every byte of this text, even in a comment, can change how much fuel a call takes. It is part of engine 1.
 */
export const PRELUDE: string = String.raw`(get, range, put, putJson, remove, emit, wakeAt, id, log, done, doneJson, fail) => {
  const { apply, construct } = Reflect;
  const { parse, stringify } = JSON;
  const { isArray } = Array;
  const { keys, getPrototypeOf, hasOwn, assign } = Object;
  const { isFinite, isInteger } = Number;
  const plain = Object.prototype;
  const SYNCHRONOUS = 'members would come to different states: write it without ${'`async` and `await`'}, and put data from outside into the command';
  const VALUE_MAX = 65536;
  const RANGE_OPTIONS = ['prefix', 'after', 'before', 'reverse', 'limit'];
  let rules, schema;

  const isCode = (code) => typeof code === 'string' && /^[\w.-]{1,64}$/.test(code);
  class Refusal extends Error {
    constructor(code, message = code, options) {
      if (!isCode(code)) throw new TypeError('the code of a Refusal has 1 to 64 letters, digits, ".", "_" and "-"');
      super(message, options);
      this.name = 'Refusal';
      this.code = code;
      this.definite = true;
    }
  }
  const usage = (message, hint) => assign(new Error(message), { name: 'QuorumcastError', code: 'ERR_USAGE', hint });
  const badInput = (reason, message) => assign(new RangeError(message), { name: 'StateInputError', reason });
  const notKey = (key) => badInput('invalid-key', "a key is an array, such as ['balance', name], not " + typeof key);
  const tooLarge = () => badInput('value-too-large', 'a value takes at most 65536 bytes as JSON: spread it over several keys');

  // Finds what JSON would change. The answer is [what, remedy, ...path], or undefined.
  let parts = 0;
  const flawOf = (value, depth) => {
    if (typeof value !== 'object') {
      if (typeof value === 'string' || isFinite(value) || typeof value === 'boolean') return;
      if (typeof value === 'number') return ['is ' + value, 'store a finite number or null'];
      if (value === undefined) return ['is undefined', 'store null, or delete the key'];
      return typeof value === 'bigint' ? ['is a BigInt', 'store it as a string'] : ['is a ' + typeof value, 'store data only'];
    }
    if (value === null) return;
    if (depth >= 64) return ['contains itself or has over 64 levels', 'flatten it'];
    let names;
    if (!isArray(value)) {
      const prototype = getPrototypeOf(value);
      if (prototype !== plain && prototype !== null && getPrototypeOf(prototype) !== null)
        return ['is a ' + value.constructor?.name, 'store plain objects, arrays, strings and numbers'];
      names = keys(value);
    }
    const count = (names ?? value).length;
    if ((parts += count) > VALUE_MAX) throw tooLarge();
    for (let i = 0; i < count; i++) {
      const name = names === undefined ? i : names[i];
      const item = value[name];
      if (typeof item === 'string' || (item === undefined && names !== undefined)) continue;
      const flaw = flawOf(item, depth + 1);
      if (flaw !== undefined) return flaw.splice(2, 0, name), flaw;
    }
  };
  const jsonOf = (value) => {
    parts = 0;
    const flaw = flawOf(value, 0);
    if (flaw !== undefined) {
      const [what, remedy, ...path] = flaw;
      const place = path.slice(0, path.length < 64 ? 64 : 4).map((name) => '[' + stringify(name) + ']').join('');
      throw badInput('invalid-value', 'value' + place + ' ' + what + ', which JSON cannot hold: ' + remedy);
    }
    const text = stringify(value);
    if (text.length > VALUE_MAX) throw tooLarge();
    return text;
  };

  const listOf = (...items) => items;
  const copyOf = (key) => {
    if (!isArray(key)) throw notKey(key);
    return apply(listOf, undefined, key);
  };
  const view = {
    get(key) {
      const found = get(key);
      if (typeof found !== 'string') return found;
      return found ? parse(found) : view.get(copyOf(key));
    },
    range(options = {}) {
      const { prefix = [], after, before, reverse, limit } = options;
      if (!isArray(prefix)) throw notKey(prefix);
      if (after !== undefined && !isArray(after)) throw notKey(after);
      if (before !== undefined && !isArray(before)) throw notKey(before);
      const unknown = keys(options).find((name) => !RANGE_OPTIONS.includes(name));
      return parse(range(unknown, limit, reverse, prefix.length, after?.length, before?.length, ...prefix, ...(after ?? []), ...(before ?? [])));
    },
  };
  const tx = {
    ...view,
    emit(topic, value) {
      emit(typeof topic === 'string' && topic.length <= 128 ? topic : '', jsonOf(value));
    },
    put(key, value) {
      if (typeof value === 'number' || typeof value === 'string') {
        if (put(key, value) !== undefined) put(copyOf(key), value);
        return;
      }
      const json = jsonOf(value);
      if (putJson(key, json) !== undefined) putJson(copyOf(key), json);
    },
    delete(key) {
      remove(copyOf(key));
    },
    wakeAt(time, key) {
      if (rules.onWake === undefined) throw usage('these rules cannot name a deadline', 'add onWake(tx, key, context) to them');
      wakeAt(copyOf(key), typeof time === 'number' ? time : -1);
    },
  };

  const say = (text) => log(Object(text) === text ? '[not a text: use JSON.stringify]' : String(text).slice(0, 1000));
  let agreedTime;
  // Every call starts from the same memory, so one context serves them all.
  const context = new (class Context {
    from; client; via; index;
    id = () => id();
    log = say;
    get now() {
      if (agreedTime !== undefined) return agreedTime;
      throw usage('these rules have no agreed time', 'add ${'`tickMs: 0`'} to them, and the members tell each other their clocks');
    }
  })();

  const forbid = (what, hint) => {
    throw usage('rules cannot use ' + what + ': members would come to different states', hint);
  };
  const CLOCK = 'use ${'`context.now`'}, which all members agree on, and ${'`new Date(context.now)`'}';
  const RealDate = Date;
  RealDate.now = () => forbid('Date.now()', CLOCK);
  globalThis.Date = RealDate.prototype.constructor = new Proxy(RealDate, {
    apply: () => forbid('Date()', CLOCK),
    construct: (_, args, target) => (args.length === 0 ? forbid('new Date()', CLOCK) : construct(RealDate, args, target)),
  });
  Math.random = () => forbid('Math.random()', 'put the random value into the command, or use ${'`context.id()`'} for an id');
  const wordOf = (value) => {
    try {
      return Object(value) === value && !(value instanceof Error) ? (stringify(value) ?? typeof value) : String(value);
    } catch {
      return '[not a text]';
    }
  };
  const print = (...values) => say(values.map(wordOf).join(' '));
  globalThis.console = { log: print, debug: print, info: print, warn: print, error: print };
  globalThis.quorumcast = { defineRules: (given) => given, Refusal };

  const textOf = (thrown) => {
    if (!(thrown instanceof Error)) return typeof thrown === 'string' ? thrown : 'the rules threw a value that is no error';
    return thrown.name === 'QuorumcastError' && thrown.hint ? thrown.message + '; ' + thrown.hint : String(thrown.message);
  };
  const report = (thrown) => {
    const isError = thrown instanceof Error;
    if (isError && thrown.name === 'Refusal' && isCode(thrown.code)) fail('refused', textOf(thrown), thrown.code);
    else fail('threw', textOf(thrown), isError ? String(thrown.stack) : '');
  };
  const checkSynchronous = (result) => {
    if (result instanceof Promise) throw new Refusal('async-rules', 'the rules returned a promise; ' + SYNCHRONOUS);
  };
  const finish = (result) => {
    if (result === undefined) return done();
    if (typeof result === 'object') checkSynchronous(result);
    try {
      if (typeof result === 'number' || typeof result === 'string') done(result);
      else doneJson(jsonOf(result));
    } catch (cause) {
      throw new TypeError('the result does not fit: ' + textOf(cause), { cause });
    }
  };
  const refuseCommand = ([{ message = 'it does not fit the schema', path = [] } = {}]) => {
    const steps = path.map((step) => '.' + String(typeof step === 'object' ? step.key : step));
    fail('invalid', 'command' + steps.join('') + ': ' + message, '');
  };

  const fieldsOf = (value) => (Object(value) === value ? value : {});
  const checkFunction = (what, value) => {
    if (typeof value !== 'function') throw what + ' is not a function';
    if (plain.toString.call(value) !== '[object Function]') throw what + ' is asynchronous or a generator; ' + SYNCHRONOUS;
  };
  // Describes a field well enough for the host to tell whether its name is misspelt.
  const outlineOf = (value) => {
    if (Object(value) === value && '~standard' in value) return { isSchema: true };
    if (typeof value === 'function') return { source: String(value) };
    if (Object(value) === value) return { value: {} };
    return { value: typeof value === 'bigint' ? null : value };
  };
  const outlinesOf = (fields) => keys(fields).map((name) => [name, outlineOf(fields[name])]);

  // QuickJS builds the shape of an object anew, name by name, unless another object with those names is alive.
  const COMMON_SHAPES = ['key value', 'value done', 'value typed', 'value issues', 'async'];
  const shapes = [{}];
  const keepShapes = (names) => {
    for (let count = 1; count <= names.length && count <= 16 && shapes.length < 1000; count++)
      shapes.push(Object.fromEntries(names.slice(0, count).map((name) => [name, 0])));
  };

  const CALLS = {
    command(command) {
      if (schema !== undefined) {
        let validated;
        try {
          validated = schema.validate(command);
        } catch (error) {
          return refuseCommand([{ message: textOf(error) }]);
        }
        command = validated.value;
        if (command === undefined && validated instanceof Promise) return refuseCommand([{ message: 'the schema is asynchronous, or has thrown; ' + SYNCHRONOUS }]);
        if (validated.issues !== undefined) return refuseCommand(validated.issues);
      }
      if (typeof rules.transact === 'function') return finish(rules.transact(tx, command, context));
      const type = command?.type;
      if (typeof type !== 'string') throw new TypeError('the command has no ${'`type`'} that is a string');
      if (!hasOwn(rules.transact, type)) throw new TypeError('${'`transact`'} has no function for the type "' + type + '"');
      finish(rules.transact[type](tx, command, context));
    },
    initial: () => finish(rules.initial?.(tx)),
    tick: (call) => finish(rules.onTick?.(tx, call[1], { log: say })),
    wake: (call) => finish(rules.onWake(tx, call[1], { now: call[2], log: say })),
    migrate: (call) => finish(rules.migrate?.(tx, call[1], { state: undefined, log: say })),
    query([, name, args]) {
      const result = rules.queries[name](view, ...args.map((arg) => arg[0]));
      checkSynchronous(result);
      const text = stringify(result);
      if (text?.length > ${QUERY_RESULT_MAX}) throw usage('the result of a query has at most 2 MiB as JSON', 'return it in pages');
      done(text);
    },
    outline() {
      const text = stringify([outlinesOf(rules), outlinesOf(fieldsOf(rules.queries)), outlinesOf(rules.transact)]);
      if (text.length > ${QUERY_RESULT_MAX}) throw tooLarge();
      done(text);
    },
    error: ([, reason, message, hint]) => (reason === null ? usage(message, hint) : badInput(reason, message)),
    settings() {
      rules = globalThis.quorumcastRules?.default;
      if (Object(rules) !== rules) throw 'there is no default export; write: export default defineRules({ transact(tx, command) { } })';
      if (rules.versions !== undefined) throw 'agreed rules are one version; export the newest alone, without "versions"';
      if (rules.apply !== undefined) throw 'agreed rules need "transact", and cannot have "apply"';
      const types = typeof rules.transact === 'object' ? keys(fieldsOf(rules.transact)) : [];
      if (types.length === 0) checkFunction('"transact"', rules.transact);
      for (const type of types) checkFunction('"transact.' + type + '"', rules.transact[type]);
      if (types.length > 0 && rules.command === undefined) throw 'rules with a function for each type need a schema as "command"';
      for (const name of ['initial', 'onTick', 'onWake', 'migrate']) if (rules[name] !== undefined) checkFunction('"' + name + '"', rules[name]);
      const queries = keys(fieldsOf(rules.queries));
      for (const name of queries) checkFunction('the query "' + name + '"', rules.queries[name]);
      if (rules.command !== undefined) {
        schema = fieldsOf(rules.command)['~standard'];
        if (typeof schema?.validate !== 'function') throw '"command" is not a Standard Schema; make it with valibot 1, zod 3.24 or later, or ArkType 2';
        if (rules.command.async === true) throw 'the schema "command" is asynchronous; ' + SYNCHRONOUS;
      }
      const { name, onTick, onWake, clients = false, resetTime = false, tickMs = onTick ? 1000 : onWake || clients ? 0 : undefined } = rules;
      if (name !== undefined && !(typeof name === 'string' && /^[a-z0-9][a-z0-9-]{0,31}$/.test(name)))
        throw '"name" has 1 to 32 of a-z, 0-9 and "-"';
      if (tickMs !== undefined && tickMs !== 0 && !(isInteger(tickMs) && tickMs >= 10 && tickMs <= 86400000))
        throw '"tickMs" is 0, or a whole number from 10 to 86400000';
      if (typeof clients !== 'boolean') throw '"clients" is true or false';
      if (typeof resetTime !== 'boolean') throw '"resetTime" is true or false';
      if (onTick && tickMs === 0) throw '"onTick" is never called with "tickMs: 0"; name deadlines with tx.wakeAt, and handle them in "onWake"';
      const has = [rules.initial, onTick, onWake, rules.migrate].map((part) => part !== undefined);
      done(name, tickMs, clients, resetTime, rules.fractions === true, ...has, ...queries);
    },
    // Zod prepares each part of a schema when it is first used. Unless that is in the image, every command pays for it.
    warm() {
      for (const names of COMMON_SHAPES) keepShapes(names.split(' '));
      const isZod = schema?.vendor === 'zod';
      const seen = new Set(isZod || schema?.vendor === 'valibot' ? [rules.command] : []);
      for (const part of seen) {
        if (seen.size > 20000) break;
        try {
          const isSchema = isZod && '~standard' in part;
          const inner = isSchema ? (part._zod?.def ?? part._def) : part;
          if (inner.type?.endsWith?.('object')) keepShapes(keys(inner.entries ?? inner.shape));
          for (const child of Object.values(inner)) if (typeof child === 'object' && child !== null) seen.add(child);
          if (isSchema) for (const sample of [{}, [], '', 0]) part['~standard'].validate(sample);
        } catch {}
      }
      done();
    },
    collect: () => done(),
  };

  // Without a text, the second argument is what the code of the rules has thrown.
  return (text, from, index, now, client, via) => {
    try {
      if (text === undefined) throw from;
      const call = parse(text);
      if (from === undefined) return CALLS[call[0]](call);
      context.from = from;
      context.client = client;
      context.via = via;
      context.index = index;
      agreedTime = now;
      CALLS.command(call);
    } catch (error) {
      try {
        report(error);
      } catch {
        fail('threw', 'the rules threw a value that is no error', '');
      }
    }
  };
}`;
