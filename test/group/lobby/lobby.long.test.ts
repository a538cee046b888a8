import { expect, test } from 'vitest';
import { StaleMemberError } from '../../../src/group/platforms/stale-member.ts';
import { generateKey } from '../../../src/keys/key.ts';
import { asking, common } from '../asking.ts';
import { meet } from './meeting.ts';

const GUESTS = ['Ben', 'Cleo', 'Zoë'];
const JOIN = { confirm: () => true };
const allHave = (people, outcome) => () => people.every((one) => one.outcome() === outcome);
const latest = (meeting, kind) => meeting.messages().findLast((message) => message.kind === kind);
const refusal = (reason) => expect.objectContaining({ reason });

test('four people get one group over a relay that loses, repeats and delays packets, and reads no name', async () => {
  const meeting = await meet({ data: 'three rounds' }, JOIN);
  const { world, host, packets } = meeting;
  meeting.relay = (sent) => {
    if (!world.prng.chance(1, 4)) world.after(world.prng.pick([0, 50, 900]), () => meeting.deliver(sent));
    if (sent.room.endsWith('-lobby')) meeting.deliver(world.prng.pick(packets));
  };
  const people = [host, ...(await meeting.seat(GUESTS, JOIN))];
  expect(people[3].status()).toMatchObject({ data: 'three rounds', seatsMax: 64, fingerprint: undefined });
  await world.wait(host.start({ data: 'five rounds' }));
  const groups = await world.wait(Promise.all(people.map(({ group }) => group)));
  await world.wait(groups[3].broadcast('hello', { waitFor: 'ordered' }));
  const { value } = await world.wait(groups[1].ordered().next());
  expect(people[1].nameOf(value.senderName)).toBe('Zoë');
  const bids = groups.map((group) =>
    asking({ group }, 'bids', { sealed: true, value: 1, timeoutMs: 600_000 }),
  );
  expect(Object.keys((await common(world, bids, 600_000)).answers)).toEqual(groups[0].members);
  for (const one of people)
    expect(one.status()).toEqual({ ...host.status(), state: 'started', data: 'five rounds' });
  const seen = Buffer.concat(packets.flatMap(({ room, to, packet }) => [Buffer.from(room + to), packet]));
  for (const secret of ['Anna', 'Cleo', 'Zoë', 'rounds', meeting.invitation.slice(2, 20)])
    expect(seen.includes(secret)).toBe(false);
  const requests = packets.filter(({ to }) => to === 'host');
  expect(new Set(requests.map(({ packet }) => packet.length)).size).toBe(1);
  await world.wait(groups[1].close());
  await meeting.until(allHave([people[1]], 'ended'));
});

test('a full lobby, a name that reads alike and a started lobby each end with their reason', async () => {
  const meeting = await meet({ seatsMax: 4 });
  const twin = await meeting.enter('аnnа');
  await expect(meeting.world.wait(twin.group)).rejects.toEqual(refusal('name-taken'));
  const ben = await twin.reload({ name: 'Ben' });
  await meeting.until(allHave([ben], 'seated'));
  await meeting.seat(['Cleo', 'Zoë']);
  const fifth = await meeting.enter('Eve');
  await expect(meeting.world.wait(fifth.group)).rejects.toMatchObject({
    code: 'ERR_REFUSED',
    reason: 'full',
  });
  await meeting.host.start();
  await expect(meeting.world.wait((await fifth.reload()).group)).rejects.toEqual(refusal('started'));
  expect(ben.names()).toEqual(['Anna', ...GUESTS]);
  for (const call of [() => ben.setName('Bo'), () => meeting.host.remove(ben.member)])
    await expect(call()).rejects.toEqual(refusal('started'));
});

test('without a name a guest watches, and of two who ask for one name at once the second is asked again', async () => {
  const meeting = await meet();
  const [one, other] = [await meeting.enter(), await meeting.enter()];
  expect(one.status()).toMatchObject({ state: 'unnamed', seats: [], seatsMax: undefined });
  await meeting.until(() => other.names().length === 1);
  await expect(one.setName('ANNA')).rejects.toEqual(refusal('name-taken'));
  await Promise.all([one.setName('Ben'), other.setName('ben')]);
  await meeting.until(() => other.status().error !== undefined);
  expect(other.status()).toMatchObject({ state: 'unnamed', error: refusal('name-taken') });
  await Promise.all([other.setName('Bo'), one.setName('Benjamin')]);
  await meeting.until(() => `${one.names()}` === 'Anna,Benjamin,Bo');
  expect(other.status()).toMatchObject({ state: 'seated', error: undefined });
});

