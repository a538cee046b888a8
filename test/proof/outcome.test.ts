import { expect, test } from 'vitest';
import { toBase64 } from '../../src/base/base64.ts';
import { toHex } from '../../src/base/bytes.ts';
import { MACHINE_PLATFORM } from '../../src/clusters/host/platform/machine.ts';
import { Machine } from '../../src/clusters/machine/executor/machine.ts';
import { Refusal } from '../../src/clusters/machine/executor/model/refusal.ts';
import { checkRules } from '../../src/clusters/machine/executor/rules/check-rules.ts';
import { encodeSealEntry } from '../../src/proof/outcome.ts';
import { hashBytesWith } from '../../src/proof/trie/byte-string.ts';
import { encodeKey } from '../../src/proof/trie/key.ts';
import { MemoryStates } from '../../src/proof/trie/memory.ts';
import { followEpochs, verifyOutcome, verifyReceipt, verifySeal, verifyValue } from '../../src/verify.ts';
import { entryOf } from '../kit/executor.ts';
import { firstEpoch, namesOf, nextEpoch, SampleRecord, sha256, textOf, verdict } from '../kit/proof.ts';

const first = firstEpoch();
const trust = { cluster: textOf(first), machine: 'bank' };

/** The outcome log of a real machine: a payment at index 7, a refusal at 8, and a seal. */
const log = new SampleRecord(0);
const store = await new MemoryStates(hashBytesWith(sha256)).open('bank', { owner: 'test' });
const rules = checkRules({
  name: 'bank',
  transact(tx, { to, amount }) {
    if (amount > 100) throw new Refusal('no-funds');
    tx.put(['balance', to], { amount, currency: 'EUR' });
    return { paid: amount, fee: 0 };
  },
});
const machine = new Machine({ rules, store, platform: MACHINE_PLATFORM, self: 'acme', origin: 'settle' });
for (const [index, amount] of [
  [7, 10],
  [8, 500],
]) {
  const { payload } = machine.pack(
    [machine.prepare({ to: 'globex', amount }, undefined)],
    '0'.repeat(32),
    1_000,
  );
  const steps = machine.apply({
    payload,
    from: 'acme',
    index,
    epoch: { number: 1, names: namesOf(first), f: 1 },
  });
  log.entries.push(...steps.flatMap(({ leaf }) => (leaf ? entryOf(leaf) : [])));
}
const root = await store.commit(machine.save().batch.writes, new Uint8Array(0));
log.entries.push(encodeSealEntry({ index: 8, root, version: 1, now: 0 }));

function receipt(leaf, { path = '/state/bank', signers = namesOf(first).slice(1) } = {}) {
  return log.receipt(leaf, log.checkpoint({ record: { origin: first.record.origin + path } }, 3, signers));
}

const paid = { ...trust, command: { amount: 10, to: 'globex' }, result: { fee: 0, paid: 10 } };
const refused = { ...trust, command: { to: 'globex', amount: 500 }, refused: 'no-funds' };

test('a receipt proves the result or the refusal of a command', () => {
  expect(verifyOutcome(receipt(0), paid)).toMatchObject({
    index: 7,
    from: 'acme',
    repeated: false,
    epoch: 1,
  });
  expect(verifyOutcome(receipt(1, { path: '/state/bank@5' }), refused)).toMatchObject({ index: 8 });
});

test('a verifier names the beginning of the machine, and can demand one', () => {
  const later = receipt(0, { path: '/state/bank@5' });
  expect(verifyOutcome(receipt(0), { ...paid, beginning: 0 })).toMatchObject({ beginning: 0 });
  expect(verifyOutcome(later, paid)).toMatchObject({
    beginning: 5,
    log: `${first.record.origin}/state/bank@5`,
  });
  expect([0, 5, 6].map((beginning) => verdict(() => verifyOutcome(later, { ...paid, beginning })))).toEqual([
    'other-record',
    'accepted',
    'other-record',
  ]);
  const seal = receipt(2, { path: '/state/bank@5' });
  expect(verifySeal(seal, trust).beginning).toBe(5);
  expect(verdict(() => verifySeal(seal, { ...trust, beginning: 0 }))).toBe('other-record');
  expect(() => verifySeal(seal, { ...trust, beginning: '5' })).toThrow(/beginning/);
});

