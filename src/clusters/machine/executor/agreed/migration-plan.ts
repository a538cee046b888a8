// Decides whether the migration of agreed rules runs: src/clusters/machine/deployment/README.md#migrations. The decisions are part of
// revisions 3 and 4, and only their texts may change.
import { parseJson } from '../../../../base/parse-json.ts';
import type { LoadedRules, MigrationPlan } from '../../../../node/loaded-rules.ts';
import type { MachinePlatform } from '../model/platform.ts';

const OUTLINE_FUEL = 50_000_000;

/** What a rules file says about the state that it expects. */
export interface RulesFacts {
  readonly digest: string;
  readonly stateVersion?: number | undefined;
  /** The digest of the source text of `migrate`; absent if the rules have none. */
  readonly migration?: string | undefined;
  /**
   * Set if `migrate` is written directly in the rules object. Otherwise a factory may have made it, and equal source
   * text would not prove that two migrations are the same.
   */
  readonly isInline?: true;
}

/** Agreed rules that are or were active. */
export interface FormerRules extends RulesFacts {
  /** Whether their migration ran when they took effect. */
  readonly migrated: boolean;
}

export function isStateVersion(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 1;
}

/**
 * Extracts the `stateVersion` and a digest of `migrate` from the rules. It reads them inside the sandbox, so the result
 * is the same at every member.
 */
export function factsOf(rules: LoadedRules, { hexDigest }: Pick<MachinePlatform, 'hexDigest'>): RulesFacts {
  const { stateVersion: value, source } = migrationFields(rules);
  const { digest, hasMigrate } = rules;
  return {
    digest,
    ...(typeof source === 'string' && isInline(rules, source) && { isInline: true }),
    ...(isStateVersion(value) && { stateVersion: value }),
    ...(hasMigrate && { migration: typeof source === 'string' ? hexDigest(JSON.stringify(source)) : digest }),
  };
}

/** Reads `stateVersion`, and the source text of `migrate`. */
export function migrationFields(rules: LoadedRules): {
  readonly stateVersion: unknown;
  readonly source: unknown;
} {
  const call = { isQuery: true, text: '["outline"]', fuel: OUTLINE_FUEL, idPrefix: '' };
  const { ending, output } = rules.execute(call, { get: () => undefined, range: () => [] });
  // Rules can alter the summary of their fields through `toJSON`, so its shape cannot be trusted.
  const fields = ending === 'returned' && output !== '' ? Object(parseJson(output))[0] : undefined;
  const outlineOf = (name: string): { readonly value?: unknown; readonly source?: unknown } =>
    Object(Array.isArray(fields) ? fields.find((field) => field?.[0] === name)?.[1] : undefined);
  return { stateVersion: outlineOf('stateVersion').value, source: outlineOf('migrate').source };
}

/**
 * Whether the function with this source text is written directly in the rules object: as a method `migrate`, or after
 * `migrate:`, where the bundler may have wrapped it in `__name(`.
 */
function isInline({ hasText }: LoadedRules, source: string): boolean {
  const prefixes = ['migrate: ', 'migrate: /* @__PURE__ */ __name('];
  return source.startsWith('migrate(') || prefixes.some((prefix) => hasText(prefix + source));
}

/**
 * Decides whether the `next` rules migrate the state. `history` ends with the current rules, and is empty if those are
 * passed as functions. `skipsLeftovers` is true for the decision of revision 4.
 */
export function planMigration(
  history: readonly FormerRules[],
  next: RulesFacts,
  skipsLeftovers = false,
): MigrationPlan {
  const present = history.at(-1)?.stateVersion ?? 1;
  const { stateVersion: wanted = 1, migration } = next;
  if (wanted < present)
    return refused(
      `the rules are written for \`stateVersion\` ${wanted}, and the state has ${present}`,
      `if they fit the present state, give them \`stateVersion: ${present}\`; otherwise \`stateVersion: ${present + 1}\`, and a \`migrate\` that converts the state back`,
    );
  if (wanted > present + 1)
    return refused(
      `the rules migrate from \`stateVersion\` ${wanted - 1}, and the state has ${present}`,
      `first propose the rules with \`stateVersion: ${present + 1}\`, or rename a field of your own`,
    );
  if (wanted > present && migration !== undefined)
    return {
      kind: 'migrate',
      text: `\`migrate\` converts the state from \`stateVersion\` ${present} to ${wanted}`,
    };
  const last = history.findLastIndex(({ digest }) => digest === next.digest);
  const isOutdated = last >= 0 && history.slice(last + 1).some(({ migrated }) => migrated);
  if (migration === undefined || next.stateVersion !== undefined) {
    const why =
      migration === undefined ? 'the rules have no `migrate`' : `it has \`stateVersion\` ${present} already`;
    return { kind: 'keep', text: `the state is not migrated: ${why}` };
  }
  if (last >= 0 && !isOutdated)
    return {
      kind: 'keep',
      text: 'the state is not migrated: these rules were in force before, and it still fits them',
    };
  const isKnown = history.some((former) => former.migration === migration);
  if (last >= 0) return repeated();
  if (isKnown && next.isInline === true)
    return skipsLeftovers && isLeftover(history, next) ? SKIPPED : repeated();
  return { kind: 'migrate', text: '`migrate` converts the state' };
}

const SKIPPED: MigrationPlan = {
  kind: 'keep',
  text: 'the state is not migrated: earlier rules had the same `migrate`',
};

/** Whether no other migration has run since earlier rules had this one, so that the state is still what it produces. */
function isLeftover(history: readonly FormerRules[], { migration }: RulesFacts): boolean {
  const last = history.findLastIndex((former) => former.migration === migration);
  return !history.slice(last + 1).some(({ migrated }) => migrated);
}

/** The refusal of rules without a `stateVersion` whose migration would run a second time. */
function repeated(): MigrationPlan {
  return refused(
    'earlier rules had the same `migrate`, which would now convert the state a second time',
    'delete `migrate` if it has run; if it is new, change its text, and give the rules `stateVersion: 2`',
  );
}

function refused(text: string, hint: string): MigrationPlan {
  return { kind: 'refuse', text, hint };
}
