// node trial.mjs MEMBERS BYTES SECONDS [BURST HOP_MS]: one sender's broadcasts among members of `createBroadcaster` in one process,
// without a network. Prints the processor time of one for all members together, and how many a second of virtual time has.
const [n, bytes, seconds, burst = 1, hopMs = 0.5] = process.argv.slice(2).map(Number);
const TICK_MS = 25;

// The clock is virtual, so that a busy machine causes no retransmission.
let nowMs = 0;
const timers = [];
globalThis.setInterval = (run) => timers.push(run);
Object.defineProperty(globalThis, 'performance', { value: { now: () => nowMs } });
const { Committee, createBroadcaster, faultyMax } = await import('../../dist/protocols.js');

let queue = [];
let sent = 0;
let deliveries = 0;

function hop() {
  const packets = queue;
  queue = [];
  for (const { from, to, packet } of packets) members[to].receive(from, packet);
  nowMs += hopMs;
  if (nowMs % TICK_MS === 0) for (const run of timers) run();
}

const committee = new Committee(n, faultyMax(n));
const members = committee.ids.map((self) => {
  // Real members start at different times. With equal ticks, one checksum would serve the packets for all peers.
  for (const run of timers) run();
  return createBroadcaster({
    committee,
    self,
    send: (to, packet) => queue.push({ from: self, to, packet }),
    onDeliver({ payload }) {
      if (payload.length !== bytes) throw new Error('another payload was delivered');
      deliveries += 1;
    },
    onGap() {
      throw new Error('messages were skipped');
    },
  });
});

function processorSeconds() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

function measure() {
  const [before, start, startMs] = [sent, processorSeconds(), nowMs];
  // The batches grow, so that reading the clock costs nothing to speak of.
  while (processorSeconds() - start < seconds)
    for (let left = 1 + (sent - before) / burst / 8; left >= 1; left -= 1) {
      for (let at = 0; at < burst; at += 1) members[0].broadcast(new Uint8Array(bytes).fill(sent++));
      while (deliveries < sent * n) hop();
    }
  const count = sent - before;
  return {
    micros: ((processorSeconds() - start) * 1e6) / count,
    perSecond: (count * 1_000) / (nowMs - startMs),
  };
}

// The first run lets the compiler work.
measure();
console.log(JSON.stringify(measure()));
