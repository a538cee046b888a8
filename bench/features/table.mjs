// Games at a table of four: the calls of secrets, and reloads. Each page has its own copy of the bundle for browsers.
import { bundlePlayer } from '../group/waits/bundle.mjs';
import { VirtualPages } from '../group/waits/virtual-pages.mjs';
import { mean } from '../kit/numbers.mjs';
import { processorMs } from '../kit/processor.mjs';

const SEATS = 4;
const MOVE = { schema: { '~standard': { validate: (value) => ({ value }) } }, timeoutMs: 60_000 };

function gate() {
  const made = {};
  made.opened = new Promise((resolve) => Object.assign(made, { open: resolve }));
  return made;
}

/** `round({ group, game, secrets, world, id }, count)` plays one round. The rules wait before the round that `playTo` has named. */
async function tableOf(seed, round, options) {
  const world = new VirtualPages(
    await bundlePlayer(undefined, new URL('table-player.mjs', import.meta.url)),
    { seed },
  );
  const pages = Array.from({ length: SEATS }, () => world.open());
  const [invitation] = await world.wait(pages[0].player.invite('p0'));
  let stop = { count: 0, ...gate() };
  let arrivals = pages.map(gate);
  function enter(id) {
    const page = pages[id];
    async function rules(group, game, secrets) {
      for (let count = 0; page.isOpen; count += 1) {
        if (count === stop.count) {
          arrivals[id].open();
          await stop.opened;
        }
        if (page.isOpen) await round({ group, game, secrets, world, id }, count);
      }
      await gate().opened;
    }
    return page.player.enter({ ...options, invitation, profile: `p${id}`, rules });
  }
  const untilStop = () => world.wait(...arrivals.map(({ opened }) => opened));
  for (const id of pages.keys()) await world.wait(enter(id));
  await world.pass(2_000);
  await world.wait(pages[0].player.start(), ...pages.map(({ player }) => player.ready()));
  await untilStop();
  return {
    async playTo(count) {
      const { open } = stop;
      [stop, arrivals] = [{ count, ...gate() }, pages.map(gate)];
      open();
      await untilStop();
      await world.pass(1_000);
    },
    /** From a reload of the second page until its rules are back where they were. */
    async reload() {
      [pages[1], arrivals[1]] = [world.reload(pages[1]), gate()];
      const [startMs, before] = [world.nowMs, processorMs()];
      await world.wait(enter(1), arrivals[1].opened);
      const figures = { 'virtual ms': world.nowMs - startMs, 'processor ms': processorMs() - before };
      await world.pass(1_000);
      return figures;
    },
  };
}

async function measureReloads(row, seed) {
  const move = ({ game }, count) => game.askMove('move', game.players[count % SEATS], MOVE);
  const table = await tableOf(seed, move, { thinkMs: 0 });
  for (const count of [10, 100, 500]) {
    await table.playTo(count);
    row('a reload', `${count} moves`, await table.reload());
  }
}

async function measureSecrets(row, seed) {
  const times = new Map();
  async function deal({ game, secrets, world, id }) {
    /** Each call follows a move for which a player has thought, so that it meets idle members. */
    async function timed(call, input, work) {
      await game.askMove('move', game.players[0], MOVE);
      const [name, startMs, before] = [`${call}|${input}`, world.nowMs, processorMs()];
      const result = await work();
      if (id === 0)
        times.set(name, [...(times.get(name) ?? []), [world.nowMs - startMs, processorMs() - before]]);
      return result;
    }
    await timed('shuffle', '8 cards', () => secrets.shuffle(Array(8).keys()));
    const deck = await timed('shuffle', '52 cards', () => secrets.shuffle(Array(52).keys()));
    for (const count of [1, 10]) {
      const hands = game.players.map((player) => [player, deck.splice(0, count)]);
      const [[, hand]] = hands;
      await timed('showTo', `${count} for each`, () => secrets.showTo(hands));
      await timed('revealOnly', `a guess at ${count}`, () => secrets.revealOnly(hand, (card) => card === 7));
      await timed('revealOnly', `the suit of ${count}`, () => secrets.revealOnly(hand, (card) => card < 13));
      await timed('reveal', `${count}`, () => secrets.reveal(hand));
    }
  }
  const table = await tableOf(seed, deal, { hasSecrets: true, thinkMs: 1_500 });
  for (const count of [1, 3]) {
    await table.playTo(count);
    row('a reload with secrets', `${count} deals`, await table.reload());
  }
  for (const [name, all] of times)
    row(...name.split('|'), {
      'virtual ms': mean(all.map(([ms]) => ms)),
      'processor ms of each player': mean(all.map(([, ms]) => ms / SEATS)),
    });
}

export async function measure(row, seed) {
  await measureReloads(row, seed);
  await measureSecrets(row, seed);
}
