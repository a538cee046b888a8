// A member's copy of the topics that earlier epochs have decided: docs/design/agreement.md#passing-topics-on.
import { bytesEqual, fromHex, toHex } from '../../../base/bytes.ts';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { Recovery } from '../../../proof/recovery.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { sortedTopics, topicsDigest, type UsedNames } from '../epochs/used-names.ts';
import type { EpochWork } from './epoch-work.ts';
import { PAGE_TOPICS, pageOf, type TopicExchange } from './topic-exchange.ts';
import type { TopicNotes } from './topic-notes.ts';
import { denial, LISTED, SAYS, type Succession, successionOf, verdictOf } from './topic-verdict.ts';

/** How long a member waits for further answers about a page of a list. */
const PATIENCE_MS = 5_000;
/** The pause for each listed topic that is not confirmed. It bounds the work that an invented list causes. */
const UNCONFIRMED_MS = 1;
/** No topic has this hash, so the answers about it hold for every topic that a member does not list. */
const UNLISTED = new Uint8Array(32);

/** Options of `TopicCopy`. */
export interface TopicCopyOptions {
  readonly self: string;
  readonly work: EpochWork;
  readonly exchange: TopicExchange;
  readonly notes: TopicNotes;
  readonly used: UsedNames;
  /** The definition of the epoch before, if this member has stored it. */
  readonly previous: ClusterDefinition | undefined;
  /** The topics of the backup that this member was started with. */
  readonly backedUp: () => Promise<readonly Uint8Array[]>;
}

/**
 * Reads the lists of all members in one epoch, and keeps the topics that are judged to be used. The copy is complete once the lists
 * that it has judged prove all other topics fresh. After a recovery, the definition names the hash of the one list.
 */
export class TopicCopy {
  /** How many topics the lists have added. A liar cannot raise it. */
  keptCount = 0;
  readonly #options: TopicCopyOptions;
  readonly #work: EpochWork;
  readonly #peers: readonly string[];
  /** By member whose list is judged: what it says of all other topics. */
  readonly #judged = new Map<string, number>();
  /** The topics that this member knows only from leavers, sorted. */
  readonly #bequeathed: readonly string[];
  #previous: ClusterDefinition | undefined;
  #succession: Succession | undefined;
  /** Set once the next change has waited long enough: the witnesses that it removes. Topics in doubt are then kept. */
  #excused: readonly string[] | undefined;

  constructor(options: TopicCopyOptions) {
    const { work, self, previous, notes } = options;
    this.#options = options;
    this.#work = work;
    this.#peers = work.cluster.members.map(({ name }) => name).filter((name) => name !== self);
    this.#previous = previous;
    this.#succession = previous && successionOf(previous, work.cluster);
    this.#bequeathed = [...new Set([...notes.saved.lists.values()].flatMap((list) => [...list]))].sort();
  }

  /** Whether this member has every topic that an earlier epoch has decided. */
  get isComplete(): boolean {
    const { cluster } = this.#work;
    return cluster.previous === undefined || this.#options.notes.saved.complete >= cluster.epoch;
  }

