import { toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { sharedPayloads } from '../../../node/calls/deliveries.ts';
import { allowReserved, decisionIn, decisionMessage } from '../../../node/calls/reserved.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { ClusterNode } from '../epochs/internals.ts';

/** Options of `Decisions`. */
export interface DecisionsOptions {
  readonly node: ClusterNode;
  /**
   * Whether `sender` is the member that may broadcast the call (the deciding message) for the proposal with this
   * digest.
   */
  readonly mayCall: (sender: string, digest: string) => boolean;
  /** Called when `first`, `isRefused` or `position.hasGap` has changed. */
  readonly onChange: () => void;
  /** Called when `call` or `read` has failed, and may succeed if it is repeated later. */
  readonly onFailure: () => void;
}

/**
 * Uses the total order to choose between proposals. A call is a broadcast that names a proposal, and the first valid
 * call in the order of an epoch wins. The caller sends it with `call`. Every ready member uses `read` until `first` is
 * set, which then never changes.
 */
export class Decisions {
  /** The digest of the winning proposal: the one that the first valid deciding broadcast in the total order names. */
  first: string | undefined;
  /** The order has been read up to here; undefined before `read`. */
  position: { readonly index: number; readonly hasGap: boolean } | undefined;
  /**
   * True if this node cannot broadcast the message that decides the vote, because its `validate` function or the
   * payload limit rejects that message.
   */
  isRefused = false;
  readonly #options: DecisionsOptions;
  readonly #called = new Set<string>();
  readonly #stopping = new AbortController();
  #isReading = false;

  constructor(options: DecisionsOptions) {
    this.#options = options;
  }

  /** The number of ordered messages; undefined while a member that has skipped ahead does not know it yet. */
  get length(): number | undefined {
    const log = this.#options.node.readers.order?.store.log;
    return log?.begun === true ? log.length : undefined;
  }

  /**
   * Broadcasts the call for this proposal (the message that makes it win if it is ordered first), unless this process
   * has done so.
   */
  call({ digest }: ClusterDefinition): void {
    const { node, onChange, onFailure } = this.#options;
    const hex = toHex(digest);
    if (this.#called.has(hex)) return;
    this.#called.add(hex);
    node.broadcast(allowReserved(decisionMessage(digest))).catch((error: unknown) => {
      const code = error instanceof QuorumcastError && error.code;
      this.#called.delete(hex);
      if (code !== 'ERR_USAGE' && code !== 'ERR_PAYLOAD_TOO_LARGE') return onFailure();
      this.isRefused = true;
      onChange();
    });
  }

  /**
   * Starts to read the order in the background, the first time from `start`. If reading has failed, calling this again
   * resumes it.
   */
  read(start: NonNullable<Decisions['position']>): void {
    const { node, onChange, onFailure } = this.#options;
    const log = node.readers.order?.store.log;
    if (this.#isReading || this.first !== undefined) return;
    if (log?.begun !== true) {
      onFailure();
      return;
    }
    const before = this.position;
    const { index, hasGap } = before ?? start;
    const from = Math.max(index, log.first - 1);
    this.position = { index: from, hasGap: hasGap || from > index };
    if (this.position.hasGap && before?.hasGap !== true) onChange();
    this.#isReading = true;
    this.#read(this.position)
      // Reading fails if the log has dropped the next message, or has not reached the index again after a restart.
      // `onFailure` below schedules a retry.
      .catch(() => undefined)
      .finally(() => {
        this.#isReading = false;
        if (this.first === undefined) onFailure();
      });
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #read({ index, hasGap }: NonNullable<Decisions['position']>): Promise<void> {
    const { node, mayCall, onChange } = this.#options;
    const from = node.readers.ordered.cursorAt(index);
    const batches = node.orderedBatches({ from, signal: this.#stopping.signal });
    for await (const batch of batches) {
      const { senderName, cursor } = batch;
      for (const payload of sharedPayloads(batch)) {
        const digest = decisionIn(payload);
        if (digest === undefined || !mayCall(senderName, digest)) continue;
        this.first = digest;
        return onChange();
      }
      this.position = { index: Number.parseInt(cursor.slice(1), 10), hasGap };
    }
  }
}
