import type { NodeId } from '../base/committee/committee.ts';
import type { Digest } from '../base/crypto/digest.ts';

/**
 * A deterministic state machine: the same calls in the same order give the same effects. It uses no clock,
 * randomness or I/O. The bytes of a message must not be modified after they are passed in, because a payload
 * may be retained without a copy.
 *
 * The guarantees of each protocol hold if its driver does the following:
 *
 * - It carries out all effects in order, and passes each message to `handle` at its receiver, with the true author as `from`.
 * - It keeps doing so after the output, and after `terminated` is set.
 * - It calls `retry` a few times a second, if the protocol has that method.
 * - If messages to a peer may have been lost, it calls `linkReset` at both ends, and sends again what `owedTo` or `said` returns.
 */
export interface Protocol<Input, Message, Output> {
  /** This member's own input. @throws UsageError on misuse, with the state unchanged. */
  propose(input: Input): Effects<Message, Output>;
  /** Handles a message of `from`, which is the peer at the other end of the link. Never throws on what a peer can send. */
  handle(from: NodeId, message: Message): Effects<Message, Output>;
  /**
   * Call this after a restart, before any other method, with the messages that this member broadcast earlier.
   * The protocol then never contradicts them. Returns the effects that are still due.
   * A protocol with `keep` effects also needs those bytes, in the form that its own `restore` describes.
   */
  restore(said: readonly Message[]): Effects<Message, Output>;
  /**
   * Whether this member needs no more messages. From then on this protocol instance only answers requests of peers,
   * such as a request for a delivered payload. Discard the instance only when no correct member can need such an
   * answer.
   */
  readonly terminated: boolean;
}

/** Effects of a protocol, to be carried out by its driver. Plain data: it can be executed, logged, stored or replayed. */
export type Effect<Message, Output> =
  | { readonly kind: 'send'; readonly to: NodeId; readonly message: Message }
  /**
   * Send to all n members, including this one: the driver passes this member's copy back to `handle`. The
   * message is *binding*: it must be durable, together with every earlier `keep` in the batch, before it is
   * sent to anyone.
   */
  | { readonly kind: 'broadcast'; readonly message: Message }
  /**
   * Store these bytes durably, because later votes in the same batch refer to them. With `replaces`,
   * overwrite bytes that are already stored under this digest; otherwise keep the existing bytes.
   */
  | {
      readonly kind: 'keep';
      readonly digest: Digest;
      readonly payload: Uint8Array;
      readonly replaces?: boolean;
    }
  | { readonly kind: 'output'; readonly output: Output }
  | {
      readonly kind: 'fault';
      readonly accused: NodeId;
      readonly code: FaultCode;
      /** For `equivocation`: two payloads of the accused for one instance, if both are here. */
      readonly payloads?: readonly [Uint8Array, Uint8Array];
    };

/** A batch of effects, to be carried out in order. */
export type Effects<Message, Output> = readonly Effect<Message, Output>[];

/** The empty batch. Calls without effects return this object and allocate nothing. */
export const NOTHING: readonly never[] = Object.freeze([]);

/**
 * The protocol violations that a member can observe. The set is closed, each code is explained in
 * `docs/reference/errors.md#faults`, and none is ever raised against a correct member. A fault is a local
 * observation, and does not by itself convince a third party.
 */
export const FAULT_CODES = [
  'not-the-sender',
  'equivocation',
  'invalid-payload',
  'oversized-payload',
  'conflicting-echo',
  'conflicting-ready',
  'conflicting-done',
  'conflicting-aux',
  'conflicting-conf',
  'conflicting-decide',
  'bad-coin-share',
  'conflicting-count',
  'wrong-payload',
  'wrong-shard',
  'inconsistent-shards',
  'future-flood',
  'flood',
  'malformed-message',
  'malformed-status',
  'wrong-hash',
  'bad-cosignature',
  'conflicting-root',
  'restarted',
] as const;

/** One of `FAULT_CODES`. */
export type FaultCode = (typeof FAULT_CODES)[number];

/**
 * Converts a child's effects into its parent's: messages are wrapped in the parent's envelope; outputs are passed to
 * `onOutput`, whose effects replace them. `NOTHING` stays `NOTHING`.
 */
export function lift<ChildMessage, ChildOutput, Message, Output>(
  effects: Effects<ChildMessage, ChildOutput>,
  wrap: (message: ChildMessage) => Message,
  onOutput: (output: ChildOutput) => Effects<Message, Output>,
): Effects<Message, Output> {
  if (effects.length === 0) return NOTHING;
  const lifted: Effect<Message, Output>[] = [];
  for (const effect of effects) {
    switch (effect.kind) {
      case 'send':
        lifted.push({ kind: 'send', to: effect.to, message: wrap(effect.message) });
        break;
      case 'broadcast':
        lifted.push({ kind: 'broadcast', message: wrap(effect.message) });
        break;
      case 'output':
        lifted.push(...onOutput(effect.output));
        break;
      default:
        lifted.push(effect);
    }
  }
  return lifted.length === 0 ? NOTHING : lifted;
}
