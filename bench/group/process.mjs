// A process of `processes.mjs`: a relay or a trusted server, or one of the members.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

const REPORT_MS = 5;

process.on('disconnect', () => process.exit());
const [task] = await once(process, 'message');
let [sent, delivered] = [0, 0];
let isReportDue = false;

/** Reports the exact count: after each single move, and under load at most every `REPORT_MS`. */
function onMessage() {
  delivered += 1;
  if (task.isSingle) report();
  else if (!isReportDue) {
    isReportDue = true;
    setTimeout(report, REPORT_MS);
  }
}

function report() {
  isReportDue = false;
  process.send({ delivered });
}

async function startMember(reader) {
  const { joinGroup, loadKey, webSocketTransport } = await import('quorumcast/group');
  const transport = webSocketTransport(task.addresses[0]);
  const limits = { storage: 'memory', quotaBytes: Number.POSITIVE_INFINITY, payloadBytes: 2 ** 20 };
  const group = await joinGroup({
    name: 'bench',
    members: task.members,
    key: loadKey(task.key),
    transport,
    ...limits,
  });
  void (async () => {
    for await (const _ of group[reader]()) onMessage();
  })();
  return {
    send: group.broadcast,
    peers: () => group.status().peers.filter(({ state }) => state === 'connected').length,
  };
}

async function startGossip(isSigned) {
  const { startPeer } = await import('./gossipsub/member.mjs');
  return startPeer(task.addresses, onMessage, isSigned);
}

/** The members of each system, and the servers that two of them need. */
const ROLES = {
  group: () => startMember('deliveries'),
  'group, ordered': () => startMember('ordered'),
  'gossipsub, signed': () => startGossip(true),
  'gossipsub, unsigned': () => startGossip(false),
  async 'trusted server'() {
    const { WebSocket } = await import('ws');
    const socket = new WebSocket(task.addresses[0]).on('message', onMessage);
    await once(socket, 'open');
    return { send: (bytes) => socket.send(bytes), peers: () => task.n - 1 };
  },
  async relay() {
    const { startRelay } = await import('../../examples/relay/relay.mjs');
    const { url } = await startRelay({ limits: { bytesPerSecond: 2 ** 30 } });
    return { address: `${url}/bench` };
  },
  /** Passes each message to every client, its sender included, which gives a total order. */
  async server() {
    const { WebSocketServer } = await import('ws');
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    server.on('connection', (socket) =>
      socket.on('message', (bytes) => {
        for (const client of server.clients) client.send(bytes);
      }),
    );
    await once(server, 'listening');
    return { address: `ws://127.0.0.1:${server.address().port}/` };
  },
};

const member = await ROLES[task.role]();
process.send({ address: member.address });
if (member.send !== undefined) {
  while (member.peers() < task.n - 1) await sleep(20);
  process.on('message', ({ count, bytes }) => {
    for (const end = sent + count; sent < end; sent += 1) {
      // Without signatures, gossipsub takes equal messages for one.
      const message = Buffer.alloc(bytes);
      message.writeUInt32BE(sent);
      void member.send(message);
    }
  });
  process.send({ delivered });
}
