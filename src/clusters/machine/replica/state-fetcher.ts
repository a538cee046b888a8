import { aborter } from '../../../base/abort.ts';
import type { Signal } from '../../../base/signal.ts';
import type { FetchProgress } from '../../../node/calls/machines.ts';
import type { Node } from '../../../node/node.ts';
import { pinnedBytesMax } from '../apply/backpressure.ts';
import {
  type BeginningNote,
  BeginningTally,
  BeginningVoter,
  beginningNoteIn,
} from '../beginning/beginning.ts';
import { type Obstacle, obstacleToBeginning } from '../beginning/first-start.ts';
import { beganAt } from '../beginning/lineage.ts';
import { majorityOf } from '../divergence/watch.ts';
import type { MachineMessages } from '../executor/outgoing.ts';
import type { ControlSender } from '../messaging/control-sender.ts';
import { isLostPlace, type OrderAccess } from '../messaging/order-access.ts';
import type { ReplicaAnnouncement } from '../messaging/peer-messages.ts';
import type { Peers } from '../messaging/peers.ts';
import type { RetryingDisk } from '../outcomes/committer.ts';
import { encodeSaved, type Saved } from '../outcomes/saved.ts';
import type { SealSearch, Vouched } from '../seals/seal-search.ts';
import { rootOf, type SealStore } from '../seals/seal-store.ts';
import type { FetchTarget } from '../transfer/transfer.ts';
import type { Resumption } from './resumption.ts';

/**
 * A member that has never run the state machine searches this many recent ordered messages for an ongoing vote to start
 * the machine from its initial state.
 */
const LOOK_BACK = 4_096;
/**
 * How long a member that has never run the state machine waits to hear from peers that run it, before it votes to start
 * the machine from its initial state.
 */
const LISTEN_MS = 500;
/** Replaces `LISTEN_MS` if a peer claims to have the machine, because that peer may be able to prove its state. */
const PROOF_WAIT_MS = 3_000;
/**
 * Keep at least this much recent log, in case a peer offers a seal from that period. This is longer than the interval
 * between two requests for offers.
 */
const RECENT_MS = 3_000;
/** Progress reports count this many bytes as one piece. */
const PIECE_BYTES = 65_536;

export interface StateFetcherOptions {
  readonly node: Node;
  /** The name of the machine. */
  readonly name: string;
  readonly order: OrderAccess;
  readonly sealStore: SealStore;
  readonly disk: RetryingDisk;
  readonly peers: Peers;
  readonly search: SealSearch;
  readonly sender: ControlSender;
  /**
   * Encodes and decodes the messages of the vote to begin the machine; undefined if this member knows that the machine
   * exists.
   */
  readonly newcomer: MachineMessages | undefined;
  /**
   * True if this member once had a state and lost it. Such a member must not vote to start the machine from its initial
   * state, although it has no state.
   */
  readonly hadState?: boolean | undefined;
  /** The beginning of this member's previous outcome log, if it had one. */
  readonly former: Pick<ReplicaAnnouncement, 'base' | 'began'> | undefined;
  /** The metadata that this member saved before a restart, with its last vote to begin the machine. */
  readonly vote: Saved | undefined;
  /** The lowest acceptable index of the seal to download. */
  readonly indexMin: number;
  /** True after a divergence: only a state that a majority of the members offer is accepted. */
  readonly isRepair: boolean | undefined;
  /**
   * Present if the cluster was restarted from a backup, and this member may continue from the backup's state. The
   * cluster definition identifies that state, so a single peer can supply it.
   */
  readonly resumption?: Resumption | undefined;
  readonly signal: Signal;
  readonly onProgress: (progress: FetchProgress) => void;
}

/**
 * Obtains a state for a member that has no usable one. It downloads a sealed state from peers. If the member is a
 * newcomer, which has never had the machine, it also takes part in the vote to begin the machine with its initial
 * state.
 *
 * `Replica` creates one for each fetch, calls `run` once, and calls `tick` regularly until `run` has settled.
 *
 * A vote is saved before it is sent. No download starts while a vote of this member can still count: the vote is
 * withdrawn first.
 */
