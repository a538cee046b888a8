import type { Prng } from '../base/prng.ts';
import type { NodeOptions } from '../clusters/host/options/api.ts';
import { VirtualTimers } from '../clusters/lab/virtual-ports/timers.ts';
import { startNode } from '../clusters/member/create-node/create-node.ts';
import type { ClusterNode, NodeInternals, VisitHandler } from '../clusters/member/epochs/internals.ts';
import { CRASH_WAYS, type CrashWay, type DiskCalls, VirtualDisk } from '../lab/virtual/disk.ts';
import type { NodeClock } from '../node/clock.ts';
import type { VirtualNetwork } from './network.ts';
import type { OrderInputChecker } from './order-inputs.ts';

/** The maximum number of disk calls that complete in one step. */
const DISK_CALLS_MAX = 3;
/** A disk that is made full stays so for this long, unless the caller says otherwise. */
const FULL_MS = 1_200;

/** The ways in which a write can fail. */
export const FAULTS = [...CRASH_WAYS, 'EIO', 'ENOSPC', 'full disk'] as const;
export type Fault = (typeof FAULTS)[number];

/** The errors with which a node may stop when its disk fails. */
export const DISK_ERRORS: readonly unknown[] = ['ERR_STORAGE_FAILED', 'ERR_DATA_DIR'];

type Network = Pick<VirtualNetwork, 'portOf' | 'unplug'> & Partial<Pick<VirtualNetwork, 'visitsOf'>>;

/** One process of a server, as its program sees it. */
export interface ServerProcess {
  readonly clock: NodeClock;
  /** Like `createNode`, on the virtual ports of this process. */
  readonly createNode: (options: NodeOptions, internals: NodeInternals) => Promise<ClusterNode>;
  /** False once the process has ended. Whatever its application does afterwards is ignored. */
  readonly isAlive: () => boolean;
}

interface Running {
  readonly calls: DiskCalls;
  readonly timers: VirtualTimers;
  readonly due: (() => void)[];
  node: ClusterNode | undefined;
}

/** A computer in virtual time that runs a whole application: a node with all its epochs, and everything built on it. */
export class VirtualServer {
  readonly name: string;
  readonly disk: VirtualDisk;
  /** Called before each disk write. Returns true if it has made that write fail, or has killed the process. */
  onWrite: ((path: string) => boolean) | undefined;
  readonly #prng: Prng;
  readonly #network: Network;
  readonly #nowMs: () => number;
  readonly #orderInputs: OrderInputChecker;
  #running: Running | undefined;
  #fullUntilMs = 0;

  constructor(
    name: string,
    prng: Prng,
    network: Network,
    nowMs: () => number,
    orderInputs: OrderInputChecker,
  ) {
    this.name = name;
    this.disk = new VirtualDisk(prng, { writesDurably: prng.chance(1, 2) });
    this.#prng = prng;
    this.#network = network;
    this.#nowMs = nowMs;
    this.#orderInputs = orderInputs;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Undefined until the node of the present process has started. */
  get node(): ClusterNode | undefined {
    return this.#running?.node;
  }

  /** Whether this server's process is waiting for a call that changes the disk. */
  get isWriting(): boolean {
    return (this.#running?.calls.waiting ?? 0) > 0;
  }

  /** How many files this server's process has open, and how often it has begun to read one. */
  get files(): { readonly open: number; readonly reads: number } {
    const { openFiles = 0, reads = 0 } = this.#running?.calls ?? {};
    return { open: openFiles, reads };
  }

  start(): ServerProcess {
    const nowMs = this.#nowMs;
    const running: Running = {
      calls: this.disk.open(),
      timers: new VirtualTimers(nowMs),
      due: [],
      node: undefined,
    };
    this.#running = running;
    const { after, every } = running.timers;
    const clock: NodeClock = {
      nowMs,
      wallMs: nowMs,
      soon: (run) => void running.due.push(run),
      after,
      every,
    };
    const visits = this.#network.visitsOf?.(this.name);
    // Answer a visit during this server's own step, so that a hung server never answers.
    const serve = (handler: VisitHandler): void =>
      visits?.serve?.((...visit) => new Promise((resolve) => clock.soon(() => resolve(handler(...visit)))));
    return {
      clock,
      isAlive: () => this.#running === running,
      createNode: async (options, internals) => {
        running.node = await startNode(options, {
          ...internals,
          onOrderFinished: (epoch, last) => {
            if (internals.participant === undefined) this.#orderInputs.report(this.name, epoch, last);
          },
          clock,
          disk: running.calls,
          links: this.#network.portOf(this.name),
          visits: visits && { ask: visits.ask, serve },
          random: (length) => this.#prng.bytes(length),
        });
        return running.node;
      },
    };
  }

  /** Runs what is due, and lets the disk carry out some calls. */
  step(): void {
    const running = this.#running;
    if (running === undefined) return;
    running.timers.fire();
    for (const run of running.due.splice(0)) run();
    for (let calls = this.#prng.below(DISK_CALLS_MAX + 1); calls > 0 && this.isWriting; calls -= 1)
      if (this.onWrite?.(running.calls.path) === true) return;
      else if (running.calls.grows && this.#nowMs() < this.#fullUntilMs) running.calls.fail('ENOSPC');
      else running.calls.step();
  }

  /** Makes the disk full for this long, also for later processes. */
  fill(ms: number): void {
    this.#fullUntilMs = this.#nowMs() + ms;
  }

  /** Makes the current disk call fail with this error code. */
  failWrite(code: 'EIO' | 'ENOSPC'): void {
    this.#running?.calls.fail(code);
  }

  /** Makes the current disk call fail in this way. Every second crash is also a power failure. */
  fail(fault: Fault, fullMs: () => number = () => FULL_MS): void {
    if (fault === 'full disk') this.fill(fullMs());
    else if (fault === 'EIO' || fault === 'ENOSPC') this.failWrite(fault);
    else this.kill(fault, this.#prng.chance(1, 2));
  }

  /** Kills the process during its current disk call. With `power`, unsynced data may be lost too. */
  kill(way: CrashWay, power: boolean): void {
    const running = this.#running;
    this.#running = undefined;
    running?.calls.end(way);
    this.#network.unplug(this.name);
    running?.node?.crash();
    if (power) this.disk.losePower();
  }
}
