// Finds fields of an application's rules object that have no effect, such as misspelt ones. A clear mistake is refused. Others
// cause only a warning, because rules may carry their own helpers and data.
import { nearName } from '../../../../node/calls/events.ts';
import { usesField } from '../../syntax/field-use.ts';
import { publicAccessProblem } from './public-access.ts';

type Fields = Readonly<Record<string, unknown>>;

/** A field that has no effect in its present place. */
export interface StrayField {
  readonly message: string;
  readonly hint: string;
  /** True if the field is very probably a mistake. */
  readonly isSlip: boolean;
}

const isFunction = (value: unknown): boolean => typeof value === 'function';
const isBoolean = (value: unknown): boolean => typeof value === 'boolean';
const isSchema = (value: unknown): boolean => '~standard' in Object(value);
/** A schema, or a table of schemas. */
const hasSchema = (value: unknown): boolean =>
  isSchema(value) || (typeof value === 'object' && Object.values(value ?? {}).some(isSchema));
const isAccess = (value: unknown): boolean =>
  publicAccessProblem(value) === undefined && Object.keys(Object(value)).length > 0;
/** The test for a field whose values are too common to show that an unknown field is a misspelling of it. */
const never = (): boolean => false;

/** The known fields of one form of rules, each with a test for its valid values. */
type Form = Readonly<Record<string, (value: unknown) => boolean>>;

const TRANSACT: Form = {
  name: never,
  command: isSchema,
  initial: isFunction,
  transact: isFunction,
  queries: never,
  clientQueries: never,
  tickMs: Number.isInteger,
  onTick: isFunction,
  onWake: isFunction,
  clients: isBoolean,
  publicAccess: isAccess,
  fractions: isBoolean,
  migrate: isFunction,
  stateVersion: never,
  resetTime: isBoolean,
  fingerprint: never,
};
const PLAIN: Form = {
  name: never,
  initial: never,
  apply: never,
  save: never,
  load: never,
  fingerprint: never,
};
const VERSIONED: Form = { name: never, versions: never, force: isBoolean };

/** Names that other libraries use for our fields. */
const SYNONYMS = new Map([
  ['schema', 'command'],
  ['commandSchema', 'command'],
  ['init', 'initial'],
  ['initialState', 'initial'],
  ['migration', 'migrate'],
  ['migrations', 'migrate'],
  ['upgrade', 'migrate'],
  ['public', 'publicAccess'],
  ['publicValues', 'publicAccess'],
  ['publicTopics', 'publicAccess'],
  ['commandBytes', 'publicAccess'],
  ['query', 'queries'],
  ['tick', 'onTick'],
  ['tickInterval', 'tickMs'],
]);

/** Finds fields without effect at the top level of versioned rules, that is, beside `versions`. */
export function straysBesideVersions(fields: Fields): StrayField[] {
  return unknownIn(fields, VERSIONED).map((name) => {
    const isUnchecked = Object.values(Object(fields['versions'])).some((one) => !Object(one).command);
    const meant = isUnchecked && hasSchema(fields[name]) ? 'command' : meantBy(name, TRANSACT);
    if (meant === undefined) return misspelt(fields, name, VERSIONED, 'beside `versions`');
    return {
      message: `\`${name}\` beside \`versions\` has no effect`,
      hint: `write \`${meant}\` in each version that needs it, or remove it`,
      isSlip: TRANSACT[meant]?.(fields[name]) === true || (isUnchecked && hasSchema(fields[name])),
    };
  });
}

