// Groups and lobbies within one process. Every second member is in a page.
import * as group from 'quorumcast/group';
import * as lobby from 'quorumcast/lobby';
import { memoryRooms, NAMES, PEOPLE } from '../data/views.mjs';
import { forBrowsers } from './page.mjs';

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
/** So many people enter a lobby. The first is its host. */
export function enterAll(size, directory, options) {
  const transport = memoryRooms(NODE);
  return Promise.all(PEOPLE.slice(0, size).map((name, i) => libraryAt(i).joinLobby({ name, profile: name, transport, storage: storageAt(i, directory), confirm: () => true, ...options })));
}
