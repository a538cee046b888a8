import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { ed25519 } from '@noble/curves/ed25519.js';
import { buildSync } from 'esbuild-wasm';
import { expect, onTestFinished, test } from 'vitest';
import { MESSAGE, SEED, vectors } from '../../kit/ed25519-vectors.ts';
import { ROOT } from '../../kit/tree.ts';
import { useBrowser } from './harness.ts';

const open = useBrowser();

test("the browser's Ed25519 gives the verdicts and the signatures of the members", async () => {
  const [{ text }] = buildSync({
    entryPoints: [join(ROOT, 'dist/keys/platform-crypto.js')],
    bundle: true,
    write: false,
    globalName: 'platform',
  }).outputFiles;
  const server = createServer((_, response) => response.end('a page on loopback has WebCrypto'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { page } = await open(`http://127.0.0.1:${server.address().port}/`);
  await page.addScriptTag({ content: text });
  const cases = vectors();
  const found = await page.evaluate(
    async ([all, seed, message]) => {
      const { signerOf, verifySignature } = globalThis.platform;
      const bytes = (part) => Uint8Array.from(part);
      const verdicts = await Promise.all(all.map(({ parts }) => verifySignature(...parts.map(bytes))));
      // Without a portable signer to fall back on, only the browser can have signed.
      return { verdicts, signature: [...(await signerOf(bytes(seed), undefined)(bytes(message)))] };
    },
    [cases, [...SEED], [...MESSAGE]],
  );
  expect(found).toEqual({
    verdicts: cases.map(({ isValid }) => isValid),
    signature: [...ed25519.sign(MESSAGE, SEED)],
  });
});
