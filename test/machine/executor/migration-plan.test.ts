import { expect, test } from 'vitest';
import { planMigration } from '../../../src/machine/executor/agreed/migration-plan.ts';

const EUROS = { digest: 'euros', migrated: false };
const CENTS = { digest: 'cents', migration: 'times 100', migrated: true };

test.each([
  ['is the first', [EUROS], { migration: 'times 100' }, undefined],
  ['is new and numbered', [EUROS, CENTS], { migration: 'other', stateVersion: 2 }, undefined],
  ['has run, and is now numbered', [EUROS, CENTS], { migration: 'times 100', stateVersion: 2 }, 'same text'],
  ['follows rules that are functions', [], { migration: 'times 100' }, 'are functions'],
])('voters are warned as needed of a migration that %s', (_, history, facts, warning) => {
  const { kind, text, hint } = planMigration(history, { digest: 'next', ...facts });
  expect([kind, text.split('WARNING')[1]]).toEqual(['migrate', warning && expect.stringContaining(warning)]);
  expect(hint).toEqual(warning && expect.stringContaining('`stateVersion: 1`'));
});

test.each([
  ['is new', 'plus 1', 'runs only with `stateVersion: 3`'],
  ['has run', 'times 100', undefined],
])(
  'with an unchanged `stateVersion`, voters are warned as needed of a migration that %s',
  (_, migration, warning) => {
    const history = [EUROS, { ...CENTS, stateVersion: 2 }];
    const { kind, text, hint } = planMigration(history, { digest: 'next', migration, stateVersion: 2 });
    expect([kind, text.split('WARNING')[1]]).toEqual(['keep', warning && expect.stringContaining(warning)]);
    expect(hint).toEqual(warning && expect.any(String));
  },
);
