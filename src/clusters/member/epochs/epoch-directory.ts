import { join } from 'node:path';
import * as v from 'valibot';
import { bytesEqual, fromHex, toHex } from '../../../base/bytes.ts';
import { LOG_ID_BYTES } from '../../../base/codec/handshake.ts';
import { codeOf } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import { filesIn, readIfThere, readNowIfThere } from '../../../host/storage/files.ts';
import { newLogIdentity } from '../../../host/storage/open-log.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import { follows } from '../../../proof/definition.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
  serializeClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { withoutWeakSignatures } from '../../host/membership/definition/signatures.ts';
import { fileKind } from '../../host/membership/identity/identity.ts';
import { parseStrictJson } from '../../host/platform/strict-json.ts';
import { checksumField, checksummedJson, matchesChecksum } from '../../host/storage/json-checksum.ts';
import type { Host } from './internals.ts';

/** One epoch in a data directory. */
export interface EpochRecord {
  readonly cluster: ClusterDefinition;
  /** The file from which this record was read; undefined if this process has just written it. */
  readonly path?: string;
  /** The folder of its log, which may not exist yet. */
  readonly dir: string;
  /**
   * The identity of the epoch's log. It is chosen before the log exists, because peers may see it during the change.
   */
  readonly identity: { readonly logId: Uint8Array; readonly sentinel: number };
  /** The name of the member that recorded it. Downloaded epochs and files of earlier releases have none. */
  readonly member?: string | undefined;
  /** When it was recorded, wall clock, ISO 8601. */
  readonly since: string;
}

const schema = v.object({
  ...fileKind('epoch'),
  folder: v.string(),
  logId: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/, 'must be 32 digits of lower-case hex')),
  mark: v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(0xffff_ffff)),
  since: v.string(),
  cluster: v.string(),
  member: v.optional(v.string()),
  checksum: checksumField,
});

const NAME = /^epoch-([1-9][0-9]{0,9})(-[1-9][0-9]{0,2})?\.json$/;
/**
 * The file that marks this member as having left. It holds the digest of the definition without this member, and is
 * written once no other member needs this one any more.
 */
const LEFT = 'left';
const PUT_BACK =
  "put this member's own file back. If there is no copy, remove it and start with the definition in force, which `quorumcast cluster fetch` gets from another member";
/** The number of most recent epochs whose records a node keeps in memory. */
export const RECENT_EPOCHS = 8;
/** File names of log segments. */
export const SEGMENT = /^log-[0-9a-f]{16}\.qcl$/;

/**
 * Stores the definition of each epoch in the data directory, and knows where each epoch's log is.
 *
 * Each epoch has a file such as `epoch-2.json`, which is durable before any message depends on it. The log of the
 * member's first epoch is in the directory itself; later logs are in `epoch-2` and so on. An epoch has begun here once
 * its log exists. The next epoch may have several candidates, such as `epoch-2-1.json`. The one that gives up the
 * most members counts.
 *
 * `open` only reads. A starting node then calls `renew`, and `add` for each definition that it accepts.
 */
export class EpochDirectory {
  readonly dir: string;
  readonly host: Host;
  /** The first epoch that has a file; infinite if there is none. */
  oldest: number;
  readonly #member: string | undefined;
  #records: EpochRecord[];
  /** Epochs below this number are not kept in `records`, but read from disk on demand. Undefined if all are kept. */
  #floor: number | undefined;
  /** The numbers of the epochs below the floor, by digest. `definition` fills this on demand. */
  readonly #older = new Map<string, number>();
  #searched = 0;
  /** Files that existed at the start. */
  readonly #found: readonly string[];
  readonly #queue = new TaskQueue();
  /**
   * The digest of the definition with which this member left the cluster, from the file `left`; empty if it has not.
   */
  #left: string;

  private constructor(
    dir: string,
    host: Host,
    member: string | undefined,
    records: EpochRecord[],
    found: readonly string[],
    left: string,
    { oldest, floor }: { readonly oldest: number; readonly floor: number | undefined },
  ) {
    this.oldest = oldest;
    this.#floor = floor;
    this.dir = dir;
    this.host = host;
    this.#member = member;
    this.#records = records;
    this.#found = found;
    this.#left = left;
  }

