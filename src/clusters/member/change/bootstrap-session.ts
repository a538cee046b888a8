import { FRAME_KIND } from '../../../base/codec/frame.ts';
import { decodeMessages } from '../../../base/codec/frame-cursor.ts';
import { encodeFrame } from '../../../base/codec/message-codec.ts';
import { agreedAnswers } from '../../../base/committee/agreed-answers.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { LinkState } from '../../../node/calls/status.ts';
import type { Channels } from '../../../node/channels.ts';
import type { LinkRefusal, NodeLinks, Ports } from '../../../node/ports.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Logger } from '../../host/options/api.ts';
import { HistoryClient } from '../sync/history-client.ts';

/** Options of `BootstrapSession`. */
export interface BootstrapSessionOptions {
  readonly cluster: ClusterDefinition;
  readonly ports: Pick<Ports<ClusterDefinition>, 'clock' | 'links'>;
  readonly logId: Uint8Array;
  readonly logger: Logger | undefined;
  /** The node's channels (messages between members outside the broadcast protocol), if they are to use these links. */
  readonly channels?: Channels | undefined;
  readonly onRefused: (refusal: LinkRefusal) => void;
  /** Called when a further peer may have connected (`present`) or begun the epoch (`begun`). */
  readonly onProgress: () => void;
}

/**
 * Connects to the members of an epoch that has not begun at this node, without taking part in its protocol.
 *
 * A switching member uses it to learn how far its peers are. A connected peer has delivered all of the previous epoch,
 * or was not part of it. A peer that sends protocol messages has begun the new epoch, and knows where its streams
 * begin. A joining member calls `ask` until `starts` has a result, which f+1 members must agree on. Close the session
 * before the epoch begins.
 */
export class BootstrapSession {
  readonly #options: BootstrapSessionOptions;
  #links: NodeLinks | undefined;
  /** Members that were connected at some time. */
  readonly present = new Set<string>();
  /** Members that have begun the epoch. */
  readonly begun = new Set<string>();
  /** By sender, then by reporting member: how many messages that sender had broadcast before this epoch. */
  readonly #counts: Map<NodeId, number>[];
  /**
   * The members that refused the link because they know another log of this member, so it has already taken part in
   * this epoch.
   */
  readonly refusedBy = new Set<string>();
  /** Requests the history of earlier epochs. */
  readonly history: HistoryClient;
  /** Members whose retention has deleted the start of some sender's stream, so they cannot report where it began. */
  readonly #dropped = new Set<NodeId>();

  private constructor(options: BootstrapSessionOptions) {
    this.#options = options;
    this.history = new HistoryClient({
      clock: options.ports.clock,
      logger: options.logger,
      send: (peer, frame) => this.#links?.send(peer, frame),
      nameOf: (peer) => options.cluster.member(peer).name,
      // Never trust a peer again once it has sent wrong data. A past epoch counts as lost only when too few members
      // remain that could supply it, so a liar must stay excluded.
      distrustMs: Number.POSITIVE_INFINITY,
    });
    this.#counts = options.cluster.members.map(() => new Map());
  }

