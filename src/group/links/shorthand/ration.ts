/**
 * Bounds the work that a peer's shorthand causes. One byte can demand a hash, so the line is no bound. A record that makes its reader
 * rebuild a mark or a STATUS costs one unit, which the reader must have granted. A writer without units uses the longer forms, so
 * nothing waits for a grant.
 *
 * Invariant: only time and this member's deliveries earn a peer units. A new session does not.
 */

/** A correct peer names each delivered mark once, and adds its own marks and a STATUS for each tick. */
const PER_DELIVERY = 2;
const PER_SECOND = 32;
/** For how many rounds of the order a peer can save up, beside the units of one second. The format fixes that sum. */
const SAVED_ROUNDS = 6;

export interface RationContext {
  readonly nowMs: () => number;
  /** How many instances this process has delivered. */
  readonly deliveries: () => number;
}

/** The units of one link, in both directions. */
export class Ration {
  /** What the peer has granted in this session, and this member has not used. */
  own = 0;
  readonly #context: RationContext;
  readonly #n: number;
  readonly #savedMax: number;
  /** What the peer has earned and not used. It begins with the most that it can save. */
  #saved = Number.POSITIVE_INFINITY;
  /** The part of that which it has been granted in this session. */
  #granted = 0;
  /** What time and deliveries had earned at the last call of `grant`. */
  #earned = 0;

  constructor(context: RationContext, n: number) {
    this.#context = context;
    this.#n = n;
    this.#savedMax = SAVED_ROUNDS * n + PER_SECOND;
  }

  beginSession(): void {
    this.own = 0;
    this.#granted = 0;
  }

  /** Returns the further units of which the peer must now be told: 0, or at least those of a round. */
  grant(): number {
    const { nowMs, deliveries } = this.#context;
    const earned = (PER_SECOND * nowMs()) / 1_000 + PER_DELIVERY * deliveries();
    this.#saved = Math.min(this.#savedMax, this.#saved + earned - this.#earned);
    this.#earned = earned;
    const units = Math.floor(this.#saved) - this.#granted;
    if (units < this.#n) return 0;
    this.#granted += units;
    return units;
  }

  /** Takes the peer's grant. Returns false if no correct peer sends it: the engine's limits never see a flood of grants. */
  receive(units: number): boolean {
    this.own += units;
    return units >= this.#n && this.own <= this.#savedMax;
  }

  /** Charges the peer one unit. Returns false if it has none. */
  charge(): boolean {
    if (this.#granted === 0) return false;
    this.#granted -= 1;
    this.#saved -= 1;
    return true;
  }
}
