// Helpers for the tests of `ask` in whole members.
import * as v from 'valibot';
import { expect } from 'vitest';
import { concatBytes } from '../../src/base/bytes.ts';
import { ASK_MARKER } from '../../src/group/ask/ask-runner.ts';
import { ask } from '../../src/group.ts';
import { withInner } from '../../src/lab/rehearse/copies.ts';
import { allowReserved } from '../../src/node/calls/reserved.ts';
import { encodeAsk } from '../../src/protocol/ask/codec.ts';

export const MIB = 1_048_576;
export const KINDS = [
  ['open', false],
  ['sealed', true],
];
export const NUMBER = v.pipe(v.number(), v.integer());

/** Calls `ask`, and records what happens. Gives `value` as soon as it may, unless that is undefined. */
export function asking({ group }, topic, { value, ...options } = {}) {
  const call = {
    questions: [],
    get question() {
      return this.questions.at(-1);
    },
    isSettled: false,
  };
  const onChange = (question) => {
    call.questions.push(question);
    if (value !== undefined) void question.answer?.(value);
  };
  call.result = ask(group, topic, { timeoutMs: 10_000, schema: NUMBER, onChange, ...options })
    .then(
      ({ answers, index }) => ({ answers: Object.fromEntries(answers), index }),
      (error) => error,
    )
    .finally(() => {
      call.isSettled = true;
    });
  return call;
}

/** Each member answers with its number. */
export const askAll = (members, topic, options = {}) =>
  members.map((member) => asking(member, topic, { value: Number(member.name.slice(1)), ...options }));

/** Returns the result of these calls, which must be the same. */
export async function common(world, calls, withinMs = undefined) {
  const results = await world.wait(Promise.all(calls.map(({ result }) => result)), withinMs);
  expect(results).toEqual(results.map(() => results[0]));
  return results[0];
}

/** The member with an `ask` and a `random` that return what it keeps of a topic, as after a reload, and refuse no repeat. */
export function replaying(member) {
  const { asks, rounds } = member.parts;
  const group = { ...member.group, random: rounds.random.bind(rounds) };
  return { ...member, group: withInner(group, { ask: asks.ask.bind(asks) }) };
}

export const sentBy = ({ parts }) => parts.node.current.publisher.lastSeq;

/** Lets a liar broadcast any message. */
export function say({ parts }, topic, message) {
  return parts.node.broadcast(allowReserved(concatBytes(ASK_MARKER, encodeAsk(topic, message))));
}

export const openEntry = (from) => ({
  type: 'enter',
  terms: { from, sealed: false },
  key: new Uint8Array(0),
});

/** Drops the packets for which `isLost` holds, until the returned function is called. */
export function cut(world, isLost) {
  const { relay } = world;
  world.relay = (sent) => isLost(sent) || relay(sent);
  return () => {
    world.relay = relay;
  };
}

export const isolate = (world, { name }) => cut(world, ({ from, to }) => from === name || to === name);
