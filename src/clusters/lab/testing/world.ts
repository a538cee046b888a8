import { assert } from '../../../base/assert.ts';
import type { Bit } from '../../../base/bit.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { Prng } from '../../../base/prng.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Lie } from '../../../lab/simulator/adversary/adversary.ts';
import type { CloseReport, Delivery } from '../../../node/calls/node.ts';
import { TICK_MS } from '../../../node/calls/status.ts';
import { ignoreUnhandledClose } from '../../../node/calls/wait.ts';
import type { NodeClock } from '../../../node/clock.ts';
import { EventReporter } from '../../../node/event-reporter.ts';
import type { Node } from '../../../node/node.ts';
import type { NodePlatform } from '../../../node/ports.ts';
import { VirtualEndpoint, type VirtualWires } from '../virtual-ports/endpoint.ts';
import { framesIn, VirtualLinks } from '../virtual-ports/links.ts';
import { VirtualTimers } from '../virtual-ports/timers.ts';
import type { TestClusterPlan } from './options.ts';
import { startProcess, testPlatform } from './process.ts';
import { MemoryDisk } from './storage.ts';

/**
 * The number of ticks without progress after which nothing more is expected. Members retry their requests after 20
 * ticks, and again after 40 more.
 */
const PATIENCE_TICKS = 64;
/** A missing payload is requested from one member after another, four ticks each. */
const PATIENCE_TICKS_PER_MEMBER = 4;
/**
 * The number of ticks without progress after which nothing more is expected while no instance is open: one to report
 * progress, and one more.
 */
const IDLE_TICKS = 2;

/**
 * How far each message advances the clock of the per-second rate limits. If messages took no time, busy members would
 * appear to flood each other.
 */
const MESSAGE_MS = 1;

/** Turns of the microtask queue before the next step, so that the results of a step reach its caller first. */
const TURNS = 17;

/**
 * How often applications can react to incoming messages within one tick of `pass`. The bound lets time advance even if
 * they never become idle.
 */
const ROUNDS_PER_TICK = 16;

/** Steps between two turns of the event loop, so that real timers fire while the cluster is busy. */
const STEPS_PER_TURN = 1_024;

interface WaitingCall {
  /** Receives whether the awaited event has happened. */
  readonly resolve: (happened: boolean) => void;
  readonly reject: (error: unknown) => void;
}

/** The simulated computer of a member: what survives the member's restarts. */
interface Machine {
  readonly disk: MemoryDisk;
  readonly reporter: EventReporter;
}

/** One process of a member, from its start to its crash or shutdown. */
interface Process {
  readonly node: Node;
  readonly endpoint: VirtualEndpoint;
  readonly timers: VirtualTimers;
}

/** How a member went down: killed, or closed. A closing node sends its peers the reason `shutting-down`. */
type Ending = 'crashed' | 'shutting-down';

/** Nodes, links and virtual time. Nothing moves except for waiting calls, `step` and `pass`. */
export class VirtualWorld {
  readonly plan: TestClusterPlan;
  readonly lies: (Lie & { readonly liar: NodeId })[] = [];
  readonly #prng: Prng;
  /** The random generator for the coin flips of agreements. */
  readonly #coins: Prng;
  readonly #links: VirtualLinks;
  readonly #platform: NodePlatform;
  readonly #machines: readonly Machine[];
  readonly #processes: Process[];
  /** Members that are down, and why, as their peers see it. */
  readonly #down = new Map<NodeId, Ending>();
  readonly #cut = new Set<string>();
  readonly #linked = new Set<string>();
  /** Links that members have ended. They come up again with the next tick. */
  readonly #dropped = new Set<string>();
  /** The callbacks that nodes have scheduled with `clock.soon`. */
  readonly #due: (() => void)[] = [];
  #failure: { readonly error: unknown } | undefined;
  #messages = 0;
  #ticks = 0;
  #quietTicks = 0;
  #closed = false;
  #changes = 0;
  /** Calls that wait for something, in order. */
  readonly #waiting = new Set<WaitingCall>();
  #isRunning = false;
  #steps = 0;
  /** The number of `pass` calls in progress. While there are any, only they advance the world. */
  #passing = 0;
  #wake: (() => void) | undefined;
  #woken: Promise<void> | undefined;

