/**
 * Lets READYs wait while they are *spare*: enough members are connected that ECHOs alone should deliver. A lone message then costs
 * each member two syncs and one packet to each peer, instead of three and two.
 *
 * Invariant: a READY is only delayed. Its sync starts at the next tick. It leaves with the next other message, at once if its instance
 * is still undelivered here, and otherwise after two ticks at most. So silent peers can delay a delivery, but not prevent it.
 */

import type { MemberMessage } from '../../base/codec/message.ts';
import type { MemberEffect } from '../../protocol/member/effect.ts';
import type { Member } from '../../protocol/member/member.ts';

export class SpareReadies {
  readonly #echoesToDeliver: number;
  readonly #member: Pick<Member, 'held'>;
  /** How many ticks the oldest unsent READY has seen; undefined if there is none. */
  #waitedTicks: number | undefined;

  constructor(echoesToDeliver: number, member: Pick<Member, 'held'>) {
    this.#echoesToDeliver = echoesToDeliver;
    this.#member = member;
  }

  /** Whether a turn has nothing but spare READYs, so that it can share a later turn's sync. `peers` counts the connected ones. */
  areAll(effects: readonly MemberEffect[], peers: number): boolean {
    return (
      peers >= this.#echoesToDeliver &&
      effects.every((effect) =>
        effect.kind === 'send'
          ? isReady(effect.message)
          : effect.kind === 'said' && effect.statement === 'ready',
      )
    );
  }

  /** Whether a durable READY may stay unsent. */
  holds(message: MemberMessage, peers: number): boolean {
    if (message.kind !== 'instance' || peers < this.#echoesToDeliver) return false;
    if (message.instance >= this.#member.held(message.sender).base) return false;
    this.#waitedTicks ??= 0;
    return true;
  }

  /** Call it at every tick. Returns whether the unsent READYs must leave. */
  tick(): boolean {
    if (this.#waitedTicks === undefined) return false;
    this.#waitedTicks += 1;
    return this.#waitedTicks > 1;
  }

  onSent(): void {
    this.#waitedTicks = undefined;
  }
}

export function isReady(message: MemberMessage): boolean {
  return message.kind === 'instance' && message.body.kind === 'ready';
}
