/**
 * How long applied commands wait before this member requests a seal, unless somebody is waiting for
 * one.
 */
const UNSEALED_MS = 1_000;
/**
 * While commands keep arriving, a seal that nobody waits for is delayed by at least this long. The seal requests take
 * two rounds of the order, and a command that arrives during such a round must wait for its end.
 */
const BUSY_UNSEALED_MS = 5_000;
/**
 * While commands keep arriving, the seal is delayed by one millisecond for every this many bytes of unsealed work,
 * because larger seals cost less per write.
 */
const WORK_BYTES_PER_MS = 100;
export const UNSEALED_MS_MAX = 20_000;
/**
 * The longest delay of a seal for a plain-object state. It is lower than `UNSEALED_MS_MAX`, because a divergence of
 * such states is detected only at a seal.
 */
const PLAIN_UNSEALED_MS_MAX = 8_000;
/**
 * No seal is requested while another is being committed, because queued seals stop the machine from
 * applying commands. A commit that takes longer than this means that the disk hangs. Requests then resume, so that
 * applying does stop.
 */
const COMMIT_MS_MAX = 60_000;
/** The minimum time between two seal requests. */
const GAP_MS = 200;
/** `GAP_MS` grows by one millisecond for every this many bytes that a seal must process. */
const COST_BYTES_PER_MS = 2_000;
/**
 * The pause between the seals that one peer can demand doubles up to this limit. It is reset once the peer has demanded
 * none for twice as long.
 */
const DEMAND_PAUSE_MS_MAX = 60_000;

/** The work applied since the last seal, and whether the next seal is requested or under way. */
export interface Unsealed {
  readonly workBytes: number;
  readonly costBytes: number;
  readonly isPlain: boolean;
  /** Whether a reader such as the PostgreSQL sink follows the state's changes, which it gets at each seal. */
  readonly hasFeed: boolean;
  readonly isSealing: boolean;
  /** Whether the machine has already counted this member's request for the next seal. */
  readonly hasAsked: boolean;
}

/**
 * Decides when this member broadcasts an ask, which is its request for a seal. `want`, `demand`, `peerAsked` and
 * `sealed` report events, and `ControlScheduler` polls `isDue`.
 *
 * Asks do not count as work, and a member asks once for each seal, so an idle cluster sends none. No single peer can
 * make this member ask often.
 */
export class SealPacer {
  readonly #demands = new Map<string, { readonly atMs: number; readonly pauseMs: number }>();
  /**
   * The work since the last seal: when it began, its size at the last check, and when that size last
   * changed.
   */
  #work: { readonly sinceMs: number; readonly bytes: number; readonly grewMs: number } | undefined;
  #sealingSinceMs: number | undefined;
  #askedMs = Number.NEGATIVE_INFINITY;
  #isWanted = false;
  #isEchoDue = false;

  /** True if a seal request is due soon because a caller or a peer is waiting. */
  get isUrgent(): boolean {
    return this.#isWanted || this.#isEchoDue;
  }

  /** Records that a caller at this member is waiting for a seal. */
  want(): void {
    this.#isWanted = true;
  }

  /**
   * Records that a peer needs a new seal, even if nothing has changed. Rate-limited for each peer.
   */
  demand(peer: string, nowMs: number): void {
    const last = this.#demands.get(peer);
    if (last !== undefined && nowMs - last.atMs < last.pauseMs) return;
    const isForgotten = last === undefined || nowMs - last.atMs > 2 * DEMAND_PAUSE_MS_MAX;
    const pauseMs = isForgotten ? GAP_MS : Math.min(DEMAND_PAUSE_MS_MAX, 2 * last.pauseMs);
    this.#demands.set(peer, { atMs: nowMs, pauseMs });
    this.#isWanted = true;
  }

  /** Records that another member has asked for a seal. This member then asks too, if there is unsealed work. */
  peerAsked(): void {
    this.#isEchoDue = true;
  }

  sealed(): void {
    this.#work = undefined;
    this.#isWanted = false;
    this.#isEchoDue = false;
  }

  /**
   * Returns whether to request a seal now. If it returns true, the caller must broadcast the
   * request.
   */
  isDue(unsealed: Unsealed, nowMs: number): boolean {
    const { workBytes, costBytes, isSealing, hasAsked } = unsealed;
    this.#sealingSinceMs = isSealing ? (this.#sealingSinceMs ?? nowMs) : undefined;
    if (isSealing && nowMs - (this.#sealingSinceMs ?? nowMs) < COMMIT_MS_MAX) return false;
    const hasWork = workBytes > 0;
    if (!hasWork || hasAsked) this.#isEchoDue = false;
    if (hasAsked) this.#isWanted = false;
    const isOld = hasWork && this.#isOld(unsealed, nowMs);
    if (hasAsked || !(isOld || this.isUrgent)) return false;
    if (nowMs - this.#askedMs < GAP_MS + costBytes / COST_BYTES_PER_MS) return false;
    this.#askedMs = nowMs;
    return true;
  }

  #isOld({ workBytes: bytes, isPlain, hasFeed }: Unsealed, nowMs: number): boolean {
    if (this.#work?.bytes !== bytes)
      this.#work = { sinceMs: this.#work?.sinceMs ?? nowMs, bytes, grewMs: nowMs };
    const { sinceMs, grewMs } = this.#work;
    const unsealedMs = Math.min(
      isPlain ? PLAIN_UNSEALED_MS_MAX : UNSEALED_MS_MAX,
      Math.max(
        isPlain || hasFeed ? 0 : BUSY_UNSEALED_MS,
        UNSEALED_MS + Math.floor(bytes / WORK_BYTES_PER_MS),
      ),
    );
    return nowMs - sinceMs >= unsealedMs || nowMs - grewMs >= UNSEALED_MS;
  }
}
