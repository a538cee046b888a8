import { checkCall, SIGNAL_ONLY } from '../../base/call-options.ts';
import type { Signal } from '../../base/signal.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { noOrder } from '../../node/calls/publisher.ts';
import { abortError, withSignal } from '../../node/calls/wait.ts';
import { pause } from '../../node/clock.ts';
import { type Node, nodeBehind, TEST_HANDLES } from '../../node/node.ts';
import { agreedRulesOf } from '../../proof/agreed-rules.ts';
import type { QuorumcastNode } from '../host/options/api.ts';
import { MACHINE_PLATFORM } from '../host/platform/machine.ts';
import { MachineHandle, SharedHandle } from '../machine/api/handle.ts';
import { rulesStoreOf } from '../machine/deployment/rules-store.ts';
import { type CheckedRules, checkRules } from '../machine/executor/rules/check-rules.ts';
import type {
  CommandOf,
  HandlerRules,
  Handlers,
  Queries,
  QueriesOf,
  ResultOf,
  ResultsOf,
  RulesVersion,
  StateMachine,
  TransactRules,
  VersionedRules,
} from '../machine/executor/rules/rules.ts';
import { trySchema } from '../machine/executor/transactions/try-schema.ts';
import { Replica, type ReplicaPlatform } from '../machine/replica/replica.ts';
import type { ReplicatedKeys, ReplicatedMachine, ReplicateOptions } from '../machine/types.ts';
import { AgreedMachines } from './agreed-machines.ts';
import { fileInForce } from './votes/former-rules.ts';
import { notGiven } from './votes/proposed-rules.ts';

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

const POLL_MS = 50;
const WAITING = 'waiting for the state of the others';
const HANDLES = new WeakMap<object, AnyMachine>();
const AGREED = new WeakMap<Node, AgreedMachines>();

type WithSignal = { readonly signal?: Signal };

/**
 * Maintains a state that is equal at every correct member: each applies the commands of all members in their total order. The
 * cluster needs one (`cluster init --ordered`), and every member must run the same rules. Resolves once the state contains all
 * that this member has ordered so far.
 * @throws QuorumcastError ERR_USAGE, ERR_DATA_DIR, ERR_STORAGE_CORRUPT, ERR_CONSUMER_BUSY, ERR_CLOSED, ERR_ABORTED, ERR_TIMEOUT
 * @example
 * Submit at one member and read at another. In production each member passes the node of its own `createNode`.
 * ```ts
 * import { defineRules, replicate } from 'quorumcast';
 * import { createTestCluster } from 'quorumcast/testing';
 * import * as v from 'valibot';
 *
 * const rules = defineRules({
 *   command: v.literal('visit'),
 *   transact(tx, _, { from }) {
 *     const count = (tx.get<number>(['visits', from]) ?? 0) + 1;
 *     tx.put(['visits', from], count);
 *     return count;
 *   },
 * });
 * const cluster = await createTestCluster({ ordered: true });
 * const here = await replicate(cluster.node(0), rules);
 * const there = await replicate(cluster.node(1), rules);
 * console.log(await here.submit('visit', { idempotencyKey: 'first' })); // 1
 * await there.sync();
 * console.log(there.get(['visits', cluster.node(0).name])); // 1
 * await cluster.close();
 * ```
 */
export function replicate<Command, Result, Named extends Queries = Queries, Input = Command>(
  node: QuorumcastNode,
  rules: TransactRules<Command, Result, Named, Input>,
  options?: ReplicateOptions,
): Promise<ReplicatedKeys<Input, Result, Named, undefined>>;
/** Starts a replicated state machine whose rules have one function for each `type` of command. */
export function replicate<
  Command,
  Table extends Handlers<Command>,
  Named extends Queries = Queries,
  Input = Command,
>(
  node: QuorumcastNode,
  rules: HandlerRules<Command, Table, Named, Input>,
  options?: ReplicateOptions,
): Promise<ReplicatedKeys<Input, ResultOf<typeof rules>, Named, undefined, ResultsOf<typeof rules>>>;
/** Starts a replicated state machine whose rules have several versions. */
export function replicate<Versions extends Readonly<Record<number, RulesVersion>>>(
  node: QuorumcastNode,
  rules: VersionedRules<Versions>,
  options?: ReplicateOptions,
): Promise<
  ReplicatedKeys<
    CommandOf<VersionedRules<Versions>>,
    ResultOf<VersionedRules<Versions>>,
    QueriesOf<VersionedRules<Versions>>,
    unknown,
    ResultsOf<VersionedRules<Versions>>
  >
