// A game among whole members in virtual time, whose order a test can stop. Only an early result can come then.
import { toHex } from '../../../../src/base/bytes.ts';
import { GroupWorld } from '../../../../src/lab/virtual/group-world.ts';
import { ANY_MOVE, launchPage } from './page.ts';

export const KINDS = ['move', 'die', 'sealed'];
/** The topic of the first question that `one` puts. */
export const FIRST = 'move/1 1 1 q';

/** Asks `player`, or for a sealed move all players. Returns the moves and the die. */
export async function one(game, kind, { player = 'p00', timeoutMs = 3_000 } = {}) {
  const options = { schema: ANY_MOVE, timeoutMs, random: kind === 'die' };
  const { move, moves, random } = await (kind === 'sealed'
    ? game.askMoves('q', game.players, options)
    : game.askMove('q', player, options));
  return { moves: moves ? [...moves.values()] : [move ?? []].flat(), ...(random && { die: toHex(random) }) };
}

/**
 * Runs `steps(game, group)` as the rules at n members, and lets the first question open. A page has the `result` of `steps`, the
 * `game` that `runGame` returns, and a list of what it has `sent`.
 */
export async function tableOf(n, steps, { seed = 1, ...options } = {}) {
  const world = new GroupWorld(n, seed);
  const table = {
    world,
    pages: [],
    /** The numbers of the members that send no marks, and the names of those that are offline. */
    mute: new Set(),
    offline: new Set(),
    results: () => table.pages.map(({ result }) => result),
    stall: () => Object.assign(table, { mute: new Set(world.names.keys()) }),
    /** Everybody who is asked moves 5. */
    async move(ms = 500) {
      for (const { board } of table.pages) void board.move?.answer?.(5);
      await world.pass(ms);
    },
    async resume(ms = 3_000) {
      table.mute.clear();
      await world.pass(ms);
    },
    async restart(id, more = {}) {
      table.pages[id].kill();
      return play(await launch(id, more));
    },
  };
  async function launch(id, more = {}) {
    const sent = [];
    const watching = { isMute: () => table.mute.has(id), onSent: (what) => sent.push(what) };
    const page = await world.wait(launchPage(world, id, { ...options, ...watching, ...more }));
    table.pages[id] = Object.assign(page, { sent });
    return page;
  }
  function play(page) {
    async function rules(group, game) {
      page.result = await steps(game, group);
      return {};
    }
    const about = { number: 1, players: world.names };
    page.game = page.runGame(page.group, about, rules, (board) => Object.assign(page, { board }));
    page.game.then(
      () => Object.assign(page, { isOver: true }),
      (error) => Object.assign(page, { error }),
    );
    return page;
  }
  world.relay = ({ from, to, packet }) => {
    if (!table.offline.has(from) && !table.offline.has(to))
      world.deliver(to, packet, 20 + world.prng.below(10));
  };
  for (const id of world.names.keys()) await launch(id);
  for (const page of table.pages) play(page);
  await world.pass(1_500);
  return table;
}