  /**
   * Reads the epoch files of a data directory; a missing directory has none. Files that are written later name
   * `member` as their owner. With `recent` only the newest epochs are read and kept in `records`, and `inEpoch`
   * reads the others.
   * @throws QuorumcastError ERR_DATA_DIR for a file that is damaged, does not belong here or cannot be read
   */
  static async open(
    dir: string,
    host: Host,
    member?: string,
    which: 'all' | 'recent' = 'all',
  ): Promise<EpochDirectory> {
    const { disk } = host;
    const all = (await disk.list(dir).catch((error: unknown) => absent(dir, error))).filter((name) =>
      NAME.test(name),
    );
    const oldest = all.reduce((least, name) => Math.min(least, epochOf(name)), Number.POSITIVE_INFINITY);
    const newest = all.reduce((most, name) => Math.max(most, epochOf(name)), 0);
    const floor = which === 'all' ? undefined : newest - RECENT_EPOCHS + 1;
    const names = all.filter((name) => epochOf(name) >= (floor ?? 0));
    const files = await Promise.all(
      names.map(async (name) => ({ path: join(dir, name), record: await read(dir, name, disk) })),
    );
    for (const file of files) refuseForeign(file, files);
    const records = files
      .map(({ record }) => record)
      .sort(
        (a, b) => a.cluster.epoch - b.cluster.epoch || a.cluster.givenUp.length - b.cluster.givenUp.length,
      );
    const left = await readLeft(dir, records, disk);
    return new EpochDirectory(dir, host, member, records, names, left, { oldest, floor });
  }