/** Checks one version. `previous` is the version before it, if the program still has that. */
export function straysInVersion(fields: Fields, number: number, previous: Fields | undefined): StrayField[] {
  const isPlain = fields['apply'] !== undefined;
  const form = isPlain ? PLAIN : TRANSACT;
  const where = number === 1 ? 'of the rules' : `of version ${number}`;
  const strays = unknownIn(fields, form).map((name) => {
    if (name === 'force') return doubtful(`\`force\` ${where} has no effect`, 'write it beside `versions`');
    if (hasSchema(fields[name]) && (isPlain || fields['command'] === undefined))
      return {
        message: `the field \`${name}\` ${where} is unknown, and has no effect: its schema checks nothing`,
        hint: 'did you mean `command`? It needs `transact`. If these rules have applied commands, remove the field, and add `command` in a new version',
        isSlip: true,
      };
    if (isPlain && Object.hasOwn(TRANSACT, name))
      return doubtful(`\`${name}\` has no effect in rules with \`apply\``, 'it needs rules with `transact`');
    return misspelt(fields, name, form, where);
  });
  if (number === 1 && !isPlain && fields['migrate'] !== undefined)
    strays.push(
      doubtful(
        '`migrate` of version 1 is never called',
        'changed rules need a new version: { versions: { 1: before, 2: now } }',
      ),
    );
  // `onWake` and `resetTime` were added in a later release, so older rules may use these names for something else. A
  // value of another type is therefore reported as a field without effect.
  for (const [name, type] of [
    ['onWake', 'function'],
    ['resetTime', 'boolean'],
  ] as const)
    if (!isPlain && fields[name] !== undefined && typeof fields[name] !== type)
      strays.push({
        message: `\`${name}\` ${where} is not a ${type}, and has no effect`,
        hint: `make it a ${type} in a new version, or rename it`,
        isSlip: true,
      });
  if (!isPlain) strays.push(...invalidAccess(fields, where));
  // A version created by spreading the previous one inherits its `initial`, which is harmless.
  const hasOwnInitial =
    previous !== undefined &&
    fields['initial'] !== undefined &&
    String(fields['initial']) !== String(previous['initial']);
  if (hasOwnInitial && fields['migrate'] === undefined)
    strays.push(
      doubtful(
        `\`initial\` ${where} is never called`,
        'only version 1 has an initial state: did you mean `migrate`?',
      ),
    );
  return strays;
}

/** Reports an invalid `publicAccess`, unless the rules seem to have their own use for the name. */
function invalidAccess(fields: Fields, where: string): StrayField[] {
  const problem =
    fields['publicAccess'] === undefined ? undefined : publicAccessProblem(fields['publicAccess']);
  if (problem === undefined) return [];
  const isOwn = unmentioned(fields, ['publicAccess']).length === 0;
  const message = `\`publicAccess\` ${where} is not valid, and has no effect: ${problem}`;
  const hint =
    "write for example `publicAccess: { values: ['balance'], topics: ['paid'], commandBytes: 8192 }`";
  return isOwn ? [] : [{ message, hint, isSlip: true }];
}

/** Returns the own fields that the form does not define, except those that a function of the rules mentions. */
function unknownIn(fields: Fields, form: Form): string[] {
  const unknown = Object.keys(fields).filter(
    (name) => !Object.hasOwn(form, name) && fields[name] !== undefined,
  );
  return unknown.length === 0 ? [] : unmentioned(fields, unknown);
}

function unmentioned(fields: Fields, names: readonly string[]): string[] {
  // For an instance of a class, the source of `constructor` is that of the whole class.
  const sources = [fields, fields['queries'], fields['clientQueries'], fields['transact']]
    .flatMap((holder) => Object.entries(Object(holder)))
    .concat([['constructor', fields.constructor]])
    .filter(([, value]) => isFunction(value))
    .map(([owner, value]) => ({ owner, source: String(value) }));
  // Names such as `command` and `input` stand in most rules, so a schema needs more than a mention.
  const mentions = (source: string, name: string): boolean =>
    hasSchema(fields[name]) ? usesField(source, name) : source.split(/[^\p{L}\d_$]+/u).includes(name);
  return names.filter(
    (name) => !sources.some(({ owner, source }) => owner !== name && mentions(source, name)),
  );
}

function meantBy(name: string, form: Form): string | undefined {
  const meant = Object.hasOwn(form, name) ? name : (SYNONYMS.get(name) ?? nearName(name, Object.keys(form)));
  return meant !== undefined && Object.hasOwn(form, meant) ? meant : undefined;
}

/**
 * Reports an unknown field. It counts as a probable mistake if the field with the most similar name is absent and would
 * accept this value.
 */
function misspelt(fields: Fields, name: string, form: Form, where: string): StrayField {
  const meant = meantBy(name, form);
  const message = `the field \`${name}\` ${where} is unknown, and has no effect`;
  if (meant === undefined || fields[meant] !== undefined)
    return doubtful(message, `the fields are ${Object.keys(form).join(', ')}`);
  return {
    message,
    hint: `did you mean \`${meant}\`? If these rules have applied commands, remove the field, and add \`${meant}\` in a new version`,
    isSlip: form[meant]?.(fields[name]) === true,
  };
}

function doubtful(message: string, hint: string): StrayField {
  return { message, hint, isSlip: false };
}
