import { assert } from '../../base/assert.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import { type Effect, type Effects, type FaultCode, NOTHING, type Protocol } from '../protocol.ts';
import type { Rules } from './rules.ts';

/** The messages of one instance of `ShortBroadcast`. Each must be durable before it is sent. */
export interface ShortMessage {
  readonly kind: 'initial' | 'echo' | 'ready';
  /** An integer, 0 <= value < `values`. */
  readonly value: number;
}

/** Options of `ShortBroadcast`. */
export interface ShortBroadcastOptions {
  readonly committee: Committee;
  readonly self: NodeId;
  /** The member that broadcasts. */
  readonly sender: NodeId;
  readonly rules: Rules;
  /** Number of possible values: an integer, 1 <= values <= 127. */
  readonly values: number;
}

type Vote = 'echo' | 'ready';
type Out = Effect<ShortMessage, number>;
type Outs = Effects<ShortMessage, number>;

/**
 * Reliable broadcast of one small number, which is in the votes themselves: Figure 1 of Bracha 1987 as printed, without
 * digests. So no payload has to be stored or requested. Thresholds are those of `Bracha`.
 *
 * Holds 2n bytes and a few counters, whatever peers send. The vote that crosses no threshold allocates nothing.
 */
export class ShortBroadcast implements Protocol<number, ShortMessage, number> {
  readonly #options: ShortBroadcastOptions;
  /** The value of each member's first ECHO, then that of each member's first READY, or `NONE`. */
  readonly #votes: Int8Array;
  /** By value: the numbers of ECHOs and of READYs. The sender's own ECHO counts only with `rules.countsSenderEcho`. */
  readonly #echoCounts: number[];
  readonly #readyCounts: number[];
  /** This member's proposal, and the value of the sender's first INITIAL. */
  #proposed = NONE;
  #first = NONE;
  /** The sender contradicted itself: it was reported, and further INITIALs are ignored. */
  #initialClosed = false;
  /** Invariant: each of these fields is set before its message is emitted, and never cleared. */
  #echoed = NONE;
  #readied = NONE;
  #delivered = NONE;

  constructor(options: ShortBroadcastOptions) {
    const { committee, values } = options;
    assert(
      Number.isInteger(values) && values >= 1 && values <= 127,
      'a short broadcast must have 1 to 127 possible values',
    );
    this.#options = options;
    // Each typed array costs about 200 bytes beside its content, and an agreement holds thousands of these instances.
    this.#votes = new Int8Array(2 * committee.n).fill(NONE);
    this.#echoCounts = new Array<number>(values).fill(0);
    this.#readyCounts = new Array<number>(values).fill(0);
  }

  /** True after delivery. READY has been sent by then, so only retransmissions remain. */
  get terminated(): boolean {
    return this.#delivered !== NONE;
  }

  /** This member's proposal; undefined if there is none. */
  get proposed(): number | undefined {
    return this.#proposed === NONE ? undefined : this.#proposed;
  }

