import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { gzipSync } from 'node:zlib';
import { buildSync } from 'esbuild-wasm';
import { expect, test } from 'vitest';
import { firstEpoch, SampleRecord, textOf } from '../kit/proof.ts';
import { ROOT } from '../kit/tree.ts';

const CODECS = { TextEncoder, TextDecoder, atob, btoa };

test('quorumcast/testing runs without Node: it needs the language, codecs and events', async () => {
  const { outputFiles } = buildSync({
    entryPoints: [join(ROOT, 'dist/testing.js')],
    bundle: true,
    write: false,
    format: 'iife',
    globalName: 'testing',
    platform: 'neutral',
  });
  const code = `${outputFiles[0]?.text}
    (async () => {
      const cluster = await testing.createTestCluster({ ordered: true, byzantine: { 3: 'equivocate' } });
      await cluster.node(0).broadcast('héllo', { idempotencyKey: 'k', waitFor: 'ordered' });
      cluster.crash(1);
      cluster.restart(1);
      await cluster.settle();
      for await (const delivery of cluster.node(1).ordered()) return delivery.text();
    })()`;
  expect(await runInNewContext(code, { ...CODECS, EventTarget, CustomEvent })).toBe('héllo');
});

test('createBroadcaster needs only the language, codecs and a timer, and has under 47 kB', () => {
  const [{ text }] = buildSync({
    stdin: {
      contents: "export { Committee, createBroadcaster } from './dist/protocols.js'",
      resolveDir: ROOT,
    },
    bundle: true,
    minify: true,
    write: false,
    format: 'iife',
    globalName: 'protocols',
    platform: 'neutral',
  }).outputFiles;
  const delivered = [];
  const program = `const members = [0, 1, 2, 3].map((self) => protocols.createBroadcaster({
      name: 'hello',
      committee: new protocols.Committee(4, 1),
      self,
      send: (to, bytes) => members[to].receive(self, bytes),
      onDeliver: ({ payload }) => delivered.push(String.fromCharCode(...payload)),
      onGap() {},
    }));
    members[0].broadcast('hello');`;
  runInNewContext(`${text}; ${program}`, { ...CODECS, delivered, setInterval: () => 0 });
  expect(delivered).toEqual(['hello', 'hello', 'hello', 'hello']);
  expect(gzipSync(text).length).toBeLessThan(47_000);
});

test.each(['protocols', 'client'])(
  "quorumcast/%s takes Node's SHA-256 in Node, and the portable one elsewhere",
  (entry) => {
    const modulesOn = (platform: 'node' | 'browser'): string[] => {
      const entryPoints = [join(ROOT, `dist/${entry}.js`)];
      const { metafile } = buildSync({ entryPoints, bundle: true, write: false, metafile: true, platform });
      return Object.keys(metafile.inputs).flatMap((path) => /(?:node|portable)-crypto/.exec(path) ?? []);
    };
    expect([modulesOn('node'), modulesOn('browser')]).toEqual([['node-crypto'], ['portable-crypto']]);
  },
);

test('quorumcast/verify needs only the language and codecs, and has under 39 kB', () => {
  const [{ text }] = buildSync({
    entryPoints: [join(ROOT, 'dist/verify.js')],
    bundle: true,
    minify: true,
    write: false,
    format: 'iife',
    globalName: 'verify',
    platform: 'neutral',
  }).outputFiles;
  const [definition, record] = [firstEpoch(), new SampleRecord(3)];
  const given = { receipt: record.receipt(1, record.checkpoint(definition)), cluster: textOf(definition) };
  expect(
    runInNewContext(`${text}; verify.verifyReceipt(receipt, { cluster }).from`, { ...CODECS, ...given }),
  ).toBe('globex');
  expect(gzipSync(text).length).toBeLessThan(39_000);
});
