import { fromHex, toHex } from '../../../base/bytes.ts';
import { verifyBytes } from '../../../host/signatures/signature.ts';
import { approvedBytes, signedBytes, votedBytes } from '../../../proof/definition.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Signed, Stance } from './stance.ts';

/**
 * Caches the results of verification, so that each signature or approval is verified once for the stance (a member's
 * current votes and signatures) that contains it.
 */
const VERDICTS = new WeakMap<object, boolean>();

/**
 * For each stance: the signature of each vote, by the proposal's digest. Each
 * signature is wrapped in an object, so that it can be a key of `VERDICTS`.
 */
const BALLOTS = new WeakMap<Stance, ReadonlyMap<string, { readonly signature: string }>>();

function ballotIn(stance: Stance, digest: string): { readonly signature: string } | undefined {
  const ballots =
    BALLOTS.get(stance) ??
    new Map(stance.votes.map((vote, at) => [vote, { signature: stance.ballots?.[at] ?? '' }]));
  BALLOTS.set(stance, ballots);
  return ballots.get(digest);
}

function isValid(about: object, key: Uint8Array | undefined, message: Uint8Array, hex: string): boolean {
  const verdict =
    VERDICTS.get(about) ??
    (key !== undefined && verifyBytes(key, message, fromHex(hex) ?? new Uint8Array(0)));
  VERDICTS.set(about, verdict);
  return verdict;
}

/**
 * Counts the votes, signatures and approvals for one proposed cluster definition, from each member's stance (its
 * current votes and signatures). Each getter computes its result anew. All lists hold names, in the order of the
 * members.
 */
export class Tally {
  readonly definition: ClusterDefinition;
  readonly digest: string;
  /** The present members that are not given up. The change needs each of them, and only their votes count. */
  readonly remaining: readonly string[];
  readonly #present: ClusterDefinition;
  readonly #stances: ReadonlyMap<string, Stance>;

  constructor(
    present: ClusterDefinition,
    definition: ClusterDefinition,
    stances: ReadonlyMap<string, Stance>,
  ) {
    this.definition = definition;
    this.digest = toHex(definition.digest);
    this.remaining = present.members.flatMap(({ name }) => (definition.givenUp.includes(name) ? [] : [name]));
    this.#present = present;
    this.#stances = stances;
  }

  /** The member that broadcasts this proposal's digest into the total order to decide the vote (see `Decisions`). */
  get caller(): string | undefined {
    return this.remaining[0];
  }

  get proposers(): readonly string[] {
    return this.#holding('proposal');
  }

  /** The members that relay this proposal on behalf of a lost member that wants to return with a new key. */
  get asked(): readonly string[] {
    return this.#holding('request');
  }

  get votes(): readonly string[] {
    if (this.#present.changes === 'quorum')
      return this.remaining.filter((name) => this.#ballotOf(name) !== undefined);
    return this.remaining.filter((name) => this.#stances.get(name)?.votes.includes(this.digest));
  }

  get hasVotes(): boolean {
    return this.votes.length >= this.#present.committee.quorums.approve;
  }

  /** The joining members, including replacements of lost ones, that have not signed the proposal yet. */
  get unsigned(): readonly string[] {
    const names = this.definition.members.map(({ name }) => name);
    return names.filter((name) => !this.remaining.includes(name) && this.signatureOf(name) === undefined);
  }

  /**
   * Whether the proposal has a quorum of votes and the signatures of all new members. The present members then sign it.
   */
  get isCarried(): boolean {
    return this.hasVotes && this.unsigned.length === 0;
  }

  get unready(): readonly string[] {
    const isReady = (name: string): boolean =>
      this.#stances.get(name)?.ready.includes(this.digest) === true &&
      (this.definition.memberNamed(name) === undefined || this.signatureOf(name) !== undefined);
    return this.remaining.filter((name) => !isReady(name));
  }

  /** The members that report this proposal as the winner. */
  get followers(): readonly string[] {
    return this.remaining.filter((name) => this.#stances.get(name)?.winner?.digest === this.digest);
  }

  get approvers(): readonly string[] {
    return this.followers.filter((name) => {
      const winner = this.#stances.get(name)?.winner;
      const key = this.#present.memberNamed(name)?.publicKey;
      return (
        winner?.approval !== undefined &&
        isValid(winner, key, approvedBytes(this.definition), winner.approval)
      );
    });
  }

  /** Returns a valid signature of the proposal by the named member of the next epoch, whichever peer relayed it. */
  signatureOf(name: string): Signed | undefined {
    const key = this.definition.memberNamed(name)?.publicKey;
    for (const { signatures } of this.#stances.values()) {
      const signed = signatures.find((one) => one.name === name && one.digest === this.digest);
      if (signed && isValid(signed, key, signedBytes(this.definition), signed.signature)) return signed;
    }
    return undefined;
  }

  /** The definition with all signatures and a quorum of approvals; undefined while any is missing. */
  complete(): ClusterDefinition | undefined {
    const { approvers } = this;
    if (approvers.length < this.#present.committee.quorums.approve) return undefined;
    const bytesOf = (hex = ''): Uint8Array => fromHex(hex) ?? new Uint8Array(0);
    let complete = this.definition;
    for (const { name } of this.definition.members) {
      const signed = this.signatureOf(name);
      if (signed === undefined) return undefined;
      complete = complete.withSignature(name, bytesOf(signed.signature));
    }
    for (const name of approvers)
      complete = complete.withApproval(name, bytesOf(this.#stances.get(name)?.winner?.approval));
    return complete;
  }

  /**
   * For an epoch that ends at a cut: the definition with a quorum's votes and the signatures of its new keys; undefined while
   * any is missing.
   */
  carried(): ClusterDefinition | undefined {
    const { members, newKeys = [] } = this.definition;
    if (!this.hasVotes || newKeys.some((name) => this.signatureOf(name) === undefined)) return undefined;
    const bytesOf = (hex = ''): Uint8Array => fromHex(hex) ?? new Uint8Array(0);
    let carried = this.definition;
    for (const { name, signature } of members.flatMap((member) => this.signatureOf(member.name) ?? []))
      carried = carried.withSignature(name, bytesOf(signature));
    for (const name of this.votes) carried = carried.withApproval(name, bytesOf(this.#ballotOf(name)));
    return carried;
  }

  /** The valid signature with which this member votes for the proposal. */
  #ballotOf(name: string): string | undefined {
    const stance = this.#stances.get(name);
    const ballot = stance && ballotIn(stance, this.digest);
    const key = this.#present.memberNamed(name)?.publicKey;
    return ballot && isValid(ballot, key, votedBytes(this.definition), ballot.signature)
      ? ballot.signature
      : undefined;
  }

  #holding(field: 'proposal' | 'request'): readonly string[] {
    return this.#present.members.flatMap(({ name }) => {
      const held = this.#stances.get(name)?.[field];
      return held !== undefined && toHex(held.digest) === this.digest ? [name] : [];
    });
  }
}
