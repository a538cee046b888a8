import { bytesEqual } from '../../../base/bytes.ts';
import {
  BLOCK_ENTRIES,
  decodeBlock,
  type OutcomeBlock,
} from '../../../clusters/machine/outcomes/outcome-block.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { nativeCrypto } from '../../../host/signatures/signature.ts';
import type { VerifiedEpochs } from '../../../proof/epochs.ts';
import { ProofError } from '../../../proof/error.ts';
import { parseReceipt, type ReceiptParts, requireIncluded } from '../../../proof/receipt.ts';
import {
  edgeSubtrees,
  inclusionPlan,
  leafHash,
  type Subtree,
  type TreeEdge,
  verifyInclusion,
} from '../../../proof/tree.ts';
import { type Vouched, verifyOutcomeEntry } from '../../../proof/verify-outcome.ts';
import type { ClaimedLog } from '../outcomes.ts';

/**
 * The maximum number of partial files that are joined into one block, which bounds the requests that a source can
 * cause.
 */
const BLOCK_PARTS_MAX = 32;

const nameOf = ({ level, index }: Subtree): string => `${level}/${index}`;

/**
 * The outcome log that a quorum has signed, as a replay compares with it.
 *
 * Only the receipt of its last seal is verified when it is opened. The entries before that seal are claims of the source:
 * a replay calls `claimAt` for each of its own entries, and `prove` if one differs or when it ends.
 *
 * Every verdict rests on `prove`, which builds a receipt from the replay's own hashes and the claims that follow them. If
 * that leads to the signed root, all earlier entries are the replay's. So false or missing claims can hide where a
 * difference is, but they can neither make it pass for equality nor invent one.
 */
export class SignedLog {
  /** The verified facts of the last seal: its signers and its index. */
  readonly vouched: Vouched;
  readonly #claimed: ClaimedLog;
  readonly #seal: ReceiptParts;
  /** The cached blocks of entries, by the leaf at which they end: the block in use, and the last one of the log. */
  readonly #blocks = new Map<number, OutcomeBlock | undefined>();
  #hasFalseClaims = false;

  private constructor(claimed: ClaimedLog, vouched: Vouched) {
    this.vouched = vouched;
    this.#claimed = claimed;
    this.#seal = parseReceipt(claimed.receipt);
  }

  /** @throws ProofError unless a quorum has signed the receipt for this machine */
  static async open(claimed: ClaimedLog, machine: string, epochs: VerifiedEpochs): Promise<SignedLog> {
    const { entry, ...vouched } = verifyOutcomeEntry(nativeCrypto, claimed.receipt, {
      epochs,
      machine,
      refuseRetired: false,
    });
    if (entry.kind !== 'seal')
      throw new ProofError('malformed', 'the receipt is for a command, not for a state');
    const log = new SignedLog(claimed, vouched);
    // Load the last block at once, because an export that is still running may replace its file.
    if (log.size > 1) await log.load(log.size - 2);
    return log;
  }

  /** The number of entries in the signed log, including the final seal. */
  get size(): number {
    return this.#seal.leaf + 1;
  }

  /** The receipt of the log's final entry, a seal. */
  get seal(): ReceiptParts {
    return this.#seal;
  }

  /** Whether `load` must be awaited before `claimAt`. */
  needsLoading(leaf: number): boolean {
    return leaf < this.#seal.leaf && !this.#hasFalseClaims && !this.#blocks.has(this.#endOfBlock(leaf));
  }

