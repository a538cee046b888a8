import type { FetchPath } from '../../proof/reader.ts';

/** A member as a backup reads it. All that it gives is checked. */
export interface BackupSource {
  /** The files of its record, as `/v1/record/` has them. */
  readonly record: FetchPath;
  readonly machines: readonly MachineSource[];
  /** Whether the member is stopped. If so, its checkpoint may be older than the last one that it gave out. */
  readonly isStopped: boolean;
  close(): Promise<void>;
}

/** One state machine of a member. */
export interface MachineSource {
  readonly name: string;
  /** Resolves to a `Snapshot`. @throws an error with a code if the member has no state to give */
  snapshot(): Promise<unknown>;
  /** After `snapshot`, for a member that is stopped: the index of its last commit, which may be beyond the snapshot. */
  appliedIndex?(): number;
  /** `root` is in hexadecimal. Resolves to undefined if the member has dropped that state. */
  piece(root: string, path: string): Promise<Uint8Array | undefined>;
  /** As `blockBefore`. */
  outcomes(until: number): Promise<Uint8Array | undefined>;
}
