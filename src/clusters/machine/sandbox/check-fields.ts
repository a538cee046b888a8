import { nearName } from '../../../node/calls/events.ts';
import type { LoadedRules } from '../../../node/loaded-rules.ts';
import { isStateVersion } from '../executor/agreed/migration-plan.ts';
import type { RulesWarning } from '../executor/model/steps.ts';
import { checkRules } from '../executor/rules/check-rules.ts';
import { CLOSED } from '../executor/rules/public-access.ts';

/** A summary of the value of one field of the rules, made by the support code inside the sandbox (`prelude.ts`). */
interface Outline {
  readonly source?: string;
  readonly isSchema?: true;
  readonly value?: unknown;
}

type Outlines = readonly (readonly [name: string, outline: Outline])[];

/**
 * Looks for misspelt fields as `replicate` does, but throws for obvious mistakes. These checks may change between
 * releases, so they run only when rules are built, and never decide whether members accept a file.
 * @throws QuorumcastError ERR_USAGE
 */
export function checkLoadedFields(rules: LoadedRules): readonly RulesWarning[] {
  const call = { isQuery: true, text: '["outline"]', fuel: 1_000_000_000, idPrefix: '' };
  const { ending, output } = rules.execute(call, { get: () => undefined, range: () => [] });
  if (ending !== 'returned') return [];
  const [fields, queries, handlers]: [Outlines, Outlines, Outlines] = JSON.parse(output);
  const { migrate, ...standIn } = { transact: () => undefined, ...standInsFor(fields) } as Record<
    string,
    unknown
  >;
  if (standIn['queries'] !== undefined) standIn['queries'] = standInsFor(queries);
  if (typeof standIn['transact'] === 'object') standIn['transact'] = standInsFor(handlers);
  if (rules.publicAccessField !== undefined) standIn['publicAccess'] = rules.publicAccessField;
  // An object that cannot be read as JSON, such as one with a cycle, is invalid.
  else if (standIn['publicAccess'] !== undefined) standIn['publicAccess'] = null;
  // The sandbox does not report the contents of objects. So treat any object whose name resembles `publicAccess` as a
  // valid declaration, which lets the check report the misspelling.
  else
    for (const name of Object.keys(standIn))
      if (typeof standIn[name] === 'object' && nearName(name, ['publicAccess']) !== undefined)
        standIn[name] = CLOSED;
  const { stateVersion = 1 } = standIn;
  const invalid: RulesWarning[] = isStateVersion(stateVersion)
    ? []
    : [
        {
          code: 'QUORUMCAST_RULES',
          message: 'the field `stateVersion` of the rules is not a whole number from 1 on, and has no effect',
          hint: 'write for example `stateVersion: 2`, or rename a field of your own that has this name',
        },
      ];
  // Check rules that have `migrate` as version 2: the file does not record its version, and `migrate` would be a
  // mistake only in version 1.
  if (migrate === undefined) return [...invalid, ...checkRules(standIn).warnings];
  const { warnings } = checkRules({ versions: { 2: { ...standIn, migrate } } });
  return [...invalid, ...warnings].map((warning) => ({
    ...warning,
    message: warning.message.replace('version 2', 'the rules'),
  }));
}

function standInsFor(outlines: Outlines): Record<string, unknown> {
  return Object.fromEntries(outlines.map(([name, outline]) => [name, standInFor(outline)]));
}

function standInFor(outline: Outline): unknown {
  const { source, isSchema, value } = outline;
  if (isSchema) return { '~standard': { validate: () => undefined } };
  if (source !== undefined) return Object.assign(() => undefined, { toString: () => source });
  return value;
}
