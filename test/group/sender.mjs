// A member that broadcasts, and reports each accepted message to its parent.
import { joinGroup, loadKey, webSocketTransport } from 'quorumcast/group';

const { members, key, url, storage, life } = JSON.parse(process.argv[2]);
process.on('disconnect', () => process.exit());
const group = await joinGroup({
  name: 'kill',
  members,
  key: loadKey(key),
  transport: webSocketTransport(url),
  storage,
  quotaBytes: Number.POSITIVE_INFINITY,
  payloadBytes: 2 ** 20,
});
await group.whenReady();
for (let count = 1; count <= 1_000; count += 1) {
  await group.broadcast(`${life} ${count}`);
  process.send(`${life} ${count}`);
}
