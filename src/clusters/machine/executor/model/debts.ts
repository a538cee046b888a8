// Limits the work that one member's commands can cause the others. See src/clusters/machine/executor/README.md#work-is-paid-in-bytes.
import { SEAL_NUMBERS } from './messages.ts';
import type { EpochMembers } from './steps.ts';

/**
 * The execution cost (work) that a member may cause for each byte that it sends. The shortest command pays for about
 * four writes.
 */
const WORK_PER_BYTE = 32;
/**
 * A member's commands are skipped once their unpaid execution cost exceeds this. The limit equals about 32,000 writes.
 */
const DEBT_MAX = 8_388_608;
/**
 * Between two renewals, only this many bytes of a member's messages count
 * as payment for work. That is about 30,000 transfers in a typical ledger.
 */
const PAYING_BYTES_MAX = 2_097_152;
/**
 * The work charged for verifying a client's signature, under revisions with renewals (see `Debts`). The bytes of the
 * command can pay for it.
 */
const SIGNATURE_WORK = 1_024;
/**
 * The fuel of each call that is not added to its `readWork`. A typical ledger transfer uses less.
 */
export const FREE_FUEL = 16_384;
/**
 * How many units of fuel count as one unit of work. Both amounts take about the
 * same time.
 */
export const FUEL_PER_WORK = 8;
/** The account that is charged for calls of `onWake`. No member has this name. */
export const DEADLINES_ACCOUNT = '';

/** What a call of the rules has used. */
export interface Usage {
  readonly work: number;
  readonly readWork: number;
  /** The metered computation of the call; undefined unless it ran agreed rules in the sandbox. */
  readonly fuel?: number | undefined;
  readonly isSigned?: boolean;
}

/** `Debts` as JSON, with members in the order of their names. Empty lists and a renewal number of 0 are left out. */
export interface SavedDebts {
  readonly debts?: readonly (readonly [string, number])[];
  readonly paused?: readonly string[];
  readonly paidBytes?: readonly (readonly [string, number])[];
  readonly renewal?: number;
  readonly renewing?: readonly string[];
}

/**
 * Tracks each member's debt: the work of its commands that the bytes of its messages have not paid for.
 *
 * `Machine` calls `admits` before each command and `charge` after it. A debt is never negative, so no member can pay in
 * advance. Debts are part of the replicated state, so all members pause a member at the same command.
 *
 * With renewals, bytes pay only for a limited amount, and never for fuel. Instead f+1 members cancel all
 * debts by asking for a *renewal*. A correct member asks only after it has applied the previous renewal, so a faulty
 * member cannot queue up more than one allowance of work, however much it sends.
 */
export class Debts {
  readonly #hasRenewals: () => boolean;
  readonly #debts: Map<string, number>;
  /** The members whose commands are skipped until they send `resume`, so that no command overtakes an earlier one. */
  readonly #paused: Set<string>;
  /**
   * The bytes of each member's commands since the members last renewed their work allowances, up to `PAYING_BYTES_MAX`.
   */
  readonly #paidBytes: Map<string, number>;
  /** The members that have asked for the next renewal of the work allowances, which cancels all debts. */
  readonly #renewing: Set<string>;
  #renewal: number;

  constructor(hasRenewals: () => boolean, saved?: SavedDebts) {
    this.#hasRenewals = hasRenewals;
    this.#debts = new Map(saved?.debts);
    this.#paused = new Set(saved?.paused);
    this.#paidBytes = new Map(saved?.paidBytes);
    this.#renewing = new Set(saved?.renewing);
    this.#renewal = saved?.renewal ?? 0;
  }

