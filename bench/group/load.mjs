// Members in one program, and the load that the benchmarks put on them. This file also runs in Chromium.

const TURN_MS = 250;

/** Counts deliveries, and lets one caller wait until every member has a number of them. */
export function tally(n) {
  const counts = new Array(n).fill(0);
  let awaited;
  return {
    add(id) {
      counts[id] += 1;
      if (counts[id] === awaited?.count && Math.min(...counts) >= awaited.count) awaited.resolve();
    },
    reached: (count) =>
      new Promise((resolve) => {
        awaited = { count, resolve };
        if (Math.min(...counts) >= count) resolve();
      }),
  };
}

/** Starts n members. With `delayMs` every packet takes that long, and `loss` is the share that is lost. `url` is a real relay's room. */
export async function startGroups(
  { n = 4, storage = 'memory', delayMs = 0, loss = 0, unanimous, url, reader = 'deliveries' },
  library = undefined,
) {
  // A process that measures another build must not load this one too: its garbage collections would take longer.
  const { createMemoryRelay, generateKey, joinGroup, webSocketTransport } =
    library ?? (await import('quorumcast/group'));
  const keys = Array.from({ length: n }, generateKey);
  const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
  const relay = createMemoryRelay();
  const send = (to, packet) => Math.random() >= loss && setTimeout(() => relay.send(to, packet), delayMs);
  const transport = delayMs === 0 ? relay : { ...relay, send };
  const limits = url && { quotaBytes: Number.POSITIVE_INFINITY, payloadBytes: 2 ** 20 };
  const options = { name: 'bench', members, storage, ...limits, ...(unanimous && { unanimous }) };
  const all = await Promise.all(
    keys.map((key) => joinGroup({ ...options, key, transport: url ? webSocketTransport(url) : transport })),
  );
  while (all.some((group) => group.status().state !== 'ready'))
    await new Promise((resolve) => setTimeout(resolve, 20));
  const delivered = tally(n);
  for (const [id, group] of all.entries())
    void (async () => {
      for await (const _ of group[reader]()) delivered.add(id);
    })();
  return {
    delivered,
    send: (bytes) => void all[0].broadcast(bytes),
    close: () => Promise.all(all.map((group) => group.close())),
  };
}

/**
 * Sends bursts, each after all members have delivered the one before. Returns messages per second of `seconds`, for each of the
 * systems. They take turns of `TURN_MS`, so that a shared machine's changing speed affects all alike.
 */
export async function ratesOf(systems, { bytes, burst = 500, warmUpMs, measureMs, seconds }) {
  const sides = systems.map((system) => ({ ...system, sent: 0, spent: 0 }));
  async function load(side, ms) {
    while (1_000 * side.spent < ms) {
      const began = seconds();
      for (const end = side.sent + burst; side.sent < end; side.sent += 1) side.send(new Uint8Array(bytes));
      await side.delivered.reached(side.sent);
      side.spent += seconds() - began;
    }
  }
  let before;
  for (let ms = 0; ms <= warmUpMs + measureMs; ms += TURN_MS) {
    for (const side of sides) await load(side, ms);
    if (ms >= warmUpMs) before ??= sides.map((side) => ({ ...side }));
  }
  return sides.map(({ sent, spent }, i) => (sent - before[i].sent) / (spent - before[i].spent));
}

export const rateOf = async (system, options) => (await ratesOf([system], options))[0];
