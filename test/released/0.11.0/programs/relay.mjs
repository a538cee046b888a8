// Bundles at a relay, byte for byte, and the name and the type of each of its own metrics.
import { on, once } from 'node:events';
import { startRelay } from 'quorumcast/relay';
import { WebSocket } from '../data/released/tools.mjs';
import { hex } from '../data/views.mjs';
import { has, only, say } from './kit.mjs';

const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
const BUNDLE = '020007010362656e070800070104636c656f0900020100';

/** Claims a name, and waits for the response to a probe. */
async function connect(name) {
  const socket = new WebSocket(`${relay.url}/room`);
  const messages = on(socket, 'message');
  const client = { socket, send: (text) => socket.send(Buffer.from(text, 'hex')), next: async () => hex((await messages.next()).value[0]) };
  await once(socket, 'open');
  client.send(hex([1, name.length, ...Buffer.from(name)]));
  client.send('0100');
  await client.next();
  return client;
}

const [anna, ben, cleo] = await Promise.all(['anna', 'ben', 'cleo'].map(connect));
anna.send(`0100${hex('quorumcast/bundles/1')}`);
const grant = await anna.next();
say('the grant, before the length that the relay chooses', grant.slice(0, -4));
const before = relay.stats();
anna.send(BUNDLE);
say('each gets its envelope', await Promise.all([ben, cleo, anna].map(({ next }) => next())));
say('the messages and packets of that bundle', ['receivedMessages', 'receivedPackets'].map((name) => relay.stats()[name] - before[name]));
has('the counts', only(relay.stats(), 'receivedMessages receivedPackets'));
ben.send(BUNDLE);
say('a bundle without a grant', (await once(ben.socket, 'close'))[0]);

const metrics = await (await fetch(`${relay.url.replace('ws:', 'http:')}/metrics`)).text();
has('the metrics', [...metrics.matchAll(/^# TYPE (quorumcast\S+) (\S+)/gm)].map(([, name, type]) => `${name}:${type}`));
process.exit();
