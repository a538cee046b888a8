// A lobby with an honest relay, and a dishonest one that passes only what the test replays. In virtual time.
import { expect, test } from 'vitest';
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
  return { meeting, world: meeting.world, bad, join };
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