test('an absent host is reported, also if the relay repeats its packets, and so is an absent guest', async () => {
  const meeting = await meet();
  const [ben, cleo] = await meeting.seat(['Ben', 'Cleo']);
  cleo.device.isOffline = true;
  await meeting.until(
    () => !ben.status().seats[2]?.isPresent && !meeting.host.status().seats[2].isPresent,
    12_000,
  );
  expect(ben.status()).toMatchObject({ waitingFor: undefined, seats: [{}, { isPresent: true }, {}] });
  await meeting.host.close();
  const late = await meeting.enter('Zoë');
  await meeting.until(() => late.status().waitingFor === 'host', 10_000);
  expect(late.status()).toMatchObject({ state: 'joining', seats: [], reason: 'the host does not answer' });
  const old = meeting.packets.filter(({ to }) => to === 'guests');
  for (const sent of old) meeting.deliver(sent);
  await meeting.world.pass(100);
  expect(ben.status().waitingFor).toBe('host');
  await meeting.host.reload();
  await meeting.until(() => late.outcome() === 'seated' && ben.status().waitingFor === undefined);
});

test('a host in a hidden tab still gives seats, and does not look absent', async () => {
  const meeting = await meet();
  meeting.host.device.timerStepMs = 60_000;
  const [ben] = await meeting.seat(GUESTS);
  expect(meeting.world.nowMs).toBeLessThan(10_000);
  expect(await meeting.world.until(() => ben.status().waitingFor !== undefined, 70_000)).toBe(false);
});

test('old packets do not bring back who has left, was removed or was renamed, also after a reload of the host', async () => {
  const meeting = await meet({ seatsMax: 4 });
  const [ben, cleo, zoe] = await meeting.seat(GUESTS);
  await meeting.world.pass(4_000);
  await meeting.world.wait(ben.leave(), 2_000);
  expect(ben.device.files.size).toBe(0);
  await meeting.host.remove(cleo.member);
  await zoe.setName('Zora');
  await meeting.until(() => cleo.outcome() === 'removed' && zoe.names()[1] === 'Zora');
  expect((await cleo.reload({ name: 'Clea' })).outcome()).toBe('removed');
  zoe.device.isOffline = true;
  async function replayTo(host) {
    const seen = new Set();
    host.subscribe(({ seats }) => seen.add(`${seats.map(({ name }) => name)}`));
    for (const sent of [...meeting.packets]) meeting.deliver(sent);
    await meeting.world.pass(2_000);
    return [...seen];
  }
  expect(await replayTo(meeting.host)).toEqual(['Anna,Zora']);
  expect(await replayTo(await meeting.host.reload())).toEqual(['Anna,Zora']);
  // A removed key is refused even with a new request.
  const { stamp } = latest(meeting, 'beat');
  await meeting.forge(cleo.key, {
    ...latest(meeting, 'request'),
    publicKey: cleo.key.publicKey,
    name: 'C',
    stamp,
  });
  const [dan] = await meeting.seat(['Dan', 'Eve']);
  expect(dan.names().slice(0, 3)).toEqual(['Anna', 'Zora', 'Dan']);
});

test('a request that the relay holds back until its sender has left gets no seat', async () => {
  const meeting = await meet();
  const ben = await meeting.enter();
  await meeting.world.pass(1_000);
  const held = [];
  meeting.relay = (sent) => held.push(sent);
  await ben.setName('Ben');
  meeting.relay = meeting.deliver;
  await meeting.world.wait(ben.leave());
  for (const sent of held) meeting.deliver(sent);
  await meeting.world.pass(1_000);
  expect([held.length, meeting.host.names()]).toEqual([1, ['Anna']]);
});

test.each([
  ['its first request at once', 0, (held) => held.slice(0, 1)],
  ['all requests for a seat after three minutes', 180_000, (held) => held],
])('a guest has left unheard, and gets no seat if the relay delivers %s', async (_, delayMs, choose) => {
  const meeting = await meet();
  const held = [];
  meeting.relay = (sent) => (sent.to === 'host' ? held.push(sent) : meeting.deliver(sent));
  const ben = await meeting.enter('Ben');
  await meeting.world.pass(3_000);
  const requests = choose([...held]);
  await meeting.world.wait(ben.leave());
  await meeting.world.pass(delayMs);
  for (const sent of requests) meeting.deliver(sent);
  await meeting.world.pass(1_000);
  expect(requests).not.toEqual([]);
  expect(meeting.host.names()).toEqual(['Anna']);
});