  save(): SavedDebts {
    return {
      ...(this.#debts.size > 0 && { debts: byName(this.#debts) }),
      ...(this.#paused.size > 0 && { paused: [...this.#paused].sort() }),
      ...(this.#paidBytes.size > 0 && { paidBytes: byName(this.#paidBytes) }),
      ...(this.#renewal > 0 && { renewal: this.#renewal }),
      ...(this.#renewing.size > 0 && { renewing: [...this.#renewing].sort() }),
    };
  }

  /** Returns whether this member's next command may run. Pauses the member if it owes too much. */
  admits(member: string): boolean {
    if (this.owesTooMuch(member)) this.#paused.add(member);
    return !this.#paused.has(member);
  }

  owesTooMuch(account: string): boolean {
    return (this.#debts.get(account) ?? 0) > DEBT_MAX;
  }

  /** Pauses a member, whatever its debt: its commands are skipped until it sends `resume`. */
  pause(member: string): void {
    this.#paused.add(member);
  }

  isPaused(member: string): boolean {
    return this.#paused.has(member);
  }

  /**
   * Returns how many padding bytes the member's `resume` message needs to pay off its work debt. Returns undefined if
   * the member must wait for a renewal, in which f+1 members cancel all debts.
   */
  bytesToResume(member: string): number | undefined {
    if (this.#hasRenewals()) return this.owesTooMuch(member) ? undefined : 0;
    return Math.ceil((this.#debts.get(member) ?? 0) / WORK_PER_BYTE);
  }

  /**
   * Charges an account for a call of the rules. `bytes` is the call's share of its message, which counts as payment.
   */
  charge(account: string, { work, readWork, fuel, isSigned }: Usage, bytes: number): void {
    if (!this.#hasRenewals()) {
      this.#add(account, work + readWork - bytes * WORK_PER_BYTE);
      return;
    }
    const paidBefore = this.#paidBytes.get(account) ?? 0;
    const paying = Math.min(bytes, PAYING_BYTES_MAX - paidBefore);
    if (paying > 0) this.#paidBytes.set(account, paidBefore + paying);
    const metered = fuel === undefined ? 0 : readWork + Math.ceil(Math.min(fuel, FREE_FUEL) / FUEL_PER_WORK);
    const payable = work + (fuel === undefined ? readWork : 0) + (isSigned === true ? SIGNATURE_WORK : 0);
    this.#add(account, metered + Math.max(0, payable - paying * WORK_PER_BYTE));
  }

  #add(account: string, work: number): void {
    const debt = (this.#debts.get(account) ?? 0) + work;
    if (debt > 0) this.#debts.set(account, debt);
    else this.#debts.delete(account);
  }

  /**
   * Lets a paused member's commands run again, unless it still owes too much work. If allowances are not renewed by
   * vote, the `bytes` of its `resume` message first reduce its debt.
   */
  resume(member: string, bytes: number): void {
    if (!this.#hasRenewals()) this.#add(member, -bytes * WORK_PER_BYTE);
    this.#paused.delete(member);
    this.admits(member);
  }

  /**
   * Returns the number of the renewal that this member should request; undefined if none is
   * due. Members ask when half of an allowance is used, so that steady load is never paused. A member asks again if a
   * new epoch has lowered f so that the earlier requests suffice, because only an arriving request triggers a renewal.
   */
  renewalDue(member: string, epoch: EpochMembers): number | undefined {
    if (!this.#hasRenewals() || (this.#renewing.has(member) && !this.#hasEnoughRequests(epoch)))
      return undefined;
    const isDue =
      [...this.#debts.values()].some((debt) => debt > DEBT_MAX / 2) ||
      [...this.#paidBytes.values()].some((bytes) => bytes > PAYING_BYTES_MAX / 2);
    return isDue ? this.#renewal : undefined;
  }

  /** Records a request for a renewal. Returns true if f+1 members of this epoch have now asked, which cancels all debts. */
  renew(member: string, renewal: number, epoch: EpochMembers): boolean {
    if (!this.#hasRenewals() || renewal !== this.#renewal) return false;
    this.#renewing.add(member);
    if (!this.#hasEnoughRequests(epoch)) return false;
    this.#renewal = (renewal + 1) % SEAL_NUMBERS;
    this.#renewing.clear();
    this.forgive();
    return true;
  }

  #hasEnoughRequests({ f, names }: EpochMembers): boolean {
    return names.filter((name) => this.#renewing.has(name)).length > f;
  }

  /** Cancels all debts, and resets each member's allowance of paying bytes. */
  forgive(): void {
    this.#debts.clear();
    this.#paidBytes.clear();
  }

  /** Cancels all debts if their total is less than `sum`. */
  forgiveBelow(sum: number): void {
    if ([...this.#debts.values()].reduce((a, b) => a + b, 0) < sum) this.#debts.clear();
  }

  /** Resets the fields that differ between members that started to read the order at different indexes. */
  rebase(): void {
    this.forgive();
    this.#renewing.clear();
    this.#renewal = 0;
  }

  /** Removes everyone who is not in `members` from the set of members whose commands are skipped. */
  keepOnly(members: readonly string[]): void {
    for (const member of this.#paused) if (!members.includes(member)) this.#paused.delete(member);
  }
}

function byName(map: ReadonlyMap<string, number>): [string, number][] {
  return [...map].sort(([a], [b]) => (a < b ? -1 : 1));
}
