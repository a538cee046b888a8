// Processes of both releases in a group without an end or an order, and in a full room at the relay of each release.
import { once } from 'node:events';
import * as later from 'quorumcast/group';
import { CHECKOUT, WebSocket } from '../data/released/tools.mjs';
import { NAMES, shown } from '../data/views.mjs';
import { bounded, closeAll, ends, say, take, until } from './kit.mjs';

const released = await import(new URL('dist/group.js', CHECKOUT));
const LIBRARIES = [released, later, released, later];
const ENDLESS = { ordered: false, keepMs: 3_600_000, quotaBytes: 2 ** 20, payloadBytes: 2 ** 20 };

export async function sayServices(label, { startRelay }) {
  const relay = await startRelay({ port: 0, limits: { joinMs: 300_000, connectionsPerRoom: 2 } });
  const url = `${relay.url}/room`;
  // Strangers have all seats, so only a proven key gets in.
  await Promise.all([0, 1].map(() => once(new WebSocket(url), 'open')));
  const keys = LIBRARIES.map((library) => library.generateKey());
  const members = Object.fromEntries(keys.map(({ publicKey }, i) => [NAMES[i], publicKey]));
  const join = (i) => LIBRARIES[i].joinGroup({ name: label, members, key: keys[i], ...ENDLESS, storage: `${label}/${NAMES[i]}`, transport: LIBRARIES[i].webSocketTransport(url) });
  const all = await Promise.all([0, 1, 2, 3].map(join));
  say(`${label}, the full room takes its members`, await until('all are connected', () => all.every((member) => member.status().peers.every(({ state }) => state === 'connected'))));

  // A member of each release is absent in turn, while one of the other sends.
  for (const [sender, absent] of [[0, 3], [1, 2]]) {
    await all[absent].close();
    await all[sender].broadcast(`report ${sender}`, { waitFor: 'delivered', ...bounded() });
    all[absent] = await join(absent);
    say(`${label}, ${NAMES[absent]} catches up`, (await take(all[absent].deliveries({ from: 'start', ...bounded() }), sender + 1)).map(shown).sort());
  }
  for (const i of [0, 1])
    await ends(`${label}, ${NAMES[i]} uses most of the quota`, () => all[i].broadcast(new Uint8Array(600_000).fill(i), { waitFor: 'delivered', ...bounded() }));
  const lengths = await Promise.all(all.map(async (member) => (await take(member.deliveries({ from: 'start', ...bounded() }), 4)).map(({ payload }) => payload.length).sort((a, b) => a - b).join()));
  say(`${label}, what all have delivered`, [...new Set(lengths)]);
  say(`${label}, nobody is accused`, all.flatMap((member) => member.evidence()).length);
  await closeAll(all);
}
