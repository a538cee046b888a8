/** The absolute path of the data directory of each node that has one. */
export const DATA_DIRS: WeakMap<object, string> = new WeakMap();
