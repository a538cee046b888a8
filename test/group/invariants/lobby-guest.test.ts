// src/group/lobby/guest.ts, channel.ts, messages.ts and roster.ts
import { describe, expect, test } from 'vitest';
import { fromHex, toHex } from '../../../src/base/bytes.ts';
import { invitationOf, parseInvitation } from '../../../src/group/lobby/invitation.ts';
import { BEATS_PER_LIST, isSignedBy, signMessage } from '../../../src/group/lobby/messages.ts';
import { invite } from '../../../src/group/lobby/open.ts';
import { flawOf } from '../../../src/group/lobby/roster.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';
import { keyNamed } from '../../../src/keys/key.ts';
import { meet } from '../lobby/meeting.ts';
import { gate } from './kit.ts';

const CLEO = { publicKey: keyNamed('cleo').publicKey, name: 'Cleo' };
const seatOf = ({ key }, name) => ({ publicKey: key.publicKey, name });

/** The test plays the host, Anna, for the guest Ben. */
async function withPlayedHost(options = {}) {
  const meeting = await meet();
  const { host, world } = meeting;
  host.device.isOffline = true;
  const guest = await meeting.enter('Ben', { seatsMin: 1, ...options });
  async function say(message, key = host.key, to = 'guests') {
    await meeting.forge(key, message, to);
    await world.pass(100);
  }
  const list = (number, phase, guests, more = {}) => ({
    kind: 'list',
    number,
    phase,
    seatsMax: 8,
    seats: [seatOf(host, 'Anna'), ...guests],
    removed: [],
    data: '',
    ...more,
  });
  const beat = (number, count = 1) => ({ kind: 'beat', stamp: number * BEATS_PER_LIST + count, present: [] });
  return { meeting, world, guest, say, list, beat, ben: seatOf(guest, 'Ben') };
}

describe('the packets of a lobby', () => {
  test('never share a salt, and so never key and nonce', async () => {
    const meeting = await meet();
    const [guest] = await meeting.seat(['Ben']);
    await guest.reload();
    await meeting.world.pass(5_000);
    const salts = meeting.packets.map(({ packet }) => toHex(packet.subarray(1, 17)));
    expect(salts.length).toBeGreaterThan(8);
    expect(new Set(salts).size).toBe(salts.length);
  });

  test('are encrypted under a new secret, and signed with a new key, in each lobby', async () => {
    const texts = [
      await invite({ storage: 'memory' }, PLATFORM),
      await invite({ storage: 'memory' }, PLATFORM),
    ];
    // The secret lies within the first 28 characters.
    expect(new Set(texts.flatMap((text) => [text.slice(0, 27), parseInvitation(text).host])).size).toBe(4);
  });

  test('have signatures that hold in no other lobby', async () => {
    const key = keyNamed('host');
    const [one, other] = [1, 2].map((byte) =>
      invitationOf(new Uint8Array(16).fill(byte), fromHex(key.publicKey)),
    );
    const signed = await signMessage(one, key, { kind: 'beat', stamp: 1, present: [] });
    expect(await Promise.all([one, other].map((each) => isSignedBy(each, key.publicKey, signed)))).toEqual([
      true,
      false,
    ]);
  });

  test('are neither sent nor received while a page may have old memory', async () => {
    const { meeting, world, guest, say, list, ben } = await withPlayedHost();
    guest.device.held.isPaused = true;
    meeting.packets.length = 0;
    await say(list(5, 'final', [ben]));
    await world.pass(5_000);
    expect([guest.outcome(), meeting.packets]).toEqual(['joining', []]);
  });
});

