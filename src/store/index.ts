export { closedError, IndexedStore, retentionError } from './indexed-store.ts';
export { LogIndex, type Watermark } from './log-index.ts';
export { hasSkips, type LogSummary } from './log-summary.ts';
export { MemoryLog } from './memory-log.ts';
export { type Backlog, MemoryStore, type MemoryStoreOptions } from './memory-store.ts';
export { Column, type Location } from './payload-table.ts';
export type { Loaded, Store, StoreMemory, StoreRecord, StoreStats, StreamMemory } from './store.ts';
export { StreamHashes } from './stream-hashes.ts';
