import { decodeText, toHex } from '../base/index.ts';
import type { ProofCrypto } from '../crypto/index.ts';
import {
  EpochChain,
  epochPath,
  isPrevious,
  ProofError,
  parseDefinition,
  parseHandover,
  type SignedDefinition,
  trustedDefinition,
} from '../proof/index.ts';
import type { Source } from './source.ts';
import type { EpochFiles } from './types.ts';

/** A chain of epochs with the files that prove it. */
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
   * Fetches the next epoch from a member and adds it. Returns false if a concurrent call added it first.
   * @throws ProofError
   */
  async extend(source: Source): Promise<boolean> {
    const { chain, epoch } = this;
    const text = await source.file(epochPath(epoch + 1, 'cluster.json'));
    if (text === undefined) throw new ProofError('missing', `it does not show epoch ${epoch + 1}`);
    const handover = await source.file(epochPath(epoch, 'handover.json'));
    if (this.epoch > epoch) return false;
    const next = parseDefinition(this.#crypto, text);
    if (next.recovered === undefined && !isPrevious(chain.newest, next))
      throw new ProofError('other-record', `its epoch ${epoch + 1} follows another definition`);
    chain.add(next, handover && parseHandover(handover));
    this.#definitions.push(text);
    if (handover !== undefined) this.#handovers.push(handover);
    return true;
  }
}
