// One process of `main.mjs`. It publishes 200 bytes under a key when it is told to, and reads everything.
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { tcpTransport } from '../../examples/services/tcp-transport.mjs';

const HOST = '127.0.0.1';
const REPORT_BYTES = 200;
const { folder, system, id, ports } = JSON.parse(process.argv[2]);
const nowMs = () => Number(process.hrtime.bigint()) / 1e6;

async function openGroup(onMessage) {
  const { joinGroup, loadKey } = await import('../../dist/group.js');
  const read = (name) => readFileSync(`${folder}/${name}`, 'utf8');
  const addressOf = (name) => ({ host: HOST, port: ports[name] });
  const group = await joinGroup({
    name: 'reports',
    members: JSON.parse(read('members')),
    key: loadKey(read(`${id}.key`)),
    transport: tcpTransport({ own: addressOf(id), addressOf }),
    storage: folder,
    payloadBytes: 3_000,
    ordered: system === 'ordered',
    keepMs: 7_200_000,
    quotaBytes: 2 ** 32,
  });
  void (async () => {
    for await (const { payload } of group.deliveries()) onMessage(payload);
  })();
  while (group.status().state !== 'ready') await sleep(100);
  return (payload, idempotencyKey) => group.broadcast(payload, { idempotencyKey });
}

/** The servers need some seconds to find each other. */
async function retried(call) {
  for (let tries = 0; ; tries += 1, await sleep(500))
    try {
      return await call();
    } catch (error) {
      if (tries > 120) throw error;
    }
}

async function openStream(onMessage) {
  const { jetstream, jetstreamManager } = await import('@nats-io/jetstream');
  const { connect } = await import('@nats-io/transport-node');
  const connection = await retried(() =>
    connect({ servers: `${HOST}:${ports[id % 3]}`, ignoreClusterUpdates: true }),
  );
  const manager = await retried(() => jetstreamManager(connection));
  await retried(() => manager.streams.add({ name: 'R', subjects: ['r'], storage: 'file', num_replicas: 3 }));
  const consumer = {
    durable_name: `c${id}`,
    ack_policy: 'none',
    num_replicas: 1,
    mem_storage: true,
    deliver_subject: `to.${id}`,
  };
  await retried(() => manager.consumers.add('R', consumer));
  const stream = jetstream(connection, { timeout: 60_000 });
  await (await stream.consumers.getPushConsumer('R', `c${id}`)).consume({
    callback: ({ data }) => onMessage(data),
  });
  return (payload, msgID) => stream.publish('r', payload, { msgID });
}

let [sent, read] = [0, 0];
/** By number, what waits until this service has read an own report. */
const waits = new Map();
const publish = await (system === 'jetstream' ? openStream : openGroup)((bytes) => {
  read += 1;
  if (bytes[0] === id) waits.get(new DataView(bytes.buffer, bytes.byteOffset).getUint32(4))?.();
});

async function send() {
  sent += 1;
  const [payload, number] = [Buffer.alloc(REPORT_BYTES, id), sent];
  payload.writeUInt32BE(number, 4);
  await Promise.all([
    new Promise((resolve) => waits.set(number, resolve)),
    publish(payload, `${id} ${number}`),
  ]);
  waits.delete(number);
}

const COMMANDS = {
  async flood({ inFlight, ms }) {
    const endMs = nowMs() + ms;
    const loop = async () => {
      while (nowMs() < endMs) await send();
    };
    await Promise.all(Array.from({ length: inFlight }, loop));
  },
  /** The n services take turns, so that all together send `rate` a second. */
  async pace({ rate, n, ms }) {
    const calls = [];
    for (let at = id; at < (rate * ms) / 1_000; at += n) calls.push(sleep((at * 1_000) / rate).then(send));
    await Promise.all(calls);
  },
  async readAll({ total }) {
    while (read < total) await sleep(20);
    if (read > total) throw new Error('a report was read twice');
  },
};

process.on('disconnect', () => process.exit());
process.on('message', async ({ command, ...options }) => {
  await COMMANDS[command](options);
  process.send(sent);
});
process.send(sent);
