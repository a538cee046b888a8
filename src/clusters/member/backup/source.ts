import type { FetchPath } from '../../../proof/reader.ts';

/** The member from which a backup is made. Everything that it returns is verified. */
export interface BackupSource {
  /** The files of the member's record, in the layout of `/v1/record/`. */
  readonly record: FetchPath;
  readonly machines: readonly MachineSource[];
  /** The machines that the cluster has by more than a faulty member's word, also if this member does not run them. */
  readonly knownMachines?: readonly string[];
  /**
   * Whether the member is stopped. If so, the signed checkpoint of the record in its files may be older than the last
   * one that the member served while it ran.
   */
  readonly isStopped: boolean;
  /** Up to `FILE_TOPICS` hashes: see `Store.topicsAfter`. */
  topicsAfter?(after: Uint8Array | undefined): Promise<readonly Uint8Array[]>;
  close(): Promise<void>;
}

/** One state machine of a member. */
export interface MachineSource {
  readonly name: string;
  /** Resolves to a `Snapshot`. @throws an error with a code if the member has no state to give */
  snapshot(): Promise<unknown>;
  /** After `snapshot`, for a member that is stopped: the index of its last commit, which may be beyond the snapshot. */
  appliedIndex?(): number;
  /**
   * Fetches one subtree of the state whose Merkle root is `root`, in hexadecimal. Resolves to undefined if the member
   * has dropped that state.
   */
  piece(root: string, path: string): Promise<Uint8Array | undefined>;
  /** Returns the block of outcomes that ends before this leaf (see `blockBefore`). */
  outcomes(until: number): Promise<Uint8Array | undefined>;
}
