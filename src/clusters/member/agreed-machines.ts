import type { Node } from '../../node/node.ts';
import { agreedRulesOf } from '../../proof/agreed-rules.ts';
import { rulesStoreOf } from '../machine/deployment/rules-store.ts';
import { type CheckedRules, noRules } from '../machine/executor/rules/check-rules.ts';
import type { Replica } from '../machine/replica/replica.ts';

/**
 * Runs the state machines for which the definition in force names rules (agreed rules), for the lifetime of one node.
 *
 * A machine that migrates from a program's rule functions to agreed rules needs those functions until the change. A
 * program may therefore run such a machine itself: `handOver` stops the machine here, and this class starts it again
 * once the program has closed it.
 */
export class AgreedMachines {
  readonly #node: Node;
  readonly #start: (rules: CheckedRules) => Replica;
  readonly #replicas = new Map<string, Replica>();
  /** The names of the machines that a program is about to start. */
  readonly #reserved = new Set<string>();

  /** Starts the machines. */
  constructor(node: Node, start: (rules: CheckedRules) => Replica) {
    this.#node = node;
    this.#start = start;
    // Create the store of rules files now: voting peers may request a file before this member needs one.
    rulesStoreOf(node);
    node.machines.onChange = () => this.#review();
    this.#review();
  }

  runs(name: string): boolean {
    return this.#replicas.has(name);
  }

  /**
   * Lets the program's own rules take over a state machine: closes the replica that this class runs for it, if any, and
   * calls `start` to create the program's replica.
   */
  async handOver<Started>(name: string, start: () => Started): Promise<Started> {
    const replica = this.#replicas.get(name);
    this.#replicas.delete(name);
    this.#reserved.add(name);
    try {
      await replica?.close().catch(() => undefined);
      return start();
    } finally {
      this.#reserved.delete(name);
      this.#review();
    }
  }

  #review(): void {
    const node = this.#node;
    if (node.state === 'closed') return;
    const { definition } = node.current;
    for (const [name, replica] of this.#replicas) {
      if (agreedRulesOf(definition, name) !== undefined) continue;
      this.#replicas.delete(name);
      // The error can be ignored here, because the node itself reports a state that cannot be saved.
      void replica.close().catch(() => undefined);
    }
    for (const { machine, since } of definition.agreedRules ?? [])
      if (node.machines.get(machine) === undefined && !this.#reserved.has(machine))
        this.#replicas.set(machine, this.#start(noRules(machine, since !== undefined)));
  }
}
