/**
 * What waits for all readers of a relay together.
 *
 * Invariant: once that is too much, each reader keeps an equal part, so strangers who read nothing cost no others their lanes.
 */

import type { Outbox, Source } from './outbox.ts';

export interface BacklogLimits {
  readonly backlogBytes: number;
  readonly allBacklogBytes: number;
}

export class Backlog {
  /** What the outboxes hold, and whatever else the relay adds. */
  bytes = 0;
  readonly #limits: BacklogLimits;

  constructor(limits: BacklogLimits) {
    this.#limits = limits;
  }

  get isFull(): boolean {
    return this.bytes > this.#limits.allBacklogBytes;
  }

  /** Adds an envelope to the outbox of one among `readers`. Returns the limit by which a packet was dropped, if any was. */
  add(
    outbox: Outbox,
    source: Source,
    envelope: Uint8Array,
    readers: number,
  ): keyof BacklogLimits | undefined {
    const { allBacklogBytes, backlogBytes } = this.#limits;
    const { isFull } = this;
    const before = outbox.bytes;
    const bytesMax = isFull ? Math.min(backlogBytes, allBacklogBytes / readers) : backlogBytes;
    const isKept = outbox.add(source, envelope, bytesMax);
    this.bytes += outbox.bytes - before;
    if (isKept) return undefined;
    return isFull ? 'allBacklogBytes' : 'backlogBytes';
  }

  /** As `Outbox.onProbe`. */
  onProbe(outbox: Outbox, packet: Uint8Array): boolean {
    const before = outbox.bytes;
    const isMarker = outbox.onProbe(packet);
    this.bytes += outbox.bytes - before;
    return isMarker;
  }

  /** Call it once, when the reader has gone. */
  forget(outbox: Outbox): void {
    this.bytes -= outbox.bytes;
  }
}
