import type { Node } from '../../../node/node.ts';
import type { OutcomeLog } from './outcome-log.ts';

/** The index covers at least this many of the newest entries, and holds at most twice as many commands. */
const ENTRIES = 100_000;
/** Indexing yields to the event loop after this many entries. */
const SLICE_ENTRIES = 1_024;

/**
 * Finds the entry of a client's command by its id. The index is read from the outcome log when somebody asks, so it costs
 * commands nothing, and needs no file. Discard it when the state is replaced.
 */
export class SignedIndex {
  readonly #log: OutcomeLog;
  readonly #clock: Node['ports']['clock'];
  #newer = new Map<string, number>();
  #older = new Map<string, number>();
  /** The entries before this leaf have been read. */
  #next = 0;
  #reading: Promise<void> | undefined;

  constructor(log: OutcomeLog, clock: Node['ports']['clock']) {
    this.#log = log;
    this.#clock = clock;
  }

  /**
   * Resolves to the number of the command's entry in the outcome log, or to that of a duplicate submission if only that
   * is known. @throws QuorumcastError
   */
  async leafOf(client: string, id: string): Promise<number | undefined> {
    for (const { size } = this.#log; this.#next < Math.min(size, this.#log.size); ) {
      this.#reading ??= this.#readSlice().finally(() => {
        this.#reading = undefined;
      });
      await this.#reading;
    }
    return this.#get(client + id);
  }

  #get(name: string): number | undefined {
    return this.#newer.get(name) ?? this.#older.get(name);
  }

  async #readSlice(): Promise<void> {
    const log = this.#log;
    const first = log.firstStored(Math.max(this.#next, log.size - ENTRIES));
    const entries = await log.decoded(first, first + SLICE_ENTRIES);
    for (const [at, entry] of entries.entries()) {
      if (entry.kind === 'seal' || entry.signed === undefined) continue;
      // `join` creates a flat string, which takes less memory than a concatenated one.
      const name = [entry.signed.client, entry.signed.id].join('');
      if (entry.repeated && this.#get(name) !== undefined) continue;
      if (this.#newer.size === ENTRIES) [this.#older, this.#newer] = [this.#newer, new Map()];
      this.#newer.set(name, first + at);
    }
    this.#next = first + entries.length;
    // Yield to the event loop only in real time: a virtual clock fires its timers only while a test waits.
    if (entries.length === SLICE_ENTRIES && this.#clock.driven === undefined)
      await new Promise<void>((resolve) => this.#clock.soon(resolve));
  }
}
