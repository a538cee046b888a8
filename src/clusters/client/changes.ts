import { type Aborter, aborter } from '../../base/abort.ts';
import { onAbort, type Signal } from '../../base/signal.ts';
import { TOPICS_MAX, WATCHES_MAX } from '../../proof/query.ts';
import { ClientError } from './errors.ts';
import { onFreeze, takeSlot } from './hold-slots.ts';
import type { Member } from './inquiry.ts';
import type { Members } from './members.ts';
import type { Settings } from './options.ts';
import { HttpError } from './requests/endpoint.ts';
import { pause, within } from './requests/pause.ts';
import { foreign, posting, Source } from './source.ts';

/** How long a member holds a request while nothing changes. */
const WAIT_MS = 20_000;
/** The interval between requests that find nothing, if the member or the browser does not let them wait. */
const REPEAT_MS = 1_000;
/**
 * After a member has hinted at a change, a subscription gets this long to fetch the change before the client sends that
 * member its next long-poll request.
 */
const FETCH_MS = 250;
/**
 * A new subscription aborts a pending long-poll request only once that request is this old, because aborting it closes
 * its connection.
 */
const RESTART_MS = 200;
/** How long a request waits for the user's key to sign a watch anew. */
const ENTRY_MS = 1_000;
const RETRY_MS_MIN = 250;
const RETRY_MS_MAX = 5_000;
/**
 * The longest time for which the client ignores a member after a false hint of a change. It is also the retry interval
 * for a member that rejects requests for changes.
 */
const PENALTY_MS_MAX = 10_000;
/** A waiting request reads the device's clock at this interval. A gap of `SLEEP_MS` shows that the device has slept. */
const AWAKE_MS = 1_000;
const SLEEP_MS = 10_000;
const LIMITS = { watches: WATCHES_MAX, topics: TOPICS_MAX };

type Kind = keyof typeof LIMITS;

/** A member's unverified claim that a subscription has news. */
export interface Hint {
  readonly member: Member;
  /** For a watched query: the index of the order at which the member says the answer differs; 0 if it names none. */
  readonly index: number;
}

/** A subscription's pending wait for a hint from any member that its data has changed. */
interface Wait {
  /** Returns the subscription's item in the `watches` or `topics` list of a request for changes. */
  readonly entry: () => object | Promise<object>;
  readonly resolve: (hint: Hint | undefined) => void;
  readonly reject: (error: unknown) => void;
}

interface Subscription {
  readonly kind: Kind;
  readonly failsInOutage: boolean | undefined;
  /** Undefined while the subscription fetches news. */
  wait: Wait | undefined;
  /** The monotonic time of the last hint. */
  hintedMs: number;
}

/** A subscription in one request. It has no `entry` until that is signed. */
interface Asked {
  readonly subscription: Subscription;
  readonly wait: Wait;
  entry?: object;
}

/** The state of the requests to one member. */
interface Line {
  readonly member: Member;
  /** Ends the requests. */
  readonly life: Aborter;
  /** `lacking`: the member rejects requests for changes, as it does for a machine that it does not offer. */
  state: 'unknown' | 'up' | 'down' | 'lacking';
  /** Set when a waiting request was cut, as proxies do. The next request does not wait, and shows whether the member is down. */
  wasCut: boolean;
  pausedUntilMs: number;
  /**
   * The time spent on fetches after this member's true hints, since the client last paused its requests to the member.
   * `countedMs` is the monotonic time up to which that is counted.
   */
  usedMs: number;
  countedMs: number;
  /** Called when a subscription begins to wait. */
  onWait?: ((subscription: Subscription) => void) | undefined;
}

/** The callbacks with which one subscription (a watched query or an event topic) waits for changes and fetches them. */
export interface Follower<News> {
  readonly kind: Kind;
  readonly signal: Signal | undefined;
  /** Whether every failure ends the subscription. While the client is offline, it then fetches without a hint. */
  readonly failsInOutage?: boolean;
  /**
   * Returns the function that tells members what the subscription has already seen, so that they can report a change.
   * Returns undefined if the subscription should fetch at once instead of waiting for a change.
   */
  readonly entry: () => Wait['entry'] | undefined;
  /**
   * Fetches and verifies new data, or resolves to undefined if there is none. If no member's hint of a change is given,
   * this function must itself wait for a change.
   */
  readonly fetch: (hint: Hint | undefined) => Promise<News | undefined>;
}

/**
 * Waits for the news of all subscriptions of a client, with one request at each member. A response is only a hint,
 * after which the subscription fetches and verifies its news. Any one correct member is enough to reveal a change, and
 * a member whose hint was false is not heard for a while.
 *
 * A subscription takes part in requests only while its reader waits, so nothing is queued for a slow reader. The
 * requests end when no reader waits any more.
 */
