// Builds the test ledger's rules as files that members can vote on and run in the sandbox. The files
// behave like the functions in ../rules.ts.

import { encodeRulesFile, rulesDigest } from '../../../clusters/machine/sandbox/rules-file.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { BALANCE, BALLAST, TICK_MS, TICKS_WRITE_MS, UNITS } from '../rules.ts';
import type { AgreedPlan, Flaw } from './plan.ts';

/** Low limits make it cheap to exceed them. */
const LIMITS = { commandFuel: 400_000, migrationFuel: 20_000_000, memoryMiB: 8 };
/** Padding that makes a rules file span several transfer chunks, whose ends fall inside multi-byte characters. */
const PADDING = 'é🙂'.repeat(11_000);
/** Padding for a liar's rules file: control characters, which take the most room when escaped in JSON. */
const RIVAL_PADDING = '\x01'.repeat(40_000);
/** The number of accounts that a flawed migration moves before it fails. */
const ACCOUNTS_BEFORE_FAILURE = 2;

/** By the field `burn` of a command: code that exceeds a limit, or throws. */
export const BURNS = {
  loop: 'for (;;);',
  caught: 'for (;;) try { for (;;); } catch {}',
  recursion: 'const down = () => down() + 1; down();',
  memory: 'const held = []; for (;;) held.push(new ArrayBuffer(2 ** 22));',
  pattern: "/^(a+)+$/.test('a'.repeat(64) + 'b');",
  clock: 'new Date();',
} as const;

const FAILURES: Readonly<Record<Exclude<Flaw, 'load'>, string>> = {
  throws: "throw new Error('flawed');",
  burns: BURNS.loop,
  stalls: 'return step;',
};

/** One file of rules. */
export interface Edition {
  readonly version: number;
  readonly flaw: Flaw | 'none';
  readonly file: Uint8Array;
  readonly digest: string;
}

/** Encodes `code`, which must define the rules, as a rules file with the low `LIMITS`. */
export function fileOf(code: string): Uint8Array {
  return encodeRulesFile({ code: `"use strict";\n${code}`, limits: LIMITS }, nativeSha256);
}

/**
 * Builds the rules file of one version, which keeps balances in that version's unit. The variant `rival` behaves like
 * the flawless rules, but its file has another digest.
 */
export function editionOf(
  plan: AgreedPlan & { readonly accounts: readonly string[]; readonly isLarge: boolean },
  version: number,
  variant: Flaw | 'none' | 'rival' = 'none',
): Edition {
  const flaw = variant === 'rival' ? 'none' : variant;
  const [kind, unit] = Object.entries(UNITS)[version - 1] as [string, number];
  const file = fileOf(`
    const KIND = '${kind}', UNIT = ${unit};
    ${flaw === 'load' ? "throw new Error('flawed');" : ''}
    var quorumcastRules = { default: {
      ${version === 1 ? initial(plan.accounts, plan.isLarge) : migrate(version, flaw)},
      ${TRANSACT},
      ${version < plan.lastVersion ? ON_TICK : ''}
    } };
    // ${variant === 'rival' ? RIVAL_PADDING : PADDING}`);
  return { version, flaw, file, digest: rulesDigest(file, nativeSha256) };
}

/** A command that exceeds a limit creates money first, so any write that is not rolled back shows in the total. */
const TRANSACT = `transact(tx, command, context) {
  const { from, index } = context;
  const { to, id, amount = 0, burn } = command ?? {};
  const add = (name, units) => tx.put([KIND, name], tx.get([KIND, name]) + units * UNIT);
  tx.put(['last', 'id'], context.id());
  ${Object.entries(BURNS)
    .map(([name, code]) => `if (burn === '${name}') { add(from, 1); ${code} }`)
    .join('\n')}
  const isWellFormed = typeof to === 'string' && typeof id === 'string' && Number.isSafeInteger(amount);
  if (!isWellFormed || amount <= 0 || tx.get([KIND, to]) === undefined) throw new quorumcast.Refusal('no-payment');
  const isMade = tx.get([KIND, from]) >= amount * UNIT;
  if (isMade) {
    add(from, -amount);
    add(to, amount);
  }
  const key = ['paid', from + '/' + id];
  const paid = { index, isMade, times: 1 + (tx.get(key)?.times ?? 0) };
  tx.put(key, paid);
  return paid;
}`;

/**
 * Source of the tick handler. The last version of the rules omits it, so that clock messages stop and the run can end.
 */
const ON_TICK = `tickMs: ${TICK_MS}, onTick(tx, now) { if (now < ${TICKS_WRITE_MS}) tx.put(['last', 'tick'], now); }`;

function initial(accounts: readonly string[], isLarge: boolean): string {
  return `initial(tx) {
    for (const name of ${JSON.stringify(accounts)}) tx.put([KIND, name], ${BALANCE});
    for (let at = 0; at < ${isLarge ? BALLAST.entries : 0}; at += 1) tx.put(['ballast', 'b' + at], '${BALLAST.text}');
  }`;
}

/**
 * Returns a migration that moves one account per step. A flawed one also creates money in every step, both under a new
 * key and under a key that it overwrites repeatedly.
 */
function migrate(version: number, flaw: Flaw | 'none'): string {
  const [former, unit] = Object.entries(UNITS)[version - 2] as [string, number];
  const flawed = (failure: string): string => `
    if (step === ${ACCOUNTS_BEFORE_FAILURE}) { ${failure} }
    tx.put([KIND, 'nobody' + step], UNIT);
    const [first] = tx.range({ prefix: ['${former}'], limit: 1 });
    tx.put(first.key, first.value + ${unit});`;
  return `stateVersion: ${version}, migrate(tx, step = 0, context) {
    context.log('step ' + step);
    ${flaw === 'none' || flaw === 'load' ? '' : flawed(FAILURES[flaw])}
    const [account] = tx.range({ prefix: ['${former}'], limit: 1 });
    if (account === undefined) return undefined;
    tx.put([KIND, account.key[1]], (account.value / ${unit}) * UNIT);
    tx.delete(account.key);
    return step + 1;
  }`;
}
