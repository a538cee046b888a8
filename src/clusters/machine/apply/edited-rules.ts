// Detects at startup that the rules in force were edited since the state was saved.

import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { MachinePlatform } from '../executor/model/platform.ts';
import type { RulesWarning } from '../executor/model/steps.ts';
import type { CheckedRules, Version } from '../executor/rules/check-rules.ts';
import { transactSource } from '../executor/rules/handlers.ts';

const DIGITS = 32;

/**
 * Returns a digest of each version's `fingerprint`, or else of the source text that decides its outcomes. `migrate` is
 * left out, because it may be fixed in place. The digest never leaves this member, so different compilers need not
 * agree on it.
 */
export function rulesDigests({ versions }: CheckedRules, platform: MachinePlatform): Map<number, string> {
  // Agreed rules are part of the state, and cannot be edited.
  const own = [...versions].flatMap(([number, version]) =>
    version.form === 'agreed' ? [] : [[number, version] as const],
  );
  return new Map(
    own.map(([number, version]) => [
      number,
      digestOf(version.rules.fingerprint ?? sourceOf(version), platform),
    ]),
  );
}

/** A `fingerprint` that is new beside the same source is no edit. Nor is one that names the saved digest, by which an author vouches. */
export function isEdited(
  version: Version | undefined,
  saved: string | undefined,
  platform: MachinePlatform,
): boolean {
  if (version === undefined || version.form === 'agreed' || saved === undefined) return false;
  const { fingerprint } = version.rules;
  const texts = [sourceOf(version), fingerprint ?? []].flat();
  return fingerprint !== saved && texts.every((text) => digestOf(text, platform) !== saved);
}

function sourceOf(version: Exclude<Version, { form: 'agreed' }>): string {
  if (version.form === 'plain') return String(version.rules.apply);
  const { rules, tickMs } = version;
  const wake = rules.onWake ? [rules.onWake] : [];
  return [transactSource(rules), rules.onTick, tickMs, rules.fractions === true, ...wake].join();
}

function digestOf(text: string, platform: MachinePlatform): string {
  return platform.hexDigest(String(text).replace(/\s+/g, '')).slice(0, DIGITS);
}

/** For a start at which commands that others may have confirmed would run under the edited rules. */
export function editedError(machine: string, version: number, saved: string): QuorumcastError {
  return new QuorumcastError(
    'ERR_CONFIG',
    `version ${version} of the rules of the state machine "${machine}" was edited since its state was saved, and would apply earlier commands again`,
    {
      hint: `put the old rules back, and add the new ones as version ${version + 1}. If no outcome changes, as with another compiler, add \`fingerprint: '${saved}'\` to version ${version} instead`,
    },
  );
}

/** Without unsaved commands this is only a warning, because another compiler or an edited comment also changes the source text. */
export function editedWarning(machine: string, version: number): RulesWarning {
  return {
    code: 'QUORUMCAST_RULES',
    message: `version ${version} of the rules of the state machine "${machine}" was edited since its state was saved`,
    hint: `if any outcome changes, this member will diverge: put the old rules back, and add the new ones as version ${version + 1} (docs/clusters/guides/functions.md#changing-the-rules)`,
  };
}
