/**
 * Turns what senders add into bytes on a reader's line, and tells which of those are ordinary play. `docs/design/ask.md#floods` has
 * the rules and their reasons.
 *
 * Invariant: rounds are charged to the senders of messages, so no member gains time by the marks of others.
 */

import { at } from '../../base/assert.ts';
import type { Committee } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { Undelivered } from '../../protocol/stream/stream.ts';
import type { Added } from '../policy/quota.ts';

/** What one member's votes in an instance take on the line. */
const VOTE_BYTES = 32;
/** A mark, and one member's votes on it. A reader that lags gets few of them in shorthand. */
const MARK = { bytes: 100, voteBytes: 64 };
/** Measured: the headers of one peer's packets for a round that travels alone, and for an instance without a round. */
const HEADER_BYTES = { round: 1_500, instance: 500 };
/** Rounds without a message are charged to the last senders for this long. */
const CAUSE_MS = 2_000;
/** A sender's bytes can be matched up to this amount, and for one to two such periods. */
const MATCH = { bytes: 32_768, periodMs: 45_000 };
/** Equal play takes unequal bytes, since a slower member puts more messages into one instance. */
const TOLERANCE = 1.25;

/** What one sender puts on a reader's line. */
export interface Load {
  /** Payloads, marks and votes. */
  readonly bytes: number;
  /** The part of them that rounds take. */
  readonly roundBytes: number;
  /** The part of them in delivered payloads of over 4 KiB. */
  readonly longBytes: number;
  /** Headers of short packets, and further copies of payloads. A long queue prevents both. */
  readonly wasteBytes: number;
}

/** What was added in one period. */
export interface Period {
  /** By sender. */
  readonly loads: readonly Load[];
  /** So much of each sender's `bytes` so far is ordinary play, because n-f members have now added about as much. */
  readonly matchedBytes: number;
}

interface Sender {
  /** Its share of the last messages. */
  share: number;
  /** What is left of the free round that follows a step of everybody. That covers a move. */
  spareRounds: number;
  /** 1 if it has sent a message since that step. */
  sent: number;
  unmatchedBytes: number;
  /** What it has added in this period of `MATCH`, and in the one before. */
  recentBytes: [number, number];
  stuck: Undelivered;
}

export const NONE_STUCK: Undelivered = { instances: 0, longBytes: 0 };

export class Loads {
  readonly #committee: Committee;
  readonly #senders: readonly Sender[];
  #messageAt = Number.NEGATIVE_INFINITY;
  #periodAt = Number.NEGATIVE_INFINITY;

  constructor(committee: Committee) {
    this.#committee = committee;
    this.#senders = committee.ids.map(() => ({
      share: 0,
      spareRounds: 1,
      sent: 0,
      unmatchedBytes: 0,
      recentBytes: [0, 0],
      stuck: NONE_STUCK,
    }));
  }

  /** What a new link carries, since peers repeat all that is stuck. */
  get repeated(): Period {
    return {
      loads: this.#senders.map(({ stuck }) => ({
        bytes: this.#bytesOf(stuck),
        roundBytes: 0,
        longBytes: 0,
        wasteBytes: 0,
      })),
      matchedBytes: 0,
    };
  }

  /** `added` is what each sender has had delivered since the last call. `stuck` is what each has stuck now. */
  next(added: readonly Added[], stuck: readonly Undelivered[], now: number): Period {
    const { n } = this.#committee;
    const { liars, witnesses } = thresholdsOf(this.#committee);
    const rounds = reachedBy(
      witnesses,
      added.map(({ marks }) => marks),
    );
    const markBytes = MARK.bytes + n * MARK.voteBytes;
    this.#noteCauses(added, now);
    const steps = this.#countSteps(added);
    const loads = this.#senders.map((sender, id): Load => {
      const { payloadBytes, longBytes, batches, marks } = at(added, id);
      // Correct members send their votes and shards for it all the same.
      const newlyStuck = growthOf(sender.stuck, at(stuck, id));
      sender.stuck = at(stuck, id);
      const beyond = rounds * sender.share - sender.spareRounds;
      const caused = Math.max(0, beyond - steps);
      sender.spareRounds = steps > 0 ? 1 : Math.max(0, -beyond);
      const roundBytes = caused * n * markBytes;
      const messageBytes = payloadBytes + batches * n * VOTE_BYTES + Math.max(0, marks - rounds) * markBytes;
      const headerBytes = caused * HEADER_BYTES.round + newlyStuck.instances * HEADER_BYTES.instance;
      return {
        bytes: messageBytes + roundBytes + this.#bytesOf(newlyStuck),
        roundBytes,
        longBytes,
        wasteBytes: (n - 1) * headerBytes + liars * payloadBytes,
      };
    });
    return { loads, matchedBytes: this.#match(loads, now) };
  }

  #bytesOf({ instances, longBytes }: Undelivered): number {
    return longBytes + instances * this.#committee.n * VOTE_BYTES;
  }

  #noteCauses(added: readonly Added[], now: number): void {
    const all = added.reduce((sum, { batches }) => sum + batches, 0);
    if (all > 0) this.#messageAt = now;
    else if (now - this.#messageAt <= CAUSE_MS) return;
    for (const [id, sender] of this.#senders.entries())
      sender.share = at(added, id).batches / Math.max(1, all);
  }

  /** In a *step of everybody*, such as the opening of a question, n-f members each send a message. */
  #countSteps(added: readonly Added[]): number {
    const sent = this.#senders.map((sender, id) => sender.sent + at(added, id).batches);
    const steps = reachedBy(thresholdsOf(this.#committee).present, sent);
    for (const [id, sender] of this.#senders.entries()) sender.sent = Number(at(sent, id) > steps);
    return steps;
  }

  /** Members that send in turn, as in a shuffle, match each other. With f+1, rivals could match one busy member. */
  #match(loads: readonly Load[], now: number): number {
    const periods = Math.floor((now - this.#periodAt) / MATCH.periodMs);
    if (periods > 0) this.#periodAt = now;
    const open = this.#senders.map((sender, id) => {
      const { recentBytes } = sender;
      const [latest, earlier] = periods > 0 ? [0, periods > 1 ? 0 : recentBytes[0]] : recentBytes;
      const { bytes } = at(loads, id);
      sender.recentBytes = [latest + bytes, earlier];
      return Math.min(MATCH.bytes, bytes + Math.min(sender.unmatchedBytes, latest + earlier));
    });
    const matched = TOLERANCE * reachedBy(thresholdsOf(this.#committee).present, open);
    for (const [id, sender] of this.#senders.entries())
      sender.unmatchedBytes = Math.max(0, at(open, id) - matched);
    return matched;
  }
}

/** The most that so many members have reached. */
function reachedBy(members: number, values: readonly number[]): number {
  return at(
    [...values].sort((a, b) => b - a),
    members - 1,
  );
}

function growthOf(before: Undelivered, after: Undelivered): Undelivered {
  return {
    instances: Math.max(0, after.instances - before.instances),
    longBytes: Math.max(0, after.longBytes - before.longBytes),
  };
}
