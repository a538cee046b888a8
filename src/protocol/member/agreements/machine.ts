import { assert } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { Bracha87View } from '../../agreement/bracha87/consensus.ts';
import type { BinaryAgreementView as MmrView } from '../../agreement/mmr/binary-agreement.ts';
import { type Effects, lift, type Protocol } from '../../protocol.ts';
import type { ValueAgreementView } from '../../subset/value-agreement.ts';
import type { TopicDecision, TopicValue } from './effect.ts';

/** The state of one agreement, as its state machine reports it. */
export type TopicState =
  | { readonly kind: 'bit'; readonly view: Bracha87View }
  | { readonly kind: 'common-bit'; readonly view: MmrView }
  | {
      readonly kind: 'value';
      readonly view: ValueAgreementView;
      /** By proposer: the state of the agreement on its proposal. Empty once the whole agreement has ended. */
      readonly agreements: readonly (Bracha87View | MmrView)[];
    };

type Outs = Effects<Uint8Array, TopicDecision>;

/** An agreement whose messages are bytes, for links and the log. Otherwise like `Protocol`. */
export interface TopicMachine {
  readonly terminated: boolean;
  /** The proposal of this member's application, also from before a restart. */
  readonly proposal: TopicValue | undefined;
  readonly decision: TopicDecision | undefined;
  /**
   * Only an agreement on a bit with local coins needs every correct member to take steps. If this member has adopted the
   * decision there without proposing, its help is `due`, and `given` once it takes steps with the decided bit.
   */
  readonly helping: 'due' | 'given' | undefined;
  propose(value: TopicValue): Outs;
  /** Gives the help that is due. */
  help(): Outs;
  /** Handles a peer's message. Returns undefined if the bytes are not a valid message. */
  handle(from: NodeId, bytes: Uint8Array): Outs | undefined;
  restore(stated: readonly Uint8Array[]): Outs;
  /** Encodes a payload that the agreement must keep across restarts, as a log entry that `restore` can read. */
  kept(payload: Uint8Array): Uint8Array;
  /** All messages of this member that `peer` may still need. */
  owedTo(peer: NodeId): readonly Uint8Array[];
  retry(): Outs;
  linkReset(peer: NodeId): void;
  inspect(): TopicState;
}

/** A state machine with typed messages. */
interface Inner<Input, Message, Output> extends Protocol<Input, Message, Output> {
  readonly decision: Output | undefined;
  owedTo(peer: NodeId): readonly Message[];
  linkReset(peer: NodeId): void;
  retry?(): Effects<Message, Output>;
}

/** The functions that adapt a typed state machine's messages, inputs and views to `TopicMachine`. */
export interface Wrapping<Input, Message> {
  readonly encode: (message: Message) => Uint8Array;
  /** Undefined if the bytes are invalid. */
  readonly decode: (bytes: Uint8Array) => Message | undefined;
  /** @throws UsageError if the value has the wrong type. */
  readonly input: (value: TopicValue) => Input;
  /** Extracts this member's proposal from one of its logged messages; undefined if the message does not contain it. */
  readonly proposed: (said: Message) => TopicValue | undefined;
  /** Whether a logged message announces the decision. Only for an agreement that needs help: see `TopicMachine.helping`. */
  readonly isDecide?: (said: Message) => boolean;
  /** Whether peers may send this message. Some kinds occur only in the log. */
  readonly spoken?: (message: Message) => boolean;
  readonly kept?: (payload: Uint8Array) => Message;
  readonly inspect: () => TopicState;
}

/** Wraps a state machine so that its messages are bytes. */
export class WrappedMachine<Input, Message, Output extends TopicDecision> implements TopicMachine {
  readonly #inner: Inner<Input, Message, Output>;
  readonly #wrapping: Wrapping<Input, Message>;
  #helps = false;
  proposal: TopicValue | undefined;

  constructor(inner: Inner<Input, Message, Output>, wrapping: Wrapping<Input, Message>) {
    this.#inner = inner;
    this.#wrapping = wrapping;
  }

  get terminated(): boolean {
    return this.#inner.terminated;
  }

  get decision(): TopicDecision | undefined {
    return this.#inner.decision;
  }

  get helping(): TopicMachine['helping'] {
    if (this.#helps) return 'given';
    const isTold = this.decision !== undefined && this.proposal === undefined;
    return isTold && this.#wrapping.isDecide !== undefined ? 'due' : undefined;
  }

  help(): Outs {
    const { decision } = this;
    assert(decision !== undefined && this.helping === 'due', 'help must be due');
    this.#helps = true;
    return this.#lifted(this.#inner.propose(this.#wrapping.input(decision.value)));
  }

  propose(value: TopicValue): Outs {
    const effects = this.#inner.propose(this.#wrapping.input(value));
    this.proposal = value;
    return this.#lifted(effects);
  }

  handle(from: NodeId, bytes: Uint8Array): Outs | undefined {
    const message = this.#wrapping.decode(bytes);
    if (message === undefined || this.#wrapping.spoken?.(message) === false) return undefined;
    return this.#lifted(this.#inner.handle(from, message));
  }

  restore(stated: readonly Uint8Array[]): Outs {
    const said = stated.flatMap((bytes) => this.#wrapping.decode(bytes) ?? []);
    let isDecided = false;
    for (const message of said) {
      isDecided ||= this.#wrapping.isDecide?.(message) === true;
      // A first step that follows the decision is help, and no proposal of the application.
      if (isDecided) this.#helps ||= this.#wrapping.proposed(message) !== undefined;
      else this.proposal ??= this.#wrapping.proposed(message);
    }
    return this.#lifted(this.#inner.restore(said));
  }

  kept(payload: Uint8Array): Uint8Array {
    const message = this.#wrapping.kept?.(payload);
    return message === undefined ? payload : this.#wrapping.encode(message);
  }

  owedTo(peer: NodeId): readonly Uint8Array[] {
    return this.#inner.owedTo(peer).map(this.#wrapping.encode);
  }

  retry(): Outs {
    return this.#lifted(this.#inner.retry?.() ?? []);
  }

  linkReset(peer: NodeId): void {
    this.#inner.linkReset(peer);
  }

  inspect(): TopicState {
    return this.#wrapping.inspect();
  }

  #lifted(effects: Effects<Message, Output>): Outs {
    return lift(effects, this.#wrapping.encode, (output) => [{ kind: 'output', output }]);
  }
}
