// Four members as processes on loopback: of a group with the example relay, of gossipsub with direct connections, or of a
// WebSocket server that all trust.
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateKey } from 'quorumcast/group';
import { atBestLoad } from '../kit/best-load.mjs';
import { hasEnded, stopAll, waitUntil } from '../kit/children.mjs';
import { percentile } from '../kit/numbers.mjs';
import { startProxy } from './proxy.mjs';

const N = 4;
/** The loads that are tried: how many messages the sender is ahead of the slowest member. */
const IN_FLIGHT = [50, 200, 1_000, 4_000, 16_000];
/** With the highest load, a group would reach the limit of its backlog and refuse messages. */
const IN_FLIGHT_OF_GROUPS = IN_FLIGHT.slice(0, -1);
const WARM_UP = { inFlight: 200, ms: 8_000 };
/** A load runs this long before it is counted. */
const SETTLE_MS = 1_000;
const COUNT_MS = 10_000;
const MOVES = 21;
/** The single moves between the cold and the warm ones, during which V8 optimizes their code. */
const WARM_UP_MOVES = 300;
/** The systems, each with the role of its server if it has one. */
export const SYSTEMS = {
  group: 'relay',
  'group, ordered': 'relay',
  'gossipsub, unsigned': undefined,
  'gossipsub, signed': undefined,
  'trusted server': 'server',
};

export function installGossipsub() {
  const cwd = new URL('gossipsub/', import.meta.url);
  if (!existsSync(new URL('node_modules', cwd)))
    execFileSync('npm', ['ci', '--ignore-scripts'], { cwd, stdio: ['ignore', 2, 2] });
}

/** Returns the address of a proxy that leads to `address` in `delayMs`. */
async function delayed(address, delayMs) {
  if (delayMs === 0) return address;
  const [, before, port, after] = /^(.*127\.0\.0\.1(?::|\/tcp\/))(\d+)(.*)$/.exec(address);
  return `${before}${await startProxy(Number(port), { delayMs })}${after}`;
}

/**
 * Returns the messages of 1 KiB of one sender that all get in a second at the best load, or with `isSingle` the median time until
 * all have a single move. From one member to another a packet takes `delayMs`, of which half is the way to a server.
 */
export async function measureProcesses(role, { delayMs, isSingle = false }) {
  const children = [];
  const addresses = [];
  const counts = new Array(N).fill(-1);
  const least = () => Math.min(...counts);
  let onProgress;
  const start = async (task, id) => {
    const child = fork(new URL('process.mjs', import.meta.url));
    children.push(child);
    child.on('message', ({ delivered }) => {
      if (delivered === undefined) return;
      counts[id] = delivered;
      onProgress?.();
    });
    child.send({ ...task, n: N, isSingle, addresses });
    const [{ address }] = await Promise.race([
      once(child, 'message'),
      once(child, 'exit').then(() => Promise.reject(new Error('a process has ended'))),
    ]);
    if (address !== undefined)
      addresses.push(await delayed(address, id === undefined ? delayMs / 2 : delayMs));
  };
  let sent = 0;
  const send = (count, bytes) => {
    sent += count;
    children.at(-1).send({ count, bytes });
  };
  try {
    if (SYSTEMS[role] !== undefined) await start({ role: SYSTEMS[role] });
    const keys = counts.map(generateKey);
    const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
    for (const [id, key] of keys.entries()) await start({ role, members, key: key.save() }, id);
    await waitUntil(children, 'the members are connected', () => least() === 0);

    const timeMoves = async (count, pauseMs = 100 + 4 * delayMs) => {
      const times = [];
      for (let move = 1; move <= count; move += 1) {
        await sleep(pauseMs);
        const startMs = performance.now();
        const arrived = new Promise((resolve) => {
          onProgress = () => least() === sent && resolve(times.push(performance.now() - startMs));
        });
        send(1, 6);
        // The poll is slow, but notices a process that has ended.
        await Promise.race([arrived, waitUntil(children, 'a move is delivered', () => times.length >= move)]);
      }
      return percentile(times, 50);
    };
    if (isSingle) {
      const cold = await timeMoves(MOVES);
      await timeMoves(WARM_UP_MOVES, 0);
      return { 'a cold move, ms': cold, 'a warm move, ms': await timeMoves(MOVES) };
    }

    const rateWith = async (inFlight, ms) => {
      onProgress = () => least() + inFlight > sent && send(least() + inFlight - sent, 1_024);
      onProgress();
      const before = { count: least(), ms: performance.now() };
      await sleep(ms);
      if (children.some(hasEnded)) throw new Error(`${role}: a process has ended with ${inFlight} in flight`);
      return ((least() - before.count) * 1_000) / (performance.now() - before.ms);
    };
    await rateWith(WARM_UP.inFlight, WARM_UP.ms);
    const loads = SYSTEMS[role] === 'relay' ? IN_FLIGHT_OF_GROUPS : IN_FLIGHT;
    const best = await atBestLoad(loads, async (inFlight) => {
      await rateWith(inFlight, SETTLE_MS);
      const perSecond = await rateWith(inFlight, COUNT_MS);
      console.error(`${role}: ${Math.round(perSecond)} a second with ${inFlight} in flight`);
      return { perSecond };
    });
    return {
      '1 KiB, per second': best.perSecond,
      'messages in flight at that rate': best.load,
    };
  } finally {
    onProgress = undefined;
    await stopAll(children);
  }
}
