// Four members as processes on loopback: a group through the example relay, or gossipsub with direct connections.
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateKey } from 'quorumcast/group';
import { stopAll, waitUntil } from '../kit/children.mjs';

const N = 4;
/** The sender is this many messages ahead of the slowest member. */
const AHEAD = 1_000;

export function installGossipsub() {
  const cwd = new URL('gossipsub/', import.meta.url);
  if (!existsSync(new URL('node_modules', cwd)))
    execFileSync('npm', ['ci', '--ignore-scripts'], { cwd, stdio: ['ignore', 2, 2] });
}

/** Returns the messages of one sender that all members deliver in a second. */
export async function rateOfProcesses(role, { bytes, warmUpMs, measureMs }) {
  const children = [];
  const addresses = [];
  const counts = new Array(N).fill(-1);
  let sent = 0;
  const start = async (task, onDelivered) => {
    const child = fork(new URL('process.mjs', import.meta.url));
    children.push(child);
    child.on('message', ({ delivered }) => delivered !== undefined && onDelivered(delivered));
    child.send({ ...task, n: N, bytes, addresses });
    const [{ address }] = await Promise.race([
      once(child, 'message'),
      once(child, 'exit').then(() => Promise.reject(new Error('a process has ended'))),
    ]);
    if (address !== undefined) addresses.push(address);
  };
  try {
    if (role === 'group') await start({ role: 'relay' });
    const keys = counts.map(generateKey);
    const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
    for (const [id, key] of keys.entries())
      await start({ role, members, key: key.save() }, (delivered) => {
        counts[id] = delivered;
        const count = Math.min(...counts) + AHEAD - sent;
        if (counts.includes(-1) || count <= 0) return;
        sent += count;
        children.at(-1).send({ count });
      });
    await waitUntil(children, 'messages are delivered', () => Math.min(...counts) > 0);
    await sleep(warmUpMs);
    const before = { count: Math.min(...counts), ms: performance.now() };
    await sleep(measureMs);
    return ((Math.min(...counts) - before.count) * 1_000) / (performance.now() - before.ms);
  } finally {
    await stopAll(children);
  }
}
