// Members of two releases play by `runGame`, and pages of both make six digits, finish a game and watch it.
import { NAMES } from '../data/views.mjs';
import { play } from './game.mjs';
import { alike, closeAll, jsonOf, say, until } from './kit.mjs';
import { openTab } from './tabs.mjs';

/** The member at place `i` always moves `i + 1`. In a unanimous group, members of both releases then give up at each kind of question. */
export async function sayMoves(label, libraries, unanimous) {
  const keys = libraries.map((library) => library.generateKey());
  const players = NAMES.slice(0, keys.length);
  const options = { name: label, members: Object.fromEntries(players.map((name, i) => [name, keys[i].publicKey])), unanimous, storage: 'memory', quotaBytes: 2 ** 24, payloadBytes: 3_000, transport: libraries[0].createMemoryRelay() };
  const all = await Promise.all(libraries.map((library, i) => library.joinGroup({ ...options, key: keys[i] })));
  let number = 0;
  /** By member: the `carry` of its last game. */
  const carried = [];

  /** `quitter` gives up once `topic` awaits `awaited`, who does not move there before that has counted. */
  async function sayGame(what, { quitter, topic, awaited } = {}) {
    const [about, views] = [{ number: ++number, players }, []];
    const results = await Promise.all(all.map((member, i) => libraries[i].runGame(member, { ...about, carried: carried[i] }, play, ({ view, move, giveUp }) => {
      views[i] = view;
      const isDue = move?.topic === topic && move?.awaited.includes(awaited) && (view?.scores.length ?? players.length) === players.length;
      if (isDue && member.name === quitter) return giveUp?.();
      if (!isDue || member.name !== awaited) return move?.answer?.(i + 1);
    })));
    for (const [i, { carry }] of results.entries()) carried[i] = carry;
    const ends = results.map(({ winners, scores, carry }) => [winners, ...scores, carry.table, ...carry.members]);
    say(`${label}, ${what}`, [alike(ends), alike(views), ...ends[0]]);
  }
  await sayGame('all move');
  for (const [quitter, other] of unanimous ? [['anna', 'ben'], ['ben', 'anna']] : []) {
    await sayGame(`${quitter} gives up for a hand`, { quitter, topic: 'hands', awaited: quitter });
    await sayGame(`${quitter} gives up for a turn`, { quitter, topic: 'turn', awaited: quitter });
    await sayGame(`${quitter} gives up in the turn of ${other}`, { quitter, topic: 'turn', awaited: other });
  }
  await closeAll(all);
}

/** A stored duel that has just started. Of the `libraries` of its host and its guest, the one at `own` is this release's. */
export async function sayDigits(label, relay, libraries, own) {
  const { fragment, browsers } = jsonOf('screens/started.json');
  const tabs = browsers.map((browser, i) => openTab(relay, fragment, { browser, library: libraries[i] }));
  const digits = await until('this release has digits', async () => (await tabs[own].call('texts', '.digits'))[0]?.replace(/\D/g, ''));
  say(label, [digits.length, await until('the later release shows them', async () => (await tabs[1 - own].call('text')).replace(/\D/g, '').includes(digits))]);
  await closeAll(tabs);
}