  /**
   * Rewrites the files that `open` found, to make sure that they are durable. After a crash or a failed sync they may
   * exist only in the page cache, and syncing the same file again would have no effect.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async renew(): Promise<void> {
    for (const name of this.#found)
      await this.#write(name, String(await this.host.disk.read(join(this.dir, name))));
  }

  /**
   * Replaces weak signatures (non-canonical or small-order, see `isWeakSignature`) in the stored copy of a definition
   * by those of `given`, which the caller has checked.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async correctSignatures(given: ClusterDefinition): Promise<void> {
    for (const name of this.#found) {
      const record = await read(this.dir, name, this.host.disk);
      const cluster = withoutWeakSignatures(record.cluster, given);
      if (cluster === undefined) continue;
      const file: object = JSON.parse(String(await this.host.disk.read(join(this.dir, name))));
      await this.#write(name, checksummedJson({ ...file, cluster: serializeClusterDefinition(cluster) }));
      const at = this.#records.findIndex((known) => bytesEqual(known.cluster.digest, cluster.digest));
      this.#records[at] = { ...record, cluster };
    }
  }

  /** Returns the error for a file that another member has written; undefined if there is none. */
  async otherMember(): Promise<QuorumcastError | undefined> {
    for (const name of this.#found) {
      const { member } = await read(this.dir, name, this.host.disk);
      if (member === undefined || this.#member === undefined || member === this.#member) continue;
      const message = `${join(this.dir, name)} belongs to member ${member}, not to ${this.#member}`;
      return new QuorumcastError('ERR_DATA_DIR', message, {
        hint: "each member needs its own data directory: name this member's, or put its own file back",
      });
    }
    return undefined;
  }

  /** The records of the epochs that are kept in memory, oldest first. */
  get records(): readonly EpochRecord[] {
    return this.#records;
  }

  /** The records of one epoch, however old it is. @throws QuorumcastError ERR_DATA_DIR for a damaged file */
  inEpoch(epoch: number): readonly EpochRecord[] {
    if (epoch >= (this.#floor ?? 0)) return this.#records.filter(({ cluster }) => cluster.epoch === epoch);
    const found: EpochRecord[] = [];
    for (;;) {
      const name = `${nameOf(epoch, found.length)}.json`;
      const bytes = readOld(join(this.dir, name), this.host.disk);
      if (bytes === undefined) return found;
      found.push(parse(this.dir, name, String(bytes)));
    }
  }

  /** The definition with this digest, in hexadecimal. Each old file is searched once. @throws QuorumcastError ERR_DATA_DIR */
  definition(digest: string): ClusterDefinition | undefined {
    const among = (records: readonly EpochRecord[]): ClusterDefinition | undefined =>
      records.find(({ cluster }) => toHex(cluster.digest) === digest)?.cluster;
    const recent = among(this.#records);
    if (recent !== undefined) return recent;
    for (let epoch = Math.max(this.#searched + 1, this.oldest); epoch < (this.#floor ?? 0); epoch += 1) {
      this.#searched = epoch;
      for (const { cluster } of this.inEpoch(epoch)) this.#older.set(toHex(cluster.digest), epoch);
    }
    const epoch = this.#older.get(digest);
    return epoch === undefined ? undefined : among(this.inEpoch(epoch));
  }

  /** Records the epoch of this definition durably. Calls run one after another, because each needs its own name. */
  add(cluster: ClusterDefinition): Promise<EpochRecord> {
    return this.#queue.run(() => this.#add(cluster));
  }

  async #add(cluster: ClusterDefinition): Promise<EpochRecord> {
    const known = this.recordOf(cluster);
    if (known !== undefined) return known;
    const earlier = this.#records.filter((record) => record.cluster.epoch === cluster.epoch).length;
    const name = nameOf(cluster.epoch, earlier);
    const folder = this.#records.length === 0 ? '.' : name;
    const record = await this.write(name, folder, cluster, newLogIdentity(this.host.random));
    this.oldest = Math.min(this.oldest, cluster.epoch);
    if (this.#floor !== undefined) this.#floor = Math.max(this.#floor, cluster.epoch - RECENT_EPOCHS + 1);
    this.#records = [...this.#records, record].filter((one) => one.cluster.epoch >= (this.#floor ?? 0));
    return record;
  }

  /**
   * Writes the file `NAME.json` for the log in `folder`. This does not update `records`: open the directory again to
   * see it.
   */
  async write(
    name: string,
    folder: string,
    cluster: ClusterDefinition,
    identity: EpochRecord['identity'],
  ): Promise<EpochRecord> {
    const since = new Date(this.host.clock.wallMs()).toISOString();
    const file = {
      quorumcast: 'epoch',
      version: 1,
      folder,
      logId: toHex(identity.logId),
      mark: identity.sentinel,
      since,
      cluster: serializeClusterDefinition(cluster),
      ...(this.#member !== undefined && { member: this.#member }),
    };
    await this.#write(`${name}.json`, checksummedJson(file));
    return { cluster, dir: join(this.dir, folder), identity, member: this.#member, since };
  }

  /** Removes the file of a member's first epoch, which it has not begun. Open the directory again afterwards. */
  async abandon({ epoch }: ClusterDefinition): Promise<void> {
    await this.host.disk.remove(join(this.dir, `${nameOf(epoch, 0)}.json`));
    await this.host.disk.syncDirectory(this.dir);
  }

  /** The record of this definition; undefined if there is none. */
  recordOf({ epoch, digest }: Pick<ClusterDefinition, 'epoch' | 'digest'>): EpochRecord | undefined {
    return this.inEpoch(epoch).find(({ cluster }) => bytesEqual(cluster.digest, digest));
  }

  /** The possible successors of the epoch of `now`, the present one. */
  after(now: Pick<EpochRecord, 'cluster'>): readonly EpochRecord[] {
    return this.#records.filter(({ cluster }) => follows(now.cluster, cluster));
  }

  /** Whether the other members have switched to this definition without this member, and no longer need it. */
  hasLeft({ digest }: ClusterDefinition): boolean {
    return this.#left === toHex(digest);
  }

  /**
   * Records durably that this member has left, because no peer would tell it again after a restart.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async leave({ digest }: ClusterDefinition): Promise<void> {
    this.#left = toHex(digest);
    await this.#write(LEFT, this.#left);
  }

  /** Whether this epoch has begun here. */
  async hasBegun({ dir }: Pick<EpochRecord, 'dir'>): Promise<boolean> {
    const names = await this.host.disk.list(dir).catch((error: unknown) => absent(dir, error));
    return names.some((name) => SEGMENT.test(name));
  }

  #write(name: string, text: string): Promise<void> {
    return filesIn(this.dir, this.host.disk).write(name, text);
  }
}

/** @throws QuorumcastError ERR_DATA_DIR unless the error says that the file does not exist */
function absent(dir: string, error: unknown): readonly string[] {
  if (codeOf(error) === 'ENOENT') return [];
  return unreadable(dir, error);
}

function unreadable(path: string, cause: unknown): never {
  throw new QuorumcastError('ERR_DATA_DIR', `${path} cannot be read: ${reasonOf(cause)}`, {
    hint:
      codeOf(cause) === 'ENOTDIR'
        ? 'name a folder, or a path where one can be created'
        : 'it must belong to the user that runs the node: a node that once ran as root leaves files owned by root',
    cause,
  });
}

function epochOf(name: string): number {
  return Number(NAME.exec(name)?.[1]);
}

/**
 * The name of the file and folder for a definition. `earlier` is the number of definitions already stored for the same
 * epoch.
 */
function nameOf(epoch: number, earlier: number): string {
  return `epoch-${epoch}${earlier === 0 ? '' : `-${earlier}`}`;
}

function readOld(path: string, disk: Disk): Buffer | undefined {
  try {
    return readNowIfThere(path, disk);
  } catch (error) {
    return unreadable(path, error);
  }
}

async function read(dir: string, name: string, disk: Disk): Promise<EpochRecord> {
  const path = join(dir, name);
  return parse(dir, name, await disk.read(path).then(String, (error: unknown) => unreadable(path, error)));
}

function parse(dir: string, name: string, text: string): EpochRecord {
  const path = join(dir, name);
  const file = parseStrictJson(text, path, schema, { code: 'ERR_DATA_DIR', hint: PUT_BACK });
  if (!matchesChecksum(file)) throw wrongFile(`${path} does not match its checksum`);
  const cluster = parseClusterDefinition(file.cluster, path);
  if (cluster.epoch !== epochOf(name))
    throw wrongFile(`${path} has the definition of epoch ${cluster.epoch}`);
  if (file.folder !== '.' && `${file.folder}.json` !== name)
    throw wrongFile(`${path} names the folder of another epoch`);
  return {
    cluster,
    path,
    dir: join(dir, file.folder),
    identity: { logId: fromHex(file.logId) ?? new Uint8Array(LOG_ID_BYTES), sentinel: file.mark },
    member: file.member,
    since: file.since,
  };
}

interface EpochFile {
  readonly path: string;
  readonly record: EpochRecord;
}

/** @throws QuorumcastError ERR_DATA_DIR if the file does not follow the epoch before it */
function refuseForeign({ path, record }: EpochFile, all: readonly EpochFile[]): void {
  const before = all.filter((other) => other.record.cluster.epoch === record.cluster.epoch - 1);
  if (before[0] !== undefined && !before.some((other) => follows(other.record.cluster, record.cluster)))
    throw wrongFile(`${path} does not follow ${before[0].path}: one of them belongs to another cluster`);
}

/**
 * Reads the file `left`: the digest of the definition with which this member left the cluster. Empty if there is no
 * such file.
 * @throws QuorumcastError ERR_DATA_DIR
 */
async function readLeft(dir: string, records: readonly EpochRecord[], disk: Disk): Promise<string> {
  const path = join(dir, LEFT);
  const bytes = await readIfThere(path, disk).catch((error: unknown) => unreadable(path, error));
  if (bytes === undefined) return '';
  const digest = String(bytes);
  if (records.some(({ cluster }) => toHex(cluster.digest) === digest)) return digest;
  throw new QuorumcastError('ERR_DATA_DIR', `${path} names no epoch of this data directory`, {
    hint: 'it only records that this member has left the cluster: remove it',
  });
}

function wrongFile(message: string): QuorumcastError {
  return new QuorumcastError('ERR_DATA_DIR', message, { hint: PUT_BACK });
}
