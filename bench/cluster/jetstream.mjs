// The same messages over NATS JetStream: three servers agree on a stream, each writes and syncs every message before it is acknowledged, and
// subscribers read the stream. Without TLS; servers are trusted.
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../dist/cli/ports.js';
import { nowMs, serve, spent, steadily } from './calls.mjs';
import { Counting } from './counting.mjs';
import { goProgram, NATS_SERVER } from './go-program.mjs';

/** @import { FanoutCalls } from '../types.ts' */

const SERVERS = 3;
const STREAM = 'bench';
const START_MS = 60_000;
/** Published and not acknowledged yet: more do not make it faster. */
const WAITING_MAX = 1_024;
const WAITING_BYTES_MAX = 16_777_216;

const counting = new Counting();
/** The libraries have no types here. @type {any} */
let stream;

/** @param {string | undefined} modules @param {number} port */
async function connect(modules, port) {
  const load = createRequire(join(modules ?? '', 'package.json'));
  const connection = await load('@nats-io/transport-node').connect({
    servers: `127.0.0.1:${port}`,
    maxPingOut: 1_000,
  });
  const { jetstream, jetstreamManager } = load('@nats-io/jetstream');
  return {
    jetstream: jetstream(connection),
    manage: () => jetstreamManager(connection, { checkAPI: false }),
  };
}

/** Servers of our own; returns the port of one. */
async function startServers() {
  const program = goProgram(NATS_SERVER);
  if (program === undefined) throw new Error('nats-server cannot be built');
  const dir = mkdtempSync(join(tmpdir(), 'quorumcast-jetstream-'));
  const ports = await freePorts(2 * SERVERS);
  const routes = ports.slice(SERVERS).map((port) => `"nats://127.0.0.1:${port}"`);
  const servers = Array.from({ length: SERVERS }, (_, i) => {
    const home = join(dir, `s${i}`);
    mkdirSync(home);
    const config = join(home, 'server.conf');
    writeFileSync(
      config,
      `server_name: s${i}
listen: "127.0.0.1:${ports[i]}"
max_payload: 8388608
jetstream { store_dir: "${home}", sync_interval: always }
cluster { name: bench, listen: "127.0.0.1:${ports[SERVERS + i]}", routes: [${routes.join()}] }
`,
    );
    return spawn(program, ['-c', config], { stdio: 'ignore' });
  });
  process.on('exit', () => {
    for (const server of servers) server.kill('SIGKILL');
    rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  });
  return ports[0] ?? 0;
}

/** Until the servers have found each other. @template Value @param {() => Promise<Value>} call */
async function patiently(call) {
  for (const until = nowMs() + START_MS; ; ) {
    try {
      return await call();
    } catch (error) {
      if (nowMs() > until) throw error;
      await pause(200);
    }
  }
}

/** @type {import('./calls.mjs').Answers<FanoutCalls>} */
const answers = {
  async listen({ modules }) {
    const port = await startServers();
    const { jetstream, manage } = await patiently(() => connect(modules, port));
    await patiently(async () =>
      (await manage()).streams.add({
        name: STREAM,
        subjects: [STREAM],
        storage: 'file',
        num_replicas: SERVERS,
        max_bytes: 2_147_483_648,
      }),
    );
    stream = jetstream;
    return port;
  },

  async dial({ port, modules }) {
    const { jetstream, manage } = await connect(modules, port);
    const { name } = await patiently(async () =>
      (await manage()).consumers.add(STREAM, {
        ack_policy: 'none',
        deliver_policy: 'new',
        mem_storage: true,
      }),
    );
    const consumer = await jetstream.consumers.get(STREAM, name);
    await consumer.consume({ max_messages: 4_096, callback: () => counting.got() });
  },

  async load({ size, durationMs, bytesMax }) {
    const bytes = new Uint8Array(size);
    const startedMs = nowMs();
    let count = 0;
    const publish = async () => {
      while (nowMs() - startedMs < durationMs && count * size < bytesMax) {
        count += 1;
        await stream.publish(STREAM, bytes, { timeout: START_MS });
      }
    };
    const waiting = Math.max(2, Math.min(WAITING_MAX, Math.floor(WAITING_BYTES_MAX / size)));
    await Promise.all(Array.from({ length: waiting }, publish));
    return { startedMs, count, lastSeq: count };
  },

  async pace(pace) {
    const bytes = new Uint8Array(pace.size);
    const begun = await steadily(pace, () => void stream.publish(STREAM, bytes, { timeout: START_MS }));
    return { begun, lastSeq: pace.count };
  },

  expect: ({ arrivals }) => counting.begin(arrivals),
  reached: (count) => counting.reached(count),
  arrivals: (count) => counting.arrivals(count),
  spent,
  stop: () => undefined,
};
serve(answers);
