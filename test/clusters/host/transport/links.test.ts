import { randomBytes } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { visit } from '../../../../src/clusters/host/transport/visit.ts';
import { frame, type ListeningNode, makeWorld, openAll, openStation, until, upCount } from './harness.ts';

function pair(stations: readonly ListeningNode[]): [ListeningNode, ListeningNode] {
  const [a, b] = stations;
  if (a === undefined || b === undefined) throw new Error('two stations are needed');
  return [a, b];
}

describe('links', () => {
  test('four members are all linked, and frames go both ways', async () => {
    const stations = await openAll(makeWorld());
    for (const from of stations) {
      for (const to of stations) {
        if (from !== to) expect(from.links.send(to.id, frame(Uint8Array.of(from.id, to.id)))).toBe(true);
      }
    }
    await until(() => stations.every(({ frames }) => frames.length === 3));
    for (const { id, frames } of stations) {
      expect(frames.map(({ from, body }) => [from, [...body]])).toEqual(
        expect.arrayContaining(
          stations.filter((other) => other.id !== id).map((other) => [other.id, [other.id, id]]),
        ),
      );
    }
    expect(stations.flatMap(({ refusals }) => refusals)).toEqual([]);
  });

  test('a member that listens only for visits answers them, and gets no link', async () => {
    const world = makeWorld({ members: 3 });
    await openStation(world, 2);
    const quiet = await openStation(world, 1, { isVisitsOnly: true, onVisit: (_key, question) => question });
    const dialling = await openStation(world, 0);
    const answer = await visit(quiet.links.listening, world.identities[0], Uint8Array.of(7), undefined);
    expect([...answer]).toEqual([7]);
    await until(() => dialling.up.length > 0 && dialling.links.peers()[0].lastFailure !== undefined);
    expect([dialling.up, quiet.up]).toEqual([[2], []]);
  });

  test('frames of all sizes arrive complete and in order, each in its own array', async () => {
    const stations = await openAll(makeWorld({ members: 2 }));
    const [a, b] = pair(stations);
    const sizes = [0, 1, 100, 16_384, 65_536, 262_143, 262_144, 262_145, 1_000_000, 5_000_000, 3];
    const sent = sizes.map((size) => new Uint8Array(randomBytes(size)));
    for (const body of sent) {
      expect(a.links.send(b.id, frame(body))).toBe(true);
      expect(b.links.send(a.id, frame(body))).toBe(true);
    }
    await until(() => a.frames.length === sizes.length && b.frames.length === sizes.length);
    for (const { frames } of stations) {
      expect(frames.map(({ body }, index) => Buffer.compare(body, sent[index] ?? body))).toEqual(
        sizes.map(() => 0),
      );
      for (const { body } of frames) expect(body.buffer.byteLength).toBe(body.length);
    }
  });

  test('the member with the lower number dials, and reconnects after a restart', async () => {
    const world = makeWorld({ members: 2 });
    const b = await openStation(world, 1);
    const a = await openStation(world, 0);
    await until(() => upCount(a.links) === 1 && upCount(b.links) === 1);
    const { port } = b.links.address;
    await b.links.close();
    await until(() => a.down.length === 1);
    expect(a.down[0]).toMatchObject({ peer: 1, reason: 'shutting-down' });
    await until(() => a.links.peers()[0]?.lastFailure?.reason === 'connection-refused');
    const again = await openStation(world, 1, { listen: { host: '127.0.0.1', port } });
    await until(() => upCount(a.links) === 1 && upCount(again.links) === 1);
    expect(a.up).toEqual([1, 1]);
    expect(a.links.peers()[0]).toMatchObject({ connected: true, reconnects: 1 });
    expect(a.links.send(again.id, frame(Uint8Array.of(9)))).toBe(true);
    await until(() => again.frames.length === 1);
  });

  test('a paused link reads nothing, and does not time out', async () => {
    const world = makeWorld({ members: 2 });
    const [a, b] = pair(await openAll(world, { times: { idleMs: 1_500, frameMs: 1_500 } }));
    b.links.pause(a.id, true);
    for (let i = 0; i < 100; i += 1) a.links.send(b.id, frame(new Uint8Array(100_000)));
    await new Promise((resolve) => setTimeout(resolve, 3_200));
    expect(b.frames.length).toBeLessThan(50);
    expect(a.links.queuedBytes(b.id)).toBeGreaterThan(0);
    expect(b.links.peers()[0]?.rttMs ?? 0).toBeLessThan(1_500);
    b.links.pause(a.id, false);
    await until(() => b.frames.length === 100);
    expect([a.down, b.down]).toEqual([[], []]);
    await until(() => a.drains === 1);
  });

  test('what one end has sent the other has received, pings too', async () => {
    const [a, b] = pair(await openAll(makeWorld({ members: 2 }), { times: { pingMs: 20 } }));
    const [toB, toA] = [a, b].map(({ links }) => links.peers()[0]?.sentBytes ?? 0);
    a.links.send(b.id, frame(new Uint8Array(1_000)));
    const agree = (from: typeof a, to: typeof b): boolean =>
      from.links.peers()[0]?.sentBytes === to.links.peers()[0]?.receivedBytes;
    await until(() => b.frames.length === 1 && agree(a, b) && agree(b, a));
    expect(a.links.peers()[0]?.sentBytes).toBeGreaterThan((toB ?? 0) + 1_000);
    await until(() => (b.links.peers()[0]?.sentBytes ?? 0) > (toA ?? 0));
  });

  test('a dropped peer learns the reason, delivers no more frames, and reconnects', async () => {
    const [a, b] = pair(await openAll(makeWorld({ members: 2 })));
    b.links.drop(a.id, 'a vote of nobody');
    expect(b.down).toEqual([]);
    expect(b.links.send(a.id, frame(Uint8Array.of(1)))).toBe(false);
    await until(() => b.down.length === 1 && a.down.length === 1);
    expect(b.down).toMatchObject([{ reason: 'malformed-frame', detail: 'a vote of nobody' }]);
    expect(a.down).toMatchObject([{ reason: 'bad-frame', detail: 'malformed-frame: a vote of nobody' }]);
    await until(() => upCount(a.links) === 1 && upCount(b.links) === 1);
  });

  test('close sends what is queued, calls no callback afterwards, and can be called twice', async () => {
    const [a, b] = pair(await openAll(makeWorld({ members: 2 })));
    for (let i = 0; i < 20; i += 1) a.links.send(b.id, frame(new Uint8Array(200_000)));
    await a.links.close(60_000);
    expect(a.down).toEqual([]);
    await until(() => b.down.length === 1);
    expect(b.frames.length).toBe(20);
    expect(b.down).toMatchObject([{ reason: 'shutting-down' }]);
    b.links.pause(a.id, true);
    await Promise.all([b.links.close(300), b.links.close(300)]);
  });

  test('the second address is tried when the first does not answer', async () => {
    const world = makeWorld({ members: 2 });
    const b = await openStation(world, 1);
    const dead = '127.0.0.1:1';
    const addressOverrides = new Map([['globex', [dead, ...(world.addresses.get('globex') ?? [])]]]);
    const a = await openStation(world, 0, { addressOverrides });
    await until(() => upCount(a.links) === 1 && upCount(b.links) === 1);
    expect(a.links.peers()[0]?.lastFailure).toMatchObject({ reason: 'connection-refused', byPeer: false });
    expect(b.up).toEqual([0]);
  });

  test('a busy port is reported together with a free one', async () => {
    const world = makeWorld({ members: 2 });
    const b = await openStation(world, 1);
    const { port } = b.links.address;
    await expect(openStation(world, 0, { listen: { host: '127.0.0.1', port } })).rejects.toMatchObject({
      code: 'ERR_ADDRESS_IN_USE',
      message: `port ${port} on 127.0.0.1 is in use`,
      hint: expect.stringMatching(/port \d+ is free|choose another/),
    });
    await expect(openStation(world, 0, { listen: { host: '192.0.2.1', port: 0 } })).rejects.toMatchObject({
      code: 'ERR_LISTEN',
    });
  });

  test('a key of a non-member cannot open links', async () => {
    const world = makeWorld({ members: 2 });
    const stranger = makeWorld({ members: 2 });
    await expect(openStation({ ...world, identities: stranger.identities }, 0)).rejects.toMatchObject({
      code: 'ERR_NOT_A_MEMBER',
    });
  });
});
