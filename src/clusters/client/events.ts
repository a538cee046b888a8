import type { ProofCrypto } from '../../base/crypto/ed25519.ts';
import type { QuorumcastError } from '../../base/quorumcast-error.ts';
import { onAbort, type Signal, Trigger } from '../../base/signal.ts';
import { type ProvenEvents, type VerifiedEvents, verifyEventsWith } from '../../proof/trie/proven-events.ts';
import { lostCursor, numberIn, type TopicEvent } from '../../proof/trie/topic.ts';
import type { VerifiedSeal } from '../../proof/verify-outcome.ts';
import type { ChangeListener } from './changes.ts';
import { ClientError } from './errors.ts';
import type { Member } from './inquiry.ts';
import type { Members } from './members.ts';
import { type Settings, TIMER_MS_MAX } from './options.ts';
import type { Recency } from './recency.ts';
import { type Endpoint, HttpError } from './requests/endpoint.ts';
import { pause } from './requests/pause.ts';
import { foreign, Miss, missOf, type Source } from './source.ts';
import { ANY_EPOCH, type Trust } from './trust.ts';

/**
 * How long a long poll for events waits at a member. It applies when no member has sent a hint (an unverified notice
 * that the topic has new events).
 */
const WAIT_MS_MAX = 20_000;
/**
 * The minimum interval between polls of one member, so that a member that answers "nothing new" at once causes no busy
 * loop.
 */
const REPEAT_MS = 1_000;

/**
 * The parts of a client that a reader uses. `accept` is called with the seal that proves each page,
 * and may throw.
 */
export interface EventReaderParts {
  readonly settings: Settings;
  readonly members: Members;
  readonly trust: Trust;
  readonly recency: Recency;
  readonly changes: ChangeListener;
  readonly accept: (seal: VerifiedSeal) => void;
  /** A reader keeps a promise here until it knows where `now` is, or cannot soon know. The client's commands wait for these. */
  readonly starting: Set<Promise<void>>;
}

/**
 * Follows one topic through members that may lie. Each reader serves one call of `events`.
 *
 * A page counts only if it is proven and continues the cursor, so no event can be changed, repeated or skipped. That
 * nothing is new cannot be proven, so the reader waits at all members for a hint (see `ChangeListener`), and asks the
 * member that gave it first. The request of a member that has nothing stays open while the others are asked too, and
 * the first page wins.
 */
export class EventReader {
  readonly #parts: EventReaderParts;
  readonly #topic: string;
  readonly #signal: Signal;
  /** Fires when commands need no longer wait for this reader. */
  readonly #begun = new Trigger();

  constructor(parts: EventReaderParts, topic: string, signal: Signal) {
    this.#parts = parts;
    this.#topic = topic;
    this.#signal = signal;
  }

