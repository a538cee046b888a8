import * as v from 'valibot';
import { type ConfigFile, configSchema } from './schema.ts';
import type { Setting, SettingValue } from './settings.ts';

/** The value of a setting in a file; undefined if there is none. */
export function valueInFile(file: ConfigFile, { key }: Setting): SettingValue | undefined {
  let value: unknown = file;
  for (const step of key.split('.')) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = (value as Readonly<Record<string, unknown>>)[step];
  }
  return value as SettingValue | undefined;
}

/** Parses the text of a flag or variable. Returns the value, or the error. */
export function parseSetting(
  { key }: Setting,
  text: string,
): { readonly value: SettingValue } | { readonly problem: string } {
  const schema = schemaOf(key);
  // Flags and variables are text, but the schema may expect a number, a boolean or a list. Try each possible
  // conversion.
  const readings: unknown[] = [text, text.split(',')];
  if (text === 'false' || text === 'off') readings.unshift(false);
  if (text === 'true' || text === 'on') readings.unshift(true);
  if (/^\d{1,15}$/.test(text)) readings.unshift(Number(text));
  if (key.startsWith('signIn.') && /^\s*[{[]/.test(text)) readings.unshift(tableIn(text));
  const issues: v.BaseIssue<unknown>[] = [];
  for (const reading of readings) {
    const result = v.safeParse(schema, reading);
    if (result.success) return { value: result.output as SettingValue };
    issues.push(result.issues[0]);
  }
  // An error for a value of the right type is the most helpful one.
  const [issue] = issues.toSorted((a, b) => Number(isOfType(b)) - Number(isOfType(a)));
  return { problem: issue === undefined ? '' : describe(issue) };
}

/** Reads a table or a list that a variable gives as JSON. Returns the text itself if it is not JSON. */
function tableIn(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** Returns the text that `parseSetting` reads as this value. */
export function formatSetting(value: SettingValue): string {
  return typeof value === 'object' && !Array.isArray(value) ? JSON.stringify(value) : String(value);
}

function isOfType({ kind }: v.BaseIssue<unknown>): boolean {
  return kind === 'validation';
}

function describe(issue: v.BaseIssue<unknown>): string {
  const subIssue = issue.issues?.find(({ kind }) => kind === 'validation');
  if (subIssue !== undefined) return subIssue.message;
  if (issue.kind === 'validation') return issue.message;
  const expected = issue.expected === 'number' ? 'a number' : (issue.expected ?? 'something else');
  return `must be ${expected.replaceAll(/[()"]/g, '').replaceAll(' | ', ', ')}, not ${JSON.stringify(issue.input)}`;
}

function schemaOf(key: string): v.GenericSchema {
  let schema: v.GenericSchema = configSchema;
  for (const step of key.split('.')) {
    const { entries } = unwrap(schema) as unknown as { entries: Readonly<Record<string, v.GenericSchema>> };
    schema = entries[step] ?? v.never();
  }
  return unwrap(schema);
}

function unwrap(schema: v.GenericSchema): v.GenericSchema {
  return 'wrapped' in schema ? (schema.wrapped as v.GenericSchema) : schema;
}
