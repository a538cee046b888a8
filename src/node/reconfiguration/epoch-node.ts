import { ignoreUnhandledClose } from '../../api/index.ts';
import { bytesEqual } from '../../base/index.ts';
import type { NodeId } from '../../committee/index.ts';
import type { Driver } from '../../engine/index.ts';
import type { Store } from '../../store/index.ts';
import type {
  Broadcast,
  BroadcastManyOptions,
  BroadcastOptions,
  BroadcastRange,
  CloseReport,
  ClusterInfo,
  ConsumerView,
  DeliveriesOptions,
  Delivery,
  DeliveryGap,
  Evidence,
  InstanceRef,
  InstanceView,
  NodeEvents,
  NodeState,
  NodeStatus,
  PeerView,
  QuorumcastNode,
} from '../client/api.ts';
import type { ClusterDefinition } from '../membership/cluster/index.ts';
import { monotonicMs } from '../platform/clock.ts';
import type { RunningNode } from '../runtime/running-node.ts';
import type { ChangingNode, EpochsView } from './api.ts';
import { BroadcastPause } from './broadcast-pause.ts';
import type { EpochManager } from './epoch-manager.ts';
import type { StatusSource } from './joining-node.ts';

type EpochAwareNode = QuorumcastNode & ChangingNode;

/** A node across all its epochs: readers, listeners and callers stay, while a `RunningNode` does the work of each epoch. */
export class EpochNode implements EpochAwareNode {
  readonly closed: Promise<CloseReport>;
  readonly #manager: EpochManager;
  readonly #pause: BroadcastPause;
  readonly #startedMs = monotonicMs();

  constructor(manager: EpochManager) {
    this.#manager = manager;
    this.#pause = new BroadcastPause(manager);
    this.closed = manager.closed;
    manager.onTurn = () => this.#pause.release();
  }

  /** The running member of the present epoch. */
  get current(): RunningNode {
    return this.#manager.current;
  }

  /** The part that reports the status at present. */
  get #source(): StatusSource {
    return this.#manager.joining ?? this.current;
  }

  get id(): NodeId {
    return this.#source.id;
  }

  get name(): string {
    return this.#source.name;
  }

  get cluster(): ClusterInfo {
    return this.#source.cluster;
  }

  get state(): NodeState {
    return this.#source.state;
  }

  get address(): string {
    return this.#source.address;
  }

  get dataDir(): string | undefined {
    return this.#manager.dir;
  }

  get driver(): Driver {
    return this.current.driver;
  }

  get store(): Store {
    return this.current.store;
  }

  // These three work when destructured, too, in every epoch.
  readonly agree = ((...call: Parameters<QuorumcastNode['agree']>) =>
    this.current.isRetired
      ? ignoreUnhandledClose(this.#pause.agree(...call))
      : this.current.agree(...call)) as QuorumcastNode['agree'];

  readonly agreement: QuorumcastNode['agreement'] = (topic) => this.current.agreement(topic);

  readonly agreements: QuorumcastNode['agreements'] = (limit) => this.current.agreements(limit);

  whenReady(options?: { readonly signal?: AbortSignal }): Promise<void> {
    return this.current.whenReady(options);
  }

  broadcast(payload: Uint8Array | string, options?: BroadcastOptions): Promise<Broadcast> {
    if (!this.#pause.isOn) return this.current.broadcast(payload, options);
    return ignoreUnhandledClose(this.#pause.broadcast(payload, options));
  }

  broadcastMany(
    payloads: readonly (Uint8Array | string)[],
    options?: BroadcastManyOptions,
  ): Promise<BroadcastRange> {
    if (!this.#pause.isOn) return this.current.broadcastMany(payloads, options);
    return ignoreUnhandledClose(this.#pause.broadcastMany(payloads, options));
  }

  deliveries(options?: DeliveriesOptions): ReturnType<QuorumcastNode['deliveries']> {
    return this.current.deliveries(options);
  }

  deliveryBatches(options?: DeliveriesOptions): ReturnType<QuorumcastNode['deliveryBatches']> {
    return this.current.deliveryBatches(options);
  }

  ordered(options?: DeliveriesOptions): ReturnType<QuorumcastNode['ordered']> {
    return this.current.ordered(options);
  }

  orderedBatches(options?: DeliveriesOptions): ReturnType<QuorumcastNode['orderedBatches']> {
    return this.current.orderedBatches(options);
  }

  consumers(): readonly ConsumerView[] {
    return this.current.consumers();
  }

  deleteConsumer(name: string): Promise<boolean> {
    return this.current.deleteConsumer(name);
  }

  usedKey(idempotencyKey: string): ReturnType<QuorumcastNode['usedKey']> {
    return this.current.usedKey(idempotencyKey);
  }

  delivery(ref: InstanceRef): Promise<Delivery | undefined> {
    return this.current.delivery(ref);
  }

  peers(): readonly PeerView[] {
    return this.#source.peers();
  }

  evidence(): readonly Evidence[] {
    return [...this.#manager.pastEvidence.list, ...this.#source.evidence()];
  }

  inspect(ref: InstanceRef): InstanceView | undefined {
    return this.#source.inspect(ref);
  }

  status(): NodeStatus {
    const now = this.#source.status();
    const status = {
      ...now,
      // Of the process, not of the epoch.
      uptimeMs: monotonicMs() - this.#startedMs,
      evidence: now.evidence + this.#manager.pastEvidence.total,
    };
    const next = this.epochs().next;
    const trouble = this.#manager.trouble;
    if (next === undefined)
      return trouble === undefined ? status : { ...status, reasons: [trouble, ...status.reasons] };
    const left = this.#manager.left;
    if (left?.over === true)
      return {
        ...status,
        reasons: [`this member left the cluster with epoch ${left.epoch}: stop this node`],
      };
    const without = next.givenUp.length === 0 ? '' : ` without ${next.givenUp.join(', ')}`;
    const going = `switching to epoch ${next.epoch} (${next.digest})${without} since ${next.since}: new broadcasts wait`;
    return { ...status, reasons: [going, ...next.reasons, ...status.reasons] };
  }

  epochs(): EpochsView {
    return this.#manager.view();
  }

  changeEpoch(next: ClusterDefinition): Promise<void> {
    return ignoreUnhandledClose(this.#manager.accept(next, true));
  }

  addEventListener<Kind extends keyof NodeEvents>(
    kind: Kind,
    listener: (event: CustomEvent<NodeEvents[Kind]>) => void,
    options?: { readonly signal?: AbortSignal; readonly once?: boolean },
  ): void {
    this.#manager.reporter.listen(kind, listener, options);
  }

  removeEventListener<Kind extends keyof NodeEvents>(
    kind: Kind,
    listener: (event: CustomEvent<NodeEvents[Kind]>) => void,
  ): void {
    this.#manager.reporter.events.remove(kind, listener);
  }

  skip(ref: InstanceRef): Promise<DeliveryGap> {
    return this.current.skip(ref);
  }

  drain(options?: { readonly signal?: AbortSignal }): Promise<void> {
    const drained = this.current.drain(options);
    this.#manager.draining = this.state === 'draining';
    this.#pause.release();
    return drained;
  }

  resume(): void {
    this.#manager.draining = false;
    this.current.resume();
  }

  close(options?: { readonly timeoutMs?: number }): Promise<CloseReport> {
    return this.#manager.close(options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

/** Whether two definitions are equal except for their signatures. */
export function isSameDefinition(a: ClusterDefinition, b: ClusterDefinition): boolean {
  return bytesEqual(a.digest, b.digest);
}
