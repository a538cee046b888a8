import { toHex } from '../../../../base/bytes.ts';
import { type NodeClock, pause, within } from '../../../../node/clock.ts';
import type { ClusterMember } from '../../../host/membership/definition/definition.ts';
import { ANSWER_BYTES_MAX } from '../../sync/history-messages.ts';
import { pieceEnd } from '../../sync/record-pieces.ts';
import type { Lookout } from './lookout.ts';
import type { RecordRequest } from './visit-messages.ts';
import type { Visitor } from './visitor.ts';

/** How long all peers must lack a part of the record before this member goes on without it. */
const LACKING_MS = 3_000;
/**
 * Replaces `LACKING_MS` if up to f peers have not answered. The wait is longer because those peers may be the only ones
 * that have the data: new members never had it, and faulty members can deny having it.
 */
const SILENT_MS = 20_000;
const RETRY_MS = 100;
/** The least time for which the preferred member is asked alone. */
const HEAD_START_MS_MIN = 250;

/** The members that may have the record, and the identity with which this node connects to them. */
type Holders = Pick<Lookout, 'members' | 'newest' | 'identity'>;

/** Verifies an answer, and returns the entries or messages in it. */
type Check<Value> = (answer: Uint8Array) => Value | undefined;

/**
 * Fetches parts of the record from other members, over one-off connections (visits). The member
 * that gave the last full answer is asked first, and the others soon after. So a faulty member gains little by
 * answering slowly, or with one message at a time.
 */
export class RecordSource {
  readonly #visitor: Visitor;
  readonly #lookout: Holders;
  readonly #clock: NodeClock;
  #preferred: ClusterMember | undefined;
  /**
   * How long the preferred member is asked alone: twice the time that the fastest member took when all were last asked.
   */
  #headStartMs = HEAD_START_MS_MIN;
  /**
   * The kinds of request (for entries or for messages) that the peers could not answer last time. Peers have probably
   * deleted that data for the following epochs too, so the next such request gives up without waiting. The kinds are
   * tracked separately because peers keep the record's entries longer than its messages. Each has the keys of the peers
   * that were waited for in vain: a peer that has answered then, and is busy now, is waited for.
   */
  readonly #givenUp = new Map<RecordRequest['ask'], readonly string[]>();
  #isStopped = false;

  constructor(visitor: Visitor, lookout: Holders, clock: NodeClock) {
    this.#visitor = visitor;
    this.#lookout = lookout;
    this.#clock = clock;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Repeats a request until `check` accepts an answer. Returns undefined if the peers lack that part, or after `stop`. */
  async fetch<Value extends readonly unknown[]>(
    request: RecordRequest,
    bytesMax: number,
    check: Check<Value>,
  ): Promise<Value | undefined> {
    const clock = this.#clock;
    let lackingSinceMs: number | undefined;
    let silent: readonly string[] = [];
    while (!this.#isStopped) {
      const lacking = new Set<string>();
      const value = await this.#race(request, bytesMax, check, lacking);
      if (value !== undefined) {
        this.#givenUp.delete(request.ask);
        return value;
      }
      // Members of earlier epochs are asked, but do not count: any number of them may be faulty by now.
      const { members, newest } = this.#lookout;
      const witnesses = newest.members.filter(({ publicKey }) => lacking.has(toHex(publicKey)));
      silent = members.map(({ publicKey }) => toHex(publicKey)).filter((key) => !lacking.has(key));
      const isUnanimous = silent.length === 0;
      const isLacking = isUnanimous || witnesses.length >= newest.committee.quorums.passOver;
      lackingSinceMs = isLacking ? (lackingSinceMs ?? clock.nowMs()) : undefined;
      const awaited = this.#givenUp.get(request.ask);
      const hasWaited = awaited !== undefined && silent.every((key) => awaited.includes(key));
      const patienceMs = hasWaited ? 0 : isUnanimous ? LACKING_MS : SILENT_MS;
      if (lackingSinceMs !== undefined && clock.nowMs() - lackingSinceMs >= patienceMs) break;
      if (!this.#isStopped) await pause(clock, RETRY_MS);
    }
    this.#givenUp.set(request.ask, [...new Set([...(this.#givenUp.get(request.ask) ?? []), ...silent])]);
    return undefined;
  }

  /**
   * Asks each member at most once, and returns the first full answer. Failing that, returns the longest valid answer
   * once f+1 members have given one, or all have been tried. Adds to `lacking` the public keys of the members that
   * answer with invalid data or without data.
   */
  async #race<Value extends readonly unknown[]>(
    request: RecordRequest,
    bytesMax: number,
    check: Check<Value>,
    lacking: Set<string>,
  ): Promise<Value | undefined> {
    const clock = this.#clock;
    const identity = await this.#lookout.identity();
    const { members, newest } = this.#lookout;
    const givers = new Set<string>();
    let longest: Value | undefined;
    let isOver = false;
    /** Resolves to whether the race is over. */
    const ask = async (member: ClusterMember): Promise<boolean> => {
      const answer = await this.#visitor.record(request, bytesMax, member, identity, () => isOver);
      if (answer === undefined) return isOver;
      const { bytes, isProven } = answer;
      const value = bytes && check(bytes);
      if (bytes === undefined || value === undefined) {
        if (isProven) lacking.add(toHex(member.publicKey));
        return isOver;
      }
      if (value.length > (longest?.length ?? 0)) longest = value;
      if (isProven && newest.memberWithKey(member.publicKey) !== undefined) givers.add(member.name);
      const isFull = value.length >= countOf(request) || bytes.length >= ANSWER_BYTES_MAX / 2;
      if (isFull) this.#preferred = member;
      isOver ||= isFull || givers.size > newest.committee.f;
      return isOver;
    };
    const preferred = this.#preferred;
    this.#preferred = undefined;
    const first = preferred === undefined ? Promise.resolve(false) : ask(preferred);
    if (await within(clock, first, this.#headStartMs, false)) return longest;
    const askedMs = clock.nowMs();
    const attempts = [first, ...members.filter(({ name }) => name !== preferred?.name).map(ask)];
    await new Promise<void>((resolve, reject) => {
      const ended = attempts.map(async (attempt) => (await attempt) && resolve());
      Promise.all(ended).then(() => resolve(), reject);
    });
    if (this.#preferred !== undefined)
      this.#headStartMs = Math.max(HEAD_START_MS_MIN, 2 * (clock.nowMs() - askedMs));
    return longest;
  }
}

/** The most entries or messages in the answer to a request. */
function countOf(request: RecordRequest): number {
  if (request.ask === 'messages') return request.count;
  return Math.min(request.until, pieceEnd(request.from)) - request.from;
}
