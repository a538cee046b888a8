// Creates the definition with which a cluster continues after it has lost more than f members: src/clusters/member/epochs/README.md,
// "Recovery".

import { toBase64 } from '../../../base/base64.ts';
import { bytesEqual, fromHex, toHex } from '../../../base/bytes.ts';
import type { Committee } from '../../../base/committee/committee.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { MachineEntry } from '../../../proof/agreed-rules.ts';
import { checkedBundles } from '../../../proof/audit.ts';
import { decodeEntry } from '../../../proof/entry.ts';
import { ProofError } from '../../../proof/error.ts';
import { asRead, asWritten } from '../../../proof/machine-list.ts';
import type { RecoveredState, Recovery } from '../../../proof/recovery.ts';
import { rootOver, spanOf, TILE_WIDTH } from '../../../proof/tile.ts';
import { edgeSubtrees } from '../../../proof/tree.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
  serializeClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { nextCluster } from '../../host/membership/definition/next.ts';
import type { Card } from '../../host/membership/identity/card.ts';
import { sortedTopics, topicsDigest } from '../epochs/used-names.ts';
import { type Backup, openBackup } from './backup.ts';
import { type BackupWork, reportProgress, verifyBackup } from './contents.ts';
import { MachineUse } from './machine-use.ts';
import { readTopics } from './topics.ts';

/** A recovery leaves the weaknesses of older versions of the order behind. Only a vote adopts a later one. */
const RECOVERED_ORDER_VERSION_MIN = 7;
/** The most topics that a definition lists itself. It must still fit into a message. */
const MORE_TOPICS_MAX = 256;

/** Options of `recoverCluster`. */
export interface RecoverOptions extends BackupWork {
  /** The folders of all available backups, including those of surviving members. They need not be trusted. */
  readonly backups: readonly string[];
  /** The members of the recovered cluster. Each needs a new key, even a member that has survived. */
  readonly cards: readonly Card[];
  /** Default: the maximum for that number of members. */
  readonly faulty?: number | undefined;
  /**
   * Whether to trust data in the newest backup that no quorum has signed: a surviving member's states and its last
   * messages.
   */
  readonly trustUnsigned?: boolean | undefined;
  /** The machines that may restart from their initial state, because the newest backup cannot restore them. */
  readonly beginAnew?: readonly string[] | undefined;
  /** Called with each backup that could be opened, before any is chosen. */
  readonly onSource?: ((source: RecoverySource) => void) | undefined;
}

/** A summary of one backup. */
export interface RecoverySource {
  readonly dir: string;
  readonly epoch: number;
  /**
   * `certifiedIndex` is the last index that a quorum has signed. The backup may also contain later, unsigned messages.
   */
  readonly certifiedIndex: number;
  readonly index: number;
  /** When the checkpoint was signed, by the clock of the latest signer, in milliseconds since 1970. */
  readonly signedAtMs: number;
  readonly states: readonly {
    readonly machine: string;
    readonly index: number;
    readonly isCertified: boolean;
  }[];
}

/** The result of `recoverCluster`. */
export interface RecoveredCluster {
  /** The recovered definition. All of its members must still sign it. */
  readonly definition: ClusterDefinition;
  /** The newest source. At least one member starts with it as `fromBackup`. */
  readonly source: RecoverySource;
  /** The last index that is kept. The next message gets the one after it. */
  readonly index: number;
  /** For each earlier member: its messages with a higher number than `after` may be lost, even if they were confirmed. */
  readonly mayBeLost: readonly { readonly sender: string; readonly after: number }[];
  /** The machines that begin with their initial state. */
  readonly begunAnew: readonly string[];
  /**
   * The number of kept messages whose payloads the chosen backup lacks. Unless it is 0, that backup can conceal a state
   * machine that no definition lists, because only payloads reveal such a machine. Then check
   * `definition.recovered.machines` before anybody signs.
   */
  readonly missingPayloads: number;
}

interface Source {
  readonly backup: Backup;
  readonly report: RecoverySource;
  readonly topics: readonly Uint8Array[];
}

/**
 * Makes an unsigned definition that continues the record, the order and the states of the newest backup. `trusted` is
 * any definition of the lost cluster, preferably its last one. Nothing is written.
 * @throws ProofError for a backup that is damaged, foreign or forged; QuorumcastError ERR_USAGE if an option or a new
 * key is needed
 */
