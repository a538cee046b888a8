import * as v from 'valibot';
import { bytesEqual, toHex } from '../../../base/bytes.ts';
import type { RecoveryMark } from '../../../node/calls/cursors.ts';
import type { Files } from '../../../node/ports.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import {
  type EpochEnd,
  epochEndBytes,
  formatHandover,
  type Handover,
  parseHandover,
} from '../../../proof/handover.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
  serializeClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import type { Identity } from '../../host/membership/identity/identity.ts';
import { CHAIN_FORMAT, definitionFile, handoverFile } from '../epochs/chain-files.ts';
import { RECENT_EPOCHS } from '../epochs/epoch-directory.ts';

/**
 * Records the epoch up to which this member has all definitions and handovers, and whether the cluster had a record
 * then; without one, fewer handovers are required. The file also lists the disaster
 * recoveries, so that a start need not read the old epochs to find them.
 */
const COMPLETE_FILE = 'complete.json';
const whole = v.pipe(v.number(), v.safeInteger());
const completeJson = v.pipe(
  v.string(),
  v.parseJson(),
  v.strictObject({
    epoch: whole,
    hasRecord: v.boolean(),
    recoveries: v.optional(v.array(v.strictObject({ epoch: whole, index: whole, id: v.string() }))),
  }),
);
/** Old epochs are unloaded after this long without a call of `loadAll`. */
const IDLE_MS = 120_000;

/** Options of `ChainStore`. */
export interface ChainStoreOptions {
  /**
   * The folder `chain` of the data directory; undefined without one. Its files are small, and are read synchronously.
   */
  readonly files: (Pick<Files, 'write'> & { readNow(name: string): string | undefined }) | undefined;
  /** The definitions that the data directory has elsewhere for an epoch. */
  readonly recorded: (epoch: number) => readonly ClusterDefinition[];
  readonly nowMs: () => number;
  /** Called for a file that cannot be used. Its contents are fetched from peers again. */
  readonly onDamage: (name: string) => void;
}

/**
 * Stores the chain: the definitions that lead to the present epoch, and the handovers between them.
 *
 * Call `beginEpoch` first. Additions are durable only after `save`. This class verifies no signatures: callers must
 * verify what they add. `unloadOld` removes old, complete epochs from memory, and `loadAll` reads them again.
 */
export class ChainStore {
  /** Called after old epochs were loaded, because one of their files may have turned out to be damaged. */
  onLoaded = (): void => undefined;
  readonly #options: ChainStoreOptions;
  /**
   * The definitions and handovers, keyed by a definition's digest in hexadecimal. A handover is stored under the
   * definition that it leads to.
   */
  readonly #definitions = new Map<string, ClusterDefinition>();
  readonly #handovers = new Map<string, Handover>();
  /** By file name: the text that is not durable yet. */
  readonly #unsaved = new Map<string, string>();
  readonly #saving = new TaskQueue();
  #present: ClusterDefinition | undefined;
  #complete = 0;
  #recoveries: readonly RecoveryMark[] = [];
  #isCut = false;
  #loadedAllMs = Number.NEGATIVE_INFINITY;

  constructor(options: ChainStoreOptions) {
    this.#options = options;
  }

