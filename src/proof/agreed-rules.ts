// What a cluster definition says about the rules of its machines: src/clusters/machine/deployment/README.md, "Deployment".

/** The rules that the members want for one state machine. They take effect once their bytes have been ordered. */
export interface AgreedRules {
  readonly machine: string;
  /**
   * The epoch in which the machine was created. Absent if the machine was first run with functions instead of agreed
   * rules.
   */
  readonly since?: number | undefined;
  /** The version of the rules. They take effect only if the machine is at the version directly before this one. */
  readonly version: number;
  /** The SHA-256 of the rules file, in lower-case hex. */
  readonly digest: string;
  /** The version of the engine that runs them. */
  readonly engine: number;
  /**
   * The epoch whose definition first listed these rules. It identifies the deployment, which a machine attempts only
   * once.
   */
  readonly epoch: number;
}

/** An entry of `machines` in a cluster file. */
export interface MachineEntry {
  readonly name: string;
  readonly since?: number | undefined;
  readonly rules?: Omit<AgreedRules, 'machine' | 'since'> | undefined;
}

/** Returns the agreed rules of all machines that have any. */
export function agreedRulesIn(machines: readonly MachineEntry[] = []): readonly AgreedRules[] {
  return machines.flatMap(({ name, since, rules }) =>
    rules === undefined ? [] : [{ machine: name, ...(since !== undefined && { since }), ...rules }],
  );
}

/** Returns the newest rules that a definition, or the members of an epoch, name for this machine. */
export function agreedRulesOf(
  { agreedRules }: { readonly agreedRules?: readonly AgreedRules[] | undefined },
  machine: string,
): AgreedRules | undefined {
  return agreedRules?.findLast((one) => one.machine === machine);
}