export async function recoverCluster(
  trusted: ClusterDefinition,
  options: RecoverOptions,
): Promise<RecoveredCluster> {
  if (!Array.isArray(options?.backups) || options.backups.length === 0 || !Array.isArray(options.cards))
    throw new QuorumcastError(
      'ERR_USAGE',
      'a recovery needs at least one folder in `backups`, and the `cards` (public keys and addresses) of all members',
    );
  const sources = await openAll(trusted, options);
  const newest = await newestOf(sources);
  const { backup, report } = newest;
  const definitions = backup.links.map(({ definition }) => parseClusterDefinition(definition, report.dir));
  requireNewKeys(options.cards, [...definitions, trusted]);
  if (backup.isRetired && options.trustUnsigned !== true)
    throw new ProofError(
      'retired',
      `only keys that were retired by epoch ${report.epoch} have signed the record in ${report.dir}`,
      'leave that source out; if you trust the member that it comes from, give --trust-unsigned (`trustUnsigned`)',
    );
  const size = options.trustUnsigned === true ? backup.end.size : backup.checkpoint.size;
  const index = backup.firstIndex + size - 1;
  if (
    index > (trusted.recovered?.ordered ?? index) &&
    definitions.every(({ digest }) => !bytesEqual(digest, trusted.digest))
  )
    throw new ProofError(
      'beyond-epoch',
      `${report.dir} has messages that the recovery in epoch ${trusted.epoch} has discarded`,
      'use the source of that recovery, or a later backup',
    );
  // Find the last epoch that begins within the kept part of the record. The backup may also hold a later definition, if
  // its member switched epochs after the last checkpoint.
  const last = backup.epochs.epochs.findLast(({ start }) => (start?.size ?? 0) <= size);
  const before = definitions.find(({ epoch }) => epoch === last?.number) ?? backup.definition;
  const kept = await about(report.dir, async () => {
    await verifyBackup(backup, options);
    return readKept(backup, size, before.committee, options);
  });
  // Collect the machines from all backups, because the newest one is untrusted and may omit a machine.
  const shown = sources.flatMap((source) =>
    source.report.states.flatMap(({ machine, isCertified }) => (isCertified ? [machine] : [])),
  );
  // If the trusted definition itself came from a recovery and the backup is older, add the machines that this recovery
  // kept: the backup may not show them.
  if (trusted.epoch > before.epoch)
    shown.push(...(trusted.recovered?.machines.map(({ name }) => name) ?? []));
  const { machines, begunAnew } = statesOf(
    backup,
    index,
    { ...kept, machines: [...kept.machines, ...shown] },
    options,
  );
  const lastOf = (name: string): number => kept.streams.get(name) ?? 0;
  const next = membersAfter(
    trusted.epoch > before.epoch && trusted.record !== undefined ? trusted : before,
    options,
  );
  const topics = recoveredTopics(newest, sources);
  const recovered = {
    size,
    ordered: index,
    edge: toBase64(await edgeAt(backup, size)),
    streams: next.members.map(({ name }) => ({ name, last: lastOf(name) })),
    machines,
    ...(topics && { topics }),
  };
  const file = {
    ...asRead(next.toJSON()),
    orderVersion: Math.max(before.orderVersion, trusted.orderVersion, RECOVERED_ORDER_VERSION_MIN),
    epoch: before.epoch + 1,
    previous: toHex(before.digest),
    newKeys: undefined,
    lastSeqs: undefined,
    recovered,
    machines: next.machines && machines.map(({ name }) => entryAfter(next, name, before.epoch + 1)),
  };
  const senders = new Set(
    [...before.members, ...(trusted.epoch > before.epoch ? trusted.members : [])].map(({ name }) => name),
  );
  return {
    definition: parseClusterDefinition(JSON.stringify(asWritten(file), undefined, 2), 'cluster'),
    source: report,
    index,
    mayBeLost: [...senders].sort().map((sender) => ({ sender, after: lastOf(sender) })),
    begunAnew,
    missingPayloads: kept.missingPayloads,
  };
}

/** Takes the topics of all sources, since nobody has signed them, and the newest may have missed a decision. */
function recoveredTopics(newest: Source, sources: readonly Source[]): Recovery['topics'] {
  const all = sortedTopics(sources.flatMap(({ topics }) => topics));
  if (all.length === 0) return undefined;
  const known = new Set(newest.topics.map(toHex));
  const more = all.map(toHex).filter((hex) => !known.has(hex));
  if (more.length > MORE_TOPICS_MAX)
    throw new QuorumcastError(
      'ERR_USAGE',
      `${newest.report.dir} is the newest source, but lacks ${more.length} topics of \`agree\` that the others have`,
      {
        hint: 'leave out either that source and lose its last messages, or the others and never use their topics again',
      },
    );
  return { count: all.length, digest: topicsDigest(all), ...(more.length > 0 && { more }) };
}

/**
 * Builds a machine's entry in the recovered definition. The machine keeps its agreed rules. If they were agreed in an
 * epoch that the backup does not reach, they count as agreed in the recovered epoch.
 */