test('a guest with a round trip of fifty seconds gets a seat in an old lobby', async () => {
  const meeting = await meet();
  await meeting.world.pass(150_000);
  meeting.relay = (sent) => meeting.world.after(25_000, () => meeting.deliver(sent));
  await meeting.enter('Ben');
  await meeting.world.pass(60_000);
  expect(meeting.host.names()).toEqual(['Anna', 'Ben']);
});

test('a guest that reloads before it knows of its seat, and leaves at once, frees the seat', async () => {
  const meeting = await meet();
  const ben = await meeting.enter('Ben');
  await meeting.until(() => meeting.host.names().length === 2);
  expect(ben.outcome()).toBe('joining');
  await meeting.world.wait((await ben.reload()).leave());
  await meeting.world.pass(1_000);
  expect(meeting.host.names()).toEqual(['Anna']);
});

test("a guest cannot sign a list, or another guest's request", async () => {
  const meeting = await meet();
  const [ben, cleo] = await meeting.seat(['Ben', 'Cleo']);
  await meeting.world.pass(2_500);
  const { stamp } = latest(meeting, 'beat');
  const request = { ...latest(meeting, 'request'), publicKey: cleo.key.publicKey, stamp };
  await meeting.forge(ben.key, { ...request, wish: 'leave' });
  await meeting.forge(ben.key, { ...request, name: 'Fool' });
  await meeting.forge(ben.key, { ...latest(meeting, 'list'), number: 99, phase: 'cancelled' });
  await meeting.world.pass(300);
  expect([cleo.outcome(), meeting.host.names()]).toEqual(['seated', ['Anna', 'Ben', 'Cleo']]);
  await expect(ben.start()).rejects.toMatchObject({ code: 'ERR_USAGE' });
});

test('a guest who changes its name at every keystroke does not take a late list for a lie', async () => {
  const meeting = await meet();
  const ben = await meeting.enter();
  await meeting.world.pass(1_000);
  const name = 'Benjamin Franklin';
  for (let length = 1; length <= name.length; length += 1) await ben.setName(name.slice(0, length));
  await meeting.until(() => ben.names()[1] === name || ben.status().state === 'ended');
  expect([ben.outcome(), meeting.host.names()]).toEqual(['seated', ['Anna', name]]);
});

test('a lying host cannot rename a guest in an open list, and then make that final', async () => {
  const meeting = await meet();
  const [ben] = await meeting.seat(GUESTS);
  const list = latest(meeting, 'list');
  await meeting.host.close();
  const seats = list.seats.with(1, { ...list.seats[1], name: 'Fool' });
  await meeting.forge(meeting.host.key, { ...list, number: 99, seats });
  await meeting.world.pass(100);
  expect(ben.names()).not.toContain('Fool');
  await meeting.forge(meeting.host.key, { ...list, number: 100, seats, phase: 'final' });
  await expect(meeting.world.wait(ben.group)).rejects.toEqual(refusal('invalid-list'));
});

test('the host seats no name with a character that it does not know, which newer guests might find invalid', async () => {
  const meeting = await meet();
  const [ben] = await meeting.seat(['Ben']);
  await meeting.world.pass(2_500);
  const request = { ...latest(meeting, 'request'), stamp: latest(meeting, 'beat').stamp };
  for (const name of ['\u0378', '\u{1fafe}\u{3fff0}']) {
    const key = generateKey();
    await meeting.forge(key, { ...request, publicKey: key.publicKey, name });
    await meeting.world.pass(100);
  }
  expect(meeting.host.names()).toEqual(['Anna', 'Ben', '\u{1fafe}\u{3fff0}']);
  await expect(async () => ben.setName('\u0378')).rejects.toEqual(refusal('invalid-name'));
});

test('a page that resumes is silent until its storage is checked, and ends if that is newer', async () => {
  const meeting = await meet();
  const { device } = meeting.host;
  await meeting.world.pass(100);
  device.held.isPaused = true;
  const before = meeting.packets.length;
  await meeting.enter('Ben');
  await meeting.world.pass(5_000);
  expect(meeting.packets.slice(before).filter((sent) => sent.device === device)).toEqual([]);
  expect(meeting.host.names()).toEqual(['Anna']);
  device.held.onLost(new StaleMemberError());
  await expect(meeting.host.group).rejects.toMatchObject({ code: 'ERR_DATA_DIR_LOCKED' });
});

test('a host that leaves cancels the lobby', async () => {
  const meeting = await meet();
  const guests = await meeting.seat(['Ben']);
  await meeting.world.wait(meeting.host.leave());
  await meeting.until(allHave(guests, 'cancelled'));
  expect(meeting.host.device.files.size).toBe(0);
});

