// Decides which client commands a member broadcasts first, so that expensive commands cannot crowd out the others.
// "Work" is a command's cost, roughly in bytes written. None of these numbers affects an outcome. See
// src/clusters/machine/executor/README.md#clients-take-turns.

/** A command counts as cheap up to this cost: about 130,000 units of fuel, or 50 writes. */
const CHEAP_WORK = 16_384;
/** The limit on the total expected work of the expensive client commands that are in flight. */
const IN_FLIGHT_WORK_MAX = 2_097_152;
/** The half-life of a caller's recorded work. */
const HALF_LIFE_MS = 10_000;

/** On whose behalf a member relays a command. */
export interface Caller {
  /** The client's key. The commands of one key keep their order. */
  readonly key: string;
  /**
   * The network address that the command came from. Client keys cost nothing to make, so all keys of one address share
   * one quota.
   */
  readonly address: string;
  /** Called with the work of the command, if expensive commands were waiting for their turn while it ran. */
  readonly onContendedWork?: ((work: number) => void) | undefined;
}

/** A command or a `sync`. The member's own calls have no caller. */
export interface SharedCall {
  readonly caller: Caller | undefined;
}

interface Account {
  /** The recent work of expensive commands. */
  used: number;
  /** What the next command is expected to cost. */
  expected: number;
}

/** The member's own calls count as one key at one address. */
const OWN: Caller = { key: '', address: '' };

/**
 * Shares a member's turns in the order among its callers, by the work that their commands have caused.
 *
 * `PendingCalls` calls `select` to choose which held calls to send, `returned` when a call is no longer in flight, and
 * `charge` with the work that the call caused. While all commands are cheap, `select` returns the calls unchanged.
 */
export class FairShares<Call extends SharedCall> {
  readonly #nowMs: () => number;
  /** Only callers with recent expensive commands have an account. */
  readonly #keys = new Map<string, Account>();
  readonly #addresses = new Map<string, Account>();
  /** The expensive commands of clients that are in flight, with their expected work. */
  readonly #inFlight = new Map<Call, number>();
  #halvedMs: number;
  #isContended = false;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#halvedMs = nowMs();
  }

  /** Returns up to `countMax` calls to send now. The callers that have used least come first. */
  select(calls: readonly Call[], countMax: number): Call[] {
    this.#age();
    this.#isContended = false;
    if (this.#addresses.size === 0) return calls.slice(0, countMax);
    const byKey = this.#inTurns(calls, this.#keys, 'key');
    const selected: Call[] = [];
    let work = [...this.#inFlight.values()].reduce((sum, one) => sum + one, 0);
    for (const call of this.#inTurns(byKey, this.#addresses, 'address')) {
      if (selected.length >= countMax) break;
      const expected = call.caller === undefined ? 0 : this.#expected(call.caller);
      if (expected > CHEAP_WORK) {
        // Once an expensive command does not fit, no later expensive one may overtake it. Otherwise the most expensive
        // commands could starve.
        this.#isContended ||= work > 0 && work + expected > IN_FLIGHT_WORK_MAX;
        if (this.#isContended) continue;
        work += expected;
        this.#inFlight.set(call, expected);
      }
      selected.push(call);
    }
    return selected;
  }

  /** Notes that a call is no longer in flight: it was answered, put off or given up. */
  returned(call: Call): void {
    this.#inFlight.delete(call);
  }

  charge({ caller = OWN }: Call, work: number): void {
    if (work <= CHEAP_WORK && this.#addresses.size === 0) return;
    this.#age();
    // Cheap commands are charged only if their address has sent expensive ones, so that its cheap and its expensive
    // client keys can be told apart.
    if (work <= CHEAP_WORK && !this.#addresses.has(caller.address)) return;
    addWork(this.#keys, caller.key, work);
    addWork(this.#addresses, caller.address, work);
    if (this.#isContended && work > CHEAP_WORK) caller.onContendedWork?.(work);
  }

  /** The expected work of this caller's next command. An unknown client key gets the estimate of its address. */
  #expected({ key, address }: Caller): number {
    return (this.#keys.get(key) ?? this.#addresses.get(address))?.expected ?? 0;
  }

  /**
   * Orders calls fairly: by the work that their client key or address will have used before each call, lowest first.
   * The sort is stable.
   */
  #inTurns(calls: readonly Call[], accounts: Map<string, Account>, field: 'key' | 'address'): Call[] {
    const used = new Map<string, number>();
    const starts = calls.map((call) => {
      const { caller = OWN } = call;
      const name = caller[field];
      const start = used.get(name) ?? accounts.get(name)?.used ?? 0;
      used.set(name, start + this.#expected(caller));
      return { call, start };
    });
    return starts.sort((a, b) => a.start - b.start).map(({ call }) => call);
  }

  #age(): void {
    const halvings = Math.floor((this.#nowMs() - this.#halvedMs) / HALF_LIFE_MS);
    if (halvings < 1) return;
    this.#halvedMs += halvings * HALF_LIFE_MS;
    for (const accounts of [this.#keys, this.#addresses])
      for (const [name, account] of accounts) {
        account.used /= 2 ** halvings;
        if (account.used <= CHEAP_WORK) accounts.delete(name);
      }
  }
}

/**
 * Charges work to an account. The expected cost falls by at most half with each command, so that cheap commands cannot
 * hide expensive ones.
 */
function addWork(accounts: Map<string, Account>, name: string, work: number): void {
  const { used = 0, expected = 0 } = accounts.get(name) ?? {};
  accounts.set(name, {
    used: work > CHEAP_WORK ? used + work : used,
    expected: Math.max(work, expected / 2),
  });
}
