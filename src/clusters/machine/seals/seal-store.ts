import { fromBase64 } from '../../../base/base64.ts';
import type { Node } from '../../../node/node.ts';
import type { StateReader, StateStore } from '../../../proof/trie/store.ts';
import { OFFERS_MAX, type SealOffer } from '../messaging/peer-messages.ts';
import { DamageReport } from '../outcomes/damage-report.ts';
import { StateTransfer } from '../transfer/transfer.ts';

/**
 * Owns the state store of one machine, the recent seals that this member offers to peers, and the `StateTransfer` that
 * serves them.
 *
 * Call `open` first, `add` right after each commit that is a seal, and `withdraw` when the state or its outcome log is
 * replaced. `offers` lists only seals whose states can still be read.
 */
export class SealStore {
  readonly store: StateStore;
  readonly transfer: StateTransfer;
  /** The recent seals that this member offers to peers, newest first. */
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

  /** Opens the state store of a machine. With `discard`, its contents are deleted first. @throws QuorumcastError */
  static async open(node: Node, machine: string, discard: boolean): Promise<SealStore> {
    const owner = ownerOfStates(node.cluster.name);
    return new SealStore(node, machine, await node.ports.storage.openState(machine, { owner, discard }));
  }

  /** Describes the last damage that any read of the store has found. */
  get damage(): string | undefined {
    return this.#damage.text;
  }

  /** The last seals whose states are still readable, the newest first. */
  get offers(): readonly SealOffer[] {
    return this.#offers.filter((offer) => this.stateAt(offer) !== undefined);
  }

  /** Starts offering a seal, which must be the store's last commit. */
  add(offer: SealOffer): void {
    this.transfer.offer(this.store.view());
    this.#offers = [offer, ...this.#offers.slice(0, OFFERS_MAX - 1)];
  }

  /** Stops offering any seal to peers. */
  withdraw(): void {
    this.#offers = [];
    this.transfer.keep(undefined);
  }

  /**
   * Returns the state at a seal, if it is still held. Use it synchronously: it may be released as soon as the caller
   * yields.
   */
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

/**
 * The label that marks a state store as belonging to this cluster. It holds only the cluster's name, which is the same
 * in all epochs. The metadata of each commit says which total order the state comes from.
 */
export function ownerOfStates(cluster: string): string {
  return `cluster ${cluster}`;
}
