import type { Member, Participant } from '../../member/index.ts';
import type { EpochHooks, LinkPort, Node, NodeClock, NodePlatform } from '../../runtime/index.ts';
import type { ClusterDefinition } from '../membership/cluster/index.ts';
import { CLOCK } from '../platform/clock.ts';
import { NODE_PLATFORM } from '../ports/platform.ts';
import { DISK, type Disk, type FileStoreOptions } from '../storage/index.ts';
import type { LinkTimes } from '../transport/index.ts';

/** A node of a cluster with a signed definition. */
export type ClusterNode = Node<ClusterDefinition>;

/** The clock, disk and random source. Simulations replace them. */
export interface Host {
  readonly clock: NodeClock;
  readonly disk: Disk;
  readonly random: NodePlatform['random'];
}

/** The real clock, disk and random source. */
export const HOST: Host = { clock: CLOCK, disk: DISK, random: NODE_PLATFORM.random };

/** Ports and hooks for the laboratory and the tests. They are not part of the public interface. */
export interface NodeInternals extends Omit<EpochHooks, 'recorder'>, Partial<Host> {
  /** Observes all messages of a correct member without changing them. */
  readonly recorder?: (member: Member, cluster: ClusterDefinition) => Participant;
  /** Replaces TLS. */
  readonly links?: LinkPort<ClusterDefinition>;
  readonly linkTimes?: Partial<LinkTimes>;
  /** By member name: addresses to dial instead of the definition's. */
  readonly addressOverrides?: ReadonlyMap<string, readonly string[]>;
  /** Overrides the sizes that are derived from the option `retention`. */
  readonly sizes?: Pick<FileStoreOptions, 'retention' | 'segmentBytes'>;
  /** See `MemberOptions`. Default: whether the node has a data directory. */
  readonly defersEnds?: boolean;
}
