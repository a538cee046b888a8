import { toBase64 } from '../../../base/base64.ts';
import { toHex } from '../../../base/bytes.ts';
import type { Node } from '../../../node/node.ts';
import type { EpochMembers } from '../executor/model/steps.ts';
import type { MachineMessages } from '../executor/outgoing.ts';
import type { OrderAccess } from '../messaging/order-access.ts';
import type { ProvenOffer, SealOffer } from '../messaging/peer-messages.ts';
import type { OutcomeLog } from '../outcomes/outcome-log.ts';
import { LackingPieces, readSealFile, writeSealFile } from './last-seal.ts';
import { headOf, isInPresentEpoch, offerDigest, sealsIn } from './seal-proof.ts';
import { rootOf, type SealStore } from './seal-store.ts';

/** The shortest interval between two writes of NAME.offer.json, which preserves the kept seal. */
const SAVE_MS = 1_000;
/** The bytes of pieces that one tick reads for the file. Reading all at once can block the event loop for a second. */
const TICK_BYTES_MAX = 32_768;
/**
 * After reading pieces, the keeper pauses for this many times as long, up to `PAUSE_MS_MAX`. From a slow disk one step can
 * outlast a tick. Without the pause every turn of the event loop would then begin with such a step.
 */
const PAUSE_FACTOR = 4;
const PAUSE_MS_MAX = 5_000;
/**
 * How long writing the file waits for the signatures of a newer seal. They usually come at once, and
 * the newest seal is cheaper to save because it equals the store.
 */
const SIGNATURES_MS = 800;

export interface SealKeeperOptions {
  readonly node: Node;
  readonly order: OrderAccess;
  readonly machine: string;
  readonly messages: MachineMessages;
  readonly sealStore: SealStore;
  readonly log: OutcomeLog;
}

/** The notes (messages in the order) of one epoch in which members have confirmed their seals. */
interface Notes {
  readonly epoch: EpochMembers;
  /** By member name: the last ordered message (note) in which that member confirmed seals, and its index. */
  readonly last: Map<string, { readonly index: number; readonly seals: readonly unknown[] }>;
}

/**
 * Keeps the last seal that this member can prove, with its state, so that others can fetch it from this member alone.
 * The proof consists of f+1 cosignatures, which count only during their epoch, or of f+1 notes in the order, which
 * outlast it.
 *
 * `ApplyingPhase` calls `open` before its applier starts, `receive` for each note, `tick` regularly, and `close` after
 * the last commit. `Replica` calls `broadcastSealDigests` before an epoch ends. The file NAME.offer.json preserves the seal and its
 * proof across a restart.
 */
export class SealKeeper {
  readonly #options: SealKeeperOptions;
  #kept: ProvenOffer | undefined;
  #notes: Notes | undefined;
  /** The seal and the store's root as of the last write of NAME.offer.json. */
  #saved: { readonly kept: ProvenOffer; readonly store: string } | undefined;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  /**
   * Since when a newer seal than the kept one has been waiting for signatures. Each write of the
   * file resets it.
   */
  #unsignedSinceMs: number | undefined;
  /**
   * The pieces of the kept state that the store no longer has. Ticks collect them for the next write of
   * NAME.offer.json.
   */
  #collecting: { readonly kept: ProvenOffer; readonly lacking: LackingPieces } | undefined;
  #saving: Promise<void> | undefined;

  private constructor(options: SealKeeperOptions) {
    this.#options = options;
  }

  /**
   * Creates the keeper, and restores the saved seal from its file. Call it before the store changes.
   * A file that is damaged, or was written for another state of the store, is ignored.
   */
  static async open(options: SealKeeperOptions): Promise<SealKeeper> {
    const { node, machine, sealStore, log } = options;
    const { storage, platform } = node.ports;
    const keeper = new SealKeeper(options);
    const file =
      storage.files &&
      (await readSealFile<{ proven: ProvenOffer }>(
        storage.files,
        platform.sha256,
        fileOf(machine),
        sealStore.store,
      ));
    if (file === undefined || file.proven.offer.base !== log.base || file.proven.offer.size >= log.size)
      return keeper;
    sealStore.transfer.restore(rootOf(file.proven.offer), sealStore.store.view(), file.pieces);
    keeper.#kept = file.proven;
    keeper.#saved = { kept: file.proven, store: toHex(sealStore.store.root) };
    return keeper;
  }

  get kept(): ProvenOffer | undefined {
    return this.#kept?.offer.base === this.#options.log.base ? this.#kept : undefined;
  }

  get hasSeal(): boolean {
    return this.#held.length > 0;
  }

