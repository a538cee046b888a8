import { describe, expect, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { nativeCrypto } from '../../src/host/signatures/signature.ts';
import { auditWith } from '../../src/proof/audit.ts';
import { allEpochs, auditReceiptWith } from '../../src/proof/audit-receipt.ts';
import { formatContents } from '../../src/proof/layout.ts';
import { checkedLinks } from '../../src/proof/links.ts';
import { followEpochs } from '../../src/proof/portable.ts';
import { verifyReceiptWith } from '../../src/proof/verify-receipt.ts';
import { fetchFrom, firstEpoch, namesOf, nextEpoch, SampleRecord, textOf, verdict } from '../kit/proof.ts';

const NAMES = Array.from({ length: 12 }, (_, at) => `p${at}`);
const record = new SampleRecord(300);
const invented = new SampleRecord(300, (leaf) => `pay mallory ${leaf}`);
const first = firstEpoch();
const second = nextEpoch(first, {
  add: ['vandelay', 'wayne', 'xanadu'],
  without: ['acme', 'globex', 'initech'],
});
const handover = record.handover(second, 280, namesOf(second));
const exported = (sample, checkpoint, end = handover) => sample.files(checkpoint, [first, second], [end]);
const files = exported(record, record.checkpoint(second));
const audited = (source, options = {}) =>
  auditWith(nativeCrypto, { fetch: fetchFrom(source), digest: first.digest, ...options });

describe('a receipt of retired keys', () => {
  const judged = (receipt, source = files, digest = first.digest) =>
    verdict(() => auditReceiptWith(nativeCrypto, receipt, { fetch: fetchFrom(source), digest }));
  const old = (sample, size) => sample.receipt(0, sample.checkpoint(first, size));

  test.each([1, 256, 279])('at size %i counts only if the present record confirms it', async (size) => {
    for (const { digest } of [first, second]) {
      expect(await judged(old(record, size), files, digest)).toBe('accepted');
      expect(await judged(old(invented, size), files, digest)).toBe('retired');
    }
  });

  test('is not confirmed by a record that the same keys have invented', async () => {
    const forgedEnd = invented.handover(second, 9, namesOf(first));
    for (const end of [handover, forgedEnd]) {
      const forged = exported(invented, invented.checkpoint(first, 9), end);
      expect(await judged(old(invented, 9), forged)).toBe('rolled-back');
      expect(await verdict(() => audited(forged))).toBe('rolled-back');
    }
  });

  test('is refused, or marked on demand, by a verifier that has no tiles', async () => {
    const { epochs } = await audited(files);
    const check = (receipt, refuseRetired) =>
      verifyReceiptWith(nativeCrypto, receipt, { epochs, refuseRetired });
    expect(check(old(invented, 9), false).isRetired).toBe(true);
    expect(verdict(() => verifyReceiptWith(nativeCrypto, old(invented, 9), { epochs }))).toBe('retired');
    expect(verdict(() => check(old(invented, 9), undefined))).toBe('retired');
    expect(verdict(() => check(old(invented, 9), true))).toBe('retired');
    expect(check(record.receipt(0, record.checkpoint(second)), true)).not.toHaveProperty('isRetired');
  });
});

test.each([4, 5, 6, 7, 10])('of %i members, f keys in force do not make up for retired ones', async (n) => {
  const before = firstEpoch({ names: NAMES.slice(0, n) });
  const { f, quorums } = before.committee;
  const signers = namesOf(before).slice(0, quorums.approve);
  const receipt = record.receipt(0, record.checkpoint(before, 5, signers));
  const isRetired = async (kept) => {
    const without = signers.slice(kept);
    const after = nextEpoch(before, { add: without.map((name) => `new-${name}`), without });
    const source = record.files(
      record.checkpoint(after, 9),
      [before, after],
      [record.handover(after, 7, namesOf(after))],
    );
    const epochs = await allEpochs(nativeCrypto, { fetch: fetchFrom(source), digest: before.digest });
    return verifyReceiptWith(nativeCrypto, receipt, { epochs, refuseRetired: false }).isRetired;
  };
  expect([await isRetired(f), await isRetired(n - quorums.approve + 1)]).toEqual([true, undefined]);
});

test('retired keys alone cannot say at which index a record began', async () => {
  const before = firstEpoch({ record: false });
  const after = nextEpoch(before, { add: NAMES.slice(0, 4), without: namesOf(before) });
  const firstIndex = async (signers) => {
    const source = record.files(
      record.checkpoint(after, 9),
      [before, after],
      [record.handover(after, 0, signers, 40)],
    );
    return (await audited(source, { digest: before.digest })).epochs.firstIndex;
  };
  expect([await firstIndex(namesOf(after)), await firstIndex(namesOf(before))]).toEqual([41, undefined]);
});

test('a second successor by retired keys does not win by coming first', () => {
  const rival = nextEpoch(first, { add: NAMES.slice(0, 3), without: ['acme', 'globex', 'initech'] });
  const follow = (handovers) =>
    followEpochs({
      digest: first.digest,
      definitions: [first, rival, second, second].map(textOf),
      handovers,
    });
  expect(follow([handover]).epochs[1].digest).toBe(toHex(second.digest));
  expect(() => follow([invented.handover(rival, 9, namesOf(rival)), handover])).toThrow('two different');
});

test('an audit fetches the checkpoint again if the keys change under it', async () => {
  const checkpoints = [exported(record, record.checkpoint(first, 9)), files].map((each) =>
    each.get('checkpoint'),
  );
  const fetch = async (path) => (path === 'checkpoint' ? checkpoints.shift() : files.get(path));
  expect(await audited(files, { fetch })).toMatchObject({ size: 300, epoch: 2 });
});

test('an export that names its last epoch cannot lose it unnoticed', async () => {
  const cut = record.files(record.checkpoint(first, 9), [first]);
  cut.set('record.json', Buffer.from(formatContents(1, 2)));
  expect(await verdict(() => audited(cut))).toBe('missing');
});

test('nothing that is returned or kept has a line or a field that nobody verified', async () => {
  const line = '\u2014 \x1b[2J<img/src=x> AAAAAAA=\n';
  const receipt = record.receipt(0, record.checkpoint(first));
  expect(verifyReceiptWith(nativeCrypto, receipt + line, { cluster: textOf(first) }).text).toBe(receipt);
  const checkpoint = String(files.get('checkpoint'));
  const { seen } = await audited(new Map([...files, ['checkpoint', Buffer.from(checkpoint + line)]]));
  expect(seen.checkpoint).toBe(checkpoint);

  const padded = (text, fields = {}) => {
    const file = JSON.parse(text);
    const signatures = { ...file.signatures, '<img>': toHex(new Uint8Array(64)) };
    return JSON.stringify({ ...file, ...fields, signatures });
  };
  const given = [
    { definition: padded(textOf(first)), handover: padded(handover, { note: 'paid' }) },
    { definition: textOf(second), handover },
  ];
  expect(checkedLinks(nativeCrypto, given)).toEqual([
    { definition: textOf(first), handover },
    { definition: textOf(second), handover: undefined },
  ]);
});
