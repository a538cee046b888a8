import { describe, expect, test } from 'vitest';
import type { Bit } from '../../../../src/base/bit.ts';
import type { AgreementMessage } from '../../../../src/base/codec/agreement-message.ts';
import { Committee } from '../../../../src/base/committee/committee.ts';
import { UsageError } from '../../../../src/base/quorumcast-error.ts';
import { BinaryAgreement } from '../../../../src/protocol/agreement/mmr/binary-agreement.ts';
import type { Coin } from '../../../../src/protocol/coin/coin.ts';
import { LocalCoin } from '../../../../src/protocol/coin/local.ts';
import { NOTHING } from '../../../../src/protocol/protocol.ts';
import { makeAgreement, SCOPE } from './subject.ts';

const committee = new Committee(4, 1);
const [p0, p1, p2, p3] = [0, 1, 2, 3].map((id) => committee.member(id));
if (p0 === undefined || p1 === undefined || p2 === undefined || p3 === undefined)
  throw new Error('four members');

const bval = (value: Bit, round = 1): AgreementMessage => ({ kind: 'bval', round, value });
const said = (effects: readonly { readonly kind: string; readonly message?: unknown }[]): unknown[] =>
  effects.filter(({ kind }) => kind === 'broadcast').map(({ message }) => message);

test('a local coin is refused: members would decide differently', () => {
  const coin = new LocalCoin(() => 0);
  expect(() => new BinaryAgreement({ committee, self: p0, coin, scope: SCOPE })).toThrow(UsageError);
});

describe('one member', () => {
  test('sends nothing before it has proposed, and then everything that is due', () => {
    const machine = makeAgreement(committee, p0, 1);
    expect(machine.inspect().waitingFor).toBe('proposal');
    for (const from of [p1, p2, p3]) expect(machine.handle(from, bval(1))).toBe(NOTHING);
    expect(said(machine.propose(0))).toEqual([bval(0), bval(1), { kind: 'aux', round: 1, value: 1 }]);
    expect(machine.inspect()).toMatchObject({ round: 1, estimate: 0, waitingFor: 'aux', bvals: [0, 3] });
  });

  test('reports what it waits for, and from which members', () => {
    const machine = makeAgreement(committee, p0, 1);
    machine.propose(1);
    machine.handle(p0, bval(1));
    machine.handle(p2, bval(1));
    expect(machine.inspect()).toMatchObject({ waitingFor: 'bval', missing: [p1, p3] });
  });

  test('adopts what f+1 decided although it has not proposed, and ends with n-f', () => {
    const machine = makeAgreement(committee, p0, 1);
    const decide = { kind: 'decide', round: 3, value: 1 } as const;
    expect(machine.handle(p1, decide)).toBe(NOTHING);
    expect(machine.handle(p2, decide)).toEqual([
      { kind: 'broadcast', message: { kind: 'decide', round: 0, value: 1 } },
      { kind: 'output', output: { value: 1, round: 0 } },
    ]);
    expect(machine.propose(0)).toBe(NOTHING);
    expect(machine.terminated).toBe(false);
    machine.handle(p0, { kind: 'decide', round: 0, value: 1 });
    expect(machine.terminated).toBe(true);
    expect(machine.owedTo(p3)).toEqual([{ kind: 'decide', round: 0, value: 1 }]);
  });

  test('accuses a member that contradicts itself, and counts its first statement', () => {
    const machine = makeAgreement(committee, p0, 1);
    machine.propose(1);
    const pairs: readonly [AgreementMessage, AgreementMessage, string][] = [
      [{ kind: 'aux', round: 1, value: 0 }, { kind: 'aux', round: 1, value: 1 }, 'conflicting-aux'],
      [{ kind: 'conf', round: 1, values: 1 }, { kind: 'conf', round: 1, values: 3 }, 'conflicting-conf'],
      [{ kind: 'decide', round: 1, value: 0 }, { kind: 'decide', round: 2, value: 0 }, 'conflicting-decide'],
    ];
    for (const [first, second, code] of pairs) {
      expect(machine.handle(p3, first)).toBe(NOTHING);
      expect(machine.handle(p3, first)).toBe(NOTHING);
      expect(machine.handle(p3, second)).toEqual([{ kind: 'fault', accused: p3, code }]);
    }
  });

  test('accuses a member that releases a share of another', () => {
    const machine = makeAgreement(committee, p0, 1);
    machine.propose(1);
    expect(machine.handle(p3, { kind: 'share', round: 1, share: Uint8Array.of(1, 2, 3, 4) })).toEqual([
      { kind: 'fault', accused: p3, code: 'bad-coin-share' },
    ]);
  });

  test('accuses members whose shares turn out wrong later, and continues', () => {
    const exposed = [[], [p1, p2], []];
    const coin: Coin = {
      common: true,
      shareBytesMax: 1,
      toss: () => ({
        share: () => Uint8Array.of(0),
        add: (from) => (from === p3 ? 'invalid' : 'counted'),
        exposed: () => exposed.shift() ?? [],
        value: () => undefined,
      }),
    };
    const machine = new BinaryAgreement({ committee, self: p0, coin, scope: SCOPE });
    machine.propose(1);
    const share = { kind: 'share', round: 1, share: Uint8Array.of(1) } as const;
    expect(machine.handle(p1, share)).toBe(NOTHING);
    expect(machine.handle(p3, share)).toEqual(
      [p1, p2, p3].map((accused) => ({ kind: 'fault', accused, code: 'bad-coin-share' })),
    );
    expect(machine.handle(p2, share)).toBe(NOTHING);
  });

  test('keeps a few rounds ahead, and requests again what it dropped', () => {
    const machine = makeAgreement(committee, p0, 1);
    machine.propose(1);
    const size = machine.fingerprint().length;
    for (let round = 5; round < 500; round += 1) machine.handle(p3, bval(1, round));
    expect(machine.fingerprint().length).toBe(size);
  });

  test('restores its estimate, its AUX and its CONF after a restart', () => {
    const before: AgreementMessage[] = [
      bval(0),
      bval(1),
      { kind: 'aux', round: 1, value: 1 },
      { kind: 'conf', round: 1, values: 3 },
      bval(1, 2),
    ];
    const machine = makeAgreement(committee, p0, 1);
    expect(machine.restore(before)).toBe(NOTHING);
    expect(machine.inspect()).toMatchObject({ round: 2, estimate: 1, waitingFor: 'bval' });
    expect(machine.owedTo(p1)).toEqual(before);
    expect(() => machine.propose(0)).toThrow(UsageError);
  });

  test('outputs its decision again after a restart', () => {
    const machine = makeAgreement(committee, p0, 1);
    const effects = machine.restore([bval(1), { kind: 'decide', round: 1, value: 1 }]);
    expect(effects).toEqual([{ kind: 'output', output: { value: 1, round: 1 } }]);
  });
});

