// Recognises rules that were built again from unedited sources: src/machine/deployment/README.md#rebuilt-rules.
//
// A machine knows a `migrate` without a `stateVersion` by the digest of its file, which another release may change. Its decision
// is frozen, so whoever proposes rules takes the earlier file in place of the new build.
import type { LoadedRules } from '../../node/loaded-rules.ts';
import type { AgreedRules } from '../../proof/agreed-rules.ts';
import { factsOf } from '../executor/agreed/migration-plan.ts';
import { SKIPS_LEFTOVER_MARK } from '../executor/model/revision.ts';
import { decodeRulesFile } from '../sandbox/rules-file.ts';
import { type AuthoredCode, authoredCode, isBuilt } from './authored-code.ts';

/** How many files are fetched and compared at a time. A proposer looks no further back. */
const BATCH = 32;

/** What to do in order to deploy a rebuilt file after all. */
export const NEW_BUILD_HINT = 'to deploy the new build, give the rules `stateVersion: 1`';

/** A rules file with its digest. */
export interface NamedFile {
  readonly digest: string;
  readonly file: Uint8Array;
}

/** What is compared of a rules file. */
interface Description extends AuthoredCode {
  /** The engine and the limits. */
  readonly header: string;
  /** Whether the file lets a machine skip an inline `migrate` that has run. */
  readonly maySkip: boolean;
}

/** Whether only their digest keeps these rules from migrating a second time. */
export function hasUnnumberedMigration(rules: LoadedRules): boolean {
  return rules.hasMigrate && factsOf(rules, { hexDigest: (text) => text }).stateVersion === undefined;
}

/**
 * Returns the digests of the rules that have taken effect up to `version`, newest first. `named` has the rules of one machine in
 * the order in which they were agreed. Of several with one version, all but the last have failed.
 */
export function deployedDigests(named: readonly AgreedRules[], version = Number.POSITIVE_INFINITY): string[] {
  const byVersion = new Map(
    named.flatMap((one) => (one.version <= version ? [[one.version, one.digest]] : [])),
  );
  return [...new Set([...byVersion.values()].reverse())];
}

/** Returns undefined for a file that nobody has. */
type FindFile = (digest: string) => Promise<Uint8Array | undefined>;

/** The result of comparing a file with earlier ones. It is empty if the file differs from all of them. */
export interface Search {
  /** The first earlier file that differs only by what the build supplies, or by its limits. */
  readonly original?: NamedFile;
  /** Whether a machine that remembers the original skips the `migrate` anyway, and the build has changed nothing. */
  readonly isHarmless?: boolean;
  /** Without an original: the digest of an earlier file that could not be compared, and so may be one. */
  readonly missing?: string;
}

/** Compares a file with the `earlier` ones, in their order. `isRepeat` decides which counts as its original. */
export async function searchOriginal(
  built: Uint8Array,
  earlier: readonly string[],
  find: FindFile,
  isRepeat: (a: Description, b: Description) => boolean = hasSameCode,
): Promise<Search> {
  const fresh = earlier.length === 0 ? 'handmade' : describe(built);
  if (fresh === 'handmade') return {};
  let missing: string | undefined;
  for (let at = 0; at < earlier.length && missing === undefined; at += BATCH) {
    const batch = earlier.slice(at, at + BATCH).map(async (digest) => ({ digest, file: await find(digest) }));
    for (const { digest, file } of await Promise.all(batch)) {
      const other = file === undefined ? 'unreadable' : describe(file);
      if (other === 'handmade') continue;
      if (file === undefined || other === 'unreadable' || fresh === 'unreadable') missing ??= digest;
      else if (isRepeat(other, fresh))
        return { original: { digest, file }, isHarmless: isHarmlessEdit(other, fresh) };
    }
  }
  return missing === undefined ? {} : { missing };
}

/**
 * Returns the file that a proposer takes in place of `built`: the first of the `deployed` files that differs from it only by what
 * the build supplies. Undefined does not show that the migration is new, since files may be missing. The members check that.
 */
export async function originalOf(
  built: NamedFile,
  deployed: readonly string[],
  find: FindFile,
): Promise<NamedFile | undefined> {
  if (deployed.includes(built.digest)) return undefined;
  const { original, isHarmless } = await searchOriginal(
    built.file,
    deployed.slice(0, BATCH),
    find,
    canStandIn,
  );
  return isHarmless === true ? undefined : original;
}

/** Says why a rebuilt file must not take effect. */
export function repeatText(original: NamedFile): string {
  return `they are another build of its earlier rules ${original.digest}, and \`migrate\` would convert the state a second time`;
}

/** Says that `original` stands in for a new build. */
export function originalText(machine: string, original: NamedFile): string {
  return `the rules of "${machine}" have the same code as its earlier file ${original.digest}, which is used instead, so that \`migrate\` does not run again`;
}

/** `handmade`: no build has made the file. `unreadable`: one has, and the parser fails on it. */
function describe(file: Uint8Array): Description | 'handmade' | 'unreadable' {
  const { engine, limits, code } = decodeRulesFile(file);
  const authored = authoredCode(code);
  if (authored === undefined) return isBuilt(code) ? 'unreadable' : 'handmade';
  const header = JSON.stringify([engine, Object.entries(limits).sort()]);
  return { ...authored, header, maySkip: code.includes(SKIPS_LEFTOVER_MARK) };
}

function hasSameCode(a: Description, b: Description): boolean {
  const hasSameNames = a.names === undefined || b.names === undefined || a.names === b.names;
  return a.form === b.form && hasSameNames;
}

/** A proposer who has changed a limit does not want the earlier file, although the migration is the same. */
function canStandIn(a: Description, b: Description): boolean {
  return a.header === b.header && hasSameCode(a, b);
}

/** Whether the author has changed only comments, layout or variables, beside an inline `migrate` that the machine knows by its text. */
function isHarmlessEdit(a: Description, b: Description): boolean {
  return a.maySkip && b.maySkip && a.migrateAndSupplied === b.migrateAndSupplied;
}