  /** The members whose lists may be needed to complete the copy. */
  get awaited(): readonly string[] {
    return (this.#succession?.witnesses ?? this.#peers).filter((name) => !this.#judged.has(name));
  }

  /** Call it once this member's own topics of earlier epochs are in the store. */
  start(): void {
    const { recovered, previous } = this.#work.cluster;
    if (previous === undefined) return;
    if (recovered !== undefined) {
      void this.#work.persist(() => this.#recoverOwn(recovered.topics));
      return;
    }
    if (this.#succession === undefined) void this.#fetchPrevious();
    // A complete member reads the lists too, since peers of an earlier release had none.
    for (const name of [this.#options.self, ...this.#peers]) void this.#work.persist(() => this.#copy(name));
    void this.#work.persist(async () => {
      await this.#work.until(() => this.#verdict(this.#judged) === 'fresh');
      await this.#complete();
      return true;
    });
  }

  /** Stops waiting for these witnesses, and keeps the topics that stay in doubt. */
  excuse(names: readonly string[]): void {
    if (this.#excused !== undefined && names.every((name) => this.#excused?.includes(name))) return;
    this.#excused = [...(this.#excused ?? []), ...names];
    this.#work.hurry();
  }

  /** Whether the topics of the previous epoch's leavers no longer depend on the notes. */
  get hasJudgedLeavers(): boolean {
    return this.#bequeathed.length === 0 || this.#judged.has(this.#options.self);
  }

  /** Resolves once the store has the topic if an earlier epoch may have decided it, or the epoch has ended. */
  async learn(hash: Uint8Array): Promise<void> {
    if (this.#work.cluster.recovered === undefined) await this.#judge([hash], undefined);
    else await this.#work.until(() => this.isComplete);
  }

  /** See `TopicAnswers.list`. */
  page(after: Uint8Array | undefined): Uint8Array[] {
    const stored = this.#options.used.topicsAfter(after, PAGE_TOPICS);
    if (this.isComplete || this.#bequeathed.length === 0) return stored;
    return sortedTopics([...stored, ...pageOf(this.#bequeathed, after)]).slice(0, PAGE_TOPICS);
  }

  says(hash: Uint8Array): number {
    const { used, notes } = this.#options;
    const { complete, lists } = notes.saved;
    if (used.hasTopic(hash)) return SAYS.holds;
    if (this.isComplete) return SAYS.fresh;
    const leavers = this.#succession?.leavers;
    if (leavers === undefined || complete < this.#work.cluster.epoch - 1) return SAYS.unsure;
    const listed = leavers.map((name) => lists.get(name)?.has(toHex(hash)));
    return denial(listed.filter((has) => has !== false).length, listed.includes(true));
  }

  get previousText(): Uint8Array {
    return encodeUtf8(this.#previous === undefined ? '' : JSON.stringify(this.#previous.unsigned()));
  }

  async #complete(): Promise<void> {
    if (this.isComplete || this.#work.isOver) return;
    await this.#options.notes.update(() => ({ complete: this.#work.cluster.epoch, lists: new Map() }));
    this.#work.notify();
  }

  /** One answer suffices, since the present definition names the digest. If nobody has one, all peers count as witnesses. */
  async #fetchPrevious(): Promise<void> {
    const { exchange } = this.#options;
    const { cluster } = this.#work;
    const isKnown = (): boolean => this.#succession !== undefined;
    const ask = async (peer: string): Promise<void> => {
      const text = await this.#work.answerOf<Uint8Array>(
        (onAnswer) => exchange.previous(peer, onAnswer),
        () => isKnown() || exchange.isOld(peer),
      );
      const previous = text && !isKnown() ? definitionIn(text, cluster.previous) : undefined;
      if (previous === undefined) return;
      this.#previous = previous;
      this.#succession = successionOf(previous, cluster);
      this.#work.notify();
    };
    await Promise.all(this.#peers.map(ask));
    const { f } = cluster.committee;
    this.#succession ??= { witnesses: this.#peers, leavers: [], fBefore: f, fAfter: f };
    this.#work.notify();
  }

  /** A member of an earlier release counts as one that has no topics. After a removal it proves nothing by that. */
  #verdict(said: ReadonlyMap<string, number>): ReturnType<typeof verdictOf> {
    const { self, exchange } = this.#options;
    if (this.#succession === undefined) return undefined;
    const old = this.#peers.filter((name) => exchange.isOld(name));
    const word = this.#succession.leavers.length === 0 ? denial(0, false) : SAYS.unsure;
    const all = new Map([...old.map((name) => [name, word] as const), ...said]);
    return verdictOf(this.#succession, all, self, this.#excused);
  }

  /**
   * Asks all peers about these topics, and stores the used ones. Resolves to the verdicts once there is one on each, or after
   * `patienceMs`.
   */
  async #judge(
    hashes: readonly Uint8Array[],
    patienceMs: number | undefined,
  ): Promise<ReturnType<typeof verdictOf>[]> {
    const { self, exchange, used } = this.#options;
    // A member that is complete takes only what f+1 hold, and waits for all answers.
    const isComplete = this.isComplete;
    const answers = new Map<string, Uint8Array>();
    if (!isComplete)
      answers.set(
        self,
        Uint8Array.from(hashes, (hash) => this.says(hash)),
      );
    const cancels = this.#peers.map((peer) =>
      exchange.has(peer, hashes, (words) => {
        answers.set(peer, words);
        this.#work.notify();
      }),
    );
    const verdictAt = (at: number): ReturnType<typeof verdictOf> => {
      const said = new Map([...answers].map(([name, words]) => [name, words[at] ?? SAYS.unsure]));
      if (!isComplete) return this.#verdict(said);
      const holders = [...said.values()].filter((word) => word === SAYS.holds).length;
      if (holders >= this.#work.cluster.committee.quorums.adopt) return 'used';
      return said.size === this.#peers.length ? 'fresh' : undefined;
    };
    const isMoot = (): boolean => !isComplete && this.isComplete;
    await this.#work.until(() => isMoot() || hashes.every((_, at) => verdictAt(at)), patienceMs);
    for (const cancel of cancels) cancel();
    if (this.#work.isOver || isMoot()) return hashes.map(() => undefined);
    const doubt = isComplete || this.#excused === undefined ? undefined : 'used';
    const verdicts = hashes.map((_, at) => verdictAt(at) ?? doubt);
    const found = hashes.filter((_, at) => verdicts[at] === 'used');
    if (found.length > 0) await used.addTopics(found);
    return verdicts;
  }

  /** Returns false if a topic has stayed in doubt, or this member may yet need the other to be complete. */
  async #copy(name: string): Promise<boolean> {
    const { self, exchange, used } = this.#options;
    await this.#work.until(() => this.#succession !== undefined);
    if (this.isComplete && this.#judged.has(name)) return true;
    // A list that is read later has all that these words vouch for.
    const words =
      name === self
        ? [this.says(UNLISTED)]
        : await this.#work.answerOf<Uint8Array>((onAnswer) => exchange.has(name, [UNLISTED], onAnswer));
    const word = words?.[0] ?? SAYS.unsure;
    if (this.#judged.has(name) && word !== SAYS.fresh) return false;
    let isClear = true;
    for await (const page of name === self ? this.#ownPages() : exchange.pagesOf(this.#work, name, 'list')) {
      const unknown = page.filter((hash) => !used.hasTopic(hash));
      const verdicts = unknown.length === 0 ? [] : await this.#judge(unknown, PATIENCE_MS);
      const left = verdicts.filter((verdict) => verdict !== 'used').length;
      this.keptCount += unknown.length - left;
      isClear &&= !verdicts.includes(undefined);
      await this.#work.until(() => left === 0, left * UNCONFIRMED_MS);
    }
    if (!isClear) return false;
    this.#judged.set(name, word === SAYS.fresh || word < LISTED ? word : SAYS.unsure);
    this.#work.hurry();
    return name === self || word === SAYS.fresh;
  }

  *#ownPages(): Generator<readonly Uint8Array[]> {
    for (let at = 0; at < this.#bequeathed.length && !this.isComplete; at += PAGE_TOPICS)
      yield this.#bequeathed.slice(at, at + PAGE_TOPICS).flatMap((hex) => fromHex(hex) ?? []);
  }

  async #recoverOwn(topics: Recovery['topics']): Promise<boolean> {
    if (topics === undefined) await this.#complete();
    if (topics === undefined || this.isComplete) return true;
    await this.#takeRecovered(this.#options.used.topicsAfter(undefined, topics.count + 1), topics);
    await this.#takeRecovered(await this.#options.backedUp(), topics);
    for (const peer of this.#peers) void this.#work.persist(() => this.#recoverFrom(peer, topics));
    return true;
  }

  /** Returns false while this member lacks the list. */
  async #recoverFrom(peer: string, topics: NonNullable<Recovery['topics']>): Promise<boolean> {
    if (this.isComplete) return true;
    const hashes: Uint8Array[] = [];
    for await (const page of this.#options.exchange.pagesOf(this.#work, peer, 'list'))
      if (hashes.push(...page) > topics.count || this.isComplete) break;
    await this.#takeRecovered(hashes, topics);
    return this.isComplete;
  }

  async #takeRecovered(
    hashes: readonly Uint8Array[],
    topics: NonNullable<Recovery['topics']>,
  ): Promise<void> {
    if (this.isComplete) return;
    const all = sortedTopics([...hashes, ...(topics.more ?? []).flatMap((hex) => fromHex(hex) ?? [])]);
    if (topicsDigest(all) !== topics.digest) return;
    await this.#options.used.addTopics(all);
    await this.#complete();
  }
}

function definitionIn(text: Uint8Array, digest: Uint8Array | undefined): ClusterDefinition | undefined {
  try {
    const definition = parseClusterDefinition(decodeUtf8(text) ?? '', "a peer's answer");
    return digest && bytesEqual(definition.digest, digest) ? definition : undefined;
  } catch (error) {
    if (error instanceof QuorumcastError) return undefined;
    throw error;
  }
}
