// A lobby with an honest relay, and a dishonest one that passes only what the test replays. In virtual time.
import { describe, expect, test } from 'vitest';
import { parseInvitation } from '../../../src/group/lobby/invitation.ts';
import { sealPacket, signMessage } from '../../../src/group/lobby/messages.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';
import { meet } from '../lobby/meeting.ts';

async function withBadRelay(invitationOptions) {
  const listeners = new Set();
  const bad = {
    seen: [],
    isConnected: true,
    onSent: () => {},
    pass({ to, packet }) {
      for (const { self, onPacket } of listeners) if (self === to) onPacket(packet);
    },
  };
  const transport = () => ({
    send(to, packet) {
      bad.seen.push({ to, packet });
      bad.onSent({ to, packet });
    },
    listen(onPacket, self) {
      const listener = { self, onPacket };
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    status: () => ({ connected: bad.isConnected, reason: 'gone' }),
  });
  const options = { relays: [{ name: 'bad', transport }] };
  const meeting = await meet(invitationOptions, options);
  /** Resolves to a guest that has its seat, or its refusal. */
  async function join(name, withinMs, greet = () => {}) {
    const guest = await meeting.enter(name, options);
    greet();
    await meeting.until(() => guest.outcome() !== 'joining', withinMs);
    return guest;
  }
  return { meeting, world: meeting.world, bad, join, options };
}

test('a relay that is down is shown, and not blamed', async () => {
  const { world, bad, join } = await withBadRelay();
  bad.isConnected = false;
  const ben = await join('Ben');
  await world.pass(3_000);
  expect(ben.status()).toMatchObject({
    state: 'seated',
    waitingFor: undefined,
    transports: [{ connected: true }, { connected: false, reason: 'gone' }],
  });
});

test("copies of a refused request do not use up the host's checks", async () => {
  const { meeting, world, bad, join } = await withBadRelay();
  expect((await join('Anna')).outcome()).toBe('name-taken');
  const refused = bad.seen.findLast(({ to }) => to === 'host');
  meeting.relay = (sent) => {
    if (sent.to === 'host') world.after(9, () => new Array(70).fill(refused).forEach(bad.pass));
    meeting.deliver(sent);
  };
  expect((await join('Ben', 3_000)).outcome()).toBe('seated');
});

test('a forgery with the head of a true packet does not make that a copy', async () => {
  const { bad, join } = await withBadRelay();
  bad.onSent = ({ to, packet }) => bad.pass({ to, packet: packet.with(-1, ~packet.at(-1)) });
  expect((await join('Ben', 3_000)).outcome()).toBe('seated');
});

test.each([
  ['full', 2],
  ['name-taken', 4],
])('an old list causes no "%s", and a true one still does', async (refusal, seatsMax) => {
  const { world, bad, join } = await withBadRelay({ seatsMax });
  bad.onSent = (sent) => world.after(1, () => bad.pass(sent));
  const laptop = await join('Ben');
  expect((await join('Ben', 2_000)).outcome()).toBe(refusal);
  bad.onSent = () => {};
  const old = bad.seen.filter(({ to }) => to === 'guests');
  await world.wait(laptop.leave());
  expect((await join('Ben', 3_000, () => old.forEach(bad.pass))).outcome()).toBe('seated');
  // The silent relay only delays it.
  expect((await join('Ben', 10_000)).outcome()).toBe(refusal);
});

test('a relay that fills the queue with old packets neither displaces a request nor makes it a copy', async () => {
  const { meeting, world, bad, join } = await withBadRelay();
  const invitation = parseInvitation(meeting.invitation);
  const beat = await signMessage(invitation, meeting.host.key, { kind: 'beat', stamp: 1, present: [] });
  const old = () => sealPacket(invitation, PLATFORM.cipher(), (length) => world.prng.bytes(length), beat);
  // Both relays deliver in one task, as after a pause of the page. The honest copy comes last.
  const { transport } = meeting.host.device;
  const behindBurst = (onPacket) => (packet) => {
    for (let count = 0; count < 300; count += 1) bad.pass({ to: 'host', packet: old() });
    bad.pass({ to: 'host', packet });
    onPacket(packet);
  };
  await meeting.host.reload({
    transport: (room) => ({
      ...transport(room),
      listen: (onPacket, self) => transport(room).listen(behindBurst(onPacket), self),
    }),
  });
  expect((await join('Ben', 3_000)).outcome()).toBe('seated');
});

test('a guest that has slept still waits for the honest relay before it believes a refusal', async () => {
  const { meeting, world, bad, join, options } = await withBadRelay({ seatsMax: 2 });
  const laptop = await join('Ben');
  await world.pass(3_000);
  const old = bad.seen.filter(({ to }) => to === 'guests');
  await world.wait(laptop.leave());
  const device = Object.assign(meeting.newDevice(), { isOffline: true, timerStepMs: 60_000 });
  const phone = await meeting.enter('Ben', { ...options, device });
  await world.pass(20_000);
  Object.assign(device, { isOffline: false, timerStepMs: 0 });
  old.forEach(bad.pass);
  await meeting.until(() => phone.outcome() !== 'joining');
  expect(phone.outcome()).toBe('seated');
});

describe('a guest whose connection returns is not turned away by a replay', () => {
  /** Dan has the link open, and has typed no name. One seat is free. Both relays pass everything, except to a phone that is offline. */
  async function withWatcher() {
    const { meeting, world, bad, join, options } = await withBadRelay({ seatsMax: 2 });
    const relayAll = (sent) => world.after(1, () => bad.pass(sent));
    bad.onSent = relayAll;
    const dan = await meeting.enter(undefined, options);
    await world.pass(10_000);
    bad.onSent = () => {};
    bad.seen.length = 0;
    const toGuests = () => bad.seen.filter(({ to }) => to === 'guests');
    async function outcomeOfDan() {
      await world.pass(12_000);
      await world.wait(dan.setName('Dan').catch(() => {}));
      await world.pass(3_000);
      return dan.outcome();
    }
    return { meeting, world, bad, join, dan, relayAll, toGuests, outcomeOfDan };
  }

  test.each([
    ['before the honest relay is back', 3_000],
    ['just before the first beat of the honest relay', 0],
  ])('of a list that it has missed, %s', async (_, reconnectMs) => {
    const { meeting, world, bad, join, dan, toGuests, outcomeOfDan } = await withWatcher();
    dan.device.isOffline = true;
    const cleo = await join('Cleo');
    await world.pass(3_000);
    const old = toGuests();
    await world.wait(cleo.leave());
    await world.pass(20_000);
    if (reconnectMs === 0) {
      meeting.relay = (sent) => {
        if (sent.to === 'guests') world.after(10, () => old.splice(0).forEach(bad.pass));
        meeting.deliver(sent);
      };
    } else old.forEach(bad.pass);
    await world.pass(reconnectMs);
    dan.device.isOffline = false;
    expect(await outcomeOfDan()).toBe('seated');
  });

  test('of a beat for a list that the honest relay had confirmed before', async () => {
    const { world, bad, join, dan, toGuests, outcomeOfDan } = await withWatcher();
    const cleo = await join('Cleo');
    await world.pass(3_000);
    expect(dan.names()).toEqual(['Anna', 'Cleo']);
    dan.device.isOffline = true;
    await world.pass(3_000);
    const old = toGuests();
    await world.wait(cleo.leave());
    await world.pass(20_000);
    dan.device.isOffline = false;
    old.forEach(bad.pass);
    expect(await outcomeOfDan()).toBe('seated');
  });

  test('and a true refusal comes at once through both relays', async () => {
    const { meeting, bad, join, dan, relayAll } = await withWatcher();
    bad.onSent = relayAll;
    await join('Cleo');
    await meeting.until(() => dan.outcome() === 'full', 5_000);
  });

  test('and changes of the list do not put off a true refusal through one relay', async () => {
    const { world, join, dan } = await withWatcher();
    const cleo = await join('Cleo');
    for (const name of ['Clea', 'Cora', 'Cleo', 'Cara']) {
      await world.wait(cleo.setName(name));
      await world.pass(3_000);
    }
    expect(dan.outcome()).toBe('full');
  });
});

test.each([4, 7])(
  '%i people agree on the list across reloads, while a relay sends any old packet to either side',
  async (n) => {
    const { meeting, world, bad, join } = await withBadRelay({ seatsMax: n });
    const { prng } = world;
    meeting.relay = (sent) => world.after(150, () => meeting.deliver(sent));
    bad.onSent = (sent) => {
      for (const { packet } of [sent, prng.pick(bad.seen), prng.pick(bad.seen)])
        world.after(prng.pick([1, 1, 2_000]), () => bad.pass({ to: prng.pick(['host', 'guests']), packet }));
    };
    const names = ['Anna', 'Ben', 'Cleo', 'Dan', 'Eve', 'Fay', 'Gus'].slice(0, n);
    const people = [meeting.host];
    for (const name of names.slice(1)) {
      await world.wait((await join(name, 4_000)).leave());
      people.push(await join(name, 4_000));
      for (const at of [0, prng.below(people.length)]) people[at] = await people[at].reload();
    }
    await world.wait(people[0].start());
    people[1] = await people[1].reload();
    await meeting.until(() => people.every((one) => one.outcome() === 'started'), 4_000);
    expect(people.map((one) => one.names())).toEqual(people.map(() => names));
  },
);
