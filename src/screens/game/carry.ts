/** What one game hands to the next. `runGame` and a table check it alike, so its size does not depend on anybody's name. */

import { flawOfJson } from '../../group/lobby/table/plain-json.ts';
import { QuorumcastError } from '../../group.ts';
import { kindOf, shown, usage } from './checks.ts';
import type { Carry } from './types.ts';

/** For all values together. With the longest names and scores, twelve seats leave little more of a table's result. */
export const CARRY_BYTES_MAX = 1_024;

const HINT = 'write { table: { blind: 5 }, members: new Map([[member, 100]]) }. Both fields are optional';

/** The length of these values as JSON. Undefined counts for nothing. */
export function jsonBytes(...values: readonly unknown[]): number {
  return new TextEncoder().encode(values.map((value) => JSON.stringify(value)).join('')).length;
}

/**
 * Returns a copy as a table would store it, with `members` in the order of the group. `what` is the name of the field.
 * @throws QuorumcastError ERR_USAGE, ERR_PAYLOAD_TOO_LARGE
 */
export function readCarry(what: string, given: unknown, everybody: readonly string[]): Carry | undefined {
  if (given === undefined) return undefined;
  if (kindOf(given) !== 'Object')
    throw usage(`\`${what}\` must be a plain object, not ${shown(given)}`, HINT);
  const { table, members, ...others } = given as Carry;
  for (const name of Object.keys(others))
    throw usage(`\`${what}\` has the unknown field ${shown(name)}`, HINT);
  if (members !== undefined && kindOf(members) !== 'Map')
    throw usage(`\`${what}.members\` must be a Map, not ${shown(members)}`, HINT);
  for (const name of members?.keys() ?? [])
    if (!everybody.includes(name))
      throw usage(
        `\`${what}.members\` has ${shown(name)}, which is no member`,
        `the members are ${everybody.join(', ')}`,
      );
  const shared = table === undefined ? undefined : copyOf(table, `${what}.table`);
  const values = new Map(
    everybody
      .filter((member) => members?.get(member) !== undefined)
      .map((member) => [member, copyOf(members?.get(member), `${what}.members.get(${shown(member)})`)]),
  );
  const bytes = jsonBytes(shared, ...values.values());
  if (bytes > CARRY_BYTES_MAX)
    throw new QuorumcastError(
      'ERR_PAYLOAD_TOO_LARGE',
      `the values of \`${what}\` have ${bytes} bytes of JSON, and the limit is ${CARRY_BYTES_MAX}`,
      { hint: 'carry only what the next game needs. The values of members that sit out count too' },
    );
  return { ...(shared !== undefined && { table: shared }), ...(members && { members: values }) };
}

/**
 * What the next game gets, after rules that got `carried` have returned `returned`. Otherwise a player could shed a loss by sitting
 * out, by giving up, or by having a game called off. @throws QuorumcastError as `readCarry`
 */
export function nextCarry(
  carried: Carry | undefined,
  returned: unknown,
  everybody: readonly string[],
): Carry | undefined {
  const carry = readCarry('carry', returned, everybody);
  if (carry?.members === undefined) return carry ?? carried;
  const kept = carried?.members ?? [];
  return readCarry('carry', { ...carry, members: new Map([...kept, ...carry.members]) }, everybody);
}

function copyOf(value: unknown, path: string): unknown {
  const flaw = flawOfJson(value, path);
  if (flaw === undefined) return JSON.parse(JSON.stringify(value));
  throw usage(`only plain JSON can be carried, but ${flaw}`, 'a Map or a Set fits once it is an array');
}
