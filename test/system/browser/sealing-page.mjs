// The script of the page of group-sealing.test.ts.
import { fromHex, toHex } from '../../../dist/base/bytes.js';
import { Committee } from '../../../dist/base/committee/committee.js';
import { portableSha256 as sha256 } from '../../../dist/base/crypto/digest.js';
import { decodeUtf8, encodeUtf8 } from '../../../dist/base/utf8.js';
import { readAnswer } from '../../../dist/group/ask/answers.js';
import { compute } from '../../../dist/group/books/key-exchange.js';
import { webExchange } from '../../../dist/group/platforms/x25519.js';
import { publicKeysOf, roundKeyOf, seal, unseal } from '../../../dist/protocol/ask/sealing.js';

const run = (computation) =>
  compute(computation, { exchange: webExchange, clock: { soon: (next) => next() } });
const storedOf = (member) => new Uint8Array(32).fill(member + 1);

/** Returns the fields of `SEALED`, and the text that each pair of keys opens. */
export async function sealRock(id) {
  const round = { committee: new Committee(4, 1), sha256, id: fromHex(id) };
  const secretKeys = [1, 2, 3].map((holder) => [holder, roundKeyOf(round, storedOf(holder))]);
  const publicKeys = await run(publicKeysOf(secretKeys.map(([, key]) => key)));
  const scope = { ...round, holders: publicKeys.map((key, row) => [row + 1, key]) };
  const sealed = await run(seal(scope, 1, storedOf(1), encodeUtf8('"rock"')));
  const opened = await Promise.all(
    secretKeys.map((_, row) => run(unseal(scope, [[1, sealed]], secretKeys.toSpliced(row, 1)))),
  );
  return {
    secretKey: toHex(secretKeys[0][1]),
    publicKey: toHex(publicKeys[0]),
    salt: toHex(sealed.salt),
    box: toHex(sealed.box).match(/.{64}/g),
    textDigest: toHex(sha256(sealed.text)),
    texts: opened.flat().map(([, text]) => decodeUtf8(text)),
  };
}

/** Exchanges each secret key with each public key, as a member does. */
export async function exchangeAll(secrets, keys) {
  function* computation() {
    return yield secrets.map((secret) => ({ secret: fromHex(secret), keys: keys.map(fromHex) }));
  }
  return (await run(computation())).map((results) => results.map(toHex));
}

export async function exchangeNatively(secret, key) {
  return toHex(await (await webExchange(fromHex(secret)))(fromHex(key)));
}

export function read(text) {
  return JSON.stringify(readAnswer(encodeUtf8(text), undefined).value) ?? 'no answer';
}
