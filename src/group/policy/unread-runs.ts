/**
 * Remembers, for each kind of reader, the runs of messages that it does not yield, such as broadcasts for `privateMessages`. A
 * reader whose position lies in such a run has missed nothing when the run is dropped, and continues after it.
 *
 * Invariant: the log drops no message before it has been examined here, and the result is in the file `unread-runs`.
 *
 * Limits: messages are examined only once the log is half full. The `RUNS_MAX` longest runs of each kind are kept.
 */

import { BATCH_FIRST_AT, lengthInBatch, nextInBatch } from '../../base/codec/batch.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { DeliveryLog, StoredDelivery } from '../../node/calls/log.ts';
import { RESERVED_PREFIX } from '../../node/calls/reserved.ts';
import { voteBytes } from '../../node/engine/backlog/vote-bytes.ts';
import type { Node } from '../../node/node.ts';
import type { MemberFiles } from '../member/member-files.ts';
import { isReserved, type PrivateMessages } from '../member/private-messages.ts';

const FILE = 'unread-runs';
const RUNS_MAX = 512;
const PAGE_MESSAGES = 16_384;
const PAGE_BYTES = 1_048_576;

/** The call that opens a reader. */
export type ReaderKind = 'deliveries' | 'privateMessages' | 'ordered';

/** The messages with the numbers above `after` and up to `last`, and about what they take in the log. */
type Run = [after: number, last: number, bytes: number];

/** What is known for one kind of reader: the last number that was examined, and the runs up to there, in order. */
interface Examined {
  last: number;
  runs: Run[];
}

export class UnreadRuns {
  readonly #node: Node;
  readonly #files: MemberFiles;
  readonly #privateMessages: PrivateMessages;
  readonly #kinds: Record<ReaderKind, Examined>;
  /** The last delivery number and the last index that the file covers. */
  #saved: readonly [number, number];
  #examining: Promise<void> | undefined;

