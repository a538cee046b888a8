import type { NodeId } from '../../base/committee/committee.ts';
import { codeOf, isError } from '../../base/realm.ts';
import type { LogIndex, Watermark } from '../../node/log/log-index.ts';
import type { Disk } from './disk.ts';
import type { StoreNotice } from './open-log.ts';
import type { PayloadReader } from './payload-reader.ts';
import type { RetentionNotice } from './retention.ts';
import { type LogState, planDrop, type Retention, type SegmentInfo } from './retention.ts';
import { removeTrimmed, TRIMMED_ENDING } from './segment.ts';

/** Options of `Trimmer`. */
export interface TrimmerOptions {
  readonly dir: string;
  readonly disk: Disk;
  readonly logIndex: LogIndex;
  readonly reader: PayloadReader;
  readonly segments: readonly SegmentInfo[];
  readonly retention: Retention;
  /** The wall clock, milliseconds. */
  readonly nowMs: () => number;
  readonly onNotice: (notice: StoreNotice) => void;
  /** Bytes of the segment that is written to. */
  readonly lastBytes: () => number;
  /** Messages delivered durably. */
  readonly deliveredCount: () => number;
  /** By sender: the instance below which peers need nothing from this log. */
  readonly settled: () => (sender: NodeId) => number;
  /** The lowest delivery number that a state machine still needs. */
  readonly pinned: () => number;
  /** Appends the payload of this row again. */
  readonly writeAgain: (row: number) => Promise<void>;
  readonly sync: () => Promise<void>;
  /** Whether nothing more may be done. */
  readonly stopped: () => boolean;
}

/**
 * Dropped segments whose deliveries are still known by digest and number: members with the same retention may be this far
 * apart.
 */
export const KNOWN_SEGMENTS = 2;

/** Payloads that are read at a time to be written again. Each wait lasts a turn, in which the log grows. */
const REWRITES_MAX = 256;

/** Several times as long as the one order takes to let go of what it has placed. */
const HELD_MS_MAX = 60_000;

/** Keeps a log within what is to be kept: knows its segments, and drops the oldest. */
export class Trimmer {
  readonly #options: TrimmerOptions;
  readonly #laggards: SlowConsumers;
  /** In order; of the last one, which is written to, `bytes` does not count. */
  #segments: SegmentInfo[];
  /** Files of dropped segments that are still there, the oldest first. */
  #leftovers: readonly string[] = [];
  /** Segments dropped since the store was opened. */
  #dropped = 0;
  /** Where the last of them began. */
  #known: readonly Watermark[] = [];
  #running: Promise<void> | undefined;
  readonly #openedMs: number;
  /** When to report that the oldest segment is still needed; undefined while it is not, infinite once that is done. */
  #reportAtMs: number | undefined;

  constructor(options: TrimmerOptions) {
    this.#options = options;
    this.#segments = [...options.segments];
    this.#laggards = new SlowConsumers(options.onNotice);
    this.#openedMs = options.nowMs();
  }

  /** Bytes of the whole log. */
  get bytes(): number {
    const before = this.#segments.slice(0, -1).reduce((sum, { bytes }) => sum + bytes, 0);
    return before + this.#options.lastBytes();
  }

