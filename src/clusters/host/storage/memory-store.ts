import { randomBytes } from 'node:crypto';
import { LOG_ID_BYTES } from '../../../base/codec/handshake.ts';
import { newSalt } from '../../../host/storage/salt.ts';
import { MemoryStore, type MemoryStoreOptions } from '../../../node/log/memory-store.ts';

/** A new log in memory. */
export function openMemoryStore(options: Omit<MemoryStoreOptions, 'logId' | 'salt'>): MemoryStore {
  const logId = new Uint8Array(randomBytes(LOG_ID_BYTES));
  return new MemoryStore({ ...options, logId, salt: newSalt() });
}
