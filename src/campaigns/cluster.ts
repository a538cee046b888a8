import { setImmediate as nextTurn } from 'node:timers/promises';
import { Prng } from '../base/prng.ts';
import { type Card, makeCard } from '../clusters/host/membership/identity/card.ts';
import type { Identity } from '../clusters/host/membership/identity/identity.ts';
import { VirtualTimers } from '../clusters/lab/virtual-ports/timers.ts';
import type { NodeClock } from '../node/clock.ts';
import { type Bend, VirtualNetwork } from './network.ts';
import { OrderInputChecker } from './order-inputs.ts';
import { VirtualServer } from './server.ts';

const PATIENCE_MS = 60_000;

/** Options of `VirtualCluster`. */
export interface VirtualClusterOptions {
  readonly seed: number;
  /** The virtual time that one step takes. */
  readonly stepMs: number;
  /** How often members dial the peers to which they have no link. */
  readonly dialMs: number;
  /** How often `until` checks its condition. Default: before every step. */
  readonly checkMs?: number;
  /** How long `until` waits, unless its caller says otherwise. Default: one minute. */
  readonly patienceMs?: number;
  /** Sees all bytes that enter the network. */
  readonly onSend?: (bytes: Uint8Array) => void;
  readonly bend?: Bend;
}

/**
 * A cluster of complete nodes in virtual time: their servers, the network between them, and the loop that drives both.
 *
 * Add servers with `addServer`, start processes on them, and then advance time with `step`, `pass`, `until` or
 * `settle`, one call at a time. Nothing happens between these calls. All randomness comes from `prng`, so the same seed
 * and the same calls give the same run.
 */
export class VirtualCluster {
  readonly prng: Prng;
  readonly network: VirtualNetwork;
  /** All servers, in the order in which they were added. */
  readonly servers: VirtualServer[] = [];
  /** The clock of whatever runs outside the servers, such as operators and clients. */
  readonly clock: NodeClock;
  /** Runs in every step, after the network has delivered and before the servers work. */
  onStep: () => void = () => undefined;
  readonly #options: VirtualClusterOptions;
  readonly #timers: VirtualTimers;
  readonly #orderInputs = new OrderInputChecker();
  #nowMs = 0;

  constructor(options: VirtualClusterOptions) {
    const { seed, onSend = () => undefined, bend } = options;
    const nowMs = (): number => this.#nowMs;
    this.#options = options;
    this.#timers = new VirtualTimers(nowMs);
    const { after, every } = this.#timers;
    this.clock = { nowMs, wallMs: nowMs, soon: (run) => void after(0, run), after, every };
    this.prng = new Prng(seed);
    this.network = new VirtualNetwork(this.prng, nowMs, onSend, bend);
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  /** Adds a server. Pass `network` to intercept the traffic between this server and its links. */
  addServer(
    name: string,
    network: ConstructorParameters<typeof VirtualServer>[2] = this.network,
  ): VirtualServer {
    const server = new VirtualServer(name, this.prng, network, this.clock.nowMs, this.#orderInputs);
    this.servers.push(server);
    return server;
  }

  /**
   * Moves time by one step. Pass `servers` to choose which of them work, and in which order.
   * @throws Error if two members have ended an epoch with different inputs of the order
   */
  async step(servers: Iterable<Pick<VirtualServer, 'step'>> = this.servers): Promise<void> {
    if (this.#nowMs % this.#options.dialMs === 0) this.network.dial();
    this.network.deliver();
    this.#timers.fire();
    this.onStep();
    for (const server of servers) server.step();
    // Yield to the event loop, so that all runnable code runs before time advances, and so that Ctrl-C is handled.
    await nextTurn();
    this.#orderInputs.check();
    this.#nowMs += this.#options.stepMs;
  }

  async pass(ms: number): Promise<void> {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; ) await this.step();
  }

  /** Moves time until the condition holds. @throws Error if it does not hold within `patienceMs` */
  async until(
    holds: () => boolean,
    patienceMs: number = this.#options.patienceMs ?? PATIENCE_MS,
  ): Promise<void> {
    const { stepMs, checkMs = stepMs } = this.#options;
    for (const endMs = this.#nowMs + patienceMs; !holds(); await this.pass(checkMs))
      if (this.#nowMs > endMs)
        throw new Error(`timed out waiting for the condition ${holds}\n${this.describe()}`);
  }

  /** Moves time until the promise is settled, and returns it. */
  async settle<Value>(promise: Promise<Value>, patienceMs: number = PATIENCE_MS): Promise<Value> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    await this.until(() => isSettled, patienceMs);
    return promise;
  }

  /** The state of each node, for the message of a failure. */
  describe(): string {
    return this.servers
      .map(({ name, node }) => `${name}: ${node?.state} ${node?.status().reasons}`)
      .join('\n');
  }
}

/** The card of a virtual member. One without a record key imitates an earlier release. */
export function cardOf(key: Identity, hasRecordKey = true): Card {
  const card = makeCard(key, [`${key.name}.invalid:7400`]);
  const { name, publicKey, addresses, signature } = card;
  return hasRecordKey ? card : { name, publicKey, addresses, signature };
}
