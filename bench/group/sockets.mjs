// Members in this process, each with a WebSocket to the example relay behind a throttle. The argument and the output are JSON.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { generateKey, joinGroup, webSocketTransport } from 'quorumcast/group';
import { percentile } from '../kit/numbers.mjs';
import { tally } from './load.mjs';

const WARM_UP_MOVES = 5;
const MOVES = 5;
const MIB = 2 ** 20;

// All members share one thread. `slowdown` lengthens the delay and narrows the line alike, until that thread keeps up with them.
const { n, kbits, slowdown = 1 } = JSON.parse(process.argv[2]);
const DELAY_MS = 25 * slowdown;
const workerData = { delayMs: DELAY_MS / 2, kbits: kbits / slowdown };
const [port] = await once(
  new Worker(new URL('throttled-relay.mjs', import.meta.url), { workerData }),
  'message',
);
const keys = Array.from({ length: n }, generateKey);
const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
let sentBytes = 0;
const join = (key) => {
  const socket = webSocketTransport(`ws://127.0.0.1:${port}/bench`);
  const transport = {
    listen: (onPacket, name) => socket.listen(onPacket, name),
    send(to, packet) {
      sentBytes += packet.length;
      return socket.send(to, packet);
    },
  };
  return joinGroup({
    name: 'bench',
    members,
    key,
    transport,
    shards: true,
    storage: 'memory',
    quotaBytes: Number.POSITIVE_INFINITY,
    payloadBytes: 2 ** 20,
  });
};
const all = await Promise.all(keys.map(join));
while (all.some((group) => group.status().state !== 'ready')) await sleep(100);
const ordered = tally(n);
let [sent, endedLinks] = [0, 0];
for (const [id, group] of all.entries()) {
  group.addEventListener('peer:disconnect', () => {
    endedLinks += 1;
  });
  void (async () => {
    for await (const _ of group.ordered()) ordered.add(id);
  })();
}

/** The time until all have these members' messages in the total order. */
async function timeOf(senders, payload) {
  const startMs = performance.now();
  for (const group of senders) void group.broadcast(payload);
  sent += senders.length;
  await ordered.reached(sent);
  const ms = performance.now() - startMs;
  await sleep(Math.max(1_000, 10 * DELAY_MS));
  return ms;
}

async function figuresOf(name, sendersOf) {
  const times = [];
  const [before, bytesBefore] = [performance.eventLoopUtilization(), sentBytes];
  while (times.length < MOVES) times.push(await timeOf(sendersOf(times.length), 'a move'));
  return {
    [`${name}: delays`]: percentile(times, 50) / DELAY_MS,
    [`${name}: delays of computing`]: performance.eventLoopUtilization(before).active / MOVES / DELAY_MS,
    [`${name}: kB`]: (sentBytes - bytesBefore) / MOVES / n / 1_000,
  };
}

for (let move = 0; move < WARM_UP_MOVES; move += 1) await timeOf(all, 'a move');
const one = await figuresOf('one', (move) => [all[(2 + 5 * move) % n]]);
const everybody = await figuresOf('everybody', () => all);
const longMs = slowdown === 1 && (await timeOf(all.slice(0, 1), randomBytes(MIB)));
const figures = {
  ...one,
  ...everybody,
  ...(longMs && { '1 MiB in shards, in times of one copy': (longMs * kbits) / 8 / MIB }),
  'ended links': endedLinks,
};
console.log(JSON.stringify(figures));
process.exit();
