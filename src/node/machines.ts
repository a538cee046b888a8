import { QuorumcastError } from '../base/quorumcast-error.ts';
import type { MachineStatus } from './calls/machines.ts';
import { type Holdings, isMachineName } from './inventory.ts';

/** What a message takes in the log besides its payload, roughly. */
export const MESSAGE_BYTES = 16;

/** A machine reads the order as the consumer with this prefix and its name. */
export const MACHINE_CONSUMER_PREFIX = 'state-';

/** A state machine, as the node that runs it knows it. */
export interface HostedMachine {
  readonly name: string;
  /** The log keeps what is ordered after this index; undefined leaves that to retention. */
  readonly pinned: number | undefined;
  /** Whether the member must take no more messages until `Machines.release` is called. */
  readonly isBraking: boolean;
  /** Whether a caller waits for something that only a timer brings about. Test clusters then let time pass. */
  readonly isBusy: boolean;
  /**
   * `none`: it has never had a state. `unused`: it applies the order to a state that no correct member is known to rely on.
   * `unknown`: it applies nothing at present, and may have a state.
   */
  readonly holding: 'none' | 'unused' | 'used' | 'unknown';
  /**
   * Whether a quorum has signed its outcome log, or f+1 members a seal. Liars can complete a quorum for a client and withhold
   * their signatures from the members.
   */
  readonly isSigned: boolean;
  status(): MachineStatus;
  /** The epoch is about to end. What it broadcasts at once is still ordered in it. */
  beforeEpochEnds(): void;
  /** Saves its state and stops. */
  close(): Promise<void>;
  /** Stops without writing anything more. */
  crash(): void;
}

/** The state machines that run at one node. */
export class Machines {
  readonly #byName = new Map<string, HostedMachine>();
  /** Lets the member take messages again. */
  readonly release: () => void;
  /** By name: the wire version of the last link to each peer since the node started. It tells what that peer's machines know. */
  readonly wireVersions = new Map<string, number>();
  /** Called after a machine was removed, and after the next epoch has begun, whose definition may name other machines. */
  onChange: (() => void) | undefined;
  #deliveredBytes = 0;

  constructor(release: () => void) {
    this.release = release;
  }

  /** By how much messages have made the log grow since the node started. */
  get deliveredBytes(): number {
    return this.#deliveredBytes;
  }

  /** A batch of this length, with so many messages, is in the log. */
  delivered(bytes: number, messages: number): void {
    this.#deliveredBytes += bytes + messages * MESSAGE_BYTES;
  }

  /** @throws QuorumcastError ERR_CONSUMER_BUSY if one with its name runs */
  add(machine: HostedMachine): void {
    const { name } = machine;
    if (this.#byName.has(name))
      throw new QuorumcastError(
        'ERR_CONSUMER_BUSY',
        `the state machine "${name}" runs already at this node`,
        {
          hint: 'close it first, or give each state machine a `name` of its own',
          retryable: true,
        },
      );
    this.#byName.set(name, machine);
  }

  remove(machine: HostedMachine): void {
    if (this.#byName.get(machine.name) === machine) this.#byName.delete(machine.name);
    this.release();
    this.onChange?.();
  }

  get(name: string): HostedMachine | undefined {
    return this.#byName.get(name);
  }

  get all(): readonly HostedMachine[] {
    return [...this.#byName.values()];
  }

  /** The names of those that apply the order to a state. */
  get running(): readonly string[] {
    return this.all.flatMap(({ name, holding }) =>
      holding === 'unused' || holding === 'used' ? [name] : [],
    );
  }

  /** The `consumers` of the order show which machines that do not run now have had a state here. */
  holdings(consumers: Iterable<string>): Holdings {
    const stored = [...consumers].flatMap((consumer) =>
      consumer.startsWith(MACHINE_CONSUMER_PREFIX) ? [consumer.slice(MACHINE_CONSUMER_PREFIX.length)] : [],
    );
    const kept = [...new Set([...stored, ...this.#byName.keys()])].filter((name) => {
      const holding = this.get(name)?.holding;
      return isMachineName(name) && holding !== 'none' && holding !== 'unused';
    });
    return { running: this.running, kept };
  }

  /** The lowest index that a machine has pinned. */
  get pinned(): number | undefined {
    let lowest: number | undefined;
    for (const { pinned } of this.#byName.values())
      if (pinned !== undefined) lowest = Math.min(pinned, lowest ?? pinned);
    return lowest;
  }

  get isBraking(): boolean {
    if (this.#byName.size === 0) return false;
    for (const { isBraking } of this.#byName.values()) if (isBraking) return true;
    return false;
  }

  /** Never rejects: a machine that cannot save reports that itself. Returns undefined if none runs. */
  close(): Promise<unknown> | undefined {
    if (this.#byName.size === 0) return undefined;
    return Promise.allSettled(this.all.map((machine) => machine.close()));
  }
}
