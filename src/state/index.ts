export {
  type ByteString,
  fromByteString,
  type HashBytes,
  hashBytesWith,
  textOf,
  toByteString,
  u32,
  u32At,
  utf8Of,
} from './byte-string.ts';
export { checkTrie } from './check.ts';
export { damagedState, foreignState, StateInputError, type StateInputReason } from './errors.ts';
export {
  decodeKey,
  encodeKey,
  KEY_BYTES_MAX,
  type Key,
  type KeyPart,
  MACHINE_SPACE,
  USER_SPACE,
} from './key.ts';
export { MemoryBackend, MemoryStates, type RecordChanges } from './memory.ts';
export { HASH_BYTES, type Path } from './nodes.ts';
export { checkPiece, type Entry, type MadePiece, makePiece, PIECE_BYTES_MAX, type Piece } from './piece.ts';
export { checkKeyProof, proofStaysWithin } from './proof.ts';
export {
  PROOF_FILE_BYTES_MAX,
  type ProofFile,
  type ProofFileOptions,
  parseProofFile,
  type VerifiedFile,
  verifyProofFile,
} from './proof-file.ts';
export { type ProvenValue, type VerifiedValue, verifyValue, verifyValueWith } from './proven-value.ts';
export type { Table, WritableTable } from './records.ts';
export {
  type Backend,
  type KeyRange,
  type OpenStateOptions,
  type Snapshot,
  type StateReader,
  type StateStore,
  type StateView,
  TrieStore,
  type Writes,
} from './store.ts';
export { type Located, Trie } from './trie.ts';
export { sortWrites, TrieWriter } from './update.ts';
export { encodeValue, VALUE_BYTES_MAX, VALUE_DEPTH_MAX } from './value.ts';