test('any guest passes the final list on, also after its own reload, when the host has gone', async () => {
  const meeting = await meet();
  const [ben] = await meeting.seat(['Ben']);
  ben.device.isOffline = true;
  const [cleo, zoe] = await meeting.seat(['Cleo', 'Zoë']);
  await meeting.host.start();
  await meeting.until(allHave([cleo, zoe], 'started'));
  await Promise.all([meeting.host.close(), zoe.close()]);
  await cleo.reload();
  ben.device.isOffline = false;
  const late = await meeting.enter('Eve');
  await meeting.until(() => ben.outcome() === 'started' && late.outcome() === 'started', 5_000);
  expect(ben.status().fingerprint).toBe(meeting.host.status().fingerprint);
  expect(late.status().state).toBe('ended');
});

test('a host stores the final list before it sends it, and signs no second one', async () => {
  const meeting = await meet();
  const guests = await meeting.seat(GUESTS);
  const { host } = meeting;
  // The write succeeds, and the host does not learn that.
  host.device.beforeWrite = (text) => {
    host.device.files.set([...host.device.files.keys()][0], text);
    throw new Error('the disk has gone');
  };
  await expect(host.start({ data: 'first' })).rejects.toThrow('the disk has gone');
  await expect(host.start({ data: 'second' })).rejects.toThrow('the disk has gone');
  expect(latest(meeting, 'list').phase).toBe('open');
  host.device.beforeWrite = () => {};
  const again = await host.reload({ name: 'Other' });
  await again.start();
  await expect(again.start({ data: 'second' })).rejects.toEqual(refusal('started'));
  await meeting.until(allHave(guests, 'started'));
  expect(guests[0].status()).toEqual({ ...again.status(), data: 'first' });
});

test('`start` needs four, and leaves out somebody whom the host has not seen yet', async () => {
  const meeting = await meet();
  await meeting.seat(['Ben', 'Cleo']);
  await expect(meeting.host.start()).rejects.toEqual(refusal('too-few'));
  await meeting.seat(['Zoë']);
  // The host starts while it stores Eve's seat.
  meeting.host.device.beforeWrite = () => void meeting.host.start();
  const eve = await meeting.enter('Eve');
  await meeting.until(() => eve.status().state === 'ended');
  expect([eve.outcome(), meeting.host.names()]).toEqual(['started', ['Anna', ...GUESTS]]);
});

test('`start` keeps the order of the seats if a page has reordered those of the status', async () => {
  const meeting = await meet();
  const [ben] = await meeting.seat(GUESTS);
  meeting.host.status().seats.reverse();
  await meeting.host.start();
  await meeting.until(() => ben.outcome() !== 'seated');
  expect([ben.outcome(), ben.names()]).toEqual(['started', ['Anna', ...GUESTS]]);
});

test('`start` signs the names that the host has seen', async () => {
  const meeting = await meet();
  const [ben] = await meeting.seat(GUESTS);
  // The host starts while it stores the new name.
  meeting.host.device.beforeWrite = () => void meeting.host.start();
  await ben.setName('Eve');
  await meeting.until(() => ben.status().state === 'started');
  expect(ben.names()).toEqual(['Anna', ...GUESTS]);
});

test.each([
  ['Annie', 'Annie'],
  ['Ben', 'Anna'],
])(
  'a host that asks for the name %s and starts, both while Ben is renamed, starts as %s',
  async (asked, name) => {
    const meeting = await meet();
    const { host } = meeting;
    const [ben] = await meeting.seat(GUESTS);
    host.device.beforeWrite = () => {
      host.device.beforeWrite = () => {};
      void host.setName(asked);
      void host.start();
    };
    await ben.setName('Eve');
    await meeting.until(() => ben.status().state === 'started');
    expect(ben.names()).toEqual([name, ...GUESTS]);
  },
);

test('a guest keeps the first final list of a lying host, and the fingerprints differ', async () => {
  const meeting = await meet();
  const [ben, cleo] = await meeting.seat(GUESTS);
  const final = { ...latest(meeting, 'list'), phase: 'final' };
  await meeting.host.close();
  cleo.device.isOffline = true;
  await meeting.forge(meeting.host.key, { ...final, data: 'one' });
  await meeting.until(allHave([ben], 'started'));
  const again = await ben.reload();
  cleo.device.isOffline = false;
  for (const to of ['guests', 'host'])
    await meeting.forge(meeting.host.key, { ...final, number: 99, data: 'other' }, to);
  await meeting.world.pass(15);
  expect([again.status().data, cleo.status().data]).toEqual(['one', 'other']);
  expect(again.status().fingerprint).not.toBe(cleo.status().fingerprint);
});