>;
/** Starts a replicated state machine whose state is one small object in memory. */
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
  if (given !== node && !TEST_HANDLES.has(given))
    throw new QuorumcastError('ERR_USAGE', 'a state machine would bypass this wrapper around its node', {
      hint: 'pass the node itself to `replicate`',
    });
  if (!node.cluster.ordered) throw noOrder();
  if (node.state === 'closed') throw closed();
  const { signal, onProgress } = options;
  if (signal?.aborted === true) throw abortError(signal, WAITING);
  const start = (): Replica => new Replica({ node, rules, platform: PLATFORM, onProgress });
  const replica = AGREED.get(node)?.runs(rules.name) ? await handOver(node, rules.name, start) : start();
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

/**
 * Validates the structure of rules, and checks that their schema runs under the determinism guard.
 * @throws QuorumcastError ERR_USAGE
 */
export function runnableRules(given: unknown): CheckedRules {
  const rules = checkRules(given);
  trySchema(rules, PLATFORM.guard);
  return rules;
}

/**
 * Runs a machine until its node closes, for a process that only serves the machine over HTTP. A machine that fails to
 * start, or stops later, remains visible in the node's status. Resolves once the machine has started, stopped or been
 * closed.
 */
export async function hostMachine(given: QuorumcastNode, rules: CheckedRules): Promise<void> {
  const node = nodeOf(given);
  const start = (): Replica => host(node, rules, MachineHandle);
  const replica = AGREED.get(node)?.runs(rules.name) ? await handOver(node, rules.name, start) : start();
  // The error can be ignored here: the node has already logged why the machine did not start.
  await replica.whenStarted().catch(() => undefined);
}

/** Makes the node run the machines for which its definition names rules. Further calls have no effect. */
export function hostAgreedMachines(node: Node): void {
  if (!AGREED.has(node))
    AGREED.set(node, new AgreedMachines(node, (rules) => host(node, rules, SharedHandle)));
}

function host(node: Node, rules: CheckedRules, Handle: typeof MachineHandle): Replica {
  const replica = new Replica({ node, rules, platform: PLATFORM, onProgress: undefined });
  replica.whenStarted().then(
    () => HANDLES.set(replica, new Handle(replica, undefined)),
    () => undefined,
  );
  return replica;
}

/**
 * Lets the program's own rule functions run a machine that is migrating to agreed rules.
 * @throws QuorumcastError ERR_USAGE if the machine has always had agreed rules
 */
function handOver(node: Node, name: string, start: () => Replica): Promise<Replica> {
  const agreed = AGREED.get(node) as AgreedMachines;
  if (agreedRulesOf(node.current.definition, name)?.since === undefined) return agreed.handOver(name, start);
  throw new QuorumcastError(
    'ERR_USAGE',
    `the state machine "${name}" has rules that the members have agreed on`,
    {
      hint: `its node runs it without functions: use \`openMachine(node, '${name}')\`, or give these rules another \`name\``,
    },
  );
}

/**
 * Returns the handle of a state machine whose rules the members have agreed on. Every member runs such a machine by
 * itself, so closing the handle stops nothing. Resolves once the machine has rules, and its state contains all that
 * this member has ordered so far. It also waits while its first rules are only proposed. Give the type of the rules to type commands and queries.
 * @throws QuorumcastError ERR_NOT_FOUND, ERR_NOT_READY if its first rules have failed, ERR_CLOSED, ERR_ABORTED, ERR_TIMEOUT
 * @example
 * Build rules, found a test cluster with them, and submit a command.
 * ```ts
 * import { writeFileSync } from 'node:fs';
 * import { buildRules, openMachine } from 'quorumcast';
 * import { createTestCluster } from 'quorumcast/testing';
 *
 * writeFileSync('last.mjs', `export default { name: 'last', transact: (tx, _, { from }) => tx.put(['from'], from) };`);
 * const { file } = await buildRules('last.mjs');
 * const cluster = await createTestCluster({ ordered: true, rules: { last: file } });
 * const machine = await openMachine(cluster.node(0), 'last');
 * await machine.submit(null);
 * console.log(machine.get(['from']));
 * await cluster.close();
 * ```
 */