describe('a member of seven that has adopted the decision 1', () => {
  const seven = new Committee(7, 2);
  const sentTo = (peer, effects) => effects.filter(({ to }) => to === peer).map(({ message }) => message);
  const hear = (machine, message) => [2, 3, 4].flatMap((from) => machine.handle(from, message));
  const adopt = (machine) =>
    [0, 1, 2].flatMap((from) => machine.handle(from, { kind: 'decide', round: 9, value: 1 }));

  test('relays 0 in rounds that it never entered, however many there are', () => {
    const machine = makeAgreement(seven, seven.member(6), 1);
    hear(machine, bval(0, 1));
    hear(machine, bval(0, 5));
    expect(sentTo(5, adopt(machine))).toEqual([bval(0, 1)]);
    expect(sentTo(3, hear(machine, bval(0, 2)))).toEqual([bval(0, 2), { kind: 'again', round: 5 }]);
    expect(sentTo(5, hear(machine, bval(0, 5)))).toEqual([bval(0, 5)]);
    expect(sentTo(5, machine.handle(seven.member(5), { kind: 'again', round: 5 }))).toEqual([bval(0, 5)]);
    expect(machine.owedTo(seven.member(5))).toMatchObject([
      bval(0, 1),
      bval(0, 2),
      bval(0, 5),
      { kind: 'decide' },
    ]);
  });

  test('logs a relay as AGAIN, and relays nothing for the liars alone', () => {
    const machine = makeAgreement(seven, seven.member(6), 1);
    adopt(machine);
    expect([0, 1].flatMap((from) => machine.handle(seven.member(from), bval(0, 2)))).toEqual([]);
    expect(said(hear(machine, bval(0, 2)))).toEqual([{ kind: 'again', round: 2 }]);
  });

  test('has its relays after a restart, and goes on from the last', () => {
    const machine = makeAgreement(seven, seven.member(6), 1);
    const log = said([...adopt(machine), ...hear(machine, bval(0, 4))]);
    const restarted = makeAgreement(seven, seven.member(6), 1);
    restarted.restore(log);
    expect(restarted.owedTo(seven.member(5))).toMatchObject([bval(0, 4), { kind: 'decide' }]);
    expect(sentTo(5, hear(restarted, bval(0, 7)))).toEqual([bval(0, 7)]);
  });

  test('gets the votes of a peer again, which it needs for relaying after a restart', () => {
    const peer = makeAgreement(seven, seven.member(5), 1);
    peer.propose(0);
    peer.handle(seven.member(6), { kind: 'decide', round: 0, value: 1 });
    expect(peer.owedTo(seven.member(6))).toEqual([bval(0)]);
  });
});
