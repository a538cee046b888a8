// src/group/lobby/host.ts and running-lobby.ts
import { describe, expect, test } from 'vitest';
import { keyNamed } from '../../../src/keys/key.ts';
import { meet } from '../lobby/meeting.ts';
import { gate } from './kit.ts';

const ALONE = { seatsMin: 1 };
const CLEO = keyNamed('cleo');

/** The test plays the guests of the host Anna. */
async function withPlayedGuests(invitationOptions = {}) {
  const meeting = await meet(invitationOptions, ALONE);
  const { world } = meeting;
  const sent = (kind) => meeting.messages().filter((message) => message.kind === kind);
  /** Waits for the next beat, and returns its stamp. */
  async function newStamp() {
    await world.pass(3_000);
    return sent('beat').at(-1).stamp;
  }
  async function ask(wish, name, stamp, { key = CLEO, signer = key, ms = 100 } = {}) {
    await meeting.forge(signer, {
      kind: 'request',
      publicKey: key.publicKey,
      wish,
      stamp,
      listNumber: 0,
      tries: 0,
      name,
    });
    await world.pass(ms);
  }
  return { meeting, world, host: meeting.host, sent, newStamp, ask };
}

describe('a host', () => {
  test.each([
    ['open', (host) => host.setName('Anne')],
    ['final', (host) => host.start()],
    ['cancelled', (host) => host.leave()],
  ])('stores a list that is %s before it signs it', async (phase, change) => {
    const { world, host, sent } = await withPlayedGuests();
    await world.pass(1_000);
    const [write, { number }, { sign }] = [gate(), sent('list').at(-1), host.key];
    let signatures = 0;
    host.device.beforeWrite = () => write.opened;
    host.key.sign = (statement) => ++signatures && sign(statement);
    void change(host);
    await world.pass(1_000);
    expect([signatures, sent('list').at(-1).number]).toEqual([0, number]);
    write.open();
    await world.pass(1_000);
    expect([signatures > 0, sent('list').at(-1)]).toMatchObject([true, { number: number + 1, phase }]);
  });

  test('ends after a write that has failed, since it is unknown which list is stored', async () => {
    const { world, host, sent } = await withPlayedGuests();
    host.device.beforeWrite = () => Promise.reject(new Error('the disk is full'));
    await expect(world.wait(host.start())).rejects.toThrow('the disk is full');
    host.device.beforeWrite = () => {};
    await expect(world.wait(host.start({ data: 'other' }))).rejects.toThrow('the disk is full');
    expect(sent('list').filter(({ phase }) => phase === 'final')).toEqual([]);
  });

  test('signs no list after the final one, also after a reload', async () => {
    const { world, host, sent, newStamp, ask } = await withPlayedGuests();
    const stamp = await newStamp();
    await ask('sit', 'Cleo', stamp);
    const [{ member }] = host.status().seats.slice(1);
    await world.wait(host.start({ data: 'first' }));
    const [final, from] = [sent('list').at(-1), sent('list').length];
    let current = host;
    for (const _ of ['before the reload', 'after it']) {
      for (const call of [
        () => current.start({ data: 'second' }),
        () => current.setName('Anne'),
        () => current.remove(member),
      ])
        await expect(world.wait(call())).rejects.toMatchObject({ reason: 'started' });
      await ask('leave', 'Cleo', stamp, { ms: 3_000 });
      current = await current.reload({ name: 'Anne' });
    }
    await world.wait(current.leave());
    expect(sent('list').slice(from)).toEqual([final, final]);
  });

  test('signs no list after a cancelled one, also if it stops before it has deleted its seat', async () => {
    const { world, host, sent } = await withPlayedGuests();
    host.device.platform.deleteStorage = async () => {};
    await world.wait(host.leave());
    const again = await host.reload({ name: 'Anne' });
    await world.pass(3_000);
    expect([again.outcome(), sent('list').at(-1).phase]).toEqual(['cancelled', 'cancelled']);
  });

  test('leaves out of the final list a guest whom it has not seen', async () => {
    const { world, host, sent, newStamp, ask } = await withPlayedGuests();
    const [stamp, write] = [await newStamp(), gate()];
    host.device.beforeWrite = () => write.opened;
    await ask('sit', 'Cleo', stamp);
    const started = host.start();
    write.open();
    await world.wait(started);
    expect(sent('list').at(-1)).toMatchObject({ phase: 'final', seats: [{ name: 'Anna' }] });
  });

  test('gives no more seats than it has, and none under a name that is taken or invalid', async () => {
    const { host, newStamp, ask } = await withPlayedGuests({ seatsMax: 2 });
    const stamp = await newStamp();
    for (const name of ['anna', '\u202e', 'Cleo']) await ask('sit', name, stamp);
    await ask('sit', 'Dan', await newStamp(), { key: keyNamed('dan') });
    expect(host.names()).toEqual(['Anna', 'Cleo']);
  });

  test('checks 64 signatures of strangers in a second', async () => {
    const { world, host, newStamp, ask } = await withPlayedGuests();
    const stamp = await newStamp();
    await world.pass(100);
    for (let count = 0; count < 64; count += 1) await ask('sit', 'Cleo', stamp, { signer: host.key, ms: 0 });
    await ask('sit', 'Cleo', stamp, { ms: 1_000 });
    expect(host.names()).toEqual(['Anna']);
    await ask('sit', 'Cleo', stamp);
    expect(host.names()).toEqual(['Anna', 'Cleo']);
  });
});

