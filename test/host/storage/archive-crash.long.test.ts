// A crash, or a full disk, at each write of a log that fills files of decisions and drops its old segments.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { FileStore } from '../../../src/host/storage/file-store.ts';
import { KEEP_ALL } from '../../../src/host/storage/retention.ts';
import { CRASH_WAYS, VirtualDisk } from '../../../src/lab/virtual/disk.ts';
import { variants } from '../../kit/runs.ts';
import { CLUSTER, COMMITTEE, SELF } from '../../kit/store.ts';
import { decisionOf, PAGE, settle } from './decisions.ts';

const STEP = PAGE / 2 + 1;
const LOG = { dir: '/log', cluster: CLUSTER, committee: COMMITTEE, self: SELF, segmentBytes: 65_536 };
const open = (disk) => FileStore.open({ ...LOG, disk, retention: { ...KEEP_ALL, bytes: 65_536 } });

/** Carries out the writes of `work` up to the one with this number. Returns whether the work has ended before it. */
async function drive(calls, work, writes = Number.POSITIVE_INFINITY) {
  let hasEnded = false;
  const end = () => {
    hasEnded = true;
  };
  work.then(end, end);
  for (await nextTurn(); !hasEnded && calls.done < writes; await nextTurn())
    if (calls.waiting > 0) calls.step();
  return hasEnded;
}

test.each([...variants(['torn', ...CRASH_WAYS.filter((way) => way !== 'torn')]), 'ENOSPC'])(
  'no durable decision is lost, whichever write ends as "%s"',
  async (way) => {
    const paths = new Set();
    for (let writes = 0; ; writes += 1) {
      const disk = new VirtualDisk(new Prng(writes + 1));
      const calls = disk.open();
      let durable = 0;
      const life = (async () => {
        const store = await open(calls);
        for (; durable < 2 * PAGE; durable += STEP) {
          settle(store, durable, STEP);
          await store.sync();
          await store.trim();
        }
      })();
      if (await drive(calls, life, writes)) break;
      paths.add(calls.path);
      if (way === 'ENOSPC') {
        calls.fail(way);
        await drive(calls, life, writes + 10);
      }
      calls.end(way === 'ENOSPC' ? 'before' : way);
      disk.losePower();

      const again = disk.open();
      const opening = open(again);
      await drive(again, opening);
      const { archive } = await opening;
      const lost = [];
      for (let at = 0; at < durable; at += 61) if (archive.formsOf(`topic ${at}`).length !== 1) lost.push(at);
      expect([lost, archive.mayHaveForgotten], `write ${writes}`).toEqual([[], false]);
      if (durable > 0) expect(await archive.read(decisionOf(1))).toEqual(decisionOf(1).decision);
    }
    expect([...paths]).toContain('/log/decisions-00000001.qcd');
  },
);
