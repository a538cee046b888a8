// The machine's decisions are frozen, also for files that no member of today would put into the order.
import { expect, test } from 'vitest';
import { planMigration } from '../../../../src/clusters/machine/executor/agreed/migration-plan.ts';

const EUROS = { digest: 'euros', migrated: false };
const CENTS = { digest: 'cents', migration: 'times 100', migrated: true };
const FEES = { digest: 'fees', migration: 'plus 1', migrated: true };
const LEFTOVER = { migration: 'times 100', isInline: true };

test.each([
  ['the next number', [EUROS, CENTS], { migration: 'times 100', stateVersion: 2 }, 'migrate', 'migrate'],
  ['the same number', [EUROS], { migration: 'plus 1', stateVersion: 1 }, 'keep', 'keep'],
  ['a number too far', [EUROS], { migration: 'plus 1', stateVersion: 3 }, 'refuse', 'refuse'],
  ['an earlier number', [{ ...CENTS, stateVersion: 2 }], {}, 'refuse', 'refuse'],
  ['no number, after functions', [], { migration: 'times 100' }, 'migrate', 'migrate'],
  ['no number, and not written in place', [EUROS, CENTS], { migration: 'times 100' }, 'migrate', 'migrate'],
  ['no number, and left in place', [EUROS, CENTS], LEFTOVER, 'refuse', 'keep'],
  ['no number, and left in place past another', [EUROS, CENTS, FEES], LEFTOVER, 'refuse', 'refuse'],
  ['no number, in force before', [CENTS, EUROS], CENTS, 'keep', 'keep'],
  ['no number, in force before another', [CENTS, FEES], CENTS, 'refuse', 'refuse'],
])('revisions 3 and 4 decide on rules with %s', (_, history, facts, ...kinds) => {
  const kindOf = (isFourth) => planMigration(history, { digest: 'next', ...facts }, isFourth).kind;
  expect([false, true].map(kindOf)).toEqual(kinds);
});
