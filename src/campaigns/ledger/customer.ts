import type { Prng } from '../../base/prng.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import { Refusal } from '../../clusters/machine/executor/model/refusal.ts';
import type { ClusterNode } from '../../clusters/member/epochs/internals.ts';
import type { AnyMachine } from '../../clusters/member/replicate.ts';
import { pause } from '../../node/clock.ts';
import { verifyOutcome } from '../../proof/portable.ts';
import { verifyValue } from '../../proof/trie/proven-value.ts';
import type { MachineTrust } from '../../proof/verify-outcome.ts';
import type { ServerProcess } from '../server.ts';
import type { Auditor } from './auditor.ts';
import { type Books, entriesOf, type Paid, type Payment } from './rules.ts';

/** The minimum number of payments. A customer continues beyond that for as long as faults are injected. */
const PAYMENTS_MIN = 4;
/** Padding for payments, so that logs span several files. */
export const MEMO = 'x'.repeat(6_000);
const PAUSE_MS_MAX = 900;
const RETRY_MS = 200;
/** The errors with which a call may legitimately fail. Disk errors and divergence are checked where they arise. */
const EXPECTED: readonly unknown[] = [
  'ERR_ABORTED',
  'ERR_CLOSED',
  'ERR_DIVERGED',
  'ERR_NOT_READY',
  'ERR_RETENTION',
  'ERR_STORAGE_FAILED',
  'other-version',
];

export interface CustomerOptions {
  readonly name: string;
  readonly accounts: readonly string[];
  readonly prng: Prng;
  /** Whether faults have ended. */
  readonly isOver: () => boolean;
  readonly auditor: Auditor;
  /** The cluster files that a verifier of receipts may trust: those of the epochs that keep a record. */
  readonly trusted: () => readonly string[];
}

/** One process of a member, with its machine. */
export interface Session {
  readonly process: ServerProcess;
  readonly node: ClusterNode;
  readonly ledger: AnyMachine;
  /** The calls that have not settled. */
  readonly calls: Set<{ readonly what: string }>;
}

/**
 * The application of a correct member. It remembers, outside the cluster, the results that it received across all
 * restarts.
 */
export class Customer {
  readonly #options: CustomerOptions;
  #answered = 0;
  #tips = 0;
  #confirmedIndex = 0;
  #isDone = false;

  constructor(options: CustomerOptions) {
    this.#options = options;
  }

  /** Whether this customer has made its last payment and received all results. */
  get isDone(): boolean {
    return this.#isDone;
  }

