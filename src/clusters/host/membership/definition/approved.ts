import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { codeOf } from '../../../../base/realm.ts';
import { reasonOf } from '../../../../base/reason.ts';
import { replaceUserFile } from '../../../../host/platform/durable-file.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { type ClusterDefinition, shortDigest } from './definition.ts';

/**
 * Suffix of the file next to a key that stores the last approved successor. A member approves one successor of an
 * epoch, and after it only those that evict ever more lost members. The file is written before the approval is printed.
 * It contains the digest of the previous epoch, the approved digest, and the names of the given-up members.
 */
const SUFFIX = '.approved';

/**
 * Stored in place of the approved digest once the key has voted, because its node may then approve any proposal that it
 * has voted for. The names that follow are all members that any of those proposals evicts. Earlier releases read this
 * value as the digest of some other definition, and therefore refuse the same files.
 */
const VOTED = '0'.repeat(64);

type Successor = Pick<ClusterDefinition, 'digest' | 'shortDigest' | 'givenUp'>;
type Epoch = Pick<ClusterDefinition, 'digest' | 'epoch'>;

/**
 * Records durably that the owner of this key approves `next`. With `instead`, an earlier approval or vote is
 * overridden.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_CONFIG
 */
export function noteApproval(
  keyPath: string,
  before: Epoch,
  next: Successor,
  instead: boolean,
): Promise<void> {
  return note(keyPath, before, (earlier, gone) => {
    if (earlier !== undefined && !instead) refuseRival(before, next, earlier, gone);
    return [hex(next.digest), ...next.givenUp];
  });
}

/**
 * Records durably that the owner of this key votes for `next`. A key may vote for several proposals, but cannot approve
 * a definition file afterwards. If the key has already approved a file, the vote is checked and stored like another
 * approval. With `instead`, an earlier approval is overridden.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_CONFIG
 */
export async function noteVote(
  keyPath: string,
  before: Epoch,
  next: Successor,
  instead: boolean,
): Promise<void> {
  const change = (earlier: string | undefined, gone: readonly string[]): readonly string[] => {
    if (earlier === undefined || earlier === VOTED) return [VOTED, ...new Set([...gone, ...next.givenUp])];
    if (instead) return [VOTED, ...next.givenUp];
    refuseRival(before, next, earlier, gone);
    return [hex(next.digest), ...next.givenUp];
  };
  // After a change of its key a member runs with NAME.key.next, and may sign files with it under either name.
  const old = keyPath.replace(/\.next$/, '');
  for (const path of [old, `${old}.next`])
    if (path === keyPath || existsSync(path)) await note(path, before, change);
}

async function note(
  keyPath: string,
  before: Epoch,
  change: (earlier: string | undefined, gone: readonly string[]) => readonly string[],
): Promise<void> {
  const path = `${keyPath}${SUFFIX}`;
  const approved = await readApproved(path);
  const epoch = hex(before.digest);
  const [earlier, ...gone] = approved.get(epoch)?.split(' ') ?? [];
  const entry = change(earlier, gone).join(' ');
  if (entry !== approved.get(epoch)) await writeApproved(path, approved.set(epoch, entry));
}

/**
 * Prevents a key from approving two rival successors of one epoch.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH unless `next` is the definition approved earlier, or evicts the same
 * lost members and more
 */
function refuseRival({ epoch }: Epoch, next: Successor, earlier: string, gone: readonly string[]): void {
  const more = gone.every((name) => next.givenUp.includes(name)) && next.givenUp.length > gone.length;
  if (more || earlier === hex(next.digest)) return;
  if (earlier === VOTED) {
    throw new QuorumcastError(
      'ERR_CLUSTER_MISMATCH',
      `this key has voted in epoch ${epoch}, so its node may approve another successor than ${next.shortDigest}`,
      {
        hint: 'withdraw all its votes with `quorumcast cluster vote DIGEST --withdraw`; if that succeeds, repeat this with --instead',
      },
    );
  }
  const short = shortDigest(Buffer.from(earlier, 'hex'));
  throw new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `this key has approved another successor of epoch ${epoch}: ${short}, not ${next.shortDigest}`,
    {
      hint:
        'sign that one, or one that gives up more members; if it is dropped and no node was handed it, repeat this with --instead ' +
        '(nodes that were handed both would wait for each other)',
    },
  );
}

async function writeApproved(path: string, approved: ReadonlyMap<string, string>): Promise<void> {
  try {
    await replaceUserFile(path, `${JSON.stringify(Object.fromEntries(approved))}\n`, 0o600);
  } catch (cause) {
    throw new QuorumcastError('ERR_CONFIG', `${path} cannot be written: ${reasonOf(cause)}`, {
      hint: 'the folder of the key must be writable, unless the member has the setting `supervised`: this file keeps the key from approving two successors of one epoch',
      cause,
    });
  }
}

async function readApproved(path: string): Promise<Map<string, string>> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return new Map();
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
