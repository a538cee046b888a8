import { NAME_PATTERN } from '../../../../base/name.ts';
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import type { LoadedRules } from '../../../../node/loaded-rules.ts';
import type { RulesWarning } from '../model/steps.ts';
import type { FunctionRules } from './handlers.ts';
import type { StateMachine } from './rules.ts';
import { type StrayField, straysBesideVersions, straysInVersion } from './stray-fields.ts';

export type PlainRules = StateMachine<unknown, unknown, unknown>;

/**
 * One version of the rules: `apply` on a plain object (`plain`), the program's own `transact` function (`transact`), or
 * a file that the members voted on and run in the sandbox (`agreed`).
 */
export type Version =
  | { readonly form: 'plain'; readonly rules: PlainRules }
  | { readonly form: 'transact'; readonly rules: FunctionRules; readonly tickMs: number | undefined }
  | { readonly form: 'agreed'; readonly rules: LoadedRules; readonly tickMs: number | undefined };

export function agreedVersion(rules: LoadedRules): Version {
  return { form: 'agreed', rules, tickMs: rules.tickMs };
}

/** The rules that a program passed to `replicate`, after validation. */
export interface CheckedRules {
  readonly name: string;
  /** The versions by number. The numbers are ascending and consecutive. */
  readonly versions: ReadonlyMap<number, Version>;
  readonly force: boolean;
  /** Whether any version accepts commands from clients. */
  readonly hasClients: boolean;
  /** True if the machine begins with version 0, which ignores commands, and gets all its rules by agreement. */
  readonly beginsWithoutRules?: boolean;
  /** Warnings about fields that have no effect. */
  readonly warnings: readonly RulesWarning[];
}

/** Messages encode a version in two bytes. */
const VERSION_MAX = 65_535;
/** The `tickMs` of rules whose time moves only when it is needed. */
export const ON_DEMAND = 0;
const TICK_MS_DEFAULT = 1_000;
const TICK_MS_MIN = 10;
const TICK_MS_MAX = 86_400_000;

type Fields = Readonly<Record<string, unknown>>;

/**
 * Validates rules that have `apply` or `transact`, with or without versions, since callers may not use TypeScript. A
 * field without effect causes only a warning, because programs may have their own use for it. An
 * obvious mistake such as a misspelt field throws.
 * @throws QuorumcastError ERR_USAGE
 */
export function checkRules(given: unknown): CheckedRules {
  const fields = fieldsOf(given);
  // Rules with `apply` may use a field named `versions` for their own purposes.
  const hasVersions = fields['versions'] !== undefined && fields['apply'] === undefined;
  const versions = hasVersions ? versionsOf(fields) : new Map([[1, versionOf(fields, 1)]]);
  const name = fields['name'] === undefined ? sharedName(versions) : fields['name'];
  if (!NAME_PATTERN.test(String(name)))
    throw usage(`"${name}" is not a valid name for a state machine`, 'use 1 to 32 of a-z, 0-9 and "-"');
  const hasClients = [...versions.values()].some(
    (one) => one.form === 'transact' && one.rules.clients === true,
  );
  const force = hasVersions && fields['force'] === true;
  const strays = straysIn(hasVersions ? fields : {}, versions);
  const slip = strays.find(({ isSlip }) => isSlip);
  if (slip !== undefined) throw usage(slip.message, slip.hint);
  const warnings = strays.map(
    ({ message, hint }): RulesWarning => ({
      code: 'QUORUMCAST_RULES',
      message: `the state machine "${name}": ${message}`,
      hint,
    }),
  );
  return { name: String(name), versions, force, hasClients, warnings };
}

/**
 * Returns placeholder rules for a machine that the program has no functions for. `isNew` is true if the machine has had
 * agreed rules from its beginning.
 */
export function noRules(name: string, isNew = true): CheckedRules {
  return {
    name,
    versions: new Map(),
    force: false,
    hasClients: true,
    warnings: [],
    beginsWithoutRules: isNew,
  };
}

function straysIn(outer: Fields, versions: ReadonlyMap<number, Version>): StrayField[] {
  const all = new Map([...versions].map(([number, { rules }]) => [number, fieldsOf(rules)]));
  return [
    ...straysBesideVersions(outer),
    ...[...all].flatMap(([number, fields]) => straysInVersion(fields, number, all.get(number - 1))),
  ];
}

/**
 * Returns the name that the versions share, so that rules moved into `versions` keep their name and thus their state.
 */
function sharedName(versions: ReadonlyMap<number, Version>): unknown {
  const [name = 'state', other] = new Set([...versions.values()].flatMap(({ rules }) => rules.name ?? []));
  if (other === undefined) return name;
  throw usage(`the versions have the names "${name}" and "${other}"`, 'write one `name` beside `versions`');
}