  /**
   * Makes payments until it is done or the machine stops. An unanswered payment is retried with the same idempotency
   * key, also after a restart.
   */
  async run(session: Session): Promise<void> {
    const { process, ledger } = session;
    const { name, prng, auditor } = this.#options;
    if (ledger.index < this.#confirmedIndex)
      auditor.report(
        `restart: ${name} starts at index ${ledger.index}, and had confirmed ${this.#confirmedIndex}`,
      );
    this.#read(session, this.#confirmedIndex);
    while (!this.#isDone && process.isAlive() && !['closed', 'stopped'].includes(ledger.status().state)) {
      if (prng.chance(1, 3)) void this.#tip(session);
      if (prng.chance(1, 6)) void this.sync(session);
      if (prng.chance(1, 12)) void this.prove(session);
      const isAnswered = await this.#pay(session);
      if (isAnswered) this.#answered += 1;
      this.#isDone = isAnswered && this.#answered >= PAYMENTS_MIN && this.#options.isOver();
      await pause(process.clock, isAnswered ? prng.below(PAUSE_MS_MAX) : RETRY_MS);
    }
  }

  /**
   * Calls `sync`, and checks that the local state then contains every payment that any member had confirmed before.
   * Returns whether the call succeeded.
   */
  sync(session: Session): Promise<boolean> {
    const { confirmedIndex } = this.#options.auditor;
    return this.#call(session, 'sync', session.ledger.sync(), () => this.#read(session, confirmedIndex));
  }

  /**
   * Requests and verifies a Merkle proof of this customer's last payment, or of the absence of a payment. Does nothing
   * if the cluster or the rules do not support proofs.
   */
  async prove(session: Session): Promise<boolean> {
    const { node, ledger } = session;
    if (node.status().record === undefined || ledger.status().form !== 'keys') return true;
    const { name, prng, auditor } = this.#options;
    const isPresent = this.#answered > 0 && prng.chance(2, 3);
    const key = ['paid', `${name}/${isPresent ? `payment-${this.#answered - 1}` : 'none'}`];
    return this.#call(session, 'prove', ledger.prove(key), (proven) => {
      if ((proven.value !== undefined) !== isPresent)
        auditor.report(`proofs: ${name} proves ${JSON.stringify(proven.value)} for ${key[1]}`);
      this.#verify('proof', (trust) => verifyValue(proven, trust));
    });
  }

  #pay(session: Session): Promise<boolean> {
    const { node, ledger } = session;
    const id = `payment-${this.#answered}`;
    const payment = this.#payment(id, 1 + ((this.#answered * 37) % 60), MEMO);
    const options = { idempotencyKey: id };
    if (node.status().record === undefined || this.#options.prng.chance(3, 4))
      return this.#call(session, 'submit', ledger.submit(payment, options), (paid) =>
        this.#confirm(id, paid),
      );
    const receipted = ledger.submitWithReceipt(payment, options).then((answer) => {
      if (answer.refused !== undefined) throw new Refusal(answer.refused);
      return answer;
    });
    return this.#call(session, 'submitWithReceipt', receipted, ({ receipt, result }) => {
      this.#confirm(id, result);
      this.#verify('receipt', (trust) => verifyOutcome(receipt, { ...trust, command: payment, result }));
    });
  }

  /**
   * Sends a tip: a payment without an idempotency key that is never retried, so that a `definite` error can be checked
   * against the final state.
   */
  async #tip(session: Session): Promise<void> {
    const { name, prng, auditor } = this.#options;
    const id = `tip-${this.#tips++}`;
    const amount = prng.below(4);
    const patience = new AbortController();
    if (prng.chance(1, 2)) session.process.clock.after(prng.below(400), () => patience.abort(), false);
    const submitted = session.ledger.submit(this.#payment(id, amount, ''), { signal: patience.signal });
    const judged = submitted.catch((error: unknown) => {
      const isDefinite = (error instanceof QuorumcastError || error instanceof Refusal) && error.definite;
      if (isDefinite && session.process.isAlive()) {
        auditor.note('definite rejection');
        auditor.denied(`${name}/${id}`, error.code);
      }
      if (amount > 0 || !(error instanceof Refusal)) throw error;
    });
    await this.#call(session, 'submit', judged, (paid) => paid !== undefined && this.#confirm(id, paid));
  }

  #payment(id: string, amount: number, memo: string): Payment {
    const { accounts } = this.#options;
    return { to: accounts[amount % accounts.length] ?? '', id, amount, memo };
  }

  #confirm(id: string, result: unknown): void {
    const paid = result as Paid;
    this.#confirmedIndex = Math.max(this.#confirmedIndex, paid.index);
    this.#options.auditor.confirmed(`${this.#options.name}/${id}`, paid);
  }

  /** Makes a call, and returns whether it succeeded. Results that arrive after the process has ended are ignored. */
  async #call<Value>(
    { process, calls, ledger }: Session,
    what: string,
    call: Promise<Value>,
    take: (value: Value) => unknown,
  ): Promise<boolean> {
    const { name, auditor } = this.#options;
    const entry = { what };
    calls.add(entry);
    try {
      const value = await call;
      if (process.isAlive()) take(value);
      return process.isAlive();
    } catch (error) {
      const code = error instanceof QuorumcastError || error instanceof Refusal ? error.code : undefined;
      if (!process.isAlive()) return false;
      auditor.note(`${what}: ${code}`);
      // The error that stopped the machine is checked separately.
      if (!EXPECTED.includes(code) && code !== (ledger.failed?.code ?? ''))
        auditor.report(`calls: ${what} at ${name} fails with ${code}: ${reasonOf(error)}`);
      return false;
    } finally {
      calls.delete(entry);
    }
  }

  #read({ ledger }: Session, indexMin: number): void {
    const { name, accounts, auditor } = this.#options;
    const books = booksOf(ledger);
    if (books !== undefined) auditor.judge(name, books, accounts.length, indexMin);
  }

  /** Checks that an outside verifier accepts a proof with the cluster file of some epoch. */
  #verify(what: 'receipt' | 'proof', verify: (trust: MachineTrust) => unknown): void {
    const { name, auditor, trusted } = this.#options;
    const reasons = [];
    for (const cluster of trusted()) {
      try {
        verify({ cluster, machine: 'state' });
        auditor.note(`${what} verified`);
        return;
      } catch (error) {
        reasons.push(reasonOf(error));
      }
    }
    auditor.report(`proofs: a ${what} of ${name} is refused: ${reasons.join('; ')}`);
  }
}

/**
 * Reads the whole state, whether the rules keep it as an object or as keys; undefined while the machine is not ready.
 */
export function booksOf(ledger: AnyMachine): Books | undefined {
  const { form, ready } = ledger.status();
  if (!ready) return undefined;
  if (form === 'object') return ledger.state as Books;
  const books = {};
  const { put } = entriesOf(books);
  for (const { key, value } of ledger.list()) put(key, value);
  return books;
}
