// The field `publicAccess` of rules. The public listener and the test cluster both take from here what clients may do.
import { suggestName } from '../../../../node/calls/events.ts';
import type { PublicAccess } from '../../../../node/loaded-rules.ts';
import { isShown, SHOWN_TOPIC_PATTERN } from '../../../../proof/events.ts';
import { COMMAND_LIMIT } from '../../../../proof/signed-command.ts';
import { encodeKey, USER_SPACE } from '../../../../proof/trie/key.ts';

/** What clients may read and send, with all defaults applied. */
export type Access = Required<PublicAccess>;

/** What a production listener allows for rules that declare nothing. */
export const CLOSED: Access = { values: [], topics: [], commandBytes: COMMAND_LIMIT.default };
/** What `dev` and the test cluster allow for rules that declare nothing. */
export const OPEN: Access = { ...CLOSED, values: ['*'], topics: ['*'] };

const ITEMS_MAX = 256;

/** Returns what is wrong with a value of the field; undefined if the value is a valid declaration. */
export function publicAccessProblem(field: unknown): string | undefined {
  if (typeof field !== 'object' || field === null || Array.isArray(field)) return 'it must be an object';
  const names = Object.keys(CLOSED);
  const unknown = Object.keys(field).find((name) => !names.includes(name));
  if (unknown !== undefined)
    return `the field ${JSON.stringify(unknown)} is unknown (${suggestName(unknown, names)})`;
  const {
    values = [],
    topics = [],
    commandBytes = COMMAND_LIMIT.default,
  }: Record<string, unknown> = { ...field };
  if (!isListOf(values, isFirstPart))
    return `\`values\` must list up to ${ITEMS_MAX} first parts of keys, as strings, or '*' for all keys`;
  if (!isListOf(topics, (topic) => SHOWN_TOPIC_PATTERN.test(topic)))
    return `\`topics\` must list up to ${ITEMS_MAX} topics, each of which may end with *`;
  const { declaredMin, max } = COMMAND_LIMIT;
  if (!Number.isInteger(commandBytes) || Number(commandBytes) < declaredMin || Number(commandBytes) > max)
    return `\`commandBytes\` must be a whole number from ${declaredMin} to ${max}`;
  return undefined;
}

/** Returns a copy of the declaration. An invalid value declares nothing: older rules may have their own use for the name. */
export function declaredAccess(field: unknown): Access | undefined {
  if (publicAccessProblem(field) !== undefined) return undefined;
  const { values = [], topics = [], commandBytes = CLOSED.commandBytes } = { ...(field as PublicAccess) };
  return { values: [...values], topics: [...topics], commandBytes };
}

/** The first parts of the keys that anybody may read, as an option of `prove` and `dryRun`. Absent if all are public. */
export function shownKeys({ values }: Access): { readonly shown?: readonly string[] } {
  return values.includes('*') ? {} : { shown: values };
}

/** The keys and topics that are public under `next` but not under `present`; undefined if there are none. */
export function newlyPublic(present = CLOSED, next = CLOSED): Pick<Access, 'values' | 'topics'> | undefined {
  const values = next.values.filter((part) => shownKeys(present).shown?.includes(part) === false);
  const topics = next.topics.filter((topic) => !isShown(present.topics, topic));
  return values.length + topics.length === 0 ? undefined : { values, topics };
}

function isListOf(list: unknown, isValid: (item: string) => boolean): boolean {
  if (!Array.isArray(list) || list.length > ITEMS_MAX) return false;
  return [...list].every((item) => typeof item === 'string' && isValid(item));
}

function isFirstPart(part: string): boolean {
  try {
    encodeKey([part], USER_SPACE);
    return true;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return false;
  }
}
