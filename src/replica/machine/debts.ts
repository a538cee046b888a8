// What a member's commands may cost the others: docs/protocols/machine.md, "Work is paid in bytes".

/** Each byte of a member's messages pays for so much work. The shortest command pays for about four writes. */
const WORK_PER_BYTE = 32;
/** A member that owes more is paused. That is about 32,000 writes. */
const DEBT_MAX = 8_388_608;

/** `Debts` as JSON, with members in the order of their names. Empty lists are left out. */
export interface SavedDebts {
  readonly debts?: readonly (readonly [string, number])[];
  readonly paused?: readonly string[];
}

/** The work of each member's commands that the bytes of its messages have not paid for. Nobody can pay ahead. */
export class Debts {
  readonly #debts: Map<string, number>;
  /** Their commands are put off until they resume, so that none overtakes an earlier one. */
  readonly #paused: Set<string>;

  constructor(saved?: SavedDebts) {
    this.#debts = new Map(saved?.debts);
    this.#paused = new Set(saved?.paused);
  }

  save(): SavedDebts {
    const debts = [...this.#debts].sort(([a], [b]) => (a < b ? -1 : 1));
    return {
      ...(debts.length > 0 && { debts }),
      ...(this.#paused.size > 0 && { paused: [...this.#paused].sort() }),
    };
  }

  /** Whether the next command of this member runs. Pauses a member that owes too much. */
  admits(member: string): boolean {
    if ((this.#debts.get(member) ?? 0) > DEBT_MAX) this.#paused.add(member);
    return !this.#paused.has(member);
  }

  isPaused(member: string): boolean {
    return this.#paused.has(member);
  }

  /** The bytes that would pay all that this member owes. */
  bytesOwed(member: string): number {
    return Math.ceil((this.#debts.get(member) ?? 0) / WORK_PER_BYTE);
  }

  charge(member: string, work: number, bytes: number): void {
    const debt = (this.#debts.get(member) ?? 0) + work - bytes * WORK_PER_BYTE;
    if (debt > 0) this.#debts.set(member, debt);
    else this.#debts.delete(member);
  }

  /** Ends a pause, unless the member owes too much even after these bytes. */
  resume(member: string, bytes: number): void {
    this.charge(member, 0, bytes);
    this.#paused.delete(member);
    this.admits(member);
  }

  /** Cancels all debts, unless together they are at least `sum`. */
  forgive(sum = Number.POSITIVE_INFINITY): void {
    if ([...this.#debts.values()].reduce((a, b) => a + b, 0) < sum) this.#debts.clear();
  }

  /** Forgets those that are no members any more. */
  keepOnly(members: readonly string[]): void {
    for (const member of this.#paused) if (!members.includes(member)) this.#paused.delete(member);
  }
}
