import { assert } from '../../../base/assert.ts';
import { fromBase64, toBase64 } from '../../../base/base64.ts';
import { bytesEqual } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { codeOf } from '../../../base/realm.ts';
import type { Signal } from '../../../base/signal.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import type { Node } from '../../../node/node.ts';
import type { Certified, Cosigning } from '../../../node/record/cosigning.ts';
import { MerkleLog } from '../../../node/record/merkle-log.ts';
import type { LeafRange } from '../../../node/record/ranges.ts';
import { formatCheckpoint, type SignedCheckpoint } from '../../../proof/checkpoint.ts';
import { type CommittedEvents, commitmentText } from '../../../proof/events.ts';
import { type CallEntry, decodeOutcomeEntry, type OutcomeEntry } from '../../../proof/outcome.ts';
import { formatReceipt } from '../../../proof/receipt.ts';
import { leafHash, TreeEdge, type TreeHead, verifyInclusion } from '../../../proof/tree.ts';
import type { StateReader } from '../../../proof/trie/store.ts';
import type { MachinePlatform } from '../executor/model/platform.ts';
import type { CallTexts } from '../executor/model/steps.ts';
import { eventsIn } from '../executor/state/events-text.ts';
import { DamageReport } from './damage-report.ts';
import { HistoryLog } from './history-log.ts';
import { blockBefore } from './outcome-block.ts';
import { outcomesOf, type Saved } from './saved.ts';

/** A member without a data directory keeps at least this many entries. */
const VOLATILE_ENTRIES = 65_536;
/** A member without a data directory keeps this many bytes of the entries' texts. */
const VOLATILE_HISTORY_BYTES = 4_194_304;
const DAMAGE_HINT =
  'check the disk, and ask another member for lost receipts. The state and new receipts are not affected, and a restart ends this report';

/** Texts that match their entry, with the events decoded. */
export type CheckedTexts = CallTexts & { readonly committed: CommittedEvents | undefined };

type Position = NonNullable<Saved['log']>;

/**
 * The Merkle log of one machine's outcomes and seals. Members cosign its roots, and a receipt proves one entry against
 * such a root.
 *
 * Call `open`, then `continueAt` with the position saved in the state, then append entries. Call `flush` before each
 * commit of the state. `suspend` stops cosigning while the state is replaced.
 *
 * Each commit of the state records the log's edge, so the state decides the log's position. Entries beyond that
 * position are computed again, and losing earlier entries loses only their receipts.
 */
export class OutcomeLog {
  /** The texts of recent entries. */
  readonly history: HistoryLog;
  readonly #codec: MachinePlatform;
  readonly #node: Node;
  readonly #machine: string;
  readonly #log: MerkleLog;
  /** The index after which the log in the files begins (its base), as text. It is saved in the Merkle log's note. */
  #stored: string | undefined;
  #base: number | undefined;
  #cosigning: Cosigning | undefined;
  /** The checkpoint of the last receipt, with its text. */
  #formatted: { readonly checkpoint: SignedCheckpoint; readonly text: string } | undefined;
  #isMuted = false;
  /** Stays set if a truncation fails: the log is shorter by then, but its files still have the old hashes. */
  #isTruncating = false;
  readonly #damage: DamageReport;
  /** True if the log's head file was lost, and with it the record of the index after which the stored entries begin. */
  #isBaseLost: boolean;

  private constructor(
    node: Node,
    machine: string,
    log: MerkleLog,
    damage: DamageReport,
    history: HistoryLog,
    codec: MachinePlatform,
  ) {
    this.history = history;
    this.#codec = codec;
    this.#node = node;
    this.#machine = machine;
    this.#log = log;
    this.#stored = log.note && String.fromCharCode(...log.note);
    this.#damage = damage;
    this.#isBaseLost = log.note === undefined && damage.text !== undefined;
  }

