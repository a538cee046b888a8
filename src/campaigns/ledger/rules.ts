// The rules of the test ledger, in two versions, and with the state as one object or as keys and values.

import { SEAL_WORK } from '../../clusters/machine/executor/machine.ts';
import { Refusal } from '../../clusters/machine/executor/model/refusal.ts';
import type {
  CommandContext,
  RulesVersion,
  StateMachine,
  Transaction,
  TransactRules,
  VersionedRules,
} from '../../clusters/machine/executor/rules/rules.ts';
import type { Key } from '../../proof/trie/key.ts';
import type { LedgerPlan } from './plan.ts';

export const BALANCE = 100;
export const TICK_MS = 1_000;
/** The rules' `onTick` writes only before this agreed time, so that the state eventually stops changing. */
export const TICKS_WRITE_MS = 6_000;
export const FINGERPRINT = 'cents';
/** The extra entries that make a state large: their number and their text. */
export const BALLAST = { entries: 160, text: 'b'.repeat(1_000) };
/** A long migration has this many steps, each of which writes this text several times. */
const LONG_MIGRATION = { steps: 80, text: 's'.repeat(60_000) };
/** Enough writes per step that the long migration is more work than fits between two seals. */
const WRITES_PER_STEP = Math.ceil((1.2 * SEAL_WORK) / (LONG_MIGRATION.steps * LONG_MIGRATION.text.length));

/**
 * A payment command. Its fields are deliberately not in alphabetical order, because plain-object rules and key-value
 * rules serialise such an object differently.
 */
export interface Payment {
  readonly to: string;
  readonly id: string;
  readonly amount: number;
  readonly memo: string;
}

/** The result of a payment, which the state keeps under `['paid', 'MEMBER/ID']`. */
export interface Paid {
  readonly index: number;
  readonly isMade: boolean;
  /** How often a payment with this id has been applied. */
  readonly times: number;
}

/** A whole state: by the first part of a key, by its second part, the value. */
export type Books = Record<string, Record<string, unknown>>;

/** The hooks through which one member's rules report to the test, and receive injected errors. */
export interface Observer {
  /** Receives the result of a payment, and returns which wrong computation, if any, to inject at this member. */
  paid(name: string, paid: Paid, from: string): LedgerPlan['glitch'];
  time(now: number): void;
  /** A step of the migration runs. The first has number 0. */
  migrates(step: number): void;
}

type Entries = Pick<Transaction, 'get' | 'put'>;

/** Version 1 keeps whole units under `balance`, version 2 hundredths under `cents`. Only agreed rules have a version 3. */
export const UNITS = { balance: 1, cents: 100, mills: 1_000 } as const;

/** The sum of all accounts of any version, in whole units. */
export function sumOf(books: Books): number {
  return Object.entries(UNITS)
    .flatMap(([kind, unit]) => Object.values(books[kind] ?? {}).map((value) => Number(value) / unit))
    .reduce((sum, value) => sum + value, 0);
}

/** The rules of one member's application: version 1, and with `isUpgraded` version 2 as well. */
export function ledgerRules(
  plan: LedgerPlan,
  accounts: readonly string[],
  isUpgraded: boolean,
  observer: Observer,
): VersionedRules {
  const open = (entries: Entries): void => {
    for (const name of accounts) entries.put(['balance', name], BALANCE);
    for (let at = 0; plan.isLarge && at < BALLAST.entries; at += 1)
      entries.put(['ballast', `b${at}`], BALLAST.text);
  };
  const plain: StateMachine<Books, unknown, Paid> = {
    initial: () => {
      const books = {};
      open(entriesOf(books));
      return books;
    },
    apply: (books, command, context) => pay(entriesOf(books), 'balance', command, context, observer),
  };
  const keyed = (kind: keyof typeof UNITS): TransactRules => ({
    tickMs: TICK_MS,
    transact: (tx, command, context) => {
      observer.time(context.now);
      // Write before validating the payment, to test that a refused command is rolled back.
      tx.put(['last', 'id'], context.id());
      return pay(tx, kind, command, context, observer);
    },
    onTick: (tx, now) => {
      observer.time(now);
      if (now < TICKS_WRITE_MS) tx.put(['last', 'tick'], now);
    },
  });
  const first: RulesVersion = plan.form === 'object' ? plain : { ...keyed('balance'), initial: open };
  if (!isUpgraded) return { versions: { 1: first } };
  const second: TransactRules = {
    ...keyed('cents'),
    fingerprint: FINGERPRINT,
    migrate: (tx, cursor, { state }) => {
      const step = Number(cursor ?? 0);
      observer.migrates(step);
      if (step === 0)
        for (const [kind, values] of Object.entries((state ?? {}) as Books))
          for (const [name, value] of Object.entries(values)) tx.put([kind, name], value);
      for (let i = 0; plan.upgrade === 'long' && i < WRITES_PER_STEP; i += 1)
        tx.put(['last', 'step'], `${step}${LONG_MIGRATION.text}`);
      const [account] = tx.range<number>({ prefix: ['balance'], limit: 1 });
      if (account !== undefined) {
        tx.put(['cents', String(account.key[1])], account.value * UNITS.cents);
        tx.delete(account.key);
      } else if (plan.upgrade !== 'long' || step >= LONG_MIGRATION.steps) {
        tx.delete(['last', 'step']);
        return undefined;
      }
      return step + 1;
    },
  };
  return { versions: { 1: first, 2: second }, force: plan.force };
}

function pay(
  entries: Entries,
  kind: keyof typeof UNITS,
  command: unknown,
  { from, index }: CommandContext,
  observer: Observer,
): Paid {
  const { to, id, amount = 0 } = (command ?? {}) as Partial<Payment>;
  const isWellFormed = typeof to === 'string' && typeof id === 'string' && Number.isSafeInteger(amount);
  if (!isWellFormed || amount <= 0 || entries.get([kind, to]) === undefined) throw new Refusal('no-payment');
  const add = (name: string, units: number): void =>
    entries.put([kind, name], Number(entries.get([kind, name])) + units * UNITS[kind]);
  const isMade = Number(entries.get([kind, from])) >= amount * UNITS[kind];
  if (isMade) {
    add(from, -amount);
    add(to, amount);
  }
  const name = `${from}/${id}`;
  const paid = { index, isMade, times: 1 + (entries.get<Paid>(['paid', name])?.times ?? 0) };
  entries.put(['paid', name], { ...paid });
  const glitch = observer.paid(name, paid, from);
  if (glitch === 'state') entries.put(['glitch', 'at'], index);
  return glitch === 'result' ? { ...paid, isMade: !isMade } : paid;
}

/** Gives a plain-object state the key-value interface: the key `[a, b]` refers to `books[a][b]`. */
export function entriesOf(books: Books): Entries {
  return {
    get: <Value>([kind, name]: Key) => {
      const values = books[String(kind)] ?? {};
      return Object.hasOwn(values, String(name)) ? (values[String(name)] as Value) : undefined;
    },
    put: ([kind, name], value) => {
      const values = books[String(kind)] ?? {};
      values[String(name)] = value;
      books[String(kind)] = values;
    },
  };
}