  constructor(plan: TestClusterPlan) {
    this.plan = plan;
    const { committee, seed } = plan;
    this.#prng = new Prng(seed);
    this.#coins = new Prng(seed);
    this.#links = new VirtualLinks(committee.n);
    const chance = new Prng(seed);
    this.#platform = testPlatform((length) => chance.bytes(length));
    this.#machines = committee.ids.map(() => ({
      disk: new MemoryDisk(),
      reporter: new EventReporter(undefined, this.#platform),
    }));
    this.#processes = committee.ids.map((id) => this.#begin(id));
    this.relink();
  }

  get ticks(): number {
    return this.#ticks;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** The present node of a member, or its last one. */
  node(id: NodeId): Node {
    return this.#process(id).node;
  }

  /** The deliveries of a member so far. */
  delivered(id: NodeId): readonly Delivery[] {
    const { deliveries } = this.node(id).readers;
    return this.#machine(id).disk.delivered.flatMap((stored) => deliveries.messages(stored));
  }

  #process(id: NodeId): Process {
    const process = this.#processes[id];
    assert(process !== undefined, 'every member must have a simulated process');
    return process;
  }

  #machine(id: NodeId): Machine {
    const machine = this.#machines[id];
    assert(machine !== undefined, 'every member must have a simulated host');
    return machine;
  }

  isDown(id: NodeId): boolean {
    return this.#down.has(id);
  }

  isLinked(a: NodeId, b: NodeId): boolean {
    return this.#linked.has(pairOf(a, b));
  }

  cut(a: NodeId, b: NodeId, isCut: boolean): void {
    if (isCut) this.#cut.add(pairOf(a, b));
    else this.#cut.delete(pairOf(a, b));
  }

  crash(id: NodeId): void {
    this.#down.set(id, 'crashed');
    this.#process(id).endpoint.kill();
    this.node(id).crash();
    this.#machine(id).disk.end();
    this.relink();
  }

  /** Closes a node. Its links end at once, so that it can be restarted without waiting. */
  shutDown(id: NodeId): Promise<CloseReport> {
    const closed = this.#shutDown(id);
    this.relink();
    return closed;
  }

  #shutDown(id: NodeId): Promise<CloseReport> {
    if (!this.isDown(id)) this.#down.set(id, 'shutting-down');
    this.#process(id).endpoint.kill();
    return this.node(id).close();
  }

  /** Starts a member again, without links: `relink` brings them up. */
  start(id: NodeId): void {
    this.#machine(id).disk.end();
    this.#processes[id] = this.#begin(id);
    this.#down.delete(id);
  }

  /** Connects and disconnects links according to crashes and partitions. */
  relink(): void {
    const { ids } = this.plan.committee;
    for (const a of ids) {
      for (const b of ids) {
        if (a >= b) continue;
        const pair = pairOf(a, b);
        const isCut = this.#cut.has(pair) || this.#dropped.has(pair);
        const linked = !isCut && !this.#down.has(a) && !this.#down.has(b);
        if (!linked) this.#disconnect(a, b);
        else if (!this.#linked.has(pair)) this.#connect(a, b);
      }
    }
    this.touch();
  }

  async close(): Promise<void> {
    this.#closed = true;
    const closed = this.plan.committee.ids.map((id) => this.#shutDown(id));
    this.relink();
    await Promise.all(closed);
  }

  /** Signals that the test has changed the cluster, so that waiting calls check their conditions again. */
  touch(): void {
    this.#quietTicks = 0;
    this.#changes += 1;
    this.#wake?.();
    this.#wake = undefined;
    this.#woken = undefined;
  }

  /**
   * Resolves at the next `touch` or delivery. `known` is an earlier value of `#changes`; if that counter has moved
   * since, resolves immediately.
   */
  #park(known: number): Promise<void> {
    if (known !== this.#changes) return Promise.resolve();
    this.#woken ??= new Promise((resolve) => {
      this.#wake = resolve;
    });
    return this.#woken;
  }

  /** Lets nodes work, then delivers one message, then lets time pass. False if nothing more will happen. */
  advance(): boolean {
    if (this.#closed) return false;
    if (this.#work() || this.#deliver()) return true;
    if (this.#quietTicks >= this.#patience()) return false;
    this.#tick();
    return true;
  }

  /** Lets nodes work, and delivers one message in flight, if there is any. */
  step(): boolean {
    this.#work();
    return this.#deliver();
  }

  /** Lets exactly this many ticks pass, each after everything in flight has arrived. Waiting calls are not given up meanwhile. */
  async pass(ticks: number): Promise<void> {
    const until = this.#ticks + ticks;
    this.#passing += 1;
    try {
      for (await this.#deliverAll(); this.#ticks < until; await this.#deliverAll()) {
        this.#tick();
        if (this.#ticks % STEPS_PER_TURN === 0) await eventLoopTurn();
      }
      // Yield to the event loop, so that an application which calls this in a loop until its files are written does not
      // block those writes.
      await eventLoopTurn();
    } finally {
      this.#passing -= 1;
      void this.#run();
    }
  }

  /** Moves the clocks by this many ticks in which nothing runs. */
  skip(ticks: number): void {
    this.#ticks += ticks;
  }

  /** Delivers what is in flight, and what programs send in answer. */
  async #deliverAll(): Promise<void> {
    for (let round = 0; round < ROUNDS_PER_TICK; round += 1) {
      for (let turn = 0; turn < 4 * TURNS; turn += 1) await undefined;
      if (!this.#work() && !this.#deliver()) return;
      while (this.step());
    }
  }

  /**
   * Runs until `work` is settled; false if it never will be. All waiting calls share one run loop, so their number
   * affects neither how time passes nor how long applications have to react.
   */
  settles(work: Promise<unknown>): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const call: WaitingCall = { resolve, reject };
      const settle = (): void => {
        if (this.#waiting.delete(call)) resolve(true);
      };
      this.#waiting.add(call);
      work.then(settle, settle);
      void this.#run();
    });
  }

  /** Runs until nothing more will happen. */
  async settle(): Promise<void> {
    await this.settles(new Promise<never>(() => undefined));
  }

  /**
   * Runs while any call is waiting. Ends the calls if nothing more can happen, or with the error that stopped a node.
   */
  async #run(): Promise<void> {
    if (this.#isRunning || !this.#isWanted) return;
    this.#isRunning = true;
    try {
      for (let isIdle = false; ; ) {
        // Lets the results of the last step reach their callers. No wait may follow the check: a new call would be missed.
        for (let turn = 0; turn < TURNS && this.#isWanted; turn += 1) await undefined;
        if (!this.#isWanted) return;
        this.#steps += 1;
        if (this.#steps % STEPS_PER_TURN === 0) await eventLoopTurn();
        else if (this.advance()) isIdle = false;
        else if (isIdle) this.#endWaiting((call) => call.resolve(this.#closed));
        else {
          // Wait one turn of the event loop before giving up: the application may be about to make its next call.
          isIdle = true;
          await eventLoopTurn();
        }
      }
    } catch (error) {
      this.#endWaiting((call) => call.reject(error));
    } finally {
      this.#isRunning = false;
    }
  }

  /** Whether waiting calls need the world to advance. */
  get #isWanted(): boolean {
    return this.#waiting.size > 0 && this.#passing === 0;
  }

  #endWaiting(end: (call: WaitingCall) => void): void {
    const calls = [...this.#waiting];
    this.#waiting.clear();
    for (const call of calls) end(call);
  }

  /** Runs until `work` is settled. @throws QuorumcastError ERR_TIMEOUT if nothing more can happen before */
  async #call<Value>(work: Promise<Value>, what: string, explain: () => string | undefined): Promise<Value> {
    // If the call has scheduled work at its node, the cluster is no longer idle, so wake the waiting calls.
    if (this.#due.length > 0) this.touch();
    if (await this.settles(work)) return work;
    const why = explain();
    throw new QuorumcastError(
      'ERR_TIMEOUT',
      `${what} would never finish: nothing more happens in this cluster.${why === undefined ? '' : ` ${why}`}`,
      {
        hint: 'heal(), connect() or restart() what is missing before waiting; inspect() and agreement() show what is missing',
        definite: false,
        retryable: true,
      },
    );
  }

  /**
   * Waits until the promise `news` resolves. Advances the simulation while it has events, and otherwise waits for the
   * test to cause more.
   */
  async #read(news: Promise<void>): Promise<void> {
    for (let known = this.#changes; !(await this.settles(news)); known = this.#changes)
      await Promise.race([news, this.#park(known)]);
  }

  /**
   * Runs the callbacks that nodes have scheduled. Returns false if there were none.
   * @throws the error that stopped a node
   */
  #work(): boolean {
    const isIdle = this.#due.length === 0;
    for (let at = 0; at < this.#due.length; at += 1) this.#due[at]?.();
    this.#due.length = 0;
    if (this.#failure !== undefined) throw this.#failure.error;
    return !isIdle;
  }

  /** Delivers the next packet of one link, which the seed chooses. Returns false if none is in flight. */
  #deliver(): boolean {
    const links = this.#links;
    const wire = links.size === 0 ? undefined : links.at(this.#prng.below(links.size));
    const packet = wire && links.take(wire);
    if (wire === undefined || packet === undefined) return false;
    this.#messages += 1;
    this.#process(wire.to).endpoint.receive(wire.from, packet.frames);
    if (wire.packets.length === 0) this.#process(wire.from).endpoint.drained(wire.to);
    this.#work();
    return true;
  }

  #tick(): void {
    this.#ticks += 1;
    this.#quietTicks += 1;
    if (this.#dropped.size > 0) {
      this.#dropped.clear();
      this.relink();
    }
    for (const id of this.plan.committee.ids) {
      if (this.#down.has(id)) continue;
      this.#process(id).timers.fire();
      this.#work();
    }
  }

  /**
   * The number of ticks without progress after which the cluster counts as idle. It is larger while a node waits for
   * others, because members retry their requests with a backoff.
   */
  #patience(): number {
    // Never give up while a peer is rate-limited or a link is about to reconnect, because time alone resolves both.
    const { n, ids } = this.plan.committee;
    const running = ids.filter((id) => !this.#down.has(id)).map((id) => this.#process(id));
    const isThrottled = running.some(({ endpoint }) =>
      [...endpoint.paused].some((peer) => this.isLinked(endpoint.self, peer)),
    );
    if (isThrottled || this.#dropped.size > 0) return Number.POSITIVE_INFINITY;
    const isBusy = running.some(({ node }) => waitsForOthers(node));
    return isBusy ? PATIENCE_TICKS + PATIENCE_TICKS_PER_MEMBER * n : IDLE_TICKS;
  }

  /** Connects two members. As in a real handshake, each reports its log position, and the other remembers it. */
  #connect(a: NodeId, b: NodeId): void {
    this.#linked.add(pairOf(a, b));
    for (const [self, peer] of bothWays(a, b)) {
      const { endpoint } = this.#process(self);
      const admission = endpoint.admit(this.#process(peer).endpoint);
      assert(admission === 'ok', `member ${peer} lost data that it had synced to disk: ${admission}`);
      this.#links.open(peer, self, endpoint.paused.has(peer));
    }
    for (const [self, peer] of bothWays(a, b)) this.#process(self).endpoint.up(peer);
  }

  /** Ends a link, if it is up, and tells both members why there is none. What is in flight is lost. */
  #disconnect(a: NodeId, b: NodeId): void {
    this.#linked.delete(pairOf(a, b));
    for (const [self, peer] of bothWays(a, b)) this.#links.close(peer, self);
    for (const [self, peer] of bothWays(a, b))
      this.#process(self).endpoint.down(peer, this.#down.get(peer) ?? this.#down.get(self) ?? 'cut off');
  }

  #begin(self: NodeId): Process {
    const { plan } = this;
    const { disk, reporter } = this.#machine(self);
    const wallMs = (): number => this.#ticks * TICK_MS;
    const timers = new VirtualTimers(wallMs);
    const clock: NodeClock = {
      nowMs: wallMs,
      rateMs: () => wallMs() + this.#messages * MESSAGE_MS,
      wallMs,
      soon: (run) => void this.#due.push(run),
      after: timers.after,
      every: timers.every,
      driven: {
        // Calls that are still pending at the end of a test cause no unhandled rejection.
        call: (work, what, explain) =>
          ignoreUnhandledClose(this.#call(work, what, explain), ['ERR_CLOSED', 'ERR_TIMEOUT']),
        read: (news) => this.#read(news),
      },
    };
    let endpoint: VirtualEndpoint | undefined;
    const touch = (): void => this.touch();
    const node = startProcess(self, {
      plan,
      reporter,
      ports: {
        clock,
        storage: disk.open(),
        platform: this.#platform,
        links: {
          open: (cluster, events) => {
            endpoint = new VirtualEndpoint(cluster, self, events, this.#wires(self, wallMs));
            return endpoint;
          },
        },
      },
      toss: (): Bit => (this.#coins.below(2) === 0 ? 0 : 1),
      observer: { delivered: touch, ordered: touch, decided: touch, fault: touch },
      lied: (lie) => void this.lies.push({ ...lie, liar: self }),
      failed: (error) => {
        this.#failure ??= { error };
      },
    });
    assert(endpoint !== undefined, 'a started node must have a network endpoint');
    return { node, endpoint, timers };
  }

  #wires(self: NodeId, nowMs: () => number): VirtualWires {
    return {
      nowMs,
      close: () => undefined,
      send: (peer, bytes) => {
        const wire = this.#links.wire(self, peer);
        if (wire === undefined) return false;
        this.#links.send(wire, { frames: framesIn(bytes), bytes: bytes.length, ids: NO_IDS, rank: 0 });
        return true;
      },
      queuedBytes: (peer) => this.#links.wire(self, peer)?.bytes ?? 0,
      drop: (peer) => {
        this.#dropped.add(pairOf(self, peer));
        this.#due.push(() => this.relink());
      },
      pause: (peer, isPaused) => this.#links.pause(peer, self, isPaused),
    };
  }
}

const NO_IDS: readonly string[] = [];

/** Whether a node waits for something that others may still send, or for its time to sign. */
function waitsForOthers({ current: { member, engine, orderer }, machines, cosignings }: Node): boolean {
  if (cosignings.isAboutToSign || machines.all.some(({ isBusy }) => isBusy)) return true;
  if (member.pending.messages > 0 || engine.agreements.undecided > 0) return true;
  if ((orderer?.view().waiting ?? 0) > 0) return true;
  return member.streams().some(({ open, behind }) => open > 0 || behind > 0);
}

function pairOf(a: NodeId, b: NodeId): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`;
}

function bothWays(a: NodeId, b: NodeId): readonly (readonly [NodeId, NodeId])[] {
  return [
    [a, b],
    [b, a],
  ];
}

interface Port {
  onmessage: (() => void) | null;
  postMessage(message: unknown): void;
  close(): void;
}

/** Exists in browsers and Node alike. Fake timers do not replace it. */
declare const MessageChannel: (new () => { readonly port1: Port; readonly port2: Port }) | undefined;

/**
 * Resolves after one turn of the event loop: whatever does not wait for files, sockets or timers is done then. Resolves at
 * once on a platform without message channels.
 */
function eventLoopTurn(): Promise<void> {
  if (typeof MessageChannel === 'undefined') return Promise.resolve();
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.onmessage = () => {
      port1.close();
      resolve();
    };
    port2.postMessage(undefined);
  });
}
