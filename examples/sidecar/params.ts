// Checks the parameters of calls. A null counts as absent, since many languages send one for an empty field.
import { failure, isObject, type Params } from './json-rpc.ts';

/** This leaves room for a label within a group's `payloadBytes`. */
const MESSAGE_BYTES_MAX = 1_000_000;
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

export const invalid = (message: string): Error => failure('ERR_USAGE', message);

/** Refuses unknown parameters, and returns `timeoutMs`. */
export function timeoutOf(params: Params, others: readonly string[], defaultMs: number): number {
  const known = [...others, 'timeoutMs'];
  if (Object.keys(params).some((name) => !known.includes(name)))
    throw invalid(`the parameters are ${known.join(', ')}`);
  const ms = params.timeoutMs ?? defaultMs;
  if (typeof ms === 'number' && Number.isInteger(ms) && ms >= 1 && ms <= TIMEOUT_MS_MAX) return ms;
  throw invalid(`\`timeoutMs\` must be an integer from 1 to ${TIMEOUT_MS_MAX}`);
}

export function bytesOf(text: unknown, what: string): Uint8Array {
  const bytes = Buffer.from(typeof text === 'string' ? text : '', 'base64');
  if (bytes.toString('base64') !== text) throw invalid(`${what} must be standard base64, with padding`);
  if (bytes.length > MESSAGE_BYTES_MAX) throw invalid(`${what} may have ${MESSAGE_BYTES_MAX} bytes`);
  return bytes;
}

/** Decodes all messages first, so that nothing is sent if one is invalid. */
export function privateMessagesOf(given: unknown, others: readonly string[]): (name: string) => Uint8Array {
  if (!isObject(given) || `${Object.keys(given).sort()}` !== `${[...others].sort()}`)
    throw invalid(`\`toEach\` must be an object with exactly these names: ${others.join(', ')}`);
  const messages = new Map(others.map((name) => [name, bytesOf(given[name], `the message to ${name}`)]));
  return (name) => messages.get(name) as Uint8Array;
}

export function textsOf(messages: ReadonlyMap<string, Uint8Array>): Record<string, string> {
  return Object.fromEntries(
    Array.from(messages, ([name, bytes]) => [name, Buffer.from(bytes).toString('base64')]),
  );
}
