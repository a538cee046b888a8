import type { NodeId } from '../../../base/committee/committee.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { BlockingChange, EpochsView } from '../../../node/calls/epochs.ts';
import type { EpochStart } from '../../../node/running-epoch.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Logger } from '../../host/options/api.ts';
import type { EpochDirectory, EpochRecord } from '../epochs/epoch-directory.ts';
import type { EpochKeys } from '../epochs/epoch-keys.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { AwaitedTopics } from '../sync/earlier-topics.ts';

/**
 * A mechanism that ends an epoch. The definition of each epoch chooses one: `all/` needs every member, and `quorum/` needs a
 * quorum. `EpochManager` calls only the mechanism of the present epoch.
 */
export interface EpochChange {
  /** The definition that the node is switching to. */
  readonly accepted: ClusterDefinition | undefined;
  /** Whether broadcasts must wait; an error if they would wait for ever. */
  readonly barred: QuorumcastError | boolean;
  /** The first epoch without this member; undefined if the member stays. `over` is true when no peer needs this member any more. */
  readonly left: { readonly epoch: number; readonly over: boolean } | undefined;
  /**
   * Resumes the epoch changes that a restart has interrupted. `stored` are the definitions in the data directory that
   * may follow the present one.
   */
  resume(stored: readonly EpochRecord[]): void | Promise<void>;
  /** Lets the change advance. Call it once the present epoch is stored. */
  ready(): void;
  /**
   * Starts the change to `next`. `handed` is true if the definition comes from this node's operator.
   * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_CLUSTER_UNSIGNED, ERR_NOT_A_MEMBER, ERR_USAGE
   */
  accept(next: ClusterDefinition, handed: boolean): Promise<void>;
  view(): Pick<EpochsView, 'next' | 'dropped'>;
  /** Extends the reasons in a status with what the change waits for. */
  explain(reasons: readonly string[]): readonly string[];
  blockingChange(): BlockingChange | undefined;
  onUp(peer: NodeId): void;
  /** Called when a turn of the engine is durable, or a link has ended or was refused. */
  onProgress(): void;
  /** Stops the change after its present step. If a step is running, returns a promise that resolves when it ends. */
  stop(): Promise<void> | undefined;
}

/** The start options of the next epoch that depend on how the previous epoch was ended (see `EpochChange`). */
export type NextStart = Pick<EpochStart<ClusterDefinition>, 'log' | 'resend' | 'isFrozen'>;

/** The services that `EpochManager` provides to an implementation of `EpochChange`. */
export interface ChangeContext {
  readonly node: ClusterNode;
  readonly keys: EpochKeys;
  /** Undefined without a data directory. */
  readonly directory: EpochDirectory | undefined;
  readonly logger: Logger | undefined;
  /** The definition in force. */
  readonly cluster: () => ClusterDefinition;
  /**
   * Begins the next epoch. Once the node uses the new epoch's log, `reset` is called to clear the state of the finished
   * change.
   */
  readonly beginNext: (
    next: EpochRecord,
    start: NextStart,
    reset: () => void | Promise<void>,
  ) => Promise<void>;
  /** See `EarlierTopics.awaitedBefore`. */
  readonly awaitedTopics: (next: ClusterDefinition) => AwaitedTopics | undefined;
  /** Called when `accepted` has changed within an epoch. */
  readonly onAccepted: () => void;
}

export const NO_DATA_DIRECTORY = 'this node has no data directory and cannot change epochs';

/** The error for held broadcasts of a node that closes during a change. */
export function closedDuringChange(): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', 'the node closed before the next epoch began', {
    hint: 'nothing was broadcast: repeat it once the node runs again',
    retryable: true,
  });
}

/** The error for broadcasts of a member that is not part of this epoch. */
export function leavesWith(epoch: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_CLOSED',
    `this member leaves with epoch ${epoch}: it accepts no new broadcasts`,
    {
      hint: 'broadcast through a member of the next epoch',
    },
  );
}
