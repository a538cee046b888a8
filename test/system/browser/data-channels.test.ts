import { once } from 'node:events';
import { createServer } from 'node:http';
import { buildSync } from 'esbuild-wasm';
import { expect, onTestFinished, test } from 'vitest';
import { recipeOf } from '../../kit/recipes.ts';
import { ROOT } from '../../kit/tree.ts';
import { useBrowser } from './harness.ts';

const open = useBrowser([
  '--allow-loopback-in-peer-connection',
  '--disable-features=WebRtcHideLocalIpsWithMdns',
]);

/** Four members in one page, which is also their signalling. It passes on only candidates on loopback. */
const PROGRAM = `
import { generateKey, joinGroup } from 'quorumcast/group';
${recipeOf('dataChannelTransport')}
const names = ['anna', 'ben', 'cleo', 'dan'];
const keys = names.map(() => generateKey());
const members = Object.fromEntries(names.map((name, i) => [name, keys[i].publicKey]));
const transports = names.map(() => dataChannelTransport());
const connections = [];

async function connect(i, j) {
  const [a, b] = [new RTCPeerConnection(), new RTCPeerConnection()];
  connections.push(a, b);
  transports[i].add(names[j], a);
  transports[j].add(names[i], b);
  const candidates = [a, b].map((end) => new Promise((resolve) => {
    end.onicecandidate = ({ candidate }) => candidate?.address === '127.0.0.1' && candidate.protocol === 'udp' && resolve(candidate);
  }));
  for (const [from, to, create] of [[a, b, 'createOffer'], [b, a, 'createAnswer']]) {
    const description = await from[create]();
    await from.setLocalDescription(description);
    await to.setRemoteDescription(description);
  }
  await Promise.all([a.addIceCandidate(await candidates[1]), b.addIceCandidate(await candidates[0])]);
}
const connectAll = () => Promise.all(names.flatMap((_, i) => names.slice(0, i).map((_, j) => connect(i, j))));

globalThis.run = async () => {
  const groups = await Promise.all(keys.map((key, i) => joinGroup({ name: 'lunch', members, key, transport: transports[i], storage: 'memory', quotaBytes: 2 ** 24, payloadBytes: 2 ** 20 })));
  await connectAll();
  await Promise.all(groups.map((group) => group.broadcast(group.name.repeat(10_000), { waitFor: 'ordered' })));
  for (const connection of connections.splice(0)) connection.close();
  await groups[0].broadcast('again');
  while (!groups[0].status().reasons[0]?.endsWith('a new connection to ben, cleo, dan')) await new Promise((resolve) => setTimeout(resolve, 20));
  await connectAll();
  return Promise.all(groups.map(async (group) => {
    const order = [];
    for await (const { senderName, payload } of group.ordered()) if (order.push(senderName + ' ' + payload.length) === 5) return order;
  }));
};`;

test('the recipe for data channels carries a group, also after all connections are replaced', async () => {
  const { outputFiles } = buildSync({
    stdin: { contents: PROGRAM, resolveDir: ROOT },
    bundle: true,
    format: 'esm',
    write: false,
  });
  const server = createServer(({ url }, response) => {
    response.setHeader('Content-Type', url === '/page.js' ? 'text/javascript' : 'text/html');
    response.end(
      url === '/page.js' ? outputFiles[0].contents : '<script type="module" src="page.js"></script>',
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  // Without this permission Chromium offers only the address of its default route.
  const { page, complaints } = await open(`http://127.0.0.1:${server.address().port}/`, {
    permissions: ['microphone'],
  });

  const orders = await page.evaluate('run()');
  expect(orders[0].toSorted()).toEqual(['anna 40000', 'anna 5', 'ben 30000', 'cleo 40000', 'dan 30000']);
  expect(orders).toEqual([orders[0], orders[0], orders[0], orders[0]]);
  expect(complaints).toEqual([]);
});