export class StateFetcher {
  readonly #options: StateFetcherOptions;
  readonly #tally: BeginningTally;
  readonly #voter: BeginningVoter;
  readonly #sinceMs: number;
  /** The index up to which the order has been searched for messages of the vote to begin the machine. */
  #read: number | undefined;
  /**
   * Two samples of the number of ordered messages, the older first, and the time of the newer sample. `pinned` keeps
   * the log from the older sample on, which covers at least `RECENT_MS`.
   */
  #recent: { readonly ordered: readonly [number, number]; readonly atMs: number };
  #target: Vouched | undefined;
  /** The member's count of delivered bytes at the moment when `#target` was chosen. */
  #chosenAtBytes = 0;
  #progress: FetchProgress | undefined;
  /**
   * The status of this member's vote to begin the machine. Nothing is fetched unless it is 'none', because members that
   * count the vote rely on this member to begin the machine too.
   */
  #ownVote: 'none' | 'open' | 'withdrawing';
  /**
   * True if this member missed a part of the order while its vote counted, so that the machine may have begun
   * unnoticed.
   */
  #hasMissed: boolean;
  /** True once the counted votes show that the members have started the machine. */
  #hasBegun = false;
  #isOver = false;
  #savingVote: Promise<void> | undefined;
  /** Why a vote could not be saved. */
  #failure: unknown;

  constructor(options: StateFetcherOptions) {
    const { vote } = options;
    this.#options = options;
    this.#tally = new BeginningTally(vote?.tally);
    this.#read = vote?.index;
    this.#ownVote = vote === undefined ? 'none' : 'open';
    this.#hasMissed = vote?.hasMissed === true;
    this.#voter = new BeginningVoter(options.node.name, 'anew');
    this.#sinceMs = options.node.ports.clock.nowMs();
    this.#recent = { ordered: [options.order.length, options.order.length], atMs: this.#sinceMs };
  }

  /**
   * The log must keep the messages after this index, because they will be applied to the downloaded state. If too many
   * bytes arrive during a download, only recent messages are kept, so that the disk does not fill up. The next download
   * then transfers only what has changed.
   */
  get pinned(): number {
    const { machines, ports } = this.#options.node;
    const isKept =
      machines.deliveredBytes - this.#chosenAtBytes <= pinnedBytesMax(ports.storage.files !== undefined);
    const wanted = this.#target?.offer.index ?? this.#recovered?.ordered;
    const needed = wanted === undefined ? this.#read : isKept ? wanted : undefined;
    return Math.min(this.#recent.ordered[0], needed ?? Number.POSITIVE_INFINITY);
  }

  get #recovered(): Resumption | undefined {
    const { resumption } = this.#options;
    return resumption?.isInReach === true ? resumption : undefined;
  }

  /**
   * True if this member may continue from the state of the backup that the cluster was restarted from. The cluster
   * definition identifies that state, so one peer that has it is enough.
   */
  get takesRecovered(): boolean {
    return this.#recovered !== undefined;
  }

  /** The progress of the download; undefined until the first piece of the state has arrived. */
  get progress(): FetchProgress | undefined {
    return this.#progress;
  }

  /** The members that offer the seal being downloaded; undefined while none is chosen. */
  get providers(): readonly string[] | undefined {
    return this.#target?.peers;
  }

  /**
   * The name of the consumer that shows that this member once had a state. An
   * operator must delete it before this member votes to start the machine from its initial state. Undefined unless the
   * member has lost its state.
   */
  get formerConsumer(): string | undefined {
    return this.#options.hadState === true ? this.#options.order.consumer : undefined;
  }

  /** When this fetch began, on the monotonic clock. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  get isNewcomer(): boolean {
    return this.#options.newcomer !== undefined;
  }

  /**
   * Peers that may hold a state which this member's earlier vote helped to begin. While there are any, it does not vote
   * again.
   */
  get possibleHolders(): readonly string[] {
    return this.#hasMissed ? this.#options.peers.mayHaveState : [];
  }