function versionsOf(fields: Fields): Map<number, Version> {
  const hint = 'for example { versions: { 1: before, 2: now } }';
  if (fields['transact'] !== undefined) throw usage('rules cannot have both `transact` and `versions`', hint);
  const entries = Object.entries(fieldsOf(fields['versions']));
  const first = Number(entries[0]?.[0]);
  const isNumbered = entries.every(([key], i) => key === String(first + i) && first + i <= VERSION_MAX);
  if (!(Number.isInteger(first) && first >= 1 && isNumbered))
    throw usage(`the keys of \`versions\` must be consecutive numbers from 1 to ${VERSION_MAX}`, hint);
  return new Map(entries.map(([, rules], i) => [first + i, versionOf(fieldsOf(rules), first + i)]));
}

function versionOf(fields: Fields, number: number): Version {
  if (fields['transact'] !== undefined && fields['apply'] === undefined) return transactVersion(fields);
  for (const part of ['initial', 'apply'])
    if (typeof fields[part] !== 'function')
      throw usage(
        `a state machine needs a function \`${part}\`, or \`transact\``,
        'for example { transact: (tx, command) => … }, or { initial: () => ({}), apply: (state, command) => … }',
      );
  checkFunction('`apply`', fields['apply']);
  if (number > 1)
    throw usage(`version ${number} is a plain object`, 'versions after the first need `transact`');
  return { form: 'plain', rules: fields as unknown as PlainRules };
}

function transactVersion(fields: Fields): Version {
  checkTransact(fields);
  for (const part of ['initial', 'onTick', 'migrate'])
    if (fields[part] !== undefined) checkFunction(`\`${part}\``, fields[part]);
  if (typeof fields['onWake'] === 'function') checkFunction('`onWake`', fields['onWake']);
  for (const [name, query] of Object.entries(fieldsOf(fields['queries'])))
    checkFunction(`the query "${name}"`, query);
  checkSchema(fields['command']);
  if (fields['fingerprint'] !== undefined && typeof fields['fingerprint'] !== 'string')
    throw usage(
      '`fingerprint` must be a string',
      'for example the version of the package that holds the rules',
    );
  const { tickMs = defaultTickMs(fields) } = fields;
  if (tickMs !== undefined && !isTickMs(tickMs))
    throw usage(
      `\`tickMs\` must be 0, or a whole number from ${TICK_MS_MIN} to ${TICK_MS_MAX}`,
      'with 0 the time moves only when it is needed',
    );
  if (fields['clients'] !== undefined && typeof fields['clients'] !== 'boolean')
    throw usage(
      '`clients` must be true or false',
      'decide in `transact`, by `context.client`, which clients may do what',
    );
  if (fields['onTick'] !== undefined && tickMs === ON_DEMAND)
    throw usage(
      '`onTick` is never called with `tickMs: 0`',
      'set deadlines with `tx.wakeAt`, and handle them in `onWake`',
    );
  return { form: 'transact', rules: fields as unknown as FunctionRules, tickMs };
}

function checkTransact({ transact, command }: Fields): void {
  const handlers = typeof transact === 'object' ? Object.entries(fieldsOf(transact)) : [];
  if (handlers.length === 0) checkFunction('`transact`', transact);
  for (const [type, handler] of handlers) checkFunction(`\`transact.${type}\``, handler);
  if (handlers.length > 0 && command === undefined)
    throw usage(
      'rules with a function for each type need a schema as `command`',
      "for example v.variant('type', [v.object({ type: v.literal('pay') })]) of valibot",
    );
}

function defaultTickMs({ onTick, onWake, clients }: Fields): number | undefined {
  if (onTick !== undefined) return TICK_MS_DEFAULT;
  return typeof onWake === 'function' || clients === true ? ON_DEMAND : undefined;
}

function isTickMs(ms: unknown): ms is number {
  if (ms === ON_DEMAND) return true;
  return typeof ms === 'number' && Number.isInteger(ms) && ms >= TICK_MS_MIN && ms <= TICK_MS_MAX;
}

function checkSchema(schema: unknown): void {
  if (schema === undefined) return;
  const fields = fieldsOf(schema);
  if (typeof fieldsOf(fields['~standard'])['validate'] !== 'function')
    throw usage(
      '`command` is not a Standard Schema',
      'make it with valibot 1, zod 3.24 or later, or ArkType 2',
    );
  // Valibot marks an asynchronous schema. With other libraries this only shows during validation.
  if (fields['async'] === true) throw usage('the schema `command` is asynchronous', SYNCHRONOUS_HINT);
}

export const SYNCHRONOUS_HINT =
  'members would come to different states: write it without `async` and `await`, and put data from outside into the command';

function checkFunction(what: string, value: unknown): void {
  if (typeof value !== 'function')
    throw usage(`${what} is not a function`, 'docs/clusters/guides/state.md shows complete rules');
  if (Object.prototype.toString.call(value) !== '[object Function]')
    throw usage(`${what} is asynchronous or a generator`, SYNCHRONOUS_HINT);
}

function fieldsOf(value: unknown): Fields {
  return (typeof value === 'object' && value !== null) || typeof value === 'function'
    ? (value as Fields)
    : {};
}

function usage(message: string, hint: string): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}
