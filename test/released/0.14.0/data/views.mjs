// How `make.mjs` and the programs look at a member.
import { createHash } from 'node:crypto';

export const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');
export const hex = (bytes) => Buffer.from(bytes).toString('hex');
/** Stands for a long value. */
export const hashOf = (value) => sha256(JSON.stringify(value)).slice(0, 32);
/** A message's text if that is short and plain; otherwise its length and hash. */
export function shown({ payload }) {
  const text = `${Buffer.from(payload)}`;
  return /^[^\0\ufffd]{1,40}$/u.test(text) ? text : `${payload.length} bytes ${sha256(payload).slice(0, 8)}`;
}
/** The messages of a reader up to the one with the text `last`. The reader is then closed. */
export async function upTo(reader, last) {
  const found = [];
  for await (const message of reader) if (found.push(message) && shown(message) === last) break;
  return found;
}
export const lineOf = (message) => `${message.senderName}#${message.seq} ${shown(message)}`;
/** Stands for all that a program may have stored about these messages. */
export const summaryOf = (messages) => `${messages.length} messages ${hashOf(messages.map((each) => [lineOf(each), each.index, each.digest]))}`;
export const patterned = (length, from = 0) => Uint8Array.from({ length }, (_, i) => (from + i) % 251);

/** The contributions of a `gather`, each with its sender's name. */
export const gatheredOf = ({ contributions }, nameOf = (name) => name) => contributions.map((each) => `${nameOf(each.senderName)}: ${shown(each)}`);
/** A lobby's `transport` within one process. */
export function memoryRooms({ createMemoryRelay }) {
  const rooms = new Map();
  return (room) => rooms.get(room) ?? rooms.set(room, createMemoryRelay()).get(room);
}
export const namesAt = (lobby) => lobby.status().seats.map(({ name }) => name);
/** Seven, the fewest among whom shards are sent. The first is the host. */
export const PEOPLE = ['Anna', 'Ben', 'Zoë 🌿', 'Dan', '<b>Eve</b>', '芳', 'Gus'];
/** The options of `ask` for a member that gives this answer as soon as it may. With undefined it gives none. */
export const answering = (value, more) => ({ timeoutMs: 600_000, onChange: (question) => void (value !== undefined && question.answer?.(value)), ...more });
/** The result of `ask`, as JSON can hold it. */
export const resultOf = ({ index, answers }) => [index, ...answers];
export const NAMES = ['anna', 'ben', 'cleo', 'dan'];
/** `ok`, or the code with which a promise rejects. */
export const endOf = (promise) => promise.then(() => 'ok', (error) => error.code);
/** The same as `resultOf`, for a question with a draw. */
export const drawnOf = (result) => [hex(result.random), ...resultOf(result)];