  /**
   * Broadcasts `value`.
   * @throws UsageError if this member is not the sender, has proposed before, or `value` is out of range.
   */
  propose(value: number): Outs {
    const { self, sender, values } = this.#options;
    if (self !== sender)
      throw new UsageError(`member ${self} cannot propose in an instance of member ${sender}`);
    if (this.#proposed !== NONE) throw new UsageError('a value has already been proposed in this instance');
    if (!isValue(value, values))
      throw new UsageError(`${value} is not a valid value: expected an integer with 0 <= value < ${values}`);
    this.#proposed = value;
    return [{ kind: 'broadcast', message: { kind: 'initial', value } }];
  }

  handle(from: NodeId, { kind, value }: ShortMessage): Outs {
    if (this.#delivered !== NONE) return NOTHING;
    if (!isValue(value, this.#options.values)) return accuse(from, 'invalid-payload');
    switch (kind) {
      case 'initial':
        return this.#onInitial(from, value);
      case 'echo':
        return this.#onVote(kind, from, value, 'conflicting-echo');
      case 'ready':
        return this.#onVote(kind, from, value, 'conflicting-ready');
    }
  }

  /** Restores the state after a restart from `said`, this member's INITIAL, ECHO and READY in order. */
  restore(said: readonly ShortMessage[]): Outs {
    assert(this.#first === NONE && this.#echoed === NONE, 'restore must be called before any other method');
    const { self } = this.#options;
    for (const { kind, value } of said) {
      if (kind === 'initial') {
        this.#proposed = value;
        this.#first = value;
      } else if (kind === 'echo' && this.#echoed === NONE) {
        this.#echoed = value;
        this.#first = value;
        this.#count(kind, self, value);
      } else if (kind === 'ready' && this.#readied === NONE) {
        this.#readied = value;
        this.#count(kind, self, value);
      }
    }
    const effects: Out[] = [];
    if (this.#proposed !== NONE && this.#echoed === NONE) this.#sayEcho(this.#proposed, effects);
    for (let value = 0; value < this.#options.values; value += 1) {
      if (this.#due(value)) this.#act(value, effects);
    }
    return effects.length === 0 ? NOTHING : effects;
  }

  /** All messages of this member, to be repeated for a peer that may have lost them. Idempotent. */
  said(): readonly ShortMessage[] {
    const said: ShortMessage[] = [];
    if (this.#proposed !== NONE) said.push({ kind: 'initial', value: this.#proposed });
    if (this.#echoed !== NONE) said.push({ kind: 'echo', value: this.#echoed });
    if (this.#readied !== NONE) said.push({ kind: 'ready', value: this.#readied });
    return said;
  }

  #onInitial(from: NodeId, value: number): Outs {
    if (from !== this.#options.sender) return accuse(from, 'not-the-sender');
    if (this.#initialClosed || this.#first === value) return NOTHING;
    if (this.#first !== NONE) {
      this.#initialClosed = true;
      return accuse(from, 'equivocation');
    }
    this.#first = value;
    if (this.#echoed !== NONE) return NOTHING;
    const effects: Out[] = [];
    this.#sayEcho(value, effects);
    return effects;
  }

  #onVote(kind: Vote, from: NodeId, value: number, conflict: FaultCode): Outs {
    const earlier = this.#votes[this.#placeOf(kind, from)] ?? NONE;
    if (earlier !== NONE) return earlier === value ? NOTHING : accuse(from, conflict);
    this.#count(kind, from, value);
    if (!this.#due(value)) return NOTHING;
    const effects: Out[] = [];
    this.#act(value, effects);
    return effects;
  }

  #placeOf(kind: Vote, from: NodeId): number {
    return kind === 'echo' ? from : this.#options.committee.n + from;
  }

  #count(kind: Vote, from: NodeId, value: number): void {
    this.#votes[this.#placeOf(kind, from)] = value;
    const counts = kind === 'echo' ? this.#echoCounts : this.#readyCounts;
    const { rules, sender } = this.#options;
    if (kind === 'echo' && from === sender && !rules.countsSenderEcho) return;
    counts[value] = (counts[value] ?? 0) + 1;
  }

  /** Whether the votes for this value call for an action that was not taken yet. */
  #due(value: number): boolean {
    return (this.#readied === NONE && this.#readyDue(value)) || this.#deliveryDue(value);
  }

  #act(value: number, effects: Out[]): void {
    // Echo once enough others have voted, even without the INITIAL [Bracha 1987, Figure 1]. This also applies where
    // ECHOs alone can deliver: a member that delivered without echoing could leave the others one ECHO short. The votes
    // carry the value, so no payload is needed to echo it.
    if (this.#echoed === NONE && this.#readyDue(value)) this.#sayEcho(value, effects);
    if (this.#readied === NONE && this.#readyDue(value)) {
      this.#readied = value;
      effects.push({ kind: 'broadcast', message: { kind: 'ready', value } });
    }
    if (!this.#deliveryDue(value)) return;
    this.#delivered = value;
    effects.push({ kind: 'output', output: value });
  }

  #readyDue(value: number): boolean {
    const { echo, amplify } = this.#options.rules;
    return (this.#echoCounts[value] ?? 0) >= echo || (this.#readyCounts[value] ?? 0) >= amplify;
  }

  #deliveryDue(value: number): boolean {
    const { deliver, deliverEarly } = this.#options.rules;
    if ((this.#readyCounts[value] ?? 0) >= deliver) return true;
    return deliverEarly !== undefined && (this.#echoCounts[value] ?? 0) >= deliverEarly;
  }

  #sayEcho(value: number, effects: Out[]): void {
    this.#echoed = value;
    effects.push({ kind: 'broadcast', message: { kind: 'echo', value } });
  }
}

function accuse(accused: NodeId, code: FaultCode): Outs {
  return [{ kind: 'fault', accused, code }];
}

function isValue(value: number, values: number): boolean {
  return Number.isInteger(value) && value >= 0 && value < values;
}

/** Placeholder for a value that has not been received, sent or delivered yet. */
const NONE = -1;
