// Four members over WebSockets: p0 in your browser, p1 to p3 in this process. p3 lies.
//   node examples/websocket/main.mjs
// Outside a checkout of quorumcast, install the package `ws` first.
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Committee, createBroadcaster } from 'quorumcast/protocols';
import { WebSocket, WebSocketServer } from 'ws';
import { Links } from './links.js';
import { site } from './site.mjs';

const committee = new Committee(4, 1);
/** Each start of this program has links of its own, so the name can stay. */
const name = 'websocket example';
const hashOf = (secret) => createHash('sha256').update(secret).digest('hex');

/** By default `ws` accepts messages of 100 MiB, and queues a pong for each ping of a peer that never reads. */
const LIMITS = { maxPayload: 131_072, autoPong: false };

class LimitedSocket extends WebSocket {
  constructor(url, secret) {
    super(url, secret, LIMITS);
  }
}

/** Accepts the members with lower numbers. Returns, for each of them, the secret that identifies its calls. */
async function listen(self, links) {
  const secrets = committee.ids.slice(0, self).map(() => randomBytes(16).toString('hex'));
  // Comparing hashes keeps the time of a comparison from revealing a secret.
  const callerOf = ({ headers }) =>
    secrets.map(hashOf).indexOf(hashOf(headers['sec-websocket-protocol'] ?? ''));
  const server = new WebSocketServer({
    host: '127.0.0.1',
    port: 0,
    ...LIMITS,
    verifyClient: ({ req }) => callerOf(req) !== -1,
  });
  server.on('connection', (socket, request) => links.add(callerOf(request), socket));
  await once(server, 'listening');
  return { port: server.address().port, secrets };
}

function startCorrect(self, links) {
  const onDeliver = ({ sender, seq, payload }) =>
    console.log(`p${self} delivers p${sender}#${seq}: ${JSON.stringify(new TextDecoder().decode(payload))}`);
  const onGap = ({ sender, fromSeq, nextSeq }) =>
    console.log(`p${self} misses p${sender}#${fromSeq} to #${nextSeq - 1}`);
  links.onPacket = createBroadcaster({ name, committee, self, send: links.send, onDeliver, onGap }).receive;
}

/**
 * The liar runs the protocol twice, and answers p0's messages with both copies. One says no to p0, the other yes to p1 and p2. The
 * first hears only p0: the votes of the others would show it that it runs twice, and it would stop.
 */
function startLiar(self, links) {
  const start = (audience, onDeliver) => {
    const send = (to, bytes) => audience.includes(to) && links.send(to, bytes);
    return createBroadcaster({ name, committee, self, send, onDeliver, onGap() {}, onFault() {} });
  };
  const no = start([0], () => {});
  const yes = start([1, 2], ({ sender, seq }) => {
    if (sender !== 0) return;
    // This copy delivers nothing, so it can send only one window of messages.
    if (seq <= 64) no.broadcast('no');
    yes.broadcast('yes');
  });
  links.onPacket = (from, bytes) => {
    if (from === 0) no.receive(from, bytes);
    yes.receive(from, bytes);
  };
}

const servers = [];
for (const self of [3, 2, 1]) {
  const links = new Links();
  (self === 3 ? startLiar : startCorrect)(self, links);
  for (const { peer, port, secrets } of servers)
    links.dial(peer, { url: `ws://127.0.0.1:${port}`, secret: secrets[self] }, LimitedSocket);
  servers.unshift({ peer: self, ...(await listen(self, links)) });
}

await once(site.listen(0, '127.0.0.1'), 'listening');
const peers = servers.map(({ peer, port, secrets }) => `p${peer}=${port}-${secrets[0]}`);
console.log(`Open http://127.0.0.1:${site.address().port}/#${peers.join('&')}\nCtrl-C ends the example.`);
