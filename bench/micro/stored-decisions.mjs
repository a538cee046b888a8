// What the decisions of a long epoch cost a cluster's member. They are written straight into a log with the smallest retention,
// which new processes then open. With a folder as its argument, this file is such a process.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Committee } from '../../dist/base/committee/committee.js';
import { FileStore } from '../../dist/host/storage/file-store.js';
import { KEEP_ALL } from '../../dist/host/storage/retention.js';

const SELF = fileURLToPath(import.meta.url);
const MIB = 2 ** 20;
const STARTS = 5;
const DECISIONS_PER_SYNC = 1_000;

/** @param {string} dir */
function openLog(dir) {
  const committee = new Committee(4, 1);
  const owner = { cluster: new Uint8Array(32), committee, self: committee.member(0) };
  return FileStore.open({ dir, ...owner, segmentBytes: MIB, retention: { ...KEEP_ALL, bytes: 8 * MIB } });
}

function usedBytes() {
  // Buffers are released by the second collection.
  globalThis.gc();
  globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** @param {string} dir */
async function measureStart(dir) {
  const [bytes, usage] = [usedBytes(), process.cpuUsage()];
  const store = await openLog(dir);
  if (store.archive.formsOf('payment 0').length !== 1) throw new Error('the first decision is lost');
  const { user, system } = process.cpuUsage(usage);
  const memoryMiB = (usedBytes() - bytes) / MIB;
  await store.close();
  return { memoryMiB, startSeconds: (user + system) / 1e6 };
}

/** The medians of several starts. @param {number} decisions */
export async function measureStored(decisions) {
  const dir = mkdtempSync(join(tmpdir(), 'quorumcast-decisions-'));
  try {
    const store = await openLog(dir);
    for (let at = 0; at < decisions; at += 1) {
      store.append({
        kind: 'settled',
        topic: `payment ${at}`,
        form: 'bit',
        decision: { value: at % 2, round: 1 },
      });
      if (at % DECISIONS_PER_SYNC === 0) await store.sync();
    }
    await store.close();
    const starts = Array.from({ length: STARTS }, () =>
      JSON.parse(execFileSync(process.execPath, ['--expose-gc', SELF, dir], { encoding: 'utf8' })),
    );
    const median = (key) => starts.map((start) => start[key]).sort((a, b) => a - b)[STARTS >> 1];
    const files = readdirSync(dir).filter((name) => name.endsWith('.qcd'));
    const diskMiB = files.reduce((sum, name) => sum + statSync(join(dir, name)).size, 0) / MIB;
    return { decisions, memoryMiB: median('memoryMiB'), diskMiB, startSeconds: median('startSeconds') };
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/** @param {Awaited<ReturnType<typeof measureStored>>} stored */
export function storedLine({ decisions, memoryMiB, diskMiB, startSeconds }) {
  return (
    `${decisions.toLocaleString('en')} stored decisions on bits: ${memoryMiB.toFixed(0)} MiB of memory, ` +
    `${diskMiB.toFixed(0)} MiB on the disk, ${startSeconds.toFixed(1)} s of processor time to open the log`
  );
}

if (process.argv[1] === SELF) console.log(JSON.stringify(await measureStart(process.argv[2])));
