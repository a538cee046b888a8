import { once } from 'node:events';
import { type AddressInfo, connect as connectPlain } from 'node:net';
import { connect, createServer } from 'node:tls';
import { describe, expect, test } from 'vitest';
import { FRAME_KIND, WIRE_VERSION_MAX, WIRE_VERSION_MIN } from '../../../../src/base/codec/frame.ts';
import type { Hello, RejectReason } from '../../../../src/base/codec/handshake.ts';
import { generateIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import type { LinksOptions } from '../../../../src/clusters/host/transport/options.ts';
import {
  helloOf,
  identityOf,
  type ListeningNode,
  makeWorld,
  openStation,
  RawPeer,
  rawFrame,
  until,
  upCount,
  type World,
} from './harness.ts';

/** The station under test has the highest number: everybody dials it. */
const SERVER = 3;

async function openServer(
  overrides: Partial<LinksOptions> = {},
): Promise<{ world: World; server: ListeningNode }> {
  const world = makeWorld();
  return { world, server: await openStation(world, SERVER, overrides) };
}

async function expectRefused(server: ListeningNode, visitor: RawPeer, reason: RejectReason): Promise<void> {
  await until(() => visitor.closed);
  expect(visitor.heard).toMatchObject([{ kind: 'reject', reason }]);
  expect(server.refusals).toMatchObject([{ direction: 'inbound', reason, byPeer: false }]);
  expect([...server.links.refusals]).toEqual([[reason, 1]]);
  expect(server.up).toEqual([]);
}

describe('refused before the handshake', () => {
  test('a client without a certificate', async () => {
    const { server } = await openServer();
    const visitor = await RawPeer.knock(server, undefined);
    await expectRefused(server, visitor, 'no-certificate');
  });

  test("a stranger's key, even with a member's name and hello", async () => {
    const { world, server } = await openServer();
    const visitor = await RawPeer.knock(server, generateIdentity('acme'));
    visitor.say(helloOf(world, 0));
    await expectRefused(server, visitor, 'not-a-member');
  });

  test("this member's own key in another process", async () => {
    const { world, server } = await openServer();
    const visitor = await RawPeer.knock(server, identityOf(world, SERVER));
    await expectRefused(server, visitor, 'own-identity');
  });

  test('a member with a higher number, which must not dial', async () => {
    const world = makeWorld();
    const server = await openStation(world, 2, { addressOverrides: new Map([['umbrella', []]]) });
    const visitor = await RawPeer.knock(server, identityOf(world, 3));
    await expectRefused(server, visitor, 'wrong-direction');
  });

  test('TLS 1.2', async () => {
    const { world, server } = await openServer();
    const { port } = server.links.address;
    const socket = connect({
      ...identityOf(world, 0).tlsCredentials(),
      host: '127.0.0.1',
      port,
      rejectUnauthorized: false,
      ALPNProtocols: ['quorumcast/1'],
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.2',
    });
    const [error] = (await once(socket, 'error')) as [Error];
    expect(error.message).toMatch(/protocol version/i);
    await until(() => server.refusals.length === 1);
    expect(server.refusals).toMatchObject([{ reason: 'tls-version' }]);
  });

  test('another protocol over TLS', async () => {
    const { world, server } = await openServer();
    await expect(
      RawPeer.knock(server, identityOf(world, 0), { ALPNProtocols: ['http/1.1'] }),
    ).rejects.toThrow(/application protocol/i);
    await until(() => server.refusals.length === 1);
    expect(server.refusals).toMatchObject([{ reason: 'tls-failed' }]);
    const silent = await RawPeer.knock(server, identityOf(world, 0), { ALPNProtocols: [] });
    await until(() => silent.closed);
    expect(silent.heard).toMatchObject([{ kind: 'reject', reason: 'wrong-version' }]);
  });

  test('no TLS at all', async () => {
    const { server } = await openServer();
    const socket = connectPlain({ host: '127.0.0.1', port: server.links.address.port });
    socket.on('error', () => undefined);
    socket.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
    await once(socket, 'close');
    await until(() => server.refusals.length === 1);
    expect(server.refusals).toMatchObject([{ reason: 'tls-failed' }]);
  });

  test('a session is never resumed', async () => {
    const { world, server } = await openServer();
    const first = await RawPeer.knock(server, identityOf(world, 0));
    let session: Buffer | undefined;
    first.socket.on('session', (ticket) => {
      session = ticket;
    });
    await first.enter(helloOf(world, 0));
    await until(() => server.up.length === 1);
    session ??= first.socket.getSession();
    if (session === undefined) throw new Error('this test needs a session to come back with');
    const second = await RawPeer.knock(server, identityOf(world, 0), { session });
    expect(second.socket.isSessionReused()).toBe(false);
    // A stranger cannot ride on it either.
    const thief = await RawPeer.knock(server, undefined, { session });
    expect(thief.socket.isSessionReused()).toBe(false);
    await until(() => thief.closed);
    expect(thief.heard).toMatchObject([{ kind: 'reject', reason: 'no-certificate' }]);
  });
});

describe('refused by the hello', () => {
  const otherWorld = makeWorld({ name: 'other' });
  const cases: readonly [string, RejectReason, (world: World) => Partial<Hello>][] = [
    ["another member's", 'wrong-member', () => ({ member: 1 })],
    ['one of nobody', 'wrong-member', () => ({ member: 4 })],
    ["another cluster's", 'wrong-cluster', () => ({ clusterDigest: otherWorld.cluster.digest })],
    ["another epoch's", 'wrong-epoch', () => ({ epoch: 2 })],
    [
      "another epoch's, in which the member has another number",
      'wrong-epoch',
      () => ({ epoch: 2, member: 1 }),
    ],
  ];
  test.each(cases)('%s: %s', async (_, reason, changes) => {
    const { world, server } = await openServer();
    const visitor = await RawPeer.knock(server, identityOf(world, 0));
    visitor.say(helloOf(world, 0, changes(world)));
    await expectRefused(server, visitor, reason);
    expect(server.refusals[0]?.peer).toBe(0);
  });

  test.each([
    [
      'that of 0.1.0',
      { versionMax: 3 },
      /^(\S+) speaks wire version 3, and \S+ needs 16: upgrade quorumcast at \1$/,
    ],
    [
      'that of 0.13.0',
      { versionMax: 13 },
      /^(\S+) speaks wire version 13, and \S+ needs 16: upgrade quorumcast at \1$/,
    ],
    [
      'a later one only',
      { versionMin: 99, versionMax: 99 },
      /^(\S+) speaks .* needs 99: upgrade quorumcast at \1$/,
    ],
  ])('a peer whose wire version is %s hears who must upgrade', async (_, versions, detail) => {
    const { world, server } = await openServer();
    const visitor = await RawPeer.knock(server, identityOf(world, 0));
    visitor.say(helloOf(world, 0, versions));
    await expectRefused(server, visitor, 'wrong-version');
    expect([visitor.heard[0].detail, server.up]).toEqual([expect.stringMatching(detail), []]);
  });

  test.each([
    [16, 16],
    [WIRE_VERSION_MAX, WIRE_VERSION_MAX],
    [WIRE_VERSION_MAX + 1, WIRE_VERSION_MAX],
  ])(
    'a peer that supports versions up to %i is accepted, and version %i is used',
    async (versionMax, spoken) => {
      const { world, server } = await openServer();
      const visitor = await RawPeer.knock(server, identityOf(world, 0));
      await visitor.enter(helloOf(world, 0, { versionMax }));
      await until(() => server.up.length === 1);
      expect(server.wireVersions).toEqual([spoken]);
      expect(visitor.heard[0]).toMatchObject({ versionMin: WIRE_VERSION_MIN, versionMax: WIRE_VERSION_MAX });
    },
  );

  test.each(['state-lost', 'state-rolled-back'] as const)('a member that is %s', async (verdict) => {
    const asked: unknown[] = [];
    const { world, server } = await openServer({
      admit: (peer, logId, position) => {
        asked.push([peer, logId[0], position]);
        return verdict;
      },
    });
    const visitor = await RawPeer.knock(server, identityOf(world, 0));
    visitor.say(helloOf(world, 0, { position: 41 }));
    await expectRefused(server, visitor, verdict);
    expect(asked).toEqual([[0, 1, 41]]);
  });

  test('a ping with an earlier log position than known ends the link', async () => {
    const { world, server } = await openServer({
      admit: (_peer, _logId, position) => (position < 7 ? 'state-rolled-back' : 'ok'),
    });
    const visitor = await RawPeer.knock(server, identityOf(world, 0));
    await visitor.enter(helloOf(world, 0));
    await until(() => server.up.length === 1);
    visitor.say({ kind: 'ping', nonce: 1, position: 6 });
    await until(() => server.down.length === 1);
    expect(server.down).toMatchObject([{ peer: 0, reason: 'state-rolled-back' }]);
    await until(() => visitor.closed);
    expect(visitor.heard.at(-1)).toMatchObject({ kind: 'reject', reason: 'state-rolled-back' });
  });

  test('bytes that are no hello', async () => {
    const { world, server } = await openServer();
    const visitor = await RawPeer.knock(server, identityOf(world, 0));
    visitor.write(rawFrame(FRAME_KIND.hello, new Uint8Array(66)));
    await expectRefused(server, visitor, 'bad-hello');
  });
});

describe('what a refused peer learns', () => {
  test('both sides learn both short digests if their clusters differ', async () => {
    const world = makeWorld({ members: 2 });
    const other = makeWorld({ of: world, name: 'other' });
    const server = await openStation(world, 1);
    const client = await openStation({ ...other, addresses: world.addresses }, 0);
    await until(() => client.refusals.length > 0 && server.refusals.length > 0);
    const [told] = client.refusals;
    expect(told).toMatchObject({ direction: 'outbound', peer: 1, reason: 'wrong-cluster', byPeer: true });
    expect(told?.detail).toContain(world.cluster.shortDigest);
    expect(told?.detail).toContain(other.cluster.shortDigest);
    expect(client.links.peers()[0]?.lastFailure).toMatchObject({ reason: 'wrong-cluster', byPeer: true });
    expect(upCount(client.links) + upCount(server.links)).toBe(0);
  });

  test.each([
    ['not-a-member', (_: World) => generateIdentity('globex')],
    ['wrong-member', (world: World) => identityOf(world, 2)],
    ['own-identity', (world: World) => identityOf(world, 0)],
  ] as const)('if %s answers at the address, nothing is sent to it', async (reason, impostorOf) => {
    const world = makeWorld({ members: 3 });
    let heard = 0;
    const impostor = createServer(
      {
        ...impostorOf(world).tlsCredentials(),
        requestCert: true,
        rejectUnauthorized: false,
        ALPNProtocols: ['quorumcast/1'],
      },
      (socket) => socket.on('data', (chunk) => (heard += chunk.length)).on('error', () => undefined),
    );
    impostor.listen(0, '127.0.0.1');
    await once(impostor, 'listening');
    const { port } = impostor.address() as AddressInfo;
    const client = await openStation(world, 0, {
      addressOverrides: new Map([
        ['globex', [`127.0.0.1:${port}`]],
        ['initech', []],
      ]),
    });
    await until(() => client.refusals.length > 1);
    await client.links.close();
    impostor.close();
    expect(client.refusals[0]).toMatchObject({ direction: 'outbound', peer: 1, reason, byPeer: false });
    expect(client.up).toEqual([]);
    expect(heard).toBe(0);
  });
});
