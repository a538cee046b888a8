import { hkdfSync } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { portableSha256 } from '../../../../src/base/crypto/digest.ts';
import {
  approveCluster,
  requireSuccessor,
} from '../../../../src/clusters/host/membership/definition/approvals.ts';
import {
  parseClusterDefinition,
  serializeClusterDefinition,
} from '../../../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../../../src/clusters/host/membership/definition/init.ts';
import {
  diffClusters,
  joinCluster,
  missingRecordKeys,
  nextCluster,
} from '../../../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import {
  makeCard,
  parseCard,
  serializeCard,
} from '../../../../src/clusters/host/membership/identity/card.ts';
import { Identity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { signRecordKey } from '../../../../src/clusters/host/membership/identity/record-key.ts';
import { verifyBytes } from '../../../../src/host/signatures/signature.ts';
import { checkSignatures, readDefinition } from '../../../../src/proof/definition.ts';

const keys = ['anna', 'ben', 'cleo', 'dan', 'eve'].map(
  (name, i) => new Identity(name, new Uint8Array(32).fill(i + 1)),
);
const [anna, ben, , dan, eve] = keys;
const founders = keys.slice(0, 4);
const cardOf = (key) => makeCard(key, [`${key.name}.invalid:7400`]);
const oldCardOf = (key) => {
  const { name, publicKey, addresses, signature } = cardOf(key);
  return { name, publicKey, addresses, signature };
};
const OPTIONS = { name: 'books', ordered: true };
const first = initCluster(founders.map(cardOf), OPTIONS);
const old = initCluster(founders.map(oldCardOf), OPTIONS);
const WEAK = `01${'00'.repeat(31)}`;

function editedText(definition, edit) {
  const file = JSON.parse(serializeClusterDefinition(definition));
  edit(file);
  return JSON.stringify(file);
}
const edited = (definition, edit) => parseClusterDefinition(editedText(definition, edit), 'edited');
const complete = (before, next) =>
  founders.reduce((all, key) => approveCluster(before, signCluster(all, key), key), next);

describe('the record key', () => {
  test('follows from the seed by HKDF, and is not the identity key', () => {
    const seed = hkdfSync('sha256', new Uint8Array(32).fill(1), '', 'quorumcast/record-key/1', 32);
    expect(anna.recordKey).toEqual(new Identity('any', new Uint8Array(seed)).publicKey);
    const message = Uint8Array.of(7);
    expect(verifyBytes(anna.recordKey, message, anna.cosign(message))).toBe(true);
    expect(verifyBytes(anna.publicKey, message, anna.cosign(message))).toBe(false);
  });

  test('is in a card, where nobody else can replace it', () => {
    const read = (card) => parseCard(serializeCard(card), 'card');
    expect(read(cardOf(anna)).recordKey).toBe(toHex(anna.recordKey));
    expect(read(oldCardOf(anna))).toStrictEqual(oldCardOf(anna));
    expect(() => read({ ...cardOf(anna), ...signRecordKey(ben), name: 'anna' })).toThrow('is not valid');
    expect(() => read({ ...cardOf(anna), recordKeySignature: undefined })).toThrow('is not valid');
    const vouched = toHex(anna.sign(Buffer.from(`quorumcast/record-key/1\0anna\0${WEAK}`)));
    expect(() => read({ ...cardOf(anna), recordKey: WEAK, recordKeySignature: vouched })).toThrow('weak');
  });

  test('must be the own one in a definition that a member signs, and none may be weak', () => {
    const withKey = (key) => edited(first, (file) => Object.assign(file.members[0], { recordKey: key }));
    expect(() => signCluster(withKey(toHex(eve.recordKey)), anna)).toThrow('another record key');
    expect(() => signCluster(withKey(WEAK), ben)).toThrow('weak or damaged record key for anna');
    expect(() => withKey(toHex(ben.recordKey))).toThrow('is already used by anna');
    expect(() => withKey(undefined)).toThrow('all members have one, or none');
    expect(diffClusters(first, withKey(toHex(eve.recordKey)))).toEqual(['members.anna.recordKey differs']);
  });
});

describe('the record of a definition', () => {
  test('is there if the cluster is ordered and all cards have keys', () => {
    expect(first.record).toEqual({
      origin: `quorumcast/books/${toHex(first.digest).slice(0, 32)}`,
      keys: founders.map((key) => key.recordKey),
      since: 1,
      midway: false,
    });
    expect(joinCluster(initCluster([cardOf(dan)], OPTIONS), founders.slice(0, 3).map(cardOf)).digest).toEqual(
      first.digest,
    );
    expect(initCluster([...founders.slice(0, 3).map(cardOf), oldCardOf(dan)], OPTIONS).digest).toEqual(
      old.digest,
    );
    expect(old.canonical()).not.toContain('record');
    expect(initCluster(founders.map(cardOf), { name: 'books' }).canonical()).not.toContain('record');
  });

  test('begins in a later epoch once all keys are known, and then keeps its origin', () => {
    const forged = { ...signRecordKey(eve), name: 'dan' };
    const some = { recordKeys: [forged, ...founders.slice(0, 3).map(signRecordKey)] };
    expect(missingRecordKeys(old, some)).toEqual(['dan']);
    expect(nextCluster(old, some).record).toBeUndefined();
    expect(() => nextCluster(old, { ...some, record: true })).toThrow('the record key of dan');
    const second = nextCluster(old, { ...some, cards: [cardOf(dan)] });
    requireSuccessor(old, complete(old, second));
    const origin = `quorumcast/books/${toHex(second.digest).slice(0, 32)}`;
    const third = nextCluster(second, { cards: [oldCardOf(dan)] });
    requireSuccessor(second, complete(second, third));
    for (const { record } of [second, third, nextCluster(third, { cards: [cardOf(eve)] })])
      expect(record).toMatchObject({ origin, since: 2, midway: true });
  });

  test('cannot be dropped, renamed or begun anew', () => {
    expect(() => nextCluster(first, { record: false })).toThrow('keeps the record');
    expect(() => nextCluster(first, { cards: [oldCardOf(eve)] })).toThrow('the record key of eve');
    const edits = [
      (file) => Object.assign(file, { record: undefined }),
      (file) => Object.assign(file.record, { midway: true }),
      (file) => Object.assign(file.record, { origin: `quorumcast/books/${'0'.repeat(32)}` }),
      (file) => Object.assign(file, { record: undefined, members: old.toJSON().members }),
    ];
    for (const edit of edits)
      expect(() => approveCluster(first, edited(nextCluster(first, {}), edit), anna)).toThrow('record');
    const claimed = edited(nextCluster(first, {}), (file) =>
      Object.assign(file, { previous: toHex(old.digest) }),
    );
    expect(() => approveCluster(old, claimed, anna)).toThrow('epoch 1 has none');
  });
});

describe('a verifier without a node', () => {
  test('reads the same digest and record, also where defaults are left out', () => {
    const next = nextCluster(first, { givenUp: ['dan'], cards: [cardOf(eve)] });
    for (const definition of [old, first, signCluster(next, eve)]) {
      const text = editedText(definition, (file) =>
        Object.assign(file, { broadcast: undefined, limits: undefined }),
      );
      const read = readDefinition(`\ufeff${text}\r\n`, portableSha256);
      expect([read.digest, read.record]).toEqual([definition.digest, definition.record]);
      expect(checkSignatures(read, verifyBytes).signed).toEqual([...definition.signatures.keys()]);
    }
  });

  test('refuses what is no definition', () => {
    const texts = [
      '',
      '[]',
      editedText(first, (file) => Object.assign(file, { faulty: 2 })),
      editedText(first, (file) => Object.assign(file, { version: 2 })),
      editedText(first, (file) => Object.assign(file.members[0], { recordKey: file.members[1].recordKey })),
      editedText(first, (file) =>
        Object.assign(file, { deep: JSON.parse(`${'['.repeat(99)}${']'.repeat(99)}`) }),
      ),
    ];
    for (const text of texts)
      expect(() => readDefinition(text, portableSha256)).toThrow(
        expect.objectContaining({ code: 'ERR_CLUSTER_INVALID' }),
      );
  });
});
