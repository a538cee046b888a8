import type { NodeId } from '../base/committee/committee.ts';
import { Consumers } from './calls/consumers.ts';
import type { CursorOwner, RecoveryMark } from './calls/cursors.ts';
import type { DeliveryLog } from './calls/log.ts';
import { noOrder } from './calls/publisher.ts';
import type { EpochDefinition } from './engine/assemble.ts';
import type { OrderLog } from './engine/ordering/order-log.ts';
import { type DeliveryOffset, type GapsIn, OrderedDeliveries } from './engine/ordering/ordered-deliveries.ts';
import { OrderedStore } from './engine/ordering/ordered-store.ts';
import type { EventReporter } from './event-reporter.ts';
import type { Store } from './log/store.ts';
import type { Ports } from './ports.ts';

/** Options of `Readers`. */
export interface ReadersOptions {
  readonly cluster: EpochDefinition;
  readonly owner: CursorOwner;
  /** The logs of all epochs. */
  readonly store: Store;
  /** Undefined if the cluster has no total order. */
  readonly order: OrderLog | undefined;
  /** Whether the current epoch's orderer has ordered this message. */
  readonly isOrdered: (sender: NodeId, seq: number) => boolean;
  /** The number of deliveries that are kept; undefined if retention decides. */
  readonly backlogMessages: number | undefined;
  readonly recoveries: () => readonly RecoveryMark[];
  readonly ports: Pick<Ports, 'clock' | 'platform'>;
  readonly reporter: EventReporter;
}

/** The readers of a node and the logs that they read. They outlive epochs. */
export class Readers {
  readonly store: Store;
  readonly deliveries: Consumers;
  /** The total order and its readers; undefined if the cluster has none. */
  readonly order: { readonly store: OrderedStore; readonly consumers: Consumers } | undefined;
  /**
   * The log that the readers in `deliveries` read from. It is `store` until `deliverWhenOrdered` is called, and from
   * then on a view that lists new messages only once they are ordered.
   */
  delivered: DeliveryLog;

  /**
   * `earlier` holds the readers from before the cluster enabled the total order. Their delivery consumers are
   * carried over.
   */
  constructor(options: ReadersOptions, earlier?: Readers) {
    const { cluster, owner, store, order, isOrdered, backlogMessages, ports, reporter } = options;
    const { clock, platform } = ports;
    const consumersOf = (log: DeliveryLog, backlog?: number): Consumers =>
      new Consumers({
        log,
        cluster,
        owner,
        platform,
        recoveries: options.recoveries,
        // The order goes on across a recovery, so its first index shows what is gone.
        beganAtRecovery: () =>
          log === store && options.recoveries().some(({ epoch }) => epoch >= (store.firstEpoch ?? 0)),
        backlogMessages: backlog,
        onSlow: (slow) => reporter.slow(slow),
        wait: clock.driven?.read,
      });
    this.store = store;
    this.delivered = store;
    this.deliveries = earlier?.deliveries ?? consumersOf(store, backlogMessages);
    const ordered = order && new OrderedStore(order, store, isOrdered);
    this.order = ordered && { store: ordered, consumers: consumersOf(ordered) };
  }

  /** From this offset on, a message counts as delivered only once it is ordered. Later calls have no effect. */
  deliverWhenOrdered(offset: DeliveryOffset, gapsIn: GapsIn): void {
    if (this.order === undefined || this.delivered !== this.store) return;
    this.delivered = new OrderedDeliveries(this.store, this.order.store, offset, gapsIn);
    this.deliveries.continueIn(this.delivered);
  }

  /** @throws QuorumcastError ERR_USAGE if the cluster has no total order */
  get ordered(): Consumers {
    if (this.order === undefined) throw noOrder();
    return this.order.consumers;
  }

  get all(): readonly Consumers[] {
    return this.order === undefined ? [this.deliveries] : [this.deliveries, this.order.consumers];
  }

  /** The log has dropped the deliveries up to this number. */
  onDropped(upTo: number): void {
    this.order?.store.log.dropBelow(upTo + 1);
    this.deliveries.onDropped(this.delivered === this.store ? upTo : this.delivered.firstNumber - 1);
  }
}