export function openMachine(node: QuorumcastNode, name?: string, options?: WithSignal): Promise<AnyMachine>;
export function openMachine<Rules>(
  node: QuorumcastNode,
  name?: string,
  options?: WithSignal,
): Promise<ReplicatedKeys<CommandOf<Rules>, ResultOf<Rules>, QueriesOf<Rules>, undefined, ResultsOf<Rules>>>;
export async function openMachine(
  given: QuorumcastNode,
  name = 'state',
  options: WithSignal = {},
): Promise<unknown> {
  checkCall('openMachine', options, SIGNAL_ONLY);
  const node = nodeOf(given);
  if (node.state === 'closed') throw closed();
  hostAgreedMachines(node);
  while (isOnlyProposed(node, name))
    await withSignal(pause(node.ports.clock, POLL_MS), options.signal, 'waiting for the vote');
  const { definition } = node.current;
  const replica = node.machines.get(name);
  if (agreedRulesOf(definition, name) === undefined || !(replica instanceof Replica)) {
    const names = [...new Set(definition.agreedRules?.map(({ machine }) => machine))].join(', ');
    throw new QuorumcastError(
      'ERR_NOT_FOUND',
      `epoch ${definition.epoch} has no agreed rules for a machine "${name}"`,
      {
        hint: names === '' ? 'propose some with `quorumcast rules propose`' : `it has some for ${names}`,
      },
    );
  }
  const opening = withSignal(whenRulesApply(replica), options.signal, WAITING);
  const why = (): string => replica.status().reasons.join('; ');
  await (node.ports.clock.driven?.call(opening, `the start of "${name}"`, why) ?? opening);
  return new SharedHandle(replica, undefined);
}

function isOnlyProposed(node: Node, name: string): boolean {
  if (node.state === 'closed') throw closed();
  if (agreedRulesOf(node.current.definition, name) !== undefined) return false;
  const proposals = node.votes?.view().proposals ?? [];
  return proposals.some(({ rules }) => rules?.some(({ machine }) => machine === name));
}

async function whenRulesApply(replica: Replica): Promise<void> {
  await replica.whenStarted();
  while (replica.status().version === 0) {
    const failure = replica
      .status()
      .waitsFor.find(({ code, members }) => code === 'rules' && members.length === 0);
    if (failure !== undefined)
      throw new QuorumcastError('ERR_NOT_READY', `the state machine "${replica.name}" has no rules`, {
        hint: failure.text,
      });
    await replica.nextChange(undefined, WAITING);
  }
}

/**
 * Returns the rules file with this digest, which is its SHA-256 in hex. The file is available if the rules are in
 * force, if this member has voted for them, or from a peer that has proposed or voted for them.
 * @throws QuorumcastError ERR_USAGE, ERR_NOT_FOUND, ERR_CLOSED, ERR_ABORTED, ERR_TIMEOUT
 */
export async function rulesFileOf(
  given: QuorumcastNode,
  digest: string,
  options: WithSignal = {},
): Promise<Uint8Array> {
  checkCall('rulesFileOf', options, SIGNAL_ONLY);
  const node = nodeOf(given);
  if (node.state === 'closed') throw closed();
  if (!/^[0-9a-f]{64}$/.test(digest))
    throw new QuorumcastError('ERR_USAGE', 'the digest of rules must be 64 digits of lower-case hex', {
      hint: 'take it from a proposal, or from the status of the machine',
    });
  const inForce = fileInForce(node, digest);
  if (inForce !== undefined) return inForce;
  const finding = withSignal(rulesStoreOf(node).find(digest), options.signal, 'the search for the rules');
  const file = await (node.ports.clock.driven?.call(finding, 'the search for the rules', () => undefined) ??
    finding);
  if (file === undefined) throw notGiven(digest);
  return file.slice();
}

/**
 * The state machines of a node that have started and have rules, by name. `status().machines` also lists those that are
 * still starting.
 */
export function machinesOf(node: QuorumcastNode): ReadonlyMap<string, AnyMachine> {
  const handles = new Map<string, AnyMachine>();
  for (const replica of nodeOf(node).machines.all) {
    const hasNoRules = replica instanceof Replica && replica.served?.machine.version === 0;
    const handle = hasNoRules ? undefined : HANDLES.get(replica);
    if (handle !== undefined) handles.set(handle.name, handle);
  }
  return handles;
}

/** See `MachineHandle.release`, which is no part of the library's interface. `machine` comes from `machinesOf`. */
export function releaseKeyOf(machine: AnyMachine, idempotencyKey: string): Promise<void> {
  return (machine as MachineHandle).release(idempotencyKey);
}

function closed(): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', 'this node is closed: it runs no state machine');
}

function nodeOf(given: QuorumcastNode): Node {
  const node = typeof given?.status === 'function' ? nodeBehind(given) : undefined;
  if (node !== undefined) return node;
  throw new QuorumcastError('ERR_USAGE', 'this is not a node from `createNode` or from a test cluster', {
    hint: 'pass the node itself, and no wrapper or copy',
  });
}
