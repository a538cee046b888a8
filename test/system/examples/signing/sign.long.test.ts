import { expect, test } from 'vitest';
import { generate } from '../../../../examples/signing/generate.ts';
import { sign } from '../../../../examples/signing/sign.ts';
import { cosign } from './cosigner.ts';
import { attemptOf, bytes, dealtShares, isValid, NAMES, outcomeOf, virtualParties } from './parties.ts';

const shares = dealtShares();

test.each([
  [2, NAMES, ['anna ben', 'cleo anna', 'ben cleo', 'anna ben cleo']],
  [3, [...NAMES, 'dan'], ['ben cleo dan']],
])('at least %i of %j sign with a generated key', async (threshold, names, teams) => {
  const { each } = await virtualParties({ names });
  const saved = {};
  const save = async (share) => Object.assign(saved, { [share.holder]: JSON.parse(JSON.stringify(share)) });
  const [{ publicKey }] = await each((group) => generate(group, { threshold, save }));
  for (const signers of teams.map((team) => team.split(' '))) {
    const { optionsOf } = attemptOf(saved, signers);
    for (const signature of await Promise.all(signers.map((name) => sign(optionsOf(name)))))
      expect(isValid(publicKey, bytes('pay 100'), signature)).toBe(true);
  }
});

test('a signer sends no part if a co-signer has another message', async () => {
  const { optionsOf, join } = attemptOf(shares, ['anna', 'ben']);
  const group = await join('ben');
  const cheating = outcomeOf(cosign(group, shares.ben, bytes('pay 999')));
  await expect(sign(optionsOf('anna'))).rejects.toThrow('ben has another message');
  await group.close({ timeoutMs: 0 });
  expect((await cheating).missing).toEqual(['anna']);
});

test('a caller that reuses its buffer does not change what is signed', async () => {
  const { optionsOf } = attemptOf(shares, ['anna', 'ben']);
  const message = Buffer.from('pay 100');
  const signing = Promise.all(['anna', 'ben'].map((name) => sign({ ...optionsOf(name), message })));
  message.write('pay 999');
  expect(isValid(shares.anna.publicKey, bytes('pay 100'), (await signing)[0])).toBe(true);
});

test.each([
  ['no option `storage`', { storage: 'data' }],
  ['no option `seed`', { seed: new Uint8Array(32) }],
  ['needs `signal`', { signal: undefined }],
  ['must be a name', { attempt: {} }],
  ['Uint8Array', { message: 'pay 100' }],
  ['at least 2 of', { signers: ['anna', 'anna'] }],
  ['at least 2 of', { signers: ['anna', '__proto__'] }],
  ['include anna', { signers: ['ben', 'cleo'] }],
  ['not that of ben', { share: shares.ben }],
  ['invalid secret share', { share: { ...shares.anna, secret: shares.ben.secret } }],
])('wrong options are refused with "%s"', async (text, wrong) => {
  const { optionsOf } = attemptOf(shares, ['anna', 'ben']);
  await expect(sign({ ...optionsOf('anna'), ...wrong })).rejects.toThrow(text);
});
