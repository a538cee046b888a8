import { bytesEqual, fromHex, isBytes, toHex, UsageError } from '../base/index.ts';
import { DIGEST_BYTES, type ProofCrypto } from '../crypto/index.ts';
import {
  type Policy,
  requireOrigin,
  type SignedCheckpoint,
  type Signer,
  verifyCheckpoint,
} from './checkpoint.ts';
import {
  CLUSTER_BYTES_MAX,
  checkApprovals,
  checkSignatures,
  follows,
  readDefinition,
  type SignedDefinition,
  whyNotNext,
} from './definition.ts';
import { ProofError } from './error.ts';
import { type Handover, handoverCounts, parseHandover } from './handover.ts';
import { type TextInput, textOf } from './lines.ts';
import { sameHead, type TreeHead } from './tree.ts';

/** An epoch with a record: whose signatures count, and for which part of it. */
export interface RecordEpoch {
  readonly number: number;
  /** The digest of its definition, hexadecimal. */
  readonly digest: string;
  readonly policy: Policy;
  /** The record where the epoch began; undefined for the first epoch that is known. */
  readonly start: TreeHead | undefined;
  /** The record where it ended; undefined for the newest. */
  readonly end: TreeHead | undefined;
}

/** What a verifier has learnt by following a cluster from a definition that it trusts. */
export interface VerifiedEpochs {
  /** The name of the cluster. */
  readonly cluster: string;
  /** Those that have a record, the oldest first. */
  readonly epochs: readonly RecordEpoch[];
  /** The index of the message in the record's first leaf; undefined if the record began midway and no handover has told where. */
  readonly firstIndex: number | undefined;
}

/** Arguments of `followEpochs`. The lists may be in any order. */
export interface FollowOptions {
  /** The digest of the definition that the verifier trusts, as bytes or 64 hexadecimal digits. */
  readonly digest: string | Uint8Array;
  /** The contents of that cluster file, and of all later ones. */
  readonly definitions: readonly TextInput[];
  /** The contents of the handovers between them. */
  readonly handovers?: readonly TextInput[];
}

/** The policy of a definition's record; undefined if it has none. */
export function policyOf({ record, members, committee }: SignedDefinition): Policy | undefined {
  if (record === undefined) return undefined;
  return {
    origin: record.origin,
    members: members.map(({ name }, id) => ({ name, publicKey: record.keys[id] as Uint8Array })),
    quorum: committee.quorums.approve,
  };
}

/** Reads a cluster file in any encoding. @throws QuorumcastError ERR_CLUSTER_INVALID, ProofError */
export function parseDefinition({ sha256 }: ProofCrypto, input: TextInput): SignedDefinition {
  return readDefinition(textOf(input, 'cluster definition', 2 * CLUSTER_BYTES_MAX), sha256);
}

/** @throws UsageError */
export function parseDigest(digest: string | Uint8Array): Uint8Array {
  const bytes = typeof digest === 'string' ? fromHex(digest) : digest;
  if (isBytes(bytes) && bytes.length === DIGEST_BYTES) return bytes;
  throw new UsageError('the digest of a definition is 32 bytes, or 64 hexadecimal digits');
}

/** Follows a cluster from one definition, an epoch at a time. */
export class EpochChain implements VerifiedEpochs {
  readonly #crypto: ProofCrypto;
  readonly epochs: RecordEpoch[] = [];
  readonly cluster: string;
  firstIndex: number | undefined;
  #newest: SignedDefinition;

  /** @throws ProofError if a member has not signed the definition. */
  constructor(crypto: ProofCrypto, trusted: SignedDefinition) {
    this.#crypto = crypto;
    this.#newest = trusted;
    this.cluster = trusted.name;
    this.firstIndex = trusted.record?.midway === false ? 1 : undefined;
    this.#requireSigned(trusted);
    this.#enter(trusted, undefined);
  }

  get newest(): SignedDefinition {
    return this.#newest;
  }

