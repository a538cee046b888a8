/**
 * Up to 0.14.0 a consumer had one position for broadcasts and private messages, and the log does not say which of them it read. So
 * each kind of reader inherits that position when it is first opened.
 *
 * Invariant: the file `shared-positions` is durable before this release acknowledges a broadcast. So a position of this release is
 * never taken for a shared one.
 */

import { ORDERED_PREFIX, PRIVATE_PREFIX } from '../../../node/calls/deliveries.ts';
import type { Node } from '../../../node/node.ts';
import type { MemberFiles } from '../../member/member-files.ts';

const FILE = 'shared-positions';

type Entries = readonly (readonly [consumer: string, position: number])[];

export class SharedPositions {
  readonly #node: Node;
  readonly #files: MemberFiles;
  readonly #positions: ReadonlyMap<string, number>;
  #written: Promise<unknown> | undefined;

  private constructor(node: Node, files: MemberFiles, saved: string | undefined) {
    const entries: Entries = saved === undefined ? [...node.store.consumers()] : JSON.parse(saved);
    this.#node = node;
    this.#files = files;
    this.#positions = new Map(
      entries.filter(([name]) => !name.startsWith(ORDERED_PREFIX) && !name.startsWith(PRIVATE_PREFIX)),
    );
    if (saved !== undefined) this.#written = Promise.resolve();
  }

  /** @throws QuorumcastError ERR_STORAGE_CORRUPT */
  static async open(node: Node, files: MemberFiles): Promise<SharedPositions> {
    const shared = new SharedPositions(node, files, await files.read(FILE));
    if (shared.#positions.size > 0) await shared.stored();
    return shared;
  }

  /** A consumer of broadcasts must read nothing before this has resolved. */
  stored(): Promise<unknown> {
    this.#written ??= this.#files.write(FILE, JSON.stringify([...this.#positions]));
    return this.#written;
  }

  /** Gives the shared position of `name`, if there is one, to the consumer that the log stores as `consumer`, unless it has its own. */
  inherit(name: string, consumer: string): void {
    const { store, state, readers } = this.#node;
    const number = this.#positions.get(name);
    if (number === undefined || state === 'closed' || store.consumers().has(consumer)) return;
    store.append({ kind: 'cursor', consumer, number });
    // If the program reads no broadcasts under this name, their position would hold the log back for good. Otherwise it is inherited again.
    const isRead = readers.deliveries.list().some((one) => one.name === name && one.reading);
    if (consumer !== name && !isRead && store.consumers().get(name) === number)
      store.append({ kind: 'cursor', consumer: name, number: 0 });
  }
}
