import type { Prng } from '../../base/prng.ts';
import type { RecordChecker } from '../../clusters/lab/virtual/record-checker.ts';
import type { Replica } from '../../clusters/machine/replica/replica.ts';
import type { NodeInternals } from '../../clusters/member/epochs/internals.ts';
import type { AnyMachine } from '../../clusters/member/replicate.ts';
import type { Node } from '../../node/node.ts';
import type { VirtualCluster } from '../cluster.ts';
import type { VirtualServer } from '../server.ts';
import type { Auditor } from './auditor.ts';
import type { Cast, Role } from './cast.ts';
import type { LedgerPlan } from './plan.ts';

/** What the simulated operators see of a correct member. */
export interface MemberView {
  readonly name: string;
  readonly role: Role;
  readonly server: VirtualServer;
  readonly node: Node | undefined;
  readonly replica: Replica | undefined;
  readonly ledger: AnyMachine | undefined;
  readonly isFetching: boolean;
}

/** What the members and operators of a run share. */
export interface Stage {
  readonly plan: LedgerPlan;
  readonly cast: Cast;
  readonly prng: Prng;
  readonly cluster: VirtualCluster;
  readonly nowMs: () => number;
  /** The virtual time since members were allowed to start the state machine; negative before that. */
  readonly planMs: () => number;
  /** Whether all payments are answered. */
  readonly isEnding: () => boolean;
  readonly auditor: Auditor;
  readonly record: RecordChecker;
  readonly log: ((line: string) => void) | undefined;
  readonly correct: () => readonly MemberView[];
  readonly loadRules: NonNullable<NodeInternals['loadRules']>;
}
