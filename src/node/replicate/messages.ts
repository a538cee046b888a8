/** Messages between members of a replicated state machine: JSON, in messages of the total order. */
export type MachineMessage =
  /** A command to apply. `id`: identifies it to its sender. */
  | { readonly command: unknown; readonly id?: string; readonly key?: string }
  /** Has no content: it proves that its sender has applied everything before it. */
  | { readonly sync: string }
  /** The state after the message at index `at`, and sixteen bits for each command since the last such statement, as base64. */
  | { readonly at: number; readonly digest: string; readonly trace: string }
  /**
   * Its sender has no state and requests the one of all members at this index; `attempt` counts its requests. `exact`: with the
   * keys of objects in their own order, not sorted.
   */
  | { readonly wants: string; readonly attempt: number; readonly exact?: boolean }
  /** Piece `piece` of `pieces` of the state after index `at`. */
  | { readonly of: number; readonly piece: number; readonly pieces: number; readonly text: string };

/** Encodes a message of the state machine with this name. */
export function textOf(machine: string, message: MachineMessage): string {
  return JSON.stringify({ machine, ...message });
}

/** Encodes a command. `json`: the command itself, encoded already. */
export function textOfCommand(machine: string, json: string, id: string, key: string | undefined): string {
  return `{"command":${json},${JSON.stringify({ machine, id, key }).slice(1)}`;
}

/** Decodes a message of the state machine with this name; undefined for all other messages. */
export function messageIn(machine: string, payload: Uint8Array): MachineMessage | undefined {
  if (payload[0] !== OBJECT_BEGINS) return undefined;
  let value: unknown;
  try {
    value = JSON.parse(UTF8.decode(payload));
  } catch {
    return undefined;
  }
  return isRecord(value) && value['machine'] === machine && isMessage(value) ? value : undefined;
}

const OBJECT_BEGINS = 0x7b;
const UTF8 = new TextDecoder('utf-8', { fatal: true });

function isMessage(value: Readonly<Record<string, unknown>>): value is MachineMessage & typeof value {
  const isText = (key: string): boolean => typeof value[key] === 'string';
  const isCount = (key: string): boolean => Number.isSafeInteger(value[key]) && Number(value[key]) >= 0;
  if ('command' in value)
    return (
      (value['id'] === undefined || isText('id')) &&
      (value['key'] === undefined || isText('key')) &&
      isStorable(value['command'])
    );
  if ('sync' in value) return isText('sync');
  if ('digest' in value) return isCount('at') && isText('digest') && isText('trace');
  if ('wants' in value) return isText('wants') && isCount('attempt');
  return isCount('of') && isCount('piece') && isCount('pieces') && isText('text');
}

/** Most levels of lists and objects in a command: writing JSON takes stack for each. */
export const COMMAND_DEPTH_MAX = 1_000;

/** Whether parsed JSON can be written and read again. `1e999` cannot: it is read as Infinity, which is written as null. */
export function isStorable(command: unknown): boolean {
  let level = [command];
  for (let depth = 0; level.length > 0; depth += 1) {
    if (level.includes(Number.POSITIVE_INFINITY) || level.includes(Number.NEGATIVE_INFINITY)) return false;
    const nested = level.filter(isRecord);
    if (nested.length > 0 && depth === COMMAND_DEPTH_MAX) return false;
    level = nested.flatMap(Object.values);
  }
  return true;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
