// Checks the options of a broadcaster, and derives its limits from them.

import { Committee, type NodeId } from '../../base/committee/committee.ts';
import { DIGEST_BYTES, PayloadHasher, portableSha256 } from '../../base/crypto/digest.ts';
import { ErasureCode } from '../../base/crypto/erasure/code.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { type Rules, rulesOf } from '../broadcast/rules.ts';
import { CODED_BYTES_MIN, CODED_MEMBERS_MIN } from '../member/coding.ts';
import { type Hashing, PORTABLE_HASHING } from './hashing.ts';
import type { BroadcasterOptions } from './options.ts';

const MIB = 1_048_576;
export const PAYLOAD_BYTES_MAX: number = MIB;
const PAYLOAD_BYTES_DEFAULT = 65_536;
/** By default so many bytes are kept, or so many longest messages if that is more. */
const KEEP_BYTES_DEFAULT = 16 * MIB;
const KEPT_PAYLOADS_DEFAULT = 64;
/** The same for the least value of `keepBytes`, with which what is in flight is still a small part of it. */
const KEEP_BYTES_MIN = 4_096;
const KEPT_PAYLOADS_MIN = 8;
const WINDOW_MIN = 64;
const WINDOW_MAX = 1_024;
/**
 * Each liar can vote in every instance of every stream. The windows together have room for so many of those. An instance takes about
 * as much memory as the votes of three liars.
 */
const FALSE_VOTES = 81_920;
const INSTANCE_VOTES = 3;
/** A sender has the bytes of so many longest messages in flight. */
const FLYING_PAYLOADS = 16;
const PIECE_BYTES_MAX = 16_384;
/** By so much a PIECE may exceed `payloadBytes`, and still fit into a packet. */
const PIECE_EXTRA_BYTES = 960;
/** In a committee of this size or more, shards begin where a sender's whole copies would add up to so many bytes. */
const LARGE_COMMITTEE = { members: 22, copiesBytes: 262_144 } as const;
/** The proof of a shard has 200 bytes and more, and most members forward one to most others. That never pays below this length. */
const SHARDED_BYTES_MIN = 2_048;
const CALLBACKS = ['send', 'onDeliver', 'onGap', 'onFault', 'onLinkError'] as const;
const OPTIONS: readonly string[] = ['name', 'committee', 'self', 'payloadBytes', 'keepBytes', ...CALLBACKS];

/** The options of a broadcaster, and what follows from them. The limits are for each sender. */
export interface Settings {
  readonly committee: Committee;
  readonly self: NodeId;
  readonly rules: Rules;
  readonly payloadBytes: number;
  readonly keepBytes: number;
  /** How many instances from its base on a member accepts. */
  readonly window: number;
  /** The most bytes of own messages that n−f members may not have delivered yet. */
  readonly flightBytes: number;
  /** The most bytes of a PIECE with several messages. */
  readonly pieceBytes: number;
  /** Undefined if these settings have no shards. */
  readonly code: ErasureCode | undefined;
  /** Where shards exist, this member sends messages from this length on in them. */
  readonly shardedBytesMin: number;
  /** The bytes of its digest that are kept with each message. Without shards there are none, since it follows from the message. */
  readonly keptDigestBytes: number;
  readonly hashing: Hashing;
  readonly hasher: PayloadHasher;
  readonly nameDigest: Uint8Array;
  /** The digest of all that members must have in common. */
  readonly digest: Uint8Array;
}

/** @throws UsageError or RangeError for an invalid option */
export function settingsOf(options: BroadcasterOptions, hashing: Hashing = PORTABLE_HASHING): Settings {
  checkTypes(options);
  const { name, committee, self, payloadBytes = PAYLOAD_BYTES_DEFAULT } = options;
  const { n, f, quorums } = committee;
  if (!Number.isInteger(payloadBytes) || payloadBytes < 1 || payloadBytes > MIB)
    throw new RangeError(`payloadBytes must be an integer from 1 to ${MIB}, not ${payloadBytes}`);
  const { keepBytes = Math.max(KEEP_BYTES_DEFAULT, KEPT_PAYLOADS_DEFAULT * payloadBytes) } = options;
  const least = Math.max(KEEP_BYTES_MIN, KEPT_PAYLOADS_MIN * payloadBytes);
  if (!Number.isSafeInteger(keepBytes) || keepBytes < least)
    throw new RangeError(
      `keepBytes must be an integer of at least ${least} with this payloadBytes, not ${keepBytes}`,
    );
  const shared = `quorumcast/broadcaster/3 ${n} ${f} ${payloadBytes} ${keepBytes} ${name}`;
  const digest = portableSha256(encodeUtf8(shared));
  const shardedBytesMin =
    n < LARGE_COMMITTEE.members
      ? CODED_BYTES_MIN
      : Math.max(SHARDED_BYTES_MIN, Math.ceil(LARGE_COMMITTEE.copiesBytes / (n - 1)));
  // An instance that is ready for shards costs more, also for a short message.
  const hasShards = n >= CODED_MEMBERS_MIN && payloadBytes > shardedBytesMin;
  return {
    committee,
    self: memberOf(committee, self, 'self'),
    rules: rulesOf(committee, 'early'),
    payloadBytes,
    keepBytes,
    window: Math.max(WINDOW_MIN, Math.min(WINDOW_MAX, Math.floor(FALSE_VOTES / (n * (f + INSTANCE_VOTES))))),
    flightBytes: Math.min(FLYING_PAYLOADS * Math.max(payloadBytes, PAYLOAD_BYTES_DEFAULT), keepBytes / 4),
    pieceBytes: Math.min(PIECE_BYTES_MAX, payloadBytes + PIECE_EXTRA_BYTES),
    code: hasShards ? new ErasureCode(quorums.dataShards, n, hashing.product) : undefined,
    shardedBytesMin,
    keptDigestBytes: hasShards ? DIGEST_BYTES : 0,
    hashing,
    hasher: new PayloadHasher(hashing.sha256, digest),
    nameDigest: portableSha256(encodeUtf8(`quorumcast/broadcaster-name/3 ${name}`)),
    digest,
  };
}

/** @throws RangeError if `number`, which is called `name` in the message, is not the number of a member */
export function memberOf(committee: Committee, number: number, name: string): NodeId {
  const id = Number.isInteger(number) ? committee.node(number) : undefined;
  if (id !== undefined) return id;
  const given = typeof number === 'number' ? String(number) : `a value of type ${typeof number}`;
  throw new RangeError(`${name} must be a member's number, from 0 to ${committee.n - 1}, not ${given}`);
}

function checkTypes(options: BroadcasterOptions): void {
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`unknown option "${unknown}"; the options are ${OPTIONS.join(', ')}`);
  if (typeof options.name !== 'string' || options.name === '')
    throw new UsageError(
      "name is required, so that runs on the same links cannot mix. Give all members the same text, and another for each run, such as `name: 'ceremony 7'`",
    );
  if (!(options.committee instanceof Committee))
    throw new UsageError('committee must be a Committee, such as new Committee(4, 1)');
  if (options.onGap === undefined)
    throw new UsageError(
      'onGap is required, since a member that lags too far misses messages. To log them, pass `onGap: console.warn`',
    );
  for (const name of CALLBACKS) {
    const isOmitted = options[name] === undefined && (name === 'onFault' || name === 'onLinkError');
    if (!isOmitted && typeof options[name] !== 'function') throw new UsageError(`${name} must be a function`);
  }
}
