import { describe, expect, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { nativeCrypto } from '../../src/host/signatures/signature.ts';
import { formatCheckpoint, parseCheckpoint } from '../../src/proof/checkpoint.ts';
import { policyOf } from '../../src/proof/epochs.ts';
import { formatPolicy, parsePolicy } from '../../src/proof/policy.ts';
import { verifyReceiptWith } from '../../src/proof/verify-receipt.ts';
import { followEpochs, UsageError, verifyReceipt } from '../../src/verify.ts';
import {
  firstEpoch,
  flipped,
  namesOf,
  nextEpoch,
  SampleRecord,
  sha256,
  TIME,
  textOf,
  verdict,
} from '../kit/proof.ts';

const first = firstEpoch();
const cluster = textOf(first);
const record = new SampleRecord(30);
const checkpoint = record.checkpoint(first);
const receipt = record.receipt(5, checkpoint);
const policy = formatPolicy(nativeCrypto, policyOf(first));
const judged = (text, options = { cluster }) => verdict(() => verifyReceiptWith(nativeCrypto, text, options));

describe('a receipt', () => {
  test('says who sent what, where it stands and who signed', () => {
    const verified = verifyReceipt(receipt, { cluster, payload: 'message 6' });
    expect(verified).toMatchObject({
      epoch: 1,
      index: 6,
      leaf: 5,
      from: 'globex',
      seq: 2,
      digest: toHex(sha256('message 6')),
      size: 30,
      quorum: 3,
      members: 4,
      text: receipt,
    });
    expect(verified.signers).toEqual(['acme', 'globex', 'initech'].map((name) => ({ name, time: TIME })));
    expect([verified.path[0], verified.path.at(-1)]).toEqual([record.root(6, 5), record.root(30)].map(toHex));
    expect(verifyReceipt(receipt, { policy })).toMatchObject({ epoch: undefined, index: undefined, leaf: 5 });
  });

  test.each([
    [4, 3],
    [5, 4],
    [6, 4],
    [7, 5],
    [8, 6],
  ])('of %i members takes %i signatures', (n, quorum) => {
    const names = Array.from({ length: n }, (_, i) => `p${i}`);
    const definition = firstEpoch({ names });
    const by = (count) =>
      judged(record.receipt(0, record.checkpoint(definition, 30, names.slice(-count))), {
        cluster: textOf(definition),
      });
    expect([by(quorum - 1), by(quorum)]).toEqual(['too-few-signatures', 'accepted']);
  });

  const signedBy = (...names) => record.receipt(5, record.checkpoint(first, 30, names));
  const withLines = (signatures) => record.receipt(5, { ...checkpoint, signatures });
  const forged = new SampleRecord(30, (leaf) => `forged ${leaf}`);
  const [label, ...members] = checkpoint.signatures;
  test.each([
    ['one member three times', signedBy('acme', 'acme', 'acme'), 'too-few-signatures'],
    ['the key of the log alone', signedBy(), 'too-few-signatures'],
    ['a stranger as the third', signedBy('acme', 'globex', 'wayne'), 'too-few-signatures'],
    [
      'one wrong signature beside a quorum',
      withLines([label, ...members, forged.checkpoint(first, 30, ['umbrella']).signatures[1]]),
      'bad-signature',
    ],
    ['no line of the log', withLines(members), 'bad-signature'],
    [
      'another time',
      withLines([
        label,
        members[0],
        members[1],
        { ...members[2], signature: flipped(members[2].signature, 7) },
      ]),
      'bad-signature',
    ],
    [
      'another root under true signatures',
      forged.receipt(5, { ...checkpoint, root: forged.root(30) }),
      'bad-signature',
    ],
    ['another entry', forged.receipt(5, checkpoint), 'not-included'],
    ['another index', receipt.replace('index 5', 'index 4'), 'not-included'],
    [
      'another cluster of the same members',
      record.receipt(5, record.checkpoint(firstEpoch({ name: 'other' }))),
      'other-record',
    ],
    ['a line of extension', receipt.replace('=\n\n\u2014', '=\nmore\n\n\u2014'), 'malformed'],
    ['a second receipt', receipt + receipt, 'malformed'],
    ['a later format', receipt.replace('@v1', '@v2'), 'unknown-version'],
    ['endless text', receipt + 'x'.repeat(300_000), 'too-large'],
    ['nothing', '', 'malformed'],
  ])('with %s is refused', (_, text, reason) => expect(judged(text)).toBe(reason));

  test('is refused for another payload, and a payload that is undefined is a mistake', () => {
    expect(judged(receipt, { cluster, payload: 'message 6\n' })).toBe('other-payload');
    expect(judged(receipt, { cluster, payload: '' })).toBe('other-payload');
    for (const options of [{ cluster, payload: undefined }, {}, { cluster, policy }, undefined])
      expect(() => verifyReceipt(receipt, options)).toThrow(UsageError);
  });

  test('is refused by a definition that was edited, or has no record', () => {
    expect(judged(receipt, { cluster: cluster.replace('"faulty": 1', '"faulty": 0') })).toBe('broken-chain');
    expect(judged(receipt, { cluster: textOf(firstEpoch({ record: false })) })).toBe('no-record');
  });
});

describe('files that were saved again', () => {
  const wrapped = (text, width) =>
    text.replace(new RegExp(`^(.{1,${width}})(?: |$)|(.{1,${width}})(?: |$)|(\\S+) ?`, 'gm'), '$1$2$3\n');
  const forms = {
    CRLF: (text) => text.replaceAll('\n', '\r\n'),
    'a byte order mark': (text) => Buffer.from(`\ufeff${text}`),
    'UTF-16': (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
    'big-endian UTF-16': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
    'no last line end': (text) => text.trimEnd(),
    'no empty lines': (text) => text.replaceAll('\n\n', '\n'),
    'double spacing': (text) => text.replaceAll('\n', '\n\n'),
    'indentation and trailing blanks': (text) => text.replace(/^(.*)$/gm, '\t$1  '),
    'no-break spaces': (text) => text.replaceAll(' ', '\u00a0'),
    'hyphens for dashes': (text) => text.replaceAll('\u2014', '--'),
    'dashes read as Windows-1252': (text) => text.replaceAll('\u2014', '\u00e2\u20ac\u201d'),
    'dashes read in a DOS code page': (text) => text.replaceAll('\u2014', '\u0393\u00c7\u00f6'),
    'Windows-1252': (text) => Buffer.from(text.replaceAll('\u2014', '\x97'), 'latin1'),
    'a quoted mail around it': (text) => `Dear Ann,\n\n${text.replace(/^/gm, '> > ')}\n-- \nBob\n42\n`,
    'lines wrapped at spaces': (text) => wrapped(text, 72),
  };

  test.each(Object.entries(forms))('with %s are read as meant', (_, change) => {
    expect(verifyReceiptWith(nativeCrypto, change(receipt), { cluster }).text).toBe(receipt);
    expect(formatCheckpoint(parseCheckpoint(change(formatCheckpoint(checkpoint))))).toBe(
      formatCheckpoint(checkpoint),
    );
    expect(parsePolicy(nativeCrypto, change(policy))).toEqual(policyOf(first));
  });

  test('a receipt may be wrapped amid its words, and the source of a mail is named as such', () => {
    expect(verifyReceiptWith(nativeCrypto, receipt.replace(/(.{64})(?=.)/g, '$1\n'), { cluster }).text).toBe(
      receipt,
    );
    const source = receipt.replaceAll('=', '=3D').replaceAll('\u2014', '=E2=80=94');
    expect(() => verifyReceipt(source, { cluster })).toThrow(
      expect.objectContaining({ hint: expect.stringContaining('quoted-printable') }),
    );
  });
});

describe('a policy', () => {
  test('keeps members apart from the words of its format', () => {
    const odd = policyOf(firstEpoch({ names: ['all', 'members', 'none', 'quorum'] }));
    const text = formatPolicy(nativeCrypto, odd);
    expect(text).toContain('group members 3 all.member members.member none.member quorum.member\n');
    expect(parsePolicy(nativeCrypto, `# Ours.\n${text}`)).toEqual(odd);
  });

  const [log, acme] = policy.split('\n');
  test.each([
    ['no quorum', policy.replace('quorum members', 'quorum none')],
    ['half of the members', policy.replace('members 3', 'members 2')],
    ['the log alone', `${log}\nquorum none\n`],
    [
      'one key under two names',
      policy.replace(/^witness globex .*$/m, acme.replace('witness acme', 'witness globex')),
    ],
    ['one name twice in the group', policy.replace('acme globex', 'acme acme')],
    ['a changed key', policy.replace(/\+B./, '+BB').replace(/\+B.(?=\S+ https\S+globex)/, '+BC')],
    ['two policies', policy + policy],
    ['no end', policy.replace('quorum members\n', '')],
  ])('with %s is refused', (_, text) =>
    expect(verdict(() => parsePolicy(nativeCrypto, text))).toBe('malformed'),
  );
});

describe('across epochs', () => {
  const second = nextEpoch(first, { add: ['vandelay', 'wayne'], without: ['acme', 'globex'] });
  const old = ['acme', 'globex', 'initech'];
  const handover = record.handover(second, 20, old);
  const follow = (definitions, handovers, trusted = first) =>
    followEpochs({ digest: toHex(trusted.digest), definitions: definitions.map(textOf), handovers });
  const epochs = follow([second, first], [handover]);
  const at = (definition, size, sample = record) =>
    judged(sample.receipt(5, sample.checkpoint(definition, size)), { epochs, refuseRetired: false });

  test('the keys of each epoch count for its part of the record alone', () => {
    expect([19, 20, 21].map((size) => at(first, size))).toEqual(['accepted', 'accepted', 'beyond-epoch']);
    expect([19, 20, 21].map((size) => at(second, size))).toEqual(['beyond-epoch', 'accepted', 'accepted']);
    const other = new SampleRecord(20, (leaf) => `other ${leaf}`);
    expect([at(first, 20, other), at(second, 20, other)]).toEqual(['beyond-epoch', 'beyond-epoch']);
  });

  test('a quorum of the next epoch can sign the handover too', () => {
    expect(
      follow([first, second], [record.handover(second, 20, namesOf(second).slice(1))]).epochs[0].end.size,
    ).toBe(20);
  });

  const third = nextEpoch(second);
  const rival = nextEpoch(first, { add: ['xanadu'] });
  test.each([
    ['no handover', [first, second], [], 'missing'],
    ['no definition for a handover', [first], [handover], 'missing'],
    ['no trusted definition', [second], [], 'missing'],
    [
      'two signatures of each epoch',
      [first, second],
      [record.handover(second, 20, ['acme', 'globex', 'vandelay', 'wayne'])],
      'broken-chain',
    ],
    ['an end that was moved', [first, second], [handover.replaceAll(': 20', ': 25')], 'broken-chain'],
    [
      'too few approvals',
      [
        first,
        nextEpoch(first, {
          add: ['vandelay', 'wayne'],
          without: ['acme', 'globex'],
          approvers: old.slice(1),
        }),
      ],
      [handover],
      'broken-chain',
    ],
    ['an epoch left out', [first, third], [], 'broken-chain'],
    [
      'an end before the start',
      [first, second, third],
      [handover, record.handover(third, 19, namesOf(second))],
      'broken-chain',
    ],
    ['another first index', [first, second], [record.handover(second, 20, old, 21)], 'broken-chain'],
    ['a successor that never came into force', [first, rival, second], [handover], 'accepted'],
  ])('%s', (_, definitions, handovers, reason) =>
    expect(verdict(() => follow(definitions, handovers))).toBe(reason),
  );

  test('a record that began midway learns its first index from a handover', () => {
    const without = firstEpoch({ record: false });
    const begun = nextEpoch(without, { add: namesOf(without) });
    const text = record.receipt(5, record.checkpoint(begun));
    const known = follow([without, begun], [record.handover(begun, 0, old, 1_000)], without);
    expect(verifyReceiptWith(nativeCrypto, text, { epochs: known })).toMatchObject({
      epoch: 2,
      index: 1_006,
    });
    expect(verifyReceiptWith(nativeCrypto, text, { cluster: textOf(begun) })).toMatchObject({
      index: undefined,
      leaf: 5,
    });
  });
});