  /** `state` is the stored state, whose last commit says how many entries there should be. @throws QuorumcastError */
  static async open(
    node: Node,
    machine: string,
    state: StateReader,
    codec: MachinePlatform,
  ): Promise<OutcomeLog> {
    const { storage, platform } = node.ports;
    const { sha256, textHash } = platform;
    const folder = storage.openFolder(`${machine}.outcomes`);
    const damage = new DamageReport(node, 'outcomes-damaged');
    const onDamage = (lost: readonly LeafRange[], path: string): void => {
      const count = lost.reduce((sum, { from, until }) => sum + until - from, 0);
      const receipts = count === 0 ? '' : `: this member has lost the receipts of ${count} outcomes`;
      damage.add(`${path} is damaged or missing${receipts}`, DAMAGE_HINT);
    };
    const log = await MerkleLog.open({ folder, sha256, textHash, onDamage });
    const history = await HistoryLog.open({
      folder: storage.openFolder(`${machine}.history`),
      sha256,
      codec,
      retentionBytes: storage.historyBytes ?? VOLATILE_HISTORY_BYTES,
      retentionMs: storage.historyAgeMs ?? Number.POSITIVE_INFINITY,
      wallMs: () => node.ports.clock.wallMs(),
      onDamage: (path) =>
        damage.add(
          `${path} is damaged`,
          'check the disk, and let a sink copy these outcomes from another member',
        ),
    });
    const outcomes = new OutcomeLog(node, machine, log, damage, history, codec);
    const until = outcomesOf(state);
    if (until > 0 && log.note === undefined && damage.text === undefined)
      onDamage([{ from: 0, until }], folder.path);
    return outcomes;
  }

  /** Describes the last damage that was found in the log's files since they were opened. */
  get damage(): string | undefined {
    return this.#damage.text;
  }

  /** The index of the order after which this log begins; undefined while the log is not in use. */
  get base(): number | undefined {
    return this.#base;
  }

  get size(): number {
    return this.#log.size;
  }

  /** The number of entries that the newest checkpoint, signed by a quorum, covers; 0 if there is none. */
  get certified(): number {
    return this.#cosigning?.certified()?.size ?? 0;
  }

