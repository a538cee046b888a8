export { checkLog, type LogProgress } from './check-log.ts';
export { DISK, type Disk, type HeldDirectory, type ReadableFile } from './disk.ts';
export { DiskFolder } from './disk-folder.ts';
export { FileStore, type FileStoreOptions } from './file-store.ts';
export { filesIn, readIfThere, readNowIfThere } from './files.ts';
export { checksumField, checksummedJson, matchesChecksum } from './json-checksum.ts';
export { openMemoryStore } from './memory-store.ts';
export {
  lockDirectory,
  type NewLogIdentity,
  newLogIdentity,
  removeLog,
  type StoreNotice,
} from './open-log.ts';
export {
  checkOrderFile,
  lastOrderedEpoch,
  type OrderOwner,
  openOrderLog,
  readOrderLog,
} from './order-file.ts';
export { deliveredBefore, identityOfLog, refuseForeignLog } from './recovery.ts';
export { KEEP_ALL, type Retention } from './retention.ts';
export { markStaleLog, refuseStaleLog } from './stale-log.ts';
export { KNOWN_SEGMENTS } from './trimmer.ts';
