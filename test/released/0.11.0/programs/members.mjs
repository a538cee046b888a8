// The library in Node and in a page. Every second member is in a page.
import * as group from 'quorumcast/group';
import * as lobby from 'quorumcast/lobby';
import { NAMES } from '../data/views.mjs';
import { forBrowsers } from './page.mjs';

export const NODE = { ...group, ...lobby };
export const PAGE = { ...(await forBrowsers('group')), ...(await forBrowsers('lobby')) };
export const libraryAt = (i) => (i % 2 ? PAGE : NODE);
export const storageAt = (i, directory) => (directory === undefined ? 'memory' : i % 2 ? 'indexeddb' : directory);

/** The keys and options of a new group, as JSON can hold them. */
export function newGroup(name, size, more) {
  const keys = Array.from({ length: size }, () => NODE.generateKey());
  return { keys: keys.map((key) => key.save()), options: { name, members: Object.fromEntries(keys.map((key, i) => [NAMES[i], key.publicKey])), ...more } };
}
/** Starts one of its members. Without a directory it stores nothing. */
export const join = ({ keys, options }, i, transport, directory) => libraryAt(i).joinGroup({ ...options, key: NODE.loadKey(keys[i]), transport, storage: storageAt(i, directory) });
export function joinAll(group, directory) {
  const transport = NODE.createMemoryRelay();
  return Promise.all(group.keys.map((_, i) => join(group, i, transport, directory)));
}
