// Checks the options of a broadcaster, and derives its limits from them.

import { Committee } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import { PayloadHasher, portableSha256 } from '../../base/crypto/digest.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { CODED_BYTES_MIN } from '../member/coding.ts';
import type { MemberOptions } from '../member/options.ts';
import { type Hashing, PORTABLE_HASHING } from './hashing.ts';
import type { BroadcasterOptions } from './options.ts';
import type { Retention } from './retained-stream.ts';

const MIB = 1_048_576;
const PAYLOAD_BYTES_DEFAULT = 65_536;
/** The window of a peer that knows only version 1 of the packets, and the least of any. */
export const NARROW_WINDOW = 64;
const WINDOW_MAX = 1_024;
/** Each liar can vote in every instance of every stream. Wide windows together have room for so many of those. */
const FALSE_VOTES = 65_536;
/** The payloads of one sender's undelivered instances may take as much memory as this many longest messages. */
const OPEN_PAYLOADS = 16;
const CALLBACKS = ['send', 'onDeliver', 'onFault', 'onGap'] as const;
const OPTIONS: readonly string[] = ['committee', 'self', 'payloadBytes', ...CALLBACKS];

/** The limits on retained messages of each sender. They also apply to own messages that wait to be sent. */
export const RETENTION: Retention = { bytes: 16 * MIB, instances: 16_384, window: NARROW_WINDOW };

/** The options of a broadcaster's `Member`, and the digest of all that members must have in common. */
export interface Settings extends MemberOptions {
  readonly digest: Uint8Array;
  /** The most payload bytes of one sender that a member fetches ahead while it catches up. */
  readonly bytesAhead: number;
}

/** @throws UsageError or RangeError for an invalid option */
export function settingsOf(
  options: BroadcasterOptions,
  { sha256, product }: Hashing = PORTABLE_HASHING,
): Settings {
  checkTypes(options);
  const { committee, self, payloadBytes = PAYLOAD_BYTES_DEFAULT } = options;
  const { n, f, quorums } = committee;
  if (!Number.isInteger(payloadBytes) || payloadBytes < 1 || payloadBytes > MIB)
    throw new RangeError(`payloadBytes must be an integer from 1 to ${MIB}, not ${payloadBytes}`);
  // One message in each instance, so that the instance is the message's number.
  const limits: Limits = {
    payloadBytes,
    window: Math.max(NARROW_WINDOW, Math.min(WINDOW_MAX, Math.floor(FALSE_VOTES / (n * f)))),
    bytesPerSender: OPEN_PAYLOADS * Math.max(payloadBytes, PAYLOAD_BYTES_DEFAULT),
    messagesPerInstance: 1,
  };
  const digest = portableSha256(encodeUtf8(`quorumcast/broadcaster/1 ${n} ${f} ${payloadBytes}`));
  // `passOver` is the number of peers that must report messages as dropped before this member skips them. A full node
  // needs all peers but f, and otherwise asks its operator. A broadcaster has no operator, and all its members retain
  // the same amount, so f+1 reports, which include a correct one, are enough.
  const passOver = Math.min(quorums.passOver, quorums.adopt);
  return {
    committee: Object.assign(new Committee(n, f), { quorums: { ...quorums, passOver } }),
    self: memberOf(committee, self, 'self'),
    form: 'early',
    limits,
    hasher: new PayloadHasher(sha256, digest),
    firstWindow: NARROW_WINDOW,
    // An instance that is ready for shards costs more, also for a short message.
    coding: payloadBytes > CODED_BYTES_MIN ? { product } : { membersMin: Number.POSITIVE_INFINITY },
    digest,
    bytesAhead: Math.max(RETENTION.bytes / 2, 2 * limits.bytesPerSender),
  };
}

/** @throws RangeError if `number`, which is called `name` in the message, is not the number of a member */
export function memberOf(committee: Committee, number: number, name: string): MemberOptions['self'] {
  const id = Number.isInteger(number) ? committee.node(number) : undefined;
  if (id !== undefined) return id;
  const given = typeof number === 'number' ? String(number) : `a value of type ${typeof number}`;
  throw new RangeError(`${name} must be a member's number, from 0 to ${committee.n - 1}, not ${given}`);
}

function checkTypes(options: BroadcasterOptions): void {
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`unknown option "${unknown}"; the options are ${OPTIONS.join(', ')}`);
  if (!(options.committee instanceof Committee))
    throw new UsageError('committee must be a Committee, such as new Committee(4, 1)');
  if (options.onGap === undefined)
    throw new UsageError(
      'onGap is required, since a member that lags too far misses messages. To log them, pass `onGap: console.warn`',
    );
  for (const name of CALLBACKS) {
    const isOmitted = options[name] === undefined && name === 'onFault';
    if (!isOmitted && typeof options[name] !== 'function') throw new UsageError(`${name} must be a function`);
  }
}
