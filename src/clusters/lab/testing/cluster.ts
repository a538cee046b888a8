import { assert } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { portableCrypto } from '../../../base/crypto/ed25519.ts';
import { UsageError } from '../../../base/quorumcast-error.ts';
import type { ClientKey } from '../../../keys/key.ts';
import type { Lie } from '../../../lab/simulator/adversary/adversary.ts';
import type { ClusterInfo } from '../../../node/calls/node.ts';
import { clusterInfo, TICK_MS } from '../../../node/calls/status.ts';
import { formatPolicy } from '../../../proof/policy.ts';
import type { RulesFiles } from '../../machine/deployment/rules-option.ts';
import { CLOCK_MS_MAX } from '../../machine/executor/model/messages.ts';
import { agree, awaitAgreed } from './agreed-rules.ts';
import type { TestNode } from './api.ts';
import { type TestClient, type TestClientOptions, VirtualClient } from './client.ts';
import { jump } from './jump.ts';
import { handleOf } from './node.ts';
import { memberOf, planOf, type TestClusterOptions } from './options.ts';
import { signIn, type TestUser, type TestUserOptions } from './user.ts';
import { VirtualWorld } from './world.ts';

/**
 * A cluster in virtual time: the members and the wire format are the real ones, the network is simulated, and no
 * socket, file or clock is touched. With the same seed the same calls give the same run.
 *
 * Nothing happens by itself. Time passes, and messages travel, only while somebody waits: for `broadcast`,
 * `delivered`, the next of `deliveries`, `settle` or `run`. A wait for what can no longer happen fails at once and
 * says why. Only readers, and what `replicate` returns, keep waiting until their `signal` or `close` ends them.
 *
 * @throws UsageError for options that make no sense; RangeError, with the arithmetic, for an impossible n and f.
 * @example
 * A member that has crashed catches up after its restart.
 * ```ts
 * import { strict as assert } from 'node:assert';
 * import { createTestCluster } from 'quorumcast/testing';
 *
 * const cluster = await createTestCluster({ n: 4, f: 1, seed: 7 });
 * cluster.crash(3);
 * await cluster.nodes[0].broadcast('hi');
 * assert.deepEqual(await cluster.deliveredTexts(), ['hi', 'hi', 'hi']);
 * cluster.restart(3);
 * assert.deepEqual(await cluster.deliveredTexts(), ['hi', 'hi', 'hi', 'hi']);
 * await cluster.close();
 * ```
 */
export async function createTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const cluster = new TestCluster(options);
  if (options.rules !== undefined) await cluster.agreeOnRules(options.rules);
  return cluster;
}

/** Made by `createTestCluster`. Members are named by their number, 0 to n-1. */
export class TestCluster implements AsyncDisposable {
  readonly info: ClusterInfo;
  /** The nodes, by member number. */
  readonly nodes: readonly [TestNode, ...TestNode[]];
  readonly #world: VirtualWorld;
  #devices = 0;

