import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { onAbort, type Signal } from '../../../base/signal.ts';
import { abortError, onSettled } from '../../../node/calls/wait.ts';
import { hexDigestWith } from '../../../proof/events.ts';
import { checkFrom, type EventPage, numberIn, Topic, type TopicEvent } from '../../../proof/trie/topic.ts';
import type { EventLog } from '../executor/state/event-log.ts';
import type { Replica } from '../replica/replica.ts';

/**
 * Reads one topic from what this member has applied. Call `next` for one page after the other, or iterate over `pages`.
 *
 * A subscription holds only its cursor, which every read checks against the state. So it continues across a fetched
 * state, and notices a repair or a recovery that has undone its events. While it waits, it sends nothing to the cluster.
 */
export class Subscription {
  readonly topic: Topic;
  readonly #replica: Replica;
  readonly #signal: Signal | undefined;
  #from: string;

  /** @throws QuorumcastError ERR_USAGE for an invalid topic or cursor, or the error of a failed or closed replica */
  constructor(replica: Replica, topic: string, from: string, signal: Signal | undefined) {
    this.topic = new Topic(topic, hexDigestWith(replica.node.ports.platform.sha256));
    checkFrom(from);
    this.#replica = replica;
    this.#signal = signal;
    this.#from = from;
    if (replica.served?.machine.isPlain === true)
      throw new QuorumcastError(
        'ERR_USAGE',
        `the state machine "${replica.name}" is a plain object, which emits no events`,
        {
          hint: 'only rules with `transact` emit events',
        },
      );
    if (from === 'now') this.#read();
  }

  /** The position after the last page that was read. */
  get cursor(): string {
    return this.#from;
  }

  /** Yields events until the signal fires or the replica is closed. */
  async *events(): AsyncGenerator<TopicEvent, void> {
    for await (const { events } of this.pages())
      for (const event of events) {
        if (this.#signal?.aborted === true) return;
        yield event;
      }
  }

  async *pages(): AsyncGenerator<EventPage, void> {
    const replica = this.#replica;
    const { clock } = replica.node.ports;
    try {
      for (;;) {
        const page = await this.next();
        yield page;
        // A subscriber that is far behind must not monopolise the event loop.
        if (page.more && clock.driven === undefined)
          await new Promise<void>((resolve) => clock.soon(resolve));
      }
    } catch (error) {
      if (this.#signal?.aborted !== true && replica.refusal?.code !== 'ERR_CLOSED') throw error;
    }
  }

  /**
   * Resolves to the next page, which is empty if `waitMs` pass without an event.
   * @throws QuorumcastError ERR_CURSOR, ERR_RETENTION; as `wait` and `state`
   */
  async next(waitMs?: number): Promise<EventPage> {
    const replica = this.#replica;
    const isAhead = (): boolean => numberIn(this.#from) > this.topic.head(this.state()).last;
    // Either this member lags behind the one that the cursor comes from, or the cursor is invalid. A sync tells the two
    // cases apart.
    if (!replica.isCurrent || isAhead()) {
      if (replica.refusal !== undefined) throw replica.refusal;
      await replica.calls.add(undefined, this.#signal);
      while (!replica.isCurrent) await replica.nextChange(this.#signal, 'the wait for events');
      this.topic.seek(this.state(), this.#from);
    }
    await this.wait(waitMs);
    return this.#read();
  }

  /**
   * Resolves once there is an event after the cursor, or after `waitMs`.
   * @throws QuorumcastError ERR_CURSOR, ERR_ABORTED, ERR_TIMEOUT; why the replica refuses calls
   */
  async wait(waitMs?: number): Promise<void> {
    const [replica, signal] = [this.#replica, this.#signal];
    const { clock } = replica.node.ports;
    let isOver = waitMs === 0;
    let wake = (): void => undefined;
    /**
     * The event log that was last found to have no new events. A replica changes often, and is read again only once its
     * log differs from this one.
     */
    let quiet: EventLog | undefined;
    const stopTimer = waitMs
      ? clock.after(waitMs, () => {
          isOver = true;
          wake();
        })
      : undefined;
    try {
      for (;;) {
        if (signal?.aborted === true) throw abortError(signal, 'the wait for events');
        const log = this.#log();
        if (isOver || (log !== undefined && log !== quiet && this.#hasNews(log))) return;
        quiet = log;
        const woken = new Promise<void>((resolve) => {
          wake = resolve;
        });
        const cancels = [
          onSettled(replica.changed.wait(), wake),
          signal && onAbort(signal, wake),
          log?.watch(this.topic.name, () => {
            quiet = undefined;
            wake();
          }),
        ];
        await (clock.driven?.read(woken) ?? woken);
        for (const cancel of cancels) cancel?.();
      }
    } finally {
      stopTimer?.();
    }
  }

  /**
   * Returns the state as applied here. @throws QuorumcastError ERR_NOT_READY while a state is being fetched, or the
   * error of a failed or closed replica
   */
  state(): EventLog['state'] {
    const log = this.#log();
    if (log !== undefined) return log.state;
    throw new QuorumcastError(
      'ERR_NOT_READY',
      `the state machine "${this.#replica.name}" is fetching its state`,
      {
        hint: 'try again, or ask another member',
        retryable: true,
      },
    );
  }

  #hasNews({ state }: EventLog): boolean {
    const { last } = this.topic.head(state);
    return numberIn(this.#from) <= last && this.topic.seek(state, this.#from) < last;
  }

  #read(): EventPage {
    const state = this.state();
    const page = this.topic.page(state, this.topic.seek(state, this.#from));
    this.#from = page.cursor;
    return page;
  }

  /** The event log of the applied state; undefined while the replica replaces its state. */
  #log(): EventLog | undefined {
    const { refusal, isCurrent, served } = this.#replica;
    if (refusal !== undefined) throw refusal;
    return isCurrent ? served?.machine.events : undefined;
  }
}
