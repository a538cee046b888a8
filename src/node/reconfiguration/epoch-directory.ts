import { join } from 'node:path';
import * as v from 'valibot';
import { bytesEqual, codeOf, fromHex, reasonOf, toHex } from '../../base/index.ts';
import { LOG_ID_BYTES } from '../../codec/index.ts';
import {
  type ClusterDefinition,
  follows,
  parseClusterDefinition,
  serializeClusterDefinition,
  withoutWeakSignatures,
} from '../membership/cluster/index.ts';
import { fileKind } from '../membership/identity/index.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { parseStrictJson } from '../platform/strict-json.ts';
import { type Disk, filesIn, newLogIdentity } from '../storage/index.ts';
import { HOST, type Host } from './surroundings.ts';

/** One epoch in a data directory. */
export interface EpochRecord {
  readonly cluster: ClusterDefinition;
  /** The folder of its log, which may not exist yet. */
  readonly dir: string;
  /** The identity of its log. It is chosen before the log exists, since peers may have seen it. */
  readonly identity: { readonly logId: Uint8Array; readonly sentinel: number };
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
});

const NAME = /^epoch-([1-9][0-9]{0,9})(-[1-9][0-9]{0,2})?\.json$/;
/** Names the definition without this member, once no other member needs it any more. */
const LEFT = 'left';
/** File names of log segments. */
export const SEGMENT = /^log-[0-9a-f]{16}\.qcl$/;

/**
 * The epochs in a data directory. Each has a file, such as `epoch-2.json`, which is durable before any message depends on it.
 * The log of the first epoch is in the directory itself, others are in `epoch-2` and so on. An epoch has begun here once its
 * log exists. There may be several definitions for the next one, such as `epoch-2-1.json`, each of which gives up more
 * members than the one before.
 */
export class EpochDirectory {
  readonly dir: string;
  readonly host: Host;
  readonly #records: EpochRecord[];
  /** Files that existed at the start. */
  readonly #found: readonly string[];
  #last: Promise<unknown> = Promise.resolve();
  /** The digest in the file `left`; empty without one. */
  #left: string;

  private constructor(
    dir: string,
    host: Host,
    records: EpochRecord[],
    found: readonly string[],
    left: string,
  ) {
    this.dir = dir;
    this.host = host;
    this.#records = records;
    this.#found = found;
    this.#left = left;
  }

  /** A missing directory has no epochs. @throws QuorumcastError ERR_DATA_DIR for a file that is damaged or cannot be read */
  static async open(dir: string, host: Host = HOST): Promise<EpochDirectory> {
    const { disk } = host;
    const names = (await disk.list(dir).catch((error: unknown) => absent(dir, error))).filter((name) =>
      NAME.test(name),
    );
    const records = await Promise.all(names.map((name) => read(dir, name, disk)));
    return new EpochDirectory(
      dir,
      host,
      records.sort(
        (a, b) => a.cluster.epoch - b.cluster.epoch || a.cluster.givenUp.length - b.cluster.givenUp.length,
      ),
      names,
      await disk.read(join(dir, LEFT)).then(String, () => ''),
    );
  }

  /**
   * Writes the records again. After a crash or a failed sync they may exist only in the kernel's memory, where syncing the
   * same file would have no effect.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async renew(): Promise<void> {
    for (const name of this.#found)
      await this.#write(name, String(await this.host.disk.read(join(this.dir, name))));
  }

  /**
   * Replaces weak signatures in the stored copy of a definition by those of `given`, which the caller has checked.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async correctSignatures(given: ClusterDefinition): Promise<void> {
    for (const name of this.#found) {
      const record = await read(this.dir, name, this.host.disk);
      const cluster = withoutWeakSignatures(record.cluster, given);
      if (cluster === undefined) continue;
      const file: object = JSON.parse(String(await this.host.disk.read(join(this.dir, name))));
      const text = JSON.stringify({ ...file, cluster: serializeClusterDefinition(cluster) });
      await this.#write(name, `${text}\n`);
      const at = this.#records.findIndex((known) => bytesEqual(known.cluster.digest, cluster.digest));
      this.#records[at] = { ...record, cluster };
    }
  }

  /** Oldest first. */
  get records(): readonly EpochRecord[] {
    return this.#records;
  }

  /** Records the epoch of this definition durably. Calls run one after another, because each needs its own name. */
  add(cluster: ClusterDefinition): Promise<EpochRecord> {
    const added = this.#last.then(() => this.#add(cluster));
    this.#last = added.catch(() => undefined);
    return added;
  }

  async #add(cluster: ClusterDefinition): Promise<EpochRecord> {
    const known = this.recordOf(cluster);
    if (known !== undefined) return known;
    const earlier = this.#records.filter((record) => record.cluster.epoch === cluster.epoch).length;
    const name = `epoch-${cluster.epoch}${earlier === 0 ? '' : `-${earlier}`}`;
    const folder = this.#records.length === 0 ? '.' : name;
    const identity = newLogIdentity(this.host.random);
    const since = new Date(this.host.clock.wallMs()).toISOString();
    const file = {
      quorumcast: 'epoch',
      version: 1,
      folder,
      logId: toHex(identity.logId),
      mark: identity.sentinel,
      since,
      cluster: serializeClusterDefinition(cluster),
    };
    await this.#write(`${name}.json`, `${JSON.stringify(file)}\n`);
    const record = { cluster, dir: join(this.dir, folder), identity, since };
    this.#records.push(record);
    return record;
  }

  /** The record of this definition; undefined if there is none. */
  recordOf({ digest }: ClusterDefinition): EpochRecord | undefined {
    return this.#records.find(({ cluster }) => bytesEqual(cluster.digest, digest));
  }

  /** The possible successors of the epoch of `now`, the present one. */
  after(now: Pick<EpochRecord, 'cluster'>): readonly EpochRecord[] {
    return this.#records.filter(({ cluster }) => follows(now.cluster, cluster));
  }

  /** Whether the others have gone over to this definition without this member, and do not need it any more. */
  hasLeft({ digest }: ClusterDefinition): boolean {
    return this.#left === toHex(digest);
  }

  /** Notes that durably: after a restart nobody tells this member. @throws QuorumcastError ERR_STORAGE_FAILED */
  async leave({ digest }: ClusterDefinition): Promise<void> {
    this.#left = toHex(digest);
    await this.#write(LEFT, this.#left);
  }

  /** Whether this epoch has begun here. */
  async hasBegun({ dir }: EpochRecord): Promise<boolean> {
    const names = await this.host.disk.list(dir).catch(() => []);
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
        ? 'name a folder, or a place where one can be made'
        : 'it must belong to the user that runs the node: a node that once ran as root leaves files owned by root',
    cause,
  });
}

async function read(dir: string, name: string, disk: Disk): Promise<EpochRecord> {
  const path = join(dir, name);
  const text = await disk.read(path).then(String, (error: unknown) => unreadable(path, error));
  const file = parseStrictJson(text, path, schema, {
    code: 'ERR_DATA_DIR',
    hint: 'this file is written by the node and not edited; put the right one back',
  });
  return {
    cluster: parseClusterDefinition(file.cluster, path),
    dir: join(dir, file.folder),
    identity: { logId: fromHex(file.logId) ?? new Uint8Array(LOG_ID_BYTES), sentinel: file.mark },
    since: file.since,
  };
}