  async *events(given: string): AsyncGenerator<TopicEvent, void> {
    const [signal, topic] = [this.#signal, this.#topic];
    const { changes, settings, starting, accept } = this.#parts;
    let from = given;
    if (from === 'now') {
      // One deadline for all commands, and in time for the first of them not to expire.
      const holdMs = Math.min(settings.timeoutMs, settings.lifetimeMs / 2);
      const begun: Promise<void> = pause(holdMs, this.#begun).then(() => void starting.delete(begun));
      starting.add(begun);
    }
    const pages = changes.follow({
      kind: 'topics',
      signal,
      failsInOutage: settings.eventsFailInOutage,
      entry: () => (from === 'now' ? undefined : () => ({ topic, from })),
      fetch: async (hint) => {
        if (from !== 'now') return this.#next(from, hint?.member);
        from = await this.#end();
        this.#begun.fire(undefined);
        return undefined;
      },
    });
    try {
      for await (const page of pages) {
        accept(page);
        from = page.cursor;
        for (const event of page.events) if (!signal.aborted) yield event;
      }
    } finally {
      this.#begun.fire(undefined);
    }
  }

  /**
   * Returns the cursor of the newest event. More than f members must answer, because a faulty one could prove an old
   * state and so hide newer events.
   */
  async #end(): Promise<string> {
    const { members, trust, recency } = this.#parts;
    const signal = this.#signal;
    await trust.current(signal);
    let end = 'start';
    let isAnswered = false;
    /** The members that were out of reach after another had answered. Until then this device may have been offline. */
    const away = new Set<Endpoint>();
    const attempt = async (source: Source): Promise<void> => {
      const isConnected = isAnswered;
      const page = await this.#page(source, 'now', 0).catch((error: unknown) => {
        const { isOutage } = missOf(error, { silence: 'silent', isMachineKnown: true });
        if (isConnected && isOutage) away.add(source.endpoint);
        // Commands need only one member, and must not wait for the return of others.
        if (members.count - away.size < needed) this.#begun.fire(undefined);
        throw error;
      });
      isAnswered = true;
      if (page !== undefined && numberIn(page.cursor) > numberIn(end)) end = page.cursor;
    };
    const what = `the newest event of "${this.#topic}"`;
    const needed = Math.min(members.f + 1, members.count);
    await members.askAll(
      { what, attempt, signal, isMachineKnown: recency.isMachineKnown },
      () => members.f + 1,
      needed,
    );
    return end;
  }

  /**
   * Resolves to the next page of events. `hinting` is the member that has announced new events, if any. Resolves to
   * undefined once that member, or more than f members, have answered that they have none.
   */
  async #next(from: string, hinting: Member | undefined): Promise<VerifiedEvents | undefined> {
    const { members, trust, recency, settings } = this.#parts;
    await trust.current(this.#signal);
    if (this.#signal.aborted) return undefined;
    const waitMs = Math.ceil(Math.min(settings.timeoutMs, hinting === undefined ? WAIT_MS_MAX : REPEAT_MS));
    const round = new AbortController();
    const [quiet, refusing] = [new Set<Endpoint>(), new Set<Endpoint>()];
    let lost: QuorumcastError | undefined;
    const poll = async (source: Source): Promise<VerifiedEvents> => {
      for (;;) {
        const paced = pause(Math.min(REPEAT_MS, waitMs), source.signal);
        // If a member has announced new events, do not long-poll. False announcements could otherwise tie up all of a
        // browser's connections.
        const page = await this.#page(source, from, hinting === undefined ? waitMs : 0).catch(
          // A proxy may cut a request that waits. One that does not wait shows whether the member is down.
          (error: unknown) =>
            hinting === undefined && error instanceof HttpError && error.response?.status === 504
              ? this.#page(source, from, 0)
              : Promise.reject(error),
        );
        if (page !== undefined && page.events.length > 0) return page;
        if (source.endpoint === hinting?.endpoint) round.abort();
        await paced;
        if (quiet.add(source.endpoint).size >= Math.min(members.f + 1, members.count)) round.abort();
      }
    };
    const attempt = (source: Source): Promise<VerifiedEvents> =>
      poll(source).catch((error: unknown) => {
        const code = error instanceof HttpError ? error.problem?.code : undefined;
        // A correct member that lags also rejects a valid cursor, so f+1 rejections do not show that the cursor is
        // lost. Wait for all but f members.
        if (
          (code === 'ERR_CURSOR' || code === 'ERR_RETENTION') &&
          refusing.add(source.endpoint).size >= members.most
        ) {
          lost = lostCursor(code, this.#topic, from);
          round.abort();
        }
        throw code === 'ERR_CURSOR'
          ? new Miss('stale', 'it lacks the last event that was read', true)
          : error;
      });
    const question = {
      what: `the next events of "${this.#topic}"`,
      attempt,
      signal: round.signal,
      timeoutMs: Math.min(waitMs + members.count * settings.patienceMs + settings.timeoutMs, TIMER_MS_MAX),
      isMachineKnown: recency.isMachineKnown,
      isSubscription: true,
    };
    const forget = onAbort(this.#signal, () => round.abort());
    try {
      // Without a hint, rotate the member that is asked first. Otherwise a faulty one could keep the reader behind by sending a single
      // event just before each timeout.
      return (await members.ask(question, hinting ?? 'in-turn')).value;
    } catch (error) {
      if (lost !== undefined) throw new ClientError(lost.code, lost.message, { hint: lost.hint });
      if (error instanceof ClientError && error.code === 'ERR_ABORTED') return undefined;
      throw error;
    } finally {
      forget();
    }
  }

  /** Asks one member. Resolves to undefined if it says that nothing is new. */
  async #page(source: Source, from: string, waitMs: number): Promise<VerifiedEvents | undefined> {
    const { trust, recency, settings } = this.#parts;
    const [{ machine }, topic] = [settings, this.#topic];
    const epochs = await trust.current(source.signal);
    const answer = await source.held(`/v1/machines/${machine}/events`, { topic, from, wait: `${waitMs}ms` });
    if (!Array.isArray(answer['events'])) throw foreign('it has no events');
    if (answer['events'].length === 0 && answer['receipt'] === undefined) return undefined;
    const check = (crypto: ProofCrypto): VerifiedEvents =>
      verifyEventsWith(crypto, { ...answer, topic } as ProvenEvents, { epochs, machine, ...ANY_EPOCH });
    const page = await trust.verify(source, check, ({ epoch }) => epoch);
    recency.requireNotBefore(page, 0);
    const continues = from === 'start' ? numberIn(page.after) < page.first : page.after === from;
    if (continues || from === 'now') return page;
    throw new Miss(
      'lied',
      `it has left out or repeated events: they follow ${page.after}, not ${from}`,
      true,
    );
  }
}
