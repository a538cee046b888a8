import { expect, test } from 'vitest';
import { parseInvitation } from '../../../src/group/lobby/invitation.ts';
import { openSeatStore, seatPlace } from '../../../src/group/lobby/seat-store.ts';
import { generateKey } from '../../../src/group.ts';
import { meet } from '../lobby/meeting.ts';

/** Starts a lobby of n people. Resolves once all have their groups. */
async function started(n, hostOptions, guestOptions = hostOptions) {
  const rosters = [];
  const confirm = (roster) => rosters.push(roster) > 0;
  const meeting = await meet({}, { confirm, ...hostOptions });
  const { world, host } = meeting;
  const people = [
    host,
    ...(await meeting.seat(['Ben', 'Cleo', 'Dan'].slice(0, n - 1), { confirm, ...guestOptions })),
  ];
  expect(host.status()).not.toHaveProperty('unanimous');
  await world.wait(host.start());
  return { world, people, rosters, groups: await world.wait(Promise.all(people.map(({ group }) => group))) };
}

test.each([
  [2, 3, true],
  [3, 3, true],
  [4, 3, undefined],
  [4, 64, true],
])(
  'with %i seats and unanimousUpTo %i, `unanimous` is %s everywhere',
  async (n, unanimousUpTo, unanimous) => {
    const { world, people, rosters, groups } = await started(n, { unanimousUpTo });
    const views = [...rosters, ...[...people, ...groups].map((one) => one.status())];
    expect(views.map((view) => view.unanimous)).toEqual(Array(3 * n).fill(unanimous));
    await world.wait(groups[1].broadcast('hello', { waitFor: 'ordered' }));
  },
);

test.each([0, 2, 65, 3.5, '3', true, null])('unanimousUpTo cannot be %j', async (unanimousUpTo) => {
  await expect(meet({}, { unanimousUpTo })).rejects.toMatchObject({
    code: 'ERR_CONFIG',
    message: '`unanimousUpTo` must be an integer from 3 to 64',
  });
});

test('one person is too few, and `seatsMin` still counts', async () => {
  await expect(started(1, { unanimousUpTo: 3 })).rejects.toMatchObject({ reason: 'too-few' });
  await expect(started(2, { unanimousUpTo: 3, seatsMin: 3 })).rejects.toMatchObject({ reason: 'too-few' });
});

test('a guest without the option plays from four seats on, and below that only with `seatsMin`', async () => {
  const four = await started(4, { unanimousUpTo: 3 }, {});
  expect(four.groups[1].digest).toBe(four.groups[0].digest);
  await expect(started(2, { unanimousUpTo: 3 }, {})).rejects.toMatchObject({ reason: 'too-few' });
  const { groups } = await started(2, { unanimousUpTo: 3 }, { seatsMin: 2 });
  expect(groups[1].digest).toBe(groups[0].digest);
});

test.each([
  [1, undefined],
  [2, true],
  [3, true],
])('by default, `unanimous` of a lobby of %i is %s', async (n, unanimous) => {
  const { groups } = await started(n, { seatsMin: 1 });
  expect(groups.map((group) => group.status().unanimous)).toEqual(Array(n).fill(unanimous));
});

test('a seat that has confirmed a plain pair keeps that mode, and a guest who confirms later is kept apart', async () => {
  const { world, host, seat, invitation } = await meet({}, { seatsMin: 2 });
  const [guest] = await seat(['Ben'], { seatsMin: 2 });
  await world.wait(host.start());
  await world.pass(2_000);
  await world.wait(host.close());
  const store = await openSeatStore(host.device.platform, seatPlace(parseInvitation(invitation), 'disk', ''));
  await store.save({ isConfirmed: true });
  const both = [await host.reload(), await guest.reload({ confirm: () => true })];
  const groups = await world.wait(Promise.all(both.map(({ group }) => group)));
  expect(groups.map((group) => group.status().unanimous)).toEqual([undefined, true]);
  expect(both[1].status().fingerprint).not.toBe(both[0].status().fingerprint);
  await world.pass(5_000);
  for (const group of groups)
    expect(group.status().reasons.at(-1)).toMatch(/has other settings: name, unanimous$/);
});

test.each([
  ['adds', {}, { unanimousUpTo: 4 }],
  ['removes', { unanimousUpTo: 4 }, { unanimousUpTo: undefined }],
])(
  'an update that %s the option keeps a running group, and `leave` deletes that one',
  async (_, before, after) => {
    const { world, people, groups } = await started(4, before);
    for (const person of people) {
      const again = await person.reload({ ...after, confirm: () => false });
      expect((await world.wait(again.group)).digest).toBe(groups[0].digest);
      const deleted = [];
      again.device.platform.deleteStorage = async ({ id }) => deleted.push(id);
      await world.wait(again.leave());
      expect(deleted).toContain(`${again.member}-${groups[0].digest.slice(0, 16)}`);
    }
  },
);

test.each([
  ['before', 3, undefined],
  ['after', 3, undefined],
  ['after', 64, true],
])(
  'a second final list with an invented guest changes no mode at a reload %s the confirmation, with unanimousUpTo %i',
  async (when, unanimousUpTo, isSecondUnanimous) => {
    const meeting = await meet();
    const { world, host } = meeting;
    const agrees = { unanimousUpTo, confirm: () => true };
    const [ben] = await meeting.seat(['Ben'], when === 'after' ? agrees : { unanimousUpTo });
    const [cleo] = await meeting.seat(['Cleo'], agrees);
    const first = { ...meeting.messages().findLast(({ kind }) => kind === 'list'), phase: 'final' };
    const seats = [...first.seats, { name: 'Dan', publicKey: generateKey().publicKey }];
    await host.close();
    cleo.device.isOffline = true;
    await meeting.forge(host.key, first);
    await meeting.until(() => ben.outcome() === 'started');
    await world.pass(100);
    const { fingerprint } = ben.status();

    const again = await ben.reload();
    for (const to of ['guests', 'host']) await meeting.forge(host.key, { ...first, number: 99, seats }, to);
    cleo.device.isOffline = false;
    const ofCleo = await world.wait(cleo.group);
    const last = await again.reload(agrees);
    const ofBen = await world.wait(last.group);
    expect(last.status().fingerprint).toBe(fingerprint);
    expect([ofBen.status().unanimous, ofCleo.status().unanimous]).toEqual([true, isSecondUnanimous]);
    await world.pass(5_000);
    expect(ofBen.status().reasons.join()).toContain('has other settings');
  },
);
