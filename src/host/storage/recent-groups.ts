import type { CommitGroup } from './commit-group.ts';

/** Bounds on what stays in memory of what is in the file already. The last group stays, however long it is. */
const GROUPS_MAX = 8;
const BYTES_MAX = 4_194_304;

/**
 * What was delivered in the groups written last, oldest first: readers mostly want a payload right after it was delivered, and then
 * it need not come from the disk, however long ago it was kept.
 */
export class RecentGroups {
  readonly #groups: CommitGroup[] = [];
  #bytes = 0;

  /** Takes in a group that is in the file. Returns a buffer to be used again, if it had one. */
  add(group: CommitGroup): Buffer | undefined {
    const spare = group.release();
    if (!group.delivers) return spare;
    this.#groups.push(group);
    this.#bytes += group.deliveredBytes;
    while (this.#groups.length > GROUPS_MAX || (this.#bytes > BYTES_MAX && this.#groups.length > 1))
      this.#bytes -= this.#groups.shift()?.deliveredBytes ?? 0;
    return spare;
  }

  /** A payload that one of them holds. */
  payload(row: number): Uint8Array | undefined {
    for (let index = this.#groups.length - 1; index >= 0; index -= 1) {
      const payload = this.#groups[index]?.payload(row);
      if (payload !== undefined) return payload;
    }
    return undefined;
  }
}
