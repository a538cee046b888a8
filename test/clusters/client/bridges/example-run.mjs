// What both examples of sinks have to withstand.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import {
  createNode,
  generateIdentity,
  initCluster,
  makeCard,
  serveHttp,
  signCluster,
} from '../../../../dist/index.js';

export const EXAMPLES = fileURLToPath(new URL('../../../../examples/sinks/', import.meta.url));
const PATIENCE_MS = 120_000;

/** A cluster of one member, in memory. */
async function member() {
  const identity = generateIdentity('p0');
  const cluster = signCluster(
    initCluster([makeCard(identity, ['127.0.0.1:9'])], { name: 'test', ordered: true }),
    identity,
  );
  const node = await createNode({ cluster, identity, listen: '127.0.0.1:0', dataDir: false });
  const { address, token } = await serveHttp(node, { listen: '127.0.0.1:0' });
  return { node, url: `http://${address}`, token };
}

/**
 * Kills the example while it writes, starts a rival, and then names another cluster.
 * @param {{ example: string, server: string, read: () => Promise<Buffer[]>, afterKill?: () => Promise<void> }} target `read` returns all that the target has.
 */
export async function tryExample({ example, server, read, afterKill }) {
  const [ours, stranger] = [await member(), await member()];
  const sinks = [];
  const start = ({ url, token }) => {
    const env = { ...process.env, QUORUMCAST_TOKEN: token };
    const child = spawn(process.execPath, [example, url, server], {
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const sink = { child, stderr: '', closed: once(child, 'close') };
    child.stderr.on('data', (chunk) => {
      sink.stderr += chunk;
    });
    sinks.push(sink);
    return sink;
  };
  const killAll = () => Promise.all(sinks.map(({ child, closed }) => child.kill('SIGKILL') && closed));
  const sent = [];
  const send = async () => {
    const more = [
      Buffer.of(0, 0xc3, 0x28),
      Buffer.alloc(0),
      ...Array.from({ length: 100 }, (_, i) => Buffer.from(`${sent.length + i}`)),
    ];
    sent.push(...more);
    await ours.node.broadcastMany(more, { waitFor: 'ordered' });
  };
  const reach = async (count) => {
    for (const end = performance.now() + PATIENCE_MS; (await read()).length < count; await pause(10))
      assert.ok(
        performance.now() < end && sinks.some(({ child }) => (child.exitCode ?? child.signalCode) === null),
        `it has not written ${count}: ${sinks.map(({ stderr }) => stderr)}`,
      );
  };
  try {
    await send();
    start(ours);
    await reach(1);
    await send();
    await killAll();
    await afterKill?.();
    start(ours);
    await reach(sent.length);
    start(ours);
    await send();
    await send();
    await reach(sent.length);
    await killAll();
    await stranger.node.broadcastMany([...sent, 'more'], { waitFor: 'ordered' });
    const misled = start(stranger);
    await misled.closed;
    assert.match(misled.stderr, /the copy is of another order/);
    assert.deepEqual(await read(), sent);
    return sent.length;
  } finally {
    await killAll();
    await Promise.all([ours.node.close(), stranger.node.close()]);
  }
}
