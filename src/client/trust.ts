import { type Signal, toHex } from '../base/index.ts';
import { type KeyPair, type ProofCrypto, portableCrypto } from '../crypto/index.ts';
import {
  EpochChain,
  epochPath,
  newestEpoch,
  ProofError,
  parseDefinition,
  parseHandover,
  trustedDefinition,
} from '../proof/index.ts';
import { Miss, type Source } from './inquiry.ts';
import type { Members } from './members.ts';
import type { KnownEpoch } from './memory.ts';
import { Shared } from './shared.ts';

/** How often all members are asked for later epochs. Signatures do not show a change in which a quorum of the keys stays. */
const SURVEY_MS = 60_000;
const REMEMBERED_MAX = 64;

/** Whose signatures count: the chain of definitions from the user's digest to the newest that any member has shown. */
export class Trust {
  readonly crypto = rememberingCrypto();
  readonly #members: Members;
  readonly #digest: string;
  readonly #remembered: KnownEpoch | undefined;
  readonly #clock: () => number;
  readonly #refresh = new Shared((signal) => this.#learn(signal));
  #chain: EpochChain | undefined;
  #surveyedAt = Number.NEGATIVE_INFINITY;

  constructor(members: Members, digest: string, remembered: KnownEpoch | undefined, clock: () => number) {
    this.#members = members;
    this.#digest = digest;
    this.#remembered = remembered;
    this.#clock = clock;
  }

  get known(): KnownEpoch | undefined {
    if (this.#chain === undefined) return this.#remembered;
    const { newest, firstIndex } = this.#chain;
    return { number: newest.epoch, digest: toHex(newest.digest), firstIndex };
  }

  /** The chain, which grows in place. @throws ClientError, ProofError if the cluster has no record */
  async current(signal: Signal | undefined): Promise<EpochChain> {
    const isRecent = Math.abs(this.#clock() - this.#surveyedAt) < SURVEY_MS;
    const chain = (isRecent ? this.#chain : undefined) ?? (await this.#refresh.join(signal));
    newestEpoch(chain);
    return chain;
  }

  /**
   * Checks a member's answer, after learning from it of later epochs if the keys are unknown. Keys of an epoch that had ended before
   * the question was asked do not count: nobody guards them any more.
   */
  async verify<Proven>(
    source: Source,
    chain: EpochChain,
    since: number,
    check: () => Proven,
    epochOf: (proven: Proven) => number,
  ): Promise<Proven> {
    let proven: Proven;
    try {
      proven = check();
    } catch (error) {
      if (!(error instanceof ProofError) || error.reason !== 'too-few-signatures') throw error;
      const claimed = await this.#follow(source, chain);
      if (claimed < since) throw behind(claimed, since);
      proven = check();
    }
    if (epochOf(proven) < since) throw behind(epochOf(proven), since);
    return proven;
  }

  async #learn(signal: Signal): Promise<EpochChain> {
    const what = 'the definition of the cluster';
    this.#chain ??= (
      await this.#members.ask({ what, signal, attempt: (source) => this.#begin(source) })
    ).value;
    const chain = this.#chain;
    this.#members.f = chain.newest.committee.f;
    const attempt = async (source: Source): Promise<void> => void (await this.#follow(source, chain));
    for (let epoch = -1; epoch < chain.newest.epoch && !signal.aborted; ) {
      // Patience may end in the middle of a long chain, so members are asked until they have nothing to add.
      epoch = chain.newest.epoch;
      const isAnswered = await this.#members.askAll({ what: 'that its keys still count', signal, attempt });
      if (isAnswered && epoch === chain.newest.epoch && !signal.aborted) this.#surveyedAt = this.#clock();
    }
    return chain;
  }

  async #begin(source: Source): Promise<EpochChain> {
    const remembered = this.#remembered;
    if (remembered === undefined) {
      const options = { digest: this.#digest, fetch: source.file };
      const definition = await trustedDefinition(this.crypto, source.file, options).catch(
        (error: unknown) => {
          // The digest may be the wrong one, which is no lie of the member.
          const isOther = error instanceof ProofError && error.reason === 'other-record';
          throw isOther ? new Miss('withheld', error.message, true) : error;
        },
      );
      return new EpochChain(this.crypto, definition);
    }
    const text = await source.file(epochPath(remembered.number, 'cluster.json'));
    if (text === undefined) throw new Miss('stale', `it does not know epoch ${remembered.number}`);
    const definition = parseDefinition(this.crypto, text);
    if (toHex(definition.digest) !== remembered.digest)
      throw new Miss('lied', `it has another definition of epoch ${remembered.number}`, true);
    const chain = new EpochChain(this.crypto, definition);
    chain.firstIndex ??= remembered.firstIndex;
    return chain;
  }

  /** Adds the epochs that this member can prove, and returns the one in which it claims to be. */
  async #follow(source: Source, chain: EpochChain): Promise<number> {
    const claimed = Number((await source.json('/'))['epoch']);
    for (let { epoch } = chain.newest; epoch < claimed; { epoch } = chain.newest) {
      const next = await source.file(epochPath(epoch + 1, 'cluster.json'));
      const handover = await source.file(epochPath(epoch, 'handover.json'));
      // Another member may have been quicker.
      if (chain.newest.epoch > epoch) continue;
      try {
        if (next === undefined) throw new ProofError('missing', `it does not show epoch ${epoch + 1}`);
        chain.add(parseDefinition(this.crypto, next), handover && parseHandover(handover));
      } catch (error) {
        // Members sign the handover just after the switch, so it is worth asking again.
        throw error instanceof ProofError && error.reason === 'missing'
          ? new Miss('withheld', error.message)
          : error;
      }
      this.#members.f = chain.newest.committee.f;
    }
    return claimed;
  }
}

function behind(epoch: number, newest: number): Miss {
  return new Miss('stale', `its answer is of epoch ${epoch}, and epoch ${newest} has begun`);
}

/** Many answers share one checkpoint, and its signatures cost a hundred times as much as the rest of a proof. */
function rememberingCrypto(): ProofCrypto {
  const verdicts = new Map<string, boolean>();
  const pairs = new Map<string, KeyPair>();
  const recall = <Value>(known: Map<string, Value>, inputs: Uint8Array[], compute: () => Value): Value => {
    const name = inputs.map((bytes) => toHex(portableCrypto.sha256(bytes))).join();
    const value = known.get(name) ?? compute();
    if (known.size >= REMEMBERED_MAX) known.clear();
    known.set(name, value);
    return value;
  };
  return {
    sha256: portableCrypto.sha256,
    verify: (...inputs) => recall(verdicts, inputs, () => portableCrypto.verify(...inputs)),
    keyPair: (seed) => recall(pairs, [seed], () => portableCrypto.keyPair(seed)),
  };
}
