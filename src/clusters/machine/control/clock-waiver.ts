import type { Node } from '../../../node/node.ts';
import type { Applier } from '../apply/applier.ts';
import type { EpochMembers } from '../executor/model/steps.ts';
import type { Peers } from '../messaging/peers.ts';

/** How long too few members must run a machine before it takes revision 4. Members that are starting list no machine. */
const PATIENCE_MS = 10_000;

interface ClockWaiverOptions {
  readonly node: Node;
  /** The name of the machine. */
  readonly name: string;
  readonly applier: Applier;
  readonly peers: Peers;
}

/**
 * Decides when this member waives the 2f+1 clock reports that commands need under regular ticks, because fewer members
 * run the machine. See src/clusters/machine/executor/README.md#time-on-demand.
 */
export class ClockWaiver {
  readonly #options: ClockWaiverOptions;
  /** Since when too few members have run the machine. */
  #sinceMs: number | undefined;

  constructor(options: ClockWaiverOptions) {
    this.#options = options;
  }

  /** Call it regularly. `hasCommands` is true if a command is waiting at this member. */
  isDue(epoch: EpochMembers, hasCommands: boolean): boolean {
    const { node, applier } = this.#options;
    const { machine } = applier;
    if (!machine.mayWaiveClocks(epoch) || !this.#runsAtTooFew(epoch)) {
      this.#sinceMs = undefined;
      return false;
    }
    const nowMs = node.ports.clock.nowMs();
    this.#sinceMs ??= nowMs;
    return nowMs - this.#sinceMs >= PATIENCE_MS && (hasCommands || machine.clockWaivers(epoch) > 0);
  }

  /**
   * Whether fewer than 2f+1 members can be running the machine. Silence proves nothing, so before the first waiver more
   * than f members, and so a correct one, must have said that they do not run it.
   */
  #runsAtTooFew(epoch: EpochMembers): boolean {
    const { node, name: own, applier, peers } = this.#options;
    const { machine } = applier;
    const mayRun = (member: string): boolean => {
      if (member === node.name || peers.runtimes.some(({ name }) => name === member)) return true;
      return node.inventory.of(member)?.running.includes(own) ?? !machine.revisionIn(epoch).hasClockWaivers;
    };
    return epoch.names.filter(mayRun).length <= 2 * epoch.f;
  }
}
