import { join } from 'node:path';
import type { ProofDocument } from '../../api/index.ts';
import { codeOf } from '../../base/index.ts';
import type { PayloadHasher } from '../../crypto/index.ts';
import { type Fault, FaultLog } from '../../engine/index.ts';
import { equivocationProof } from '../../member/index.ts';
import type { ClusterDefinition } from '../membership/cluster/index.ts';
import { checkProof, memberVerify, parseProof, proofDocument } from '../membership/document.ts';
import { type Disk, filesIn } from '../storage/index.ts';

/** Pairs of signatures checked per member: limits the work that bad signatures cause. */
const ATTEMPTS_PER_MEMBER = 64;

/** Options of `EvidenceBook`. */
export interface EvidenceBookOptions {
  readonly cluster: ClusterDefinition;
  readonly hasher: PayloadHasher;
  /** Name of this node. */
  readonly by: string;
  /** Stores proofs across restarts; undefined without a data directory. */
  readonly folder: ProofFolder | undefined;
  readonly wallMs: () => number;
  /** Called for proofs that cannot be written or read. */
  readonly onTrouble: (message: string, cause: unknown) => void;
}

/** Misbehaviour that this node has seen, with proofs of equivocation, which it keeps in files. */
export class EvidenceBook extends FaultLog {
  readonly #attempts: number[];
  readonly #options: EvidenceBookOptions;
  readonly #verify: ReturnType<typeof memberVerify>;

  #written: Promise<void> = Promise.resolve();

  private constructor(options: EvidenceBookOptions) {
    const { cluster, wallMs } = options;
    super(cluster, wallMs);
    this.#options = options;
    this.#verify = memberVerify(cluster);
    this.#attempts = cluster.members.map(() => 0);
  }

  /** Begins with the proofs in the folder. */
  static async open(options: EvidenceBookOptions): Promise<EvidenceBook> {
    const { cluster, folder, onTrouble } = options;
    const book = new EvidenceBook(options);
    const onBad = (path: string, cause: unknown): void => onTrouble(`${path} is no evidence`, cause);
    for (const { path, document } of (await folder?.read(onBad)) ?? []) {
      const { proven, complaint } = checkProof(document, cluster);
      if (proven) book.recall(document);
      else onTrouble(`${path} proves nothing about ${document.accused.name}: ${complaint}`, undefined);
    }
    return book;
  }

  /** Resolves when all proofs so far are in their files, or cannot be. */
  get written(): Promise<void> {
    return this.#written;
  }

  protected override proofIn(
    { accused, about, payloads }: Fault,
    known: readonly ProofDocument[],
    seen: string,
  ): ProofDocument | undefined {
    if (about === undefined || payloads === undefined || about.sender !== accused) return undefined;
    const attempts = this.#attempts[accused] ?? 0;
    if (attempts >= ATTEMPTS_PER_MEMBER) return undefined;
    if (known.some(({ instance }) => instance === about.instance)) return undefined;
    this.#attempts[accused] = attempts + 1;
    const { cluster, hasher, by, folder, onTrouble } = this.#options;
    const proof = equivocationProof(hasher, this.#verify, about, payloads);
    if (proof === undefined) return undefined;
    const document = proofDocument(proof, cluster, { by, seen });
    this.#written = this.#written
      .then(() => folder?.write(document))
      .catch((cause: unknown) =>
        onTrouble('a proof of equivocation cannot be written to the data directory', cause),
      );
    return document;
  }
}

const NAME = /^[0-9]{1,3}-[0-9]{1,16}\.json$/;
/** Most files that are read: more than the largest cluster can leave. */
const FILES_MAX = 4_096;

interface ProofFile {
  readonly path: string;
  readonly document: ProofDocument;
}

/** Stores proofs as files in the data directory, so that they survive restarts. */
export class ProofFolder {
  readonly #dir: string;
  readonly #disk: Disk;

  constructor(dataDir: string, disk: Disk) {
    this.#dir = join(dataDir, 'evidence');
    this.#disk = disk;
  }

  /** Reads all proofs in the folder. Leaves alone what is unreadable, and reports it. */
  async read(onBad: (path: string, error: unknown) => void): Promise<readonly ProofFile[]> {
    const names = await this.#disk.list(this.#dir).catch((error: unknown) => {
      if (codeOf(error) !== 'ENOENT') onBad(this.#dir, error);
      return [];
    });
    const files: ProofFile[] = [];
    for (const name of names
      .filter((one) => NAME.test(one))
      .sort()
      .slice(0, FILES_MAX)) {
      const path = join(this.#dir, name);
      try {
        files.push({ path, document: parseProof((await this.#disk.read(path)).toString('utf8'), path) });
      } catch (error) {
        onBad(path, error);
      }
    }
    return files;
  }

  /** Writes a proof, unless there is a file for the same instance. @throws errors of the file system */
  async write(document: ProofDocument): Promise<void> {
    const files = filesIn(this.#dir, this.#disk);
    const name = `${document.accused.member}-${document.instance}.json`;
    if ((await files.read(name)) === undefined)
      await files.write(name, `${JSON.stringify(document, undefined, 2)}\n`);
  }
}
