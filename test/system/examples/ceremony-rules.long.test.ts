import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { frostFor } from '../../../examples/ceremony/frost.mjs';
import {
  decodeInvitation,
  encodeInvitation,
  enterLobby,
  fingerprintOf,
  invite,
  rosterOf,
} from '../../../examples/ceremony/lobby.mjs';
import { Participant } from '../../../examples/ceremony/participant.mjs';
import { signStatement } from '../../../examples/ceremony/statements.mjs';
import { isSignature } from '../../../examples/ceremony/terminal.mjs';
import { visible } from '../../../examples/ceremony/words.mjs';
import { createMemoryRelay, generateKey } from '../../../src/group.ts';
import { until } from '../../kit/until.ts';

// Here the test is the broadcast. It may show anything to anybody, as more than f liars can.

const keys = { anna: generateKey(), ben: generateKey(), dan: generateKey() };
const invitation = invite(keys.anna, 3, 2);
const roster = rosterOf(
  invitation,
  Object.entries(keys).map(([name, key]) => [name, key.publicKey]),
);
const participantOf = (name, state?) => new Participant(roster, name, keys[name], structuredClone(state));
const byDan = (content, context = roster.id) => signStatement(context, 'dan', keys.dan, content);
const contentOf = ({ body }) => JSON.parse(body);
const blamesOf = (participant) => participant.view().faults.map(({ name, code }) => `${name}: ${code}`);

/** Passes on letters until there are none, and returns them. `reaches` decides whether a participant gets one. */
async function exchange(participants, reaches = (_from, _to, _content) => true) {
  const sent = [];
  for (let count = -1; count < sent.length; ) {
    count = sent.length;
    for (const [from, sender] of Object.entries(participants)) {
      await sender.act();
      for (const { statement, to } of sender.state.outbox.splice(0)) {
        sent.push(statement);
        for (const [name, reader] of Object.entries(participants)) {
          if (!name.startsWith(to ?? '') || !reaches(from, name, contentOf(statement))) continue;
          reader.read(JSON.stringify(statement), { isPrivate: to !== undefined });
        }
      }
    }
  }
  return sent;
}

let sent = [];
let states = {};
const withKey = () =>
  Object.fromEntries(Object.keys(keys).map((name) => [name, participantOf(name, states[name])]));
const statementOf = (from, type, to?) =>
  sent.find((one) => one.from === from && contentOf(one).type === type && contentOf(one).to === to);

beforeAll(async () => {
  const all = Object.fromEntries(Object.keys(keys).map((name) => [name, participantOf(name)]));
  sent = await exchange(all);
  states = Object.fromEntries(Object.keys(keys).map((name) => [name, all[name].state]));
});

describe('the key', () => {
  test('is accepted by nobody if a liar plays a whole ceremony with each of the others', async () => {
    const all = {
      anna: participantOf('anna'),
      ben: participantOf('ben'),
      danA: participantOf('dan'),
      danB: participantOf('dan'),
    };
    const apart = ['danA ben', 'danB anna', 'danA danB', 'danB danA'];
    const letters = await exchange(
      all,
      (from, to, { type }) => !apart.includes(`${from} ${to}`) && type !== 'accept',
    );
    // Both have valid shares, of different keys. Each now gets its own transcript back from the liar, and the other's.
    expect(all.anna.state.key.points[0]).not.toBe(all.ben.state.key.points[0]);
    for (const letter of letters.filter((one) => contentOf(one).type === 'accept')) {
      for (const correct of [all.anna, all.ben]) correct.read(JSON.stringify(letter));
    }
    for (const correct of [all.anna, all.ben]) {
      expect(correct.view()).toMatchObject({ publicKey: undefined, isStopped: true });
      expect(blamesOf(correct)).toEqual(['dan: equivocation']);
    }
  });

  test('counts only with the last signature of the transcript, even if its signer has been exposed', async () => {
    const all = { anna: participantOf('anna'), ben: participantOf('ben'), dan: participantOf('dan') };
    const letters = await exchange(all, (from, to, { type }) => `${from} ${to} ${type}` !== 'dan ben accept');
    expect(all.ben.view()).toMatchObject({ publicKey: undefined, waitingFor: ['dan'] });
    all.ben.read(JSON.stringify(await byDan({ type: 'accept', transcript: [] })));
    all.ben.read(
      JSON.stringify(letters.find((one) => one.from === 'dan' && contentOf(one).type === 'accept')),
    );
    expect(blamesOf(all.ben)).toEqual(['dan: malformed']);
    expect(all.ben.view().publicKey).toMatch(/^[0-9a-f]{64}$/);
    expect(all.ben.view().publicKey).toBe(all.anna.view().publicKey);
  });
});

