// Members of a group of their own, who play `wolves.mjs` by `runGame`.
import { NAMES } from '../data/views.mjs';
import { alike, say } from './kit.mjs';
import { choiceOf, sayEnd, wolves } from './wolves.mjs';

/** The options of a group that suits secrets, with a member for each key. */
export const optionsFor = (name, keys, more) => ({ name, members: Object.fromEntries(keys.map(({ publicKey }, i) => [NAMES[i], publicKey])), quotaBytes: 2 ** 24, payloadBytes: 3_000, ...more });
/** A new group in memory, with a member for each library. */
export function joinAll(name, libraries, more) {
  const keys = libraries.map((library) => library.generateKey());
  const options = optionsFor(name, keys, { storage: 'memory', transport: libraries[0].createMemoryRelay(), ...more });
  return Promise.all(libraries.map((library, i) => library.joinGroup({ ...options, key: keys[i] })));
}
export const about = ({ members }, number = 1) => ({ number, players: members });

/** Plays to the end, and returns the last views. */
export async function sayWolves(label, all, libraries) {
  const views = [];
  const results = await Promise.all(all.map((member, i) => libraries[i].runGame(member, about(member), libraries[i].withSecrets(wolves), ({ view, move }) => {
    views[i] = view;
    return move?.answer?.(choiceOf(move, i));
  })));
  sayEnd(label, all.map(({ name }) => name), views);
  const { players, roles } = views[0].end;
  say(`${label}, the wolves win`, alike([players.filter((_, at) => roles[at] === 'wolf'), ...results.map(({ winners }) => winners)]));
  return views;
}
