import { toBase64 } from '../../../base/base64.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { Condition } from '../../../node/calls/wait.ts';
import type { Node } from '../../../node/node.ts';
import { completeDraft, type EntryDraft, type TextDigest } from '../../../node/record/entry-drafts.ts';
import { encodeSealEntry } from '../../../proof/outcome.ts';
import type { StateStore } from '../../../proof/trie/store.ts';
import type { Batch, CallTexts } from '../executor/model/steps.ts';
import type { SealOffer } from '../messaging/peer-messages.ts';
import type { OutcomeLog } from './outcome-log.ts';
import { encodeSaved, type Saved } from './saved.ts';

/** Applying pauses when more commits than this are queued. */
const COMMITS_MAX = 2;
/** The most entries that are hashed and appended at once. That takes a few milliseconds. */
const RUN_ENTRIES_MAX = 512;
const RETRY_MS = 1_000;

/** One commit of the state. */
export interface Commit {
  readonly batch: Batch;
  readonly saved: Omit<Saved, 'log'>;
}

type Item =
  | { readonly entries: readonly Uint8Array[] }
  | Commit
  | { readonly rebase: number }
  | typeof OFFER
  | typeof HISTORY
  | (() => void);
const OFFER = 'offer';
const HISTORY = 'history';

export interface CommitterOptions {
  readonly node: Node;
  readonly store: StateStore;
  readonly log: OutcomeLog;
  readonly digest: TextDigest;
  /** Called when a commit is durable. `offer` is present if the commit is a seal with an entry in the outcome log. */
  readonly onCommitted: (commit: Commit, offer: SealOffer | undefined) => void;
  /** Called when a new outcome log has begun. */
  readonly onRebased: () => void;
  /** Called when a write has failed permanently. Nothing is committed afterwards. */
  readonly onError: (error: unknown) => void;
  readonly disk: RetryingDisk;
}

/**
 * Retries writes that fail with ERR_STORAGE_FAILED, such as on a full disk, until they succeed or `giveUp` is called.
 */
export class RetryingDisk {
  readonly #node: Node;
  readonly #onChange: () => void;
  #wake: (() => void) | undefined;
  #hasGivenUp = false;
  /** The error of the write that is being retried; undefined while writes succeed. */
  failure: QuorumcastError | undefined;

  constructor(node: Node, onChange: () => void) {
    this.#node = node;
    this.#onChange = onChange;
  }

  /** @throws what `write` throws; ERR_STORAGE_FAILED only after `giveUp` */
  async write<Value>(write: () => Promise<Value>): Promise<Value> {
    for (;;) {
      try {
        const value = await write();
        this.#note(undefined);
        return value;
      } catch (error) {
        const isPassing = error instanceof QuorumcastError && error.code === 'ERR_STORAGE_FAILED';
        if (!isPassing || this.#hasGivenUp) throw error;
        this.#note(error);
      }
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.#node.ports.clock.after(RETRY_MS, resolve, false);
      });
    }
  }

  #note(failure: QuorumcastError | undefined): void {
    const isChange = (failure === undefined) !== (this.failure === undefined);
    this.failure = failure;
    if (isChange) this.#onChange();
  }

  /** Stops retrying. A write that is waiting gets one last attempt. */
  giveUp(): void {
    this.#hasGivenUp = true;
    this.#wake?.();
  }
}

/**
 * If this commit is a seal, appends its entry with the state's root to the outcome log, and returns
 * the description that peers need to fetch that state.
 */
export function appendSeal(log: OutcomeLog, saved: Saved, root: Uint8Array): SealOffer | undefined {
  const { index, seal } = saved;
  if (seal === undefined || saved.log === undefined) return undefined;
  log.append(encodeSealEntry({ index, root, version: seal.version, now: seal.now }));
  log.cosignNow();
  return { ...saved.log, index, root: toBase64(root), version: seal.version, now: seal.now };
}

/**
 * Writes a machine's output in the background while applying continues: entries go to the outcome log, and batches to
 * the store.
 *
 * The `Applier` queues work with `leaf`, `commit`, `rebase` and `offer`, and waits for `progress` while `isFull`. At
 * its end it awaits `idle`.
 *
 * Everything is written in the order in which it was queued, and the outcome log is durable before the commit that
 * refers to it. The entry of a seal needs the root that its commit returns, so later entries wait until then.
 */