  /** The seals whose states this member can serve, the newest first. */
  get #held(): readonly SealOffer[] {
    const { offers } = this.#options.sealStore;
    const kept = this.kept?.offer;
    return kept === undefined || offers.includes(kept) ? offers : [...offers, kept];
  }

  /**
   * Whether other traffic has pushed the last seal into the older half of a log that drops messages. A new seal is then
   * needed, because a seal is useful only together with all later messages. Requests for seals alone never make a seal
   * stale.
   */
  get isStale(): boolean {
    const { node, order, log } = this.#options;
    const { first = 1, length, epoch } = order;
    if (first === 1 || epoch.record === undefined || node.ports.storage.files === undefined) return false;
    const index = this.#held[0]?.index ?? log.base ?? length;
    return length - index > 4 * epoch.names.length && 2 * index < first + length;
  }

  /**
   * Broadcasts the digests of this member's seals into the order. Call it before the epoch ends:
   * cosignatures expire with the epoch, but f+1 such messages remain a proof.
   */
  broadcastSealDigests(): void {
    const { node, order, messages } = this.#options;
    const seals = this.#held.map((offer) => offerDigest(node, offer));
    if (seals.length === 0 || order.epoch.record === undefined) return;
    // If the node refuses the broadcast, the messages of the other members may still suffice for a proof.
    order.say(messages.noteMessage(JSON.stringify({ seals }))).catch(() => undefined);
  }

  /** Records an ordered message (note) in which a member confirms its seals. Other notes are ignored. */
  receive(note: string, from: string, index: number, epoch: EpochMembers): void {
    const seals = sealsIn(note);
    if (seals.length === 0 || epoch.record === undefined || !epoch.names.includes(from)) return;
    if (this.#notes?.epoch.number !== epoch.number) {
      this.#keepNoted();
      this.#notes = { epoch, last: new Map() };
    }
    this.#notes.last.set(from, { index, seals });
  }

  tick(nowMs: number): void {
    this.#keepNoted();
    this.#keepSigned();
    if (this.#hasNewerSeal) {
      this.#unsignedSinceMs ??= nowMs;
      if (nowMs - this.#unsignedSinceMs < SIGNATURES_MS) return;
    }
    if (nowMs >= this.#pausedUntilMs) this.#save(TICK_BYTES_MAX);
  }

  /**
   * Writes NAME.offer.json, which preserves the kept seal. Call it after the last commit. Never
   * rejects.
   */
  async close(): Promise<void> {
    await this.#saving;
    this.#keepNoted();
    this.#keepSigned();
    this.#save();
    await this.#saving;
  }

  get #hasNewerSeal(): boolean {
    const { kept } = this;
    return kept !== undefined && this.#options.sealStore.offers.some(({ index }) => index > kept.offer.index);
  }

  #keepNoted(): void {
    const { node } = this.#options;
    if (this.#notes === undefined) return;
    const { epoch, last } = this.#notes;
    const { kept } = this;
    if (last.size <= epoch.f || (kept?.epoch ?? 0) > epoch.number) return;
    for (const offer of this.#held) {
      if (kept?.epoch === epoch.number && 'notes' in kept && offer.index <= kept.offer.index) return;
      const digest = offerDigest(node, offer);
      const notes = [...last.values()].flatMap(({ index, seals }) => (seals.includes(digest) ? [index] : []));
      if (notes.length <= epoch.f) continue;
      this.#keep({ offer, epoch: epoch.number, notes: notes.slice(0, epoch.f + 1) });
      return;
    }
  }

  #keepSigned(): void {
    const { node, order, sealStore, log } = this.#options;
    const { number: epoch, names, record } = order.epoch;
    const { kept } = this;
    // Do not replace a seal that members have confirmed with ordered messages (notes) in this epoch. They send those
    // when the epoch is ending, and notes remain a proof afterwards, whereas cosignatures do not.
    if (record === undefined || (kept?.epoch === epoch && 'notes' in kept)) return;
    for (const offer of sealStore.offers) {
      if (kept !== undefined && offer.index <= kept.offer.index) return;
      const head = isInPresentEpoch(node, offer.index) ? headOf(node, offer) : undefined;
      const signatures = (head ? log.vouchersOf(head) : []).map(
        ({ name, time, signature }) => [names.indexOf(name), time, toBase64(signature)] as const,
      );
      if (signatures.length === 0) continue;
      this.#keep({ offer, epoch, signatures });
      return;
    }
  }

  #keep(proven: ProvenOffer): void {
    this.#kept = proven;
    this.#options.sealStore.transfer.keep(rootOf(proven.offer));
  }

  /**
   * Collects up to `bytesMax` bytes of pieces, and writes the file once all pieces are collected. Starts over if the
   * kept seal has changed.
   */
  #save(bytesMax?: number): void {
    const { node, machine, sealStore } = this.#options;
    const { storage, platform, clock } = node.ports;
    const { kept } = this;
    if (kept === undefined || storage.files === undefined || this.#saving !== undefined) return;
    const { files } = storage;
    const store = toHex(sealStore.store.root);
    if (this.#saved?.kept === kept && this.#saved.store === store) return;
    if (this.#collecting?.kept !== kept) {
      const root = rootOf(kept.offer);
      const lacking = new LackingPieces(sealStore.store, root, (path) =>
        sealStore.transfer.piece(root, path),
      );
      this.#collecting = { kept, lacking };
    }
    const { lacking } = this.#collecting;
    const write = async (): Promise<void> => {
      const beganMs = clock.nowMs();
      if (!lacking.advance(bytesMax)) {
        this.#pause(Math.min(PAUSE_MS_MAX, PAUSE_FACTOR * (clock.nowMs() - beganMs)));
        return;
      }
      this.#collecting = undefined;
      this.#saved = { kept, store };
      this.#unsignedSinceMs = undefined;
      this.#pause(SAVE_MS);
      const { pieces } = lacking;
      const fields = { quorumcast: 'offer', version: 1, store, proven: kept, pieces };
      if (pieces !== undefined) await writeSealFile(files, platform.sha256, fileOf(machine), fields);
    };
    this.#saving = write()
      .catch(() => {
        // A failing disk is already reported by the commits of the state. This write is retried later.
        this.#saved = undefined;
        this.#collecting = undefined;
        this.#pause(SAVE_MS);
      })
      .then(() => {
        this.#saving = undefined;
      });
  }

  #pause(ms: number): void {
    this.#pausedUntilMs = this.#options.node.ports.clock.nowMs() + ms;
  }
}

function fileOf(machine: string): string {
  return `${machine}.offer.json`;
}
