// Members of `createBroadcaster` in one process. The clock is virtual, so that a busy machine causes no retransmission.
import * as current from '../../dist/protocols.js';

const TICK_MS = 25;

/** It replaces the process's clock and `setInterval`, so only the latest one works. */
export class Network {
  nowMs = 0;
  /** By member. */
  sentBytes;
  #members;
  #hopMs;
  #timers = [];
  #tickMs = TICK_MS;
  #queue = [];
  #sent = 0;
  #deliveries = 0;

  /**
   * A packet takes `hopMs`, and `lostPercent` of them never arrive. With `copies`, each is copied, as a socket would. `earlier` is the
   * module `protocols` of a release whose broadcasters have no name.
   */
  constructor(
    n,
    { hopMs = 0.5, lostPercent = 0, seed = 1, payloadBytes = 65_536, copies = false, earlier } = {},
  ) {
    const { Committee, createBroadcaster, faultyMax, Prng } = earlier ?? current;
    globalThis.setInterval = (run) => this.#timers.push(run);
    Object.defineProperty(globalThis, 'performance', {
      value: { now: () => this.nowMs },
      configurable: true,
    });
    const [committee, prng] = [new Committee(n, faultyMax(n)), new Prng(seed)];
    const fail = (report) => {
      throw new Error(`a member reports ${JSON.stringify(report)}`);
    };
    this.#hopMs = hopMs;
    this.sentBytes = committee.ids.map(() => 0);
    this.#members = committee.ids.map((self) => {
      // Real members start at different times, so their ticks differ.
      for (const run of this.#timers) run();
      return createBroadcaster({
        ...(earlier ? {} : { name: 'bench' }),
        committee,
        self,
        payloadBytes,
        send: (to, packet) => {
          this.sentBytes[self] += packet.length;
          if (lostPercent > 0 && prng.chance(lostPercent, 100)) return;
          this.#queue.push({ from: self, to, packet: copies ? Buffer.from(packet) : packet });
        },
        onDeliver: () => {
          this.#deliveries += 1;
        },
        onGap: fail,
        onFault: fail,
      });
    });
  }

  /** One sender broadcasts `burst` messages at once. Returns the virtual time until all members have them. */
  spread(bytes, burst = 1) {
    const startMs = this.nowMs;
    for (let at = 0; at < burst; at += 1)
      this.#members[0].broadcast(new Uint8Array(bytes).fill(this.#sent++));
    while (this.#deliveries < this.#sent * this.#members.length) this.#hop();
    return this.nowMs - startMs;
  }

  #hop() {
    const packets = this.#queue;
    this.#queue = [];
    for (this.nowMs += this.#hopMs; this.#tickMs <= this.nowMs; this.#tickMs += TICK_MS)
      for (const run of this.#timers) run();
    for (const { from, to, packet } of packets) this.#members[to].receive(from, packet);
  }
}
