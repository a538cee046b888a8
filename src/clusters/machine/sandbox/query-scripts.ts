import { QUERY_NAME_PATTERN } from '../../../proof/query.ts';
import { UNKNOWN_QUERY } from '../executor/clients/client-queries.ts';
import type { Host, Instance } from './instance.ts';

/**
 * Makes `clientQueries` callable in version 1 of the sandbox engine, whose startup script (`prelude.ts`) cannot change
 * and knows only `queries`. This script replaces the rules by an object whose one query, `client`, passes the call on.
 * It runs after the snapshot of the sandbox's memory was taken, and that snapshot is restored after the call, so no
 * command can notice it.
 */
export const CLIENT_QUERY_SCRIPT = `{
  const named = Object(globalThis.quorumcastRules.default.clientQueries);
  const client = (view, name, args, client) => {
    if (Object.hasOwn(named, name) && typeof named[name] === 'function')
      return named[name](view, args === '' ? undefined : JSON.parse(args), { client });
    throw new globalThis.quorumcast.Refusal('${UNKNOWN_QUERY}');
  };
  globalThis.quorumcastRules = { default: { transact: client, queries: { client } } };
}`;

/** What JSON makes of `NaN`, a `Map` and a typed array. A method beside other fields leaves no trace, and is no data. */
export const TRACE_OF_LOSS = /null|\{\}|\{"0":/;

/** Replaces the rules in the same way, by queries that make the check of `exactJson` on their results. */
export const EXACT_RESULT_SCRIPT = `{
  const { queries } = globalThis.quorumcastRules.default;
  const check = (value, name) => {
    if (typeof value?.toJSON === 'function') value = value.toJSON(name);
    const type = typeof value;
    if (value == null || type === 'string' || type === 'boolean' || Number.isFinite(value)) return;
    const kind = Object.prototype.toString.call(value);
    if (kind === '[object Object]' || kind === '[object Array]') for (const key of Object.keys(value)) check(value[key], key);
    else throw new TypeError('JSON cannot hold ' + (type === 'number' ? value : 'a ' + kind.slice(8, -1)) + (name && ' at "' + name + '"'));
  };
  const get = (_, name) => (...args) => check(queries[name](...args), '');
  globalThis.quorumcastRules = { default: { transact: check, queries: new Proxy({}, { get }) } };
}`;

/** Replaces the rules in the same way, by a query that lists the names. */
const NAMES_SCRIPT = `{
  const named = Object(globalThis.quorumcastRules.default.clientQueries);
  const names = () => Object.keys(named).filter((name) => typeof named[name] === 'function' && !name.includes(' ')).join(' ');
  globalThis.quorumcastRules = { default: { transact: names, queries: { names } } };
}`;
const NAMES_FUEL = 5_000_000;
const NAMES_MAX = 1_000;

/** Returns the names in `clientQueries` that clients can call. Rules can replace the built-in functions, and so hide them. */
export function clientQueryNames(instance: Instance): readonly string[] {
  let json = '';
  const host: Host = (name, [result]) => {
    if (name === 'done') json = String(result);
    return undefined;
  };
  instance.run('["query","names",[]]', undefined, NAMES_FUEL, host, NAMES_SCRIPT);
  return json
    .slice(1, -1)
    .split(' ', NAMES_MAX)
    .filter((name) => QUERY_NAME_PATTERN.test(name));
}
