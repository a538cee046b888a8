import * as v from 'valibot';
import { bytesEqual, toHex } from '../../../base/index.ts';
import {
  type EpochEnd,
  epochEndBytes,
  formatHandover,
  type Handover,
  parseHandover,
} from '../../../proof/index.ts';
import type { Files } from '../../../runtime/index.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
  serializeClusterDefinition,
} from '../../membership/cluster/index.ts';
import type { Identity } from '../../membership/identity/index.ts';
import { checksummedJson, matchesChecksum } from '../../storage/index.ts';

const fileJson = v.pipe(
  v.string(),
  v.parseJson(),
  v.strictObject({
    quorumcast: v.literal('chain'),
    version: v.literal(1),
    text: v.string(),
    checksum: v.string(),
  }),
  v.check((file) => matchesChecksum(file)),
  v.transform(({ text }) => text),
);

/** Options of `ChainStore`. */
export interface ChainStoreOptions {
  /** The folder `chain` of the data directory; undefined without one. */
  readonly files: Files | undefined;
  /** The definitions that the data directory has elsewhere. */
  readonly recorded: () => readonly ClusterDefinition[];
  /** A file cannot be used. Peers replace it. */
  readonly onDamage: (name: string) => void;
}

/** Keeps the definitions that lead to the present epoch, and the handovers between them. Its callers verify what they add. */
export class ChainStore {
  readonly #options: ChainStoreOptions;
  /** Both by the digest of a definition, in hexadecimal. A handover is under the definition that it leads to. */
  readonly #definitions = new Map<string, ClusterDefinition>();
  readonly #handovers = new Map<string, Handover>();
  /** By file name: the text that is not durable yet. */
  readonly #unsaved = new Map<string, string>();
  #saving: Promise<unknown> = Promise.resolve();
  #present: ClusterDefinition | undefined;

  constructor(options: ChainStoreOptions) {
    this.#options = options;
  }

  /** Makes this the present epoch, and reads the files of what leads to it. */
  async turn(cluster: ClusterDefinition): Promise<void> {
    const recorded = [...this.#options.recorded(), cluster];
    for (
      let [epoch, digest]: [number, Uint8Array | undefined] = [cluster.epoch, cluster.digest];
      digest;
      epoch -= 1
    ) {
      const wanted: Uint8Array = digest;
      const key = toHex(wanted);
      const isWanted = (definition: ClusterDefinition): boolean => bytesEqual(definition.digest, wanted);
      const definition: ClusterDefinition | undefined =
        this.#definitions.get(key) ??
        (await this.#read(definitionFile(epoch), (text) => parseClusterDefinition(text, ''), isWanted)) ??
        recorded.find(isWanted);
      if (definition === undefined) break;
      this.#definitions.set(key, definition);
      digest = definition.previous;
      if (digest === undefined || this.#handovers.has(key)) continue;
      const handover = await this.#read(handoverFile(definition), parseHandover, ({ next }) =>
        bytesEqual(next, wanted),
      );
      if (handover !== undefined) this.#handovers.set(key, handover);
    }
    this.#present = cluster;
  }

  async #read<Value>(
    name: string,
    parse: (text: string) => Value,
    belongs: (value: Value) => boolean,
  ): Promise<Value | undefined> {
    try {
      const text = await this.#options.files?.read(name);
      if (text === undefined) return undefined;
      const value = parse(v.parse(fileJson, text));
      if (belongs(value)) return value;
    } catch {
      // Whatever is wrong with the file, the remedy is the same.
    }
    this.#options.onDamage(name);
    return undefined;
  }

  /** The present definition and those before it, the newest first, as far as they are here without a gap. */
  get definitions(): readonly ClusterDefinition[] {
    const found: ClusterDefinition[] = [];
    for (let digest = this.#present?.digest; digest !== undefined; digest = found.at(-1)?.previous) {
      const definition = this.#definitions.get(toHex(digest));
      if (definition === undefined) break;
      found.push(definition);
    }
    return found;
  }

  definition(digest: string): ClusterDefinition | undefined {
    return this.#definitions.get(digest);
  }

  /** The handover that leads to the definition with this digest. Its end is right; its signatures may be too few. */
  handoverTo(digest: string | Uint8Array): Handover | undefined {
    return this.#handovers.get(typeof digest === 'string' ? digest : toHex(digest));
  }

  addDefinition(definition: ClusterDefinition): void {
    this.#definitions.set(toHex(definition.digest), definition);
    this.#unsaved.set(definitionFile(definition.epoch), serializeClusterDefinition(definition));
  }

  /** Adds signatures to the handover that leads to `next`. The first end that it is given stays. */
  addSignatures(next: ClusterDefinition, end: EpochEnd, added: Handover['signatures']): void {
    const known = this.handoverTo(next.digest);
    const handover = { ...(known ?? end), signatures: new Map([...(known?.signatures ?? []), ...added]) };
    if (handover.signatures.size === known?.signatures.size) return;
    this.#handovers.set(toHex(next.digest), handover);
    this.#unsaved.set(handoverFile(next), formatHandover(handover));
  }

  /** Adds the signature of this member of `next`. */
  sign(next: ClusterDefinition, end: EpochEnd, identity: Identity): void {
    const signed = this.handoverTo(next.digest) ?? end;
    this.addSignatures(next, signed, new Map([[identity.name, identity.sign(epochEndBytes(signed))]]));
  }

  get isSaved(): boolean {
    return this.#unsaved.size === 0;
  }

  /** Makes all that was added durable. It can be repeated after a failure. @throws QuorumcastError ERR_STORAGE_FAILED */
  save(): Promise<void> {
    const saved = this.#saving.then(async () => {
      for (const [name, text] of this.#unsaved) {
        await this.#options.files?.write(name, checksummedJson({ quorumcast: 'chain', version: 1, text }));
        if (this.#unsaved.get(name) === text) this.#unsaved.delete(name);
      }
    });
    this.#saving = saved.catch(() => undefined);
    return saved;
  }
}

function definitionFile(epoch: number): string {
  return `cluster-${epoch}.json`;
}

/** The file is named for the epoch that ends. */
function handoverFile(next: ClusterDefinition): string {
  return `handover-${next.epoch - 1}.json`;
}
