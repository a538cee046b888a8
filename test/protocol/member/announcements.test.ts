import { describe, expect, test } from 'vitest';
import { AGREEMENT_FORMS } from '../../../src/base/codec/agreement-frame.ts';
import { Committee } from '../../../src/base/committee/committee.ts';
import { Agreements } from '../../../src/protocol/member/agreements/agreements.ts';
import { ANNOUNCEMENTS_MAX } from '../../../src/protocol/member/agreements/announcements.ts';
import { decideMessage } from '../../../src/protocol/member/agreements/forms.ts';
import { PredictableCoin } from '../../../src/testing.ts';
import { SURROUNDINGS } from './agreements-cluster.ts';

const committee = new Committee(7, 2);
const self = committee.member(6);

describe.each(AGREEMENT_FORMS)('a member without room for any topic of its peers, in the form %s', (form) => {
  const isBit = form.endsWith('bit');
  const asValue = (bit) => (isBit ? bit : Uint8Array.of(7, bit));
  const tell = (member, topic, senders, bit = 1) => {
    for (const from of senders)
      member.handle(from, { topic, form, body: decideMessage(form, { value: asValue(bit), round: from }) });
  };

  function full() {
    const coin = new PredictableCoin({ committee, self, seed: 1 });
    const limits = { peerMax: 1, peerValuesMax: 1 };
    const member = new Agreements({ committee, self, coin, toss: () => 0, ...limits, ...SURROUNDINGS });
    for (let from = 0; from < 6; from += 1) tell(member, `filler ${from}`, [from]);
    return member;
  }

  test('adopts what f+1 peers announce, and the next decision when that agreement has ended', () => {
    const member = full();
    for (const topic of ['a', 'b']) tell(member, topic, [2, 3, 4]);
    expect(member.decision({ topic: 'a', form })?.value).toEqual(asValue(1));
    expect(member.size).toBe(7);
    for (const topic of ['a', 'b']) tell(member, topic, [5]);
    expect(member.decision({ topic: 'b', form })?.value).toEqual(asValue(1));
    expect(member.size).toBe(6);
  });

  test('needs no room for a decision that it ends itself', () => {
    const member = full();
    tell(member, 'a', [2, 3, 4]);
    tell(member, 'b', [2, 3, 4, 5]);
    expect(member.decision({ topic: 'b', form })?.value).toEqual(asValue(1));
    expect(member.size).toBe(7);
  });

  test('opens nothing for repeated or different announcements', () => {
    const member = full();
    tell(member, 'a', [0, 1, 0, 1], 0);
    tell(member, 'a', [2]);
    expect(member.size).toBe(6);
  });

  test('keeps only the last announcements of a peer, whose flood displaces no others', () => {
    const member = full();
    tell(member, 'a', [0, 2]);
    for (let at = 0; at < ANNOUNCEMENTS_MAX; at += 1) tell(member, `flood ${at}`, [0]);
    tell(member, 'a', [3]);
    expect(member.decision({ topic: 'a', form })).toBeUndefined();
    tell(member, 'a', [4]);
    expect(member.decision({ topic: 'a', form })?.value).toEqual(asValue(1));
  });
});
