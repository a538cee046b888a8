/**
 * The rounds that collect one value from each of n-f members. `docs/design/rounds.md` has the arguments.
 */

import { bytesEqual } from '../../base/bytes.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { choose } from '../subset/multi-valued.ts';
import type { RoundMessage } from './codec.ts';
import type { Outcome, Round, RoundContext } from './round.ts';

export interface GatheringState {
  /** The first value of each member, in the order. */
  readonly values: [NodeId, Uint8Array][];
}

/** `gather`: the outcome is the contributions of the first n-f members in the order. */
export class Gathering implements Round {
  readonly state: GatheringState;
  protected readonly context: RoundContext;

  constructor(context: RoundContext, state: GatheringState = { values: [] }) {
    this.context = context;
    this.state = state;
  }

  get isFinished(): boolean {
    return this.state.values.length >= thresholdsOf(this.context.committee).contributions;
  }

  entryOf(member: NodeId): Uint8Array | undefined {
    return this.state.values.find(([sender]) => sender === member)?.[1];
  }

  hasEntered(member: NodeId): boolean {
    return this.entryOf(member) !== undefined;
  }

  entry(value: Uint8Array): RoundMessage {
    return { type: 'contribute', value };
  }

  ordered(from: NodeId, _seq: number, message: RoundMessage): void {
    if ('value' in message && !this.hasEntered(from)) this.state.values.push([from, message.value]);
  }

  due(): readonly RoundMessage[] {
    return [];
  }

  resend(): void {}

  outcome(): Outcome | undefined {
    return this.isFinished ? this.state.values : undefined;
  }

  awaited(): readonly NodeId[] {
    return this.context.committee.ids.filter((member) => !this.hasEntered(member));
  }
}

export interface OrderedAgreementState extends GatheringState {
  /** For each proposer, the members that have accepted its value, by proposing the same or by saying so. */
  readonly accepted: Record<number, NodeId[]>;
}

/**
 * `agree` on bytes: the outcome is the most frequent of the first n-f proposals that f+1 members have accepted in the order. A
 * member's validator affects only what that member accepts, so validators that differ cannot split the decision.
 */
export class OrderedAgreement extends Gathering {
  declare readonly state: OrderedAgreementState;
  readonly #topic: string;
  /** The proposers whose values this member has shown to its validator. */
  readonly #judged = new Set<NodeId>();
  /** The proposers that this member's last acceptance has named. */
  #lastAccepted: readonly NodeId[] = [];

  constructor(
    context: RoundContext,
    topic: string,
    state: OrderedAgreementState = { values: [], accepted: {} },
  ) {
    super(context, state);
    this.#topic = topic;
  }

  override get isFinished(): boolean {
    return this.#counted().length >= thresholdsOf(this.context.committee).contributions;
  }

  override entry(value: Uint8Array): RoundMessage {
    return { type: 'propose', value };
  }

  override ordered(from: NodeId, _seq: number, message: RoundMessage): void {
    const { values, accepted } = this.state;
    if (message.type === 'accept' && this.hasEntered(from))
      for (const proposer of message.members) this.#accept(proposer, from);
    if (message.type !== 'propose' || this.hasEntered(from)) return;
    values.push([from, message.value]);
    accepted[from] = [];
    for (const [proposer, value] of values) {
      if (!bytesEqual(value, message.value)) continue;
      this.#accept(proposer, from);
      this.#accept(from, proposer);
    }
  }

  override due(): readonly RoundMessage[] {
    const { committee, self, accepts } = this.context;
    const { values, accepted } = this.state;
    // Nothing can be decided with fewer, and one message then covers them all.
    if (values.length < thresholdsOf(committee).contributions) return [];
    // The last acceptance may suffice. Accepting each later proposal as it comes would cost up to f more messages.
    if (this.#lastAccepted.some((proposer) => accepted[proposer]?.includes(self) !== true)) return [];
    const members: NodeId[] = [];
    for (const [proposer, value] of values) {
      if (this.#judged.has(proposer) || this.#counts(proposer) || accepted[proposer]?.includes(self))
        continue;
      this.#judged.add(proposer);
      if (accepts(this.#topic, value)) members.push(proposer);
    }
    this.#lastAccepted = members;
    return members.length === 0 ? [] : [{ type: 'accept', members: members.sort((a, b) => a - b) }];
  }

  override resend(): void {
    this.#judged.clear();
    this.#lastAccepted = [];
  }

  override outcome(): Outcome | undefined {
    if (!this.isFinished) return undefined;
    const first = this.#counted().slice(0, thresholdsOf(this.context.committee).contributions);
    return choose(first.map(([proposer, payload]) => ({ proposer, payload }))).value;
  }

  #accept(proposer: NodeId, member: NodeId): void {
    const members = this.state.accepted[proposer];
    if (members?.includes(member) === false) members.push(member);
  }

  #counts(proposer: NodeId): boolean {
    return (this.state.accepted[proposer]?.length ?? 0) >= thresholdsOf(this.context.committee).witnesses;
  }

  #counted(): GatheringState['values'] {
    return this.state.values.filter(([proposer]) => this.#counts(proposer));
  }
}
