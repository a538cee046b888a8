// A process of `processes.mjs`: the relay, a member of a group, or a peer of gossipsub.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

/** A member reports its deliveries in steps of this many. */
const STEP = 100;

process.on('disconnect', () => process.exit());
const [task] = await once(process, 'message');
let delivered = 0;
const onMessage = () => {
  delivered += 1;
  if (delivered % STEP === 0) process.send({ delivered });
};

async function startMember() {
  const { joinGroup, loadKey, webSocketTransport } = await import('quorumcast/group');
  const transport = webSocketTransport(task.addresses[0]);
  const group = await joinGroup({ name: 'bench', members: task.members, key: loadKey(task.key), transport });
  void (async () => {
    for await (const _ of group.deliveries()) onMessage();
  })();
  return {
    send: group.broadcast,
    peers: () => group.status().peers.filter(({ state }) => state === 'connected').length,
  };
}

if (task.role === 'relay') {
  const { startRelay } = await import('../../examples/relay/relay.mjs');
  const { url } = await startRelay({ limits: { bytesPerSecond: 2 ** 30 } });
  process.send({ address: `${url}/bench` });
} else {
  const { startPeer } = task.role === 'gossipsub' ? await import('./gossipsub/member.mjs') : {};
  const member = await (startPeer?.(task.addresses, onMessage) ?? startMember());
  process.send({ address: member.address });
  while (member.peers() < task.n - 1) await sleep(20);
  process.on('message', ({ count }) => {
    for (let sent = 0; sent < count; sent += 1) void member.send(new Uint8Array(task.bytes));
  });
  process.send({ delivered });
}