describe('blame', () => {
  test('nobody is blamed for what is forged, replayed, passed on, or from another ceremony', async () => {
    const { anna } = withKey();
    const share = statementOf('ben', 'share', 'dan');
    const inputs = [
      ...sent,
      { ...share, body: share.body.replace('"dan"', '"anna"') },
      { ...(await byDan({ type: 'commit' })), from: 'ben' },
      await signStatement('another ceremony', 'ben', keys.ben, { type: 'commit' }),
      ...[
        null,
        7,
        [],
        { from: '__proto__' },
        { from: 'ben', body: {} },
        { ...share, signature: 'f'.repeat(128) },
      ],
    ];
    for (const input of inputs) anna.read(JSON.stringify(input));
    anna.read(Uint8Array.of(255, 0));
    expect(blamesOf(anna)).toEqual([]);
  });

  test('whatever a liar signs wrongly exposes that liar, with a proof that convinces the others', async () => {
    const commit = contentOf(statementOf('dan', 'commit'));
    const share = contentOf(statementOf('dan', 'share', 'anna'));
    const { transcript } = contentOf(statementOf('dan', 'accept'));
    const nonce = {
      type: 'nonce',
      number: 0,
      text: 'yes',
      hiding: commit.points[0],
      binding: commit.points[1],
    };
    const identity = `01${'0'.repeat(62)}`;
    const cases = [
      ['malformed', null],
      ['malformed', { type: 'constructor' }],
      ['malformed', { ...commit, padding: 'x'.repeat(3_000) }],
      ['bad-commitment', contentOf(statementOf('ben', 'commit'))],
      ['bad-commitment', { ...commit, points: [commit.points[0], identity] }],
      ['bad-commitment', { ...commit, points: [...commit.points, commit.points[0]] }],
      ['bad-commitment', { ...commit, proof: 7 }],
      ['equivocation', { type: 'commit', ...frostFor(roster).newPolynomial('dan').commitment }],
      ['bad-share', { ...share, share: contentOf(statementOf('dan', 'share', 'ben')).share }],
      ['bad-share', { ...share, share: null }],
      ['malformed', { ...share, commit: statementOf('ben', 'commit') }],
      ['malformed', { ...share, to: 'eva' }],
      ['malformed', { type: 'accept', transcript: transcript.with(1, { ...transcript[1], body: '{}' }) }],
      ['malformed', { ...nonce, hiding: identity }],
      ['malformed', { ...nonce, number: 100 }],
      ['malformed', { ...nonce, text: 'x'.repeat(501) }],
      ['bad-part', { type: 'part', number: 0, text: 'yes', nonces: [null, null], part: share.share }],
    ];
    for (const [code, content] of cases) {
      const { anna, ben } = withKey();
      anna.read(JSON.stringify(await byDan(content)));
      await exchange({ anna, ben });
      expect([anna, ben].map(blamesOf), JSON.stringify(content)).toEqual([
        [`dan: ${code}`],
        [`dan: ${code}`],
      ]);
    }
  });

  test('no field of a statement can make its reader throw', async () => {
    const [commit, share, accept] = [['commit'], ['share', 'anna'], ['accept']].map((slot) =>
      contentOf(statementOf('dan', ...slot)),
    );
    const nonce = {
      type: 'nonce',
      number: 0,
      text: 'yes',
      hiding: commit.points[0],
      binding: commit.points[1],
    };
    const part = { type: 'part', number: 0, text: 'yes', nonces: [], part: share.share };
    const unprintable = { toString: 0, valueOf: 0 };
    const inside = { from: unprintable, body: unprintable, signature: unprintable };
    for (const content of [commit, share, accept, nonce, part]) {
      const { anna } = withKey();
      for (const field of new Set([...Object.keys(content), 'to', 'number']))
        for (const value of [inside, unprintable, [unprintable, unprintable], [inside, inside]])
          anna.read(JSON.stringify(await byDan({ ...content, [field]: value })));
      await exchange({ anna });
      expect(new Set(blamesOf(anna).map((blame) => blame.split(':')[0]))).toEqual(new Set(['dan']));
    }
  });
});