export class ChangeListener {
  readonly #settings: Settings;
  readonly #members: Members;
  readonly #subscriptions = new Set<Subscription>();
  #lines: readonly Line[] = [];
  /** Present while requests are made. */
  #running: Aborter | undefined;
  /** The timer that ends the requests after the last reader has stopped waiting. */
  #lingering: ReturnType<typeof setTimeout> | undefined;
  #isOnline: boolean | undefined;

  constructor(settings: Settings, members: Members) {
    this.#settings = settings;
    this.#members = members;
    members.onChange = () => this.#connect();
  }

  /** Yields a subscription's news until its signal fires. By default a failure that may pass is retried. @throws ClientError */
  async *follow<News>({
    kind,
    signal,
    failsInOutage,
    entry,
    fetch,
  }: Follower<News>): AsyncGenerator<News, void> {
    const subscription: Subscription = {
      kind,
      failsInOutage,
      wait: undefined,
      hintedMs: Number.NEGATIVE_INFINITY,
    };
    const life = aborter(signal);
    const leave = (): void => {
      subscription.wait?.resolve(undefined);
      this.#subscriptions.delete(subscription);
      if (this.#subscriptions.size === 0) this.#stop();
    };
    if (life.signal.aborted) return;
    onAbort(life.signal, leave);
    try {
      while (!life.signal.aborted) {
        this.#enter(subscription);
        const waiting = entry();
        const hint = waiting && (await this.#wait(subscription, waiting));
        if (life.signal.aborted) return;
        const startMs = performance.now();
        const news = await fetch(hint).catch(async (error: unknown) => {
          if (failsInOutage || !(error instanceof ClientError && error.retryable)) throw error;
          await pause(REPEAT_MS, life.signal);
        });
        if (hint !== undefined) this.#judge(hint, news !== undefined, startMs);
        if (news === undefined || life.signal.aborted) continue;
        this.#suspend(subscription);
        yield news;
      }
    } catch (error) {
      if (!life.signal.aborted) throw error;
    } finally {
      life.abort();
    }
  }

  /**
   * Resolves to the first hint from any member that the subscription's data has changed. Resolves to undefined if the
   * subscription must fetch without a hint.
   */
  #wait(subscription: Subscription, entry: Wait['entry']): Promise<Hint | undefined> {
    return new Promise<Hint | undefined>((resolve, reject) => {
      if (this.#isAlone(subscription)) return resolve(undefined);
      subscription.wait = { entry, resolve, reject };
      for (const line of this.#lines) line.onWait?.(subscription);
    }).finally(() => {
      subscription.wait = undefined;
    });
  }

  /** Whether a subscription must not wait for hints: too many members reject requests for changes, or it must notice an outage. */
  #isAlone({ failsInOutage }: Subscription): boolean {
    if (failsInOutage && this.#isOnline === false) return true;
    const others = this.#lines.filter(({ state }) => state !== 'lacking').length;
    return others < this.#lines.length && others <= this.#members.f;
  }

  /**
   * Pauses the requests to a member after its hint of a change, so that f members together take less than half of the
   * client's time. True hints count too: a faulty member that always hints first could otherwise keep a reader behind,
   * by giving it one event at a time.
   */
  #judge({ member }: Hint, isTrue: boolean, startMs: number): void {
    const line = this.#lines.find((one) => one.member === member);
    if (line === undefined) return;
    const nowMs = performance.now();
    line.usedMs += nowMs - Math.max(startMs, line.countedMs);
    line.countedMs = nowMs;
    const { f } = this.#members;
    const heard = this.#lines.filter(
      (other) => other !== line && other.state === 'up' && other.pausedUntilMs <= nowMs,
    );
    // Pause a member for true hints only if they have used enough time, and if more than f other members, and so a
    // correct one, are still being asked.
    if (isTrue && (line.usedMs <= FETCH_MS || heard.length <= f)) return;
    const penaltyMs = isTrue ? 2 * f * line.usedMs : Math.max(REPEAT_MS, 8 * (nowMs - startMs));
    line.usedMs = 0;
    line.pausedUntilMs = Math.max(line.pausedUntilMs, nowMs + Math.min(penaltyMs, PENALTY_MS_MAX));
  }

  /** Adds a subscription whose reader waits, and starts the requests if necessary. @throws ClientError */
  #enter(subscription: Subscription): void {
    if (this.#subscriptions.has(subscription)) return;
    const { kind } = subscription;
    if ([...this.#subscriptions].filter((other) => other.kind === kind).length >= LIMITS[kind])
      throw new ClientError('ERR_BACKLOG_FULL', `a client follows at most ${LIMITS[kind]} ${kind} at once`, {
        hint: 'end those that are no longer needed, with their signal or by leaving their loop',
      });
    this.#subscriptions.add(subscription);
    clearTimeout(this.#lingering);
    if (this.#running !== undefined) return;
    this.#running = aborter();
    this.#lines = [];
    this.#connect();
  }

  /** Begins the requests to members that have none, and ends those to members that are no longer listed. */
  #connect(): void {
    const running = this.#running?.signal;
    if (running === undefined) return;
    for (const { member, life } of this.#lines) if (!member.isListed) life.abort();
    const kept = this.#lines.filter(({ member }) => member.isListed);
    const added = this.#members.all
      .filter((member) => kept.every((line) => line.member !== member))
      .map(
        (member): Line => ({
          member,
          life: aborter(running),
          state: 'unknown',
          wasCut: false,
          pausedUntilMs: 0,
          usedMs: 0,
          countedMs: 0,
        }),
      );
    this.#lines = [...kept, ...added];
    for (const line of added) void this.#listen(line, line.life.signal);
  }

  /** Looks for new members, if the client learns URLs. A fork or a recovery ends the subscriptions that wait. */
  #relocate(isUrgent: boolean): void {
    const running = this.#running?.signal;
    if (running === undefined) return;
    this.#members.relocate?.(running, isUrgent).catch((error: unknown) => {
      if (running.aborted || !(error instanceof ClientError) || error.retryable) return;
      for (const { wait } of this.#subscriptions) wait?.reject(error);
    });
  }

  /** Removes a subscription while its reader is busy. The reader may never return, and must not keep its process alive then. */
  #suspend(subscription: Subscription): void {
    this.#subscriptions.delete(subscription);
    if (this.#subscriptions.size === 0) this.#lingering = setTimeout(() => this.#stop(), REPEAT_MS);
  }

  #stop(): void {
    clearTimeout(this.#lingering);
    this.#running?.abort();
    this.#running = undefined;
  }

  async #listen(line: Line, signal: Signal): Promise<void> {
    for (let retryMs = RETRY_MS_MIN; !signal.aborted; ) {
      const fetchingMs = Math.max(
        ...[...this.#subscriptions].map((one) => (one.wait ? 0 : one.hintedMs + FETCH_MS)),
      );
      const delayMs = Math.max(fetchingMs, line.pausedUntilMs) - performance.now();
      const isIdle = line.state === 'up' && ![...this.#subscriptions].some(({ wait }) => wait);
      if (delayMs > 0 || isIdle) {
        const rest = aborter(signal);
        line.onWait = () => rest.abort();
        await pause(delayMs > 0 ? delayMs : RETRY_MS_MAX, rest.signal);
        const isWoken = rest.signal.aborted;
        rest.abort();
        if (isWoken || delayMs > 0) continue;
      }
      try {
        await this.#request(line, signal);
        retryMs = RETRY_MS_MIN;
      } catch (error) {
        if (signal.aborted) return;
        this.#note(line, stateAfter(error));
        await pause(line.state === 'lacking' ? PENALTY_MS_MAX : retryMs * (0.5 + Math.random() / 2), signal);
        retryMs = Math.min(2 * retryMs, RETRY_MS_MAX);
      }
    }
  }

  /** Makes one request for all waiting subscriptions, and passes its hints on. */
  async #request(line: Line, running: Signal): Promise<void> {
    const { member } = line;
    const { machine, timeoutMs } = this.#settings;
    const startMs = performance.now();
    const asked: Asked[] = [...this.#subscriptions].flatMap((one) =>
      one.wait ? [{ subscription: one, wait: one.wait }] : [],
    );
    const request = aborter(running);
    // Until a member has answered once, its requests do not wait, so that the client soon knows whether it is online.
    const mayWait = line.state === 'up' && !line.wasCut && asked.length > 0;
    let isOutdated = false;
    line.onWait = (subscription) => {
      isOutdated = true;
      // If the pending request already includes this subscription, with an older position, the member is about to
      // answer it. So wait longer before aborting that request.
      const isAsked = asked.some((one) => one.subscription === subscription);
      const delayMs = isAsked ? REPEAT_MS : startMs + RESTART_MS - performance.now();
      if (mayWait) void pause(Math.max(0, delayMs), request.signal).then(() => request.abort());
    };
    // A frozen page would keep its slot from the other tabs. Its timers stand still, so the pause lasts until it resumes.
    onFreeze(request.signal, () => {
      line.pausedUntilMs = performance.now() + REPEAT_MS;
      request.abort();
    });
    const free = mayWait ? await takeSlot(member.endpoint.url) : undefined;
    if (free !== undefined) void this.#abortAfterSleep(line, request);
    let hasNews = false;
    try {
      const waitMs = free === undefined ? 0 : WAIT_MS;
      const ready = await within(Promise.all(asked.map(fillIn)), ENTRY_MS, running);
      // A watch whose key is slow to sign leaves the shared requests, and waits for the key in its own fetch.
      if (!ready && !running.aborted)
        for (const { entry, wait } of asked) if (!entry) wait.resolve(undefined);
      const sent = asked.filter(({ entry }) => entry);
      const ofKind = (kind: Kind) => sent.filter(({ subscription }) => subscription.kind === kind);
      const entriesOf = (kind: Kind) => ofKind(kind).map(({ entry }) => entry);
      const body = { watches: entriesOf('watches'), topics: entriesOf('topics') };
      const source = new Source(member.endpoint, request.signal, timeoutMs, waitMs + RETRY_MS_MAX);
      const path = `/v1/machines/${machine}/changes`;
      const answer = await source.held(path, { wait: `${waitMs}ms` }, posting(body));
      const index = Number.isSafeInteger(answer['index']) ? (answer['index'] as number) : 0;
      for (const kind of ['watches', 'topics'] as const) {
        const positions = answer[kind];
        if (!Array.isArray(positions)) throw foreign('it lists no changes');
        for (const [at, { subscription, wait }] of ofKind(kind).entries()) {
          if (!positions.includes(at)) continue;
          hasNews = true;
          if (subscription.wait !== wait) continue;
          subscription.wait = undefined;
          subscription.hintedMs = performance.now();
          wait.resolve({ member, index });
        }
      }
      this.#note(line, 'up');
    } catch (error) {
      line.wasCut ||= free !== undefined && !request.signal.aborted && mayBeCut(error);
      if (!request.signal.aborted && !(mayWait && line.wasCut)) throw error;
    } finally {
      line.onWait = undefined;
      request.abort();
      free?.();
    }
    if (mayWait && !hasNews && !isOutdated)
      line.pausedUntilMs = Math.max(line.pausedUntilMs, startMs + REPEAT_MS);
  }

  /** A connection seldom survives the sleep of a device, and nothing tells the client that it is gone. */
  async #abortAfterSleep(line: Line, request: Aborter): Promise<void> {
    const { clock } = this.#settings;
    for (let seenMs = clock(); ; seenMs = clock()) {
      await pause(AWAKE_MS, request.signal);
      if (request.signal.aborted) return;
      if (clock() - seenMs < SLEEP_MS) continue;
      line.state = 'unknown';
      request.abort();
    }
  }

  #note(line: Line, state: Line['state']): void {
    // Hints do not tell of a change of members, and a removed member may go on saying that nothing is new.
    this.#relocate(state !== 'up' && (line.state === 'up' || this.#isOnline === false));
    line.state = state;
    line.wasCut = false;
    const count = (...states: Line['state'][]): number =>
      this.#lines.filter((one) => states.includes(one.state)).length;
    const needed = Math.min(this.#members.f + 1, this.#lines.length);
    const isOnline = count('up', 'lacking') >= needed;
    const isOpen = !isOnline && count('up', 'lacking', 'unknown') >= needed;
    const hasChanged = !isOpen && isOnline !== this.#isOnline;
    if (hasChanged) this.#isOnline = isOnline;
    for (const one of this.#subscriptions) if (this.#isAlone(one)) one.wait?.resolve(undefined);
    if (!hasChanged) return;
    // The listener runs in its own promise, so its exception is reported as unhandled and ends no subscription.
    void Promise.resolve(isOnline ? ('online' as const) : ('offline' as const)).then(
      this.#settings.onConnection,
    );
  }
}

/** A failure ends only the wait of that subscription. */
async function fillIn(asked: Asked): Promise<void> {
  try {
    asked.entry = await asked.wait.entry();
  } catch (error) {
    asked.wait.reject(error);
  }
}

/** Whether a waiting request may have failed only because it lasted too long for something on the way. */
function mayBeCut(error: unknown): boolean {
  // A connection that stays silent beyond the client's own deadline was not cut.
  return stateAfter(error) === 'down' && !(error instanceof HttpError && error.failure === 'silent');
}

/** Classifies a failed request for changes. */
function stateAfter(error: unknown): Line['state'] {
  if (!(error instanceof HttpError)) return 'down';
  const { problem, response: { status } = { status: 0 } } = error;
  // A member or a proxy that limits this client is busy, so the client is not offline.
  if (status === 429 || problem?.code === 'ERR_BACKLOG_FULL') return 'up';
  // Repeating a rejected request would not help. The subscriptions then ask by themselves, and learn the reason.
  return problem !== undefined && [400, 403, 404, 405, 413].includes(status) ? 'lacking' : 'down';
}
