import * as v from 'valibot';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import { DISK } from '../../../host/storage/disk.ts';
import { filesIn } from '../../../host/storage/files.ts';
import type { SignedRecordKey } from '../../../node/calls/epochs.ts';
import type { Channel, Channels } from '../../../node/channels.ts';
import type { Files } from '../../../node/ports.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Identity } from '../../host/membership/identity/identity.ts';
import { signRecordKey, verifyRecordKey } from '../../host/membership/identity/record-key.ts';
import type { Logger } from '../../host/options/api.ts';
import { JsonFormat } from '../../host/storage/json-checksum.ts';

const FILE = 'record-keys.json';
/** The text of a key, in the file and on the channel: name, record key and signature. */
const LINE = /^([a-z0-9-]{1,32}) ([0-9a-f]{64}) ([0-9a-f]{128})$/;

const FORMAT = new JsonFormat('record-keys', { keys: v.array(v.string()) });

/** Options of `RecordKeyExchange`. */
export interface RecordKeyExchangeOptions {
  readonly channels: Channels;
  /** Undefined without a data directory. */
  readonly files: Files | undefined;
  readonly logger: Logger | undefined;
}

/**
 * Collects the record keys of a cluster that has no record yet. The definition does not contain them, so each member
 * sends its own key to its peers. The verified keys are saved in the data directory, where `cluster next` reads them.
 */
export class RecordKeyExchange {
  readonly #options: RecordKeyExchangeOptions;
  /** The verified record keys (with which members sign the record's checkpoints), by member name. */
  #keys = new Map<string, SignedRecordKey>();
  #channel: Channel | undefined;
  readonly #writing = new TaskQueue();

  constructor(options: RecordKeyExchangeOptions) {
    this.#options = options;
  }

  /** The verified keys of members of the present epoch. */
  get keys(): readonly SignedRecordKey[] {
    return [...this.#keys.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /**
   * Starts the exchange for an epoch that is about to begin. Never rejects: peers resend any keys that the file has
   * lost.
   */
  async beginEpoch(cluster: ClusterDefinition, identity: Identity): Promise<void> {
    const { channels, files } = this.#options;
    await this.close();
    this.#keys = new Map();
    if (cluster.record !== undefined) return;
    const stored = files === undefined ? [] : await keysIn(files, cluster);
    const own = signRecordKey(identity);
    this.#keys = new Map([...stored, own].map((key) => [key.name, key]));
    // Only the first key of each peer is verified: that takes milliseconds, and a correct peer's first key is valid.
    const heard = new Set<string>();
    const channel = channels.open('record-key', {
      linked: (peer) => channel.send(peer, encodeUtf8(lineOf(own))),
      receive: (from, body) => {
        if (heard.has(from) || this.#keys.has(from)) return;
        heard.add(from);
        this.#receive(cluster, from, decodeUtf8(body));
      },
    });
    this.#channel = channel;
    if (stored.length < this.#keys.size) this.#save(cluster);
    else this.#tellIfComplete(cluster);
  }

  /** Stops the exchange. Resolves once the collected keys are written to their file. */
  close(): Promise<unknown> {
    this.#channel?.close();
    return this.#writing.idle;
  }

  #receive(cluster: ClusterDefinition, from: string, line: string): void {
    const key = keyIn(line, cluster);
    if (key?.name !== from) {
      this.#options.logger?.warn('record.wrong-key', { peer: from });
      return;
    }
    this.#keys.set(from, key);
    this.#save(cluster);
  }

  #save(cluster: ClusterDefinition): void {
    const { files, logger } = this.#options;
    const text = FORMAT.format({ keys: this.keys.map(lineOf) });
    const isComplete = this.#keys.size === cluster.members.length;
    void this.#writing
      .run(() => files?.write(FILE, text))
      .then(
        () => (isComplete ? this.#tellIfComplete(cluster) : undefined),
        (cause: unknown) =>
          logger?.warn('record.keys-not-saved', { cause, hint: 'free disk space, then restart this member' }),
      );
  }

  #tellIfComplete({ members, ordered }: ClusterDefinition): void {
    if (!ordered || this.#keys.size < members.length) return;
    this.#options.logger?.info('record.available', {
      hint: 'all members have sent their record keys: `quorumcast cluster next` gives this cluster a record',
    });
  }
}

/** The record keys of members of this cluster that the node of a data directory has collected. */
export function readRecordKeys(
  dataDir: string,
  cluster: ClusterDefinition,
): Promise<readonly SignedRecordKey[]> {
  return keysIn(filesIn(dataDir, DISK), cluster);
}

async function keysIn(files: Files, cluster: ClusterDefinition): Promise<readonly SignedRecordKey[]> {
  const file = FORMAT.parse(await files.read(FILE).catch(() => undefined));
  return file?.keys.flatMap((line) => keyIn(line, cluster) ?? []) ?? [];
}

function lineOf({ name, recordKey, recordKeySignature }: SignedRecordKey): string {
  return `${name} ${recordKey} ${recordKeySignature}`;
}

/** Parses a line with a member's record key. Returns undefined unless the member that it names has signed the key. */
function keyIn(line: string, cluster: ClusterDefinition): SignedRecordKey | undefined {
  const [, name = '', recordKey = '', recordKeySignature = ''] = LINE.exec(line) ?? [];
  const member = cluster.memberNamed(name);
  const key = { name, recordKey, recordKeySignature };
  return member !== undefined && verifyRecordKey(key, member.publicKey) ? key : undefined;
}