  /**
   * Moves the log to this position, keeps the stored entries that lead there, and starts cosigning. It is safe to
   * retry.
   * @throws QuorumcastError
   */
  async continueAt({ base, size, edge: encoded }: Position): Promise<void> {
    this.suspend();
    const log = this.#log;
    const edge = TreeEdge.fromBytes(
      this.#node.ports.platform.sha256,
      size,
      fromBase64(encoded) ?? new Uint8Array(0),
    );
    assert(
      edge !== undefined,
      'the Merkle tree edge of the outcome log must be valid, since a correct member produced it',
    );
    const kept = this.#stored === String(base) || this.#isBaseLost ? size : 0;
    // If damage has destroyed the Merkle hashes at this size, restore them from the tree edge saved with the state, so
    // that the earlier entries survive the truncation.
    if (kept > 0 && kept < log.size && !(await this.#hasEdgeAt(kept))) log.anchor(edge);
    await this.keepOnly(kept);
    if (log.size === size && !bytesEqual(log.root(), edge.root())) await log.truncate(0);
    log.beginAt(edge);
    this.#stored = String(base);
    this.#isBaseLost = false;
    // Write the log's head now. Otherwise a crash would leave a fetched state whose outcome log seems to have been
    // deleted.
    if (size > 0 && log.note === undefined) await log.flush(encodeUtf8(this.#stored));
    this.#base = base;
    this.#cosign();
  }

  /**
   * Truncates the log to `size` entries, or to none if the hashes at that size are missing.
   * @throws QuorumcastError
   */
  async keepOnly(size: number): Promise<void> {
    if (size >= this.#log.size && !this.#isTruncating) return;
    this.#isTruncating = true;
    const kept = Math.min(size, this.#log.size);
    await this.#log.truncate((await this.#hasEdgeAt(kept)) ? kept : 0);
    this.#isTruncating = false;
  }

  async #hasEdgeAt(size: number): Promise<boolean> {
    return (await this.#log.edgeAt(size).catch(() => undefined)) !== undefined;
  }

  /** Stops signing this log's Merkle roots with the other members, until `continueAt` is called. */
  suspend(): void {
    this.#cosigning?.close();
    this.#cosigning = undefined;
    this.#base = undefined;
  }

  #origin(base: number): string {
    const { record, name } = this.#node.current.definition;
    return outcomeOrigin(record?.origin ?? `quorumcast/${name}`, this.#machine, base);
  }

  #cosign(): void {
    this.#cosigning?.close();
    if (this.#base === undefined) return;
    this.#isMuted = false;
    // The log's signed name changes when the cluster gets a record, and members notice that at different times. Use a
    // separate topic for each case, so that a signature for the old name is not mistaken for a forgery.
    const kind = this.#node.current.definition.record === undefined ? 'keyless' : 'outcomes';
    this.#cosigning = this.#node.cosignings.open(`${kind}/${this.#machine}/${this.#base}`, {
      origin: this.#origin(this.#base),
      onDiverged: () => {
        this.#isMuted = true;
      },
      // Rules that are not deterministic give a correct member another root. A different root is therefore not evidence
      // of a fault.
      onFault: () => undefined,
      onContradiction: undefined,
    });
    this.cosignNow();
  }

  /**
   * Restarts cosigning if the cluster has just got a record, which changes the name
   * under which this log is signed. With `isUndisputed`, also restarts cosigning that had stopped because peers signed
   * a different root.
   */
  review(isUndisputed: boolean): void {
    if (this.#base === undefined) return;
    if (this.#cosigning?.origin !== this.#origin(this.#base) || (this.#isMuted && isUndisputed))
      this.#cosign();
  }

  append(entry: Uint8Array): void {
    this.#log.append(entry);
  }

  /** Offers the present root for cosigning. A later root may be signed in its place. */
  offer(): void {
    if (this.size > (this.#cosigning?.offered ?? this.size))
      this.#cosigning?.offer(this.size, this.#log.root());
  }

  /** Returns the signatures of f+1 present members for this tree, or none. */
  vouchersOf(head: TreeHead): Certified['cosignatures'] {
    const isCurrent = this.#base !== undefined && this.#cosigning?.origin === this.#origin(this.#base);
    return (isCurrent && this.#cosigning?.vouchersOf(head)) || [];
  }

  /** Speeds up cosigning, because a receipt will soon be needed. */
  hurry(): void {
    this.#cosigning?.hurry();
  }

  /**
   * Cosigns the present root now. The record is signed first, because a recovery can use a signed state only if a
   * checkpoint of the record covers it.
   */
  cosignNow(): void {
    if (this.size <= (this.#cosigning?.stated ?? this.size)) return;
    this.#node.record?.signNow();
    this.#cosigning?.state(this.size, this.#log.root());
  }

  /** Makes the entries durable, and returns the position after them. @throws QuorumcastError ERR_STORAGE_FAILED */
  async flush(): Promise<Position | undefined> {
    const base = this.#base;
    if (base === undefined) return undefined;
    const edge = await this.#log.edgeAt(this.size);
    // Wait for both flushes before throwing, so that a retry cannot overlap with one that is still running.
    for (const flushed of await Promise.allSettled([
      this.#log.flush(encodeUtf8(String(base))),
      this.history.flush(),
    ]))
      if (flushed.status === 'rejected') throw flushed.reason;
    if (this.#node.ports.storage.files === undefined)
      await this.#log.prune(Math.max(0, edge.size - VOLATILE_ENTRIES));
    return { base, size: edge.size, edge: toBase64(edge.toBytes()) };
  }

  rootAt(size: number): Promise<Uint8Array> {
    return this.#log.rootAt(size);
  }

  entry(leaf: number): Promise<Uint8Array> {
    return this.#log.entry(leaf);
  }

  /** Returns the entries from a leaf on, up to `until` or to the first that this member lacks. */
  decoded(from: number, until: number): Promise<OutcomeEntry[]> {
    const log = this.#log;
    return log.aroundGaps(async () => {
      const end = Math.min(until, log.size, log.missing.find((gap) => gap.until > from)?.from ?? until);
      if (from < log.first || end <= from) return [];
      return (await log.entries(from, end - from)).map((bytes) => {
        const entry = decodeOutcomeEntry(bytes);
        assert(
          entry !== undefined,
          'an entry of the outcome log must decode, since a correct member produced it',
        );
        return entry;
      });
    });
  }

  /** Returns the texts of an entry; undefined if this member has none that match its digests. */
  async textsOf(leaf: number, { input, output, writes }: CallEntry): Promise<CheckedTexts | undefined> {
    const texts = this.#base === undefined ? undefined : await this.history.get(this.#base, leaf);
    const matches = (text: string, digest: Uint8Array): boolean => {
      const own = this.#codec.digest(text);
      return digest.every((byte, at) => byte === own.charCodeAt(at));
    };
    if (texts === undefined || !matches(texts.input, input) || !matches(texts.output, output))
      return undefined;
    const committed = eventsIn(texts.events, this.#codec.hexDigest);
    const digests = committed?.events.map(({ digest }) => digest) ?? [];
    return committed && !matches(commitmentText(committed.writes, digests), writes)
      ? undefined
      : { ...texts, committed };
  }

  /** Returns the first leaf from this one on that is not known to be missing. */
  firstStored(leaf: number): number {
    const least = Math.max(leaf, this.#log.first);
    return this.#log.missing.find(({ from, until }) => from <= least && least < until)?.until ?? least;
  }

  /**
   * Returns the number of the first entry whose index in the order is above `index`. If missing entries may contain it,
   * the result lies before them.
   */
  firstAfter(index: number): Promise<number> {
    return this.#log.aroundGaps(() => this.#firstFrom(index + 1, 0));
  }

  /**
   * Binary search for the first leaf whose index in the order is at least `index`. A missing entry sorts with the next
   * stored one, so the result lies before any gap that may hold this index.
   */
  async #firstFrom(index: number, first: number): Promise<number> {
    let [low, high] = [first, this.size];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const entry = await this.#entryAt(this.firstStored(middle));
      if (entry !== undefined && entry.index < index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  async #entryAt(leaf: number): Promise<OutcomeEntry | undefined> {
    return leaf < this.size ? decodeOutcomeEntry(await this.#log.entry(leaf)) : undefined;
  }

  /** Returns the block of entries that ends before this leaf, for a backup (see `blockBefore`). */
  block(until: number): Promise<Uint8Array | undefined> {
    return blockBefore(this.#log, until);
  }

  /**
   * Returns the number of the entry of a command; undefined if there is no such command.
   * @throws QuorumcastError ERR_RETENTION if it may be among the entries that this member lacks
   */
  leafOf(index: number, position: number): Promise<number | undefined> {
    return this.#log.aroundGaps(() => this.#search(index, position));
  }

  async #search(index: number, position: number): Promise<number | undefined> {
    const { first, size } = this.#log;
    const low = await this.#firstFrom(index, first);
    let mayBeLost = low === first && (first > 0 || index <= (this.#base ?? 0));
    for (let leaf = low; leaf < size; leaf += 1) {
      mayBeLost ||= this.firstStored(leaf) > leaf;
      leaf = this.firstStored(leaf);
      const entry = await this.#entryAt(leaf);
      if (entry?.index !== index) break;
      if (entry.kind === 'command' && entry.position === position) return leaf;
    }
    if (mayBeLost) throw notKept();
    return undefined;
  }

  /**
   * Waits until a quorum has signed entry `leaf`, and returns its inclusion proof. `base` identifies the log by the
   * index after which it begins.
   * @throws QuorumcastError
   */
  async receipt(base: number, leaf: number, signal: Signal | undefined): Promise<string> {
    // Restart cosigning if the cluster has only just got its record, because that changes the name under which this log
    // is signed.
    this.review(false);
    for (;;) {
      const cosigning = this.#cosigning;
      if (cosigning === undefined || base !== this.#base) throw notKept();
      const certified = await cosigning.whenCertified(leaf + 1, signal).catch((error: unknown) => {
        if (this.#cosigning === cosigning || this.#cosigning === undefined) throw error;
      });
      if (certified === undefined) continue;
      const checkpoint = cosigning.checkpointOf(certified);
      assert(
        checkpoint !== undefined,
        'receipts must be requested only in clusters with a record (transparency log)',
      );
      const [entry, proof] = await Promise.all([
        this.#log.entry(leaf),
        this.#log.inclusion(leaf, certified.size),
      ]).catch((error: unknown) => {
        // The Merkle log's own hint is to wait for a fetch, but nobody fetches outcomes.
        throw codeOf(error) === 'ERR_RETENTION' ? notKept() : error;
      });
      // Verify the proof before returning it: entries from before a gap were never compared with those of the other
      // members.
      const { sha256 } = this.#node.ports.platform;
      if (!verifyInclusion(sha256, certified, leaf, leafHash(sha256, entry), proof)) throw notKept();
      if (this.#formatted?.checkpoint !== checkpoint)
        this.#formatted = { checkpoint, text: formatCheckpoint(checkpoint) };
      return formatReceipt({ entry, leaf, proof, checkpoint }, this.#formatted.text);
    }
  }

  async close(): Promise<void> {
    this.suspend();
    await this.#log.close();
  }
}

/**
 * Returns the name under which an outcome log is signed. The name includes the base, so that no member signs two trees
 * under one name.
 */
export function outcomeOrigin(record: string, machine: string, base: number): string {
  return `${record}/state/${machine}${base === 0 ? '' : `@${base}`}`;
}

function notKept(): QuorumcastError {
  return new QuorumcastError(
    'ERR_RETENTION',
    'this member does not have that part of the outcome log (the log of command results)',
    {
      hint: 'ask a member that applied the command itself',
    },
  );
}
