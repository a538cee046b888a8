import { randomBytes } from 'node:crypto';
import { open, readFile, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { reasonOf } from '../../../base/index.ts';
import { syncFile, syncFolder } from '../../platform/durable-file.ts';
import { QuorumcastError } from '../../platform/errors.ts';
import { type ClusterDefinition, shortDigest } from './definition.ts';

/**
 * Suffix of the file next to a key that stores the last approved successor. A member approves one successor of an epoch, and
 * after it only those that give up ever more members. The file is written before the approval is printed. It contains the
 * digest of the previous epoch, the approved digest, and the names of the given-up members.
 */
const SUFFIX = '.approved';

/**
 * Records durably that the owner of this key approves `next`. `instead`: even if it has approved another one.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH
 */
export async function noteApproval(
  keyPath: string,
  before: ClusterDefinition,
  next: ClusterDefinition,
  instead: boolean,
): Promise<void> {
  const path = `${keyPath}${SUFFIX}`;
  const approved = await readApproved(path);
  const epoch = hex(before.digest);
  const digest = hex(next.digest);
  const [earlier, ...gone] = approved.get(epoch)?.split(' ') ?? [];
  if (earlier === digest) return;
  const more = gone.every((name) => next.givenUp.includes(name)) && next.givenUp.length > gone.length;
  if (earlier !== undefined && !instead && !more) {
    const short = shortDigest(Buffer.from(earlier, 'hex'));
    throw new QuorumcastError(
      'ERR_CLUSTER_MISMATCH',
      `this key has approved another successor of epoch ${before.epoch}: ${short}, not ${next.shortDigest}`,
      {
        hint:
          'sign that one, or one that gives up more members; if it is dropped and no node was handed it, sign this one with --instead ' +
          '(nodes that were handed both would wait for each other)',
      },
    );
  }
  approved.set(epoch, [digest, ...next.givenUp].join(' '));
  await writeApproved(path, approved);
}

async function writeApproved(path: string, approved: ReadonlyMap<string, string>): Promise<void> {
  const draft = `${path}.${randomBytes(6).toString('hex')}.tmp`;
  try {
    const file = await open(draft, 'wx', 0o600);
    try {
      await file.writeFile(`${JSON.stringify(Object.fromEntries(approved))}\n`);
      await syncFile(file.fd);
    } finally {
      await file.close();
    }
    await rename(draft, path);
    await syncFolder(dirname(path));
  } catch (cause) {
    await rm(draft, { force: true });
    throw new QuorumcastError('ERR_CONFIG', `${path} cannot be written: ${reasonOf(cause)}`, {
      hint: 'the folder of the key must be writable: it keeps the key from approving two successors of one epoch',
      cause,
    });
  }
}

async function readApproved(path: string): Promise<Map<string, string>> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return new Map();
    throw unreadable(path, error);
  }
  const pairs = /^\{(.*)\}\n?$/.exec(text)?.[1]?.split(',') ?? [''];
  const found = pairs.map((pair) => /^"([0-9a-f]{64})":"([0-9a-f]{64}(?: [a-z0-9-]+)*)"$/.exec(pair));
  const approved = new Map<string, string>();
  for (const match of found) {
    if (match?.[1] === undefined || match[2] === undefined) throw unreadable(path, undefined);
    approved.set(match[1], match[2]);
  }
  return approved;
}

function unreadable(path: string, cause: unknown): QuorumcastError {
  return new QuorumcastError(
    'ERR_CONFIG',
    `${path} does not list the definitions that this key has approved`,
    {
      hint: 'put the right file back: without it the key could approve two successors of one epoch',
      cause,
    },
  );
}

function hex(digest: Uint8Array): string {
  return Buffer.from(digest).toString('hex');
}
