import { onTestFinished } from 'vitest';
import { encodeRulesFile, rulesDigest } from '../../src/clusters/machine/sandbox/rules-file.ts';
import { machinesOf } from '../../src/clusters/member/replicate.ts';
import { nativeSha256 } from '../../src/host/platform/sha256.ts';
import { Bank } from './recovery.ts';
import { elect } from './votes.ts';

/** A rules file whose default export is this object literal. `padding` makes it longer. */
export function rulesFile(literal: string, padding = 0): Uint8Array {
  const code = `"use strict"; var quorumcastRules = { default: ${literal} };\n// ${'é'.repeat(padding / 2)}`;
  return encodeRulesFile({ code }, nativeSha256);
}

export const digestOf = (file: Uint8Array): string => rulesDigest(file, nativeSha256);

/** The rules of `bank` in scene.ts. Each unit that is paid counts `factor` times, and `more` has further fields. */
export function bankRules(factor = 1, more = '', padding = 0): Uint8Array {
  const literal = `{
    transact(tx, { to, amount }) {
      tx.put(['balance', to], (tx.get(['balance', to]) ?? 0) + ${factor} * amount);
      return amount;
    },
    queries: { balance: (view, name) => view.get(['balance', name]) },
    ${more}
  }`;
  return rulesFile(literal, padding);
}

/** A migration that multiplies one balance in each step by 100. `before` runs first in each step. */
export const unnumberedToCents = (before = ''): string => `
  migrate(tx, after) {
    const [entry] = tx.range({ prefix: ['balance'], after, limit: 1 });
    ${before};
    if (entry) tx.put(entry.key, 100 * entry.value);
    return entry?.key;
  },`;

/** The same, with the number without which members refuse it. */
export const toCents = (before = ''): string => `stateVersion: 2, ${unnumberedToCents(before)}`;

/** Whole nodes in virtual time. The members in `withFunctions` run the machine `state` with functions; the others start nothing. */
export class AgreedBank extends Bank {
  readonly withFunctions = new Set();
  readonly idle = { has: (name) => !this.withFunctions.has(name) };

  static async open(n = 4, options = {}) {
    const bank = new AgreedBank(n, options);
    bank.killAtEnd();
    await bank.run();
    return bank;
  }

  killAtEnd() {
    onTestFinished(() => {
      for (const { name } of this.definitions.flatMap(({ members }) => members)) this.kill(name);
    });
  }

  machine(name: string) {
    const node = this.node(name);
    return super.machine(name) ?? (node && machinesOf(node).get('state'));
  }

  /** Lets a quorum vote for these rules, and waits for their epoch. */
  agree(file: Uint8Array, changes = {}) {
    return elect(this, { rules: { state: file }, ...changes });
  }

  inVersion(version: number, names = this.names) {
    const isThere = (name) =>
      this.machine(name) && this.status(name).ready && this.status(name).version === version;
    return this.until(() => names.every(isThere));
  }

  /** Waits until every member says that the agreed rules have failed, and returns their words. */
  async failure(names = this.names) {
    const failureAt = (name) =>
      this.status(name)?.waitsFor.find(({ code, members }) => code === 'rules' && members.length === 0);
    await this.until(() => names.every(failureAt));
    return failureAt(names[0]).text;
  }

  /** Waits for a seal that these members have in common, and checks that none has ever differed. */
  async equal(names = this.names) {
    await this.pay(names[0], 'nobody', 0);
    const index = this.status(names[0]).index;
    const sealOf = (name) => this.status(name).seal;
    await this.until(() =>
      names.every((name) => sealOf(name)?.index >= index && sealOf(name).root === sealOf(names[0]).root),
    );
    const troubles = this.logged.filter(({ event }) => /^machine\.(diverged|stopped|ended)$/.test(event));
    if (troubles.length > 0) throw new Error(JSON.stringify(troubles));
  }
}
