import { onAbort, type Signal } from '../../../../base/signal.ts';

interface Place {
  readonly bytes: number;
  readonly admit: () => void;
}

/** Admits work in the order of its arrival, as much at a time as fits into a number of bytes. A single piece always fits. */
export class MemoryQueue {
  readonly #bytesMax: number;
  readonly #waiting = new Set<Place>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Waits for room, which is then taken until `over` fires. Resolves to false if it fires first. */
  enter(bytes: number, over: Signal): Promise<boolean> {
    if (over.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      const place = { bytes, admit: () => resolve(true) };
      this.#waiting.add(place);
      onAbort(over, () => {
        if (!this.#waiting.delete(place)) this.#bytes -= bytes;
        resolve(false);
        this.#admit();
      });
      this.#admit();
    });
  }

  #admit(): void {
    for (const place of this.#waiting) {
      if (this.#bytes > 0 && this.#bytes + place.bytes > this.#bytesMax) return;
      this.#waiting.delete(place);
      this.#bytes += place.bytes;
      place.admit();
    }
  }
}
