/**
 * Maintains the record: a transparency log (Merkle log) with one entry for each message in the total order. A
 * cut is a group of messages that the order decides together; the root after a cut is what members sign.
 *
 * Invariants:
 * - The record depends only on the total order, which assigns an index only once that is durable. A crash
 *   therefore cannot make this member sign two roots for one size.
 * - The message log drops an ordered message only after its entry is durable, unless the entry must be
 *   fetched from peers anyway.
 * - A member whose record diverges from f+1 peers stops permanently.
 *
 * Limits: messages that were ordered before the cluster had a record have no receipts.
 */

import { assert } from '../../base/assert.ts';
import { bytesEqual, fromHex, toHex } from '../../base/bytes.ts';
import type { Sha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { Signal } from '../../base/signal.ts';
import type { SignedCheckpoint } from '../../proof/checkpoint.ts';
import { decodeEntry } from '../../proof/entry.ts';
import { formatReceipt } from '../../proof/receipt.ts';
import { leafHash, TreeEdge, type TreeHead, verifyInclusion } from '../../proof/tree.ts';
import type { StoredDelivery } from '../calls/log.ts';
import type { NodeEvents } from '../calls/node.ts';
import type { Receipt, RecordView } from '../calls/record.ts';
import { abortError, Condition, withSignal } from '../calls/wait.ts';
import type { EpochDefinition } from '../engine/assemble.ts';
import type { Clock } from '../engine/clock.ts';
import { type Coroutine, wait } from '../engine/coroutine.ts';
import type { OrderGap, OrderState, RecordEdge } from '../engine/ordering/order-log.ts';
import type { OrderedStore } from '../engine/ordering/ordered-store.ts';
import { type Batch, entriesOf, WaitingEntries } from './batch-entries.ts';
import type { Certified, Cosigning, CosigningOptions } from './cosigning.ts';
import type { Folder } from './folder.ts';
import { MerkleLog } from './merkle-log.ts';
import type { LeafRange } from './ranges.ts';
import { decodeNote, encodeNote, type RecordNote } from './record-note.ts';
import type { TextHash } from './text-hash.ts';

/**
 * Normally a root is offered for signing after each decided round. With more than this many pending at once, the
 * member is catching up and offers only the newest.
 */
const SIGNED_AT_ONCE_MAX = 8;
/** One read from the log takes at most this many messages, and this many bytes. */
const READ_MESSAGES_MAX = 4_096;
const READ_BYTES_MAX = 4_194_304;
/** How long a request for a receipt waits for an index or an entry that is expected soon. */
const COMING_MS = 10_000;
/**
 * How long a reader at a gap in the order waits for peers to send the next record entries of that gap. The entries tell
 * the reader which messages it has missed.
 */
const GAP_ENTRIES_MS = 60_000;
/** After this long without a checkpoint the status says whose signatures are missing. */
const UNSIGNED_MS = 5_000;
/**
 * The number of epochs whose ends are remembered. The ends of earlier epochs are in their handovers, the statements
 * that members sign when an epoch ends.
 */
const ENDS_MAX = 8;
/**
 * The stored size of an entry without the sender's name: a length prefix, 42 bytes, and a share of the blocks and
 * hashes.
 */
const STORED_ENTRY_BYTES = 44.5;

/** The record at the end of an epoch. */
export interface RecordEnd extends TreeHead {
  /** The number of messages that were ordered by then, in all epochs. */
  readonly ordered: number;
}

/** The information that the recorder needs when an epoch begins. */
export interface RecordStart {
  readonly cluster: EpochDefinition;
  /**
   * The record's size and root at the end of the previous epoch, as signed by a quorum. `edge`, the subtree roots of
   * that tree, lets a member that lacks the entries continue from there.
   */
  readonly handover?: (RecordEnd & { readonly edge?: TreeEdge | undefined }) | undefined;
}

export interface RecorderOptions {
  readonly folder: Folder;
  readonly sha256: Sha256;
  readonly textHash: TextHash;
  readonly clock: Clock;
  readonly order: OrderedStore;
  /** Returns the number of delivered messages that have no index yet. */
  readonly unordered: () => number;
  /** The number of newest entries to keep when pruning. Undefined keeps all. */
  readonly keptEntries: number | undefined;
  /** Begins cosigning among the members of the present epoch. */
  readonly cosign: (
    options: Pick<CosigningOptions, 'origin' | 'rootAt' | 'onDiverged'>,
    certified: Certified | undefined,
  ) => Cosigning;
  readonly warn: (warning: NodeEvents['warning']) => void;
  /**
   * Called when the record needs data from peers: the tree's right edge (see `wantedEdge`), or entries that were lost
   * to damage.
   */
  readonly onLacking: () => void;
  /** Called with an error after which the node must stop. */
  readonly onFatal: (error: unknown) => void;
}

/**
 * Appends the record's entries through all epochs, has the root after each cut
 * cosigned, and makes receipts.
 *
 * The node calls `open` once, and `begin` at the start of each epoch. It then calls `delivered` for each
 * delivered batch, `advance` after each cut, `tick` periodically, and `keep` before its message log drops
 * ordered messages. `close` or `halt` comes last.
 */
export class Recorder {
  readonly origin: string;
  readonly log: MerkleLog;
  readonly #options: RecorderOptions;
  readonly #waiting = new WaitingEntries();
  /** Notified after each read from the message log, at each tick, and when the recorder stops. */
  readonly #changed = new Condition();
  #note: RecordNote;
  #start: RecordStart;
  #cosigning: Cosigning | undefined;
  /** The record's size and root after each decided round that has not been offered for signing yet. */
  #cuts: TreeHead[] = [];
  /**
   * The indexes that the record had at startup but the order did not. The order must assign them to the same messages
   * again.
   */
  #unconfirmed: LeafRange = { from: 0, until: 0 };
  /** The index of the last message that could not be read back from the message log, or 0. */
  #unreadable = 0;
  #unsignedSinceMs: number | undefined;
  #lastCertified = 0;
  #isReading = false;
  #isStopped = false;

  private constructor(options: RecorderOptions, log: MerkleLog, note: RecordNote, start: RecordStart) {
    this.#options = options;
    this.origin = note.origin;
    this.log = log;
    this.#note = note;
    this.#start = start;
  }

  /**
   * Opens the record. Call this before the order advances. The recorder is idle until `begin`.
   * @throws QuorumcastError ERR_DIVERGED, ERR_DATA_DIR
   */
  static *open(options: RecorderOptions, start: RecordStart): Coroutine<Recorder> {
    const { folder, sha256, textHash, warn, onLacking, onFatal } = options;
    const { record } = start.cluster;
    assert(
      record !== undefined,
      'a record (transparency log) can be opened only for a cluster that has record keys',
    );
    const onDamage = (lost: readonly LeafRange[], path: string): void => {
      warn(damageWarning(path, lost));
      onLacking();
    };
    const log = yield* wait(MerkleLog.open({ folder, sha256, textHash, onDamage, onError: onFatal }));
    const { origin } = record;
    const note =
      log.note === undefined
        ? { origin, before: undefined, ends: [], certified: undefined, diverged: undefined }
        : decodeNote(log.note);
    const refusal =
      note.origin === origin ? note.diverged && divergedError(note.diverged) : foreignError(folder, note);
    if (refusal !== undefined) {
      yield* wait(log.close());
      throw refusal;
    }
    const recorder = new Recorder(options, log, note, start);
    recorder.#learn(start);
    // The record was enabled in a running cluster. Save its starting index now: once the order saves its next state,
    // this member has no other way to derive it.
    if (record.midway && note.before !== recorder.#note.before) yield* wait(recorder.#flush());
    return recorder;
  }

  /**
   * Works out which index of the order the record begins at, from the cluster definition, the signed end of the
   * previous epoch, and the order's last saved state.
   */
  #learn({ cluster: { record, epoch }, handover }: RecordStart): void {
    const { state } = this.#options.order.log;
    if (state !== undefined) this.#noteEnd(state);
    const ended = epoch === record?.since ? this.#orderedBy(epoch - 1) : undefined;
    const learned = record?.midway === true ? (ended ?? (handover && handover.ordered - handover.size)) : 0;
    this.#note = { ...this.#note, before: this.#note.before ?? learned };
  }

  #noteEnd(state: OrderState): void {
    const { over, epoch, ordered } = state;
    if (!over || !this.#options.order.log.isCounted(state) || this.#orderedBy(epoch) !== undefined) return;
    this.#note = { ...this.#note, ends: [...this.#note.ends, { epoch, ordered }].slice(-ENDS_MAX) };
  }

  #orderedBy(epoch: number): number | undefined {
    return this.#note.ends.find((end) => end.epoch === epoch)?.ordered;
  }

  /** Starts recording for a new epoch, whose members cosign from now on. */
  begin(start: RecordStart): void {
    this.#start = start;
    if (this.#cosigning === undefined) {
      this.#unconfirmed = { from: this.#options.order.log.length + 1, until: this.#recorded + 1 };
      this.#cosigning = this.#options.cosign(
        {
          origin: this.origin,
          rootAt: (size) => this.log.rootAt(size),
          onDiverged: ({ size, peers }) => this.#diverge(size, peers),
        },
        this.#note.certified,
      );
    } else if (start.handover !== undefined && this.#note.before === undefined) {
      this.#note = { ...this.#note, before: start.handover.ordered - start.handover.size };
    }
    this.advance();
  }

  get cosigning(): Cosigning {
    assert(this.#cosigning !== undefined, 'the record (transparency log) must not be used before `begin`');
    return this.#cosigning;
  }

  /** The index of the message in leaf 0; undefined while this member has yet to learn it. */
  get firstIndex(): number | undefined {
    const { before } = this.#note;
    return before === undefined ? undefined : before + 1;
  }

  /** The index of the last message in the record. */
  get #recorded(): number {
    return (this.#note.before ?? 0) + this.log.size;
  }

  /**
   * Defined while the record cannot continue because it lacks entries, and needs a tree's right edge (its subtree
   * roots) from a peer. The edge must cover at least `ordered` messages of the order.
   */
  get wantedEdge(): { readonly ordered: number } | undefined {
    const order = this.#options.order.log;
    const ordered = Math.max(order.first - 1, this.#unreadable);
    return order.begun && (this.#note.before === undefined || this.#recorded < ordered)
      ? { ordered }
      : undefined;
  }

  /**
   * Continues the record from a tree's right edge, whose root the caller has verified. `before`
   * is the number of messages that were ordered before leaf 0.
   */
  beginAt(edge: TreeEdge, before: number): void {
    this.#note = { ...this.#note, before: this.#note.before ?? before };
    if (edge.size > this.log.size) this.log.beginAt(edge);
    this.advance();
  }

  /** Like `beginAt`, for the right edge of the Merkle tree in a checkpoint of the order that f+1 members have sent. */
  continueAt({ before, size, hashes }: RecordEdge): void {
    const edge = TreeEdge.fromBytes(this.#options.sha256, size, fromHex(hashes) ?? new Uint8Array(0));
    assert(edge !== undefined, 'a correct member has sent this edge');
    if (!this.#isStopped) this.beginAt(edge, before);
  }

  /**
   * The right edge of the record's Merkle tree after the message with this index; undefined if this
   * member lacks the edge at present. Never rejects.
   */
  async edgeAt(index: number): Promise<RecordEdge | undefined> {
    const { before } = this.#note;
    if (before === undefined || index < before || index > this.#recorded || this.#isStopped) return undefined;
    const size = index - before;
    const edge = await this.log.edgeAt(size).catch(() => undefined);
    // Entries may have been appended during the `await`, so check that the edge still has the requested size.
    return edge?.size === size ? { before, size, hashes: toHex(edge.toBytes()) } : undefined;
  }

  /**
   * Computes the entries of a delivered batch, and keeps them until it is ordered. `number` is the local delivery
   * number of its first message.
   */
  delivered(number: number, from: string, batch: Batch): void {
    if (!this.#isStopped) this.#waiting.add(number, entriesOf(this.#options.textHash, from, batch));
  }

  /**
   * Appends the entries of newly ordered messages. Call this only between rounds of the order, because the resulting
   * root is signed.
   */
  advance(): void {
    if (this.#cosigning === undefined || this.#isReading || this.#isStopped) return;
    const order = this.#options.order.log;
    const edge = this.#start.handover?.edge;
    if (this.wantedEdge !== undefined) this.#options.onLacking();
    if (edge !== undefined && edge.size > this.log.size && this.wantedEdge !== undefined)
      this.log.beginAt(edge);
    if (!order.begun || this.wantedEdge !== undefined) return;
    const unconfirmed = Math.max(this.#unconfirmed.from, order.first);
    if (unconfirmed < this.#unconfirmed.until) {
      if (unconfirmed <= order.length) this.#read(() => this.#confirm(unconfirmed));
      return;
    }
    while (this.#recorded < order.length) {
      const place = order.at(this.#recorded + 1);
      const entries = place && this.#waiting.remove(place.number);
      if (place === undefined || entries === undefined) {
        this.#read(() => this.#readBack());
        return;
      }
      this.#append(place.index, entries);
    }
    // Sign only if the record ends exactly where the order does. A tree edge adopted from peers can put the record
    // ahead of the order, and even beyond the end of this epoch.
    if (this.#recorded === order.length) this.#endCut();
  }

  /** Appends those of the entries that the record lacks. `index` is that of the first entry. */
  #append(index: number, entries: readonly Uint8Array[]): void {
    for (let at = this.#recorded + 1 - index; at >= 0 && at < entries.length; at += 1)
      this.log.append(entries[at] as Uint8Array);
  }

  #read(read: () => Promise<void>): void {
    this.#isReading = true;
    read()
      .then(() => {
        this.#isReading = false;
        this.advance();
        this.#changed.notify();
      })
      .catch((error: unknown) => this.#fail(error));
  }

  /**
   * Reads back messages whose entries are not in memory: they were delivered before startup, or waited too long for
   * their index.
   */
  async #readBack(): Promise<void> {
    const next = this.#recorded + 1;
    const page = await this.#page(next);
    if (page.length === 0) this.#unreadable = next;
    for (const batch of page) {
      if (this.#isStopped) return;
      const place = this.#options.order.log.at(batch.firstNumber);
      this.#append(
        batch.firstNumber,
        (place && this.#waiting.remove(place.number)) ?? this.#entriesOf(batch),
      );
    }
  }

  /**
   * Checks newly ordered messages against a record that was ahead of the order. That happens when the disk loses a part
   * of the message log that it had reported as durable.
   */
  async #confirm(from: number): Promise<void> {
    const page = await this.#page(from);
    const entries = page.flatMap((batch) => this.#entriesOf(batch));
    const wanted = entries
      .slice(from - (page[0]?.firstNumber ?? from))
      .slice(0, this.#unconfirmed.until - from);
    const leaf = from - (this.firstIndex ?? 1);
    const stored = leaf < 0 ? [] : await this.log.entries(leaf, wanted.length).catch(ifNotKept([]));
    const wrong = stored.findIndex((entry, at) => !bytesEqual(entry, wanted[at] as Uint8Array));
    if (wrong >= 0) this.#diverge(leaf + wrong + 1, []);
    const next = leaf < 0 ? from - leaf : from + Math.max(1, wanted.length);
    this.#unconfirmed = { from: next, until: this.#unconfirmed.until };
  }

  #page(from: number): Promise<readonly StoredDelivery[]> {
    return this.#options.order.deliveries(from, READ_MESSAGES_MAX, READ_BYTES_MAX).catch(ifNotKept([]));
  }

  #entriesOf(batch: StoredDelivery): Uint8Array[] {
    const from = batch.senderName ?? this.#start.cluster.member(batch.sender).name;
    return entriesOf(this.#options.textHash, from, batch);
  }

  #endCut(): void {
    const { size } = this.log;
    // A backup needs a checkpoint, and a cluster that uses only `agree` never has a cut.
    if (size === 0) this.cosigning.state(size, this.log.root());
    if (size <= (this.#cuts.at(-1)?.size ?? this.cosigning.offered)) return;
    // The keys of an epoch must not sign anything beyond that epoch's end.
    if (this.#recorded > (this.#orderedBy(this.#start.cluster.epoch) ?? this.#recorded)) return;
    if (this.#cuts.push({ size, root: this.log.root() }) === 1) this.#options.clock.soon(() => this.#sign());
  }

  #sign(): void {
    const cuts = this.#cuts.length > SIGNED_AT_ONCE_MAX ? this.#cuts.slice(-1) : this.#cuts;
    this.#cuts = [];
    if (!this.#isStopped) for (const { size, root } of cuts) this.cosigning.offer(size, root);
  }

  /**
   * Makes the entries up to a saved state of the order durable, after which the message log may drop their messages.
   * A record that is waiting for hashes from peers (`wantedEdge`) does not delay this, because it fetches those
   * entries later. Returns false if the recorder has stopped.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async keep(state: OrderState): Promise<boolean> {
    this.#noteEnd(state);
    if (!(await this.#reach(state.ordered))) return false;
    await this.#flush();
    const { keptEntries } = this.#options;
    if (keptEntries !== undefined && this.log.size > keptEntries && !this.#isStopped)
      await this.log.prune(this.log.size - keptEntries);
    return true;
  }

  async #reach(index: number): Promise<boolean> {
    this.advance();
    while (this.#isReading && this.#recorded < index && !this.#isStopped) await this.#changed.wait();
    return !this.#isStopped;
  }

  #flush(): Promise<void> {
    const certified = this.#cosigning === undefined ? this.#note.certified : this.#cosigning.certified();
    this.#note = { ...this.#note, certified };
    return this.log.flush(encodeNote(this.#note));
  }

  /**
   * Flushes the record, and returns its size and root at the end of an epoch; undefined if this member does not know
   * them.
   */
  async endOf(epoch: number): Promise<RecordEnd | undefined> {
    const { state } = this.#options.order.log;
    if (state !== undefined) this.#noteEnd(state);
    const ordered = this.#orderedBy(epoch);
    if (ordered === undefined || !(await this.#reach(ordered))) return undefined;
    await this.#flush();
    const size = ordered - (this.#note.before ?? Number.POSITIVE_INFINITY);
    if (size < 0 || size > this.log.size) return undefined;
    const root = await this.log.rootAt(size).catch(ifNotKept(undefined));
    return root && { size, root, ordered };
  }

  /** The record's size and root if it ends with the message of this index; otherwise undefined. */
  headAt(index: number): TreeHead | undefined {
    this.advance();
    const isThere = this.#note.before !== undefined && this.#recorded === index && !this.#isStopped;
    return isThere ? { size: this.log.size, root: this.log.root() } : undefined;
  }

  /** Returns the newest checkpoint that a quorum of the present epoch has signed. */
  checkpoint(): SignedCheckpoint | undefined {
    const certified = this.cosigning.certified();
    return certified && this.cosigning.checkpointOf(certified);
  }

  /** Speeds up signing, because a checkpoint will soon be needed. */
  hurry(): void {
    this.#cosigning?.hurry();
  }

  /** Signs the record's newest root without the usual delay. */
  signNow(): void {
    this.#sign();
    this.#cosigning?.stateNewest();
  }

  /**
   * Resolves when a checkpoint covers all messages recorded so far, or when that has become impossible. Returns
   * undefined if one covers them already.
   */
  whenCurrent(signal?: Signal): Promise<unknown> | undefined {
    const cosigning = this.#cosigning;
    const size = this.#cuts.at(-1)?.size ?? cosigning?.offered ?? 0;
    if (size <= (cosigning?.certified()?.size ?? 0)) return undefined;
    return cosigning?.whenCertified(size, signal).catch(() => undefined);
  }

  /** Resolves to a checkpoint that contains the message with this index. @throws QuorumcastError */
  async whenCertified(index: number, signal?: Signal): Promise<Certified> {
    if (!Number.isSafeInteger(index) || index < 1)
      throw new QuorumcastError(
        'ERR_USAGE',
        `an index of the order must be a positive integer, not ${String(index)}`,
      );
    if (signal?.aborted === true) throw abortError(signal, 'waiting for the receipt');
    await this.#whenOrdered(index, signal);
    while (this.firstIndex === undefined && !this.#isStopped) await this.#nextChange(signal);
    const { firstIndex = 1 } = this;
    if (index < firstIndex) throw beforeRecord(index, firstIndex);
    return this.cosigning.whenCertified(index - firstIndex + 1, signal);
  }

  /**
   * Waits for an index to be assigned, but only if enough delivered messages are waiting to reach it. After a restart
   * the last rounds of the order may have to be decided again.
   */
  async #whenOrdered(index: number, signal: Signal | undefined): Promise<void> {
    const { clock, order, unordered } = this.#options;
    for (const deadlineMs = clock.nowMs() + COMING_MS; ; await this.#nextChange(signal)) {
      const ordered = Math.max(order.log.length, this.#recorded);
      if (index <= ordered || !order.log.begun || this.#isStopped) return;
      if (index > order.log.length + unordered() || clock.nowMs() >= deadlineMs)
        throw notOrdered(index, ordered);
    }
  }

  /** @throws QuorumcastError */
  async receipt(index: number, signal?: Signal): Promise<Receipt> {
    const { clock } = this.#options;
    const certified = await this.whenCertified(index, signal);
    for (const deadlineMs = clock.nowMs() + COMING_MS; ; await this.#nextChange(signal)) {
      try {
        return await this.#prove(index, certified);
      } catch (error) {
        const isComing = error instanceof QuorumcastError && error.retryable;
        if (!isComing || this.#isStopped || clock.nowMs() >= deadlineMs) throw error;
      }
    }
  }

  /**
   * By sender: the first and the last number of its messages within these indexes. Waits for entries that are being fetched.
   * @throws QuorumcastError ERR_RETENTION if no peer sends them
   */
  async sendersIn({
    from,
    to,
  }: OrderGap): Promise<ReadonlyMap<string, { readonly from: number; readonly to: number }>> {
    const senders = new Map<string, { from: number; to: number }>();
    for (let index = from; index <= to; index += READ_MESSAGES_MAX)
      for (const entry of await this.#whenEntries(index, Math.min(READ_MESSAGES_MAX, to + 1 - index))) {
        const decoded = decodeEntry(entry);
        assert(decoded.ok, 'every entry of the record is that of a message');
        const { from: name, seq } = decoded.value;
        senders.set(name, { from: senders.get(name)?.from ?? seq, to: seq });
      }
    return senders;
  }

  async #whenEntries(index: number, count: number): Promise<readonly Uint8Array[]> {
    const { clock } = this.#options;
    for (const deadlineMs = clock.nowMs() + GAP_ENTRIES_MS; ; await this.#changed.wait()) {
      const leaf = index - (this.firstIndex ?? Number.POSITIVE_INFINITY);
      const isThere = leaf >= 0 && leaf + count <= this.log.size;
      const entries = isThere ? await this.log.entries(leaf, count).catch(ifNotKept(undefined)) : undefined;
      if (entries !== undefined) return entries;
      if (this.#isStopped || clock.nowMs() >= deadlineMs) throw gapUnknown(index);
    }
  }

  #nextChange(signal: Signal | undefined): Promise<void> {
    return withSignal(this.#changed.wait(), signal, 'waiting for the receipt');
  }

  async #prove(index: number, certified: Certified): Promise<Receipt> {
    const { sha256, folder } = this.#options;
    const leaf = index - (this.firstIndex ?? 1);
    const entry = await this.log.entry(leaf);
    const proof = await this.log.inclusion(leaf, certified.size);
    const decoded = decodeEntry(entry);
    const checkpoint = this.cosigning.checkpointOf(certified);
    assert(
      checkpoint !== undefined,
      'every member must have a signing key if the cluster has a record (transparency log)',
    );
    if (!decoded.ok || !verifyInclusion(sha256, certified, leaf, leafHash(sha256, entry), proof)) {
      throw new QuorumcastError(
        'ERR_STORAGE_CORRUPT',
        `${folder.path} does not yield a valid proof for index ${index}`,
        {
          hint: 'ask another member; stop this one and remove that folder, and it fetches the record again',
        },
      );
    }
    const { from: senderName, seq, digest } = decoded.value;
    const text = formatReceipt({ entry, leaf, proof, checkpoint });
    const { epoch, signers } = certified;
    return { index, senderName, seq, digest: toHex(digest), epoch, signers: [...signers], text };
  }

  /** Call this at each tick of the node. */
  tick(): void {
    if (this.#cosigning === undefined) return;
    // After this member has skipped messages, the order jumps ahead without deciding a round, so check for progress
    // here too.
    this.advance();
    // Otherwise the record is saved with the order, which has nothing to save before its first message.
    const empty = this.log.size === 0 && !this.#isStopped ? this.#cosigning.certified() : undefined;
    if (empty !== undefined && empty !== this.#note.certified)
      this.#flush().catch((error: unknown) => this.#fail(error));
    const { stated, certifiedSize } = this.#cosigning;
    const isStuck = stated > certifiedSize && certifiedSize === this.#lastCertified;
    this.#unsignedSinceMs = isStuck ? (this.#unsignedSinceMs ?? this.#options.clock.nowMs()) : undefined;
    this.#lastCertified = certifiedSize;
    this.#changed.notify();
  }

  view(): RecordView {
    const { size, first, missing: ranges } = this.log;
    const { cluster } = this.#start;
    const missing = countIn(ranges);
    return {
      origin: this.origin,
      firstIndex: this.firstIndex,
      size,
      certified: this.cosigning.certified()?.size ?? 0,
      missing,
      bytes: Math.round((size - first - missing) * storedEntryBytes(cluster)),
    };
  }

  /** The reasons why this member cannot give receipts at present. */
  get problems(): readonly string[] {
    if (this.wantedEdge !== undefined)
      return ['the record lacks entries here: it continues once a peer has sent the edge of its tree'];
    const { nowMs } = this.#options.clock;
    const unsigned = nowMs() - (this.#unsignedSinceMs ?? nowMs()) < UNSIGNED_MS ? undefined : this.unsigned;
    return unsigned === undefined ? [] : [unsigned];
  }

  /** A text that names the members whose signatures the end of the record lacks; undefined if there are enough. */
  get unsigned(): string | undefined {
    const { stated, policy } = this.cosigning;
    const { agreeing } = this.cosigning.compare(stated);
    if (stated === 0 || agreeing.length + 1 >= (policy?.quorum ?? 0)) return undefined;
    const silent = [...this.cosigning.progress().keys()].filter((name) => !agreeing.includes(name));
    return `new receipts need ${policy?.quorum} signatures: those of ${silent.join(', ')} are missing`;
  }

  #diverge(size: number, peers: readonly string[]): void {
    const diverged = { size, peers };
    this.#note = { ...this.#note, diverged };
    // Save the divergence so that it survives a restart. A write error can be ignored: the node stops in any case,
    // and closing waits for this write.
    this.#flush().catch(() => undefined);
    this.#fail(divergedError(diverged));
  }

  #fail(error: unknown): void {
    if (this.#isStopped) return;
    this.#stop();
    this.#options.onFatal(error);
  }

  #stop(): void {
    this.#isStopped = true;
    this.#changed.notify();
  }

  /** Stops without another write, as a crash does. */
  halt(): Promise<void> {
    this.#stop();
    return this.log.close();
  }

  /**
   * Flushes the record, with the newest checkpoint for the next start, and stops.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async close(): Promise<void> {
    const flushed = this.#isStopped ? undefined : this.#flush();
    await Promise.all([flushed, this.halt()]);
  }
}

/** Estimates what one message adds to the stored record, if all members send equally. */
export function storedEntryBytes(cluster: Pick<EpochDefinition, 'committee' | 'member'>): number {
  const { ids, n } = cluster.committee;
  return STORED_ENTRY_BYTES + ids.reduce((sum, id) => sum + cluster.member(id).name.length, 0) / n;
}

/** Returns a handler that turns the errors of data that is gone or damaged into `value`. */
function ifNotKept<Value>(value: Value): (error: unknown) => Value {
  return (error) => {
    const code = error instanceof QuorumcastError ? error.code : undefined;
    if (code === 'ERR_RETENTION' || code === 'ERR_BACKLOG_FULL' || code === 'ERR_STORAGE_CORRUPT')
      return value;
    throw error;
  };
}

function countIn(ranges: readonly LeafRange[]): number {
  return ranges.reduce((sum, { from, until }) => sum + until - from, 0);
}

function damageWarning(path: string, lost: readonly LeafRange[]): NodeEvents['warning'] {
  const outcome =
    lost.length === 0 ? 'that part is derived again' : `${countIn(lost)} entries are fetched again`;
  return {
    code: 'record-damaged',
    message: `${path} is damaged or missing: ${outcome}`,
    hint: 'check the disk',
  };
}

function divergedError({ size, peers }: NonNullable<RecordNote['diverged']>): QuorumcastError {
  const message =
    peers.length === 0
      ? `the message order of this member contradicts its own record at entry ${size}`
      : `the record of this member has a Merkle root at size ${size} that differs from the root of ${peers.join(', ')}`;
  return new QuorumcastError('ERR_DIVERGED', message, {
    hint: 'do not trust what it has ordered; keep its data directory for inspection, and bring the member back as one that lost its disk',
  });
}

function foreignError({ path }: Folder, { origin }: RecordNote): QuorumcastError {
  return new QuorumcastError('ERR_DATA_DIR', `${path} belongs to another record, ${origin}`, {
    hint: "put this member's own folder back, or move this one away: the member then derives or fetches its record again",
  });
}

function notOrdered(index: number, ordered: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_NOT_FOUND',
    `no message has index ${index} here: ${ordered} are ordered so far`,
    {
      hint: 'if another member has reported this index, ask again in a moment',
      retryable: true,
    },
  );
}

function gapUnknown(index: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_RETENTION',
    `this member has skipped messages from index ${index} on, and no peer has told it which`,
    { hint: "start a member that has the whole record, or read on with `from: 'now'`", retryable: true },
  );
}

function beforeRecord(index: number, firstIndex: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_NOT_FOUND',
    `the record begins at index ${firstIndex}, so index ${index} has no receipt (proof of inclusion)`,
    {
      hint: 'that message was ordered before the cluster had a record',
    },
  );
}