  /** Whether the last segment is as old as a tenth of what is kept: else little that is written would never go. */
  get lastIsOld(): boolean {
    const { nowMs, retention } = this.#options;
    return nowMs() - (this.#segments.at(-1)?.atMs ?? this.#openedMs) > retention.ageMs / 10;
  }

  /** The last segment is `bytes` long in the end; after it comes one that was begun at `watermark`. */
  rotated(bytes: number, path: string, atMs: number, watermark: Watermark): void {
    const last = this.#segments.pop();
    if (last !== undefined) this.#segments.push({ ...last, bytes });
    this.#segments.push({ path, bytes: 0, atMs, watermark });
    this.start();
  }

  /** Looks for something to drop, unless that is under way. */
  start(): void {
    if (this.#options.stopped()) return;
    this.#running ??= this.#trim()
      .catch((error: unknown) => {
        // A failing disk is reported by the next write; a file that cannot be removed remains.
        const reason = isError(error) ? error.message : String(error);
        this.#options.onNotice({ kind: 'not-removed', reason });
      })
      .finally(() => {
        this.#running = undefined;
      });
  }

  /** Resolves when nothing is under way. */
  async idle(): Promise<void> {
    await this.#running;
  }

  /** Drops the segments that are beyond what is kept, once what is still needed of them is written again. */
  async #trim(): Promise<void> {
    const { logIndex, nowMs, retention } = this.#options;
    await this.#remove();
    const state = {
      segments: this.#segments,
      bytes: this.bytes,
      deliveredCount: this.#options.deliveredCount(),
      settledUntil: logIndex.settledUntil(this.#options.settled()),
      consumers: logIndex.consumers,
      pinned: this.#options.pinned(),
    };
    const { drop, heldBack } = planDrop(state, nowMs(), retention);
    this.#laggards.look(state, drop, heldBack, retention);
    this.#watchHeld(state);
    if (drop > 0 && !this.#options.stopped()) await this.#drop(drop);
  }

  #watchHeld({ segments, bytes, settledUntil }: LogState): void {
    const { nowMs, retention, onNotice } = this.#options;
    const isHeld = bytes > retention.bytes && (segments[1]?.watermark.order ?? 0) > settledUntil;
    this.#reportAtMs = isHeld ? (this.#reportAtMs ?? nowMs() + HELD_MS_MAX) : undefined;
    if (this.#reportAtMs === undefined || nowMs() < this.#reportAtMs) return;
    this.#reportAtMs = Number.POSITIVE_INFINITY;
    onNotice({ kind: 'held-back', bytes });
  }

  /**
   * Drops the oldest segments in one step. One by one, payloads would be written again for segments that go next, and a busy log
   * would grow faster than it is trimmed.
   */
  async #drop(count: number): Promise<void> {
    const { logIndex, reader, writeAgain } = this.#options;
    const [gone, next] = [this.#segments.slice(0, count), this.#segments[count]];
    if (next === undefined) return;
    const { watermark } = next;
    for (let rows = logIndex.stragglers(watermark); rows.length > 0; rows = logIndex.stragglers(watermark)) {
      for (let at = 0; at < rows.length; at += REWRITES_MAX)
        await Promise.all(rows.slice(at, at + REWRITES_MAX).map(writeAgain));
      // Nothing is written again any more.
      if (this.#options.stopped()) return;
    }
    this.#segments = this.#segments.slice(count);
    this.#dropped += count;
    this.#known = [...this.#known, ...gone.map((segment) => segment.watermark)].slice(-KNOWN_SEGMENTS);
    logIndex.dropBelow(watermark, this.#known[0]);
    reader.dropBelow(this.#dropped);
    const bytes = gone.reduce((sum, segment) => sum + segment.bytes, 0);
    this.#options.onNotice({ kind: 'dropped', upTo: watermark.deliveredCount, segments: count, bytes });
    // The index is ahead of the disk: what was written again, or made a payload needless, may not be durable yet.
    await this.#options.sync();
    this.#leftovers = gone.map(({ path }) => path);
    await this.#remove();
  }

  /** All or none, whenever this is cut short: the later ones refer to payloads in the earlier ones. */
  async #remove(): Promise<void> {
    const { dir, disk } = this.#options;
    const last = this.#leftovers.at(-1);
    if (last === undefined) return;
    if (this.#leftovers.length === 1) {
      await disk.remove(last);
      await disk.syncDirectory(dir);
    } else {
      if (!last.endsWith(TRIMMED_ENDING)) {
        try {
          await disk.rename(last, last + TRIMMED_ENDING);
        } catch (error) {
          if (codeOf(error) !== 'ENOENT') throw error;
          // Somebody has removed it to make room: the one before it takes its part.
          this.#leftovers = this.#leftovers.slice(0, -1);
          return this.#remove();
        }
        this.#leftovers = this.#leftovers.with(-1, last + TRIMMED_ENDING);
      }
      await removeTrimmed(dir, this.#leftovers, disk);
    }
    this.#leftovers = [];
  }
}

/** Tells, once each time, of consumers that hold back what would be dropped, and of those that are passed over. */
export class SlowConsumers {
  readonly #tell: (notice: RetentionNotice) => void;
  readonly #holding = new Set<string>();

  constructor(tell: (notice: RetentionNotice) => void) {
    this.#tell = tell;
  }

  /** `drop` segments go now; `heldBack` more would. */
  look(log: LogState, drop: number, heldBack: number, retention: Retention): void {
    const { segments, bytes, deliveredCount, consumers } = log;
    const dropped = segments[drop]?.watermark.deliveredCount ?? 0;
    const due = segments[drop + heldBack]?.watermark.deliveredCount ?? 0;
    const bytesLeft = Math.max(0, retention.bytes + retention.laggardBytes - bytes);
    for (const [consumer, number] of consumers) {
      if (drop > 0 && number < dropped) {
        const lost = dropped - Math.max(number, segments[0]?.watermark.deliveredCount ?? 0);
        this.#tell({ kind: 'consumer-passed-over', consumer, lost });
      }
      if (heldBack === 0 || number >= due) this.#holding.delete(consumer);
      else if (!this.#holding.has(consumer)) {
        this.#holding.add(consumer);
        this.#tell({ kind: 'consumer-holds-back', consumer, lag: deliveredCount - number, bytes: bytesLeft });
      }
    }
  }
}
