import { QuorumcastError } from '../../base/quorumcast-error.ts';

/** The proof that a message has its index in the order. Anybody can check `text` offline: `docs/clusters/guides/receipts.md`. */
export interface Receipt {
  /** The message's index in the order. */
  readonly index: number;
  readonly senderName: string;
  readonly seq: number;
  /** SHA-256 of the payload, hexadecimal. */
  readonly digest: string;
  /** The epoch whose members have signed. */
  readonly epoch: number;
  /** The names of the members whose signatures the receipt carries. */
  readonly signers: readonly string[];
  /** The receipt itself, in the format c2sp.org/tlog-proof. */
  readonly text: string;
}

/** The state of the record at one member. */
export interface RecordView {
  /** The name of the record in its checkpoints. */
  readonly origin: string;
  /** The index of the first message in the record; undefined while this member has yet to learn it. */
  readonly firstIndex: number | undefined;
  /** The number of entries in the record, including those that this member has yet to fetch. */
  readonly size: number;
  /** The size of the newest checkpoint that a quorum of this epoch has signed; 0 if there is none. */
  readonly certified: number;
  /** The number of entries that this member has yet to fetch. */
  readonly missing: number;
  /** An estimate of the bytes that the entries and hashes take. */
  readonly bytes: number;
}

/** The error for calls that need the record in a cluster that has none. */
export function noRecord(): QuorumcastError {
  return new QuorumcastError(
    'ERR_USAGE',
    'this cluster has no record, and so no receipts (a record is a signed transparency log of the ordered messages)',
    {
      hint: 'a definition made with `cluster init --ordered` has one, and an older ordered cluster gets it with `cluster next`',
    },
  );
}