test('what JSON cannot hold does not pass for the value that it would be written as', () => {
  const signed = new SampleRecord(0);
  const entry = Buffer.from(log.entries[0]);
  sha256('[null,{}]').copy(entry, 44);
  signed.entries.push(entry);
  const text = signed.receipt(
    0,
    signed.checkpoint({ record: { origin: `${first.record.origin}/state/bank` } }, 1, namesOf(first)),
  );
  const judged = (result) => verdict(() => verifyOutcome(text, { ...paid, result }));
  expect(judged([null, {}])).toBe('accepted');
  for (const result of [
    JSON.parse('[1e999,{}]'),
    [Number.NaN, {}],
    [null, new Date(0)],
    [null, new Map([[1, 2]])],
    [1n, {}],
  ])
    expect(judged(result)).toBe('other-payload');
});

test.each([
  ['a beginning that no member writes', receipt(0, { path: '/state/bank@05' }), paid, 'other-record'],
  ['another result', receipt(0), { ...paid, result: { fee: 0, paid: 11 } }, 'other-payload'],
  ['a refused command as accepted', receipt(1), { ...refused, refused: undefined }, 'other-payload'],
  ['a seal', receipt(2), paid, 'other-payload'],
  ['another machine', receipt(0, { path: '/state/bank2' }), paid, 'other-record'],
  ['the record itself', receipt(0, { path: '' }), paid, 'other-record'],
  ['two signatures', receipt(0, { signers: ['acme', 'globex'] }), paid, 'too-few-signatures'],
  ['another place', receipt(0).replace('index 0', 'index 1'), paid, 'not-included'],
])('%s is refused', (_, text, options, reason) =>
  expect(verdict(() => verifyOutcome(text, options))).toBe(reason),
);

test('it is no receipt of the record', () => {
  expect(verdict(() => verifyReceipt(receipt(0), { cluster: trust.cluster }))).toBe('other-record');
});

test('the keys of an epoch sign no outcome after its end', () => {
  const second = nextEpoch(first, { add: ['vandelay', 'wayne'], without: ['acme', 'globex'] });
  const handovers = [new SampleRecord(7).handover(second, 7, namesOf(first))];
  const epochs = followEpochs({
    digest: toHex(first.digest),
    definitions: [first, second].map(textOf),
    handovers,
  });
  const judged = (leaf, claim, options) =>
    verdict(() => verifyOutcome(receipt(leaf, options), { ...claim, cluster: undefined, epochs }));
  expect([judged(0, paid), judged(1, refused)]).toEqual(['accepted', 'beyond-epoch']);
  expect(judged(0, paid, { signers: namesOf(second) })).toBe('accepted');
});

test('a seal and a way through the trie prove a value, or that there is none', () => {
  const proven = (key, value) => ({
    key,
    value,
    proof: toBase64(store.prove(encodeKey(key))),
    receipt: receipt(2),
  });
  const balance = proven(['balance', 'globex'], { currency: 'EUR', amount: 10 });
  expect(verifyValue(balance, trust)).toMatchObject({ index: 8, version: 1 });
  expect(verifyValue(proven(['balance', 'acme']), trust)).toMatchObject({ index: 8 });
  const changes = [
    { value: 11 },
    { value: undefined },
    { key: ['balance', 'acme'] },
    { key: 'balance' },
    { proof: '!' },
    { receipt: receipt(0) },
  ];
  expect(changes.map((change) => verdict(() => verifyValue({ ...balance, ...change }, trust)))).toEqual([
    ...Array(3).fill('not-included'),
    ...Array(3).fill('malformed'),
  ]);
});