describe('a guest', () => {
  test('stores a list before anything follows from it', async () => {
    const asked = [];
    const { world, guest, say, list, ben } = await withPlayedHost({
      confirm: (roster) => asked.push(roster) && gate().opened,
    });
    const write = gate();
    guest.device.beforeWrite = () => write.opened;
    await say(list(5, 'final', [ben]));
    expect([guest.outcome(), asked.length]).toEqual(['joining', 0]);
    write.open();
    await world.pass(10);
    expect([guest.outcome(), asked.length]).toEqual(['started', 1]);
  });

  test('ends if it cannot store a list', async () => {
    const { guest, say, list, ben } = await withPlayedHost();
    guest.device.beforeWrite = () => Promise.reject(new Error('the disk is full'));
    await say(list(5, 'final', [ben]));
    expect(guest.status()).toMatchObject({ state: 'ended', fingerprint: undefined });
  });

  test('stores a name before it asks for it', async () => {
    const { meeting, world, guest } = await withPlayedHost();
    guest.device.beforeWrite = () => gate().opened;
    void guest.setName('Benno');
    await world.pass(5_000);
    expect(meeting.messages().filter(({ name }) => name === 'Benno')).toEqual([]);
  });

  test('stores its confirmation before its group sends anything, and is not asked again', async () => {
    let asked = 0;
    const answer = gate();
    const { meeting, world, guest, say, list, ben } = await withPlayedHost({
      confirm: () => answer.opened.then(() => ++asked > 0),
    });
    await say(list(5, 'final', [ben]));
    const write = gate();
    guest.device.beforeWrite = () => write.opened;
    answer.open();
    await world.pass(500);
    expect(meeting.packets.filter(({ room }) => !room.endsWith('-lobby'))).toEqual([]);
    write.open();
    await world.wait(guest.group);
    const again = await guest.reload();
    await world.wait(again.group);
    await world.wait(again.close());
    expect(asked).toBe(1);
  });

  test.each([
    ['declined', { confirm: () => 'yes' }],
    ['too-few', { seatsMin: 3, confirm: () => true }],
  ])('joins no group if that is %s', async (reason, options) => {
    const { guest, say, list, ben } = await withPlayedHost(options);
    await say(list(5, 'final', [ben]));
    expect(guest.outcome()).toBe(reason);
  });

  test('takes the first final list for the last, whatever its number, also after a reload', async () => {
    const { guest, say, list, ben } = await withPlayedHost();
    await say(list(9, 'open', [ben]));
    await say(list(5, 'final', [ben], { data: 'first' }));
    let current = guest;
    for (const _ of ['before the reload', 'after it']) {
      for (const phase of ['final', 'open', 'cancelled'])
        for (const to of ['host', 'guests'])
          await say(list(20, phase, [ben, CLEO], { data: 'second' }), undefined, to);
      expect(current.status()).toMatchObject({ state: 'started', data: 'first' });
      current = await current.reload();
    }
  });

  test('passes the final list on, also after a reload, but not for every request of a flood', async () => {
    const { meeting, guest, say, list, ben } = await withPlayedHost();
    const final = list(5, 'final', [ben]);
    await say(final);
    await guest.reload();
    meeting.packets.length = 0;
    const request = { kind: 'request', ...CLEO, wish: 'sit', stamp: 0, listNumber: 0, tries: 3 };
    for (const _ of [1, 2]) await say(request, keyNamed('cleo'), 'host');
    expect(meeting.messages()).toEqual([final]);
  });

  test.each([
    ['started', 'final', () => []],
    ['cancelled', 'cancelled', () => []],
    ['removed', 'open', ({ publicKey }) => [publicKey.slice(0, 16)]],
  ])('without a seat ends as "%s", and again after a reload', async (reason, phase, removedOf) => {
    const { guest, say, list, ben } = await withPlayedHost();
    await say(list(5, phase, [CLEO], { removed: removedOf(ben) }));
    const ended = { state: 'ended', error: { reason } };
    expect([guest.status(), (await guest.reload()).status()]).toMatchObject([ended, ended]);
  });

  test("follows only the host's lists, and no older one", async () => {
    const { guest, say, list, ben } = await withPlayedHost();
    await say(list(5, 'open', [ben]));
    await say(list(6, 'final', [ben, CLEO]), keyNamed('cleo'));
    for (const number of [4, 5]) await say(list(number, 'open', [ben, CLEO]));
    expect([guest.outcome(), guest.names()]).toEqual(['seated', ['Anna', 'Ben']]);
  });

  test.each([
    ['a name that it did not choose', (ben) => [{ ...ben, name: 'Fool' }]],
    ['a flaw', (ben) => [ben, { ...CLEO, name: 'ben' }]],
  ])('refuses a final list with %s', async (_, guestsOf) => {
    const { guest, say, list, ben } = await withPlayedHost();
    await say(list(5, 'final', guestsOf(ben)));
    expect(guest.outcome()).toBe('invalid-list');
  });

  describe.each([
    ['full', [CLEO], { seatsMax: 2 }],
    ['name-taken', [{ ...CLEO, name: 'Ben' }], {}],
  ])('concludes "%s"', (reason, guests, more) => {
    test('only after a beat', async () => {
      const { guest, say, list, beat } = await withPlayedHost();
      await say(list(5, 'open', guests, more));
      expect(guest.outcome()).toBe('joining');
      await say(beat(5));
      expect(guest.outcome()).toBe(reason);
    });

    test('only from a list that is not older than the beat', async () => {
      const { guest, say, list, beat } = await withPlayedHost();
      for (const message of [beat(6), list(5, 'open', guests, more), beat(5)]) await say(message);
      expect(guest.outcome()).toBe('joining');
      await say(list(6, 'open', guests, more));
      expect(guest.outcome()).toBe(reason);
    });
  });
});

test('a list that no correct host could have made has a flaw', () => {
  const host = { publicKey: keyNamed('host').publicKey, name: 'Anna' };
  const list = { phase: 'final', seatsMax: 2, seats: [host, CLEO], removed: [], data: '' };
  const changes = [
    {},
    { seatsMax: 1 },
    { seatsMax: 65 },
    { data: 'x'.repeat(4_097) },
    { seats: [CLEO, host] },
    { seats: [host, { ...CLEO, name: '\u202e' }] },
    { seats: [host, { ...CLEO, name: 'anna' }] },
    { seats: [host, { ...host, name: 'Cleo' }] },
    { seats: [host, { ...CLEO, publicKey: '00'.repeat(32) }] },
  ];
  expect(
    changes.filter((change) => flawOf({ host: host.publicKey }, { ...list, ...change }) === undefined),
  ).toEqual([{}]);
});
