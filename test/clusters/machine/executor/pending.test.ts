import { expect, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { PendingState } from '../../../../src/clusters/machine/executor/state/pending.ts';
import { nativeHashBytes } from '../../../../src/host/platform/sha256.ts';
import { encodeKey, USER_SPACE } from '../../../../src/proof/trie/key.ts';
import { MemoryStates } from '../../../../src/proof/trie/memory.ts';
import { runs } from '../../../kit/runs.ts';

const LONG = '1'.repeat(5_000);
const keysUpTo = (count) => Array.from({ length: count }, (_, i) => encodeKey([i]));

/** A state over a store with these keys. `read.entries` counts the entries that ranges get from the store. */
async function stateWith(keys, value, onPass = undefined) {
  const store = new MemoryStates(nativeHashBytes).open('state', { owner: 'test' });
  await store.commit(new Map(keys.map((key) => [key, value])), '');
  const read = { entries: 0 };
  const range = (options) => {
    const found = store.range(options);
    read.entries += found.length;
    return found;
  };
  return { store, read, state: new PendingState({ get: (key) => store.get(key), range }, onPass) };
}

test.each([false, true])(
  'ranges with any start pass deleted keys once, with reverse: %s',
  async (reverse) => {
    const keys = keysUpTo(1_000);
    const { state, read } = await stateWith(keys, '1');
    for (const key of keys) state.set(key, undefined);
    state.set(keys[500], '2');
    for (let i = 0; i < 100; i += 1) {
      const bound = reverse ? { before: keys[999 - i] } : { after: keys[i] };
      expect(state.range({ prefix: USER_SPACE, reverse, ...bound })).toEqual([[keys[500], '2']]);
    }
    expect(read.entries).toBeLessThan(2 * keys.length);
  },
);

test.each([
  ['a machine', undefined],
  ['a call', () => undefined],
])('long values that the writes of %s hide are read once', async (_, onPass) => {
  const keys = keysUpTo(50);
  const { state, read } = await stateWith(keys, LONG, onPass);
  for (const key of keys) state.set(key, '0');
  for (let i = 0; i < 10; i += 1) expect(state.range({})).toEqual(keys.map((key) => [key, '0']));
  expect(read.entries).toBe(50);
});

test('ranges equal those of a map under random writes, rollbacks, commits and snapshots', async () => {
  const keys = keysUpTo(80);
  for (let seed = 0; seed < runs(200); seed += 1) {
    const prng = new Prng(seed);
    const below = (count) => prng.bytes(1)[0] % count;
    const { state, store } = await stateWith(keys, LONG);
    const model = new Map(keys.map((key) => [key, LONG]));
    let [snapshot, frozen] = [state.snapshot(), new Map(model)];
    const check = (reader, values) => {
      const [after, before] = [keys[below(160)], keys[below(160)]];
      const range = { prefix: USER_SPACE, after, before, reverse: below(2) === 0, limit: 1 + below(40) };
      const inside = keys.filter((key) => values.get(key) && key > (after ?? '') && key < (before ?? '\xff'));
      const expected = (range.reverse ? inside.reverse() : inside).slice(0, range.limit);
      expect(reader.range(range)).toEqual(expected.map((key) => [key, values.get(key)]));
    };
    for (let step = 0; step < 100; step += 1) {
      const [first, value] = [below(80), [undefined, undefined, String(step), LONG + step][below(4)]];
      for (const key of keys.slice(first, first + (value ? 1 : below(20)))) {
        const [before, isUndone] = [state.before(key), below(20) === 0];
        state.set(key, value);
        if (isUndone) {
          state.range({});
          state.restore(key, before);
        } else model.set(key, value);
      }
      if (below(30) === 0) [snapshot, frozen] = [state.snapshot(), new Map(model)];
      if (below(30) === 0) {
        const batch = state.freeze();
        await store.commit(batch.writes, '');
        check(state, model);
        state.committed(batch);
      }
      check(state, model);
      check(snapshot, frozen);
      check(new PendingState(state.reader(), () => undefined), model);
    }
  }
});
