// Rules that are passed as functions run the `migrate` of every version. So a member does not announce a version that would repeat one.
import type { Version } from './check-rules.ts';

export const HAS_RUN_HINT =
  'delete `migrate` if it has run; if it is new, change its text, for example by calling a function with a new name';

/** Why members do not change to the version with this number; undefined if they do. */
export function repeatedMigration(
  versions: ReadonlyMap<number, Version>,
  number: number,
): { readonly text: string; readonly hint: string } | undefined {
  const rulesOf = (at: number): { migrate?: unknown; stateVersion?: number } => {
    const version = versions.get(at);
    return version?.form === 'transact' ? version.rules : {};
  };
  const textOf = (at: number): string => String(rulesOf(at).migrate).replace(/\s+/g, '');
  const { migrate, stateVersion } = rulesOf(number);
  if (migrate === undefined) return undefined;
  const same = [...versions.keys()].findLast((at) => at > 1 && at < number && textOf(at) === textOf(number));
  if (same !== undefined)
    return {
      text: `its \`migrate\` is that of version ${same}, and would convert the state a second time`,
      hint: HAS_RUN_HINT,
    };
  if (stateVersion === undefined || stateVersion !== rulesOf(number - 1).stateVersion) return undefined;
  return {
    text: 'its `migrate` would run although its `stateVersion` is unchanged',
    hint: 'delete `migrate` if it has run; if it is new, raise `stateVersion`',
  };
}
