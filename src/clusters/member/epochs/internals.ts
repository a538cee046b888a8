import { CLOCK } from '../../../host/platform/clock.ts';
import { DISK, type Disk } from '../../../host/storage/disk.ts';
import type { FileStoreOptions } from '../../../host/storage/file-store.ts';
import type { NodeClock } from '../../../node/clock.ts';
import type { Node } from '../../../node/node.ts';
import type { LinkPort, NodePlatform } from '../../../node/ports.ts';
import type { EpochHooks } from '../../../node/running-epoch.ts';
import type { Member, Participant } from '../../../protocol/member/member.ts';
import type { ClusterDefinition, ClusterMember } from '../../host/membership/definition/definition.ts';
import type { Identity } from '../../host/membership/identity/identity.ts';
import { NODE_PLATFORM } from '../../host/ports/platform.ts';
import type { LinkTimes } from '../../host/transport/options.ts';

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

/** Answers the request of a visitor that has proved that it owns `key`. Undefined closes the connection. */
export type VisitHandler = (
  key: Uint8Array,
  question: Uint8Array,
  network: string,
) => Uint8Array | undefined | Promise<Uint8Array | undefined>;

/** Carries visits: single requests to a member, which need no link and so work across epochs. */
export interface VisitPort {
  /** The answer is `unproven` if the responder has another key than `member`. @throws QuorumcastError ERR_UNREACHABLE */
  ask(
    member: ClusterMember,
    identity: Identity,
    question: Uint8Array,
    signal: AbortSignal,
  ): Promise<Uint8Array | { readonly unproven: Uint8Array }>;
  /** Sets the handler of incoming visits, unless the links have it already. */
  serve?(handler: VisitHandler): void;
}

/** Ports and hooks for the laboratory and the tests. They are not part of the public interface. */
export interface NodeInternals extends Omit<EpochHooks, 'recorder'>, Partial<Host> {
  /** Observes all messages of a correct member without changing them. */
  readonly recorder?: (member: Member, cluster: ClusterDefinition) => Participant;
  /** Replaces TLS. */
  readonly links?: LinkPort<ClusterDefinition>;
  /**
   * Replaces the TLS transport for visits. If `links` is set and
   * this is not, the node makes no visits.
   */
  readonly visits?: VisitPort | undefined;
  /**
   * Replaces the loading of the sandbox engine for agreed rules, because a simulation's virtual time would not wait for
   * the real import.
   */
  readonly loadRules?: NodePlatform['loadRules'];
  /** A folder with further keys of this member, each named by its public key. */
  readonly keyFolder?: string;
  readonly linkTimes?: Partial<LinkTimes>;
  /** By member name: addresses to dial instead of the definition's. */
  readonly addressOverrides?: ReadonlyMap<string, readonly string[]>;
  /** Overrides the sizes that are derived from the option `retention`. */
  readonly sizes?: Pick<FileStoreOptions, 'retention' | 'segmentBytes'>;
  /**
   * Whether to postpone delivering the ENDs of streams until this member ends its own: see `MemberOptions`.
   * Default: whether the node has a data directory.
   */
  readonly defersEnds?: boolean;
}
