// Liars choose keys and texts, so all engines must make the same of any. Otherwise one liar could split a group by its browsers.
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild-wasm';
import { expect, onTestFinished, test } from 'vitest';
import { fromHex, toHex } from '../../../dist/base/bytes.js';
import { Prng } from '../../../dist/base/prng.js';
import { portableExchange } from '../../../dist/group/books/key-exchange.js';
import { startRelay } from '../../../examples/relay/relay.mjs';
import { ENGINES, missingEngines, openIn } from '../../kit/engines.ts';
import { ID, SEALED } from '../../protocol/ask/sealed-vector.ts';

const prng = new Prng(1);
const low = (bytes) => bytes.padEnd(64, '0');
const nearPrime = (byte) => `${byte}${'ff'.repeat(30)}7f`;
/** With the bits that X25519 must set or clear, and with zeros at either end. */
const SECRETS = [SEALED.secretKey, low('00'), 'ff'.repeat(32), low('4007'), '07'.padStart(64, '0')];
const KEYS = [
  // Some libraries take a first byte of 02 to 04, or of 40, for the name of an encoding.
  ...['09', '02', '03', '04', '40', '0009'].map(low),
  // Points of small order.
  ...[low('00'), low('01'), nearPrime('ec')],
  'e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800',
  '5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157',
  nearPrime('eb'),
  // About half of these are on the twist.
  ...Array.from({ length: 12 }, () => toHex(prng.bytes(32).with(31, prng.below(0x7f)))),
];
const TEXTS = [
  ['{"b":1,"1":2,"b":3,"__proto__":4}', '{"1":2,"b":3,"__proto__":4}'],
  ['[1e-999,9007199254740993,"\\ud800"]', '[0,9007199254740992,"\\ud800"]'],
  ...['1e999', '\ufeff1', '1.', '[1,]', '"\t"', `${'['.repeat(512)}${']'.repeat(512)}`].map((text) => [
    text,
    'no answer',
  ]),
];

const exchanged = (secret, key) => toHex(portableExchange(fromHex(secret), fromHex(key)));

/** A key whose exchange with the first secret has a zero at this byte, which a library of big numbers might drop. */
function keyWithZeroAt(byte) {
  for (;;) {
    const key = low(toHex(prng.bytes(31)));
    if (fromHex(exchanged(SECRETS[0], key))[byte] === 0) return key;
  }
}

const keys = [...KEYS, ...[0, 31].map(keyWithZeroAt)];
const results = SECRETS.map((secret) => keys.map((key) => exchanged(secret, key)));
const { outputFiles } = await build({
  entryPoints: [fileURLToPath(new URL('sealing-page.mjs', import.meta.url))],
  bundle: true,
  globalName: 'sealing',
  write: false,
});

test.each(ENGINES.filter((engine) => !missingEngines().includes(engine)))(
  '%s computes the sealed vector, and agrees on odd keys and texts',
  async (engine) => {
    const page = `<!doctype html><meta charset="utf-8"><script>${outputFiles[0].text}</script>`;
    const site = await startRelay({
      onRequest: (_, response) => response.setHeader('Content-Type', 'text/html').end(page),
    });
    onTestFinished(() => site.close());
    const tab = await openIn(engine, site.url.replace('ws', 'http'));
    const call = (name, ...args) => tab.evaluate(`sealing.${name}(...${JSON.stringify(args)})`);
    // Without native X25519, the rest would only compare the portable code with itself.
    expect(await call('exchangeNatively', SEALED.secretKey, low('09'))).toBe(SEALED.publicKey);
    expect(await call('sealRock', ID)).toEqual({ ...SEALED, texts: Array(3).fill('"rock"') });
    expect(await call('exchangeAll', SECRETS, keys)).toEqual(results);
    for (const [text, value] of TEXTS) expect(await call('read', text), text).toBe(value);
  },
);
