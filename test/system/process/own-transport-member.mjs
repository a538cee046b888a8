// A member that greets the others twice, and reports what it delivers: with a broadcaster whose packets its parent passes on, and in a
// group at a relay.
import { joinGroup, loadKey, webSocketTransport } from 'quorumcast/group';
import { Committee, createBroadcaster } from 'quorumcast/protocols';

const { self, members, key, url } = JSON.parse(process.argv[2]);
process.on('disconnect', () => process.exit());

const broadcaster = createBroadcaster({
  name: 'greetings',
  committee: new Committee(4, 1),
  self,
  send: (to, bytes) => process.send({ to, bytes }),
  onDeliver: ({ sender, payload }) => process.send({ delivered: `p${sender}: ${Buffer.from(payload)}` }),
  onGap: console.warn,
});
process.on('message', ({ from, bytes }) => broadcaster.receive(from, bytes));
broadcaster.broadcast(`hello from ${self}`);

const group = await joinGroup({
  name: 'greetings',
  members,
  key: loadKey(key),
  transport: webSocketTransport(url),
  storage: 'memory',
  quotaBytes: Number.POSITIVE_INFINITY,
  payloadBytes: 2 ** 20,
});
await group.broadcast(`hello from ${self}`);
for await (const { senderName, text } of group.ordered())
  process.send({ ordered: `${senderName}: ${text()}` });