  /** Why the machine cannot begin with its initial state; undefined if it can. */
  get obstacle(): Obstacle | undefined {
    const { node, peers, name } = this.#options;
    return obstacleToBeginning(node, peers, name);
  }

  /**
   * Resolves to undefined once the store holds the peers' state. If the vote succeeds first, resolves to the index
   * after which the machine begins.
   * @throws QuorumcastError ERR_ABORTED, and the errors of the store
   */
  async run(): Promise<number | undefined> {
    const { disk, newcomer, signal } = this.#options;
    const ending = aborter(signal);
    const counting = newcomer && this.#count(newcomer, ending.signal).finally(() => ending.abort());
    // Whichever of download and count ends first aborts the other. An error of the count is thrown below, where it is
    // awaited.
    counting?.catch(() => undefined);
    try {
      await disk.write(() => this.#download(ending.signal));
    } catch (error) {
      ending.abort();
      const index = await counting;
      if (index === undefined) throw error;
      return index;
    } finally {
      this.#isOver = true;
      await this.#savingVote;
    }
    ending.abort();
    await counting;
    return undefined;
  }

  async #download(signal: Signal): Promise<void> {
    const { node, order, search, sealStore, former, onProgress } = this.#options;
    const report = (progress: FetchProgress): void => {
      this.#progress = progress;
      onProgress(progress);
    };
    await sealStore.transfer.fetch({
      signal,
      target: () => {
        if (this.#failure !== undefined) throw this.#failure;
        const before = this.#target?.offer.index;
        this.#target = this.#ownVote === 'none' ? this.#best() : undefined;
        if (this.#target?.offer.index !== before) this.#chosenAtBytes = node.machines.deliveredBytes;
        if (this.#target === undefined) return this.#recoveredTarget();
        search.tried(this.#target);
        const { offer, peers } = this.#target;
        const beforeLog = (order.first ?? 1) - 1;
        const { base, size, edge, index, version, now } = offer;
        const isKnown = former?.base === base && former.began !== 'unknown';
        const saved: Saved = {
          index,
          log: { base, size, edge },
          seal: { version, now },
          gapUntil: index < beforeLog ? beforeLog : undefined,
          isUsed: true,
          began: isKnown ? former.began : beganAt(base, this.#options.peers, order.epoch.f),
          mayHaveVoted: true,
        };
        return { root: rootOf(offer), peers, meta: encodeSaved(saved, node.current.definition) };
      },
      onProgress: ({ keys, keysTotal, bytes }) => {
        const pieces = Math.max(1, Math.ceil(bytes / PIECE_BYTES));
        report({ pieces, of: Math.max(pieces, Math.ceil((pieces * keysTotal) / Math.max(1, keys))) });
      },
    });
    const pieces = this.#progress?.pieces ?? 1;
    if (this.#progress?.of !== pieces) report({ pieces, of: pieces });
  }

  #recoveredTarget(): FetchTarget | undefined {
    const { node, peers } = this.#options;
    const recovered = this.#recovered;
    if (recovered?.root === undefined) return undefined;
    const meta = encodeSaved(recovered.saved, node.current.definition);
    return { root: recovered.root, peers: peers.withLog(() => true), meta };
  }

  #best(): Vouched | undefined {
    const { order, search, indexMin, isRepair } = this.#options;
    const { first, epoch } = order;
    if (isRepair !== true) return search.trusted(indexMin);
    // The majority is that of the present epoch: the cluster may have shrunk since this member diverged.
    return first === undefined ? undefined : search.best(Math.max(indexMin, first - 1), majorityOf(epoch));
  }

  /**
   * Counts the votes in the order to begin the machine with its initial state. Resolves to the index after which it
   * begins, or to undefined if aborted before.
   */
  async #count(messages: MachineMessages, signal: Signal): Promise<number | undefined> {
    const { node, order } = this.#options;
    while (!signal.aborted && node.state !== 'closed') {
      this.#read ??= Math.max((order.first ?? 1) - 1, order.length - LOOK_BACK);
      try {
        for await (const read of order.read(this.#read, signal)) {
          const { from, firstIndex, payloads, epoch } = order.runOf(read);
          for (const [i, payload] of payloads.entries()) {
            const note = beginningNoteIn(messages.noteIn(payload) ?? '');
            const begins = note && this.#tally.countNote(note, from, firstIndex + i, epoch);
            if (begins !== 'anew') continue;
            // The vote has begun the machine. If a state from after that point is already being downloaded, finish the
            // download, which is faster. An older state is abandoned.
            if ((this.#target?.offer.base ?? -1) < firstIndex + i) return firstIndex + i;
            this.#hasBegun = true;
          }
          this.#read = firstIndex + payloads.length - 1;
          this.#vote();
        }
        return undefined;
      } catch (error) {
        if (!isLostPlace(error)) throw error;
        // The log has dropped messages that were not read yet and may contain votes, so restart the count. The pause
        // below gives the total order time to catch up with the trimmed log.
        this.#hasMissed ||= this.#ownVote !== 'none';
        this.#read = undefined;
        this.#tally.forget();
        this.#voter.repeat();
        await new Promise<void>((resolve) => node.ports.clock.after(LISTEN_MS, resolve, false));
      }
    }
    return undefined;
  }

  tick(nowMs: number): void {
    const { order, search } = this.#options;
    if (nowMs - this.#recent.atMs >= RECENT_MS)
      this.#recent = { ordered: [this.#recent.ordered[1], order.length], atMs: nowMs };
    search.ask(nowMs, this.#best() !== undefined);
    this.#vote();
  }

  #vote(): void {
    const { node, order, peers, sender, newcomer } = this.#options;
    const nowMs = node.ports.clock.nowMs();
    if (newcomer === undefined || this.#target !== undefined || this.#progress !== undefined) return;
    const read = this.#read;
    if (read === undefined || this.#isOver || this.#savingVote !== undefined || !sender.isFree('note', read))
      return;
    if (this.#ownVote === 'withdrawing') this.#ownVote = 'none';
    if (this.#best() !== undefined) {
      if (this.#ownVote === 'open') this.#withdraw();
      return;
    }
    const holders = peers.withLog(() => true).length;
    if (read < order.length - LOOK_BACK || nowMs - this.#sinceMs < (holders > 0 ? PROOF_WAIT_MS : LISTEN_MS))
      return;
    const { epoch } = order;
    if (this.#hasBegun || this.possibleHolders.length > 0 || holders > epoch.f) return;
    if (this.obstacle !== undefined) return;
    const note = this.#voter.next(this.#tally.memory, epoch.number, nowMs);
    if (note === undefined) return;
    if ('vote' in note) this.#savingVote = this.#saveAndSend(note, read);
    else this.#send(note);
  }

  #withdraw(): void {
    this.#ownVote = 'withdrawing';
    this.#voter.repeat();
    this.#send({ withdraw: true });
  }

  /**
   * Saves the vote before sending it. After a crash this member must learn the result, or it could help to begin the
   * machine twice.
   */
  async #saveAndSend(note: BeginningNote, index: number): Promise<void> {
    const { node, order, sealStore, disk } = this.#options;
    const hasMissed = this.#hasMissed || undefined;
    const saved: Saved = { index, tally: this.#tally.memory, isVoter: true, hasMissed, isUsed: false };
    const meta = encodeSaved(saved, node.current.definition);
    this.#ownVote = 'open';
    try {
      await disk.write(() => sealStore.store.commit(new Map(), meta));
      await order.acknowledge(index);
      if (!this.#isOver) this.#send(note);
    } catch (error) {
      this.#failure = error;
    }
    this.#savingVote = undefined;
  }

  #send(note: BeginningNote): void {
    const { sender, newcomer } = this.#options;
    sender.send('note', (newcomer as MachineMessages).noteMessage(JSON.stringify(note)), () => {
      if (this.#ownVote === 'withdrawing') this.#ownVote = 'open';
      this.#voter.repeat();
    });
  }
}

/** Returns the metadata of an empty state that begins after this index. */
export function savedAnew(index: number): Saved {
  return {
    index,
    log: { base: index, size: 0, edge: '' },
    isUsed: false,
    began: index > 0 ? 'anew' : undefined,
  };
}
