import type { Bit } from '../../../base/bit.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { Protocol } from '../../protocol.ts';
import type { Step } from './steps.ts';

/** Messages of one agreement. `Body`: the messages of one broadcast. */
export type Bracha87Message<Body> =
  /** About the broadcast of `sender` in a step. Binding if the message inside is. */
  | {
      readonly kind: 'step';
      /** From 1 on. */
      readonly phase: number;
      readonly step: Step;
      readonly sender: NodeId;
      readonly body: Body;
    }
  /** Announces this member's decision. Binding. */
  | { readonly kind: 'decide'; readonly value: Bit }
  /** Requests the messages of this phase again: they were dropped for lack of room. */
  | { readonly kind: 'again'; readonly phase: number };

/** A reliable broadcast of one small number. */
export interface StepBroadcast<Body> extends Protocol<number, Body, number> {
  /** The value that this member proposed, also before a restart. */
  readonly proposed: number | undefined;
  /** All messages of this member, for a peer that may have lost them. */
  said(): readonly Body[];
  /** A tick has passed: repeats requests. */
  retry?(): ReturnType<StepBroadcast<Body>['handle']>;
  /** The link to `peer` is new. */
  linkReset?(peer: NodeId): void;
}

/** Makes the broadcast of `sender` in a step; it carries a number below `values`. */
export type StepBroadcastFactory<Body> = (about: {
  readonly phase: number;
  readonly step: Step;
  readonly sender: NodeId;
  readonly values: number;
}) => StepBroadcast<Body>;
