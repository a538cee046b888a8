import { bytesEqual } from '../../base/bytes.ts';
import { ByteReader } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { STORED_SHARDS_HEAD_BYTES } from '../../base/codec/coded-codec.ts';
import type { CodedMessage, ShardMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest, PayloadHasher, Sha256 } from '../../base/crypto/digest.ts';
import type { ErasureCode } from '../../base/crypto/erasure/code.ts';
import { leafHash, merkleTree, proofHashes, rootAbove, treeOver } from '../../base/crypto/merkle.ts';

/** How the payloads of one instance are coded, and how their digests are computed. */
export interface CodingOptions {
  /** The erasure code, whose `n` is the number of members. Shared by all instances. */
  readonly code: ErasureCode;
  readonly sha256: Sha256;
  /**
   * Computes the digest of a code word from its payload length and Merkle root. It must differ from the
   * digest in any other instance.
   */
  readonly digestOf: (length: number, root: Digest) => Digest;
}

/** A code word: all n erasure-coded shards of a payload. */
export interface CodeWord {
  readonly digest: Digest;
  /** The shard of the given member, with its Merkle proof. The shard is a view into the code word. */
  readonly shardOf: (member: number) => ShardMessage;
}

/** The payload of a code word; undefined if the shards do not decode, whichever of them are used. */
export type Decoding = { readonly payload: Uint8Array | undefined };

/** Encodes payloads into code words, and decodes shards. */
export class Coding {
  readonly #options: CodingOptions;
  /** By member, its last shard that `holds` has accepted: the code word, and the hash that `decode` would compute again. */
  #proven: Map<number, { readonly digest: Digest; readonly leaf: Digest }> | undefined;

  constructor(options: CodingOptions) {
    this.#options = options;
  }

  /** Number of shards that are needed to decode a payload. */
  get dataShards(): number {
    return this.#options.code.k;
  }