describe('a request gets no seat', () => {
  test.each([
    ['without a stamp', ({ ask }) => ask('sit', 'Cleo', 0)],
    ['with a stamp that the host has not given yet', ({ ask }, stamp) => ask('sit', 'Cleo', stamp + 100)],
    [
      'with the signature of another key',
      ({ ask }, stamp) => ask('sit', 'Cleo', stamp, { signer: keyNamed('dan') }),
    ],
    ['if it only watches', ({ ask }, stamp) => ask('watch', 'Cleo', stamp)],
    [
      'if it was held back for over two minutes',
      ({ ask, world }, stamp) => world.pass(130_000).then(() => ask('sit', 'Cleo', stamp)),
    ],
    [
      'if it was held back until its sender had left',
      ({ ask }, stamp) => ask('leave', 'Cleo', stamp).then(() => ask('sit', 'Cleo', stamp)),
    ],
  ])('%s', async (_, act) => {
    const lobby = await withPlayedGuests();
    await act(lobby, await lobby.newStamp());
    expect(lobby.host.names()).toEqual(['Anna']);
    await lobby.ask('sit', 'Cleo', await lobby.newStamp());
    expect(lobby.host.names()).toEqual(['Anna', 'Cleo']);
  });

  test('if its key was turned away, even with a new stamp', async () => {
    const { world, host, newStamp, ask } = await withPlayedGuests();
    await ask('sit', 'Cleo', await newStamp());
    await world.wait(host.remove(host.status().seats[1].member));
    await ask('sit', 'Cleo', await newStamp());
    expect(host.names()).toEqual(['Anna']);
  });
});

describe.each([
  ['a host', false],
  ['a host that has reloaded', true],
])('at %s, an old request', (_, reloads) => {
  test.each([
    ['seats nobody who has left', ['sit Cleo', 'leave Cleo'], ['Anna']],
    ['renames nobody', ['sit Cleo', 'sit Clara'], ['Anna', 'Clara']],
    ['unseats nobody who has returned', ['sit Cleo', 'leave Cleo', 'sit Cleo'], ['Anna', 'Cleo']],
  ])('%s', async (_, wishes, names) => {
    const { host, newStamp, ask } = await withPlayedGuests();
    const requests = [];
    for (const wish of wishes) {
      requests.push([...wish.split(' '), await newStamp()]);
      await ask(...requests.at(-1));
    }
    const current = reloads ? await host.reload() : host;
    for (const request of requests) {
      await ask(...request);
      expect(current.names()).toEqual(names);
    }
  });
});

test('a second request with the same stamp renames nobody', async () => {
  const { host, newStamp, ask } = await withPlayedGuests();
  const stamp = await newStamp();
  for (const name of ['Cleo', 'Clara']) await ask('sit', name, stamp);
  expect(host.names()).toEqual(['Anna', 'Cleo']);
});

test('a request that was refused a name does not get it once its owner is renamed', async () => {
  const { world, host, newStamp, ask } = await withPlayedGuests();
  const stamp = await newStamp();
  await world.wait(host.setName('Berta'));
  await ask('sit', 'Anna', stamp);
  expect(host.names()).toEqual(['Berta']);
});

describe('a lobby', () => {
  test('handles packets and calls one at a time', async () => {
    const { world, host, newStamp, ask } = await withPlayedGuests();
    const [stamp, write] = [await newStamp(), gate()];
    let writes = 0;
    host.device.beforeWrite = () => ++writes && write.opened;
    await ask('sit', 'Cleo', stamp);
    await ask('sit', 'Dan', stamp, { key: keyNamed('dan') });
    const renamed = host.setName('Anne');
    await world.pass(3_000);
    expect(writes).toBe(1);
    write.open();
    await world.wait(renamed);
    expect(host.names()).toEqual(['Anne', 'Cleo', 'Dan']);
  });

  test('handles nothing after its end, and frees its storage only after the last write', async () => {
    const { meeting, world, host } = await withPlayedGuests();
    const [write, events] = [gate(), []];
    host.device.beforeWrite = () => write.opened.then(() => events.push('written'));
    host.device.held.release = async () => events.push('released');
    void host.setName('Anne');
    await world.pass(10);
    const [waiting, closed] = [host.start().catch(({ code }) => code), host.close()];
    await world.pass(10);
    write.open();
    await world.wait(closed);
    meeting.packets.length = 0;
    await world.pass(5_000);
    expect([await waiting, events, meeting.packets]).toEqual(['ERR_CLOSED', ['written', 'released'], []]);
  });

  test('drops packets while 256 tasks wait', async () => {
    const { world, host, newStamp, ask } = await withPlayedGuests();
    const [stamp, write] = [await newStamp(), gate()];
    host.device.beforeWrite = () => write.opened;
    await ask('sit', 'Dan', stamp, { key: keyNamed('dan') });
    for (let count = 0; count < 256; count += 1) await ask('watch', '', stamp, { ms: 0 });
    await ask('sit', 'Cleo', stamp);
    write.open();
    await world.pass(100);
    expect(host.names()).toEqual(['Anna', 'Dan']);
  });

  test('ends when its storage is lost', async () => {
    const { world, host } = await withPlayedGuests();
    host.device.held.onLost(new Error('another page has opened it'));
    await world.pass(10);
    expect(host.status().state).toBe('ended');
  });

  test('checks the options of its group before anything is stored', async () => {
    const meeting = await meet();
    const device = meeting.newDevice();
    await expect(meeting.enter('Ben', { device, group: { payloadBytes: 1 } })).rejects.toMatchObject({
      code: 'ERR_CONFIG',
    });
    expect(device.files.size).toBe(0);
  });

  test("stores a person's key before it is used, and deletes it when the person leaves", async () => {
    const meeting = await meet();
    const guest = await meeting.enter(undefined);
    const again = await guest.reload();
    expect(again.member).toBe(guest.member);
    await meeting.world.wait(again.leave());
    expect(guest.device.files.size).toBe(0);
  });
});
