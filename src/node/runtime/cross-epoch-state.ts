import type { Consumers } from '../../api/index.ts';
import type { NodeId } from '../../committee/index.ts';
import type { OrderedStore } from '../../engine/index.ts';
import type { Store } from '../../store/index.ts';
import type { ClusterDefinition } from '../membership/cluster/index.ts';
import type { EventReporter } from './event-reporter.ts';

/** The links of one epoch, as used for answers to peers. */
export interface AnswerLinks {
  readonly nameOf: (peer: NodeId) => string;
  /** False if the link is down. */
  readonly send: (peer: NodeId, frames: Uint8Array) => boolean;
  readonly queuedBytes: (peer: NodeId) => number;
}

/** The state of a node that outlives an epoch: each running member passes it on to the next one. */
export interface CrossEpochState {
  reporter: EventReporter | undefined;
  consumers: Consumers | undefined;
  /** The same for the total order, if the cluster has one. */
  ordered: OrderedStore | undefined;
  orderedConsumers: Consumers | undefined;
  /** Whether this member joined in its present epoch, and knows nothing of earlier ones. */
  joined: boolean;
  /** The data directory of all epochs; undefined in memory. */
  readonly dir: string | undefined;
  /** The store for readers: all epochs. After the first one, an epoch is added once its member has started. */
  readonly reading: (store: Store, cluster: ClusterDefinition) => Store;
  /** The link to a peer is up. */
  readonly onUp: (peer: NodeId) => void;
  /** A peer sent the file of a cluster definition. */
  readonly onFile: (peer: NodeId, body: Uint8Array) => void;
  /** A peer requested data of a past epoch. The answer is sent over `links`. */
  readonly onHistory: (peer: NodeId, body: Uint8Array, links: AnswerLinks) => void;
}
