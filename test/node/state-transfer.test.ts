import { expect, onTestFinished, test } from 'vitest';
import type { ClusterNode } from '../../src/node/index.ts';
import { replicate, type StateMachine } from '../../src/node/replicate/index.ts';
import { type MachineMessage, messageIn, textOf } from '../../src/node/replicate/messages.ts';
import { fetchState } from '../../src/node/replicate/state-transfer.ts';
import { TestCluster, until } from './kit.ts';

const NAME = 'notes';

function notes(length: number): StateMachine<{ text: string }, string, void> {
  return {
    name: NAME,
    initial: () => ({ text: 'x'.repeat(length) }),
    apply: (state, more) => {
      state.text += more;
    },
  };
}

/** Four nodes, of which p1 and p2 have the state. A test decides what the others do. */
async function four(length = 10) {
  const nodes = await new TestCluster({ ordered: true }).startAll();
  const [p0, p1, p2, p3] = nodes;
  if (p1 === undefined || p2 === undefined || p3 === undefined) throw new Error('four');
  const [replica] = await Promise.all([p1, p2].map((node) => replicate(node, notes(length))));
  if (replica === undefined) throw new Error('two');
  await replica.submit('!');
  return { p0, p1, p3, replica };
}

/** Calls `onMessage` for each message of the machine, in order. */
function listen(node: ClusterNode, onMessage: (message: MachineMessage, index: number) => void): void {
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const read = async (): Promise<void> => {
    for await (const { index, payload } of node.ordered({ signal: ending.signal })) {
      const message = messageIn(NAME, payload);
      if (message !== undefined) onMessage(message, index);
    }
  };
  void read();
}

test('a member that sends its state without end does not keep another one from getting it', async () => {
  const { p0: liar, p3: late } = await four();
  let piece = 0;
  listen(liar, (message, of) => {
    if (!('wants' in message) || message.attempt > 0) return;
    const drip = setInterval(() => {
      const next = textOf(NAME, { of, piece, pieces: 1_000_000, text: 'x' });
      liar.broadcast(next).catch(() => undefined);
      piece += 1;
    }, 100);
    onTestFinished(() => clearInterval(drip));
  });
  const { signal } = new AbortController();
  const about = { node: late, machine: NAME, signal, onProgress: undefined };
  const saved = await fetchState({ ...about, slowMs: 1_000 });
  expect(saved).toMatchObject({ state: { text: 'xxxxxxxxxx!' } });
  expect(piece).toBeGreaterThan(0);
}, 30_000);

test('a member that requests the state again and again gets it a few times only', async () => {
  const { p1, p3: greedy, replica } = await four(4_000_000);
  const asked = 40;
  let [offers, syncs] = [0, 0];
  listen(p1, (message) => {
    if ('digest' in message) offers += 1;
    if ('sync' in message) syncs += 1;
  });
  // p0 would have to send the state, and has none.
  for (let i = 0; i < asked; i += 1) await greedy.broadcast(textOf(NAME, { wants: `${i}`, attempt: 0 }));
  await greedy.broadcast('done', { waitFor: 'ordered' });
  // By the first one p1 has heard all requests, and by the second one all its answers have their place.
  for (const _ of [1, 2]) await replica.sync();
  await until(() => syncs === 2);
  expect(offers).toBeLessThan(asked);
}, 30_000);

test.each([
  ['in their order', ['cab', 'cab', 'cab'], 'cab'],
  ['sorted if the members differ in their order', ['cab', 'bca', 'cba'], 'abc'],
])('the keys of a state arrive %s', async (_, orders, expected) => {
  const [node, ...others] = await new TestCluster({ ordered: true }).startAll();
  for (const [i, other] of others.entries()) {
    const initial = () => Object.fromEntries(Array.from(orders[i] ?? '', (key) => [key, 0]));
    await replicate(other, { name: NAME, initial, apply: () => undefined });
  }
  const { signal } = new AbortController();
  const { state } = await fetchState({ node, machine: NAME, signal, onProgress: undefined, slowMs: 500 });
  expect(Object.keys(state as object).join('')).toBe(expected);
});
