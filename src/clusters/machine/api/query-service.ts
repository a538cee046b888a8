import { toHex } from '../../../base/bytes.ts';
import { SIGNATURE_BYTES } from '../../../base/crypto/digest.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { onAbort, type Signal } from '../../../base/signal.ts';
import { visible } from '../../../base/visible.ts';
import { noRecord } from '../../../node/calls/record.ts';
import { abortError, onSettled } from '../../../node/calls/wait.ts';
import { pause } from '../../../node/clock.ts';
import { hexDigestWith } from '../../../proof/events.ts';
import {
  QUERY_LIFE_MS_MAX,
  type QueryCall,
  type QueryRequest,
  type QueryStatement,
  type QueryTarget,
  queryBytes,
  statementBytes,
} from '../../../proof/query.ts';
import { hexField } from '../../../proof/signed-command.ts';
import { numberIn, Topic } from '../../../proof/trie/topic.ts';
import type { Applier } from '../apply/applier.ts';
import type { QueryRun } from '../executor/clients/client-queries.ts';
import { textOf } from '../executor/model/refusal.ts';
import { isProcessingMessages } from '../executor/next-action.ts';
import type { WriteJournal } from '../executor/state/write-journal.ts';
import type { Replica } from '../replica/replica.ts';
import { type Watch, WatchCache } from './watch-cache.ts';

/** A member answers no queries once its state machine has lagged behind the ordered messages for this long. */
const LAG_MS_MAX = 5_000;
/** How long the check for a quorum of connected peers is cached. */
const CONTACT_MS = 500;
/** After queries have used the thread for this long, they leave it to commands for as long again. */
const SLICE_MS = 8;
/** A waiting request reruns its watches at most this often. Changes in between are merged. */
const RERUN_MS = 50;
/**
 * How long a request for an exact index waits for it. A liar can name an index that never comes, and clients pass that
 * on, so a long wait would take all of a browser's connections to this member.
 */
const EXACT_WAIT_MS = 250;
/** How many verified signatures are remembered, since a client sends the same signed query many times. */
const VERIFIED_MAX = 16_384;

/** The caller against whose rate limit a query is counted. */
export interface QueryPayer {
  /** Identifies the caller, so that one caller cannot occupy all the slots for long-running queries. */
  readonly address: string;
  /** Called before each signature check and each run. @throws if the caller has used up its rate */
  readonly admit: () => void;
  /** Called once for each run with its duration, even if the run fails. */
  readonly charge: (ms: number) => void;
}

export interface QueryOptions {
  /** The lowest index that the client accepts. */
  readonly index: number;
  /** Whether to answer for exactly that index, and not for the newest. */
  readonly exact?: boolean | undefined;
  readonly signal?: Signal | undefined;
  readonly payer?: QueryPayer;
}

/** A query that a client watches, with the index and the SHA-256 of the last answer that the client has accepted. */
export interface WatchedQuery extends QueryRequest {
  readonly index: number;
  readonly digest: string;
}

/** What a client waits for. */
export interface Subscriptions {
  readonly watches: readonly WatchedQuery[];
  readonly topics: readonly { readonly topic: string; readonly from: string }[];
}

/**
 * The subscriptions that have changed, as offsets into the arrays of `Subscriptions`. `index` is an index of the total
 * order at which the answers of the watched queries differ from the client's.
 */
export interface Changes {
  readonly index: number;
  readonly watches: number[];
  readonly topics: number[];
}

type Answered = QueryRun & Omit<QueryStatement, 'epoch'>;

/** The `Applier` whose state queries read, with the journal of overwritten values and the cache for that state. */
interface Served {
  readonly applier: Applier;
  readonly journal: WriteJournal;
  readonly cache: WatchCache;
}

const services = new WeakMap<Replica, QueryService>();

/**
 * Answers the queries of clients at one member, and tells waiting clients when an answer or a topic has changed. It
 * orders nothing and writes nothing. See src/clusters/machine/api/queries.md.
 *
 * `run` and `changes` trust the `client` of a call, so a caller with an untrusted request calls `authenticate` first.
 */
export class QueryService {
  readonly #replica: Replica;
  readonly #digestOf: (text: string) => string;
  readonly #verified = new Set<string>();
  /** The queries whose exception was reported, as version and name. */
  readonly #reported = new Set<string>();
  /** Called after the next message is applied. */
  readonly #awaitingIndex = new Set<() => void>();
  #served: Served | undefined;
  #contact = { atMs: Number.NEGATIVE_INFINITY, hasQuorum: false };
  #busyMs = 0;
  #resting: Promise<void> | undefined;