  /** Moves on to the next epoch. Only an epoch without a record may end without a handover. @throws ProofError */
  add(next: SignedDefinition, handover: Handover | undefined): void {
    const before = this.#newest;
    const about = `the definition of epoch ${next.epoch}`;
    const why = whyNotNext(before, next);
    if (why !== undefined) throw new ProofError('broken-chain', `${about} ${why}`);
    this.#requireSigned(next);
    const { approved, need } = checkApprovals(before, next, this.#crypto.verify);
    if (approved.length < need)
      throw new ProofError(
        'broken-chain',
        `${about} is approved by ${approved.length} of the ${need} members it takes`,
      );
    if (handover !== undefined) this.#end(next, handover);
    else if (before.record !== undefined)
      throw new ProofError(
        'missing',
        `epoch ${next.epoch} is defined, and no handover says where epoch ${before.epoch} ended`,
        `members sign it just after the switch: try again, or begin with the definition of epoch ${next.epoch}`,
      );
    this.#enter(next, handover && { size: handover.size, root: handover.root });
  }

  #end(next: SignedDefinition, handover: Handover): void {
    const { epoch, record } = this.#newest;
    const wrong = (why: string): ProofError =>
      new ProofError('broken-chain', `the handover of epoch ${epoch} ${why}`);
    if (!handoverCounts(this.#crypto.verify, handover, this.#newest, next))
      throw wrong(`is not signed for the definition of epoch ${next.epoch} by a quorum of either`);
    const firstIndex = handover.ordered - handover.size + 1;
    const ending = this.epochs.at(-1);
    const isPossible =
      record === undefined ? handover.size === 0 : isWithin(handover, ending?.start, undefined);
    if (!isPossible || firstIndex !== (this.firstIndex ?? firstIndex))
      throw wrong('contradicts where that epoch began');
    if (next.record !== undefined) this.firstIndex = firstIndex;
    if (ending !== undefined)
      this.epochs[this.epochs.length - 1] = { ...ending, end: { size: handover.size, root: handover.root } };
  }

  #enter(definition: SignedDefinition, start: TreeHead | undefined): void {
    this.#newest = definition;
    const policy = policyOf(definition);
    if (policy === undefined) return;
    this.epochs.push({
      number: definition.epoch,
      digest: toHex(definition.digest),
      policy,
      start,
      end: undefined,
    });
  }

  #requireSigned(definition: SignedDefinition): void {
    const { missing, invalid } = checkSignatures(definition, this.#crypto.verify);
    const unsigned = [...missing, ...invalid];
    if (unsigned.length === 0) return;
    throw new ProofError(
      'broken-chain',
      `the definition of epoch ${definition.epoch} is not signed by ${unsigned.join(', ')}`,
      'use the file as all members signed it',
    );
  }
}

/** Follows definitions, approvals and handovers from the trusted digest to the newest definition. @throws ProofError */
export function followEpochsWith(crypto: ProofCrypto, options: FollowOptions): VerifiedEpochs {
  const digest = parseDigest(options.digest);
  const definitions = options.definitions.map((text) => parseDefinition(crypto, text));
  const handovers = (options.handovers ?? []).map((text) => parseHandover(text));
  const trusted = definitions.find((definition) => bytesEqual(definition.digest, digest));
  if (trusted === undefined) throw new ProofError('missing', `no definition has the digest ${toHex(digest)}`);
  const handoverTo = (next: SignedDefinition): Handover | undefined =>
    handovers.find((handover) => bytesEqual(handover.next, next.digest));
  // Without the definition that a handover leads to, an epoch that has ended would pass for the newest.
  if (handovers.some(({ next }) => !definitions.some((definition) => bytesEqual(definition.digest, next))))
    throw new ProofError('missing', 'a handover leads to a definition that is not among those given');
  const chain = new EpochChain(crypto, trusted);
  for (;;) {
    const later = definitions.filter(({ epoch }) => epoch > chain.newest.epoch);
    const successors = later.filter((definition) => follows(chain.newest, definition));
    // Members may have approved a further successor, which gives up more of them. The handover tells which came into force.
    const next = successors.find(handoverTo) ?? successors[0] ?? later[0];
    if (next === undefined)
      return { cluster: chain.cluster, epochs: chain.epochs, firstIndex: chain.firstIndex };
    chain.add(next, handoverTo(next));
  }
}

/** The newest epoch. @throws ProofError if the cluster has no record. */
export function newestEpoch({ cluster, epochs }: VerifiedEpochs): RecordEpoch {
  const newest = epochs.at(-1);
  if (newest !== undefined) return newest;
  throw new ProofError(
    'no-record',
    `this definition of cluster "${cluster}" has no keys for a record`,
    'only ordered clusters have one; if it began in a later epoch, use the definition of that epoch',
  );
}

/** Finds the epoch whose quorum signed a checkpoint while its keys counted. @throws ProofError */
export function verifyInEpochs(
  crypto: ProofCrypto,
  checkpoint: SignedCheckpoint,
  known: VerifiedEpochs,
): { readonly epoch: RecordEpoch; readonly signers: Signer[] } {
  requireOrigin(checkpoint, newestEpoch(known).policy.origin);
  const counts = ({ start, end }: RecordEpoch): boolean => isWithin(checkpoint, start, end);
  const epochs = known.epochs.toReversed();
  const signed = firstSigning(
    [...epochs.filter(counts), ...epochs.filter((epoch) => !counts(epoch))],
    ({ policy }) => verifyCheckpoint(crypto, checkpoint, policy),
  );
  if (counts(signed.epoch)) return signed;
  throw outside(checkpoint, signed.epoch);
}

/** The first of these epochs for which `verify` does not throw. @throws the error of the first, if it throws for all. */
export function firstSigning(
  epochs: readonly RecordEpoch[],
  verify: (epoch: RecordEpoch) => Signer[],
): { readonly epoch: RecordEpoch; readonly signers: Signer[] } {
  let refusal: unknown;
  for (const epoch of epochs) {
    try {
      return { epoch, signers: verify(epoch) };
    } catch (error) {
      refusal ??= error;
    }
  }
  throw refusal;
}

/** At the very size of a bound the roots must be equal too. */
function isWithin(tree: TreeHead, start: TreeHead | undefined, end: TreeHead | undefined): boolean {
  const isAfterStart = start === undefined || tree.size > start.size || sameHead(tree, start);
  return isAfterStart && (end === undefined || tree.size < end.size || sameHead(tree, end));
}

function outside({ size }: TreeHead, { number, start, end }: RecordEpoch): ProofError {
  const [verb, bound] = end !== undefined && size >= end.size ? ['ended', end.size] : ['began', start?.size];
  return new ProofError(
    'beyond-epoch',
    `the keys of epoch ${number} signed a record of ${size} entries, and that epoch ${verb} with ${size === bound ? 'other ones' : bound}`,
    'no correct member signs that: the keys were stolen, or their owners lie',
  );
}
