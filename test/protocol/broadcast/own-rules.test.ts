import { expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { portableSha256 } from '../../../src/base/crypto/digest.ts';
import { Bracha } from '../../../src/protocol/broadcast/bracha.ts';
import { rulesOf } from '../../../src/protocol/broadcast/rules.ts';

test.each([0, 1])(
  "with a program's own rules and f = %i, the sender's ECHO does not count towards early delivery",
  (f) => {
    const committee = new Committee(4, f);
    const rules = { ...rulesOf(committee, 'classic'), deliverEarly: 3 };
    const member = new Bracha({
      committee,
      rules,
      self: 1,
      sender: 0,
      digestOf: portableSha256,
      valid: () => true,
      payloadBytesMax: 1,
    });
    const payload = Uint8Array.of(7);
    member.handle(0, { kind: 'initial', payload });
    const hasDelivered = committee.ids.map((from) => {
      member.handle(from, { kind: 'echo', digest: portableSha256(payload) });
      return member.terminated;
    });
    expect(hasDelivered).toEqual([false, false, false, true]);
  },
);