function entryAfter(trusted: ClusterDefinition, name: string, epoch: number): MachineEntry {
  const { since, rules } = asRead(trusted.toJSON()).machines?.find((entry) => entry.name === name) ?? {};
  if (rules === undefined) return { name };
  const isNew = since !== undefined && since >= epoch;
  return {
    name,
    since: isNew ? epoch : since,
    rules: { ...rules, version: isNew ? 1 : rules.version, epoch: Math.min(rules.epoch, epoch) },
  };
}

/**
 * Opens all backups, and fails if any is unreadable. That backup may be the newest, so only the operator may decide to
 * omit it.
 */
async function openAll(trusted: ClusterDefinition, options: RecoverOptions): Promise<Source[]> {
  const trust = { cluster: serializeClusterDefinition(trusted) };
  const sources: Source[] = [];
  const failures: unknown[] = [];
  for (const dir of options.backups) {
    reportProgress(options, 'sources', sources.length, options.backups.length);
    const backup = await about(dir, () => openBackup(dir, trust)).catch(
      (error: unknown) => void failures.push(error),
    );
    if (backup === undefined) continue;
    const report: RecoverySource = {
      dir,
      epoch: backup.definition.epoch,
      certifiedIndex: backup.firstIndex + backup.checkpoint.size - 1,
      index: backup.end.index,
      signedAtMs: 1_000 * Math.max(...backup.signers.map(({ time }) => time)),
      states: backup.states.map(({ machine, index, isCertified }) => ({ machine, index, isCertified })),
    };
    options.onSource?.(report);
    const topics = await about(dir, () => readTopics(backup.fetch, backup.topics));
    sources.push({ backup, report, topics });
  }
  if (failures.length > 0) throw failures[0];
  return sources;
}

async function about<Value>(dir: string, work: () => Promise<Value>): Promise<Value> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof ProofError)) throw error;
    throw new ProofError(
      error.reason,
      error.message.startsWith(dir) ? error.message : `${dir} cannot be used: ${error.message}`,
      error.reason === 'recovered'
        ? error.hint
        : 'use another copy of it, or leave it out: data that only this source contains is then lost',
    );
  }
}

/**
 * Chooses the newest backup, judged by the data that a quorum has signed. If two have signed records of the same
 * length, more signed machine states count for more than more unsigned messages.
 */
async function newestOf(sources: readonly Source[]): Promise<Source> {
  const recoveryOf = ({ epochs }: Backup) =>
    epochs.epochs.findLast(({ recovered }) => recovered !== undefined);
  const rankOf = ({ backup, topics }: Source): number[] => [
    recoveryOf(backup)?.number ?? 0,
    backup.checkpoint.size,
    backup.states.filter(({ isCertified }) => isCertified).length,
    backup.states.length,
    backup.end.size,
    topics.length,
  ];
  const isNewer = (a: Source, b: Source): boolean => {
    const theirs = rankOf(b);
    return (
      (rankOf(a)
        .map((value, at) => value - (theirs[at] ?? 0))
        .find((difference) => difference !== 0) ?? 0) > 0
    );
  };
  const newest = sources.reduce((best, source) => (isNewer(source, best) ? source : best));
  for (const { backup, report } of sources) {
    // Entries that an earlier recovery has discarded do not count as a contradiction.
    if (
      backup === newest.backup ||
      (recoveryOf(backup)?.number ?? 0) < (recoveryOf(newest.backup)?.number ?? 0)
    )
      continue;
    const { size, root } = backup.checkpoint;
    const isPrefix = bytesEqual(
      await about(newest.report.dir, () => newest.backup.reader.rootAt(size)),
      root,
    );
    if (isPrefix && !signsBeyond(newest.backup, backup) && haveSameEpochs(newest.backup, backup)) continue;
    throw new ProofError(
      'fork',
      `${newest.report.dir} contradicts ${report.dir}, and a quorum of keys has signed both`,
      'keys were stolen, or their owners lie: keep both as evidence, find out which is true, and leave out the other',
    );
  }
  return newest;
}

/** Whether one backup's checkpoint reaches beyond the end that the other backup shows for the same epoch. */
function signsBeyond({ definition, checkpoint }: Backup, other: Backup): boolean {
  const end = other.epochs.epochs.find(({ number }) => number === definition.epoch)?.end;
  return end !== undefined && checkpoint.size > end.size;
}

/**
 * Whether two backups agree on their definitions. This matters because retired keys can approve a second successor,
 * whose members could then extend the real record at will.
 */
function haveSameEpochs(one: Backup, other: Backup): boolean {
  return one.epochs.epochs.every(({ number, digest }) =>
    other.epochs.epochs.every((epoch) => epoch.number !== number || epoch.digest === digest),
  );
}

/**
 * Refuses keys of the lost cluster. A cosignature does not name its epoch, so an old key's signatures of the discarded
 * entries would be valid in the new epoch.
 */
