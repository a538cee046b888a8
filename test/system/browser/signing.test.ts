// examples/signing with one party in Chromium, and two in this process.
import { build } from 'esbuild-wasm';
import { expect, onTestFinished, test } from 'vitest';
import { joinGroup, webSocketTransport } from '../../../dist/group.js';
import { startRelay } from '../../../examples/relay/relay.mjs';
import { generate } from '../../../examples/signing/generate.ts';
import { sign } from '../../../examples/signing/sign.ts';
import { ROOT } from '../../kit/tree.ts';
import { bytes, identities, isValid, MODE } from '../examples/signing/parties.ts';
import { useBrowser } from './harness.ts';

const PAGE = `
  import { joinGroup, loadKey, webSocketTransport } from 'quorumcast/group';
  import { generate } from './examples/signing/generate.ts';
  import { sign } from './examples/signing/sign.ts';
  const party = (options, room) => ({ ...options, key: loadKey(options.key), transport: webSocketTransport('ws://' + location.host + room) });
  globalThis.generateKey = async (options, save) =>
    generate(await joinGroup({ quotaBytes: 2 ** 20, payloadBytes: 2 ** 20, ...party(options, '/key'), storage: 'indexeddb' }), { threshold: 2, save });
  globalThis.signText = async (options, text) =>
    [...await sign({ ...party(options, '/sign'), message: new TextEncoder().encode(text), signal: new AbortController().signal })];`;

const open = useBrowser();

test('a page resumes a key generation after a reload, and signs with a party in Node', async ({ signal }) => {
  const { outputFiles } = await build({
    stdin: { contents: PAGE, resolveDir: ROOT },
    bundle: true,
    write: false,
  });
  const relay = await startRelay({
    onRequest: (_, response) => response.setHeader('Content-Type', 'text/html').end('<!doctype html>'),
  });
  onTestFinished(() => relay.close());
  const { keys, members } = identities();
  const inNode = (name, room) => ({
    members,
    key: keys[name],
    transport: webSocketTransport(relay.url + room),
  });
  const others = ['ben', 'cleo'].map(async (name) => {
    const group = await joinGroup({ ...MODE, storage: 'memory', name: 'key', ...inNode(name, '/key') });
    onTestFinished(() => group.close({ timeoutMs: 0 }));
    return generate(group, { threshold: 2, async save() {} });
  });

  const { page, complaints } = await open(relay.url.replace('ws', 'http'));
  const anna = { members, key: keys.anna.save() };
  const settings = JSON.stringify({ ...MODE, name: 'key', ...anna });
  await page.addScriptTag({ content: outputFiles[0].text });
  const unsaved = await page.evaluate(
    `generateKey(${settings}, (share) => Promise.reject(share)).catch((share) => share)`,
  );
  await page.reload();
  await page.addScriptTag({ content: outputFiles[0].text });
  const share = await page.evaluate(`generateKey(${settings}, async () => {})`);
  expect(share).toEqual(unsaved);

  const [ben] = await Promise.all(others);
  const request = { signers: ['anna', 'ben'], attempt: 'first' };
  const [signature] = await Promise.all([
    page.evaluate(`signText(${JSON.stringify({ ...anna, ...request, share })}, 'pay 100')`),
    sign({ ...inNode('ben', '/sign'), ...request, share: ben, message: bytes('pay 100'), signal }),
  ]);
  expect(isValid(ben.publicKey, bytes('pay 100'), Uint8Array.from(signature))).toBe(true);
  expect(complaints).toEqual([]);
});
