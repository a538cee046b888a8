// Runs the bundle for browsers, and compares it with the modules that Node runs.
import { expect, test } from 'vitest';
import * as bundled from '../../dist/bundled/group.mjs';
import * as whole from '../../dist/group.js';

/** Uses every call of a group, rightly and wrongly, and returns all that its program sees. */
async function play({ ask, createMemoryRelay, generateKey, joinGroup }) {
  const keys = Array.from({ length: 4 }, generateKey);
  const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
  const common = { name: 'bundle', members, transport: createMemoryRelay(), shards: true };
  const groups = await Promise.all(keys.map((key) => joinGroup({ ...common, key })));
  const [anna, ben] = groups;
  const all = (call) => Promise.all(groups.map(call));
  const failure = (call) =>
    Promise.resolve()
      .then(call)
      .then(
        () => expect.unreachable(),
        ({ code, message, hint }) => ({ code, message, hint }),
      );
  await anna.broadcast('a move', { idempotencyKey: 'move', waitFor: 'ordered' });
  await anna.sendPrivate('p1', 'a secret');
  return [
    (await ben.ordered().next()).value.text(),
    (await ben.privateMessages().next()).value.text(),
    await all(async (group) => (await group.agree('bit', 1)).value),
    await all(async (group) => (await group.agree('bytes', 'yes')).value),
    await all(async (group) => (await group.gather('ready', 'yes')).contributions.length),
    new Set(await all(async (group) => `${await group.random('roll')}`)).size,
    await all(async (group) => {
      const onChange = ({ answer }) => void answer?.(group.name);
      return (await ask(group, 'bids', { sealed: true, timeoutMs: 600_000, onChange })).answers;
    }),
    await failure(() => ask(anna, 'bids', { timeoutMs: 0 })),
    anna.status().peers.map(({ name }) => name),
    await failure(() => anna.broadcast('another', { idempotencyKey: 'move' })),
    await failure(() => anna.broadcast(new Uint8Array(2 ** 21))),
    await failure(() => anna.broadcast('late', { signal: AbortSignal.abort() })),
    await failure(() => anna.agree('long', new Uint8Array(2 ** 20))),
    await failure(() => anna.ordered({ from: 'd1' })),
    await failure(() => joinGroup({ ...common, key: { ...keys[3], sign: () => new Uint8Array(3) } })),
    await all(async (group) => (await group.close({ timeoutMs: 0 })).error),
    await failure(() => anna.broadcast('closed')),
  ];
}

test('the bundle gives the same results and errors as the modules', async () => {
  const [actual, expected] = await Promise.all([play(bundled), play(whole)]);
  expect(actual).toEqual(expected);
});

// The bundle leaves out the fields of a node's status that groups do not read.
test('a member that is alone has the same status in the bundle', async () => {
  const keys = Array.from({ length: 4 }, whole.generateKey);
  const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
  async function alone({ createMemoryRelay, joinGroup }) {
    const group = await joinGroup({ name: 'alone', members, key: keys[0], transport: createMemoryRelay() });
    await group.broadcast('unheard');
    const status = group.status();
    await group.close({ timeoutMs: 0 });
    return status;
  }
  const [actual, expected] = [await alone(bundled), await alone(whole)];
  expect(expected.reasons).not.toEqual([]);
  expect(actual).toEqual(expected);
});
