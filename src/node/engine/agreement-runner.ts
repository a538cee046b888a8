import { bytesEqual } from '../../base/bytes.ts';
import {
  decodeAgreementFrame,
  encodeAgreementFrames,
  type TopicMessage,
} from '../../base/codec/agreement-frame.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { AgreementParticipant } from '../../protocol/member/agreements/agreements.ts';
import type { AgreementEffect, TopicValue } from '../../protocol/member/agreements/effect.ts';
import { SYNC } from '../../protocol/member/agreements/topic.ts';
import type { Store, StoreRecord } from '../log/store.ts';

type TurnEffect = AgreementEffect | Extract<StoreRecord, { readonly kind: 'closed' }>;

/** Options of `AgreementRunner`. */
export interface AgreementRunnerOptions {
  readonly agreements: AgreementParticipant;
  readonly store: Store;
  readonly epoch: number;
  readonly send: (peer: NodeId, frames: Uint8Array) => void;
  /** Called when a peer sends a malformed frame. The caller must close the link to that peer. */
  readonly malformed: (peer: NodeId, detail: string) => void;
  readonly fault: (effect: Extract<AgreementEffect, { readonly kind: 'fault' }>) => void;
  /** Called when a peer requests this member's messages about a topic. */
  readonly requested?: ((peer: NodeId, topic: string) => void) | undefined;
  /** Called when an agreement has decided and the decision is durable. */
  readonly decided: (effect: Extract<AgreementEffect, { readonly kind: 'decided' }>) => void;
}

/**
 * Runs the agreements of a member in the turns of its driver: their votes are written to the log and synced with
 * everything else in the turn, and their messages are sent afterwards.
 */
export class AgreementRunner {
  /** Once this is set, the member hears and sends no votes. */
  isMuted = false;
  readonly #options: AgreementRunnerOptions;
  /** Effects of the current turn, or of calls since the last one. */
  #effects: TurnEffect[] = [];
  /** Effects of written turns that are not durable yet, oldest first. */
  readonly #written: (readonly TurnEffect[])[] = [];
  #released = 0;
  /** Pending `whenDurable` calls, in ascending order. Each resolves once `turns` turns have been released. */
  readonly #waiting: { readonly turns: number; readonly resolve: () => void }[] = [];
  messagesIn = 0;
  messagesOut = 0;

  constructor(options: AgreementRunnerOptions) {
    this.#options = options;
    this.addEffects(options.agreements.restore(options.store.agreements()));
  }

  /**
   * Proposes immediately, like `Agreements.propose`. The resulting messages are sent with the next turn.
   * @throws UsageError
   */
  propose(topic: string, value: TopicValue): void {
    this.addEffects(this.#options.agreements.propose(topic, value));
  }

  /** Resolves when all proposals made so far are durable. Never resolves if the driver stops first. */
  whenDurable(): Promise<void> {
    const ahead = this.hasEffects
      ? this.#written.length + 1
      : this.#written.findLastIndex((turn) => turn.length > 0) + 1;
    if (ahead === 0) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push({ turns: this.#released + ahead, resolve }));
  }

  /**
   * Handles an agreement frame. Returns what the frame costs in the peer's rate limits: the number of
   * messages, of protocol violations, and of requests that only caused a response to that peer (`questions`).
   */
  frame(
    from: NodeId,
    body: Uint8Array,
  ): { readonly messages: number; readonly faults: number; readonly questions: number } {
    const { agreements, epoch, malformed } = this.#options;
    const decoded = decodeAgreementFrame(body, epoch);
    if (!decoded.ok) {
      malformed(from, decoded.error);
      return { messages: 1, faults: 1, questions: 0 };
    }
    this.messagesIn += decoded.value.length;
    let [faults, questions] = [0, 0];
    for (const message of this.isMuted ? [] : decoded.value) {
      const effects = agreements.handle(from, message);
      for (const effect of effects) {
        if (effect.kind === 'fault' && effect.accused === from) faults += 1;
        this.#effects.push(effect);
      }
      const isRequest = bytesEqual(message.body, SYNC);
      if (isRequest) this.#options.requested?.(from, message.topic);
      if (isRequest || isAnswer(from, effects)) questions += 1;
    }
    return { messages: decoded.value.length, faults, questions };
  }

  linkUp(peer: NodeId): void {
    this.addEffects(this.#options.agreements.linkUp(peer));
  }

  linkDown(peer: NodeId): void {
    this.#options.agreements.linkDown(peer);
  }

  tick(): void {
    this.addEffects(this.#options.agreements.tick());
  }

  /** Whether the current turn has produced any agreement effects. */
  get hasEffects(): boolean {
    return this.#effects.length > 0;
  }

  /**
   * Ends the turn, and appends this member's agreement votes and decisions to the log. Returns true if there
   * were any, so that the turn needs a sync.
   */
  append(): boolean {
    const turn = this.#effects;
    if (turn.length > 0) this.#effects = [];
    this.#written.push(turn.length > 0 ? turn : NONE);
    let binding = false;
    for (const effect of turn) {
      if (effect.kind !== 'stated' && effect.kind !== 'settled' && effect.kind !== 'closed') continue;
      this.#options.store.append(effect);
      binding = true;
    }
    return binding;
  }

  /**
   * Called when the oldest written turn is durable. Sends the turn's messages and reports its decisions and
   * faults.
   */
  release(): void {
    const turn = this.#written.shift() ?? NONE;
    this.#released += 1;
    if (turn.length === 0) return;
    while (this.#waiting[0]?.turns === this.#released) this.#waiting.shift()?.resolve();
    const { send, epoch, decided, fault } = this.#options;
    const messages = new Map<NodeId, TopicMessage[]>();
    for (const effect of turn) {
      if (effect.kind === 'decided') decided(effect);
      else if (effect.kind === 'fault') fault(effect);
      else if (effect.kind === 'send' && !this.isMuted) {
        const known = messages.get(effect.to);
        if (known === undefined) messages.set(effect.to, [effect]);
        else known.push(effect);
      }
    }
    for (const [peer, all] of messages) {
      this.messagesOut += all.length;
      send(peer, encodeAgreementFrames(epoch, all));
    }
  }

  /** Adds effects to the next turn. A caller outside the driver must wake it. */
  addEffects(effects: readonly TurnEffect[]): void {
    for (const effect of effects) this.#effects.push(effect);
  }
}

const NONE: readonly AgreementEffect[] = [];

/** Whether a message caused nothing but responses to the peer that sent it. */
function isAnswer(peer: NodeId, effects: readonly AgreementEffect[]): boolean {
  return effects.length > 0 && effects.every((effect) => effect.kind === 'send' && effect.to === peer);
}
