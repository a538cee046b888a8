/** Work stays unsealed for so long before this member asks for a seal, unless somebody waits for one. */
const UNSEALED_MS = 1_000;
/** While work goes on, each so many bytes of it add a millisecond: the more writes a seal has, the less each of them costs. */
const WORK_BYTES_PER_MS = 100;
export const UNSEALED_MS_MAX = 20_000;
/** Members find out that their plain objects differ only at a seal. */
const PLAIN_UNSEALED_MS_MAX = 8_000;
/**
 * Seals that line up stop all applying, so none is asked for while one is being committed. After this time the disk hangs, and
 * applying should stop.
 */
const COMMIT_MS_MAX = 60_000;
/** The least time between two asks. */
const GAP_MS = 200;
/** Each so many bytes that a seal has to look at add a millisecond to it. */
const COST_BYTES_PER_MS = 2_000;
/** The pause between the seals that one peer can demand doubles up to this, and is forgotten after twice as long. */
const DEMAND_PAUSE_MS_MAX = 60_000;

/** What the machine says about its next seal. */
export interface Unsealed {
  readonly workBytes: number;
  readonly costBytes: number;
  readonly isPlain: boolean;
  readonly isSealing: boolean;
  /** Whether this member's ask is among those that count for it. */
  readonly hasAsked: boolean;
}

/**
 * Decides when this member asks for a seal. Asks are no work, and a member asks once for each seal, so an idle cluster falls
 * silent. One member cannot make it ask often.
 */
export class SealPacer {
  readonly #demands = new Map<string, { readonly atMs: number; readonly pauseMs: number }>();
  /** Since when there is unsealed work, how much it was at the last look, and since when. */
  #work: { readonly sinceMs: number; readonly bytes: number; readonly grewMs: number } | undefined;
  #sealingSinceMs: number | undefined;
  #askedMs = Number.NEGATIVE_INFINITY;
  #isWanted = false;
  #isEchoDue = false;

  /** Whether it will ask soon because somebody waits. */
  get isUrgent(): boolean {
    return this.#isWanted || this.#isEchoDue;
  }

  /** A caller at this member waits for a seal. */
  want(): void {
    this.#isWanted = true;
  }

  /** A peer needs a seal, even if nothing has changed since the last one. */
  demand(peer: string, nowMs: number): void {
    const last = this.#demands.get(peer);
    if (last !== undefined && nowMs - last.atMs < last.pauseMs) return;
    const isForgotten = last === undefined || nowMs - last.atMs > 2 * DEMAND_PAUSE_MS_MAX;
    const pauseMs = isForgotten ? GAP_MS : Math.min(DEMAND_PAUSE_MS_MAX, 2 * last.pauseMs);
    this.#demands.set(peer, { atMs: nowMs, pauseMs });
    this.#isWanted = true;
  }

  /** Another member has asked. This one joins it if there is work to seal. */
  peerAsked(): void {
    this.#isEchoDue = true;
  }

  sealed(): void {
    this.#work = undefined;
    this.#isWanted = false;
    this.#isEchoDue = false;
  }

  /** Returns whether to ask now, and then counts that as done. */
  isDue({ workBytes, costBytes, isPlain, isSealing, hasAsked }: Unsealed, nowMs: number): boolean {
    this.#sealingSinceMs = isSealing ? (this.#sealingSinceMs ?? nowMs) : undefined;
    if (isSealing && nowMs - (this.#sealingSinceMs ?? nowMs) < COMMIT_MS_MAX) return false;
    const hasWork = workBytes > 0;
    if (!hasWork || hasAsked) this.#isEchoDue = false;
    if (hasAsked) this.#isWanted = false;
    const isOld = hasWork && this.#isOld(workBytes, isPlain, nowMs);
    if (hasAsked || !(isOld || this.isUrgent)) return false;
    if (nowMs - this.#askedMs < GAP_MS + costBytes / COST_BYTES_PER_MS) return false;
    this.#askedMs = nowMs;
    return true;
  }

  #isOld(bytes: number, isPlain: boolean, nowMs: number): boolean {
    if (this.#work?.bytes !== bytes)
      this.#work = { sinceMs: this.#work?.sinceMs ?? nowMs, bytes, grewMs: nowMs };
    const { sinceMs, grewMs } = this.#work;
    const unsealedMs = Math.min(
      isPlain ? PLAIN_UNSEALED_MS_MAX : UNSEALED_MS_MAX,
      UNSEALED_MS + Math.floor(bytes / WORK_BYTES_PER_MS),
    );
    return nowMs - sinceMs >= unsealedMs || nowMs - grewMs >= UNSEALED_MS;
  }
}