  /** Length of the proof of a shard. */
  get proofBytes(): number {
    return 32 * proofHashes(this.#options.code.n);
  }

  /** Bytes of each shard of a payload of `length` bytes. */
  shardBytes(length: number): number {
    return this.#options.code.shardBytes(length);
  }

  /** The code word of a payload. `payload` has at least one byte. */
  encode(payload: Uint8Array): CodeWord {
    const { code, sha256, digestOf } = this.#options;
    const shards = code.encode(payload);
    const tree = merkleTree(sha256, shards);
    const digest = digestOf(payload.length, tree.root);
    const shardOf = (member: number): ShardMessage => {
      const shard = shards[member] ?? NO_BYTES;
      return { kind: 'shard', digest, length: payload.length, proof: tree.proof(member), shard };
    };
    return { digest, shardOf };
  }

  /**
   * Verifies the Merkle proof: whether this is the shard of `member` in the code word that the message names.
   */
  holds({ digest, length, proof, shard }: ShardMessage, member: number): boolean {
    const { code, sha256, digestOf } = this.#options;
    if (length < 1 || shard.length !== code.shardBytes(length)) return false;
    const leaf = leafHash(sha256, shard, member, code.n);
    const root = rootAbove(sha256, leaf, member, code.n, proof);
    const proven = root && digestOf(length, root);
    if (proven === undefined || !bytesEqual(proven, digest)) return false;
    this.#proven ??= new Map();
    this.#proven.set(member, { digest: proven, leaf });
    return true;
  }

  /**
   * Decodes at least `dataShards` shards, keyed by member. All must have passed `holds` and name the same
   * code word. The payload is then encoded again and compared. If that reproduces the code word, every choice
   * of shards gives the same payload; if not, no choice does, and all correct members agree that the sender
   * was faulty.
   */
  decode(shards: ReadonlyMap<number, ShardMessage>): Decoding {
    const { code, sha256, digestOf } = this.#options;
    const chosen = new Map([...shards].slice(0, code.k));
    const [first] = chosen.values();
    if (first === undefined) return { payload: undefined };
    const { digest, length } = first;
    const padded = code.decode(
      Array.from(chosen, ([index, { shard }]) => ({ index, bytes: shard })),
      code.k * code.shardBytes(length),
    );
    if (padded.subarray(length).some((byte) => byte !== 0)) return { payload: undefined };
    // Encoding gives the chosen shards back, so their hashes are known.
    const leaves = code.encode(padded).map((shard, member) => {
      const proven = chosen.has(member) ? this.#proven?.get(member) : undefined;
      return proven && bytesEqual(proven.digest, digest)
        ? proven.leaf
        : leafHash(sha256, shard, member, code.n);
    });
    const isWord = bytesEqual(digestOf(length, treeOver(sha256, leaves).root), digest);
    return { payload: isWord ? padded.subarray(0, length) : undefined };
  }
}

/** Creates the erasure coding for one broadcast instance, with digests that are bound to its sender and number. */
export function codingOf(hasher: PayloadHasher, code: ErasureCode, sender: NodeId, instance: number): Coding {
  const { k, n } = code;
  const { sha256 } = hasher;
  const digestOf = (length: number, root: Digest): Digest =>
    hasher.codeWord(sender, instance, { k, n, length }, root);
  return new Coding({ code, sha256, digestOf });
}

const NO_BYTES = new Uint8Array(0);

/** Prefix of stored shards. It begins with two zero bytes, which no batch does, so it cannot be confused with a payload. */
const MARK = 0;
const OWN = 1;
const BAD_ENCODING = 2;

/** Bytes of `shards` stored shards of a payload of `length` bytes. */
export function storedShardsBytes(coding: Coding, length: number, shards: number): number {
  return STORED_SHARDS_HEAD_BYTES + shards * (2 + coding.proofBytes + coding.shardBytes(length));
}

/**
 * The maximum size of a proof of bad encoding for a payload of `length` bytes: as many shards as decoding
 * needs.
 */
export function badEncodingProofBytesMax(coding: Coding, length: number): number {
  return storedShardsBytes(coding, length, coding.dataShards);
}

/** Encodes this member's own shard for the log. The shard must be stored before the member sends its ECHO. */
export function storedShard(member: number, message: ShardMessage): Uint8Array {
  return storedShards(OWN, new Map([[member, message]]), message.length);
}

/** Encodes shards that do not decode, as a proof for other members. */
export function badEncodingProof(coding: Coding, shards: ReadonlyMap<number, ShardMessage>): Uint8Array {
  const chosen = new Map([...shards].slice(0, coding.dataShards));
  const [first] = chosen.values();
  return storedShards(BAD_ENCODING, chosen, first?.length ?? 0);
}

function storedShards(kind: number, shards: ReadonlyMap<number, ShardMessage>, length: number): Uint8Array {
  const [first] = shards.values();
  const each = 2 + (first?.proof.length ?? 0) + (first?.shard.length ?? 0);
  const writer = new ByteWriter(STORED_SHARDS_HEAD_BYTES + shards.size * each).u16(MARK).u8(kind).u32(length);
  for (const [member, { proof, shard }] of shards) writer.u16(member).raw(proof).raw(shard);
  return writer.takeWhole();
}

/** Decodes stored shards, all of the code word `digest`; undefined if `bytes` are something else. */
function shardsIn(
  coding: Coding,
  kind: number,
  bytes: Uint8Array,
  digest: Digest,
): ReadonlyMap<number, ShardMessage> | undefined {
  const reader = new ByteReader(bytes);
  if (reader.u16() !== MARK || reader.u8() !== kind) return undefined;
  const length = reader.u32();
  const count = kind === OWN ? 1 : coding.dataShards;
  if (bytes.length !== storedShardsBytes(coding, length, count)) return undefined;
  const shards = new Map<number, ShardMessage>();
  for (let i = 0; i < count; i += 1) {
    const member = reader.u16();
    const [proof, shard] = [reader.view(coding.proofBytes), reader.view(coding.shardBytes(length))];
    const message: ShardMessage = { kind: 'shard', digest, length, proof, shard };
    if (!coding.holds(message, member)) return undefined;
    shards.set(member, message);
  }
  return shards.size === count ? shards : undefined;
}

/**
 * Decodes this member's own shard of the code word `digest` from bytes in the log; undefined if the bytes are not
 * that shard.
 */
export function ownShardIn(
  coding: Coding,
  bytes: Uint8Array,
  digest: Digest,
  self: number,
): ShardMessage | undefined {
  return shardsIn(coding, OWN, bytes, digest)?.get(self);
}

/**
 * Decodes a PAYLOAD response for the code word `digest`: either the payload itself, or shards that prove a
 * bad encoding. Undefined if the bytes do not match the code word.
 */
export function decodingIn(coding: Coding, bytes: Uint8Array, digest: Digest): Decoding | undefined {
  if (bytes.length > 0) {
    const word = coding.encode(bytes).digest;
    if (word.every((byte, at) => byte === digest[at])) return { payload: bytes };
  }
  const shards = shardsIn(coding, BAD_ENCODING, bytes, digest);
  if (shards === undefined) return undefined;
  const decoding = coding.decode(shards);
  return decoding.payload === undefined ? decoding : undefined;
}

/** All digests in the messages of a member. */
export function digestsIn(said: readonly CodedMessage[]): Digest[] {
  return said.flatMap((message) => ('digest' in message ? [message.digest] : []));
}
