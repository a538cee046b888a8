// Three members of etcd on this machine, and callers that put two keys in one transaction, over gRPC without TLS.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const MEMBERS = [0, 1, 2];
/** etcd takes at most 128 operations in a transaction. */
const FILLED = 125;
const START_TRIES = 100;

/** A field of Protocol Buffers with at most 127 bytes. */
const field = (number, bytes) => String.fromCharCode(8 * number + 2, bytes.length) + bytes;
/** TxnRequest.success { RequestOp.request_put { key, value } } */
const put = (account, value) => field(2, field(2, field(1, `account-${account}`) + field(2, value)));

function transact(session, puts) {
  const body = Buffer.from(`\0\0\0\0\0${puts}`, 'latin1');
  body.writeUInt32BE(puts.length, 1);
  const headers = { ':method': 'POST', ':path': '/etcdserverpb.KV/Txn', 'content-type': 'application/grpc' };
  return new Promise((resolve, reject) => {
    let status;
    const stream = session.request(headers).on('error', reject).resume();
    stream.on('trailers', (trailers) => {
      status = trailers['grpc-status'];
    });
    stream.on('close', () => (status === '0' ? resolve() : reject(new Error('etcd refused a transaction'))));
    stream.end(body);
  });
}

async function freeUrls(count) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const urls = servers.map((server) => `http://127.0.0.1:${server.address().port}`);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return urls;
}

async function readySession(url) {
  for (let tries = 1; ; tries += 1) {
    const session = connect(url).on('error', () => undefined);
    try {
      await transact(session, put(0, '1000'));
      return session;
    } catch (error) {
      session.destroy();
      if (tries === START_TRIES) throw error;
      await sleep(200);
    }
  }
}

/** Returns transfers a second. `program` is the path of etcd. */
export async function measureEtcd({ program, dir, accounts, callers, warmUpMs, runMs, signal }) {
  const urls = await freeUrls(2 * MEMBERS.length);
  const peerUrl = (i) => urls[MEMBERS.length + i];
  const servers = MEMBERS.map((i) => {
    const flags = {
      name: `e${i}`,
      'data-dir': join(dir, `e${i}`),
      'listen-client-urls': urls[i],
      'advertise-client-urls': urls[i],
      'listen-peer-urls': peerUrl(i),
      'initial-advertise-peer-urls': peerUrl(i),
      'initial-cluster': MEMBERS.map((j) => `e${j}=${peerUrl(j)}`).join(),
    };
    return spawn(
      program,
      Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
      { stdio: 'ignore' },
    );
  });
  const ended = servers.map((server) => once(server, 'close'));
  const sessions = [];
  try {
    for (const i of MEMBERS) sessions.push(await readySession(urls[i]));
    const together = (count, work) =>
      Promise.all(Array.from({ length: count }, (_, i) => work(sessions[i % sessions.length])));
    let next = 0;
    await together(16, async (session) => {
      while (next < accounts && !signal.aborted) {
        const length = Math.min(FILLED, accounts - next);
        await transact(session, Array.from({ length }, () => put(next++, '1000')).join(''));
      }
    });
    // One transaction must not put a key twice.
    const half = Math.floor(accounts / 2);
    const anyAccount = () => Math.floor(Math.random() * half);
    const run = async (ms) => {
      const beganMs = performance.now();
      let transfers = 0;
      await together(callers, async (session) => {
        for (; performance.now() - beganMs < ms && !signal.aborted; transfers += 1) {
          await transact(session, put(anyAccount(), '999') + put(half + anyAccount(), '1001'));
        }
      });
      signal.throwIfAborted();
      return (1_000 * transfers) / (performance.now() - beganMs);
    };
    await run(warmUpMs);
    return await run(runMs);
  } finally {
    for (const session of sessions) session.destroy();
    for (const server of servers) server.kill('SIGKILL');
    await Promise.all(ended);
  }
}