describe('signing', () => {
  test('one consent is not enough, and a signer who falls silent spoils one attempt only', async () => {
    const all = withKey();
    all.dan.approve('yes');
    await exchange(all);
    expect(all.anna.view().signings).toMatchObject([{ volunteers: ['dan'], signature: undefined }]);
    const withoutDan = { anna: all.anna, ben: all.ben };
    all.anna.approve('yes');
    await exchange(withoutDan);
    expect(all.anna.view().signings).toMatchObject([{ waitingFor: ['dan'], signature: undefined }]);
    all.ben.approve('yes');
    await exchange(withoutDan);
    const { publicKey, signings } = all.ben.view();
    expect(signings[0].signers).toEqual(['anna', 'ben']);
    expect(isSignature(publicKey, 'yes', signings[0].signature)).toBe(true);
    expect(isSignature(publicKey, 'no', signings[0].signature)).toBe(false);
  });

  test("a liar cannot leave a signer out by passing on that signer's next nonce before its part", async () => {
    const all = withKey();
    all.dan.approve('yes');
    all.anna.approve('yes');
    const letters = await exchange(all, (_from, _to, { type, number }) => type === 'nonce' && number === 0);
    for (const letter of letters.filter(({ from }) => from === 'anna').reverse()) {
      for (const reader of [all.anna, all.ben]) reader.read(JSON.stringify(letter));
    }
    all.ben.approve('yes');
    await exchange({ anna: all.anna, ben: all.ben });
    expect(all.ben.view().signings[0].signers).toEqual(['anna', 'ben']);
  });

  test('signers who are shown different orders blame nobody, and use each nonce once', async () => {
    const all = withKey();
    for (const signer of Object.values(all)) signer.approve('yes');
    const held = await exchange(all, (from, to) => from === to || from === 'dan');
    for (const letter of held) for (const reader of [all.anna, all.ben]) reader.read(JSON.stringify(letter));
    const parts = [...held, ...(await exchange({ anna: all.anna, ben: all.ben }))].filter(
      (one) => contentOf(one).type === 'part',
    );
    const used = parts.map((one) => contentOf(one).nonces.find(({ name }) => name === one.from).hiding);
    expect(used.length).toBeGreaterThan(1);
    expect(new Set(used).size).toBe(used.length);
    expect([all.anna, all.ben].flatMap(blamesOf)).toEqual([]);
  });

  test('a text cannot hide or reorder its characters', () => {
    expect(visible('pay \u202e01\n\\u202e\u3164\u{e0041} é 字')).toBe(
      'pay \\u202e01\\u000a\\\\u202e\\u3164\\u{e0041} é 字',
    );
  });
});

describe('the lobby', () => {
  async function enter(transport, name, key, given = invitation) {
    const guest = { seats: [] };
    onTestFinished(
      await enterLobby({
        invitation: given,
        name,
        key,
        transport,
        onSeats: (seats) => (guest.seats = seats),
      }),
    );
    return guest;
  }

  test('admits those who have the link, and each name and key once', async () => {
    const relay = createMemoryRelay();
    const anna = await enter(relay, 'anna', keys.anna);
    await enter(relay, 'relay', generateKey(), { ...invitation, secret: '0'.repeat(32) });
    await enter(relay, 'anna', generateKey());
    await enter(relay, 'constructor', generateKey());
    await enter(relay, 'eva', { ...generateKey(), publicKey: keys.ben.publicKey });
    for (const junk of [[], [1, 2, 3], Array(100).fill(7)]) relay.send('host', Uint8Array.from(junk));
    const link = decodeInvitation(encodeInvitation(invitation));
    const guests = [await enter(relay, 'ben', keys.ben, link), await enter(relay, 'dan', keys.dan, link)];
    await until(() => guests.every(({ seats }) => seats.length === 3));
    for (const { seats } of [anna, ...guests]) expect(rosterOf(invitation, seats)).toEqual(roster);
  });

  test('a guest who has the link cannot pose as the host, and another list has another fingerprint', async () => {
    const relay = createMemoryRelay();
    const ben = await enter(relay, 'ben', keys.ben);
    await enter(relay, 'anna', { ...keys.dan, publicKey: keys.anna.publicKey });
    let answers = 0;
    relay.listen(() => (answers += 1), 'guests');
    await until(() => answers > 0);
    expect(ben.seats).toEqual([]);
    const swapped = Object.entries({ ...roster.members, dan: generateKey().publicKey });
    expect(fingerprintOf(rosterOf(invitation, swapped))).not.toBe(fingerprintOf(roster));
  });
});
