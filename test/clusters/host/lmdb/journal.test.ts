import { setImmediate } from 'node:timers/promises';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Prng } from '../../../../dist/base/prng.js';
import { openDiskState } from '../../../../dist/clusters/host/lmdb/open.js';
import { VirtualDisk } from '../../../../dist/lab/virtual/disk.js';
import { runs, seeds } from '../../../kit/runs.ts';
import { expectContents, histories, playAgainstModel } from '../../../kit/state-model.ts';

const PATH = '/data/bank.state.journal';

const open = (disk, owner = 'a cluster') => openDiskState({ dir: '/data', machine: 'bank', owner, disk });
const version = (n) => new Map(Array.from({ length: 40 }, (_, i) => [`key ${i}`, `${n}`.padEnd(20 * i)]));

/** Carries out the calls to the disk until the promise is settled, or `limit` of them. Returns whether it is. */
async function work(calls, promise, limit = Infinity) {
  let isSettled = false;
  const settle = () => {
    isSettled = true;
  };
  promise.then(settle, settle);
  for (await setImmediate(); !isSettled && calls.done < limit; await setImmediate())
    if (calls.waiting > 0) calls.step();
  return isSettled;
}

async function done(calls, promise) {
  await work(calls, promise);
  return promise;
}

describe('the state on a virtual disk', () => {
  it('agrees with a model', async () => {
    await fc.assert(
      fc.asyncProperty(histories, (history) => {
        const calls = new VirtualDisk(new Prng(1)).open();
        return done(
          calls,
          playAgainstModel(() => open(calls), history),
        );
      }),
      { numRuns: runs(40) },
    );
  });

  it.each(['before', 'torn', 'failed', 'after'])(
    'has the last or the running commit after a loss of power (%s) at any call',
    async (way) => {
      for (const seed of seeds(4)) {
        for (let limit = 0; limit < 30; limit += 1) {
          const disk = new VirtualDisk(new Prng(100 * seed + limit));
          const calls = disk.open();
          const store = await open(calls);
          let resolved = 0;
          while (await work(calls, store.commit(version(resolved + 1), `${resolved + 1}`), limit))
            resolved += 1;
          calls.end(way);
          disk.losePower();
          const found = await open(disk.open());
          expect([resolved, resolved + 1]).toContain(Number(found.meta));
          expect(found.get('key 39')).toBe(found.meta === '' ? undefined : version(found.meta).get('key 39'));
        }
      }
    },
  );

  it('reads as before when a call fails, and takes the commit again', async () => {
    for (let failing = 0; failing < 9; failing += 1) {
      const disk = new VirtualDisk(new Prng(failing));
      const calls = disk.open();
      const store = await open(calls);
      let n = 1;
      let commit = store.commit(version(n), `${n}`);
      for (; await work(calls, commit, failing); commit = store.commit(version(n), `${n}`)) n += 1;
      calls.fail(failing % 2 ? 'EIO' : 'ENOSPC');
      await expect(done(calls, commit)).rejects.toMatchObject({
        code: 'ERR_STORAGE_FAILED',
        retryable: true,
      });
      expect(Number(store.meta)).toBe(n - 1);
      await done(calls, store.commit(version(n), `${n}`));
      calls.end('before');
      disk.losePower();
      expectContents(await open(disk.open()), version(n));
    }
  });

  it('does not grow with the number of commits', async () => {
    const calls = new VirtualDisk(new Prng(1)).open();
    const store = await open(calls);
    for (let n = 0; n < 30; n += 1) await done(calls, store.commit(version(n), ''));
    expect((await calls.read(PATH)).length).toBeLessThan(150_000);
  });

  it('notices a flipped bit or a cut, also in the last commit, and another owner', async () => {
    const calls = new VirtualDisk(new Prng(1)).open();
    const store = await open(calls);
    for (const n of [1, 2]) await done(calls, store.commit(version(n), ''));
    const file = await calls.read(PATH);
    const openWith = (bytes) => open({ read: async () => bytes });
    for (const at of [0, 45, 1_000, file.length - 1]) {
      await expect(openWith(Buffer.from(file.with(at, file[at] ^ 1)))).rejects.toMatchObject({
        code: 'ERR_STORAGE_CORRUPT',
      });
      await expect(openWith(file.subarray(0, at))).rejects.toMatchObject({ code: 'ERR_STORAGE_CORRUPT' });
    }
    await expect(open(calls, 'another')).rejects.toMatchObject({ code: 'ERR_DATA_DIR' });
  });
});
