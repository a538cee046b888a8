export { entriesOf } from './batch-entries.ts';
export { type CheckedLog, checkMerkleLog } from './check.ts';
export {
  type Certified,
  Cosigning,
  type CosigningChannel,
  type CosigningCrypto,
  type CosigningEpoch,
  type CosigningFault,
  type CosigningOptions,
  type Divergence,
} from './cosigning.ts';
export {
  completeDraft,
  type EntryDraft,
  type HashedDrafts,
  hashDrafts,
  type PackedDrafts,
  packDrafts,
  splitEntries,
  type TextDigest,
} from './entry-drafts.ts';
export { type FilePiece, type Folder, MemoryFolder } from './folder.ts';
export { type HashedEntries, MerkleLog, type MerkleLogOptions } from './merkle-log.ts';
export type { LeafRange } from './ranges.ts';
export { decodeNote, encodeNote } from './record-note.ts';
export { type RecordEnd, Recorder, type RecordStart, storedEntryBytes } from './recorder.ts';
export {
  type CosigningMessage,
  decodeCosigningMessage,
  encodeCosigningMessage,
  type Statement,
} from './statement.ts';
export { type TextHash, textHashWith } from './text-hash.ts';