  private constructor(
    node: Node,
    files: MemberFiles,
    privateMessages: PrivateMessages,
    saved: string | undefined,
  ) {
    const nothing = (): Examined => ({ last: 0, runs: [] });
    this.#node = node;
    this.#files = files;
    this.#privateMessages = privateMessages;
    this.#kinds =
      saved === undefined
        ? { deliveries: nothing(), privateMessages: nothing(), ordered: nothing() }
        : JSON.parse(saved);
    this.#saved = this.#examined;
    node.pin(() => this.#pinned());
  }

  static async open(node: Node, files: MemberFiles, privateMessages: PrivateMessages): Promise<UnreadRuns> {
    // Without the file readers only fail where they need not.
    return new UnreadRuns(node, files, privateMessages, await files.read(FILE).catch(() => undefined));
  }

  /** The highest position from which a reader of this kind yields the same as from `position`. */
  endOfRun(kind: ReaderKind, position: number): number {
    return (
      this.#kinds[kind].runs.find(([after, last]) => after <= position && position < last)?.[1] ?? position
    );
  }

  /** Examines the new messages, unless that is under way. Never rejects. */
  examine(): Promise<void> {
    const { store, order } = this.#node.readers;
    this.#examining ??= this.#examine(store, ['deliveries', 'privateMessages'])
      .then(() => order && this.#examine(order.store, ['ordered']))
      .catch((error: unknown) => {
        if (this.#node.state !== 'closed' && !isDropped(error)) this.#node.fail(error);
      })
      .finally(() => {
        this.#examining = undefined;
      });
    return this.#examining;
  }

  /** Lets the log drop what has been examined. */
  async save(): Promise<void> {
    const examined = this.#examined;
    if (!this.#files.isDurable || examined.every((last, at) => last === this.#saved[at])) return;
    if (await this.#files.write(FILE, JSON.stringify(this.#kinds))) this.#saved = examined;
  }

  get #examined(): readonly [number, number] {
    return [this.#kinds.deliveries.last, this.#kinds.ordered.last];
  }

  /** The lowest delivery number that the log must keep. */
  #pinned(): number {
    const [number, index] = this.#files.isDurable ? this.#saved : this.#examined;
    const order = this.#node.readers.order?.store.log;
    return order === undefined || index >= order.length
      ? number + 1
      : Math.min(number + 1, order.floorAt(index));
  }

  async #examine(log: DeliveryLog, kinds: readonly [ReaderKind, ...ReaderKind[]]): Promise<void> {
    while (this.#node.state !== 'closed') {
      // What was dropped or skipped without being examined is in no run.
      const from = Math.max(this.#kinds[kinds[0]].last + 1, log.firstNumber);
      for (const kind of kinds) {
        const examined = this.#kinds[kind];
        examined.last = from - 1;
        // The earliest run may be the one that the next message continues.
        while ((examined.runs[0]?.[1] ?? from) < log.firstNumber - 1) examined.runs.shift();
      }
      const page = from > log.deliveredCount ? [] : await log.deliveries(from, PAGE_MESSAGES, PAGE_BYTES);
      if (page.length === 0) return;
      const gaps = new Set(log.gaps.map(({ before }) => before));
      for (const batch of page) {
        const isPlain = gaps.size === 0 && hasOnlyBroadcasts(batch);
        for (const kind of kinds) this.#examineBatch(kind, batch, isPlain ? undefined : gaps);
      }
    }
  }

  /**
   * `gaps` are the numbers of the messages that follow skipped ones. A reader must stop there too. Without `gaps` the batch has
   * only broadcasts, and is examined as a whole.
   */
  #examineBatch(kind: ReaderKind, batch: StoredDelivery, gaps: ReadonlySet<number> | undefined): void {
    const { sender, firstNumber, count, payload } = batch;
    const examined = this.#kinds[kind];
    const share = Math.ceil((voteBytes(this.#node.current.definition) + payload.length) / count);
    const last = firstNumber + count - 1;
    if (gaps !== undefined)
      for (let number = firstNumber, at = BATCH_FIRST_AT; number <= last; number += 1) {
        const isYielded = this.#yields(kind, sender, payload, at) || gaps.has(number);
        if (!isYielded && number > examined.last) extend(examined, number - 1, number, share);
        at = nextInBatch(payload, at);
      }
    else if (kind === 'privateMessages' && last > examined.last)
      extend(examined, Math.max(firstNumber - 1, examined.last), last, share);
    examined.last = last;
  }

  #yields(kind: ReaderKind, sender: NodeId, batch: Uint8Array, at: number): boolean {
    if (batch[at] !== RESERVED_PREFIX[0]) return kind !== 'privateMessages';
    const message = batch.subarray(at, at + lengthInBatch(batch, at));
    if (kind !== 'privateMessages') return !isReserved(message);
    if (this.#privateMessages.awaitsKey(sender, message)) return true;
    return this.#privateMessages.open(sender, message) !== undefined;
  }
}

/** Whether a read has failed because the log no longer has the message. A log in memory has a code of its own for that. */
export function isDropped(error: unknown): boolean {
  return (
    error instanceof QuorumcastError && (error.code === 'ERR_RETENTION' || error.code === 'ERR_BACKLOG_FULL')
  );
}

function hasOnlyBroadcasts({ count, payload }: StoredDelivery): boolean {
  const reserved = RESERVED_PREFIX[0];
  for (let left = count, at = BATCH_FIRST_AT; left > 0; left -= 1, at = nextInBatch(payload, at))
    if (payload[at] === reserved) return false;
  return true;
}

function extend(examined: Examined, after: number, last: number, bytesOfEach: number): void {
  const bytes = (last - after) * bytesOfEach;
  const run = examined.runs.at(-1);
  if (run?.[1] === after) {
    run[1] = last;
    run[2] += bytes;
    return;
  }
  if (examined.runs.length >= 2 * RUNS_MAX)
    examined.runs = examined.runs
      .sort((a, b) => b[2] - a[2])
      .slice(0, RUNS_MAX)
      .sort((a, b) => a[0] - b[0]);
  examined.runs.push([after, last, bytes]);
}