export class Committer {
  readonly #options: CommitterOptions;
  readonly #progress = new Condition();
  #drafts: EntryDraft[] = [];
  #queue: Item[] = [];
  #commits = 0;
  #running: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: CommitterOptions) {
    this.#options = options;
  }

  get isCommitting(): boolean {
    return this.#commits > 0;
  }

  /** Whether so many commits are queued that the caller must await `progress` before it applies more commands. */
  get isFull(): boolean {
    return this.#commits > COMMITS_MAX && !this.#isStopped;
  }

  progress(): Promise<void> {
    return this.#progress.wait();
  }

  /** Queues the next entry of the outcome log. It may stay buffered until `flush`, or until other work is queued. */
  leaf(draft: EntryDraft): void {
    if (this.#drafts.push(draft) >= RUN_ENTRIES_MAX) this.flush();
  }

  /**
   * Adds the texts of an entry to the history log. If many accumulate before the next commit, writing them counts as a
   * queued commit, so that applying waits for the disk.
   */
  texts(base: number, leaf: number, texts: CallTexts): void {
    if (this.#isStopped || !this.#options.log.history.add(base, leaf, texts)) return;
    this.#commits += 1;
    this.#push(HISTORY);
  }

  commit(commit: Commit): void {
    this.flush();
    this.#commits += 1;
    this.#push(commit);
  }

  /** Begins a new outcome log after this index. */
  rebase(index: number): void {
    this.flush();
    this.#push({ rebase: index });
  }

  /** Queues a request for the members to sign the outcome log's root, covering all entries so far. */
  offer(): void {
    this.flush();
    if (this.#running === undefined) this.#options.log.offer();
    else if (this.#queue.at(-1) !== OFFER) this.#push(OFFER);
  }

  /** Calls back once all entries queued so far are in the log. Never calls back if the committer stops first. */
  afterEntries(callback: () => void): void {
    this.flush();
    this.#push(callback);
  }

  /** Resolves when all is written, or nothing more will be. */
  async idle(): Promise<void> {
    this.flush();
    while (this.#running !== undefined) await this.#running;
  }

  /** Begins no further write. */
  stop(): void {
    this.#isStopped = true;
    this.#progress.notify();
  }

  /** Hashes the buffered entries and appends them to the log, or queues them if earlier work is unfinished. */
  flush(): void {
    if (this.#isStopped || this.#drafts.length === 0) return;
    const entries = this.#drafts.splice(0).map((draft) => completeDraft(draft, this.#options.digest));
    if (this.#running === undefined) this.#append(entries);
    else this.#push({ entries });
  }

  #append(entries: readonly Uint8Array[]): void {
    for (const entry of entries) this.#options.log.append(entry);
  }

  #push(item: Item): void {
    this.#queue.push(item);
    this.#running ??= this.#run();
  }

  async #run(): Promise<void> {
    // Yield first, so that the caller can set `#running` and queue more items.
    await undefined;
    try {
      while (this.#queue.length > 0 && !this.#isStopped) await this.#write(this.#queue.splice(0));
    } catch (error) {
      this.stop();
      this.#options.onError(error);
    }
    this.#running = undefined;
  }

  async #write(items: readonly Item[]): Promise<void> {
    const { log } = this.#options;
    let unpaused = 0;
    for (const item of items) {
      if (unpaused >= RUN_ENTRIES_MAX) await this.#yieldToEventLoop();
      unpaused %= RUN_ENTRIES_MAX;
      if (this.#isStopped) return;
      if (item === OFFER) log.offer();
      else if (item === HISTORY) await this.#flushHistory();
      else if (typeof item === 'function') item();
      else if ('entries' in item) {
        this.#append(item.entries);
        unpaused += item.entries.length;
      } else await ('rebase' in item ? this.#rebase(item.rebase) : this.#commit(item));
    }
  }

  async #yieldToEventLoop(): Promise<void> {
    const { clock } = this.#options.node.ports;
    // Yield only in real time: a virtual clock fires its timers only while a test waits, so this could hang.
    if (clock.driven === undefined) await new Promise<void>((resolve) => clock.soon(resolve));
  }

  async #flushHistory(): Promise<void> {
    const { log, disk } = this.#options;
    await disk.write(() => log.history.flush());
    this.#commits -= 1;
    this.#progress.notify();
  }

  async #rebase(base: number): Promise<void> {
    const { log, disk, onRebased } = this.#options;
    await disk.write(() => log.continueAt({ base, size: 0, edge: '' }));
    onRebased();
  }

  async #commit(commit: Commit): Promise<void> {
    const { node, store, log, disk, onCommitted } = this.#options;
    const saved = { ...commit.saved, log: await disk.write(() => log.flush()) };
    if (this.#isStopped) return;
    const meta = encodeSaved(saved, node.current.definition);
    const root = await disk.write(() => store.commit(commit.batch.writes, meta));
    this.#commits -= 1;
    this.#progress.notify();
    if (!this.#isStopped) onCommitted(commit, appendSeal(log, saved, root));
  }
}
