// What a proof costs in a small record and in a large one, on the real disk. `npm run bench -- order` reports it.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { DiskFolder } from '../../dist/clusters/host/storage/disk-folder.js';
import { nativeSha256 as sha256, nativeTextHash as textHash } from '../../dist/host/platform/sha256.js';
import { DISK } from '../../dist/host/storage/disk.js';
import { MerkleLog } from '../../dist/node/record/merkle-log.js';
import { encodeEntry } from '../../dist/proof/entry.js';
import { leafHash, verifyInclusion } from '../../dist/proof/tree.js';

const PROOFS = 2_000;
/** A prime, so that consecutive proofs are far apart and no cache has their entries. */
const STRIDE = 7_368_787;

/** @param {string} dir @param {number} size */
const open = async (dir, size) =>
  MerkleLog.open({ folder: new DiskFolder(dir, `record-${size}`, DISK), sha256, textHash });

/**
 * Writes a record, and proves entries all over it in a new process.
 * @param {string} dir @param {number} size
 * @returns {Promise<{ size: number, cpuMs: number, memoryBytes: number }>} processor time of a proof; memory of the process
 */
export async function proofCost(dir, size) {
  const log = await open(dir, size);
  const digest = sha256();
  while (log.size < size) {
    log.append(encodeEntry({ from: 'globex', seq: log.size + 1, digest }));
    if (log.size % 16_384 === 0) await log.flush();
  }
  await log.flush();
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--expose-gc', fileURLToPath(import.meta.url)],
    {
      env: { ...process.env, RECORD: JSON.stringify({ dir, size }) },
    },
  );
  return { size, ...JSON.parse(stdout) };
}

/** @param {{ dir: string, size: number }} record */
async function prove({ dir, size }) {
  const log = await open(dir, size);
  const tree = { size, root: log.root() };
  let began = process.cpuUsage();
  for (let proof = 0; proof < 2 * PROOFS; proof += 1) {
    // The first half warms up.
    if (proof === PROOFS) began = process.cpuUsage();
    const leaf = (proof * STRIDE) % size;
    const hash = leafHash(sha256, await log.entry(leaf));
    if (!verifyInclusion(sha256, tree, leaf, hash, await log.inclusion(leaf, size)))
      throw new Error(`the proof of leaf ${leaf} is wrong`);
  }
  const { user, system } = process.cpuUsage(began);
  globalThis.gc?.();
  globalThis.gc?.();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  console.log(
    JSON.stringify({ cpuMs: (user + system) / 1_000 / PROOFS, memoryBytes: heapUsed + arrayBuffers }),
  );
  await log.close();
}

if (process.env['RECORD'] !== undefined) await prove(JSON.parse(process.env['RECORD']));
