// How a machine continues after a recovery. See src/clusters/member/epochs/README.md, "Recovery".

import { fromBase64 } from '../../../base/base64.ts';
import { toHex } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/signal.ts';
import type { MachineWait } from '../../../node/calls/machines.ts';
import { pause } from '../../../node/clock.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import type { Node } from '../../../node/node.ts';
import type { RecoveredState } from '../../../proof/recovery.ts';
import type { OrderedRun } from '../messaging/order-access.ts';
import type { Peers } from '../messaging/peers.ts';
import { type EarlierMessages, LogGap } from '../messaging/recorded-order.ts';
import type { Saved } from '../outcomes/saved.ts';

/** How often `runsAfter` checks whether enough peers have the recovered state. */
const POLL_MS = 250;

/**
 * The state that a recovered definition names for one machine, and the messages between that state and the recovered epoch. No log
 * has these messages, so they come from the record.
 */
export class Resumption implements EarlierMessages {
  /** The last index before the recovered epoch. */
  readonly ordered: number;
  readonly #node: Node;
  readonly #peers: Peers;
  readonly #state: RecoveredState;
  /** The digests of the recovered definition and of all later ones, in hexadecimal. */
  readonly #since: readonly string[];
  readonly #gap: LogGap;
  #wait: MachineWait | undefined;

  private constructor(node: Node, peers: Peers, state: RecoveredState, since: readonly EpochDefinition[]) {
    this.#node = node;
    this.#peers = peers;
    this.#state = state;
    this.#since = since.map(({ digest }) => toHex(digest));
    this.ordered = since[0]?.recovered?.ordered ?? 0;
    this.#gap = new LogGap(
      node,
      peers,
      () => this.ordered,
      (first) =>
        `it has to apply the messages ${first} to ${this.ordered} from before the recovery, and no member provides them: start one with the backup`,
    );
  }

  /** Returns undefined unless the cluster's last recovery names this machine. */
  static of(node: Node, machine: string, peers: Peers): Resumption | undefined {
    const definitions = node.chain().map(({ definition }) => definition);
    const at = definitions.findLastIndex(({ recovered }) => recovered !== undefined);
    const state = definitions[at]?.recovered?.machines.find(({ name }) => name === machine);
    return state && new Resumption(node, peers, state, definitions.slice(at));
  }

  /**
   * The index of the state from which the machine continues after a disaster recovery, as the cluster definition names
   * it.
   */
  get index(): number {
    return this.#state.index;
  }

  /** The Merkle root of the recovered state; undefined for the initial state. */
  get root(): Uint8Array | undefined {
    return this.#state.root === undefined ? undefined : fromBase64(this.#state.root);
  }

  /** The metadata to commit with the recovered state. */
  get saved(): Saved {
    const { index, log, seal } = this.#state;
    return { index, log, seal, isUsed: true, began: log?.base ? 'unknown' : undefined };
  }

  /**
   * Whether this member's log still begins where the recovered epoch does. If not, the recovered state is too old to
   * continue from.
   */
  get isInReach(): boolean {
    return this.#node.readers.order?.store.log.first === this.ordered + 1;
  }

  /** Why the messages before the recovered epoch cannot be applied yet; undefined if nothing blocks them. */
  get wait(): MachineWait | undefined {
    return this.#wait ?? this.#gap.wait;
  }

  /**
   * Whether the definition with this digest is the recovered one, or a later one. A state that was saved under any
   * other may contain commands that the recovery has discarded.
   */
  isSince(digest: string): boolean {
    return this.#since.includes(digest);
  }

  /**
   * Yields the messages after `index` that precede the recovered epoch. Ends early if the signal is aborted or the node
   * closes.
   */
  async *runsAfter(index: number, signal: Signal): AsyncGenerator<OrderedRun> {
    const isOver = (): boolean => signal.aborted || this.#node.state === 'closed';
    const { clock } = this.#node.ports;
    try {
      while (index === this.index && index > 0 && this.#isAlone() && !isOver()) await pause(clock, POLL_MS);
    } finally {
      this.#wait = undefined;
    }
    yield* this.#gap.runsAfter(index, signal);
  }

  /**
   * True while fewer than 2f peers have a state of this machine. A peer can fetch the recovered state from one member,
   * because the definition states its root, but a later state only if f+1 members offer it. So this member applies
   * nothing until 2f others have a state too: with this member, that includes f+1 correct ones.
   */
  #isAlone(): boolean {
    const { f } = this.#node.current.definition.committee;
    const having = this.#peers.withLog(() => true);
    const members = this.#peers.all.filter((name) => !having.includes(name));
    const text = `it resumes once ${2 * f} other members have the recovered state: it waits for ${members.join(', ')}`;
    this.#wait = having.length < 2 * f ? { code: 'state', members, text } : undefined;
    return this.#wait !== undefined;
  }
}
