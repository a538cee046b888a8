import { checkCall } from '../base/call-options.ts';
import type { QuorumcastNode } from '../host/options/api.ts';
import { QuorumcastError } from '../host/platform/errors.ts';
import { MACHINE_PLATFORM } from '../host/platform/machine.ts';
import { type CheckedRules, checkRules } from '../machine/executor/check-rules.ts';
import type {
  CommandOf,
  Queries,
  QueriesOf,
  ResultOf,
  RulesVersion,
  StateMachine,
  TransactRules,
  VersionedRules,
} from '../machine/executor/rules.ts';
import { trySchema } from '../machine/executor/try-schema.ts';
import { MachineHandle } from '../machine/handle.ts';
import { Replica, type ReplicaPlatform } from '../machine/replica.ts';
import type { ReplicatedKeys, ReplicatedMachine, ReplicateOptions } from '../machine/types.ts';
import { noOrder } from '../node/calls/publisher.ts';
import { abortError, withSignal } from '../node/calls/wait.ts';
import { type Node, nodeBehind } from '../node/node.ts';

const PLATFORM: ReplicaPlatform = {
  ...MACHINE_PLATFORM,
  runtime: process.versions.node,
  // `emitWarning` waits for the next tick, which never comes if a program exits as soon as its command is refused.
  warn: ({ code, message, hint }) => {
    const warning = Object.assign(new Error(message), { name: 'Warning', code, detail: hint });
    void Promise.resolve().then(() => process.emit('warning', warning));
  },
};

/** A machine whose rules the caller does not know. */
export type AnyMachine = ReplicatedKeys<
  unknown,
  unknown,
  Record<string, (view: never, ...args: unknown[]) => unknown>
>;

const WAITING = 'waiting for the state of the others';
const HANDLES = new WeakMap<object, AnyMachine>();

/**
 * Maintains a state that is equal at every correct member: each applies the commands of all members in their total order. The
 * cluster needs one (`cluster init --ordered`), and every member must run the same rules. Resolves once the state contains all
 * that this member has ordered so far.
 * @throws QuorumcastError ERR_USAGE, ERR_DATA_DIR, ERR_STORAGE_CORRUPT, ERR_CONSUMER_BUSY, ERR_CLOSED, ERR_ABORTED, ERR_TIMEOUT
 */
export function replicate<Command, Result, Named extends Queries = Queries, Input = Command>(
  node: QuorumcastNode,
  rules: TransactRules<Command, Result, Named, Input>,
  options?: ReplicateOptions,
): Promise<ReplicatedKeys<Input, Result, Named, undefined>>;
/** The same for rules that have changed. */
export function replicate<Versions extends Readonly<Record<number, RulesVersion>>>(
  node: QuorumcastNode,
  rules: VersionedRules<Versions>,
  options?: ReplicateOptions,
): Promise<
  ReplicatedKeys<
    CommandOf<VersionedRules<Versions>>,
    ResultOf<VersionedRules<Versions>>,
    QueriesOf<VersionedRules<Versions>>
  >
>;
/** The same for a small state that is one object in memory. */
export function replicate<State, Command, Result>(
  node: QuorumcastNode,
  machine: StateMachine<State, Command, Result>,
  options?: ReplicateOptions,
): Promise<ReplicatedMachine<State, Command, Result>>;
export async function replicate(
  given: QuorumcastNode,
  unchecked: unknown,
  options: ReplicateOptions = {},
): Promise<unknown> {
  const rules = runnableRules(unchecked);
  checkCall('replicate', options, ['signal', 'onProgress']);
  const node = nodeOf(given);
  if (!node.cluster.ordered) throw noOrder();
  if (node.state === 'closed')
    throw new QuorumcastError('ERR_CLOSED', 'this node is closed: it runs no state machine');
  const { signal, onProgress } = options;
  if (signal?.aborted === true) throw abortError(signal, WAITING);
  const replica = new Replica({ node, given, rules, platform: PLATFORM, onProgress });
  try {
    await withSignal(replica.whenStarted(), signal, WAITING);
  } catch (error) {
    await replica.close().catch(() => undefined);
    throw error;
  }
  const handle = new MachineHandle(replica, signal);
  HANDLES.set(replica, handle);
  return handle;
}

/** Checks the form of rules, and that their schema works under the guard. @throws QuorumcastError ERR_USAGE */
export function runnableRules(given: unknown): CheckedRules {
  const rules = checkRules(given);
  trySchema(rules, PLATFORM.guard);
  return rules;
}

/**
 * Runs a machine for as long as its node, for a process that has no other use for it than HTTP. One that cannot start stays in the
 * node's status, as one does that stops later. Resolves once it has started, stopped or been closed.
 */
export function hostMachine(given: QuorumcastNode, rules: CheckedRules): Promise<void> {
  const replica = new Replica({
    node: nodeOf(given),
    given,
    rules,
    platform: PLATFORM,
    onProgress: undefined,
  });
  return replica.whenStarted().then(
    () => void HANDLES.set(replica, new MachineHandle(replica, undefined)),
    // The node has logged why.
    () => undefined,
  );
}

/** The state machines of a node for which `replicate` has resolved, by name. `status().machines` also has those that start. */
export function machinesOf(node: QuorumcastNode): ReadonlyMap<string, AnyMachine> {
  const handles = nodeOf(node).machines.all.flatMap((replica) => HANDLES.get(replica) ?? []);
  return new Map(handles.map((handle) => [handle.name, handle]));
}

function nodeOf(given: QuorumcastNode): Node {
  const node = typeof given?.status === 'function' ? nodeBehind(given) : undefined;
  if (node !== undefined) return node;
  throw new QuorumcastError('ERR_USAGE', 'this is no node of `createNode` or of a test cluster', {
    hint: 'a wrapper around a node must pass on `status().cluster` as it is, and `broadcast` and `ordered`',
  });
}