  /** Fetches the block with this leaf, and drops the one before. */
  async load(leaf: number): Promise<void> {
    const until = this.#endOfBlock(leaf);
    let block = await this.#fetchBlock(until);
    // Join partial blocks. A member that joined or fetched its state lacks the beginning of a block, so an export may
    // have that beginning in a separate file.
    for (
      let parts = 1;
      block !== undefined && block.edge.size % BLOCK_ENTRIES !== 0 && parts < BLOCK_PARTS_MAX;
      parts += 1
    ) {
      const before = await this.#fetchBlock(block.edge.size);
      if (before === undefined || before.edge.size + before.entries.length !== block.edge.size) break;
      block = { edge: before.edge, entries: [...before.entries, ...block.entries] };
    }
    for (const held of this.#blocks.keys()) if (held !== this.#seal.leaf) this.#blocks.delete(held);
    this.#blocks.set(until, block);
  }

  async #fetchBlock(until: number): Promise<OutcomeBlock | undefined> {
    const bytes = await this.#claimed.block(until).catch((error: unknown) => {
      if (!(error instanceof ProofError)) throw error;
    });
    return bytes === undefined ? undefined : decodeBlock(nativeSha256, bytes);
  }

  /** Returns the entry that the source claims for this leaf; undefined if it has none, or has been found wrong. */
  claimAt(leaf: number): Uint8Array | undefined {
    if (leaf === this.#seal.leaf) return this.#seal.entry;
    const block = this.#hasFalseClaims ? undefined : this.#blocks.get(this.#endOfBlock(leaf));
    return block?.entries[leaf - block.edge.size];
  }

  /**
   * Proves that the signed log begins with the entries of `own`, and returns the receipt of its next entry. Returns
   * undefined if it begins otherwise, or if the source's later entries are false or missing. `onClaim` sees the next
   * entry and all later ones, which are proven too if a receipt is returned.
   */
  async prove(
    own: TreeEdge,
    onClaim?: (claim: Uint8Array, leaf: number) => void,
  ): Promise<ReceiptParts | undefined> {
    const { checkpoint, leaf: last } = this.#seal;
    const plan = inclusionPlan(own.size, checkpoint.size);
    const hashes = new Map(edgeSubtrees(own.size).map((subtree, at) => [nameOf(subtree), own.hashes[at]]));
    const wanted = new Set(plan.flat().map(nameOf));
    const keep = (level: number, index: number, hash: Uint8Array): void => {
      if (wanted.has(nameOf({ level, index }))) hashes.set(nameOf({ level, index }), hash);
    };
    let entry: Uint8Array | undefined;
    for (const edge = own.copy(); edge.size <= last; ) {
      if (this.needsLoading(edge.size)) await this.load(edge.size);
      const claim = this.claimAt(edge.size);
      if (claim === undefined) return this.#disbelieve();
      entry ??= claim;
      onClaim?.(claim, edge.size);
      const hash = leafHash(nativeSha256, claim);
      keep(0, edge.size, hash);
      edge.append(hash, keep);
    }
    // Subtree hashes that cover entries beyond the final seal cannot be computed here. They are in
    // the seal's own inclusion proof, at the same distance from the root.
    const path = requireIncluded(nativeSha256, this.#seal);
    const proof = plan.map((subtrees, at): Uint8Array => {
      const [first] = subtrees as [Subtree];
      const level = this.#seal.proof.length - (plan.length - at);
      const known = subtrees.length === 1 ? hashes.get(nameOf(first)) : undefined;
      return (known ??
        (first.index * 2 ** first.level > last ? this.#seal.proof : path)[level]) as Uint8Array;
    });
    if (
      entry === undefined ||
      !verifyInclusion(nativeSha256, checkpoint, own.size, leafHash(nativeSha256, entry), proof)
    )
      return this.#disbelieve();
    return { entry, leaf: own.size, proof, checkpoint };
  }

  /**
   * Returns the receipt of any entry; undefined if the entries that the source provides do not prove one for this leaf.
   */
  async receiptAt(leaf: number): Promise<ReceiptParts | undefined> {
    if (leaf >= this.#seal.leaf) return leaf === this.#seal.leaf ? this.#seal : undefined;
    if (this.needsLoading(leaf)) await this.load(leaf);
    const block = this.#blocks.get(this.#endOfBlock(leaf));
    if (block === undefined || this.claimAt(leaf) === undefined) return undefined;
    const before = block.edge.copy();
    for (const entry of block.entries.slice(0, leaf - before.size))
      before.append(leafHash(nativeSha256, entry));
    return this.prove(before);
  }

  /** Whether the source claims another entry for this leaf. */
  contradicts(leaf: number, entry: Uint8Array): boolean {
    const claim = this.claimAt(leaf);
    return claim !== undefined && !bytesEqual(claim, entry);
  }

  /**
   * Uses the source's unverified log entries again, for a new replay. An earlier Merkle proof may have failed because
   * the replay had diverged from the signed log, and not because these entries were false.
   */
  restart(): void {
    this.#hasFalseClaims = false;
  }

  /**
   * Ignores the source's unverified entries from now on. Each proof reads all later entries, so retrying would be slow.
   */
  #disbelieve(): undefined {
    this.#hasFalseClaims = true;
    return undefined;
  }

  #endOfBlock(leaf: number): number {
    return Math.min((Math.floor(leaf / BLOCK_ENTRIES) + 1) * BLOCK_ENTRIES, this.#seal.leaf);
  }
}
