import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { fromHex, toHex } from '../../../../src/base/bytes.ts';
import { decodeHeader } from '../../../../src/host/storage/segment.ts';
import { AgreementIndex } from '../../../../src/node/log/agreement-index.ts';
import { decodeWideAfter, encodeWideAfter } from '../../../../src/protocol/agreement/bracha87/codec.ts';
import { Agreements } from '../../../../src/protocol/member/agreements/agreements.ts';
import { Bracha87, Committee, decodeBracha87, encodeBracha87 } from '../../../../src/protocols.ts';
import { SURROUNDINGS } from '../../member/agreements-cluster.ts';

const GOLDEN = JSON.parse(
  readFileSync(new URL('../../../kit/golden/late-phases.json', import.meta.url), 'utf8'),
);
const committee = new Committee(4, 1);
const vote = (phase, sender, kind = 'initial') => ({
  kind: 'step',
  phase,
  step: 1,
  sender,
  body: { kind, value: 1 },
});

describe('the class without a last phase', () => {
  const make = (self) =>
    new Bracha87({ committee, self, toss: () => 0, phasesMax: Number.POSITIVE_INFINITY });

  test('a member that begins in phase 1 joins the others in phase 2^40, in bounded memory', () => {
    const phase = 2 ** 40;
    const members = committee.ids.map(make);
    const queue = [];
    const carry = (from, effects) => {
      for (const effect of effects) {
        const recipients = { broadcast: committee.ids, send: [effect.to] }[effect.kind] ?? [];
        for (const to of recipients) queue.push({ from, to, bytes: encodeBracha87(effect.message) });
      }
    };
    for (const self of [0, 1, 2]) {
      const message = vote(phase, self);
      carry(self, [...members[self].restore([message]), { kind: 'broadcast', message }]);
    }
    carry(3, members[3].propose(0));
    for (const { from, to, bytes } of queue) {
      const message = decodeBracha87(bytes, committee).value;
      // Member 0 falls silent after step 1, so member 3 is needed.
      if (from !== 0 || (message.step === 1 && message.phase === phase))
        carry(to, members[to].handle(from, message));
      expect(members[to].size).toBeLessThanOrEqual(35 * 12);
    }
    expect(members.slice(1).map(({ decision }) => decision?.value)).toEqual([1, 1, 1]);
  });

  test('a restarted member does not vote in a phase whose votes its log may have dropped', () => {
    const member = make(0);
    member.restore([vote(40, 0), vote(500, 1, 'echo')]);
    expect(member.handle(1, vote(41, 1))).toEqual([]);
    expect(member.handle(1, vote(494, 1))).toEqual([]);
    expect(member.handle(1, vote(495, 1))).toMatchObject([{ kind: 'broadcast' }]);
  });

  test("an echo of a liar's message does not move the window", () => {
    const member = make(0);
    member.restore([vote(40, 0), vote(500, 1, 'echo')]);
    member.handle(3, vote(500, 3));
    member.handle(1, vote(500, 3, 'echo'));
    expect(member.handle(2, vote(495, 2))).toHaveLength(1);
  });

  test('the default is still 256 phases, with the same bytes', () => {
    const member = new Bracha87({ committee, self: 0, toss: () => 0 });
    expect(member.handle(1, vote(256, 1))).toEqual([]);
    expect(member.handle(1, vote(257, 1))).toMatchObject([{ kind: 'fault' }]);
    expect(toHex(encodeBracha87(vote(257, 1)))).toBe('01010101000101');
  });
});

describe('the vectors of late phases', () => {
  function linked() {
    const member = new Agreements({ committee, self: 0, toss: () => 0, ...SURROUNDINGS });
    member.linkUp(1);
    return member;
  }
  const sent = (effects) => effects.filter(({ kind }) => kind === 'send').map(({ body }) => toHex(body));

  test.each(GOLDEN.messages)('$bytes', ({ message, bytes }) => {
    expect(toHex(encodeWideAfter(32, message))).toBe(bytes);
    expect(decodeWideAfter(32, fromHex(bytes), committee)).toEqual({ ok: true, value: message });
  });

  test.each(GOLDEN.refused)('$why is a fault', ({ bytes }) => {
    const effects = linked().handle(1, { topic: 'a', form: 'bit', body: fromHex(bytes) });
    expect(effects).toEqual([{ kind: 'fault', accused: 1, code: 'malformed-message' }]);
  });

  test.each(['bit', 'value'])('OFFER in an agreement on a %s gets ACCEPT, and opens no topic', (form) => {
    const member = linked();
    expect(sent(member.handle(1, { topic: 'a', form, body: fromHex(GOLDEN.offer[form]) }))).toEqual([
      GOLDEN.accept,
    ]);
    expect(member.size).toBe(0);
  });

  test('a peer gets late votes only after its ACCEPT on the present link', () => {
    const member = linked();
    const late = encodeWideAfter(32, vote(33, 0));
    const receive = (bytes) => sent(member.handle(1, { topic: 'a', form: 'bit', body: fromHex(bytes) }));
    expect(
      sent(member.restore({ open: [{ topic: 'a', form: 'bit', stated: [late] }], settled: [] })),
    ).toEqual([GOLDEN.offer.bit]);
    expect(receive(GOLDEN.accept)).toContain(toHex(late));
    member.linkUp(1);
    expect(receive('00')).toEqual([GOLDEN.offer.bit]);
  });

  test.each(GOLDEN.pruning)('of votes in the phases $voted the log keeps $kept', ({ voted, kept }) => {
    const bytesOf = (phase, head = []) => Uint8Array.of(...head, ...encodeWideAfter(32, vote(phase, 0)));
    const index = new AgreementIndex();
    const other = bytesOf(33, [6, 0, 2]);
    index.state({ topic: 'a', form: 'value', statement: other });
    for (const phase of voted) {
      index.state({ topic: 'a', form: 'value', statement: bytesOf(phase, [6, 0, 1]) });
      index.state({ topic: 'b', form: 'bit', statement: bytesOf(phase) });
    }
    expect(index.memory().open.map(({ stated }) => stated)).toEqual([
      [other, ...kept.map((phase) => bytesOf(phase, [6, 0, 1]))],
      kept.map((phase) => bytesOf(phase)),
    ]);
  });

  test.each(GOLDEN.headers)('a segment of version 7 in a log of version $follows', ({ follows, bytes }) => {
    expect(decodeHeader(fromHex(bytes))).toMatchObject({
      version: follows === 6 ? 6 : 1,
      summarised: true,
      withSkips: follows !== 2,
      firstSequence: 9,
    });
  });
});
