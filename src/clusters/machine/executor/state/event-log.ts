import { type CommittedEvents, commitmentText, type Emitted, eventDigest } from '../../../../proof/events.ts';
import { type EventOrigin, encodeRecord, Topic, type TopicHead } from '../../../../proof/trie/topic.ts';
import type { Verdict } from '../model/leaves.ts';
import type { MachinePlatform } from '../model/platform.ts';
import type { PendingState, StoreReader } from './pending.ts';

/** A topic keeps its newest records up to this total length. The value must be the same at all members. */
const KEPT_LENGTH = 67_108_864;

/**
 * Stores the events of a machine in its state, so that they are saved, sealed, fetched and recovered with it.
 *
 * `Machine` calls `append` for each accepted call that has emitted, just before it writes the call's entry. Subscribers
 * read `state` at their own pace, and nothing is queued for them.
 */
export class EventLog {
  readonly #state: PendingState;
  readonly #platform: MachinePlatform;
  readonly #keptLength: number;
  readonly #watchers = new Map<string, Set<() => void>>();
  /** The topic of the last event, and the head that was written for it. Most events follow one of the same topic. */
  #topic: Topic | undefined;
  #written: { readonly text: string; readonly head: TopicHead } | undefined;

  constructor(state: PendingState, platform: MachinePlatform, keptLength = KEPT_LENGTH) {
    this.#state = state;
    this.#platform = platform;
    this.#keptLength = keptLength;
  }

  get state(): Pick<StoreReader, 'get'> {
    return this.#state;
  }

  append(origin: EventOrigin, emitted: readonly Emitted[], writes: string): CommittedEvents {
    const { hexDigest, guard } = this.#platform;
    // Suspend the determinism guard, which makes the clock throw while rules run, because the store may read the clock.
    guard.lifted = true;
    try {
      const events = emitted.map((event) => {
        if (this.#topic?.name !== event.topic) this.#topic = new Topic(event.topic, hexDigest);
        const salt = this.#store(this.#topic, origin, event.json);
        this.#notify(event.topic);
        return { topic: event.topic, json: event.json, salt, digest: eventDigest(hexDigest, salt, event) };
      });
      return { writes: hexDigest(writes), events };
    } finally {
      guard.lifted = false;
    }
  }

  /**
   * Calls `wake` once, synchronously during the next `append` to this topic. The returned function cancels the call.
   */
  watch(topic: string, wake: () => void): () => void {
    const watchers = this.#watchers.get(topic) ?? new Set();
    this.#watchers.set(topic, watchers.add(wake));
    return () => {
      watchers.delete(wake);
      if (this.#watchers.get(topic)?.size === 0) this.#watchers.delete(topic);
    };
  }

  #notify(topic: string): void {
    const watchers = this.#watchers.get(topic);
    if (watchers === undefined) return;
    for (const wake of watchers) wake();
    this.#watchers.delete(topic);
  }

  /** Adds a record, deletes the oldest ones beyond the limit, and returns the record's hash. */
  #store(topic: Topic, origin: EventOrigin, json: string): string {
    const state = this.#state;
    const written = this.#written;
    const head = written && written.text === state.get(topic.headKey) ? written.head : topic.head(state);
    const record = encodeRecord(head.hash, origin, json);
    const hash = this.#platform.hexDigest(record);
    const last = head.last + 1;
    let { first, length } = head;
    state.set(topic.keyOf(last), record);
    for (length += record.length; length > this.#keptLength; first += 1) {
      const key = topic.keyOf(first);
      length -= (state.get(key) as string).length;
      state.set(key, undefined);
    }
    const next = { first, hash, last, length };
    this.#written = { text: JSON.stringify(next), head: next };
    state.set(topic.headKey, this.#written.text);
    return hash;
  }
}

/**
 * Returns the result of a call with `writes` replaced by a text that includes the digests of its writes and events, so
 * that its outcome log entry covers both.
 */
export function withCommitment(verdict: Verdict, { writes, events }: CommittedEvents): Verdict {
  const digests = events.map(({ digest }) => digest);
  return { accepted: verdict.accepted, output: verdict.output, writes: commitmentText(writes, digests) };
}
