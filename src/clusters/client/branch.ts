import { toHex } from '../../base/bytes.ts';
import type { ProofCrypto } from '../../base/crypto/ed25519.ts';
import { decodeText } from '../../base/text.ts';
import { trustedDefinition } from '../../proof/audit.ts';
import { isPrevious, type SignedDefinition } from '../../proof/definition.ts';
import { EpochChain, parseDefinition } from '../../proof/epochs.ts';
import { ProofError } from '../../proof/error.ts';
import { parseHandover } from '../../proof/handover.ts';
import { epochPath } from '../../proof/layout.ts';
import type { Source } from './source.ts';
import type { EpochFiles } from './types.ts';

/** One chain of a cluster's epochs, with the definitions and handovers that prove it. A fork has several branches. */
export class Branch {
  /** The verified epochs. `extend` adds to this object in place. */
  readonly chain: EpochChain;
  readonly #crypto: ProofCrypto;
  readonly #digest: string;
  readonly #definitions: Uint8Array[];
  readonly #handovers: Uint8Array[] = [];

  /** `text` is the file of the first definition. @throws ProofError if a member has not signed it */
  constructor(crypto: ProofCrypto, first: SignedDefinition, text: Uint8Array) {
    this.chain = new EpochChain(crypto, first);
    this.#crypto = crypto;
    this.#digest = toHex(first.digest);
    this.#definitions = [text];
  }

  /**
   * Fetches the definition with this digest from a member, and starts a branch there.
   * @throws ProofError if the member lacks it
   */
  static async at(crypto: ProofCrypto, source: Source, digest: string): Promise<Branch> {
    // The last file that `trustedDefinition` fetches is the definition that it returns.
    let last: Uint8Array | undefined;
    const fetch = async (path: string): Promise<Uint8Array | undefined> => {
      last = await source.file(path);
      return last;
    };
    const first = await trustedDefinition(crypto, fetch, { digest });
    return new Branch(crypto, first, last as Uint8Array);
  }

  get epoch(): number {
    return this.chain.newest.epoch;
  }

  /** The digest of the newest definition. */
  get digest(): string {
    return toHex(this.chain.newest.digest);
  }

  get files(): EpochFiles {
    return {
      digest: this.#digest,
      definitions: this.#definitions.map(decodeText),
      handovers: this.#handovers.map(decodeText),
    };
  }

  /**
   * Fetches epochs from a member up to the next handover, adds them, and returns their definitions. The list is empty
   * if a concurrent call added epochs first. The result is undefined if the member has only epochs without a record to
   * add, and no handover.
   *
   * Approvals alone do not show that an epoch began, because members may replace an approved successor by one that
   * evicts more lost members. A handover shows it for the epoch that it leads to, and so for all earlier ones.
   * @throws ProofError
   */
  async extend(source: Source): Promise<readonly SignedDefinition[] | undefined> {
    const { chain, epoch } = this;
    const steps: { readonly next: SignedDefinition; readonly text: Uint8Array }[] = [];
    /**
     * A scratch chain that verifies definitions without a handover. They enter `chain` only once a later handover
     * confirms them.
     */
    let trial: EpochChain | undefined;
    for (let last = chain.newest; ; ) {
      const text = await source.file(epochPath(last.epoch + 1, 'cluster.json'));
      if (text === undefined) {
        if (trial === undefined) throw new ProofError('missing', `it does not show epoch ${epoch + 1}`);
        if (last.record === undefined) return undefined;
        throw new ProofError('missing', `it shows no handover that leads to epoch ${last.epoch}`);
      }
      const handover = await source.file(epochPath(last.epoch, 'handover.json'));
      if (this.epoch > epoch) return [];
      const next = parseDefinition(this.#crypto, text);
      if (next.recovered === undefined && !isPrevious(last, next))
        throw new ProofError('other-record', `its epoch ${last.epoch + 1} follows another definition`);
      steps.push({ next, text });
      if (handover !== undefined) {
        const parsed = parseHandover(handover);
        trial?.add(next, parsed);
        for (const step of steps) {
          chain.add(step.next, step.next === next ? parsed : undefined);
          this.#definitions.push(step.text);
        }
        this.#handovers.push(handover);
        return steps.map((step) => step.next);
      }
      trial ??= new EpochChain(this.#crypto, last);
      trial.add(next, undefined);
      last = next;
    }
  }
}
