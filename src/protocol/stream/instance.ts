import { batchBytesMax, countBatch, decodeBatch } from '../../base/codec/batch.ts';
import type { CodedMessage, ShardMessage, VoteKind } from '../../base/codec/message.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import type { Digest, PayloadHasher } from '../../base/crypto/digest.ts';
import type { ErasureCode } from '../../base/crypto/erasure/code.ts';
import { Bracha, type BrachaOptions, type BrachaOutput, type BrachaSnapshot } from '../broadcast/bracha.ts';
import { codingOf } from '../broadcast/code-word.ts';
import { Coded, type CodedSnapshot } from '../broadcast/coded.ts';
import type { Rules } from '../broadcast/rules.ts';
import type { Effects, Protocol } from '../protocol.ts';

/** How large payloads are sent in shards. */
export interface StreamCoding {
  readonly code: ErasureCode;
  /** This member sends payloads from this length on in shards. Other members accept both forms. */
  readonly bytesMin: number;
  /** As in `MemberCoding`. */
  readonly isSending?: (() => boolean) | undefined;
  readonly isAccepting?: (() => boolean) | undefined;
}

/** Options of `Stream`. */
export interface StreamOptions {
  readonly committee: Committee;
  readonly self: NodeId;
  readonly sender: NodeId;
  readonly rules: Rules;
  readonly limits: Limits;
  readonly hasher: PayloadHasher;
  /** Undefined if the cluster sends no payloads in shards. */
  readonly coding?: StreamCoding;
  /** As in `MemberOptions`. */
  readonly isArriving?: ((sender: NodeId, instance: number) => boolean) | undefined;
  /** As in `MemberOptions`. */
  readonly isLineSlow?: ((sender: NodeId, instance: number) => boolean) | undefined;
  /** As in `MemberOptions`. */
  readonly isQueued?: (() => boolean) | undefined;
  /** With `isArriving`: whether this peer states the lengths of long payloads. Default: none does. */
  readonly statesLengths?: (peer: NodeId) => boolean;
  /**
   * Whether to vote for an application message of this sender. Must be deterministic and the same at every
   * member. Default: accept all.
   */
  readonly valid?: (message: Uint8Array) => boolean;
}

type Views = Pick<Coded, 'begun' | 'bytesHeld' | 'hasInitial' | 'pulling' | 'likelyPayload' | 'inspect'>;
type Links = Pick<Coded, 'linkReset' | 'withdraw' | 'owedTo' | 'sources' | 'requested' | 'lengthOf'>;

/** The state machine of an instance, for any form of broadcast. */
export interface InstanceMachine extends Protocol<Uint8Array, CodedMessage, BrachaOutput>, Views, Links {
  retry(): Effects<CodedMessage, BrachaOutput>;
  vote(kind: VoteKind, from: NodeId, bytes: Uint8Array, at: number): Effects<CodedMessage, BrachaOutput>;
  adoptCertified(digest: Digest): Effects<CodedMessage, BrachaOutput>;
  snapshot(): BrachaSnapshot | CodedSnapshot;
  /** Whether the sender announced this digest, or it is decided. Present only where payloads can be sent in shards. */
  isNamed?(digest: Digest): boolean;
}

type Valid = (payload: Uint8Array) => boolean;

/**
 * Creates the check that decides whether to echo a payload: it must be a well-formed batch of valid messages.
 */
export function validIn({ valid, limits }: StreamOptions): Valid {
  return (payload) => {
    if (valid === undefined) return countBatch(payload, limits) !== undefined;
    const batch = decodeBatch(payload, limits);
    return batch.ok && batch.value.every(valid);
  };
}

/** Options of one instance. Each instance has such an object, so it only has what differs; the rest belongs to the stream. */
class InstanceOptions implements BrachaOptions {
  readonly #stream: StreamOptions;
  readonly #instance: number;
  readonly valid: Valid;

  constructor(stream: StreamOptions, valid: Valid, instance: number) {
    this.#stream = stream;
    this.#instance = instance;
    this.valid = valid;
  }

  get committee() {
    return this.#stream.committee;
  }

  get self() {
    return this.#stream.self;
  }

  get sender() {
    return this.#stream.sender;
  }

  get rules() {
    return this.#stream.rules;
  }

  get payloadBytesMax() {
    return batchBytesMax(this.#stream.limits);
  }

  digestOf(payload: Uint8Array): Digest {
    const { hasher, sender } = this.#stream;
    return hasher.digest(sender, this.#instance, payload);
  }
}

/** Creates the state machine of one broadcast instance: `Coded` if the cluster uses shards, otherwise `Bracha`. */
export function createInstance(options: StreamOptions, valid: Valid, instance: number): InstanceMachine {
  const { sender, hasher, coding } = options;
  const shared = new InstanceOptions(options, valid, instance);
  if (coding === undefined) return new Bracha(shared);
  const judges = options.valid !== undefined;
  const { committee, self, rules, payloadBytesMax } = shared;
  return new Coded({
    committee,
    self,
    sender,
    rules,
    valid,
    payloadBytesMax,
    digestOf: (payload) => shared.digestOf(payload),
    coding: codingOf(hasher, coding.code, sender, instance),
    codes: (payload) => !judges && payload.length >= coding.bytesMin && coding.isSending?.() !== false,
    judges,
  });
}

/** Verifies that this is the shard of `from` in the code word that the shard names. */
export function isShardOf(
  { hasher, limits, coding, sender }: StreamOptions,
  instance: number,
  from: NodeId,
  shard: ShardMessage,
): boolean {
  if (coding === undefined || shard.length > batchBytesMax(limits)) return false;
  return codingOf(hasher, coding.code, sender, instance).holds(shard, from);
}
