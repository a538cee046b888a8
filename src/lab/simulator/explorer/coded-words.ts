import { assert } from '../../../base/assert.ts';
import type { ShardMessage } from '../../../base/codec/message.ts';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import type { Digest, Sha256 } from '../../../base/crypto/digest.ts';
import { PayloadHasher, portableSha256 } from '../../../base/crypto/digest.ts';
import { ErasureCode } from '../../../base/crypto/erasure/code.ts';
import { merkleTree } from '../../../base/crypto/merkle.ts';
import { badEncodingProof, Coding } from '../../../protocol/broadcast/code-word.ts';

/** An erasure-coded payload (a code word): its shards, and the digest that commits to them. */
export interface ExploredWord {
  readonly digest: Digest;
  readonly shardOf: (member: NodeId) => ShardMessage;
  /**
   * What a member that has delivered the payload sends on request: the payload, or proof that the shards do not decode.
   */
  readonly answer: Uint8Array;
  /** The payload that every correct member delivers: empty if the shards do not decode. */
  readonly stands: Uint8Array;
}

/** How an exploration sends payloads in shards. */
export interface CodedWords {
  readonly coding: Coding;
  /**
   * The shards of each payload that the search uses. If the sender lies, the shards of the last payload are
   * inconsistent, and decode to nothing.
   */
  readonly words: readonly ExploredWord[];
  /** The digest of a payload that is sent whole. */
  readonly plainDigest: (payload: Uint8Array) => Digest;
}

/** Erasure-codes each payload. The last one gets shards that decode to no payload, unless a correct sender sends it. */
export function codedWords(
  committee: Committee,
  sender: NodeId,
  senderLies: boolean,
  payloads: readonly Uint8Array[],
): CodedWords {
  const cluster = new Uint8Array(32);
  const sha256 = remembering(portableSha256);
  const hasher = new PayloadHasher(sha256, cluster);
  const code = new ErasureCode(committee.quorums.dataShards, committee.n);
  const { k, n } = code;
  const digestOf = (length: number, root: Digest): Digest =>
    hasher.codeWord(sender, 1, { k, n, length }, root);
  const coding = new RememberingCoding({ code, sha256, digestOf });
  const words = payloads.map((payload, value): ExploredWord => {
    if ((senderLies || value > 0) && value === payloads.length - 1) return noCodeWord();
    const { digest, shardOf } = coding.encode(payload);
    const messages = committee.ids.map(shardOf);
    return { digest, shardOf: (member) => at(messages, member), answer: payload, stands: payload };
  });
  return { coding, words, plainDigest: (payload) => hasher.digest(sender, 1, payload) };

  /** Returns a code word with one wrong shard. Its k bytes need no padding, so only a new encoding shows the fault. */
  function noCodeWord(): ExploredWord {
    const shards = code
      .encode(new Uint8Array(k).fill(0x40))
      .map((shard, member) => (member === n - 1 ? shard.map((byte) => byte ^ 1) : shard));
    const tree = merkleTree(sha256, shards);
    const digest = digestOf(k, tree.root);
    const messages = shards.map((shard, member): ShardMessage => {
      return { kind: 'shard', digest, length: k, proof: tree.proof(member), shard };
    });
    const shardOf = (member: NodeId): ShardMessage => at(messages, member);
    const answer = badEncodingProof(
      coding,
      new Map(committee.ids.slice(0, k).map((id) => [id, shardOf(id)])),
    );
    return { digest, shardOf, answer, stands: new Uint8Array(0) };
  }
}

function at(messages: readonly ShardMessage[], member: NodeId): ShardMessage {
  const message = messages[member];
  assert(message !== undefined, 'every member must have a shard of the erasure-coded payload');
  return message;
}

/** Caches the verdict on each message: an exploration has few distinct messages, and handles each a million times. */
class RememberingCoding extends Coding {
  readonly #judged = new WeakMap<ShardMessage, Map<number, boolean>>();

  override holds(message: ShardMessage, member: number): boolean {
    let known = this.#judged.get(message);
    if (known === undefined) {
      known = new Map();
      this.#judged.set(message, known);
    }
    const found = known.get(member) ?? super.holds(message, member);
    known.set(member, found);
    return found;
  }
}

/** Memoises a hash function: an exploration needs few distinct hashes, each a million times. */
function remembering(sha256: Sha256): Sha256 {
  const known = new Map<string, Uint8Array>();
  return (...parts) => {
    const text = parts.map((part) => String.fromCharCode(...part)).join('');
    const found = known.get(text) ?? sha256(...parts);
    known.set(text, found);
    return found;
  };
}
