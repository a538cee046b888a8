// Supplies a state machine with ordered messages that this member's log lacks. They are read through the record,
// which verifies each message against its entry.

import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Signal } from '../../../base/signal.ts';
import type { MachineWait } from '../../../node/calls/machines.ts';
import { pause } from '../../../node/clock.ts';
import type { Node } from '../../../node/node.ts';
import { parseHandover } from '../../../proof/handover.ts';
import type { EpochMembers } from '../executor/model/steps.ts';
import { membersOf, type OrderedRun } from './order-access.ts';
import type { Peers } from './peers.ts';

const RETRY_MS = 250;

/** The messages between a state and the beginning of this member's log. */
export interface EarlierMessages {
  /** The index of the last of these messages. */
  readonly ordered: number;
  /** Why the next message is not available; undefined if nothing blocks it. */
  readonly wait: MachineWait | undefined;
  /** Yields the messages after `index`. Ends early if the signal is aborted or the node closes. */
  runsAfter(index: number, signal: Signal): AsyncGenerator<OrderedRun>;
}

/**
 * The members that ordered this index, and the last index of their epoch. Undefined until that epoch has been learned
 * from peers.
 */
export function epochOfIndex(
  node: Node,
  index: number,
): { readonly members: EpochMembers; readonly last: number } | undefined {
  const links = node.chain();
  let last = Number.POSITIVE_INFINITY;
  for (const [at, { definition }] of [...links.entries()].reverse()) {
    const before = orderedBefore(links, at);
    if (before === undefined) return undefined;
    if (before < index) return { members: membersOf(definition), last };
    last = before;
  }
  return undefined;
}

/** The last index before an epoch. Undefined until the beginning of that epoch has been learned from peers. */
export function indexBeforeEpoch(node: Node, epoch: number): number | undefined {
  const links = node.chain();
  return orderedBefore(
    links,
    links.findIndex(({ definition }) => definition.epoch === epoch),
  );
}

function orderedBefore(links: ReturnType<Node['chain']>, at: number): number | undefined {
  const definition = links[at]?.definition;
  if (definition === undefined) return undefined;
  const handover = links[at - 1]?.handover;
  const signed = handover === undefined ? undefined : parseHandover(handover).ordered;
  return definition.previous === undefined ? 0 : (definition.recovered?.ordered ?? signed);
}

/**
 * Returns messages from `first` up to at most `last`. Returns none if the first message or its epoch's definition is
 * not available now.
 */
export async function recordedRuns(
  node: Node,
  first: number,
  last: number,
  signal: Signal,
): Promise<OrderedRun[]> {
  const epoch = epochOfIndex(node, first);
  if (epoch === undefined) return [];
  const limit = Math.min(last, epoch.last) - first + 1;
  const messages = await node.recorded(first, { limit, signal }).catch((error: unknown) => {
    const isLacking = error instanceof QuorumcastError && (error.retryable || error.code === 'ERR_RETENTION');
    if (signal.aborted || isLacking) return [];
    throw error;
  });
  const runs: (OrderedRun & { readonly payloads: Uint8Array[] })[] = [];
  for (const { senderName: from, index: firstIndex, payload } of messages) {
    const run = runs.at(-1);
    if (run?.from === from) run.payloads.push(payload);
    else runs.push({ from, firstIndex, payloads: [payload], epoch: epoch.members });
  }
  return runs;
}

/**
 * Supplies the messages between a state fetched from peers and the beginning of this member's log, from peers that
 * still have them.
 */
export class LogGap implements EarlierMessages {
  readonly #last: () => number;
  readonly #node: Node;
  readonly #peers: Peers;
  readonly #explain: (first: number) => string;
  wait: MachineWait | undefined;

  /**
   * `last` returns the index just before the log, which retention may advance. `explain` returns the status text for a
   * wait for the messages from `first` on.
   */
  constructor(node: Node, peers: Peers, last: () => number, explain?: (first: number) => string) {
    this.#node = node;
    this.#peers = peers;
    this.#last = last;
    this.#explain =
      explain ??
      ((first) =>
        `it needs the messages ${first} to ${last()}, which no member provides, or a later state: start the other members that have the state`);
  }

  get ordered(): number {
    return this.#last();
  }

  async *runsAfter(index: number, signal: Signal): AsyncGenerator<OrderedRun> {
    const node = this.#node;
    try {
      for (let next = index + 1; next <= this.ordered && !signal.aborted && node.state !== 'closed'; ) {
        const runs = await recordedRuns(node, next, this.ordered, signal);
        this.wait =
          runs.length > 0
            ? undefined
            : { code: 'state', members: this.#peers.all, text: this.#explain(next) };
        if (runs.length === 0) await pause(node.ports.clock, RETRY_MS);
        for (const run of runs) {
          next += run.payloads.length;
          yield run;
        }
      }
    } finally {
      this.wait = undefined;
    }
  }
}
