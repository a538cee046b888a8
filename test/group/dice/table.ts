// Helpers for the tests of `ask` with `random`, in whole members and virtual time.
import { expect } from 'vitest';
import { concatBytes } from '../../../src/base/bytes.ts';
import { peekAtDraw } from '../../../src/campaigns/groups/dice-liar.ts';
import { ROUND_MARKER } from '../../../src/group/rounds/round-runner.ts';
import { ask } from '../../../src/group.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { allowReserved } from '../../../src/node/calls/reserved.ts';
import { encodeRound } from '../../../src/protocol/rounds/codec.ts';
import { drawTopicOf } from '../../../src/protocol/rounds/held-draws.ts';
import { watch } from '../unanimous/table.ts';

export { watch };
export const QUOTA = { quotaBytes: 2 ** 20 };
export const AT_ONCE = { onChange: ({ answer }) => answer?.(1) };
export const topics = (count, prefix = '') => Array.from({ length: count }, (_, at) => `${prefix}${at}`);

/** Up to three members are unanimous. `reload` cuts a member's power, and replaces it in `members`. */
export async function seated(n, given = {}, seed = 1) {
  const world = new GroupWorld(n, seed);
  const options = { unanimous: n < 4, ...given };
  world.relay = ({ to, packet }) => world.deliver(to, packet, 20 + world.prng.below(10));
  const members = await world.startAll(options);
  await world.pass(1_000);
  async function reload(id, changes = {}) {
    members[id].kill();
    members[id] = await world.start(id, { ...options, ...changes });
    return members[id];
  }
  return { world, members, reload };
}

export const roll = ({ group }, topic, options = {}) =>
  watch(ask(group, topic, { timeoutMs: 60_000, random: true, ...options }));

export const isSettled = (call) => call.isDone === true;

/** Waits for watched calls, which must all have the same result. */
export async function sameResult(world, calls) {
  await world.until(() => calls.every(isSettled), 120_000);
  expect(calls[0]).toEqual({ isDone: true, value: expect.anything() });
  expect(calls).toEqual(calls.map(() => calls[0]));
  return calls[0].value;
}

/** A liar whose turn it is. It gets its `die` as soon as it has enough points, and answers when `move` is called. */
export function cheat(liar, topic) {
  const terms = { from: [liar.name], timeoutMs: 600_000 };
  const questions = [];
  roll(liar, topic, { ...terms, random: false, onChange: (question) => questions.push(question) });
  return { terms, die: watch(peekAtDraw(liar.parts, topic)), move: () => void questions[0].answer(1) };
}

/** Lets a liar broadcast any message in the draw of the question with this id. */
export function sayInDraw({ parts }, question, message) {
  const bytes = encodeRound(drawTopicOf(question), message);
  void parts.node.broadcast(allowReserved(concatBytes(ROUND_MARKER, bytes)));
}
