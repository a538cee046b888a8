import type { Committee, NodeId } from '../../src/base/committee/committee.ts';
import { type InFlightMessage, InFlightMessages } from '../../src/lab/simulator/world/in-flight-messages.ts';
import type { Effect, Effects, Protocol } from '../../src/protocol/protocol.ts';

/**
 * Machines of one protocol. What they say to each other is in flight until `run`, and arrives in the order in which it was sent; their
 * own statements come back to them at once.
 */
export class Machines<Machine, Input, Message, Output> {
  readonly #committee: Committee;
  readonly #machines: readonly ((Machine & Protocol<Input, Message, Output>) | undefined)[];
  /** By when they were sent. */
  readonly #inFlight = new InFlightMessages<Message>();
  #sent = 0;
  /** By member: all that it asked for, in order. */
  readonly effects: readonly Effect<Message, Output>[][];

  /** `make`: undefined for a member that is silent. */
  constructor(
    committee: Committee,
    make: (self: NodeId) => (Machine & Protocol<Input, Message, Output>) | undefined,
  ) {
    this.#committee = committee;
    this.#machines = committee.ids.map(make);
    this.effects = committee.ids.map(() => []);
  }

  of(id: number): Machine & Protocol<Input, Message, Output> {
    const machine = this.#machines[id];
    if (machine === undefined) throw new Error(`p${id} is silent`);
    return machine;
  }

  outputs(id: number): Output[] {
    return (this.effects[id] ?? []).flatMap((effect) => (effect.kind === 'output' ? [effect.output] : []));
  }

  propose(self: NodeId, input: Input): void {
    this.#carry(self, this.of(self).propose(input));
  }

  /** A message arrives at once, whoever sent it. */
  give(from: NodeId, to: NodeId, message: Message): void {
    if (this.#machines[to] !== undefined) this.#carry(to, this.of(to).handle(from, message));
  }

  /** Until nothing is in flight. What is lost never arrives. */
  run(isLost: (message: InFlightMessage<Message>) => boolean = () => false): void {
    this.#inFlight.run(
      (inFlight) => inFlight.least(),
      (arrived) => {
        if (!isLost(arrived)) this.give(arrived.from, arrived.to, arrived.message);
      },
    );
  }

  #carry(self: NodeId, effects: Effects<Message, Output>): void {
    this.effects[self]?.push(...effects);
    for (const effect of effects) {
      if (effect.kind === 'send') this.#send(self, effect.to, effect.message);
      if (effect.kind !== 'broadcast') continue;
      for (const to of this.#committee.ids) if (to !== self) this.#send(self, to, effect.message);
      this.give(self, self, effect.message);
    }
  }

  #send(from: NodeId, to: NodeId, message: Message): void {
    this.#sent += 1;
    this.#inFlight.add(from, to, message, 0, '', this.#sent);
  }
}
