/** Checks what rules pass, for authors without a compiler. Every function throws ERR_USAGE. */

import type { JoinedGroup } from '../../group.ts';
import { usage } from '../../screens/game/checks.ts';
import type { Plain } from './types.ts';

const MEMBERS_MAX = 12;
const MIXED_MAX = 256;
const PAYLOAD_BYTES_MIN = 3_000;

/** It quotes no object, which might hold a secret. */
export function shown(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.slice(0, 40));
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return String(value);
  if (Array.isArray(value)) return 'an array';
  return 'then' in value ? 'a promise' : 'an object';
}

/** What most likely went wrong, where this value came in place of a secret or a list. */
export function adviceOn(value: unknown, otherwise: string): string {
  if (value === undefined) return 'the deck or hand may be empty, or the position may be wrong';
  return shown(value) === 'a promise' ? 'an `await` is missing' : otherwise;
}

export function checkGroup({ members, status, payloadBytes }: JoinedGroup): void {
  if (members.length > MEMBERS_MAX)
    throw usage(
      `withSecrets takes groups of up to ${MEMBERS_MAX} members, and this one has ${members.length}`,
    );
  const { quota, state } = status();
  if (quota === undefined && state !== 'closed')
    throw usage(
      'withSecrets needs a group with `quotaBytes` below Infinity, or a liar could make the members drop what a reload needs',
      'pass for example `quotaBytes: 16 * 2 ** 20` to joinGroup at every member. Tables and lobbies do so by themselves',
    );
  if (payloadBytes < PAYLOAD_BYTES_MIN)
    throw usage(
      `withSecrets needs \`payloadBytes\` of at least ${PAYLOAD_BYTES_MIN}, and this group has ${payloadBytes}`,
      'raise that option at every member, or leave it out',
    );
}

export function isPlain(value: unknown): value is Plain {
  return value === null || ['string', 'number', 'boolean'].includes(typeof value);
}

/** `result` is what a function of the rules has returned. */
export function checkNotAsync(what: string, result: unknown): void {
  if (shown(result) !== 'a promise') return;
  // Unhandled, its rejection would end the process.
  Promise.resolve(result).catch(() => undefined);
  throw usage(`${what} has returned a promise`, 'it must not be `async`');
}

export function checkPlain(what: string, value: unknown): asserts value is Plain {
  if (isPlain(value)) return;
  throw usage(
    `${what} must be a string, a number, a boolean or null, not ${shown(value)}`,
    adviceOn(value, 'for anything else, take an index into a list of your own'),
  );
}

/** Returns a copy. A string is iterable too, but is more likely meant as one item. */
export function listOf(call: string, items: unknown): unknown[] {
  if (typeof items === 'object' && items !== null && Symbol.iterator in items)
    return [...(items as Iterable<unknown>)];
  throw usage(
    `${call} takes a list, not ${shown(items)}`,
    adviceOn(items, 'put a single item into an array'),
  );
}

export function checkMixed(call: string, { length }: readonly unknown[]): void {
  if (length > MIXED_MAX) throw usage(`${call} takes up to ${MIXED_MAX} items, not ${length}`);
}

export function checkPlayer(call: string, name: unknown, players: readonly string[]): asserts name is string {
  if (players.includes(name as string)) return;
  throw usage(
    `${call} names ${shown(name)}, which is no player of this game`,
    `the players are ${players.join(', ')}. Take \`game.players\`, since \`group.members\` also has those who sit out`,
  );
}

/** Returns a copy. */
export function playersOf(call: string, names: unknown, players: readonly string[]): string[] {
  if (!Array.isArray(names)) throw usage(`${call} takes an array of players, not ${shown(names)}`);
  for (const [at, name] of names.entries()) {
    checkPlayer(call, name, players);
    if (names.indexOf(name) < at) throw usage(`${call} names ${shown(name)} twice`);
  }
  return [...names];
}
