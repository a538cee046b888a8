import type { NodeId } from '../../../base/committee/committee.ts';
import { notBegun, type QuorumcastError } from '../../../host/platform/errors.ts';
import { type CodedReason, VERSION } from '../../../node/calls/node.ts';
import { clusterInfo, peerView } from '../../../node/calls/status.ts';
import { memoryBoundBytes } from '../../../node/engine/memory-bound.ts';
import type { StatusSource } from '../../../node/epochs.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { NodeOptions, NodeStatus, PeerView } from '../../host/options/api.ts';
import { limitsOf } from '../../host/options/options.ts';
import { retentionOf } from '../../host/options/store-notices.ts';
import { diskBoundOf } from '../../host/ports/storage.ts';
import type { BootstrapSession } from './bootstrap-session.ts';

/** The hint for a joining member when too few peers can tell it each sender's first message number in its epoch. */
export const JOIN_HINT =
  'this is normal until the others switch to this epoch; after that start members that are away, and if too few keep the beginning of the epoch, give this member up, and let it join the next one: docs/reference/errors.md#a-member-that-does-not-get-in';

/**
 * Stands in for the node while a new member joins, and answers status requests. Such a member has no log yet and takes
 * no part in the protocol. All other calls fail with `refusal`.
 */
export class JoiningNode implements StatusSource {
  readonly id: NodeId;
  readonly name: string;
  readonly cluster: StatusSource['cluster'];
  readonly state = 'joining';
  readonly #definition: ClusterDefinition;
  readonly #bootstrap: BootstrapSession;
  readonly #bounds: Pick<NodeStatus, 'storage' | 'memoryBoundBytes'>;
  readonly #download: () => readonly string[] | undefined;

  /**
   * `download` describes what the member is still fetching; it returns undefined until the starts of the streams are
   * known.
   */
  constructor(
    definition: ClusterDefinition,
    id: NodeId,
    bootstrap: BootstrapSession,
    { limits, retention }: Pick<NodeOptions, 'limits' | 'retention'>,
    download: () => readonly string[] | undefined,
  ) {
    this.#download = download;
    this.#definition = definition;
    this.#bootstrap = bootstrap;
    this.id = id;
    this.name = definition.member(id).name;
    this.cluster = clusterInfo(definition);
    const boundBytes = diskBoundOf(definition, retentionOf(retention));
    this.#bounds = {
      storage: { durable: true, bytes: 0, position: 0, syncMs: 0, first: 1, boundBytes, earlierBytes: 0 },
      memoryBoundBytes: memoryBoundBytes(definition.committee, definition.limits, limitsOf(limits), true),
    };
  }

  get address(): string {
    return this.#bootstrap.address;
  }

  peers(): readonly PeerView[] {
    return this.#bootstrap.peers().map((view) => peerView(view, []));
  }

  evidence(): readonly never[] {
    return [];
  }

  inspect(): undefined {
    return undefined;
  }

  /** Describes what the member is waiting for, one sentence for each reason. */
  reasons(): readonly string[] {
    const download = this.#download();
    if (download !== undefined) return download;
    const { epoch, committee } = this.#definition;
    const { answered, dropped } = this.#bootstrap;
    const need = committee.quorums.adopt;
    const who = answered.length === 0 ? 'none' : `${answered.length} (${answered.join(', ')})`;
    const reasons = [
      `joining: needs f+1 = ${need} members to report where the streams of epoch ${epoch} begin; ${who} answered`,
    ];
    if (answered.length >= need) reasons.push('their answers differ: more members must answer');
    if (dropped.length > 0) {
      reasons.push(`${dropped.join(', ')} dropped the beginning of epoch ${epoch} and cannot answer`);
    }
    // The number of members that have answered or still can.
    const left = committee.n - 1 - dropped.length;
    if (left < need) {
      reasons.push(
        `only ${left} other members can still answer: this member can no longer join epoch ${epoch}`,
      );
    }
    return [...reasons, ...this.#absences().map(({ text }) => text)];
  }

  #absences(): readonly CodedReason[] {
    const away = this.peers().filter(({ connected }) => !connected);
    // `not-a-member` means that the peer is still in the previous epoch, whose definition lacks this member's key.
    return away.map(({ name: member, reason, reasonCode }) =>
      reasonCode === 'not-a-member'
        ? { code: 'not-begun', member, text: `${member} has not begun epoch ${this.#definition.epoch} yet` }
        : { code: 'away', member, text: `${member} is away: ${reason}` },
    );
  }

  status(): NodeStatus {
    const { echo, deliver } = this.#definition.committee.quorums;
    const peers = this.peers();
    const missing = peers.filter(({ connected }) => !connected).map(({ name }) => name);
    const up = peers.length - missing.length;
    return {
      id: this.id,
      name: this.name,
      version: VERSION,
      state: this.state,
      reasons: this.reasons(),
      codedReasons: this.#absences().filter(({ code }) => code === 'away'),
      cluster: this.cluster,
      address: this.address,
      uptimeMs: 0,
      margin: 1 + up - Math.max(echo, deliver),
      peers: { up, total: peers.length, missing },
      delivered: 0,
      pending: { messages: 0, bytes: 0 },
      streams: [],
      stalled: 0,
      skipped: 0,
      evidence: 0,
      refusals: Object.fromEntries(this.#bootstrap.refusals),
      agreements: { underWay: 0, undecided: 0, decided: 0, dropped: 0 },
      consumers: { named: 0, lag: 0, lost: 0 },
      ...this.#bounds,
    };
  }

  /** The error that all calls except status requests get while the member joins. */
  refusal(): QuorumcastError {
    return notBegun(this.reasons());
  }
}