function requireNewKeys(cards: readonly Card[], earlier: readonly ClusterDefinition[]): void {
  const used = new Set(
    earlier.flatMap(({ members, record }) =>
      [...members.map(({ publicKey }) => publicKey), ...(record?.keys ?? [])].map(toHex),
    ),
  );
  const stale = cards.filter(({ publicKey, recordKey }) => used.has(publicKey) || used.has(recordKey ?? ''));
  if (stale.length === 0) return;
  throw new QuorumcastError(
    'ERR_USAGE',
    `the card of ${stale.map(({ name }) => name).join(', ')} has a key of the lost cluster, and a recovery needs new keys`,
    {
      hint: 'every member needs a new key from `quorumcast keygen`, also one that has survived: the old one may have signed messages that the recovery discards',
    },
  );
}

function membersAfter(before: ClusterDefinition, { cards, faulty }: RecoverOptions): ClusterDefinition {
  const without = before.members
    .map(({ name }) => name)
    .filter((name) => cards.every((card) => card.name !== name));
  return nextCluster(before, { cards, without, ordered: true, ...(faulty !== undefined && { faulty }) });
}

/** A summary of the part of the record that the recovery keeps. */
interface Kept {
  /** By sender: the number of its last message. */
  readonly streams: ReadonlyMap<string, number>;
  /** The machines that f+1 members have used. */
  readonly machines: readonly string[];
  readonly missingPayloads: number;
  /** Whether the source has every message from index 1 on. */
  readonly isWhole: boolean;
}

async function readKept(backup: Backup, size: number, committee: Committee, work: BackupWork): Promise<Kept> {
  const { reader, end, firstIndex } = backup;
  const streams = new Map<string, number>();
  const use = new MachineUse();
  let missingPayloads = 0;
  for await (const { tile, entries, digests, payloads } of checkedBundles(
    { reader, checkpoint: end },
    0,
    true,
  )) {
    const first = tile.index * TILE_WIDTH;
    for (const [at, bytes] of entries.slice(0, Math.max(0, size - first)).entries()) {
      const entry = decodeEntry(bytes);
      if (!entry.ok) continue;
      const { from, seq } = entry.value;
      streams.set(from, seq);
      const bundled = payloads[at];
      const payload =
        bundled === 'long' ? await reader.longPayload(first + at, digests[at] as Uint8Array) : bundled;
      if (typeof payload === 'object') use.add(from, payload);
      else missingPayloads += 1;
    }
    reportProgress(work, 'messages', first + tile.width, end.size);
  }
  const machines = use.confirmed(committee);
  return { streams, machines, missingPayloads, isWhole: firstIndex === 1 && missingPayloads === 0 };
}

/**
 * Chooses how to restore each machine: from its state in the backup, or otherwise by replaying all its messages.
 * @throws QuorumcastError ERR_USAGE
 */
function statesOf(
  { states, lacking }: Backup,
  last: number,
  kept: Kept,
  { trustUnsigned = false, beginAnew = [] }: RecoverOptions,
): { readonly machines: RecoveredState[]; readonly begunAnew: string[] } {
  const machines: RecoveredState[] = [];
  const begunAnew: string[] = [];
  for (const name of [
    ...new Set([...states.map(({ machine }) => machine), ...lacking, ...kept.machines]),
  ].sort()) {
    const state = states.find(({ machine }) => machine === name);
    if (state !== undefined && state.index <= last && (state.isCertified || trustUnsigned)) {
      const { index, root, log, seal } = state;
      machines.push({ name, index, root: toBase64(fromHex(root) as Uint8Array), log, seal });
    } else if (kept.isWhole) machines.push({ name, index: 0 });
    else if (beginAnew.includes(name)) begunAnew.push(name);
    else throw wouldBeginAnew(name, state !== undefined);
  }
  return { machines, begunAnew };
}

function wouldBeginAnew(name: string, isUnsigned: boolean): QuorumcastError {
  const has = isUnsigned ? 'only a state that no quorum has signed' : 'no state of it';
  const way = isUnsigned
    ? 'if you trust the member that it comes from, give --trust-unsigned (`trustUnsigned`)'
    : 'recover from a source that has it';
  return new QuorumcastError(
    'ERR_USAGE',
    `the machine "${name}" would begin anew with its initial state: the newest source has ${has}, and not all its messages`,
    { hint: `${way}; to lose that state, give --begin-anew ${name} (\`beginAnew\`)` },
  );
}

async function edgeAt({ reader }: Backup, size: number): Promise<Uint8Array> {
  const roots: Uint8Array[] = [];
  for (const { level, index, from, count } of edgeSubtrees(size).map(spanOf))
    roots.push(rootOver(nativeSha256, (await reader.hashes(level, index)).slice(from, from + count)));
  return Buffer.concat(roots);
}
