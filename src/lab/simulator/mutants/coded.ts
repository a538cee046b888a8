import type { Mutant } from './mutant.ts';

const CODE_WORD = 'protocol/broadcast/code-word.js';
const CODED = 'protocol/broadcast/coded.js';

const MERKLE = 'base/crypto/merkle.js';
const QUORUM = 'base/committee/quorum.js';

/** Bugs of payloads that are sent in shards. */
export const CODED_MUTANTS: readonly Mutant[] = [
  {
    name: 'data-shards-plus-1',
    file: QUORUM,
    find: 'Math.floor((n - f) / 2) + 1,\n        shardReach',
    replace: 'Math.floor((n - f) / 2) + 2,\n        shardReach',
    wrong: 'a shard more is needed than correct members are sure to hold',
    equivalent:
      'only a lying sender leaves its instance short of shards, and then only its own stream stalls. Members that delivered send the whole payload on request',
  },
  {
    name: 'data-shards-minus-1',
    file: QUORUM,
    find: 'Math.floor((n - f) / 2) + 1,\n        shardReach',
    replace: 'Math.max(1, Math.floor((n - f) / 2)),\n        shardReach',
    wrong: 'a shard less is needed, and all are longer',
    equivalent: 'more shards than needed are available. Another test limits the upload',
  },
  {
    name: 'shard-reach-minus-1',
    file: QUORUM,
    find: 'shardReach: Math.floor((n - f) / 2) + f,',
    replace: 'shardReach: Math.floor((n - f) / 2) + f - 1,',
    wrong: 'shards go unasked to one member less',
    equivalent: 'members request the shards that they lack',
  },
  {
    name: 'no-re-encode',
    file: CODE_WORD,
    find: 'isWord ? padded.subarray(0, length) : undefined',
    replace: 'padded.subarray(0, length)',
    wrong: 'what some shards give is delivered, though other shards give something else',
  },
  {
    name: 'shard-number-unbound',
    file: CODE_WORD,
    find: 'const root = rootAbove(sha256, leaf, member, code.n, proof);',
    replace:
      'const roots = Array.from({ length: code.n }, (_, any) => rootAbove(sha256, leafHash(sha256, shard, any, code.n), any, code.n, proof));\n' +
      'const root = roots.find((each) => each !== undefined && bytesEqual(digestOf(length, each), digest));',
    wrong: 'a shard is taken under another number than the one it is proven for',
  },
  {
    name: 'shard-unproven',
    file: CODED,
    find: '!coding.holds(message, member)',
    replace: '!coding.holds(message, member) && false',
    wrong: 'shards are taken without a look at their proofs',
  },
  {
    name: 'leaf-without-number',
    file: MERKLE,
    find: 'Uint8Array.of(LEAF, index >> 8, index, count >> 8, count)',
    replace: 'Uint8Array.of(LEAF)',
    wrong: 'the hash of a leaf covers neither its number nor how many there are',
    equivalent: "the path to the root depends on the number, and the code word's digest covers n",
  },
  {
    name: 'leaf-like-node',
    file: MERKLE,
    find: 'const LEAF = 0;',
    replace: 'const LEAF = 1;',
    wrong: 'the hash of a leaf begins as that of an inner node does',
    equivalent: 'all proofs of a committee have one length, so an inner node cannot pass for a leaf',
  },
  {
    name: 'code-word-without-place',
    file: 'base/crypto/digest.js',
    find: 'CODE_WORD_DOMAIN, place, ',
    replace: 'CODE_WORD_DOMAIN, ',
    wrong: 'the same code word has the same digest in every instance of every cluster',
    equivalent:
      'link and message say who speaks about which instance, and a sender may say the same thing twice',
  },
  {
    name: 'deliver-shards-without-echo',
    file: CODED,
    find: 'this.#lift(this.#votes.vouch(), effects);',
    replace: '',
    wrong: 'who delivers before its own shard comes never says ECHO, and others wait for it',
    sameWhere: 'f = 1, n = 9, and the classic form: there others have enough without it',
  },
  {
    name: 'malformed-decoded',
    file: CODED,
    find: 'payload === undefined || !valid(payload)',
    replace: 'payload === undefined',
    wrong: 'what shards give is delivered though it is not a valid batch',
  },
  {
    name: 'nothing-unexplained',
    file: CODED,
    find: '?? badEncodingProof(coding, here)',
    replace: '?? new Uint8Array(0)',
    wrong: 'who delivered nothing cannot show it to those that ask',
  },
  {
    name: 'owes-no-shard',
    file: CODED,
    find: ', shardOf(peer));',
    replace: ');',
    wrong: 'over a new link the sender repeats its announcement and not the shard',
  },
  {
    name: 'own-shard-not-repeated',
    file: CODED,
    find: 'owed.push(own);',
    replace: '0;',
    wrong: 'over a new link the ECHO is repeated without the shard',
    equivalent: 'members request the shards that they lack',
  },
  {
    name: 'no-shard-pull',
    file: CODED,
    find: 'this.#asking.ask(this.#shards.of(digest), again, effects);',
    replace: '0;',
    wrong: 'nobody is asked for the shards that are missing',
  },
  {
    name: 'restore-forgets-shard',
    file: 'protocol/broadcast/coded.js',
    find: 'if (own !== undefined)\n            return { digest',
    replace: 'if (own !== undefined && false)\n            return { digest',
    wrong: 'a restarted member does not know its own shard any more',
  },
];
