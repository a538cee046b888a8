import { expect, test } from 'vitest';
import { approveCluster, requireSuccessor } from '../../src/clusters/host/membership/definition/approvals.ts';
import { Identity } from '../../src/clusters/host/membership/identity/identity.ts';
import { nativeCrypto } from '../../src/host/signatures/signature.ts';
import { auditWith } from '../../src/proof/audit.ts';
import { auditReceiptWith } from '../../src/proof/audit-receipt.ts';
import { approvedBytes } from '../../src/proof/definition.ts';
import { followEpochs } from '../../src/proof/portable.ts';
import { verifyReceiptWith } from '../../src/proof/verify-receipt.ts';
import {
  fetchFrom,
  firstEpoch,
  identity,
  namesOf,
  nextEpoch,
  recovery,
  SampleRecord,
  sha256,
  textOf,
  verdict,
} from '../kit/proof.ts';

const KEPT = 21;
const lost = new SampleRecord(40);
const present = new SampleRecord(30, (leaf) => (leaf < KEPT ? `message ${leaf + 1}` : `again ${leaf + 1}`));
const first = firstEpoch();
const second = nextEpoch(first, { add: ['vandelay'] });
const toSecond = lost.handover(second, 10, namesOf(second));

const third = recovery(lost, second, KEPT, ['wayne', 'xanadu', 'yoyodyne', 'zorg']);
const fourth = nextEpoch(third);
const handovers = [
  toSecond,
  present.handover(third, KEPT, namesOf(third)),
  present.handover(fourth, 25, namesOf(fourth)),
];
const all = [first, second, third, fourth];
const follow = ({ digest }, definitions = all, ends = handovers) =>
  followEpochs({ digest, definitions: definitions.map(textOf), handovers: ends });
const verify = (receipt, trust) =>
  verifyReceiptWith(nativeCrypto, receipt, { refuseRetired: false, ...trust });
const exported = fetchFrom(present.files(present.checkpoint(fourth), all, handovers));
const audit = (definition, last) =>
  auditWith(nativeCrypto, { fetch: exported, digest: definition.digest, last });
const breaks = [{ epoch: 3, index: KEPT }];

test('nobody goes on to a recovered definition by itself, even if it is approved and handed over', async () => {
  const approved = namesOf(second).reduce(
    (next, name) => next.withApproval(name, identity(name).sign(approvedBytes(next))),
    third,
  );
  expect(() => requireSuccessor(second, approved)).toThrow(/is a recovered one/);
  expect(() => approveCluster(second, third, identity('acme'))).toThrow(/is a recovered one/);
  expect(verdict(() => follow(first, [first, second, approved], handovers.slice(0, 2)))).toBe('recovered');
  await expect(audit(second)).rejects.toThrow(/chain of signatures is broken at epoch 3.*index 21/);
});

test.each([
  ['the recovered digest', third],
  ['a later one', fourth],
])('with %s, old receipts verify up to the checkpoint, and no further', async (_, trusted) => {
  const report = await audit(trusted);
  expect(report).toMatchObject({ size: 30, epoch: 4, breaks });
  for (const epochs of [follow(trusted), report.epochs]) {
    expect(verify(lost.receipt(3, lost.checkpoint(first, 8)), { epochs })).toMatchObject({
      index: 4,
      epoch: 1,
      breaks,
    });
    expect(verify(lost.receipt(20, lost.checkpoint(second, KEPT)), { epochs }).signers).toHaveLength(4);
    expect(verify(present.receipt(KEPT, present.checkpoint(third, 24)), { epochs })).toMatchObject({
      index: 22,
      epoch: 3,
    });
    const voided = () => verify(lost.receipt(KEPT, lost.checkpoint(second, 22)), { epochs });
    expect(voided).toThrow(
      expect.objectContaining({ reason: 'beyond-epoch', hint: expect.stringMatching(/recovered/) }),
    );
  }
});

test('the recovered file alone proves each kept entry, whichever checkpoint its receipt has', () => {
  const cluster = textOf(third);
  for (const size of [1, 16, 20, KEPT, 22, 32, 40]) {
    const checkpoint = lost.checkpoint(second, size);
    for (const leaf of [0, 15, 16, 19, 20, 21, 39].filter((leaf) => leaf < size)) {
      const check = () => verify(lost.receipt(leaf, checkpoint), { cluster, payload: `message ${leaf + 1}` });
      // A path that ends below the edge needs the keys that signed it.
      const reaches = size >= (leaf < 16 ? 16 : leaf < 20 ? 20 : KEPT);
      if (leaf >= KEPT || !reaches) expect(check).toThrow(/signed|signature/);
      else
        expect(check()).toMatchObject({
          index: leaf + 1,
          isByRecovery: true,
          signers: [],
          size: KEPT,
          breaks,
        });
    }
  }
  const forged = new SampleRecord(40, (leaf) => (leaf === 3 ? 'pay me' : `message ${leaf + 1}`));
  expect(verdict(() => verify(forged.receipt(3, forged.checkpoint(second)), { cluster }))).toBe(
    'too-few-signatures',
  );
  expect(verdict(() => verify(forged.receipt(3, forged.checkpoint(second)), { epochs: follow(third) }))).toBe(
    'beyond-epoch',
  );
});

test('the source of a recovery confirms the receipts that were kept, and no forged ones', async () => {
  const fetch = fetchFrom(lost.files(lost.checkpoint(second, KEPT), [first, second], [toSecond]));
  const judged = (record) =>
    verdict(() =>
      auditReceiptWith(nativeCrypto, record.receipt(3, record.checkpoint(first, 8)), {
        fetch,
        cluster: textOf(third),
      }),
    );
  const forged = new SampleRecord(8, () => 'pay me');
  expect([await judged(lost), await judged(forged)]).toEqual(['accepted', 'retired']);
});

test('a recovery cannot reuse a key, nor cut into an epoch before the last', () => {
  const keyOf = (name) => (name === 'acme' ? identity(name) : new Identity(name, sha256('new', name)));
  for (const wrong of [
    recovery(lost, second, KEPT, namesOf(first), keyOf),
    recovery(lost, second, 9, namesOf(third)),
  ])
    expect(verdict(() => follow(wrong, [first, second, wrong], [toSecond]))).toBe('broken-chain');
});

test('an auditor hears if the recovery has cut off what it had seen', async () => {
  const seenAt = async (size, definitions, ends) => {
    const fetch = fetchFrom(lost.files(lost.checkpoint(definitions.at(-1), size), definitions, ends));
    return (await auditWith(nativeCrypto, { fetch, digest: first.digest })).seen;
  };
  expect(await verdict(async () => audit(third, await seenAt(KEPT, [first, second], [toSecond])))).toBe(
    'accepted',
  );
  await expect(audit(third, await seenAt(24, [first, second], [toSecond]))).rejects.toThrow(
    /kept 21 entries, and 24 were seen/,
  );
  const rival = nextEpoch(second);
  const inRival = await seenAt(
    28,
    [first, second, rival],
    [toSecond, lost.handover(rival, 26, namesOf(rival))],
  );
  expect(await verdict(() => audit(third, inRival))).toBe('recovered');
});
