// Derived keys and ids, each as the release that introduced it computes it. Stored data and other members depend on them: never change a value.
// Groups, passkeys, users, the names of coins and the digest of a definition have their vectors beside their other tests.
import { describe, expect, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { Committee } from '../../src/base/committee/committee.ts';
import { PayloadHasher, portableSha256 } from '../../src/base/crypto/digest.ts';
import { portableCrypto } from '../../src/base/crypto/ed25519.ts';
import { Identity } from '../../src/clusters/host/membership/identity/identity.ts';
import { MACHINE_PLATFORM } from '../../src/clusters/host/platform/machine.ts';
import { outcomeOrigin } from '../../src/clusters/machine/outcomes/outcome-log.ts';
import { pseudonymOfName } from '../../src/clusters/machine/users/named-user.ts';
import { keyNamed } from '../../src/keys/key.ts';
import { logKey, memberKey } from '../../src/proof/checkpoint.ts';
import { formatKey } from '../../src/proof/note.ts';
import { Topic } from '../../src/proof/trie/topic.ts';
import { dealCoins, dealDigest } from '../../src/protocol/coin/dealt.ts';
import { createTopicMachine } from '../../src/protocol/member/agreements/forms.ts';
import { alone } from '../kit/executor.ts';

const filled = (byte: number, length = 32) => new Uint8Array(length).fill(byte);
const PAYLOAD = Uint8Array.of(1, 2, 3);
const [cluster, committee, sha256] = [filled(9), new Committee(4, 1), portableSha256];

describe('0.1.0', () => {
  test('the digest of a payload, whole and in shards', () => {
    const hasher = new PayloadHasher(sha256, cluster);
    expect(toHex(hasher.digest(2, 2 ** 32 + 5, PAYLOAD))).toBe(
      '8c61c439821f3879feaae7ec524d6c08d112dbcf771404793eb42ad4b72e9d34',
    );
    expect(toHex(hasher.codeWord(2, 2 ** 32 + 5, { k: 2, n: 4, length: 70_000 }, filled(8)))).toBe(
      'b599624302ee5230e820471e1f2abc52f1f0390b67a1f57fceb02870a1e1822b',
    );
  });

  test('the digest of a proposed value, as another member echoes it', () => {
    const [proposer, other] = [1, 2].map((self) =>
      createTopicMachine({ committee, self, toss: () => 0, sha256, cluster, epoch: 1 }, 'value', 'topic'),
    );
    const sentIn = (effects) => effects.find(({ message }) => message !== undefined).message;
    expect(toHex(sentIn(other.handle(1, sentIn(proposer.propose(PAYLOAD)))))).toBe(
      '0200014f5ef357038a9aa8848636e2ae5d4b9dbf014d5b78b8acb8cd7df8dca0d397f7',
    );
  });

  test('the commitments to dealt shares of a coin', () => {
    const ids = [{ cluster, epoch: 1, instance: PAYLOAD, round: 1 }];
    const [shares] = dealCoins({ committee, sha256, ids, random: (length) => filled(7, length) });
    expect(toHex(dealDigest(sha256, shares))).toBe(
      '130ebdda1213cf38e8077074e9297e80ef39b2b5bf90175a1638ffa83f08b3dc',
    );
  });
});

describe('0.3.0', () => {
  const origin = 'quorumcast/settle/00112233445566778899aabbccddeeff';

  test('the record key of an identity', () => {
    expect(toHex(new Identity('acme', filled(1)).recordKey)).toBe(
      'aa69bc3f198c0fd131fd542ca71d0fc0c4a5fffd0aea0499b8ef2d27e4570c07',
    );
  });

  test('the keys of a log and of a member in its checkpoints, with their ids', () => {
    const member = memberKey(origin, { name: 'acme', publicKey: filled(2) });
    expect([logKey(portableCrypto, origin), member].map((key) => formatKey(sha256, key))).toEqual([
      'quorumcast/settle/00112233445566778899aabbccddeeff+08f81db9+AbSErCaGtjtyRL442rjgR5iLyKe6OPb2Osl7HzHsrDFT',
      'quorumcast/settle/00112233445566778899aabbccddeeff/acme+059aa8c0+BAICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgIC',
    ]);
  });

  test('the origin of an outcome log', () => {
    expect([0, 17].map((base) => outcomeOrigin(origin, 'bank', base))).toEqual([
      'quorumcast/settle/00112233445566778899aabbccddeeff/state/bank',
      'quorumcast/settle/00112233445566778899aabbccddeeff/state/bank@17',
    ]);
  });

  test('the ids of a command', () => {
    const { order } = alone({ transact: (_tx, _command, { id }) => [id(), id()] }, { origin });
    expect(order.submit(null).result).toEqual([
      '16b6091617bb2095fbc9330d13d1160a',
      '70b978e6ddd7399e3783681ab0e5c022',
    ]);
  });
});

describe('0.4.0', () => {
  test('the id of a topic of events', () => {
    expect(new Topic('bids', MACHINE_PLATFORM.hexDigest).head(new Map()).hash).toBe(
      '37664c22598fa650996b463c0734b86a175b37b723594bb476f04f9cd9e4f3db',
    );
  });

  test('the key of a named client', () => {
    expect(keyNamed('zoë').publicKey).toBe(
      'fc56da00237d9a3d6851118c8920c7f0107171aa29275d97645f3561eadf7f0b',
    );
  });
});

describe('0.6.0', () => {
  test('the id of a named user', () => {
    expect(pseudonymOfName('zoë')).toBe('03ae4f934ec612bbebd8edbcbf2b6b28');
  });
});
