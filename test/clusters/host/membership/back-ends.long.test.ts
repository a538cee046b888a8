// Members and clients diverge unless every implementation of Ed25519 gives the same verdicts.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ed25519 } from '@noble/curves/ed25519.js';
import { buildSync } from 'esbuild';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { portableCrypto } from '../../../../src/base/crypto/ed25519.ts';
import { VerifierPool } from '../../../../src/clusters/host/membership/identity/verifier-pool.ts';
import { nativeCrypto } from '../../../../src/host/signatures/signature.ts';
import { findSodium } from '../../../../src/host/signatures/sodium.ts';
import { MESSAGE, SEED, vectors } from '../../../kit/ed25519-vectors.ts';
import { ROOT } from '../../../kit/tree.ts';
import { folderForTest, write } from '../../../kit/workshop.ts';

const VECTORS = vectors();
const accepted = (verdicts) => VECTORS.filter((_, at) => verdicts[at]).map(({ name }) => name);
const VALID = accepted(VECTORS.map(({ isValid }) => isValid));
const SIGNATURE = [...ed25519.sign(MESSAGE, SEED)];
const bytesOf = ({ parts }) => parts.map((part) => Uint8Array.from(part));
const built = (path) => JSON.stringify(pathToFileURL(join(ROOT, 'dist', path)).href);

/** Runs the vectors in a process of its own. `setUp` defines `verify`, `sign` and `note`. */
function inProcess(setUp, flags = []) {
  const program = `
    import { readFileSync } from 'node:fs';
    const [seed, message] = ${JSON.stringify([[...SEED], [...MESSAGE]])}.map((part) => Uint8Array.from(part));
    ${setUp}
    const verdicts = [];
    for (const { parts } of JSON.parse(readFileSync(0, 'utf8')))
      verdicts.push(await verify(...parts.map((part) => Uint8Array.from(part))));
    console.log(JSON.stringify({ verdicts, signature: [...(await sign(message))], note: note() }));`;
  const words = [...flags, '--input-type=module', '-e', program];
  const { stdout, stderr } = spawnSync(process.execPath, words, {
    input: JSON.stringify(VECTORS),
    encoding: 'utf8',
  });
  expect(stdout, stderr).not.toBe('');
  const { verdicts, signature, note } = JSON.parse(stdout);
  expect([accepted(verdicts), signature]).toEqual([VALID, SIGNATURE]);
  return note;
}

describe('a member', () => {
  const MEMBER = `
    const { nativeCrypto: { verify, keyPair } } = await import(${built('host/signatures/signature.js')});
    const { findSodium } = await import(${built('host/signatures/sodium.js')});
    const { sign } = keyPair(seed);
    const note = () => findSodium().missing ?? 'libsodium';`;

  test('with libsodium', () => {
    expect(inProcess(MEMBER)).toBe('libsodium');
  });

  test('without libsodium', () => {
    expect(inProcess(MEMBER, ['--no-addons'])).not.toBe('libsodium');
  });

  test.each(['crypto_sign_verify_detached', 'crypto_core_ed25519_is_valid_point'])(
    'does not use a libsodium whose %s accepts too much',
    (name) => {
      const lax = `(await import('node:module')).createRequire(${built('index.js')})('sodium-native').${name} = () => true;`;
      expect(inProcess(lax + MEMBER)).toBe(
        'the installed version accepts signatures that other members reject',
      );
    },
  );
});

describe('data that libsodium cannot read', () => {
  const { publicKey, sign } = nativeCrypto.keyPair(SEED);

  test('is verified if it is in shared memory', () => {
    const signed = [publicKey, MESSAGE, sign(MESSAGE)];
    const verdicts = signed.map((part, at) => {
      const shared = new Uint8Array(new SharedArrayBuffer(part.length));
      shared.set(part);
      return nativeCrypto.verify(...signed.with(at, shared));
    });
    expect(verdicts).toEqual([true, true, true]);
  });

  test('is signed as `node:crypto` signs it', () => {
    const bytes = new TextEncoder().encode('a text');
    for (const message of ['a text', new DataView(bytes.buffer)]) expect(sign(message)).toEqual(sign(bytes));
  });
});