  /** @throws as `createTestCluster` */
  constructor(options: TestClusterOptions) {
    const plan = planOf(options);
    this.#world = new VirtualWorld(plan);
    const [first, ...rest] = plan.committee.ids.map((id) => handleOf(this.#world, id));
    assert(first !== undefined, 'a test cluster must have at least one member');
    this.nodes = [first, ...rest];
    this.info = clusterInfo(plan.members);
    // Links are up before the caller gets the cluster, like those of a ready node.
    while (this.#world.advance());
  }

  /** Virtual milliseconds since the start, in steps of 50. */
  get nowMs(): number {
    return this.#world.ticks * TICK_MS;
  }

  /** The messages that faulty members have falsified, in words and in order. */
  get lies(): readonly (Lie & { readonly liar: NodeId })[] {
    return this.#world.lies;
  }

  /** What `verifyReceipt` takes as its option `policy` to check receipts of this cluster; undefined if it is not ordered. */
  get policy(): string | undefined {
    const policy = this.#world.node(this.#member(0)).record?.cosigning.policy;
    return policy && formatPolicy(portableCrypto, policy);
  }

  /** The node of this number. @throws UsageError if there is none */
  node(number: number): TestNode {
    const node = this.nodes[this.#member(number)];
    assert(node !== undefined, 'every member must have a node');
    return node;
  }

  /**
   * Settles, and returns the texts delivered by the running correct members: all of the first one in order, then all of the
   * next.
   */
  async deliveredTexts(): Promise<string[]> {
    await this.settle();
    const { byzantine } = this.#world.plan;
    return this.nodes
      .filter(({ id }) => !byzantine.has(id) && !this.#world.isDown(id))
      .flatMap((node) => node.delivered.map((delivery) => delivery.text()));
  }

  /**
   * Gives state machines new rules, as if the members had voted for them. Each gets the version after the one in force,
   * and is begun if no member runs it. Runs the cluster until the members that run the machines have the new rules.
   * @throws QuorumcastError ERR_USAGE if the rules do not load, or if their migration fails and is undone
   */
  async agreeOnRules(rules: RulesFiles): Promise<void> {
    this.#requireOpen();
    await awaitAgreed(this.#world, await agree(this.#world, rules));
  }

  /** Runs until nothing more happens: all messages have arrived, and retries have no effect. */
  async settle(): Promise<void> {
    this.#requireOpen();
    await this.#world.settle();
  }

  /**
   * Lets `forMs` virtual milliseconds pass, rounded up to a multiple of 50; without `forMs`, settles. Messages in flight
   * arrive before the clock advances.
   */
  async run(forMs?: number): Promise<void> {
    if (forMs === undefined) return this.settle();
    if (!(forMs >= 0 && Number.isFinite(forMs))) {
      throw new UsageError(`run takes milliseconds, 0 or more, not ${forMs}`);
    }
    this.#requireOpen();
    await this.#world.pass(Math.ceil(forMs / TICK_MS));
  }

  /**
   * Moves the clocks ahead by `ms`, rounded up to a multiple of 50, without running through the time between. The jump
   * pauses at each of the first 100 deadlines set with `tx.wakeAt`, so that `onWake` sees their times; any further
   * deadlines run at the end of the jump. `onTick` is called at each pause and at the end.
   */
  async jump(ms: number): Promise<void> {
    if (!(typeof ms === 'number' && ms >= 0 && this.nowMs + ms < CLOCK_MS_MAX))
      throw new UsageError(`jump takes milliseconds, 0 or more, not ${ms}`);
    this.#requireOpen();
    await jump(this.#world, Math.ceil(ms / TICK_MS));
  }

  /**
   * Returns a user of a state machine with `clients: true`. A name stands for a key that is the same in every test.
   * Give the type of the rules to type commands and results. The user calls a correct member directly, within the
   * rules' `publicAccess`. Start the machine at the members first.
   */
  client<Rules = unknown>(key: ClientKey | string, options: TestClientOptions = {}): TestClient<Rules> {
    this.#requireOpen();
    return new VirtualClient(this.#world, key, options) as TestClient as TestClient<Rules>;
  }

  /**
   * Signs in a user of rules that are wrapped in `withUsers`, without a provider. A name at a member stands for an id that is
   * the same in every test. Each call gives another device, with a key and a session of its own.
   */
  async signIn<Rules = unknown>(name: string, options: TestUserOptions = {}): Promise<TestUser<Rules>> {
    this.#devices += 1;
    const user = await signIn(this.#world, this.#member(options?.member ?? 0), name, this.#devices, options);
    return user as TestUser<Rules>;
  }

  /** Delivers one message in flight, chosen by the seed. False if there is none. No time passes. */
  step(): boolean {
    this.#requireOpen();
    return this.#world.step();
  }

  /** Disconnects two members. Messages in flight between them are lost. */
  disconnect(a: number, b: number): void {
    this.#setCut(a, b, true);
    this.#world.relink();
  }

  /** Undoes `disconnect`. */
  connect(a: number, b: number): void {
    this.#setCut(a, b, false);
    this.#world.relink();
  }

  /**
   * Allows communication within these groups only, whatever was disconnected or connected before. A member in no group is
   * alone.
   * @throws UsageError if a member is in two groups
   */
  partition(groups: readonly (readonly number[])[]): void {
    this.#requireOpen();
    if (!Array.isArray(groups) || groups.some((group) => typeof group !== 'object'))
      throw new UsageError('partition takes one list of groups, such as [[0, 1], [2, 3]]');
    const groupOf = new Map<number, number>();
    for (const [index, group] of groups.entries()) {
      for (const number of group) {
        const id = this.#member(number);
        if (groupOf.has(id)) throw new UsageError(`member ${id} is in two groups of the partition`);
        groupOf.set(id, index);
      }
    }
    this.#eachPair((a, b) => this.#world.cut(a, b, !groupOf.has(a) || groupOf.get(a) !== groupOf.get(b)));
    this.#world.relink();
  }

  /** Ends all partitions and disconnections. Crashed members stay down. */
  heal(): void {
    this.#requireOpen();
    this.#eachPair((a, b) => this.#world.cut(a, b, false));
    this.#world.relink();
  }

  /**
   * Stops a node like `kill -9`: it keeps what was accepted, delivered or acknowledged, and loses everything else. Its
   * readers end, and its waiting calls fail with ERR_CLOSED.
   */
  crash(number: number): void {
    const id = this.#member(number);
    if (this.#world.isDown(id)) throw new UsageError(`member ${id} is down already`);
    this.#world.crash(id);
  }

  /** Restarts a crashed or closed node from what it has stored. The same object and its listeners can be used again. */
  restart(number: number): void {
    const id = this.#member(number);
    if (!this.#world.isDown(id)) throw new UsageError(`member ${id} runs: crash it first, then restart it`);
    this.#world.start(id);
    this.#world.relink();
  }

  /** Ends everything: readers end, waiting calls fail with ERR_CLOSED. Idempotent. */
  async close(): Promise<void> {
    if (this.#world.closed) return;
    await this.#world.close();
  }

  /** Same as `close`, for `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #member(number: number): NodeId {
    this.#requireOpen();
    return memberOf(this.#world.plan.committee, number);
  }

  #setCut(a: number, b: number, cut: boolean): void {
    const [one, other] = [this.#member(a), this.#member(b)];
    if (one === other) throw new UsageError(`member ${a} is always connected to itself`);
    this.#world.cut(one, other, cut);
  }

  #eachPair(act: (a: NodeId, b: NodeId) => void): void {
    const { ids } = this.#world.plan.committee;
    for (const a of ids) for (const b of ids) if (a < b) act(a, b);
  }

  #requireOpen(): void {
    if (this.#world.closed) throw new UsageError('this cluster is closed');
  }
}
