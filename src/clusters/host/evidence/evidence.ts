import { basename, join } from 'node:path';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { PayloadHasher } from '../../../base/crypto/digest.ts';
import { codeOf } from '../../../base/realm.ts';
import { nativeCrypto } from '../../../host/signatures/signature.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import { filesIn } from '../../../host/storage/files.ts';
import type { ProofDocument } from '../../../node/calls/node.ts';
import { type Fault, FaultLog } from '../../../node/engine/fault-log.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import type { SignedCheckpoint } from '../../../proof/checkpoint.ts';
import { policyOf } from '../../../proof/epochs.ts';
import { ProofError } from '../../../proof/error.ts';
import { type Fork, forkDocument, judgeFork, parseFork } from '../../../proof/fork.ts';
import { parseObject } from '../../../proof/lines.ts';
import { equivocationProof } from '../../../protocol/member/proof.ts';
import type { ClusterDefinition } from '../membership/definition/definition.ts';
import { checkProof, memberVerify, parseProof, proofDocument } from '../membership/document.ts';

/**
 * The maximum number of alleged equivocations whose two signatures are checked, per member. It limits the work that
 * invalid signatures can cause.
 */
const ATTEMPTS_PER_MEMBER = 64;

/** Options of `EvidenceStore`. */
export interface EvidenceStoreOptions {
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

/** Misbehaviour that this node has seen, with proofs of equivocation and of conflicting roots, which it keeps in files. */
export class EvidenceStore extends FaultLog {
  readonly #attempts: number[];
  readonly #options: EvidenceStoreOptions;
  readonly #verify: ReturnType<typeof memberVerify>;

  readonly #writing = new TaskQueue();

  private constructor(options: EvidenceStoreOptions) {
    const { cluster, wallMs } = options;
    super(cluster, wallMs);
    this.#options = options;
    this.#verify = memberVerify(cluster);
    this.#attempts = cluster.members.map(() => 0);
  }

  /** Opens the store and loads the proofs that are already in its folder. */
  static async open(options: EvidenceStoreOptions): Promise<EvidenceStore> {
    const { cluster, folder, onTrouble } = options;
    const store = new EvidenceStore(options);
    const onBad = (path: string, cause: unknown): void =>
      onTrouble(`${path} is not a valid evidence file`, cause);
    for (const { path, document } of (await folder?.read(onBad)) ?? []) {
      const { proven, complaint } = checkProof(document, cluster);
      if (proven) store.recall(document);
      else onTrouble(`${path} proves nothing about ${document.accused.name}: ${complaint}`, undefined);
    }
    for (const { path, fork, seenMs } of (await folder?.readForks(onBad)) ?? []) {
      const culprit = store.#culpritsOf(fork).find((peer) => basename(path) === forkName(peer));
      if (culprit === undefined) onTrouble(`${path} proves nothing about its member`, undefined);
      else store.addFork(culprit, forkDocument(fork), seenMs);
    }
    return store;
  }

  override noteContradiction(peer: NodeId, first: SignedCheckpoint, second: SignedCheckpoint): void {
    const fork: Fork = { checkpoints: [first, second] };
    const { folder, wallMs, onTrouble } = this.#options;
    const [document, nowMs] = [forkDocument(fork), wallMs()];
    if (!this.#culpritsOf(fork).includes(peer) || !this.addFork(peer, document, nowMs)) return;
    void this.#writing.run(
      () => folder?.writeOnce(forkName(peer), { ...document, seen: new Date(nowMs).toISOString() }),
      (cause: unknown) => onTrouble('a proof of a fork cannot be written to the data directory', cause),
    );
  }

  /**
   * Returns the members that signed both sides of a fork. Only forks of the record count:
   * a member whose rules compute a different state signs a different outcome root in good faith.
   */
  #culpritsOf(fork: Fork): readonly NodeId[] {
    const { cluster } = this.#options;
    const policy = policyOf(cluster);
    try {
      const names = policy === undefined ? [] : Object.values(judgeFork(nativeCrypto, fork, policy)).flat();
      return cluster.members.filter(({ name }) => names.includes(name)).map(({ id }) => id);
    } catch (error) {
      if (error instanceof ProofError) return [];
      throw error;
    }
  }

  /** Resolves when every proof so far has been written to its file, or its write has failed. */
  get written(): Promise<unknown> {
    return this.#writing.idle;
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
    void this.#writing.run(
      () => folder?.writeOnce(`${document.accused.member}-${document.instance}.json`, document),
      (cause: unknown) => onTrouble('a proof of equivocation cannot be written to the data directory', cause),
    );
    return document;
  }
}

const NAME = /^[0-9]{1,3}-[0-9]{1,16}\.json$/;
const FORK_NAME = /^fork-[0-9]{1,3}\.json$/;
/** Maximum number of files to read. The largest cluster produces fewer. */
const FILES_MAX = 4_096;

interface ProofFile {
  readonly path: string;
  readonly document: ProofDocument;
}

interface ForkFile {
  readonly path: string;
  readonly fork: Fork;
  readonly seenMs: number;
}

type OnBad = (path: string, error: unknown) => void;

function forkName(member: NodeId): string {
  return `fork-${member}.json`;
}

/** Stores proofs as files in the data directory, so that they survive restarts. */
export class ProofFolder {
  readonly #dir: string;
  readonly #disk: Disk;

  constructor(dataDir: string, disk: Disk) {
    this.#dir = join(dataDir, 'evidence');
    this.#disk = disk;
  }

  /** Reads all proofs of equivocation in the folder. Unreadable files are reported to `onBad` and left in place. */
  read(onBad: OnBad): Promise<readonly ProofFile[]> {
    return this.#readAll(NAME, onBad, (text, path) => ({ path, document: parseProof(text, path) }));
  }

  /** Reads all proofs of forks in the folder, as `read` does. */
  readForks(onBad: OnBad): Promise<readonly ForkFile[]> {
    return this.#readAll(FORK_NAME, onBad, (text, path) => {
      const seenMs = Date.parse(String(parseObject(text, 'fork')['seen']));
      return { path, fork: parseFork(text), seenMs: Number.isNaN(seenMs) ? 0 : seenMs };
    });
  }

  async #readAll<File>(
    pattern: RegExp,
    onBad: OnBad,
    parse: (text: string, path: string) => File,
  ): Promise<File[]> {
    const names = await this.#disk.list(this.#dir).catch((error: unknown) => {
      // A folder that cannot be listed is reported once, not for each kind of file.
      if (codeOf(error) !== 'ENOENT' && pattern === NAME) onBad(this.#dir, error);
      return [];
    });
    const files: File[] = [];
    for (const name of names
      .filter((one) => pattern.test(one))
      .sort()
      .slice(0, FILES_MAX)) {
      const path = join(this.#dir, name);
      try {
        files.push(parse((await this.#disk.read(path)).toString('utf8'), path));
      } catch (error) {
        onBad(path, error);
      }
    }
    return files;
  }

  /** Writes a proof, unless there is a file of this name. @throws errors of the file system */
  async writeOnce(name: string, document: object): Promise<void> {
    const files = filesIn(this.#dir, this.#disk);
    if ((await files.read(name)) === undefined)
      await files.write(name, `${JSON.stringify(document, undefined, 2)}\n`);
  }
}
