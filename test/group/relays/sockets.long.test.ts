// Lobbies and their groups with several real relays.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import * as groups from '../../../src/group.ts';
import * as lobbies from '../../../src/lobby.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { startHostileRelay } from '../../kit/hostile-relay.ts';

const CODE = { ...groups, ...lobbies };

function runNode(entry, code, flags = []) {
  const url = new URL(`../../../dist/${entry}.js`, import.meta.url);
  const args = [...flags, '--input-type=module', '-e', `import * as qc from '${url}'; ${code}`];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

async function relayProcess(options = {}) {
  const child = runNode(
    'relay',
    `console.log((await qc.startRelay(${JSON.stringify({ port: 0, ...options })})).url)`,
  );
  const { origin: url, port } = new URL(String(await once(child.stdout, 'data')));
  const kill = () => child.kill('SIGKILL') && once(child, 'exit');
  return { url, child, kill, again: () => relayProcess({ ...options, port: Number(port) }) };
}

/** It passes nothing, and notes the paths that are requested. */
async function silentRelay() {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  onTestFinished(() => {
    for (const socket of server.clients) socket.terminate();
    server.close();
  });
  const paths = [];
  server.on('connection', (socket, { url }) => paths.push(url) && socket.on('error', () => {}));
  return { url: `ws://127.0.0.1:${server.address().port}`, server, paths };
}

/** Seats one person for each of `networks`, and starts their group. */
async function table(networks, afterHost) {
  const storage = temporaryFolder();
  const invitation = await CODE.createInvitation({ storage, profile: '0' });
  const people = [];
  onTestFinished(() => Promise.all(people.map((one) => one.close())));
  async function enter(at) {
    const { code = CODE, ...network } = networks[at];
    await people[at]?.close();
    const own = { name: `player ${'abcd'[at]}`, profile: `${at}` };
    people[at] = {
      code,
      ...(await code.joinLobby({
        invitation,
        storage,
        unanimousUpTo: 3,
        confirm: () => true,
        group: { payloadBytes: 2 ** 20 },
        ...own,
        ...network,
      })),
    };
  }
  for (const at of networks.keys()) {
    await enter(at);
    if (at === 0) await afterHost?.();
  }
  await expect.poll(() => people[0].status().seats).toHaveLength(networks.length);
  await people[0].start();
  await Promise.all(people.map(({ group }) => group));
  let lots = 0;
  /** The first `count` people bid, and each must see all those bids. */
  async function auction(count = people.length) {
    lots += 1;
    const [topic, bidders] = [`lot ${lots}`, people.slice(0, count)];
    const question = {
      from: bidders.map(({ member }) => member),
      sealed: true,
      timeoutMs: 600_000,
      onChange: ({ answer }) => void answer?.(1),
    };
    const results = await Promise.all(
      bidders.map(async ({ code, group }) => code.ask(await group, topic, question)),
    );
    expect(results.map(({ answers }) => answers.size)).toEqual(bidders.map(() => count));
  }
  const statuses = () => Promise.all(people.map(async ({ group }) => (await group).status()));
  return { auction, reload: enter, statuses };
}

test.each([2, 4])('%i people play through a crash of each relay, a reload, and a frozen relay', async (n) => {
  const relays = [await relayProcess(), await relayProcess()];
  const { auction, reload, statuses } = await table(
    new Array(n).fill({ relays: relays.map(({ url }) => url) }),
  );
  const shows = (states) =>
    expect
      .poll(statuses)
      .toMatchObject(new Array(n).fill({ transports: states.map((connected) => ({ connected })) }));
  for (const at of [0, 1]) {
    await Promise.all([auction(), relays[at].kill()]);
    await reload(at);
    await auction();
    await shows([true, true].with(at, false));
    relays[at] = await relays[at].again();
    await shows([true, true]);
  }
  relays[0].child.kill('SIGSTOP');
  await auction();
  await Promise.all(relays.map(({ kill }) => kill()));
  await shows([false, false]);
  expect((await statuses())[0].reasons[0]).toMatch(/^the transport is not connected/);
});

test('every bid counts beside a relay that loses, alters, repeats and invents packets', async () => {
  const [bad, good] = [await startHostileRelay(), await relayProcess()];
  onTestFinished(() => bad.close());
  await (await table(new Array(4).fill({ relays: [bad.url, good.url] }))).auction();
  expect(bad.done.altered).toBeGreaterThan(0);
});

test('a relay cannot fill the room at the other', async () => {
  const [bad, good] = [await silentRelay(), await relayProcess()];
  async function fillRoom() {
    await expect.poll(() => bad.paths).not.toEqual([]);
    const sockets = Array.from({ length: 130 }, () => new WebSocket(good.url + bad.paths[0]));
    onTestFinished(() => void sockets.map((socket) => socket.terminate()));
    for (const socket of sockets)
      socket.on('error', () => {}).on('open', () => socket.send(Buffer.from('\x01\x04junk')));
    await Promise.race(sockets.map((socket) => new Promise((resolve) => socket.on('close', resolve))));
  }
  await (await table(new Array(2).fill({ relays: [bad.url, good.url] }), fillRoom)).auction();
});

test('people meet at the one relay that they share, however they list and reach it', async () => {
  const token = 'the-token-of-this-hour';
  const [gone, good] = [await silentRelay(), await relayProcess({ token })];
  const renew = (href) => `${href}?token=${token}`;
  const transport = (room) => CODE.webSocketTransport({ href: `${good.url}/Pool/${room}`, renew });
  const { auction } = await table([
    { relay: gone.url, relays: [renew(`${good.url}/Pool`)] },
    { relays: [`${renew(`${good.url}/Pool/`)}&v=2`, gone.url] },
    { relays: [{ name: `${new URL(good.url).host}/Pool`, transport }] },
  ]);
  await auction();
  for (const path of gone.paths) expect(path).toMatch(/^\/[0-9a-f]{32}(-lobby)?$/);
});

test('a relay that sends pings and reads nothing does not fill the memory of a member', async () => {
  const bad = await silentRelay();
  const member = runNode('group', `qc.webSocketTransport('${bad.url}').listen(() => {}, 'a')`, [
    '--max-old-space-size=64',
  ]);
  const [socket, { socket: raw }] = await once(bad.server, 'connection');
  socket.pause();
  const flood = (ping, count) => {
    raw.write(Buffer.alloc(ping.length * count, ping));
    socket.send(Buffer.of(1, 0));
  };
  // The pongs for the long ones fill the kernel's buffers. Each flood ends with the response to a probe.
  for (let count = 0; count < 100; count += 1) flood(Buffer.of(0x89, 125, ...Buffer.alloc(125)), 500);
  for (let count = 0; count < 50; count += 1) flood(Buffer.of(0x89, 0), 10_000);
  // `ws` ends a connection whose pongs pile up.
  const outcomes = [once(bad.server, 'connection').then(() => 'reconnects'), once(member, 'exit')];
  expect(await Promise.race(outcomes)).toBe('reconnects');
});
