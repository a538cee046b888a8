// Groups within one process. Every second member is in a page.
import * as group from 'quorumcast/group';
import * as lobby from 'quorumcast/lobby';
import { NAMES } from '../data/views.mjs';
import { copyOf, jsonOf, textOf } from './kit.mjs';
import { forBrowsers, newBrowser } from './page.mjs';

export const NODE = { ...group, ...lobby };
export const PAGE = { ...(await forBrowsers('group')), ...(await forBrowsers('lobby')) };
export const libraryAt = (i) => (i % 2 ? PAGE : NODE);
const storageAt = (i, directory) => (directory === undefined ? 'memory' : i % 2 ? 'indexeddb' : directory);

/** The keys and options of a new group, as JSON can hold them. */
export function newGroup(name, size, more) {
  const keys = Array.from({ length: size }, () => NODE.generateKey());
  return { keys: keys.map((key) => key.save()), options: { name, members: Object.fromEntries(keys.map((key, i) => [NAMES[i], key.publicKey])), ...more } };
}
/** Starts its members. Without a directory they store nothing. */
export function joinAll({ keys, options }, directory) {
  const transport = NODE.createMemoryRelay();
  return Promise.all(keys.map((key, i) => libraryAt(i).joinGroup({ ...options, key: NODE.loadKey(key), transport, storage: storageAt(i, directory) })));
}
/** Starts the members that a folder of data has stored. */
export async function restore(folder) {
  await newBrowser(textOf(`${folder}/browser.json`));
  const facts = jsonOf(`${folder}/facts.json`);
  return { facts, all: await joinAll(facts, copyOf(`${folder}/members`, `stored-${folder}`)) };
}
