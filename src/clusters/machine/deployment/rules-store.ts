import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import type { Node } from '../../../node/node.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import { rulesDigest } from '../sandbox/rules-file.ts';
import { RulesExchange } from './rules-exchange.ts';

const STORES = new WeakMap<Node, RulesStore>();

/** Returns the rules store of a node. From the first call on, the node answers peers that ask for a file. */
export function rulesStoreOf(node: Node): RulesStore {
  const store = STORES.get(node) ?? new RulesStore(node);
  STORES.set(node, store);
  return store;
}

/**
 * Holds the rules files that this member's operator has voted for or handed to the node, or that a quorum has voted
 * for, so that the member can give them to other voters and put them into the order. Each is stored as DIGEST.rules, so its name is its checksum.
 *
 * What peers merely propose costs neither memory nor disk here.
 */
export class RulesStore {
  readonly #node: Node;
  readonly #exchange: RulesExchange;
  /** By digest: the files that were kept or read since the node started. */
  readonly #held = new Map<string, Uint8Array>();
  /** The digests of the files that `obtain` is getting. */
  readonly #obtaining = new Set<string>();
  /** Two calls of `keep` must not write one file at once. */
  readonly #keeping = new TaskQueue();

  constructor(node: Node) {
    this.#node = node;
    this.#exchange = new RulesExchange(node, (digest) => this.get(digest));
  }

  /** Stores files durably. `files` has them by their digests. @throws QuorumcastError ERR_STORAGE_FAILED */
  keep(files: ReadonlyMap<string, Uint8Array>): Promise<void> {
    return this.#keeping.run(() => this.#store(files));
  }

  /** Returns whether this member has a file. If not, it begins to get the file from its peers and to store it. */
  async obtain(digest: string): Promise<boolean> {
    if (this.#obtaining.has(digest)) return false;
    if ((await this.get(digest)) !== undefined) return true;
    this.#obtaining.add(digest);
    void this.#exchange
      .download(digest)
      .then((file) => file && this.keep(new Map([[digest, file]])))
      // A failed download or write can be ignored: the next call of `obtain` tries again.
      .catch(() => undefined)
      .then(() => this.#obtaining.delete(digest));
    return false;
  }

  async #store(files: ReadonlyMap<string, Uint8Array>): Promise<void> {
    for (const [digest, bytes] of files) {
      if ((await this.get(digest)) !== undefined) continue;
      await this.#node.ports.storage.files?.write(fileOf(digest), decodeUtf8(bytes));
      this.#held.set(digest, bytes);
    }
  }

  /** Returns undefined if this member lacks the file, or its copy is damaged. Never rejects. */
  async get(digest: string): Promise<Uint8Array | undefined> {
    const node = this.#node;
    const { storage, platform } = node.ports;
    const held =
      this.#held.get(digest) ?? (node.hasBegun ? node.current.definition.rulesFiles?.get(digest) : undefined);
    if (held !== undefined) return held;
    const text = await storage.files?.read(fileOf(digest)).catch(() => undefined);
    const bytes = text === undefined ? undefined : encodeUtf8(text);
    if (bytes === undefined || rulesDigest(bytes, platform.sha256) !== digest) return undefined;
    this.#held.set(digest, bytes);
    return bytes;
  }

  /** Like `get`, but asks the peers if need be. A downloaded file is not stored. */
  async find(digest: string): Promise<Uint8Array | undefined> {
    return (await this.get(digest)) ?? this.#exchange.download(digest);
  }
}

function fileOf(digest: string): string {
  return `${digest}.rules`;
}
