// What the sink for PostgreSQL costs. Four durable members, each a process, order messages of 1 KiB with a sink and without one, in turn.
// Then one member's state is copied at two sizes. npm run bench -- sink [--quick] [--json]; it needs PostgreSQL's `initdb`.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import pg from 'pg';
import { makeClusterFolder } from '../../dist/cli/local/cluster-folder.js';
import { createNode, replicate, serveHttp } from '../../dist/index.js';
import { sinkToPostgres } from '../../dist/postgres.js';
import { startPostgres } from '../../test/kit/servers.mjs';
import { machine, machineLine } from '../kit/machine.mjs';
import { show, spread } from '../kit/numbers.mjs';

const QUICK = process.argv.includes('--quick');
const ROUNDS = QUICK ? 2 : 7;
const RUN_MS = QUICK ? 2_000 : 4_000;
/** The members are child processes, which inherit it. */
const token = process.env['SINK_TOKEN'] ?? crypto.randomUUID();
const CALLERS = 4_096;
const [FEW_KEYS, MANY_KEYS] = QUICK ? [5_000, 50_000] : [10_000, 1_000_000];
const CHANGED_KEYS = 1_000;

/** @param {string} figure @param {readonly number[]} values */
function print(figure, values) {
  const all = spread(values);
  console.log(
    process.argv.includes('--json') ? JSON.stringify({ figure, ...all }) : `${figure.padEnd(64)}${show(all)}`,
  );
}

/** @param {{ cluster: string, identity: string, dataDir: string }} options */
async function startMember(options) {
  const node = await createNode(options);
  await node.whenReady();
  return { node, url: `http://${(await serveHttp(node, { listen: '127.0.0.1:0', token })).address}` };
}

/** One process: broadcasts for as long as it is told, and answers with the length of the order. */
async function member() {
  const { node, url } = await startMember(JSON.parse(process.env['MEMBER'] ?? ''));
  process.on('disconnect', () => process.exit());
  process.on('message', async (ms) => {
    const end = performance.now() + Number(ms);
    // Equal bytes would let PostgreSQL compress what real payloads do not.
    const payload = crypto.getRandomValues(new Uint8Array(1_024));
    const caller = async () => {
      while (performance.now() < end) await node.broadcast(payload, { waitFor: 'ordered' });
    };
    await Promise.all(Array.from({ length: CALLERS }, caller));
    process.send?.(node.status().order?.ordered);
  });
  process.send?.(url);
}

/** @param {string} dir @param {pg.Pool} pool */
async function messages(dir, pool) {
  const { clusterFile, members } = await makeClusterFolder(dir, { members: 4, ordered: true });
  const children = members.map(({ keyFile, dataDir }) => {
    const MEMBER = JSON.stringify({ cluster: clusterFile, identity: keyFile, dataDir });
    return fork(fileURLToPath(import.meta.url), [], { env: { ...process.env, MEMBER, SINK_TOKEN: token } });
  });
  const answers = () => Promise.all(children.map(async (child) => (await once(child, 'message'))[0]));
  const [url] = await answers();
  let length = 0;
  /** Returns the messages a second, from the first broadcast until `done` resolves. @param {() => Promise<void>} [done] */
  const load = async (done) => {
    const [before, beganMs] = [length, performance.now()];
    for (const child of children) child.send(RUN_MS);
    length = Math.max(...(await answers()));
    await done?.();
    return ((length - before) * 1_000) / (performance.now() - beganMs);
  };
  const withSink = async () => {
    // The sink is to write this round's messages only.
    await pool.query('update quorumcast.position set index = $1, cursor = null', [length]);
    const ending = new AbortController();
    let written = 0;
    const onEvent = (/** @type {any} */ { index }) => {
      written = index ?? written;
    };
    const sink = sinkToPostgres(pool, { member: url, token, signal: ending.signal, onEvent });
    const rate = await load(async () => {
      while (written < length) await Promise.race([sink, pause(5)]);
    });
    ending.abort();
    await sink;
    return rate;
  };
  try {
    await sinkToPostgres(pool, { member: url, token, follow: false });
    await withSink();
    const rounds = [];
    for (let round = 0; round < ROUNDS; round += 1)
      rounds.push({ alone: await load(), rows: await withSink() });
    print(
      'ordered messages a second without the sink',
      rounds.map(({ alone }) => alone),
    );
    print(
      'rows a second into PostgreSQL',
      rounds.map(({ rows }) => rows),
    );
    print(
      'rows a second ÷ ordered messages a second without the sink',
      rounds.map(({ alone, rows }) => rows / alone),
    );
  } finally {
    await Promise.all(children.map((child) => child.kill('SIGKILL') && once(child, 'close')));
  }
}

/** @param {string} dir @param {pg.Pool} pool */
async function states(dir, pool) {
  const { clusterFile, members } = await makeClusterFolder(dir, { members: 1, ordered: true });
  const { keyFile = '', dataDir = '' } = members[0] ?? {};
  const { node, url } = await startMember({ cluster: clusterFile, identity: keyFile, dataDir });
  const took = [];
  for (const keys of [FEW_KEYS, MANY_KEYS]) {
    const name = `keys-${keys}`;
    const accounts = await replicate(node, {
      name,
      transact(tx, /** @type {any} */ { from, count, step, value }) {
        for (let i = 0; i < count; i += 1) tx.put(['balance', `account-${(from + i * step) % keys}`], value);
      },
    });
    const copy = async () => {
      const beganMs = performance.now();
      await sinkToPostgres(pool, { member: url, token, machines: [name], messages: false, follow: false });
      return performance.now() - beganMs;
    };
    for (let from = 0; from < keys; from += 5_000)
      await accounts.submit({ from, count: 5_000, step: 1, value: 0 });
    print(`keys a second in the first copy of ${keys} keys`, [(keys * 1_000) / (await copy())]);
    const rounds = [];
    for (let value = 1; value <= ROUNDS; value += 1) {
      await accounts.submit({ from: value, count: CHANGED_KEYS, step: 7_919, value });
      // A proof waits until the member has saved the change, which is not the sink's work.
      await accounts.prove(['balance']);
      rounds.push(await copy());
    }
    print(`ms to follow ${CHANGED_KEYS} changes among ${keys} keys`, rounds);
    took.push(spread(rounds).median);
  }
  print('that time, large state ÷ small', [(took[1] ?? 0) / (took[0] ?? 1)]);
  await node.close();
}

async function main() {
  if (!process.argv.includes('--json')) console.log(machineLine(machine()));
  process.on('SIGINT', () => process.exit(130));
  const server = await startPostgres({ durable: true });
  const dir = await mkdtemp(join(tmpdir(), 'quorumcast-sink-'));
  const pool = new pg.Pool({ connectionString: server.url() }).on('error', () => undefined);
  try {
    await messages(join(dir, 'messages'), pool);
    await pool.query('drop schema quorumcast cascade');
    await states(join(dir, 'states'), pool);
  } finally {
    await pool.end();
    await server.stop();
    await rm(dir, { recursive: true, force: true });
  }
}

await (process.env['MEMBER'] === undefined ? main() : member());
