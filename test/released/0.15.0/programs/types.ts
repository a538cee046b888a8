// The new options and calls, as a program uses them. Compiled, never run.
import { createNode } from 'quorumcast';
import { type Group, generateKey, joinGroup, webSocketTransport } from 'quorumcast/group';
import type { Lobby } from 'quorumcast/lobby';
import { Committee, createBroadcaster } from 'quorumcast/protocols';
import { mountTable } from 'quorumcast/screens';

export async function serve(members: Record<string, string>): Promise<string | undefined> {
  const inner = webSocketTransport('wss://relay.example/reports');
  const group = await joinGroup({
    name: 'reports',
    members,
    key: generateKey(),
    transport: { send: inner.send, listen: (onPacket, self, cardFor) => inner.listen(onPacket, self, cardFor) },
    storage: 'data',
    payloadBytes: 3_000,
    ordered: false,
    keepMs: 7_200_000,
    quotaBytes: 2 ** 26,
  });
  for await (const message of group.deliveries({ consumer: 'books' })) await message.ack({ cumulative: true });
  const { flood } = group.status();
  return flood?.behind.concat(flood.senders).join();
}

export const seedOf = (group: Group): Promise<string> => group.secret('seed');
export const leave = async (lobby: Lobby): Promise<void> => void (lobby.status().isRoomFull && (await lobby.leave({ force: true })));
export const openNode = () => createNode({ cluster: 'cluster.json', identity: 'anna.key', dataDir: 'data', keepMs: 7_200_000, quotaBytes: 2 ** 26 });
export const mount = (element: HTMLElement) => mountTable(element, { version: '1', carryLabel: 'Chips', play: async () => ({}), onChange() {} });

const committee = new Committee(4, 1);
export const broadcaster = createBroadcaster({
  name: 'ceremony 7',
  committee,
  self: committee.member(0),
  keepBytes: 2 ** 24,
  send() {},
  onDeliver() {},
  onGap() {},
  onLinkError: ({ peer, cause }) => console.warn(peer, cause),
});
