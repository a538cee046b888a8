import { QuorumcastError } from '../base/quorumcast-error.ts';
import type { MachineStatus } from './calls/machines.ts';
import { type Holdings, isMachineName } from './inventory.ts';
import type { LoadedRules, MigrationPlan, PublicAccess } from './loaded-rules.ts';

/** The approximate log overhead per message, in addition to its payload. */
export const MESSAGE_BYTES = 16;

/**
 * A state machine reads the total order through a consumer whose name is this prefix plus the machine's name.
 */
export const MACHINE_CONSUMER_PREFIX = 'state-';

/** The interface through which a node controls one of its state machines. */
export interface HostedMachine {
  readonly name: string;
  /**
   * The log must keep the messages ordered after this index for the state machine. If undefined, only the retention
   * settings apply.
   */
  readonly pinned: number | undefined;
  /**
   * Whether the machine applies backpressure: the member must process no more messages until
   * `Machines.release` is called.
   */
  readonly isBraking: boolean;
  /**
   * Whether a caller is waiting for something that depends on a timer. Test clusters then advance virtual
   * time.
   */
  readonly isBusy: boolean;
  /**
   * Whether the machine has a state here.
   * - `none`: it has never had one.
   * - `unused`: it applies commands to a state that no correct member is known to rely on.
   * - `used`: it applies commands to a state that is in use.
   * - `unknown`: it is not applying commands, and may have a state.
   */
  readonly holding: 'none' | 'unused' | 'used' | 'unknown';
  /** Whether the machine still needs a state from peers, or the messages between that state and this member's log. */
  readonly isFetching: boolean;
  /**
   * Whether a quorum has signed the machine's outcome log, or f+1 members have signed a seal.
   * False is not conclusive: faulty members can complete a quorum for a client and withhold
   * their signatures from the members.
   */
  readonly isSigned: boolean;
  status(): MachineStatus;
  /**
   * Whether upgrading to these rules would migrate the machine's state, keep it, or be refused;
   * undefined while the machine is not running.
   */
  planMigration(rules: LoadedRules): MigrationPlan | undefined;
  /**
   * What the rules in force allow the public: the readable keys and event topics, and the length of a command.
   * Undefined if the rules declare nothing, or do not run here.
   */
  readonly publicAccess: Required<PublicAccess> | undefined;
  /**
   * Called just before the epoch ends. Messages that the machine broadcasts synchronously are still ordered
   * in this epoch.
   */
  beforeEpochEnds(): void;
  /** Asks for a seal if the running machine holds none. Returns false while it lacks one. */
  ensureSeal(): boolean;
  /** Called when accepted messages of this member could not be carried over into the next epoch. */
  onMessagesDropped(error: QuorumcastError): void;
  /** Saves its state and stops. */
  close(): Promise<void>;
  /** Stops without writing anything more. */
  crash(): void;
}

/** The state machines that run at one node. */
export class Machines {
  readonly #byName = new Map<string, HostedMachine>();
  /** Lets the member resume processing messages after backpressure from a machine. */
  readonly release: () => void;
  /** The wire version of each peer's latest link since startup, by peer name. */
  readonly wireVersions = new Map<string, number>();
  /** Called after a machine was removed, and after the next epoch has begun, whose definition may name other machines. */
  onChange: (() => void) | undefined;
  #deliveredBytes = 0;

  constructor(release: () => void) {
    this.release = release;
  }

  /** The approximate number of bytes that delivered messages have added to the log since the node started. */
  get deliveredBytes(): number {
    return this.#deliveredBytes;
  }

  /** The sorted names of the peers whose latest link had a lower wire version than this. */
  peersBelow(wireVersion: number): string[] {
    return [...this.wireVersions].flatMap(([name, version]) => (version < wireVersion ? [name] : [])).sort();
  }

  /** Accounts for a delivered batch of this size and number of messages. */
  delivered(bytes: number, messages: number): void {
    this.#deliveredBytes += bytes + messages * MESSAGE_BYTES;
  }

  /**
   * Registers a machine. @throws QuorumcastError ERR_CONSUMER_BUSY if a machine with the same name is running
   */
  add(machine: HostedMachine): void {
    const { name } = machine;
    if (this.#byName.has(name))
      throw new QuorumcastError(
        'ERR_CONSUMER_BUSY',
        `the state machine "${name}" is already running on this node`,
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

  /** The names of the machines that are currently applying ordered commands. */
  get running(): readonly string[] {
    return this.all.flatMap(({ name, holding }) =>
      holding === 'unused' || holding === 'used' ? [name] : [],
    );
  }

  /**
   * Lists this member's machines. `consumers` names the consumers of the total order, which reveal machines
   * that are not running but once had a state here.
   */
  holdings(consumers: Iterable<string>): Holdings {
    const stored = [...consumers].flatMap((consumer) =>
      consumer.startsWith(MACHINE_CONSUMER_PREFIX) ? [consumer.slice(MACHINE_CONSUMER_PREFIX.length)] : [],
    );
    const kept = [...new Set([...stored, ...this.#byName.keys()])].filter((name) => {
      const holding = this.get(name)?.holding;
      return isMachineName(name) && holding !== 'none' && holding !== 'unused';
    });
    // A machine that is still opening, and has never saved a state here, must not pass for a holder.
    const fetching = this.all.flatMap(({ name, isFetching, holding }) =>
      isFetching || (holding === 'unknown' && !stored.includes(name)) ? [name] : [],
    );
    return { running: this.running, kept, ...(fetching.length > 0 && { fetching }) };
  }

  /**
   * The lowest index of the order after which a state machine still needs the log to keep messages; undefined if none
   * does.
   */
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

  /**
   * Closes all machines. Never rejects, because a machine reports a failed save itself. Returns undefined if
   * none is running.
   */
  close(): Promise<unknown> | undefined {
    if (this.#byName.size === 0) return undefined;
    return Promise.allSettled(this.all.map((machine) => machine.close()));
  }
}
