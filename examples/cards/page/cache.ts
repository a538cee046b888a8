import type { Cache } from '../lib/cache.ts';

const PREFIX = 'thirty-one ';
/** The entries of the table at which this page sits. */
const used = new Set<string>();

/** Keeps finished steps in localStorage. When that is full, the entries of other tables go. */
export const localCache: Cache = {
  get(key) {
    used.add(PREFIX + key);
    return localStorage.getItem(PREFIX + key);
  },
  set(key, text) {
    try {
      localStorage.setItem(PREFIX + key, text);
    } catch {
      for (const old of Object.keys(localStorage))
        if (old.startsWith(PREFIX) && !used.has(old)) localStorage.removeItem(old);
      localStorage.setItem(PREFIX + key, text);
    }
  },
};
