/** `dealRoles`, and the object that it returns. */

import { at } from '../../base/assert.ts';
import { checkCall } from '../../base/call-options.ts';
import { usage } from '../../screens/game/checks.ts';
import { range } from '../crypto/lists.ts';
import { type Dealt, dealRoles, roleCards } from '../protocol/roles.ts';
import { checkNotAsync, checkPlain, playersOf, shown } from './checks.ts';
import type { Context } from './context.ts';
import type { Call } from './sequence.ts';
import type { Plain, RoleSet, Roles, RolesOptions, Secret } from './types.ts';

/** What stands behind a `RoleSet`. */
export interface Rows {
  readonly dealt: Dealt;
  readonly rows: readonly number[];
}

function rolesIn(what: string, list: unknown): string[] {
  if (Array.isArray(list) && [...list].every((role) => typeof role === 'string')) return [...list];
  throw usage(`${what} must be an array of strings`);
}

const rowsOf = (roles: readonly string[], wanted: readonly string[]): number[] =>
  range(roles.length).filter((row) => wanted.includes(at(roles, row)));

function knownBy(options: RolesOptions<string>): Map<string, string[]> {
  checkCall('dealRoles', options, ['knows']);
  const { knows = {} } = options;
  if (Object.prototype.toString.call(knows) !== '[object Object]')
    throw usage('`knows` of dealRoles must be a plain object', "such as { spy: ['spy'] }");
  return new Map(
    Object.entries(knows).map(([role, list = []]) => [role, rolesIn('each entry of `knows`', list)]),
  );
}

export class RoleCalls {
  readonly #context: Context;
  readonly #sets = new Map<unknown, Rows>();
  #isDealt = false;

  constructor(context: Context) {
    this.#context = context;
  }

  deal(names: unknown, list: unknown, options: RolesOptions<string> = {}): Call<Roles> {
    const { turns, keys, sequence, cards } = this.#context;
    const players = playersOf('dealRoles', names, this.#context.players);
    const roles = rolesIn('the roles of dealRoles', list);
    if (players.length === 0 || roles.length !== players.length)
      throw usage(
        `dealRoles takes at least one player, and one role for each, not ${roles.length} for ${players.length}`,
        'repeat a role that several players get',
      );
    const knows = knownBy(options);
    // A second deal would open the same keys, and so tell which role each holder of the first has got.
    if (this.#isDealt)
      throw usage(
        'dealRoles was called twice in one game',
        'make each round a game, or deal cards with `shuffle`',
      );
    this.#isDealt = true;
    const known = roles.map((role) => rowsOf(roles, knows.get(role) ?? []));
    return {
      terms: `${cards.describe(players)}, ${cards.describe(roles)}, knows: ${JSON.stringify(Object.fromEntries([...knows].sort()))}`,
      activity: 'shuffling',
      run: async () =>
        this.#rolesOf(roles, await dealRoles(turns, keys, players, known, sequence.nextOrder(roles.length))),
    };
  }

  /** @throws QuorumcastError ERR_USAGE */
  rowsOf(set: unknown): Rows {
    const rows = this.#sets.get(set);
    if (rows !== undefined) return rows;
    throw usage(
      `\`countsFor\` must come from \`anyOf\` of this game's roles, unlike ${shown(set)}`,
      "write for example countsFor: roles.anyOf('spy')",
    );
  }

  #rolesOf(roles: readonly string[], dealt: Dealt): Roles {
    const cards = (face: unknown = (role: string) => role): Promise<Map<string, Secret>> =>
      this.#context.sequence.call('roles.cards', () => this.#cards(roles, dealt, face));
    return {
      peek: () =>
        this.#context.cards.peeked(
          dealt.own && { role: at(roles, dealt.own.row), knows: [...dealt.own.knows] },
        ),
      cards: cards as Roles['cards'],
      anyOf: (...wanted) => {
        if (wanted.some((role) => typeof role !== 'string'))
          throw usage('anyOf takes each role as an argument', "write for example anyOf('spy', 'assassin')");
        const set: RoleSet = Object.freeze({ roles: Object.freeze(wanted) });
        this.#sets.set(set, { dealt, rows: rowsOf(roles, wanted) });
        return set;
      },
    };
  }

  #cards(roles: readonly string[], dealt: Dealt, face: unknown): Call<Map<string, Secret>> {
    const { turns, keys, cards } = this.#context;
    if (typeof face !== 'function')
      throw usage(`roles.cards takes a function or nothing, not ${shown(face)}`);
    const faces = roles.map((role): Plain => {
      const value: unknown = face(role);
      checkNotAsync('the function of roles.cards', value);
      checkPlain(`the face of the role ${shown(role)}`, value);
      return value;
    });
    async function run(): Promise<Map<string, Secret>> {
      const values = new Set(faces);
      const points = faces.map((value) => cards.faceOf(value));
      const boxes = await roleCards(turns, keys, dealt, points);
      const own = dealt.own && faces[dealt.own.row];
      return new Map(
        dealt.players.map((player, seat) => {
          const seen = player === keys.shares.self ? own : undefined;
          return [player, cards.secretOf({ box: at(boxes, seat), values, seen })];
        }),
      );
    }
    return { terms: cards.describe(faces), activity: 'shuffling', run };
  }
}