describe('a client', () => {
  /** The client's cryptography, as a bundler resolves it for this platform. */
  function bundleFor(platform: 'node' | 'browser'): string {
    const outfile = join(folderForTest(), 'client.mjs');
    const contents = `export * from './keys/platform-crypto.js'; export * from './base/crypto/ed25519.js';`;
    buildSync({
      stdin: { contents, resolveDir: join(ROOT, 'dist') },
      bundle: true,
      format: 'esm',
      platform,
      outfile,
    });
    return JSON.stringify(pathToFileURL(outfile).href);
  }
  const clientOn = (platform: 'node' | 'browser'): string => `
    const { portableCrypto, signerOf, verifySignature: verify } = await import(${bundleFor(platform)});
    let fallbacks = 0;
    const counted = (call) => (...given) => ((fallbacks += 1), call(...given));
    portableCrypto.verify = counted(portableCrypto.verify);
    const sign = signerOf(seed, counted(portableCrypto.keyPair(seed).sign));
    const note = () => (fallbacks > 0 ? 'portable' : 'platform');`;
  const NO_WEB_CRYPTO = "Object.defineProperty(crypto, 'subtle', { value: undefined });";

  test.each([
    ['in Node', 'node', NO_WEB_CRYPTO, 'platform'],
    ['with WebCrypto', 'browser', '', 'platform'],
    ['with neither', 'browser', NO_WEB_CRYPTO, 'portable'],
  ] as const)('%s', (_, platform, surroundings, used) => {
    expect(inProcess(surroundings + clientOn(platform))).toBe(used);
  });
});

describe('the pool of verifiers', () => {
  const verdictsOf = (pool) => Promise.all(VECTORS.map((vector) => pool.verify(...bytesOf(vector))));
  const scriptOf = (text) => {
    const folder = folderForTest();
    write(folder, { 'thread.cjs': `const { parentPort } = require('node:worker_threads'); ${text}` });
    return join(folder, 'thread.cjs');
  };

  test.each([
    ['on the event loop', () => new VerifierPool(findSodium().worker, 0)],
    ['in its own threads', () => new VerifierPool(findSodium().worker, 2)],
    ["in Node's threads", () => new VerifierPool(undefined, 0)],
  ])('gives the same verdicts %s', async (_, create) => {
    const pool = create();
    for (let round = 0; round < 2; round += 1) expect(accepted(await verdictsOf(pool))).toEqual(VALID);
  });

  test.each([
    ['cannot start', () => 'no path', /script or module filename/],
    ['lack their script', () => join(ROOT, 'no-such-file.js'), /Cannot find module/],
    ['die', () => scriptOf("parentPort.on('message', () => process.exit(7))"), /exit code 7/],
  ])('gives the same verdicts, and a warning for each thread, if its threads %s', async (_, script, why) => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    const pool = new VerifierPool(script(), 2);
    for (let round = 0; round < 2; round += 1) expect(accepted(await verdictsOf(pool))).toEqual(VALID);
    expect(warn.mock.calls).toMatchObject(
      Array(2).fill([expect.stringMatching(why), { code: 'QUORUMCAST_VERIFIER' }]),
    );
  });

  test('hands batches to its threads, and verifies a single signature itself', async () => {
    const agreeing = scriptOf("parentPort.on('message', () => parentPort.postMessage(Array(64).fill(true)))");
    const pool = new VerifierPool(agreeing, 1);
    const invalid = bytesOf(VECTORS.at(-1));
    expect(await pool.verify(...invalid)).toBe(false);
    expect(await Promise.all(Array.from({ length: 8 }, () => pool.verify(...invalid)))).not.toContain(false);
  });

  test('lets the event loop turn while it verifies many signatures there', async () => {
    const pool = new VerifierPool(findSodium().worker, 0);
    let settled = 0;
    const all = VECTORS.map((vector) => pool.verify(...bytesOf(vector)).then(() => (settled += 1)));
    await new Promise(setImmediate);
    expect(settled).toBe(32);
    await Promise.all(all);
  });

  test('keeps a process alive only while its threads are at work', () => {
    const pooled = `
      const { VerifierPool } = await import(${built('clusters/host/membership/identity/verifier-pool.js')});
      const { findSodium } = await import(${built('host/signatures/sodium.js')});
      const pool = new VerifierPool(findSodium().worker, 2);
      const verify = async (...signed) => (await Promise.all([1, 2, 3, 4].map(() => pool.verify(...signed))))[0];
      const [sign, note] = [() => ${JSON.stringify(SIGNATURE)}, () => 'ended'];`;
    expect(inProcess(pooled)).toBe('ended');
  });
});

test('the portable code gives those verdicts, and signs as RFC 8032 says', () => {
  expect(accepted(VECTORS.map((vector) => portableCrypto.verify(...bytesOf(vector))))).toEqual(VALID);
  for (let length = 0; length < 32; length += 1) {
    const seed = portableCrypto.sha256(Uint8Array.of(length));
    const message = new Uint8Array(9 * length).fill(length);
    const { publicKey, sign } = portableCrypto.keyPair(seed);
    expect([publicKey, sign(message)]).toEqual([ed25519.getPublicKey(seed), ed25519.sign(message, seed)]);
  }
  expect(() => portableCrypto.keyPair(SEED).sign('a text')).toThrow('Uint8Array');
});
