// The metadata that a replica stores with the keys of its state. See src/clusters/machine/replica/README.md#messages-and-files.

import { toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Divergence } from '../../../node/calls/machines.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import type { TallyMemory } from '../beginning/beginning.ts';
import type { Began, SealOffer } from '../messaging/peer-messages.ts';

/** An unresolved divergence. The outcome logs differ at `size`. */
export interface Diverged extends Divergence {
  readonly size: number;
}

/** The metadata of one commit. The store protects it with a checksum. */
export interface Saved {
  /** The index of the last message that the state includes. */
  readonly index: number;
  /**
   * The position of the outcome log at this commit, without the entry of `seal`. Absent until the members have agreed
   * where the log begins.
   */
  readonly log?: Pick<SealOffer, 'base' | 'size' | 'edge'> | undefined;
  /** Present if the commit is a seal: a state checkpoint that every member makes at the same index. */
  readonly seal?: Pick<SealOffer, 'version' | 'now'> | undefined;
  /**
   * Set if the state was fetched from peers and is older than this member's log. The messages up to this index must
   * then come from the record.
   */
  readonly gapUntil?: number | undefined;
  readonly tally?: TallyMemory | undefined;
  /**
   * The state was fetched, so `tally` may lack this member's earlier votes to begin the machine. The member must still
   * withdraw them.
   */
  readonly mayHaveVoted?: true | undefined;
  /**
   * Set if there is no state yet, and this member has voted to start the machine from its initial state. `tally` then
   * holds the votes counted up to `index`.
   */
  readonly isVoter?: true | undefined;
  /**
   * This member missed a part of the order while its vote to begin the machine was open, so the machine may have begun
   * unnoticed.
   */
  readonly hasMissed?: true | undefined;
  /** Whether correct members rely on this state. If so, it is never automatically replaced by the initial state. */
  readonly isUsed: boolean;
  readonly began?: Began;
  readonly diverged?: Diverged | undefined;
  /** A digest of this member's rules of the version in force. Absent in a fetched state, and in one of an earlier release. */
  readonly rules?: string | undefined;
}

/** Identifies the cluster and the epoch in which a state was saved. */
interface Provenance {
  readonly epoch: number;
  readonly digest: string;
  readonly origin?: string | undefined;
}

const FORMAT = 1;

export function encodeSaved(saved: Saved, { epoch, digest, record }: EpochDefinition): string {
  const cluster: Provenance = { epoch, digest: toHex(digest), origin: record?.origin };
  return JSON.stringify({ format: FORMAT, cluster, ...saved });
}

/**
 * Returns undefined for a new store.
 * @throws QuorumcastError ERR_DATA_DIR if the state belongs to another order, or was saved by a later release
 */
export function decodeSaved(meta: string, machine: string, definition: EpochDefinition): Saved | undefined {
  if (meta === '') return undefined;
  const { format, cluster, ...saved } = JSON.parse(meta);
  if (format !== FORMAT)
    throw new QuorumcastError('ERR_DATA_DIR', `the state "${machine}" was saved by a later release`, {
      hint: 'run that release, or move the state away: it is then fetched from the other members',
    });
  if (!isOfOrder(cluster, definition)) throw foreign(`the state "${machine}"`);
  return saved;
}

/** The number of entries that the outcome log had at the last commit of a state; 0 while that state is being fetched. */
export function outcomesOf({ partial, meta }: { readonly partial: boolean; readonly meta: string }): number {
  const saved: Partial<Saved> = partial || meta === '' ? {} : JSON.parse(meta);
  return saved.log?.size ?? 0;
}

/** The index of the last message that a state with this metadata contains; undefined for a new store. */
export function savedIndex(meta: string): number | undefined {
  return meta === '' ? undefined : JSON.parse(meta).index;
}

/** The digest of the definition under which a state with this metadata was saved, in hexadecimal. */
export function savedUnder(meta: string): string {
  return JSON.parse(meta).cluster.digest;
}

/** Whether the state was saved in this epoch, or in the previous one with no recovery in between. */
export function isRecent(meta: string, { digest, previous, recovered }: EpochDefinition): boolean {
  const under = savedUnder(meta);
  return (
    under === toHex(digest) ||
    (recovered === undefined && previous !== undefined && under === toHex(previous))
  );
}

/**
 * Whether the state was saved in this cluster's order. A member that joined later lacks the early definitions, so
 * without a record only states of the last two epochs can be checked.
 */
function isOfOrder(saved: Provenance, { epoch, digest, previous, record }: EpochDefinition): boolean {
  if (saved.origin !== undefined) return saved.origin === record?.origin;
  if (previous === undefined || saved.epoch >= epoch) return saved.digest === toHex(digest);
  return saved.epoch < epoch - 1 || saved.digest === toHex(previous);
}

/**
 * The error for a state that was computed from another sequence of ordered messages, such as another cluster's. Its
 * indexes do not refer to this cluster's messages.
 */
export function foreign(what: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_DATA_DIR',
    `${what} belongs to another cluster, or to an earlier order of this one`,
    {
      hint: 'move it away; to carry its contents over, let `initial` return them at every member',
    },
  );
}