const stranger = (name, publicKey = generateKey().publicKey) => ({ name, publicKey });
test.each([
  ['too-few', 'three seats', ([anna, ben]) => [anna, ben, stranger('C')]],
  ['invalid-list', 'names that read alike', (seats) => [...seats, stranger('C'), stranger('Веn')]],
  ['invalid-list', 'an invisible name', (seats) => [...seats, stranger('C'), stranger('D\u202e')]],
  ['invalid-list', 'one key twice', (seats) => [...seats, stranger('C'), stranger('D', seats[0].publicKey)]],
  ['invalid-list', 'a weak key', (seats) => [...seats, stranger('C'), stranger('D', '00'.repeat(32))]],
  [
    'invalid-list',
    'the guest under another name',
    ([anna, ben]) => [anna, { ...ben, name: 'C' }, stranger('Ben'), stranger('D')],
  ],
])('a guest ends with %s if the final list has %s', async (reason, _, change) => {
  const meeting = await meet();
  const [ben] = await meeting.seat(['Ben'], JOIN);
  const list = latest(meeting, 'list');
  await meeting.forge(meeting.host.key, { ...list, phase: 'final', seats: change(list.seats) });
  await expect(meeting.world.wait(ben.group)).rejects.toEqual(refusal(reason));
});

test('`confirm` is asked before the group starts, and again after a reload unless it has agreed', async () => {
  const meeting = await meet({}, { seatsMin: 2 });
  const asked = [];
  const confirm = async (roster) => asked.push(roster) > 1;
  const [ben] = await meeting.seat(['Ben'], { seatsMin: 2, confirm });
  await meeting.host.start({ data: 'stakes' });
  await expect(meeting.world.wait(ben.group)).rejects.toEqual(refusal('declined'));
  expect(meeting.packets.filter(({ room }) => !room.endsWith('-lobby'))).toEqual([]);
  const second = await ben.reload();
  await meeting.world.wait(second.group);
  await meeting.world.wait((await second.reload()).group);
  const { fingerprint } = meeting.host.status();
  expect(asked).toMatchObject(
    Array(2).fill({ fingerprint, data: 'stakes', seats: [{ name: 'Anna' }, { name: 'Ben' }] }),
  );
});

test('64 people with long names get seats, and a waiting guest receives under 2 kB a second', async () => {
  const meeting = await meet();
  const { world, host } = meeting;
  const guests = [];
  for (let i = 0; i < 63; i += 1) guests.push(await meeting.enter(`${i}`.padEnd(32, '李')));
  await meeting.until(() => guests.every((guest) => guest.names().length === 64));
  const [first, ...others] = guests;
  await world.pass(6_000);
  expect(host.status().seats.every(({ isPresent }) => isPresent)).toBe(true);
  for (const other of others) other.device.isOffline = true;
  // The list changes all the time.
  const before = first.device.receivedBytes;
  for (let i = 0; i < 60; i += 1) await Promise.all([host.setName(`Anna ${i}`), world.pass(500)]);
  expect((first.device.receivedBytes - before) / 30).toBeLessThan(2_000);
  await host.start();
  await meeting.until(allHave([first], 'started'));
});

test('a flood from somebody with the link is dropped while the host is busy, and the lobby goes on', async () => {
  const meeting = await meet();
  const { world, host } = meeting;
  const [ben] = await meeting.seat(['Ben']);
  const disk = {};
  host.device.beforeWrite = () => new Promise((resolve) => (disk.resolve = resolve));
  const renamed = host.setName('Ann');
  const request = meeting.packets.findLast(({ to }) => to === 'host');
  for (let i = 0; i < 1_000; i += 1) meeting.deliver(request);
  // It comes after the flood, and so finds the queue full.
  await meeting.forge(ben.key, { ...latest(meeting, 'request'), wish: 'leave' });
  await world.pass(100);
  host.device.beforeWrite = () => {};
  disk.resolve();
  await renamed;
  await world.pass(5);
  expect(host.names()).toEqual(['Ann', 'Ben']);
  await meeting.seat(['Cleo']);
});

test('a lobby leaves the line to the group once that has started', async () => {
  const meeting = await meet({}, JOIN);
  const people = [meeting.host, ...(await meeting.seat(GUESTS, JOIN))];
  const yielding = () => people.map(({ device }) => (device.cards.host ?? device.cards.guests).yields());
  expect(yielding()).toEqual([0, 0, 0, 0]);
  await meeting.world.wait(meeting.host.start());
  await meeting.world.wait(Promise.all(people.map(({ group }) => group)));
  expect(yielding()).toEqual([15_000, 15_000, 15_000, 15_000]);
});