  /** @throws QuorumcastError ERR_ADDRESS_IN_USE, ERR_LISTEN */
  static async open(options: BootstrapSessionOptions): Promise<BootstrapSession> {
    const bootstrap = new BootstrapSession(options);
    const { cluster, ports, logId } = options;
    bootstrap.#links = await ports.links.open(cluster, {
      claim: () => ({ logId, position: 0 }),
      admit: () => 'ok',
      onUp: (peer) => {
        bootstrap.history.linkUp(peer);
        bootstrap.#onUp(peer);
      },
      onDown: (peer) => {
        bootstrap.history.linkDown(peer);
        options.channels?.linkDown(cluster.member(peer).name);
      },
      receiver: bootstrap,
      onRefused: (refusal) => {
        const { peer, byPeer, reason } = refusal;
        const refused = byPeer && (reason === 'state-lost' || reason === 'state-rolled-back');
        if (refused && peer !== undefined) bootstrap.refusedBy.add(cluster.member(peer).name);
        options.onRefused(refusal);
      },
    });
    return bootstrap;
  }

  /** Names of members that have reported the beginnings of all streams. */
  get answered(): readonly string[] {
    const { members } = this.#options.cluster;
    return members.filter(({ id }) => this.#counts.every((counts) => counts.has(id))).map(({ name }) => name);
  }

  /** Names of members that no longer know the beginning of some stream. */
  get dropped(): readonly string[] {
    return [...this.#dropped].map((id) => this.#options.cluster.member(id).name);
  }

  get address(): string {
    return this.#links?.listening ?? '';
  }

  get refusals(): NodeLinks['refusals'] {
    return this.#links?.refusals ?? new Map();
  }

  /** The state of the link to each other member. */
  peers(): readonly LinkState[] {
    return this.#links?.peers() ?? [];
  }

  /**
   * By sender: the number of its first message, once f+1 members, and hence a correct one, report the same; otherwise
   * undefined. The same report of all `witnesses` counts too.
   */
  starts(witnesses: readonly string[] = []): readonly number[] | undefined {
    const { committee, members } = this.#options.cluster;
    const ids = members.filter(({ name }) => witnesses.includes(name)).map(({ id }) => id);
    const starts = this.#counts.map((counts) => {
      const witnessed = new Set(ids.map((id) => counts.get(id)));
      return (
        agreedAnswers(committee, counts.values())[0] ?? (witnessed.size === 1 ? [...witnessed][0] : undefined)
      );
    });
    return starts.every((messages) => messages !== undefined)
      ? starts.map((messages) => messages + 1)
      : undefined;
  }

  /** Asks all connected peers where the streams begin. */
  ask(): void {
    for (const { id, name } of this.#options.cluster.members) if (this.present.has(name)) this.#ask(id);
  }

  /** Handles a frame that a peer has sent over one of this session's links. */
  frame(peer: NodeId, body: Uint8Array, kind: number): void {
    if (kind === FRAME_KIND.pastEpoch) this.history.receive(peer, body);
    const { cluster, channels } = this.#options;
    if (kind === FRAME_KIND.channel) channels?.receive(cluster.member(peer).name, body);
    if (kind !== FRAME_KIND.messages) return;
    const { committee, limits, epoch } = cluster;
    const decoded = decodeMessages(body, { committee, limits, epoch });
    if (!decoded.ok) return;
    // A peer that only sends requests may itself be joining, so it does not count as having begun the epoch.
    const speaks = decoded.value.some((message) => message.kind !== 'history' || message.body.kind !== 'ask');
    if (speaks) {
      this.begun.add(cluster.member(peer).name);
      this.#options.onProgress();
    }
    for (const message of decoded.value) {
      if (message.kind !== 'history') continue;
      const counts = this.#counts[message.sender];
      if (message.body.kind === 'horizon' && message.instance > 1 && counts?.has(peer) === false) {
        this.#dropped.add(peer);
      }
      if (message.body.kind !== 'count' || message.instance !== 1) continue;
      // Only the first answer of each member counts.
      if (counts !== undefined && !counts.has(peer)) counts.set(peer, message.body.messages);
    }
  }

  close(): Promise<void> {
    this.history.close();
    this.#options.channels?.unlink();
    return this.#links?.close() ?? Promise.resolve();
  }

  #ask(peer: NodeId): void {
    const { cluster } = this.#options;
    for (const { id: sender } of cluster.members) {
      const body = { kind: 'ask' } as const;
      this.#links?.send(peer, encodeFrame(cluster.epoch, { kind: 'history', sender, instance: 1, body }));
    }
  }

  #onUp(peer: NodeId): void {
    const { cluster, channels } = this.#options;
    const { name } = cluster.member(peer);
    this.present.add(name);
    this.#options.onProgress();
    channels?.linkUp(name, {
      send: (frame) => this.#links?.send(peer, frame) ?? false,
      // These links have no rate limits.
      expect: () => undefined,
      queuedBytes: () => this.#links?.queuedBytes(peer) ?? 0,
    });
  }
}