  static of(replica: Replica): QueryService {
    const service = services.get(replica) ?? new QueryService(replica);
    services.set(replica, service);
    return service;
  }

  private constructor(replica: Replica) {
    this.#replica = replica;
    this.#digestOf = hexDigestWith(replica.node.ports.platform.sha256);
  }

  /** The names of the client queries of the rules in force. */
  get names(): readonly string[] {
    return this.#replica.served?.machine.clientQueries ?? [];
  }

  /** This member's clock, by which it judges the expiry of a signed query. */
  get time(): number {
    return Math.floor(this.#replica.node.ports.clock.wallMs());
  }

  /**
   * Checks that a request comes from its client. Resolves to false if the request has expired, or expires too late.
   * @throws QuorumcastError ERR_USAGE if the signature is invalid
   */
  async authenticate(request: QueryRequest, payer?: QueryPayer): Promise<boolean> {
    const { client, expires = 0, signature = '' } = request;
    if (client === undefined) return true;
    const leftMs = expires - this.time;
    if (request.signature !== undefined && (leftMs < 0 || leftMs > QUERY_LIFE_MS_MAX)) return false;
    const { sha256, crypto, verifyInPool = crypto.verify } = this.#replica.node.ports.platform;
    const bytes = queryBytes(sha256, this.#target(), request);
    const name = toHex(sha256(bytes)) + signature;
    if (this.#verified.has(name)) return true;
    payer?.admit();
    const isValid =
      signature !== '' &&
      (await verifyInPool(
        hexField('client', client, 32),
        bytes,
        hexField('signature', signature, SIGNATURE_BYTES),
      ));
    if (!isValid)
      throw new QuorumcastError('ERR_USAGE', 'the signature does not match this client and this query', {
        hint: 'sign the bytes that docs/clusters/reference/http.md gives under "Queries and watches"',
      });
    if (this.#verified.size >= VERIFIED_MAX) this.#verified.clear();
    this.#verified.add(name);
    return true;
  }

  /** Runs a query, and signs the answer. @throws as `run` */
  async state(
    call: QueryCall,
    nonce: string,
    options: QueryOptions,
  ): Promise<QueryStatement & { readonly member: string; readonly signature: string }> {
    const { answer, beginning, index, version } = await this.run(call, options);
    const { node } = this.#replica;
    const { signer } = node.cosignings;
    if (signer === undefined) throw noRecord();
    const statement = { epoch: signer.epoch, beginning, index, version, answer };
    const bytes = statementBytes(node.ports.platform.sha256, this.#target(), call, nonce, statement);
    return { ...statement, member: node.name, signature: toHex(signer.sign(bytes)) };
  }

  /**
   * Waits until this member has applied `index`, and runs a query.
   * @throws QuorumcastError ERR_NOT_READY, ERR_RETENTION, ERR_BACKLOG_FULL, ERR_ABORTED, ERR_TIMEOUT; what `payer` throws
   */
  async run(call: QueryCall, { index: least, exact, signal, payer }: QueryOptions): Promise<Answered> {
    const { clock } = this.#replica.node.ports;
    const endMs = clock.nowMs() + EXACT_WAIT_MS;
    for (;;) {
      if (signal?.aborted === true) throw abortError(signal, 'the query');
      const served = this.#current();
      const newest = this.#indexOf(served) ?? -1;
      if (newest < least) await this.#awaitNextIndex(exact === true ? endMs : undefined, signal);
      else if (this.#resting !== undefined) await this.#resting;
      else return this.#runAt(served, exact === true ? least : newest, call, payer);
    }
  }

  /**
   * Resolves once a watched answer differs from the client's or a topic has new events, or else after `waitMs`. A
   * subscription that the client cannot continue as it is also counts as changed. @throws as `run`
   */
  async changes(
    { watches, topics }: Subscriptions,
    { waitMs, signal, payer }: Pick<QueryOptions, 'signal' | 'payer'> & { readonly waitMs?: number },
  ): Promise<Changes> {
    const { clock } = this.#replica.node.ports;
    const endMs = clock.nowMs() + (waitMs ?? Number.POSITIVE_INFINITY);
    const served = this.#current();
    const followed = topics.map(({ topic, from }) => ({ topic: new Topic(topic, this.#digestOf), from }));
    const names = watches.map(({ client, name, args }) =>
      this.#digestOf(JSON.stringify([client, name, args])),
    );
    let wake: (() => void) | undefined;
    let isDue = false;
    const listener = (): void => {
      isDue = true;
      wake?.();
    };
    const joined = names.map((name) => served.cache.join(name, listener));
    try {
      for (let round = 0; ; round += 1) {
        if (signal?.aborted === true) throw abortError(signal, 'the wait for changes');
        const found: Changes = { index: 0, watches: [], topics: [] };
        // The state was replaced. The client asks again, and its watches then run on the new state.
        if (this.#current() !== served) return found;
        const startMs = clock.nowMs();
        let [index, isBehind, hasRun] = [0, false, false];
        isDue = false;
        for (const [at, watched] of watches.entries()) {
          const watch = joined[at] as Watch;
          const newest = this.#indexOf(served) ?? -1;
          isBehind ||= newest < watched.index;
          if (newest < watched.index) continue;
          hasRun ||= watch.known === undefined;
          const last = watch.known
            ? { digest: watch.known.digest, index: newest }
            : await this.#rerun(served, watch, watched, { index: newest, signal, ...(payer && { payer }) });
          if (last.digest === watched.digest) continue;
          found.watches.push(at);
          index = Math.max(index, last.index);
        }
        const isOver = clock.nowMs() >= endMs;
        for (const [at, { topic, from }] of followed.entries())
          if (hasNews(served.applier, topic, from, isOver)) found.topics.push(at);
        if (isOver || found.watches.length + found.topics.length > 0) return { ...found, index };
        if (hasRun && round > 0)
          await this.#sleep(signal, (woken) =>
            clock.after(Math.max(0, startMs + RERUN_MS - clock.nowMs()), woken),
          );
        // Messages may have been applied during a run, so look again before waiting.
        if (isDue || hasRun) continue;
        await this.#sleep(signal, (woken) => {
          wake = woken;
          const cancels = [
            ...followed.map(({ topic }) => served.applier.machine.events.watch(topic.name, woken)),
            ...(isBehind ? [this.#onNextIndex(woken)] : []),
            ...(waitMs === undefined ? [] : [clock.after(Math.max(1, endMs - clock.nowMs()), woken)]),
          ];
          return () => {
            for (const cancel of cancels) cancel();
          };
        });
      }
    } finally {
      for (const name of names) served.cache.leave(name, listener);
    }
  }

  /** Runs a watched query, unless another request is already doing that, and remembers what the query has read. */
  async #rerun(
    served: Served,
    watch: Watch,
    call: QueryCall,
    options: QueryOptions,
  ): Promise<{ readonly digest: string; readonly index: number }> {
    const { journal, cache } = served;
    while (watch.running !== undefined) await watch.running;
    if (watch.known !== undefined) return { digest: watch.known.digest, index: journal.index ?? 0 };
    const running = this.run(call, options).then(({ answer, index, reads }) => {
      const digest = this.#digestOf(answer);
      // Messages may have been applied while the query ran in a worker thread.
      const written = index === journal.index ? new Map() : journal.formerAt(index);
      if (written !== undefined && ![...written.keys()].some((key) => reads.covers(key)))
        cache.remember(watch, digest, reads);
      else for (const listener of watch.listeners) listener();
      return { digest, index };
    });
    const end = (): void => {
      watch.running = undefined;
    };
    watch.running = running.then(end, end);
    return running;
  }

  async #runAt(
    { applier, journal }: Served,
    index: number,
    call: QueryCall,
    payer?: QueryPayer,
  ): Promise<Answered> {
    const { node, name } = this.#replica;
    const { clock } = node.ports;
    const { machine, base: beginning = 0 } = applier;
    const { version } = machine;
    payer?.admit();
    const startMs = clock.nowMs();
    const former = journal.formerAt(index);
    if (former === undefined)
      throw new QuorumcastError('ERR_RETENTION', `this member no longer has the state at index ${index}`, {
        hint: 'ask for a later index',
        retryable: true,
      });
    const running = machine.clientQuery(call, former, payer?.address);
    const blockedMs = clock.nowMs() - startMs;
    this.#rest(blockedMs);
    const run = await running.catch((error: unknown) => {
      payer?.charge(blockedMs);
      throw error;
    });
    payer?.charge(blockedMs + run.threadMs);
    const query = `${version} ${call.name}`;
    if (run.exception !== undefined && !this.#reported.has(query)) {
      this.#reported.add(query);
      node.reporter.warn({
        code: 'machine-rules',
        query: call.name,
        message: `the client query "${call.name}" of "${name}" threw: ${visible(textOf(run.exception).slice(0, 256))}`,
        hint: 'the client gets the refusal `exception`. Arguments can be any JSON: check them, and throw a `Refusal`',
      });
    }
    return { ...run, beginning, index, version };
  }

  #rest(blockedMs: number): void {
    this.#busyMs += blockedMs;
    if (this.#busyMs < SLICE_MS) return;
    this.#resting = pause(this.#replica.node.ports.clock, this.#busyMs).then(() => {
      this.#resting = undefined;
    });
    this.#busyMs = 0;
  }

  /** The newest index that a query can read; undefined while the rules change. */
  #indexOf({ applier, journal }: Served): number | undefined {
    const { next } = applier.machine;
    if (!isProcessingMessages(next)) return undefined;
    if (journal.index === undefined && next.kind === 'apply') journal.close(applier.index);
    return journal.index;
  }

  /** @throws QuorumcastError ERR_NOT_READY if this member's state may be old */
  #current(): Served {
    const { refusal, served: applier, isCurrent, node } = this.#replica;
    const { clock } = node.ports;
    if (refusal?.code === 'ERR_CLOSED') throw refusal;
    if (refusal !== undefined || applier?.base === undefined || !isCurrent || applier.isEnded)
      throw notReady('has no current state');
    const nowMs = clock.nowMs();
    if (nowMs - (applier.backpressure.behindSinceMs ?? nowMs) > LAG_MS_MAX) throw notReady('is catching up');
    if (nowMs - this.#contact.atMs > CONTACT_MS || !this.#contact.hasQuorum)
      this.#contact = { atMs: nowMs, hasQuorum: node.current.margin >= 0 };
    if (!this.#contact.hasQuorum) throw notReady('is not connected to a quorum');
    if (this.#served?.applier === applier) return this.#served;
    const cache = new WatchCache();
    const journal = applier.machine.startJournal({
      nowMs: () => clock.nowMs(),
      onApplied: (keys) => {
        cache.written(keys);
        for (const wake of this.#awaitingIndex) wake();
      },
    });
    this.#served = { applier, journal, cache };
    return this.#served;
  }

  /** @throws QuorumcastError ERR_TIMEOUT if the monotonic time `endMs` has passed */
  async #awaitNextIndex(endMs: number | undefined, signal: Signal | undefined): Promise<void> {
    const { clock } = this.#replica.node.ports;
    if (endMs !== undefined && clock.nowMs() >= endMs)
      throw new QuorumcastError('ERR_TIMEOUT', 'this member has not reached that index', {
        hint: 'ask for an earlier index, or retry',
        retryable: true,
      });
    await this.#sleep(signal, (wake) => {
      const forget = this.#onNextIndex(wake);
      const cancel = endMs === undefined ? undefined : clock.after(Math.max(1, endMs - clock.nowMs()), wake);
      return () => {
        forget();
        cancel?.();
      };
    });
  }

  #onNextIndex(wake: () => void): () => void {
    this.#awaitingIndex.add(wake);
    return () => this.#awaitingIndex.delete(wake);
  }

  /** Waits until the signal fires, the replica changes, or `listen` calls back. `listen` returns its own cancellation. */
  async #sleep(signal: Signal | undefined, listen: (wake: () => void) => () => void): Promise<void> {
    if (signal?.aborted === true) return;
    const { changed, node } = this.#replica;
    let cancels: ((() => void) | undefined)[] = [];
    const woken = new Promise<void>((wake) => {
      cancels = [listen(wake), onSettled(changed.wait(), wake), signal && onAbort(signal, wake)];
    });
    await (node.ports.clock.driven?.read(woken) ?? woken);
    for (const cancel of cancels) cancel?.();
  }

  #target(): QueryTarget {
    const { node, name } = this.#replica;
    const { record } = node.current.definition;
    if (record === undefined) throw noRecord();
    return { record: record.origin, machine: name };
  }
}

/**
 * Whether a topic has events after a cursor, or the cursor is invalid. A cursor beyond the newest event may come from a
 * member that is ahead, so it counts as invalid only when the wait `isOver`.
 */
function hasNews({ machine }: Applier, topic: Topic, from: string, isOver: boolean): boolean {
  const { state } = machine.events;
  const { last } = topic.head(state);
  if (numberIn(from) > last) return isOver;
  try {
    return topic.seek(state, from) < last;
  } catch (error) {
    if (error instanceof QuorumcastError && (error.code === 'ERR_CURSOR' || error.code === 'ERR_RETENTION'))
      return true;
    throw error;
  }
}

function notReady(why: string): QuorumcastError {
  return new QuorumcastError('ERR_NOT_READY', `this member ${why}`, {
    hint: 'ask another member',
    retryable: true,
  });
}
