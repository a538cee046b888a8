import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { decodeKey, encodeKey, KEY_BYTES_MAX, type Key } from '../../../../proof/trie/key.ts';
import { CLOCK_MS_MAX } from '../model/messages.ts';
import { ownKey } from './own-keys.ts';
import type { PendingState } from './pending.ts';

/**
 * The key prefix of deadlines. It sorts before the machine's metadata key `head`, so a deadline is never adjacent to an
 * application key, and no proof of absence reveals one.
 */
const DEADLINES = ownKey('deadlines');
const NAME_BYTES_MAX = KEY_BYTES_MAX - (ownKey('deadlines', 0).length - 1);
/** One clock report runs at most this many deadlines. The remaining deadlines run after later reports. */
const DUE_MAX = 10_000;
const FIRST_PAGE = 8;

/** What the rules have passed to `tx.wakeAt`. */
export interface Deadline {
  readonly time: number;
  readonly key: Key;
}

/**
 * Returns the state key of a deadline. The error texts are frozen, because rules can catch and store them.
 * @throws QuorumcastError ERR_USAGE; StateInputError
 */
export function deadlineKey(time: number, key: Key): ByteString {
  if (!(Number.isInteger(time) && time >= 0 && time <= CLOCK_MS_MAX))
    throw new QuorumcastError('ERR_USAGE', 'a deadline is a whole number of milliseconds since 1970', {
      hint: "for example tx.wakeAt(context.now + 60_000, ['offer', id])",
    });
  if (encodeKey(key).length > NAME_BYTES_MAX)
    throw new QuorumcastError('ERR_USAGE', `the key of a deadline has at most ${NAME_BYTES_MAX} bytes`, {
      hint: 'name it by an id, and keep the rest in the state',
    });
  return ownKey('deadlines', time, ...key);
}

/**
 * The queue of the deadlines that the rules have set, sorted by time and then by key. `tx.wakeAt` adds a deadline by an
 * ordinary write, so the deadline is rolled back with its transaction, and is part of every saved or fetched state.
 */
export class Deadlines {
  readonly #state: PendingState;
  /** The cached time of the earliest deadline; undefined if it must be read again. */
  #next: number | undefined;

  constructor(state: PendingState) {
    this.#state = state;
    state.watch(DEADLINES, (key) => {
      if (this.#next !== undefined && (decodeKey(key)[1] as number) <= this.#next) this.#next = undefined;
    });
  }

  /** The time of the earliest deadline; infinite if there is none. */
  get next(): number {
    this.#next ??= this.#first(1)[0]?.time ?? Number.POSITIVE_INFINITY;
    return this.#next;
  }

  /** Returns the earliest deadlines that are due at this time. */
  due(now: number): Deadline[] {
    if (this.next > now) return [];
    for (let limit = FIRST_PAGE; ; limit = Math.min(8 * limit, DUE_MAX)) {
      const due = this.#first(limit).filter(({ time }) => time <= now);
      if (due.length < limit || limit === DUE_MAX) return due;
    }
  }

  remove({ time, key }: Deadline): void {
    this.#state.set(deadlineKey(time, key), undefined);
  }

  #first(limit: number): Deadline[] {
    return this.#state.range({ prefix: DEADLINES, limit }).map(([stored]) => {
      const [, time, ...key] = decodeKey(stored);
      return { time: time as number, key };
    });
  }
}
