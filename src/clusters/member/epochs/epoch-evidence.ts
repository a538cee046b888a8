import { PayloadHasher } from '../../../base/crypto/digest.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { EvidenceStore, ProofFolder } from '../../host/evidence/evidence.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Evidence, Logger } from '../../host/options/api.ts';
import type { EpochDirectory } from './epoch-directory.ts';

/** The most entries of evidence from past epochs that are kept in memory. */
const PAST_EVIDENCE_MAX = 1_024;

/** Options of `EpochEvidence`. */
export interface EpochEvidenceOptions {
  /** The name of this member. */
  readonly name: string;
  /** Undefined without a data directory. */
  readonly directory: EpochDirectory | undefined;
  readonly wallMs: () => number;
  readonly logger: Logger | undefined;
}

/**
 * Keeps the evidence against peers through all epochs. At startup, call `loadPast` for each earlier epoch that has
 * proofs. Then call `open` before each epoch begins, and `keep` after it has ended.
 */
export class EpochEvidence {
  readonly #options: EpochEvidenceOptions;
  readonly #past: Evidence[] = [];
  #forgotten = 0;

  constructor(options: EpochEvidenceOptions) {
    this.#options = options;
  }

  /** Opens the evidence of one epoch, with the proofs that are stored for it. */
  open(cluster: ClusterDefinition, hasher: PayloadHasher): Promise<EvidenceStore> {
    const { name, directory, wallMs, logger } = this.#options;
    return EvidenceStore.open({
      cluster,
      hasher,
      by: name,
      folder:
        directory && new ProofFolder(directory.recordOf(cluster)?.dir ?? directory.dir, directory.host.disk),
      wallMs,
      onTrouble: (message, cause) => logger?.warn('evidence.trouble', { message, cause }),
    });
  }

  /** Loads the stored evidence of an epoch that ended before this process started. */
  async loadPast(cluster: ClusterDefinition): Promise<void> {
    const evidence = await this.open(cluster, new PayloadHasher(nativeSha256, cluster.digest));
    this.keep(evidence.list());
  }

  /** Drops the oldest entries beyond the limit, because a faulty member can cause new ones in every epoch. */
  keep(entries: readonly Evidence[]): void {
    this.#past.push(...entries);
    for (const { count } of this.#past.splice(0, this.#past.length - PAST_EVIDENCE_MAX))
      this.#forgotten += count;
  }

  /**
   * The evidence from past epochs, in order of discovery. Member ids are translated to those of `present`; a member
   * that has left keeps its old id.
   */
  past(present: ClusterDefinition): { readonly list: readonly Evidence[]; readonly total: number } {
    const list = this.#past.map((entry) => ({
      ...entry,
      peer: present.memberNamed(entry.name)?.id ?? entry.peer,
    }));
    return { list, total: list.reduce((sum, { count }) => sum + count, this.#forgotten) };
  }
}
