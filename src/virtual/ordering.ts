import type { NodeId } from '../committee/index.ts';
import { nativeSha256, Orderer, type OrdererOptions, OrderLog, type OrderState } from '../node/index.ts';
import { ORDER_VERSION } from '../order/index.ts';

/**
 * The one order as one machine has it, over the lives of its member. Each life works out anew what came after the last state that was
 * saved: the places of messages are in memory.
 */
export class VirtualOrdering {
  #saved: OrderState | undefined;
  #present: { readonly orderer: Orderer; readonly log: OrderLog } | undefined;

  async open(options: Omit<OrdererOptions, 'log' | 'cluster' | 'sha256'> & Cluster): Promise<Orderer> {
    const { committee, limits, epoch, ...rest } = options;
    const log = new OrderLog();
    if (this.#saved !== undefined) {
      log.begin(this.#saved.ordered);
      await log.save(this.#saved);
    }
    const member = (id: NodeId): { readonly name: string } => ({ name: `p${id}` });
    const orderer = await Orderer.open({
      ...rest,
      log,
      sha256: nativeSha256,
      cluster: { committee, limits, epoch, member, orderVersion: ORDER_VERSION },
    });
    this.#present = { orderer, log };
    return orderer;
  }

  /** Saves where ordering goes on after a restart. */
  async save(): Promise<void> {
    await this.#present?.orderer.save();
  }

  /** Whether the last of `count` messages of this sender has a place, or lies before where the order resumed. */
  has(sender: NodeId, count: number): boolean {
    return count === 0 || this.#present?.orderer.isOrdered(sender, count) === true;
  }

  /** Its process has ended. What it saved is left, be it of its own accord. */
  end(): void {
    this.#saved = this.#present?.log.state ?? this.#saved;
    this.#present = undefined;
  }
}

type Cluster = Omit<OrdererOptions['cluster'], 'member' | 'orderVersion'>;
