import { fromBase64 } from '../base/index.ts';
import type { Node } from '../runtime/index.ts';
import type { StateReader, StateStore } from '../state/index.ts';
import { DamageReport } from './damage-report.ts';
import { OFFERS_MAX, type SealOffer } from './peer-messages.ts';
import { StateTransfer } from './transfer/index.ts';

/** The store of one machine, and the seals of it that this member can show to others. */
export class SealStore {
  readonly store: StateStore;
  readonly transfer: StateTransfer;
  /** The newest first. */
  #offers: SealOffer[] = [];
  readonly #damage: DamageReport;

  private constructor(node: Node, machine: string, store: StateStore) {
    this.store = store;
    this.#damage = new DamageReport(node, 'state-damaged');
    store.onDamage(({ message, hint }) => this.#damage.add(message, hint));
    this.transfer = new StateTransfer({
      store,
      clock: node.ports.clock,
      channels: node.channels,
      topic: `pieces/${machine}`,
      onFault: (peer) => node.current.accuse(peer, 'malformed-message'),
    });
  }

  /** `discard` deletes what is stored. @throws QuorumcastError */
  static async open(node: Node, machine: string, discard: boolean): Promise<SealStore> {
    const owner = ownerOfStates(node.cluster.name);
    return new SealStore(node, machine, await node.ports.storage.openState(machine, { owner, discard }));
  }

  /** Describes the last damage that a read of the store has met, whoever asked for it. */
  get damage(): string | undefined {
    return this.#damage.text;
  }

  /** The last seals whose states are still readable, the newest first. */
  get offers(): readonly SealOffer[] {
    return this.#offers.filter((offer) => this.stateAt(offer) !== undefined);
  }

  /** The store's last commit is this seal. */
  add(offer: SealOffer): void {
    this.transfer.offer(this.store.view());
    this.#offers = [offer, ...this.#offers.slice(0, OFFERS_MAX - 1)];
  }

  /** Offers none of its seals any more. */
  withdraw(): void {
    this.#offers = [];
    this.transfer.keep(undefined);
  }

  /** It may be released as soon as the caller yields. */
  stateAt(offer: SealOffer): StateReader | undefined {
    return this.transfer.offered(rootOf(offer));
  }

  async close(): Promise<void> {
    this.withdraw();
    this.transfer.close();
    await this.store.close();
  }
}

export function rootOf({ root }: SealOffer): Uint8Array {
  return fromBase64(root) ?? new Uint8Array(0);
}

/** Nothing but its name names a cluster through all its epochs. The note of each commit names the order. */
export function ownerOfStates(cluster: string): string {
  return `cluster ${cluster}`;
}