  /** Makes this the present epoch, and loads the definitions and handovers that lead to it. */
  beginEpoch(cluster: ClusterDefinition): void {
    const complete = this.#read(
      COMPLETE_FILE,
      (text) => v.parse(completeJson, text),
      () => true,
    );
    // An earlier release wrote `complete.json` without the list of recoveries. Ignore such a file, so that all epochs
    // are read once more.
    const isUsable =
      complete?.recoveries !== undefined && complete.hasRecord === (cluster.record !== undefined);
    this.#complete = isUsable ? complete.epoch : 0;
    for (const recovery of complete?.recoveries ?? []) this.#addRecovery(recovery);
    this.#present = cluster;
    this.#load(cluster, Math.min(this.#complete, cluster.epoch - RECENT_EPOCHS));
  }

  /** Reads the epochs above `floor` that are not in memory. */
  #load(cluster: ClusterDefinition, floor: number): void {
    let digest: Uint8Array | undefined = cluster.digest;
    for (let { epoch } = cluster; digest !== undefined; epoch -= 1) {
      const wanted: Uint8Array = digest;
      const key = toHex(wanted);
      this.#isCut = epoch <= floor && !this.#definitions.has(key);
      if (this.#isCut) return;
      const isWanted = (definition: ClusterDefinition): boolean => bytesEqual(definition.digest, wanted);
      const definition: ClusterDefinition | undefined =
        this.#definitions.get(key) ??
        this.#read(definitionFile(epoch), (text) => parseClusterDefinition(text, ''), isWanted) ??
        [cluster, ...this.#recorded(epoch)].find(isWanted);
      if (definition === undefined) return;
      this.#keep(definition);
      digest = definition.previous;
      if (digest === undefined || this.#handovers.has(key)) continue;
      const handover = this.#read(handoverFile(epoch - 1), parseHandover, ({ next }) =>
        bytesEqual(next, wanted),
      );
      if (handover !== undefined) this.#handovers.set(key, handover);
    }
  }

  #keep(definition: ClusterDefinition): void {
    const { epoch, recovered } = definition;
    const digest = toHex(definition.digest);
    this.#definitions.set(digest, definition);
    if (recovered !== undefined)
      this.#addRecovery({ epoch, index: recovered.ordered, id: digest.slice(0, 8) });
  }

  #addRecovery(added: RecoveryMark): void {
    const others = this.#recoveries.filter(({ epoch }) => epoch !== added.epoch);
    this.#recoveries = [...others, added].sort((a, b) => a.epoch - b.epoch);
  }

  /** The disaster recoveries (restarts of the cluster from a backup) in all epochs known here, oldest first. */
  get recoveries(): readonly RecoveryMark[] {
    return this.#recoveries;
  }

  /**
   * Reads the definitions of an epoch from the data directory. Old files are first read here; a damaged one is
   * reported, and its definition is fetched from peers.
   */
  #recorded(epoch: number): readonly ClusterDefinition[] {
    try {
      return this.#options.recorded(epoch);
    } catch {
      this.#options.onDamage(`../epoch-${epoch}.json`);
      return [];
    }
  }

  /** Whether `definitions` ends at an old epoch only because the earlier ones are not in memory. */
  get isCut(): boolean {
    return this.#isCut;
  }

  /** The last epoch up to which the chain of definitions and handovers has already been verified. */
  get complete(): number {
    return this.#complete;
  }

  /** Loads all epochs into memory, where they stay for at least `IDLE_MS`. */
  loadAll(): void {
    this.#loadedAllMs = this.#options.nowMs();
    if (!this.#isCut || this.#present === undefined) return;
    this.#load(this.#present, 0);
    this.onLoaded();
  }

  /** Whether `unloadOld` has something to do. */
  get hasOld(): boolean {
    if (this.#definitions.size <= RECENT_EPOCHS || !this.isSaved) return false;
    return this.#complete < (this.#present?.epoch ?? 0) - RECENT_EPOCHS || this.#isIdle;
  }

  /** The time until the old epochs in memory become idle; undefined if they are idle already. */
  get idleInMs(): number | undefined {
    const leftMs = this.#loadedAllMs + IDLE_MS - this.#options.nowMs();
    return leftMs > 0 ? leftMs : undefined;
  }

  get #isIdle(): boolean {
    return this.idleInMs === undefined;
  }

  /**
   * Records that the chain is complete, which the caller must have checked, and unloads old epochs if they are idle.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async unloadOld(): Promise<void> {
    const present = this.#present;
    if (present === undefined) return;
    const epoch = present.epoch - RECENT_EPOCHS;
    if (epoch > this.#complete) {
      const complete = { epoch, hasRecord: present.record !== undefined, recoveries: this.#recoveries };
      this.#unsaved.set(COMPLETE_FILE, JSON.stringify(complete));
      await this.save();
      if (present !== this.#present) return;
      this.#complete = epoch;
    }
    if (!this.#isIdle) return;
    for (const [key, definition] of this.#definitions) {
      if (definition.epoch > epoch) continue;
      this.#definitions.delete(key);
      this.#handovers.delete(key);
      this.#isCut = true;
    }
  }

  #read<Value>(
    name: string,
    parse: (text: string) => Value,
    belongs: (value: Value) => boolean,
  ): Value | undefined {
    try {
      const text = this.#options.files?.readNow(name);
      if (text === undefined) return undefined;
      const file = CHAIN_FORMAT.parse(text);
      const value = file && parse(file.text);
      if (value !== undefined && belongs(value)) return value;
    } catch {
      // A file that cannot be read or parsed is reported as damaged below, whatever the error.
    }
    this.#options.onDamage(name);
    return undefined;
  }

  /** The present definition and those before it, the newest first, as far as they are here without a gap. */
  get definitions(): readonly ClusterDefinition[] {
    const found: ClusterDefinition[] = [];
    for (let digest = this.#present?.digest; digest !== undefined; digest = found.at(-1)?.previous) {
      const definition = this.#definitions.get(toHex(digest));
      if (definition === undefined) break;
      found.push(definition);
    }
    return found;
  }

  definition(digest: string): ClusterDefinition | undefined {
    return this.#definitions.get(digest);
  }

  /**
   * Returns the handover that leads to the definition
   * with this digest. Its contents are verified, but it may still have too few signatures.
   */
  handoverTo(digest: string | Uint8Array): Handover | undefined {
    return this.#handovers.get(typeof digest === 'string' ? digest : toHex(digest));
  }

  addDefinition(definition: ClusterDefinition): void {
    this.#keep(definition);
    this.#unsaved.set(definitionFile(definition.epoch), serializeClusterDefinition(definition));
  }

  /** Adds signatures to the handover that leads to `next`. `end` is used only if no handover is known yet. */
  addSignatures(next: ClusterDefinition, end: EpochEnd, added: Handover['signatures']): void {
    const known = this.handoverTo(next.digest);
    const handover = { ...(known ?? end), signatures: new Map([...(known?.signatures ?? []), ...added]) };
    if (handover.signatures.size === known?.signatures.size) return;
    this.#handovers.set(toHex(next.digest), handover);
    this.#unsaved.set(handoverFile(next.epoch - 1), formatHandover(handover));
  }

  /**
   * Adds the handover of an epoch with `changes: 'quorum'`. A quorum of that epoch has already signed the handover, and
   * it gets no further signatures.
   */
  addHandover(next: ClusterDefinition, handover: Handover): void {
    if (this.handoverTo(next.digest) !== undefined) return;
    this.#handovers.set(toHex(next.digest), handover);
    this.#unsaved.set(handoverFile(next.epoch - 1), formatHandover(handover));
  }

  /** Signs the handover that leads to `next` with this member's key in `next`. */
  sign(next: ClusterDefinition, end: EpochEnd, identity: Identity): void {
    const signed = this.handoverTo(next.digest) ?? end;
    this.addSignatures(next, signed, new Map([[identity.name, identity.sign(epochEndBytes(signed))]]));
  }

  get isSaved(): boolean {
    return this.#unsaved.size === 0;
  }

  /** Makes all that was added durable. It can be repeated after a failure. @throws QuorumcastError ERR_STORAGE_FAILED */
  save(): Promise<void> {
    return this.#saving.run(async () => {
      for (const [name, text] of this.#unsaved) {
        await this.#options.files?.write(name, CHAIN_FORMAT.format({ text }));
        if (this.#unsaved.get(name) === text) this.#unsaved.delete(name);
      }
    });
  }
}
